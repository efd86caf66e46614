/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary.c - see primary.h.  Top to bottom: feeding the engine, the pause
 * (suspend, capture, resume) and the interval between two, the actions, the
 * commands.  primary_priv.h says where the rest is.
 */
#include "primary.h"

#include <errno.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/random.h>

#include "env_calls.h"
#include "epoch_note.h"
#include "primary_priv.h"
#include "util.h"

/* Live passes end when so few pages are dirty that copying them in the pause
 * costs a millisecond or two, or when they do not get fewer. */
#define LIVE_PAGES_FEW 2048
#define LIVE_PASSES_MAX 8

static void do_action(struct primary *p, const struct epoch_action *a);

/* ---- feeding the engine: events queue up while one is being handled ---- */

void primary_feed_event(struct primary *p, const struct epoch_event *ev)
{
	struct epoch_actions out;

	if (p->queued == EVENTS_MAX) {
		qb_log(LOG_CRIT, "%s: event queue overrun",
		       primary_vm_name(p));
		return;
	}
	p->queue[p->queued++] = *ev;
	if (p->stepping)
		return;
	p->stepping = true;
	while (p->queued > 0) {
		struct epoch_event e = p->queue[0];

		p->queued--;
		memmove(p->queue, p->queue + 1,
			p->queued * sizeof(p->queue[0]));
		epoch_step(&p->engine, &e, &out);
		for (unsigned int i = 0; i < out.n; i++)
			do_action(p, &out.a[i]);
	}
	p->stepping = false;
}

void primary_feed_epoch(struct primary *p, enum epoch_event_type type,
		       uint64_t epoch)
{
	const struct conn *c = uplink_conn(&p->uplink);
	struct epoch_event ev = {
		.type = type,
		.epoch = epoch,
		.until_boot_ns = c == NULL ? 0 : conn_awake_until(c),
	};

	primary_feed_event(p, &ev);
}

void primary_feed(struct primary *p, enum epoch_event_type type)
{
	primary_feed_epoch(p, type, 0);
}

/* ---- the pause: suspend, capture, resume ---- */

/* A tracker that fails knows nothing: every page counts as dirty. */
void primary_collect_into(struct primary *p, struct page_bitmap *dirty)
{
	int rc;

	precopy_collects(&p->precopy.state, disks_read_counts(p->env->disks).bytes);
	rc = driver_collect(p->env, dirty);
	if (rc == 0)
		return;
	qb_log(LOG_ERR, "%s: dirty tracking: %s: all pages count as dirty",
	       primary_vm_name(p), strerror(-rc));
	page_bitmap_set_all(dirty);
}

void primary_collect(struct primary *p)
{
	page_bitmap_or(&p->todo, &p->precopy.dirty);
	page_bitmap_clear_all(&p->precopy.dirty);
	primary_collect_into(p, &p->todo);
}

bool primary_may_be_short(const struct primary *p)
{
	return p->engine.link == EPOCH_LINK_STEADY && p->engine.ticket == EPOCH_TICKET_PROTECTED &&
	       p->engine.handover == HANDOVER_NO && !primary_handing_over(p);
}

static void pause_failed(struct primary *p, int rc)
{
	if (rc == -ENODEV) /* no need to see whether the next one works */
		p->stalled_looks = STALLED_LOOKS;
	primary_feed(p, EV_SUSPEND_FAILED);
	primary_disks_resumed(p);
}

static void act_suspend(struct primary *p)
{
	int rc;

	p->pause_is_open = true;
	primary_precopy_halt(p);
	primary_pause_began(p);
	primary_disks_pause(p);
	rc = (primary_may_be_short(p) ? driver_suspend_briefly : driver_suspend)(p->env);
	if (rc < 0)
		pause_failed(p, rc);
	else
		primary_disks_suspending(p);
}

void primary_watch_pauses(struct primary *p)
{
	p->stalled_looks += p->pause_is_open;
}

bool primary_has_stalled(const struct primary *p)
{
	return p->stalled_looks >= STALLED_LOOKS;
}

/* After one failure the next attempt follows at once.  Doing so again and again would hold the
 * output, and pause the guest, for as long as the cause lasts. */
static void count_failed_save(struct primary *p, const char *why)
{
	if (p->health.save_has_failed)
		primary_health_stuck(p, why);
	p->health.save_has_failed = true;
}

void primary_suspended(struct primary *p, int rc, const char *why)
{
	struct epoch_event ev = { .type = EV_SUSPENDED };
	uint64_t began_ns = now_mono_ns();

	if (rc < 0) {
		if (rc != -ETIME || p->health.stuck[0] == '\0')
			qb_log(LOG_ERR, "%s: cannot suspend: %s", primary_vm_name(p), why);
		if (rc == -EIO)
			count_failed_save(p, why);
		pause_failed(p, rc);
		if (rc == -ETIME)
			primary_health_stuck(p, why);
		return;
	}
	if (p->engine.link == EPOCH_LINK_STEADY) {
		ev.behind = p->when.put_off = !primary_precopy_takes(p);
		hist_add(&p->track_us, (now_mono_ns() - began_ns) / 1000);
	}
	primary_feed_event(p, &ev);
}

static void act_capture(struct primary *p, uint64_t epoch)
{
	struct inflight_slot *s;
	uint64_t pages;

	/* The epoch is lost with the link, so no acknowledgement of it releases what the guest
	 * sends next. */
	if (gate_barrier(p->env, epoch) < 0) {
		primary_give_up_link(p, NULL, "the gate cannot close an epoch");
		return;
	}
	s = primary_slot(p, epoch);
	if (s == NULL)
		return;
	env_conn_patient(p->env, uplink_conn(&p->uplink), false); /* output waits from here on */
	primary_disks_seal(p, epoch);
	capture_pages(&p->capture, &p->todo);
	page_bitmap_or(&s->pages, &p->todo);
	page_bitmap_clear_all(&p->todo);
	pages = s->syncs ? p->capture.count : page_bitmap_count(&s->pages);
	if (p->env->clients.count.eager > 0)
		cadence_clients_waited(&p->cadence);
	clients_epoch_closed(&p->env->clients, epoch, now_mono_ns());
	primary_epoch_closed(p, pages);
	primary_precopy_captured(p, pages);
	hist_add(&p->dirty_pages, pages);
	if (capture_overflows(&p->capture))
		p->held_pauses++;
	primary_copied(p);
}

void primary_device_state(struct primary *p, int rc, const void *data,
			  size_t bytes, const char *why)
{
	struct inflight_slot *s;

	if (rc < 0) {
		qb_log(LOG_ERR, "%s: cannot save the device state: %s",
		       primary_vm_name(p), why);
		count_failed_save(p, why);
		pause_failed(p, rc);
		return;
	}
	/* The guest is still to be resumed, which the engine does without a link, too. */
	if (capture_device(&p->capture, data, bytes) < 0 && p->engine.capture_valid) {
		why = "cannot buffer the guest's device state";
		count_failed_save(p, why);
		primary_give_up_link(p, NULL, why);
	} else {
		p->health.save_has_failed = false;
		p->health.stuck[0] = '\0';
	}
	s = inflight_find(&p->inflight, p->engine.captured);
	if (s != NULL && p->engine.capture_valid)
		s->captured_ns = now_mono_ns();
	primary_captured(p, capture_overflows(&p->capture));
}

static void act_resume(struct primary *p)
{
	if (driver_resume(p->env) < 0) /* gone() follows */
		qb_log(LOG_INFO, "%s: the guest is ending, and is not resumed", primary_vm_name(p));
}

void primary_resumed(struct primary *p, int rc, const char *why)
{
	uint64_t pause_us;

	if (rc < 0)
		qb_log(LOG_ERR, "%s: %s", primary_vm_name(p), why);
	p->pause_is_open = false;
	p->stalled_looks = 0;
	primary_disks_resumed(p);
	primary_pause_ended(p);
	pause_us = min_u64(when_stopped_ns(&p->when) / 1000, driver_stood_us(p->env));
	hist_add(&p->pause_us, pause_us);
	primary_precopy_resumed(p, pause_us * 1000);
	if (p->when.put_off)
		p->put_off_pauses++;
	else
		p->epochs++;
	primary_feed(p, EV_RESUMED);
}

/* ---- actions ---- */

static void act_open(struct primary *p, const struct permit *permit)
{
	if (!primary_disks_through(p))
		return; /* it comes again */
	if (gate_open(p->env, permit) < 0)
		qb_log(LOG_ERR, "%s: the gate stays closed: this node has no valid ticket",
		       primary_vm_name(p));
}

static void do_action(struct primary *p, const struct epoch_action *a)
{
	qb_log(LOG_TRACE, "%s: %s %llu", primary_vm_name(p),
	       epoch_action_to_str(a->type), (unsigned long long)a->epoch);
	switch (a->type) {
	case ACT_OPEN: act_open(p, &a->permit); break;
	case ACT_RELEASE:
		gate_release(p->env, &a->permit);
		clients_released(&p->env->clients, permit_epoch(&a->permit), now_mono_ns());
		primary_output_released(p);
		break;
	case ACT_HOLD: gate_hold(p->env, a->epoch); break;
	case ACT_BEGIN: primary_begin_epoch(p, a->epoch, a->direct); break;
	case ACT_LIVE_PASS: primary_live_pass(p); break;
	case ACT_PLAN: primary_precopy_plan(p); break;
	case ACT_PASS: primary_precopy_send(p, a->epoch); break;
	case ACT_SUSPEND: act_suspend(p); break;
	case ACT_CAPTURE: act_capture(p, a->epoch); break;
	case ACT_RESUME_AHEAD: driver_resume_ahead(p->env); break;
	case ACT_RESUME: act_resume(p); break;
	case ACT_SEND: primary_send_epoch(p, a->epoch); break;
	case ACT_FORGET: primary_link_forget(p); break;
	case ACT_ARM_TICK:
		primary_arm_tick(p);
		primary_precopy_plan(p);
		break;
	case ACT_MOVE_TICKET: primary_move_ticket(p); break;
	case ACT_TELL_TICKET: primary_tell_ticket(p); break;
	case ACT_TELL_HANDOVER: primary_tell_handover(p, a->epoch); break;
	case ACT_KILL_GUEST:
		p->handing_over = false;
		p->events->handed_over(p->ctx);
		break;
	case ACT_DROP_LINK:
		if (a->why != NULL)
			primary_give_up_link(p, NULL, a->why);
		else
			primary_drop_link(p, "messages out of order");
		break;
	}
}

/* ---- life and commands ---- */

static int primary_setup(struct primary *p)
{
	uplink_init(&p->uplink, p->env, &primary_uplink_events, p);
	disks_pass_by(p->env->disks, 0, 0); /* the numbers may begin anew */
	while (p->stream == 0)
		if (getrandom(&p->stream, sizeof(p->stream), 0) < 0)
			return -errno;
	return 0;
}

int primary_new(struct primary **out, struct env *env, uint64_t first_epoch,
		const struct permit *permit,
		const struct primary_events *events, void *ctx, char *err,
		size_t err_bytes)
{
	struct epoch_limits limits = {
		.max_in_flight = env->cfg->max_in_flight,
		.live_pages_few = LIVE_PAGES_FEW,
		.live_passes_max = LIVE_PASSES_MAX,
	};
	struct epoch_event ticket = { .type = EV_TICKET_ALONE,
				      .permit = *permit };
	struct primary *p = primary_alloc(env);
	int rc;

	if (p == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	p->events = events;
	p->ctx = ctx;
	epoch_init(&p->engine, &limits);
	copy_queue_init(&p->turn.queue, env->cfg->run_dir, env->cfg->name);
	rc = primary_setup(p);
	if (rc < 0) {
		primary_free(p);
		return set_err(err, err_bytes, rc, "primary: %s",
			       strerror(-rc));
	}
	primary_ensure_buffers(p);
	*out = p;
	if (permit_kind(permit) == PERMIT_NONE) {
		p->lost_ns = now_mono_ns(); /* with the remusd before */
		ticket.type = arbiter_ticket(env)->state == TICKET_PROTECTED
				      ? EV_TICKET_KEPT
				      : EV_TICKET_BARE;
	}
	primary_feed_event(p, &ticket);
	primary_feed_epoch(p, EV_STARTED, first_epoch);
	primary_queue_expect(p);
	return 0;
}

void primary_free(struct primary *p)
{
	if (p == NULL)
		return;
	loop_timer_cancel(&p->disks.valve);
	primary_checkpoint_ended(p, -ECANCELED);
	if (p->env->asker == p)
		p->env->asker = NULL;
	primary_disarm_tick(p);
	loop_timer_cancel(&p->look);
	loop_timer_cancel(&p->health.timer);
	primary_precopy_forget(p);
	primary_audit_free(p);
	primary_resync_stop(p);
	primary_queue_leave(p);
	primary_disks_disconnect(p);
	disks_forget(p->env->disks, p);
	uplink_stop(&p->uplink);
	primary_dealloc(p);
}

void primary_protect(struct primary *p)
{
	epoch_note_guest(p->engine.open, true);
	uplink_start(&p->uplink);
}

void primary_checkpoint_ended(struct primary *p, int rc)
{
	checkpoint_done done = p->checkpoint_done;

	p->checkpoint_done = NULL;
	if (done != NULL)
		done(p->checkpoint_ctx, rc, p->checkpoint_epoch);
}

int primary_checkpoint(struct primary *p, checkpoint_done done, void *ctx)
{
	p->disks.sealed = 0; /* also for idle disks: a quiesced snapshot waits for their epoch */
	if (p->checkpoint_done != NULL)
		return -EBUSY;
	if (uplink_conn(&p->uplink) == NULL)
		return -EAGAIN;
	p->checkpoint_done = done;
	p->checkpoint_ctx = ctx;
	p->checkpoint_epoch = p->engine.open;
	primary_feed(p, EV_TICK);
	return 0;
}

void primary_reconfigured(struct primary *p)
{
	if (p->sender != NULL)
		sender_set_compression(p->sender, p->env->cfg->compression);
	cadence_restart(&p->cadence, now_mono_ns());
	if (loop_timer_armed(&p->tick))
		primary_arm_tick(p);
}

bool primary_link_up(const struct primary *p)
{
	return uplink_ready(&p->uplink);
}

void primary_farewell(struct primary *p)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_ENDED,
				 .generation = primary_generation(p),
				 .text = "the guest was stopped on purpose" };

	if (uplink_ready(&p->uplink))
		uplink_leave(&p->uplink, &r);
}

bool primary_rest(struct primary *p)
{
	primary_disarm_tick(p);
	primary_farewell(p);
	uplink_stop(&p->uplink);
	primary_link_down(p);
	return p->engine.guest == GUEST_RUNNING;
}

bool primary_wants_backup(const struct primary *p)
{
	return uplink_started(&p->uplink);
}

uint64_t primary_epoch(const struct primary *p)
{
	return p->engine.open;
}

void primary_guest_gone(struct primary *p)
{
	primary_disarm_tick(p);
	p->handing_over = false; /* gone() tells who waits for it */
	primary_checkpoint_ended(p, -ECANCELED);
	/* Its memory is gone too: nothing may be read from it to be sent.  And
	 * the backup is not kept from taking over by a primary of nothing. */
	uplink_stop(&p->uplink);
	primary_feed(p, EV_GUEST_GONE);
	primary_link_down(p);
}
