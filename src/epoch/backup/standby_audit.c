/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_audit.c - the backup's part of the memory audit (audit.h).  It tells which pages
 * differ from its committed epoch, and judges nothing: the guest may have written them since.
 */
#include <inttypes.h>
#include <qb/qblog.h>
#include <string.h>

#include "env_calls.h"
#include "standby_priv.h"

bool standby_has_slice(const struct standby *s, const struct wire_audit_slice *slice)
{
	uint64_t npages = driver_npages(s->env);

	return slice->first < npages && slice->pages <= npages - slice->first;
}

/* Not an answer of "differs": the primary would blame its tracker. */
static void refuse_unreadable(struct standby *s, gfn_t first, int rc)
{
	qb_log(LOG_ERR,
	       "%s: memory audit: cannot read the guest's memory at page %#" PRIx64
	       ": %s; see the kernel's log",
	       standby_vm_name(s), first, strerror(-rc));
	standby_refuse_conn(s, s->conn, WIRE_REFUSE_DIGEST, "the backup cannot read its memory");
	standby_close_conn(s);
	standby_feed(s, CEV_LINK_DOWN, true);
	s->events->parted(s->ctx, STANDBY_CLOSED);
}

void standby_got_audit(struct standby *s, const uint8_t *payload, size_t len)
{
	struct wire_audit_ack ack = { .differs = { 0 } };
	uint32_t own[WIRE_AUDIT_PAGES];
	uint8_t frame[WIRE_SMALL_MAX];
	struct wire_audit m;
	int rc;

	if (!commit_restorable(&s->engine) || wire_get_audit(payload, len, &m) < 0 ||
	    !standby_has_slice(s, &m.slice)) {
		standby_feed(s, CEV_DATA, false);
		return;
	}
	rc = receiver_digests(s->receiver, m.slice.first, m.slice.pages, own);
	if (rc < 0) {
		refuse_unreadable(s, m.slice.first, rc);
		return;
	}
	ack.slice = m.slice;
	for (uint32_t i = 0; i < m.slice.pages; i++)
		ack.differs[i / 64] |= (uint64_t)(own[i] != m.digests[i]) << (i % 64);
	standby_send_frame(s, frame, wire_put_audit_ack(frame, &ack));
	conn_rest(s->conn, false);
}
