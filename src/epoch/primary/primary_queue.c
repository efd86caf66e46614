/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_queue.c - an initial sync waits for its turn among those of this host (copy_queue.h).
 *
 *	alone ─▶ expected ─▶ connected ─▶ waiting ─▶ running ─▶ first checkpoint, or link lost
 *
 * It waits on an open connection, before its first live pass.  A backup of any version sees only
 * a slow primary, and a VM whose backup is unreachable takes no turn.
 */
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "primary_priv.h"
#include "resting_timer.h"
#include "util.h"

#define POLL_NS ((uint64_t)100 * NS_PER_MS)
/* An entry counts for so long after the last progress; an expected one, after the guest was left
 * alone.  The backups of a lost host's guests start within seconds of each other. */
#define COUNTS_NS ((uint64_t)10000 * NS_PER_MS)

static uint64_t bytes_to_send(const struct primary *p, uint64_t pages)
{
	struct disks_status st = { 0 };

	if (p->env->disks != NULL && disks_ready(p->env->disks))
		disks_status(p->env->disks, &st);
	return pages * REMUS_PAGE_SIZE + st.differs;
}

/* Grows as long as the sync advances; heartbeats do not count. */
static uint64_t progress(const struct primary *p)
{
	struct sender_stats st;

	sender_stats(p->sender, &st);
	return st.conn_bytes + st.pages + p->resync.answered;
}

/* A queue that does not work delays no sync. */
static void check(struct primary *p, int rc)
{
	if (rc < 0 && !p->turn.is_broken)
		qb_log(LOG_WARNING, "%s: cannot queue its sync in %s: %s; ignoring parallel_syncs",
		       primary_vm_name(p), p->env->cfg->run_dir, strerror(-rc));
	p->turn.is_broken |= rc < 0;
}

static void put(struct primary *p, enum copy_state state, uint64_t bytes)
{
	check(p, copy_queue_put(&p->turn.queue, state, bytes, now_mono_ns() + COUNTS_NS));
}

static bool has_turn(struct primary *p, struct copy_ahead *ahead)
{
	check(p, copy_queue_ahead(&p->turn.queue, now_mono_ns(), ahead));
	return p->turn.is_broken || ahead->running + ahead->smaller < p->env->cfg->parallel_syncs;
}

/* The entry says "running" before the others are counted for the last time, so that two VMs
 * cannot both take the last turn. */
static bool take_turn(struct primary *p, uint64_t bytes, struct copy_ahead *ahead)
{
	if (!has_turn(p, ahead))
		return false;
	put(p, COPY_RUNNING, bytes);
	return has_turn(p, ahead);
}

static void explain(struct primary *p, const struct copy_ahead *ahead)
{
	bool is_first = p->turn.why[0] == '\0';

	snprintf(p->turn.why, sizeof(p->turn.why),
		 "its sync waits for a turn, after %.64s: %u running and %u smaller ones are ahead "
		 "on this host (parallel_syncs = %u)",
		 ahead->name, ahead->running, ahead->smaller, p->env->cfg->parallel_syncs);
	if (is_first)
		qb_log(LOG_NOTICE, "%s: %s", primary_vm_name(p), p->turn.why);
}

/* Held output waits for the sync, so that sync waits for nothing. */
static bool may_wait(const struct primary *p)
{
	return p->env->cfg->parallel_syncs != 0 && p->engine.ticket == EPOCH_TICKET_ALONE &&
	       primary_serves(p);
}

static void on_poll(void *data);

static void poll_later(struct primary *p)
{
	check(p, loop_timer_set(&p->turn.timer, p->env->loop, QB_LOOP_LOW, POLL_NS, p, on_poll));
}

bool primary_queue_admits(struct primary *p)
{
	struct copy_ahead ahead;
	uint64_t bytes;

	if (p->turn.queue.own.state == COPY_RUNNING)
		return true;
	bytes = bytes_to_send(p, page_bitmap_count(&p->todo));
	poll_later(p);
	if (may_wait(p) && !take_turn(p, bytes, &ahead)) {
		put(p, COPY_WAITING, bytes);
		explain(p, &ahead);
		return false;
	}
	if (p->turn.why[0] != '\0')
		qb_log(LOG_NOTICE, "%s: its sync begins", primary_vm_name(p));
	p->turn.why[0] = '\0';
	put(p, COPY_RUNNING, bytes);
	return true;
}

static void on_poll(void *data)
{
	struct primary *p = data;
	uint64_t now = progress(p);

	if (p->engine.link != EPOCH_LINK_LIVE) {
		primary_queue_leave(p);
	} else if (p->turn.queue.own.state == COPY_WAITING) {
		primary_live_pass(p);
	} else {
		if (now != p->turn.progress)
			put(p, COPY_RUNNING, p->turn.queue.own.bytes);
		p->turn.progress = now;
		poll_later(p);
	}
}

void primary_queue_expect(struct primary *p)
{
	if (p->sender != NULL && p->turn.queue.own.state <= COPY_EXPECTED && may_wait(p))
		put(p, COPY_EXPECTED, bytes_to_send(p, p->todo.npages));
}

void primary_queue_leave(struct primary *p)
{
	loop_timer_cancel(&p->turn.timer);
	p->turn.is_broken = false;
	p->turn.why[0] = '\0';
	copy_queue_leave(&p->turn.queue);
}
