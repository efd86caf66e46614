/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_resync.c - the primary's part of resync.h.  It comes before the first live pass of a
 * direct epoch, and takes one slice in a turn of the loop, as that pass does.
 */
#include <inttypes.h>
#include <qb/qblog.h>
#include <sys/random.h>

#include "env_calls.h"
#include "handshake.h"
#include "primary_priv.h"
#include "record_frame.h"
#include "resync.h"
#include "util.h"

/* Asked for and not answered: enough for both nodes to work at once. */
#define AHEAD_PAGES ((uint64_t)64 * WIRE_AUDIT_PAGES)

/* The main memory only.  A waiting emulator that starts anew writes to the blocks behind it. */
static uint64_t compared_pages(const struct primary *p)
{
	return min_u64(p->env->cfg->memory_bytes / REMUS_PAGE_SIZE, p->todo.npages);
}

static struct wire_audit_slice slice_from(const struct primary *p, gfn_t first)
{
	return (struct wire_audit_slice){
		.first = first,
		.pages = (uint32_t)min_u64(compared_pages(p) - first, WIRE_AUDIT_PAGES),
	};
}

static bool is_under_way(const struct primary_resync *r)
{
	return r->view.ram != NULL;
}

void primary_resync_ask(struct primary *p)
{
	struct conn *c = uplink_conn(&p->uplink);
	struct primary_resync *r = &p->resync;

	while (c != NULL && is_under_way(r) && r->asked < compared_pages(p) &&
	       r->asked - r->answered < AHEAD_PAGES) {
		struct wire_resync m = { .slice = slice_from(p, r->asked), .seed = r->seed };
		size_t room;
		uint8_t *frame = conn_reserve(c, WIRE_SMALL_MAX + RECORD_FRAME_SPARE, &room);

		if (frame == NULL)
			return; /* room() comes */
		conn_commit(c, wire_put_resync(frame, &m));
		r->asked += m.slice.pages;
	}
}

void primary_resync_plan(struct primary *p, bool all_unknown)
{
	p->resync.wanted = all_unknown && (p->backup.capabilities & HANDSHAKE_CAP_RESYNC) != 0;
}

bool primary_resync_begins(struct primary *p)
{
	struct primary_resync *r = &p->resync;

	if (!r->wanted)
		return false;
	*r = (struct primary_resync){ .began_ns = now_mono_ns() };
	if (getrandom(&r->seed, sizeof(r->seed), 0) != sizeof(r->seed)) {
		qb_log(LOG_WARNING,
		       "%s: cannot get a random seed to compare memory: sending all pages",
		       primary_vm_name(p));
		return false;
	}
	page_view_open(&r->view, driver_ram(p->env));
	primary_resync_ask(p);
	return true;
}

void primary_resync_stop(struct primary *p)
{
	page_view_close(&p->resync.view);
	p->resync.wanted = false;
}

static void finish(struct primary *p)
{
	qb_log(LOG_NOTICE,
	       "%s: memory compared with %s in %" PRIu64 " ms: %" PRIu64 " of %" PRIu64
	       " pages are to be sent",
	       primary_vm_name(p), env_peer(p->env)->name,
	       (now_mono_ns() - p->resync.began_ns) / NS_PER_MS, page_bitmap_count(&p->todo),
	       p->todo.npages);
	primary_resync_stop(p);
	primary_pages_pass(p);
}

static bool is_awaited(const struct primary *p, const struct wire_audit_slice *s)
{
	const struct primary_resync *r = &p->resync;

	return is_under_way(r) && r->answered < r->asked && s->first == r->answered &&
	       s->pages == slice_from(p, r->answered).pages;
}

void primary_got_resync_ack(struct primary *p, const uint8_t *payload, size_t len)
{
	struct primary_resync *r = &p->resync;
	struct wire_resync_ack m;

	if (wire_get_resync_ack(payload, len, &m) < 0 || !is_awaited(p, &m.slice)) {
		primary_drop_link(p, "RESYNC_ACK does not match a RESYNC in flight");
		return;
	}
	resync_compare(&r->view, r->seed, &m, &p->todo);
	r->answered += m.slice.pages;
	conn_rest(uplink_conn(&p->uplink), false);
	if (r->answered == compared_pages(p))
		finish(p);
	else
		primary_resync_ask(p);
}
