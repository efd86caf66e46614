/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_disks.c - the guest's disks at the primary.
 *
 *	connected ─▶ the store's plan ─▶ the link begins ─▶ copied while the guest runs
 *	suspended ─▶ sealed, together with the epoch ─▶ resumed
 *	acknowledged, and safe here ─▶ the engine hears of it ─▶ output leaves
 *	alone ─▶ all that is held, to the disks ─▶ output leaves
 *
 * So what a flush promised, and somebody outside knows of, outlives the loss of both
 * hosts, whichever comes back.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "handshake.h"
#include "primary_priv.h"
#include "util.h"

#define VALVE_NS (10 * NS_PER_MS)
#define WAITED_NS (1000 * NS_PER_MS) /* the status tells of a request's wait for so long */
/* The writes on their way are worth so much time beyond the round trips: write_window.h.  The short
 * window is for interval = auto, and lasts for CLIENTS_NS after a reply. */
#define WINDOW_NS (50 * NS_PER_MS)
#define SHORT_WINDOW_NS (4 * NS_PER_MS)
#define CLIENTS_NS (1000 * NS_PER_MS)

/* ---- the link ---- */

/* What ended it will most likely end the next one too: told once. */
static void fail_link(struct primary *p, const char *why)
{
	char text[sizeof(p->disks.why)];

	snprintf(text, sizeof(text), "disks: %s", why);
	if (strcmp(text, p->disks.why) != 0)
		qb_log(LOG_ERR, "%s: not protected: %s", primary_vm_name(p), text);
	strcpy(p->disks.why, text);
	sender_set_conn(p->sender, NULL, 0);
	uplink_rest(&p->uplink);
	primary_link_down(p);
}

/* Before its plan the store may have questions, one at a time, and the sender has no link yet. */
static void pass_questions(struct primary *p)
{
	struct conn *c = uplink_conn(&p->uplink);
	uint64_t epoch;
	size_t room;

	while (disk_link_peek(p->disks.link) != 0) {
		uint8_t *frame = conn_reserve(c, STORE_FRAME_MAX, &room);

		if (frame == NULL) {
			fail_link(p, "the send queue is full");
			return;
		}
		conn_commit(c, disk_link_next(p->disks.link, frame, &epoch));
	}
}

static void on_frames(void *ctx)
{
	struct primary *p = ctx;

	if (primary_last_active(p))
		primary_last_send(p);
	else if (p->disks.planned)
		sender_disks_frames(p->sender);
	else
		pass_questions(p);
}

static void on_room(void *ctx)
{
	struct primary *p = ctx;

	conn_go_on(uplink_conn(&p->uplink));
}

static void on_down(void *ctx)
{
	fail_link(ctx, "the store has closed the link");
}

/* What the backup holds may have to be let out here, too. */
static void on_base_safe(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct primary *p = ctx;

	if (p->disks.link == NULL || !p->disks.planned || epoch != p->disks.base)
		return; /* another connection's */
	if (rc < 0)
		fail_link(p, why);
	else
		primary_begin_link(p, p->disks.direct);
}

/* An answer would not come before they work, and the cause has to be told. */
static void await_base(struct primary *p)
{
	struct disks_status st;

	disks_status(p->env->disks, &st);
	if (st.failing)
		fail_link(p, st.why);
	else
		disks_await(p->env->disks, p->disks.base, on_base_safe, p);
}

static void on_said(void *ctx, unsigned int type, uint64_t number, const char *text)
{
	struct primary *p = ctx;

	switch (type) {
	case STORE_FRAME_PLAN:
		p->disks.planned = true;
		/* A store without disks has nothing to copy, so the backup keeps its epoch. */
		p->disks.direct = number != 0 && !disks_empty(p->env->disks);
		/* Shared disks are safe when they have it, and that may not be before. */
		if (p->env->cfg->shared && p->disks.base != 0)
			disks_commit(p->env->disks, p->disks.base);
		if (number != 0 || p->disks.base == 0) /* the disks here have all of it */
			primary_begin_link(p, p->disks.direct);
		else
			await_base(p);
		break;
	case STORE_FRAME_COPIED:
		if (!p->disks.copying)
			break;
		p->disks.copying = false;
		sender_disks_copied(p->sender);
		primary_pages_pass(p);
		break;
	case STORE_FRAME_NEWS: disks_refresh(p->env->disks, NULL, NULL); break;
	case STORE_FRAME_FAILED: fail_link(p, text); break;
	default: fail_link(p, "the disk store sent an unexpected message");
	}
}

static const struct disk_link_events link_events = {
	.frames = on_frames,
	.room = on_room,
	.said = on_said,
	.down = on_down,
};

bool primary_disks_connect(struct primary *p, uint64_t base)
{
	int rc;

	if (p->env->disks == NULL)
		return false;
	primary_disks_disconnect(p);
	p->disks.base = base;
	rc = disks_link(p->env->disks, &p->disks.link, STORE_FRAME_SEND,
			handshake_store_peer(p->backup.capabilities), base,
			&link_events, p);
	if (rc < 0)
		fail_link(p, strerror(-rc));
	return true;
}

void primary_disks_disconnect(struct primary *p)
{
	if (p->sender != NULL)
		sender_set_disks(p->sender, NULL);
	disk_link_close(p->disks.link);
	p->disks.link = NULL;
	p->disks.planned = p->disks.copying = false;
	/* The next connection tells what the backup has, and sends other epochs. */
	p->disks.ack = p->disks.safe = p->disks.sealed = 0;
}

void primary_disks_got(struct primary *p, const uint8_t *payload, size_t len)
{
	if (p->disks.link == NULL)
		primary_drop_link(p, "DISK_STATE for a VM without disks");
	else if (disk_link_put(p->disks.link, WIRE_DISK_STATE, payload, len) == -EAGAIN)
		conn_wait(uplink_conn(&p->uplink));
}

void primary_disks_got_blocks_read(struct primary *p, const uint8_t *payload)
{
	const int rc = sender_blocks_read(p->sender, payload, conn_flow(uplink_conn(&p->uplink)).rate);

	if (rc < 0)
		primary_drop_link(p, "BLOCKS_READ does not match a BLOCKS");
	else if (rc > 0)
		qb_log(LOG_INFO, "%s: the backup's disks are slower than the link: for a while, "
		       "what the guest reads is sent", primary_vm_name(p));
}

bool primary_disks_pass(struct primary *p)
{
	if (p->disks.link == NULL || !p->disks.direct)
		return false;
	p->disks.copying = true;
	sender_copy_disks(p->sender);
	disk_link_copy(p->disks.link);
	return true;
}

/* ---- the pause ---- */

/* Only after the last sealed epoch is safe on both nodes.  So whatever epoch the backup has, one
 * disks_pass_by() tells both nodes which of the store's that is. */
static bool are_idle(const struct primary *p)
{
	return p->env->disks != NULL && p->disks.sealed != 0 &&
	       p->disks.told >= p->disks.sealed && primary_may_be_short(p) &&
	       disks_are_idle(p->env->disks);
}

static bool has_passed_by(const struct primary *p, uint64_t epoch)
{
	return disks_epoch(p->env->disks, epoch) != epoch;
}

static void open_valve(void *data)
{
	struct primary *p = data;

	p->disks.valve_open = true;
	disks_valve(p->env->disks, true);
}

/* A write may yet come, and find the store full.  The store has to tell the hypervisor's own flush
 * from the guest's, so this comes before the driver is asked. */
void primary_disks_pause(struct primary *p)
{
	disks_note_pause(p->env->disks, true);
	if (!are_idle(p) ||
	    loop_timer_set(&p->disks.valve, p->env->loop, QB_LOOP_HIGH, VALVE_NS, p, open_valve) < 0)
		open_valve(p);
}

/* A suspend waits for all writes, and one that goes through may wait for free space.  Held, it
 * completes.  A held flush promises nothing before its epoch, so the gate closes first.
 *
 * Not for a suspend that the driver refuses: going through again would end the link. */
void primary_disks_suspending(struct primary *p)
{
	if (!disks_go_through(p->env->disks))
		return;
	gate_hold(p->env, p->engine.open);
	disks_hold_writes(p->env->disks);
	p->disks.reopen = true;
}

/* The engine knows whether output may leave. */
static void offer_to_open(struct primary *p)
{
	struct epoch_event ev = { .type = EV_TICKET_RENEWED,
				  .permit = p->engine.permit };

	primary_feed_event(p, &ev);
}

void primary_disks_resumed(struct primary *p)
{
	loop_timer_cancel(&p->disks.valve);
	disks_note_pause(p->env->disks, false);
	if (p->disks.valve_open)
		disks_valve(p->env->disks, false);
	p->disks.valve_open = false;
	if (!p->disks.reopen)
		return;
	p->disks.reopen = false;
	if (!p->when.put_off)
		p->disks.held_ns = 0;
	offer_to_open(p); /* the pause may have made no epoch */
}

static void captured(struct primary *p)
{
	struct epoch_event ev = p->disks.captured;

	if (p->disks.sealing || ev.type != EV_CAPTURED)
		return;
	memset(&p->disks.captured, 0, sizeof(p->disks.captured));
	primary_feed_event(p, &ev);
}

void primary_copied(struct primary *p)
{
	if (!p->disks.sealing && !capture_overflows(&p->capture))
		primary_feed(p, EV_COPIED);
}

static void on_sealed(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct primary *p = ctx;

	(void)epoch;
	p->disks.sealing = false;
	if (rc < 0) /* then the engine has the guest go on, without an epoch */
		fail_link(p, why);
	else
		primary_copied(p);
	captured(p);
}

static uint64_t requests_waited(const struct primary *p)
{
	return disks_writes_waited(p->env->disks) + disks_read_counts(p->env->disks).waited;
}

void primary_disks_seal(struct primary *p, uint64_t epoch)
{
	p->disks.closed_waited = requests_waited(p);
	p->capture.disks_idle = are_idle(p);
	if (p->capture.disks_idle)
		disks_pass_by(p->env->disks, p->disks.sealed, epoch);
	if (p->env->disks == NULL || p->capture.disks_idle)
		return;
	disks_pace_writes(p->env->disks, p->when.adapts && p->when.waits ? 0 : p->when.interval_ns);
	p->disks.sealed = epoch;
	p->disks.sealing = true;
	p->disks.direct = false; /* whatever differs comes with this epoch */
	disks_seal(p->env->disks, epoch, on_sealed, p);
}

void primary_captured(struct primary *p, bool overflow)
{
	p->disks.captured = (struct epoch_event){ .type = EV_CAPTURED,
						  .overflow = overflow };
	captured(p);
}

/* ---- alone ---- */

static void on_through(void *ctx, int rc, uint64_t epoch, const char *why)
{
	(void)epoch;
	(void)why; /* logged, and tried again */
	if (rc == 0)
		offer_to_open(ctx);
}

/* S9: under the same ticket.  And before output leaves, which may tell of a flush.
 *
 * A store that goes through again ends its link, and the copy would begin anew.  So writes and
 * output stay held from a first pause that was put off until the one that follows it. */
bool primary_disks_through(struct primary *p)
{
	if (p->env->disks != NULL && (p->engine.guest == GUEST_SUSPENDING || p->when.put_off)) {
		p->disks.reopen = true; /* see primary_disks_suspending() */
		if (!p->when.put_off)
			return false;
		env_conn_patient(p->env, uplink_conn(&p->uplink), false);
		if (p->disks.held_ns == 0)
			p->disks.held_ns = p->when.began_ns;
		return false;
	}
	p->disks.held_ns = 0;
	return disks_through(p->env->disks, on_through, p);
}

/* ---- a store comes or goes ---- */

bool primary_set_disks(struct primary *p, struct disks *d)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_BUSY,
				 .text = "the VM gets its first disk, or has lost its last one" };

	if (p->engine.guest != GUEST_RUNNING || p->disks.sealing || p->disks.reopen ||
	    p->when.put_off || primary_handing_over(p) || (d != NULL && !primary_link_up(p)))
		return false;
	primary_give_up_link(p, &r, r.text);
	disks_forget(p->env->disks, p);
	p->env->disks = d;
	offer_to_open(p); /* it may have waited for the store */
	return true;
}

/* ---- acknowledgements ---- */

/* A guest that leaves disks which fail cannot wait for them. */
static bool leaves_bad_disks(const struct primary *p)
{
	struct disks_status st;

	disks_status(p->env->disks, &st);
	return primary_handing_over(p) && st.failing && !p->env->cfg->shared;
}

void primary_count_acks(struct primary *p)
{
	uint64_t epoch = p->disks.ack;

	if (p->env->disks != NULL && p->disks.safe < epoch && !leaves_bad_disks(p))
		epoch = p->disks.safe;
	if (epoch <= p->disks.told)
		return;
	p->disks.told = epoch;
	primary_ack_counts(p, epoch);
}

static void on_safe(void *ctx, int rc, uint64_t epoch, const char *why)
{
	struct primary *p = ctx;

	if (epoch <= p->engine.lost)
		return; /* a former connection's */
	if (rc < 0 && !primary_handing_over(p)) {
		fail_link(p, why);
		return;
	}
	p->disks.safe = epoch;
	primary_count_acks(p);
}

/* Shared disks get nothing before its acknowledgement, and an answer that never comes would
 * have all others wait behind it. */
void primary_disks_sent(struct primary *p, uint64_t epoch)
{
	if (has_passed_by(p, epoch))
		p->disks.safe = epoch;
	else if (p->env->disks != NULL && !p->env->cfg->shared)
		disks_await(p->env->disks, epoch, on_safe, p);
}

void primary_acked(struct primary *p, uint64_t epoch)
{
	if (p->env->disks != NULL && !has_passed_by(p, epoch)) {
		disks_commit(p->env->disks, epoch);
		if (p->env->cfg->shared)
			disks_await(p->env->disks, epoch, on_safe, p);
	}
	p->disks.ack = epoch;
	primary_count_acks(p);
}

/* ---- what limits the guest's reads and writes ---- */

enum { BLAME_BACKUP, BLAME_LINK, BLAME_DISK, BLAME_CPU, BLAME_NOBODY };

static unsigned int culprit(const struct primary *p, const struct conn_flow *flow, bool reads_wait)
{
	if (p->disks.safe < p->disks.ack)
		return BLAME_DISK;
	if (flow->window_open && flow->waiting_bytes > flow->mtu)
		return BLAME_LINK;
	if (reads_wait && flow->window_open && !sender_waits_for_backup(p->sender))
		return BLAME_CPU;
	return reads_wait || p->disks.ack < p->disks.sealed ? BLAME_BACKUP : BLAME_NOBODY;
}

static bool has_clients(const struct primary *p)
{
	return p->when.adapts && p->output_ns != 0 && now_mono_ns() - p->output_ns < CLIENTS_NS;
}

/* Each pause completes the guest's whole queue, and the next one would put another before the replies.
 * The link has the open epoch's writes to carry meanwhile. */
bool primary_disks_are_behind(const struct primary *p)
{
	return p->when.adapts && requests_waited(p) != p->disks.closed_waited;
}

void primary_disks_sample(struct primary *p, const struct conn_flow *flow)
{
	const struct disks_read_counts reads = disks_read_counts(p->env->disks);
	const bool reads_wait = reads.waiting != 0 || reads.waited > p->disks.reads_waited;
	const uint64_t writes_waited = disks_writes_waited(p->env->disks);
	const enum compression wanted = p->env->cfg->compression;
	const bool is_fast = disk_packing_tick(&p->disks.packing, flow);
	const unsigned int who = culprit(p, flow, reads_wait);
	unsigned int *blame = p->disks.blame;

	_Static_assert(DISK_PACKING_TICK_MS == PATIENCE_TICK_MS, "one timer serves both");
	disks_send_plain(p->env->disks,
			 wanted == COMPRESSION_OFF || (wanted != COMPRESSION_TIGHT && is_fast));
	disks_set_window(p->env->disks, UINT64_C(2000) * flow->least_rtt_us +
						(has_clients(p) ? SHORT_WINDOW_NS : WINDOW_NS));
	if (reads_wait || writes_waited > p->disks.writes_waited)
		p->disks.waited_ns = now_mono_ns();
	p->disks.reads_waited = reads.waited;
	p->disks.writes_waited = writes_waited;
	for (size_t i = 0; i < ARRAY_LEN(p->disks.blame); i++)
		blame[i] -= blame[i] / 16;
	if (who != BLAME_NOBODY)
		blame[who] += 1000;
}

const char *primary_disks_limit(const struct primary *p)
{
	static const char *const names[] = { [BLAME_BACKUP] = "backup",
					     [BLAME_LINK] = "link",
					     [BLAME_DISK] = "disk",
					     [BLAME_CPU] = "cpu" };
	const uint64_t waited_ns = p->disks.waited_ns;
	struct disks_status st = { .paced = false };
	size_t worst = BLAME_BACKUP;

	if (p->env->disks != NULL)
		disks_status(p->env->disks, &st);
	if (!st.paced && (waited_ns == 0 || now_mono_ns() - waited_ns > WAITED_NS))
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (p->disks.blame[i] > p->disks.blame[worst])
			worst = i;
	return names[worst];
}
