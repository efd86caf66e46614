/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby_proof.c - the primary relies on this backup only after a checkpoint has loaded here,
 * and its networks have been tried (paths.h).
 *
 *	TICKET    -> TRIAL 0, TICKET_ACK ... a trial has loaded one  -> TRIAL 1: "protected"
 *	HANDOVER  -> the waiting emulator loads the last one        -> HANDOVER_ACK: the old one ends
 *
 * A failed load is a failed check, on which the primary calls the handover off.
 */
#include "paths.h"
#include "standby_priv.h"
#include "util.h"

#define TRIAL_POLL_NS (10 * NS_PER_MS)
#define LOAD_POLL_NS (NS_PER_MS / 2) /* the guest is paused meanwhile */

static void poll_in(struct standby *s, struct loop_timer *timer, uint64_t ns,
		    void (*fn)(void *data))
{
	if (loop_timer_set(timer, s->env->loop, QB_LOOP_HIGH, ns, s, fn) < 0)
		standby_drop_link(s, "no timer can be set");
}

static bool has_whole_checkpoint(const struct standby *s)
{
	return s->env->guest == ENV_STANDBY && commit_restorable(&s->engine) && !s->ends;
}

/* ---- the first trial ---- */

static bool is_tried(struct standby *s)
{
	const void *state = NULL;
	size_t bytes = 0;

	if (has_whole_checkpoint(s))
		state = receiver_device_state(s->receiver, &bytes);
	return s->env->dops->is_tried(s->env->driver, state, bytes) &&
	       paths_are_tried(s->env->paths);
}

static void tell_trial(struct standby *s, bool passed)
{
	uint8_t frame[WIRE_SMALL_MAX];
	size_t at = wire_put_header(frame, WIRE_TRIAL, 1);

	frame[at] = passed;
	standby_send_frame(s, frame, at + 1);
}

static void await_trial(void *data)
{
	struct standby *s = data;

	if (!is_tried(s)) {
		poll_in(s, &s->proof.trial, TRIAL_POLL_NS, await_trial);
		return;
	}
	standby_check_fitness(s);
	tell_trial(s, true);
}

void standby_proof_trial(struct standby *s)
{
	if (s->conn == NULL || loop_timer_armed(&s->proof.trial) || is_tried(s))
		return;
	poll_in(s, &s->proof.trial, TRIAL_POLL_NS, await_trial);
	tell_trial(s, false);
}

bool standby_is_untried(const struct standby *s)
{
	return s->conn != NULL && (loop_timer_armed(&s->proof.trial) ||
				   !s->env->dops->is_tried(s->env->driver, NULL, 0));
}

/* ---- a handover ---- */

static enum driver_load load_ahead(struct standby *s)
{
	const void *state;
	size_t bytes;

	if (!has_whole_checkpoint(s) || s->engine.state != COMMIT_READY ||
	    s->engine.committed != s->proof.epoch)
		return DRIVER_LOAD_OVER;
	state = receiver_device_state(s->receiver, &bytes);
	return s->env->dops->load_ahead(s->env->driver, state, bytes);
}

static void await_load(void *data)
{
	struct standby *s = data;
	enum driver_load load = load_ahead(s);

	if (load == DRIVER_LOAD_RUNS && !s->proof.has_loaded)
		standby_note_load(s);
	if (load == DRIVER_LOAD_OVER)
		standby_take_handover(s, s->proof.epoch);
	else
		poll_in(s, &s->proof.load, LOAD_POLL_NS, await_load);
}

static void await_checks(void *data)
{
	struct standby *s = data;

	/* Once the primary has ended its guest, nobody could send the newest writes again (S10). */
	if (!disks_retain(s->env->disks, s->engine.committed) ||
	    !s->env->aops->is_checked_since(s->env->arbiter, s->proof.asked_ns)) {
		poll_in(s, &s->proof.load, LOAD_POLL_NS, await_checks);
		return;
	}
	s->disks_copied = true;
	standby_check_fitness(s);
	/* The primary will call it off, or has been told to ignore the checks. */
	if (fitness_refuses_guest(s->env, &s->fitness))
		standby_take_handover(s, s->proof.epoch);
	else
		await_load(s);
}

void standby_proof_handover(struct standby *s, uint64_t epoch)
{
	if (loop_timer_armed(&s->proof.load))
		return;
	s->proof.epoch = epoch;
	s->proof.asked_ns = now_mono_ns();
	await_checks(s);
}

void standby_proof_parted(struct standby *s)
{
	loop_timer_cancel(&s->proof.trial);
	loop_timer_cancel(&s->proof.load);
}
