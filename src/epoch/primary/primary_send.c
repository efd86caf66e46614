/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_send.c - an epoch on its way to the backup: begun, sent while the guest
 * runs or from the capture, acknowledged.
 */
#include <qb/qblog.h>

#include "primary_priv.h"
#include "env_calls.h"
#include "resting_timer.h"
#include "util.h"

/* A driver that is behind with its view of memory is asked again. */
#define LOOK_AGAIN_NS 50000000u

struct inflight_slot *primary_slot(struct primary *p, uint64_t epoch)
{
	struct inflight_slot *s = inflight_find(&p->inflight, epoch);

	if (s == NULL)
		s = inflight_open(&p->inflight, epoch);
	if (s == NULL)
		primary_give_up_link(p, NULL, "too many epochs in flight");
	return s;
}

struct inflight_slot *primary_open_epoch(struct primary *p, uint64_t epoch)
{
	struct inflight_slot *s = primary_slot(p, epoch);

	if (s != NULL && !sender_is_open(p->sender))
		sender_begin(p->sender, p->stream, epoch, false, p->sent_chain,
			     &s->pages);
	return s;
}

void primary_begin_epoch(struct primary *p, uint64_t epoch, bool direct)
{
	struct inflight_slot *s = primary_slot(p, epoch);

	if (s == NULL)
		return;
	s->syncs = true;
	sender_begin(p->sender, p->stream, epoch, direct, p->sent_chain,
		     &s->pages);
	if (p->synced_before)
		p->resyncs++;
	if (p->synced_before && direct)
		p->resyncs_full++;
}

static void on_live_done(void *ctx);

void primary_live_pass(struct primary *p)
{
	if (primary_health_admits(p) && primary_queue_admits(p) && !primary_disks_pass(p))
		primary_pages_pass(p);
}

void primary_pages_pass(struct primary *p)
{
	primary_collect(p);
	p->sync_total = page_bitmap_count(&p->todo);
	if (primary_resync_begins(p))
		return;
	sender_live(p->sender, &p->todo);
	primary_precopy_sync(p, true);
}

/* A driver that has to copy the memory is behind at first.  This pass goes on,
 * with what it has by now, until it says that it is not any more: for the
 * engine it is one pass. */
static bool pass_goes_on(struct primary *p)
{
	char err[256];
	int rc = driver_settled(p->env, err, sizeof(err));

	if (rc > 0)
		return false;
	if (rc < 0) {
		p->tracking = false; /* the next connection begins it anew */
		primary_give_up_link(p, NULL, err);
		return true;
	}
	if (page_bitmap_next(&p->todo, 0) < p->todo.npages) {
		sender_live(p->sender, &p->todo);
		return true;
	}
	loop_timer_set(&p->look, p->env->loop, QB_LOOP_MED, LOOK_AGAIN_NS, p, on_live_done);
	return loop_timer_armed(&p->look);
}

static void end_pass(struct primary *p)
{
	struct epoch_event ev = { .type = EV_LIVE_DONE, .pages = page_bitmap_count(&p->todo) };

	primary_feed_event(p, &ev);
}

static void collect_and_end_pass(struct primary *p)
{
	primary_collect(p);
	end_pass(p);
}

static void on_live_done(void *ctx)
{
	struct primary *p = ctx;

	if (p->engine.link != EPOCH_LINK_LIVE) {
		primary_precopy_passed(p);
		return;
	}
	primary_precopy_sync(p, false);
	primary_collect(p);
	if (!pass_goes_on(p) && !primary_health_drains(p, collect_and_end_pass))
		end_pass(p);
}

/* With a full queue they go with a later epoch. */
static void tell_addresses(struct primary *p)
{
	const struct addresses *a = &p->env->addresses;
	struct conn *c = uplink_conn(&p->uplink);
	uint8_t frame[WIRE_HEADER_BYTES + WIRE_ADDRESSES_MAX];
	size_t len;

	_Static_assert(ADDRESSES_BYTES_MAX == WIRE_ADDRESSES_MAX, "one frame has all addresses");
	if (c == NULL || p->told_addresses == a->changes)
		return;
	len = addresses_pack(a, frame + WIRE_HEADER_BYTES);
	if (conn_send(c, frame, wire_put_header(frame, WIRE_ADDRESSES, len) + len) == 0)
		p->told_addresses = a->changes;
}

void primary_send_epoch(struct primary *p, uint64_t epoch)
{
	tell_addresses(p);
	/* Else act_capture() has failed, and said so. */
	if (inflight_find(&p->inflight, epoch) != NULL && primary_open_epoch(p, epoch) != NULL)
		sender_capture(p->sender, &p->capture);
}

/* Its barrier has been: what the gate holds of it is all that there is. */
static void on_output(void *ctx, uint64_t epoch, struct segments *out)
{
	struct primary *p = ctx;

	gate_segments(p->env, epoch, out);
}

static void on_sent(void *ctx, uint64_t epoch, uint64_t chain)
{
	struct primary *p = ctx;
	struct inflight_slot *s = inflight_find(&p->inflight, epoch);

	s->sent = true;
	s->chain = chain;
	p->sent_chain = chain;
	capture_done(&p->capture);
	primary_disks_sent(p, epoch);
	cadence_sent(&p->cadence, now_mono_ns());
	primary_feed_epoch(p, EV_SENT, epoch);
	primary_precopy_plan(p);
}

static struct block_table *on_blocks(void *ctx)
{
	const struct primary *p = ctx;

	return disks_block_table(p->env->disks);
}

const struct sender_events primary_sender_events = {
	.live_done = on_live_done,
	.output = on_output,
	.sent = on_sent,
	.blocks = on_blocks,
};

void primary_got_ack(struct primary *p, const uint8_t *payload, size_t len)
{
	struct inflight_slot *s;
	struct wire_ack ack;

	if (wire_get_ack(payload, len, &ack) < 0 ||
	    (s = inflight_find(&p->inflight, ack.epoch)) == NULL ||
	    !s->sent || s->chain != ack.chain) {
		primary_drop_link(p, "ACK does not match an epoch in flight");
		return;
	}
	if (!primary_audit_acked(p, s))
		return;
	if (s->captured_ns != 0) {
		hist_add(&p->ack_us,
			 (now_mono_ns() - s->captured_ns) / 1000);
		p->acked_capture_ns = s->captured_ns;
	}
	sender_acked(p->sender, ack.epoch);
	inflight_acked(&p->inflight, s);
	p->env->dops->peer_has_epoch(p->env->driver, true);
	p->synced_before = true;
	p->sync_total = 0;
	primary_acked(p, ack.epoch);
}

void primary_ack_counts(struct primary *p, uint64_t epoch)
{
	if (p->engine.ticket == EPOCH_TICKET_PROTECTED && uplink_ready(&p->uplink))
		uplink_proved(&p->uplink);
	primary_feed_epoch(p, EV_ACK, epoch);
	if (p->checkpoint_done != NULL && epoch >= p->checkpoint_epoch)
		primary_checkpoint_ended(p, 0);
}
