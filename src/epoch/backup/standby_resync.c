/* SPDX-License-Identifier: GPL-2.0-or-later */
/* standby_resync.c - the backup's part of resync.h: one slice in a turn of the loop. */
#include <inttypes.h>
#include <qb/qblog.h>
#include <string.h>

#include "env_calls.h"
#include "resync.h"
#include "standby_priv.h"

void standby_has_memory(struct standby *s)
{
	s->has_memory = true;
}

/* Only before the first page of a direct epoch is the memory at rest, and worth nothing. */
static bool may_compare(const struct standby *s)
{
	return s->engine.state == COMMIT_DIRECT && receiver_wait(s->receiver) == 0 &&
	       receiver_records(s->receiver) == 0;
}

static void begin(struct standby *s)
{
	page_view_open(&s->resync_view, driver_ram(s->env));
	s->resync_unreadable = false;
	/* The driver may never have heard of the pages that will not be sent. */
	page_bitmap_set_all(receiver_changed(s->receiver));
}

void standby_got_resync(struct standby *s, const uint8_t *payload, size_t len)
{
	uint8_t frame[WIRE_RESYNC_ACK_MAX];
	struct wire_resync_ack ack;
	struct wire_resync m;
	int rc;

	if (!may_compare(s) || wire_get_resync(payload, len, &m) < 0 ||
	    !standby_has_slice(s, &m.slice)) {
		standby_feed(s, CEV_DATA, false);
		return;
	}
	if (s->resync_view.ram == NULL)
		begin(s);
	rc = resync_digest(&s->resync_view, &m, &ack);
	if (rc < 0 && !s->resync_unreadable)
		qb_log(LOG_ERR,
		       "%s: cannot read the guest's memory at page %#" PRIx64
		       ": %s; it is sent again; see the kernel's log",
		       standby_vm_name(s), m.slice.first, strerror(-rc));
	s->resync_unreadable |= rc < 0;
	standby_send_frame(s, frame, wire_put_resync_ack(frame, &ack));
	if (s->conn != NULL)
		conn_rest(s->conn, false);
}
