/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_pause.c - one checkpoint, as QEMU sees it:
 *
 *   suspend()       --> stop           suspended <-- its answer; the caller copies pages
 *                                                    from here on, while
 *                       xen-save-devices-state       QEMU saves its devices
 *   resume_ahead()  --> cont           which waits behind the save
 *                                      device_state <-- the save's answer
 *   resume()        --> cont, if that is still to do;  resumed <-- its answer
 *
 * QEMU is slow to read these words (qmp.h, qmp_arm()).  So `stop` and the save have a monitor
 * each, which has read all but the last byte while the guest ran.  `cont` follows on that of the
 * save, and so cannot overtake it; with the capability "oob" a monitor reads on while it has a
 * command under way (handle_qmp_command() in monitor/qmp.c).
 *
 * Events come on each; what tells that QEMU has stopped the guest by itself is read where `stop`
 * is answered, for only there is it in order.  All other commands have the first monitor.
 *
 * Where it can, driver_qemu_direct.c has the same steps taken without any monitor.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "driver_qemu_priv.h"
#include "qemu_trailer.h"
#include "qemu_firmware.h"
#include "util.h"

/* So long a pause has the loop to itself (hurry()). */
#define HURRY_NS ((uint64_t)10000000)
#define TURN_US 50

/* ---- the monitors ---- */

static void ask_to_save(struct driver *d);

/* QEMU carries out one command at a time, of all monitors (monitor_qmp_dispatcher_co() in
 * monitor/qmp.c): once `stop` has made its event, the save cannot overtake it, and need not
 * wait for its answer.  With recovery the event may be that of a fault which is over. */
static void on_stop_event(void *ctx, const char *name, const json_t *data)
{
	struct driver *d = ctx;

	qemu_on_last_event(d, name, data);
	qemu_note_sleep(d, qemu_sleeps_after(name, d->qemu.sleep.asleep));
	if (strcmp(name, "STOP") == 0 && d->qemu.recover != NULL)
		qemu_recover_stopped(d, true);
	else if (strcmp(name, "STOP") == 0 && d->qemu.direct.stop_events > 0)
		d->qemu.direct.stop_events--; /* it may be read after the end of its pause */
	else if (strcmp(name, "RESUME") == 0)
		qemu_recover_stopped(d, false);
	else if (strcmp(name, "STOP") == 0 && d->state == QEMU_RUNNING)
		qemu_halted(d);
	else if (strcmp(name, "STOP") == 0 && d->state == QEMU_STOPPING)
		ask_to_save(d);
}

/* Here both come before the answer to `cont`. */
static void on_save_event(void *ctx, const char *name, const json_t *data)
{
	struct driver *d = ctx;

	if (!d->qemu.direct.now || d->state != QEMU_SAVING) /* else the library tells */
		d->qemu.sleep.saved = qemu_sleeps_after(name, d->qemu.sleep.saved);
	if (strcmp(name, "STOP") == 0)
		d->qemu.stop_us = qmp_event_us(d->qemu.pause[QEMU_SAVE]);
	else if (strcmp(name, "RESUME") == 0)
		d->qemu.resume_us = qmp_event_us(d->qemu.pause[QEMU_SAVE]);
	else
		qemu_on_last_event(d, name, data);
}

uint64_t qemu_stood_us(struct driver *d)
{
	return d->qemu.resume_us > d->qemu.stop_us ? d->qemu.resume_us - d->qemu.stop_us :
						     UINT64_MAX;
}

static const struct qmp_ops ops[QEMU_PAUSE_MONITORS] = {
	[QEMU_STOP] = { on_stop_event, qemu_on_closed, qemu_is_patient },
	[QEMU_SAVE] = { on_save_event, qemu_on_closed, qemu_is_patient },
};

static void on_greeted(void *ctx, int rc, __attribute__((unused)) const json_t *value,
		       const char *why)
{
	qemu_failed(ctx, rc, why);
}

int qemu_pause_open(struct driver *d, int fd[QEMU_PAUSE_MONITORS], uint32_t ms)
{
	struct qmp_command hello = { .name = "qmp_capabilities", .fn = on_greeted,
				     .timeout_ms = ms };
	int rc = 0;

	for (int i = 0; i < QEMU_PAUSE_MONITORS; i++) {
		int ours = fd[i];

		fd[i] = -1; /* qmp_create() takes it over */
		if (rc == 0)
			rc = qmp_create(&d->qemu.pause[i], d->loop, ours, &ops[i], d);
		else
			close(ours);
		if (rc < 0)
			continue;
		hello.args = json_pack("{s:[s]}", "enable", "oob");
		rc = qmp_send(d->qemu.pause[i], &hello, 1);
	}
	return rc;
}

void qemu_pause_close(struct driver *d)
{
	for (int i = 0; i < QEMU_PAUSE_MONITORS; i++) {
		qmp_destroy(d->qemu.pause[i]);
		d->qemu.pause[i] = NULL;
	}
}

enum step { STOP, SAVE, CONT };

static struct qmp *monitor(const struct driver *d, enum step s)
{
	return d->qemu.pause[s == STOP ? QEMU_STOP : QEMU_SAVE];
}

static struct qmp_command command(enum step s)
{
	struct qmp_command c = { .timeout_ms = COMMAND_MS };
	char path[32];

	switch (s) {
	case STOP:
		c.name = "stop";
		c.fn = qemu_pause_stopped;
		break;
	case SAVE:
		/* live: false, for true would take the disks' images away from QEMU, and
		 * `cont` open them again: they are no other host's (migration/savevm.c) */
		snprintf(path, sizeof(path), "/proc/self/fd/%d", QEMU_FD_STATE);
		c.name = "xen-save-devices-state";
		c.fn = qemu_pause_saved;
		c.args = json_pack("{s:s, s:b}", "filename", path, "live", 0);
		break;
	default:
		c.name = "cont";
		c.fn = qemu_pause_resumed;
	}
	return c;
}

/* What cannot be armed is sent whole. */
static void arm(struct driver *d, enum step s)
{
	struct qmp_command c = command(s);

	qmp_arm(monitor(d, s), &c); /* -EBUSY: it is still */
}

/* The guest runs: what its next pause takes. */
void qemu_pause_arm(struct driver *d)
{
	arm(d, STOP);
	arm(d, SAVE);
}

static int fire(struct driver *d, enum step s)
{
	int rc = qmp_fire(monitor(d, s));
	struct qmp_command c;

	if (rc != -EINVAL)
		return rc;
	c = command(s);
	return qmp_send(monitor(d, s), &c, 1);
}

/* ---- the pause ---- */

static void ask_to_save(struct driver *d)
{
	if (d->qemu.save != SAVE_DUE)
		return;
	if (fire(d, SAVE) < 0) {
		qemu_retry(d, ask_to_save, "cannot send 'xen-save-devices-state'");
		return;
	}
	loop_timer_cancel(&d->qemu.timer);
	d->qemu.save = SAVE_ASKED;
	arm(d, CONT);
}

static int ask_to_go_on(struct driver *d)
{
	int rc = 0;

	if (!d->qemu.cont_asked)
		rc = d->qemu.direct.now ? qemu_direct_cont(d) : fire(d, CONT);
	d->qemu.cont_asked = rc == 0;
	return rc;
}

/* NOT_SAVED or RESUMING. */
static void go_on(struct driver *d)
{
	if (ask_to_go_on(d) < 0)
		qemu_retry(d, go_on, "cannot send 'cont'");
}

static void saved(struct driver *d)
{
	const struct qemu_trailer trailer = { &d->qemu.hotplug.paused, &d->guest.cpu.here,
					      d->guest.firmware, d->guest.firmware_bytes,
					      &d->guest.tail };
	int64_t bytes = d->qemu.save_rc < 0 ? d->qemu.save_rc :
		qemu_state_read(&d->files, QEMU_STATE_MAX, qemu_trailer_room(&trailer) +
				qemu_synic_room(d->qemu.synic) + qemu_extras_room(d));
	size_t n, extras_at;

	/* A black screen makes a short file, but a takeover has to load all of it. */
	if (bytes > 0 && qemu_stream_whole_bytes(d->files.state, (size_t)bytes) > QEMU_STATE_MAX)
		bytes = -EMSGSIZE;
	if (bytes < 0) {
		if (d->qemu.save_rc == 0 && bytes == -EMSGSIZE)
			snprintf(d->qemu.why, sizeof(d->qemu.why),
				 "the device state is above %zu MiB: with a virtio display, lower "
				 "the guest's resolution",
				 QEMU_STATE_MAX >> 20);
		else if (d->qemu.save_rc == 0)
			snprintf(d->qemu.why, sizeof(d->qemu.why),
				 "cannot read the device state that QEMU saved: %s",
				 strerror((int)-bytes));
		d->state = QEMU_NOT_SAVED;
		go_on(d);
		return;
	}
	n = (size_t)bytes;
	if (!d->qemu.cont_asked)
		qemu_direct_prove(d, n);
	d->guest.tail.stamp = qemu_clock_saved(&d->guest.clock, d->files.state, n);
	extras_at = qemu_synic_put(d->qemu.synic, d->files.state, n);
	n = qemu_put_extras(d, d->files.state, extras_at);
	n = qemu_trailer_put(d->files.state, extras_at, n, &trailer);
	d->state = QEMU_SUSPENDED;
	d->ev->device_state(d->ctx, 0, d->files.state, n, "");
}

/* The two answers are read in any order. */
void qemu_pause_stopped(void *ctx, int rc, __attribute__((unused))
		       const json_t *value, const char *why)
{
	struct driver *d = ctx;

	if (rc < 0) {
		qemu_retry(d, qemu_pause_again, why);
		return;
	}
	if (!d->qemu.direct.now && d->qemu.save == SAVE_DUE && qemu_sleep_needs_library(d)) {
		qemu_pause_again(d); /* it fell asleep just before `stop` */
		return;
	}
	d->state = QEMU_SAVING;
	ask_to_save(d);
	qemu_synic_read(d->qemu.synic);
	d->ev->suspended(d->ctx, 0, "");
	if (d->qemu.save == SAVE_ANSWERED && !d->qemu.dying)
		saved(d);
}

void qemu_pause_saved(void *ctx, int rc, __attribute__((unused))
		     const json_t *value, const char *why)
{
	struct driver *d = ctx;

	if (rc == 0 && qemu_direct_undrained(d)) {
		rc = -EBUSY;
		why = "the guest's devices did not finish their requests; the next pause tries again";
	}
	d->qemu.save = SAVE_ANSWERED;
	d->qemu.save_rc = rc;
	snprintf(d->qemu.why, sizeof(d->qemu.why), "%s", why);
	if (d->state == QEMU_SAVING)
		saved(d);
}

/* Until the pages are copied nothing else is as urgent: sending the last epoch and releasing
 * its frames would make the pause longer by what they take.  Bounded, so that a QEMU that hangs
 * does not take the link with it. */
void qemu_hurry(void *data)
{
	struct driver *d = data;
	uint64_t now = now_mono_ns(), end = now + HURRY_NS;

	for (; d->state == QEMU_STOPPING && !d->qemu.dying && now < end; now = now_mono_ns()) {
		if (d->qemu.direct.now || d->qemu.halts)
			rpc_wait(d->qemu.rpc, (end - now) / 1000 + 1);
		else
			qmp_wait(d->qemu.pause[QEMU_STOP], (end - now) / 1000 + 1);
	}
}

static void stop_halted(struct driver *d)
{
	if (fire(d, STOP) < 0)
		qemu_retry(d, stop_halted, "cannot send 'stop'");
}

/* After an error `stop` does all of it. */
static void on_halted(void *ctx, __attribute__((unused)) int rc,
		      __attribute__((unused)) uint64_t value)
{
	struct driver *d = ctx;

	d->qemu.halts = false;
	if (!d->qemu.dying)
		stop_halted(d);
}

/* `stop` alone would hang while the guest resets a virtio display (vcpu_stop.c). */
static int stop_by_qmp(struct driver *d)
{
	d->qemu.halts = d->cfg->display_virtio && rpc_serves(d->qemu.rpc, RPC_HALT) &&
			rpc_post(d->qemu.rpc, RPC_HALT, 0) == 0;
	if (!d->qemu.halts)
		return fire(d, STOP);
	rpc_listen(d->qemu.rpc, RPC_HALT, on_halted, d);
	return 0;
}

static int begin_pause(struct driver *d)
{
	int rc = qemu_direct_begin(d) ? 0 : stop_by_qmp(d);

	if (rc < 0) {
		qemu_recover_resumed(d->qemu.recover);
		return rc;
	}
	d->state = QEMU_STOPPING;
	d->qemu.stop_asked = true;
	d->qemu.save = d->qemu.direct.now ? SAVE_ASKED : SAVE_DUE;
	d->qemu.stop_us = UINT64_MAX;
	d->qemu.resume_us = 0;
	d->qemu.cont_asked = false;
	loop_soon(&d->qemu.hurry); /* without it, it only takes longer */
	return 0;
}

void qemu_pause_again(struct driver *d)
{
	if (d->qemu.recover != NULL ? loop_soon(&d->qemu.turn) < 0 : begin_pause(d) < 0)
		qemu_retry(d, qemu_pause_again, "cannot send 'stop'");
}

/* A fault of the guest's is being dealt with: that takes some tenths of a millisecond. */
void qemu_take_turn(void *data)
{
	struct driver *d = data;

	if (d->state == QEMU_STOPPING && !d->qemu.dying)
		qmp_wait(d->qemu.pause[QEMU_STOP], 0); /* does the guest stand? */
	if (d->state != QEMU_STOPPING || d->qemu.dying)
		return;
	if (!qemu_recover_pause(d->qemu.recover, qemu_recover_stands(d))) {
		usleep(TURN_US);
		loop_soon(&d->qemu.turn);
	} else if (begin_pause(d) < 0) {
		qemu_retry(d, qemu_pause_again, "cannot send 'stop'");
	}
}

static int suspend(struct driver *d, bool brief)
{
	if (d->state != QEMU_RUNNING || d->qemu.dying)
		return -EINVAL;
	if (d->qemu.resetting || d->qemu.trouble.halted || d->qemu.trouble.lost[0] != '\0' ||
	    d->qemu.sleep.waking || qemu_synic_status(d->qemu.synic) == -EINPROGRESS ||
	    !qemu_hotplug_allows_pause(d))
		return -EBUSY;
	d->qemu.trouble.asked_ns = now_mono_ns();
	d->state = QEMU_STOPPING;
	d->qemu.direct.brief = brief;
	if (!qemu_resize_defers_pause(d))
		qemu_pause_again(d);
	return 0;
}

int qemu_suspend(struct driver *d)
{
	return suspend(d, false);
}

int qemu_suspend_briefly(struct driver *d)
{
	return suspend(d, true);
}

void qemu_pause_resumed(void *ctx, int rc, __attribute__((unused))
		       const json_t *value, const char *why)
{
	struct driver *d = ctx;
	bool in_vain = d->state == QEMU_NOT_SAVED;

	if (rc < 0) {
		d->qemu.cont_asked = false;
		qemu_retry(d, go_on, why);
		return;
	}
	d->state = QEMU_RUNNING;
	d->qemu.trouble.error[0] = '\0';
	qemu_recover_resumed(d->qemu.recover);
	qemu_unmap_resumed(d);
	if (!d->qemu.direct.now) /* else they still are */
		qemu_pause_arm(d);
	if (d->qemu.sleep.wake_wanted) /* after an error, the next pause's end tries again */
		d->qemu.sleep.wake_wanted = qemu_wake(d) < 0;
	if (d->qemu.reset_wanted && qemu_reset(d) < 0)
		d->ev->was_reset(d->ctx, -EIO, "QEMU cannot be reached");
	qemu_hotplug_go_on(d);
	if (in_vain)
		d->ev->device_state(d->ctx, -EIO, NULL, 0, d->qemu.why);
	else
		d->ev->resumed(d->ctx, 0, "");
}

void qemu_resume_ahead(struct driver *d)
{
	if (d->state == QEMU_SAVING && !d->qemu.dying && d->qemu.save != SAVE_DUE &&
	    !qemu_direct_needs_proof(d))
		ask_to_go_on(d); /* else resume() tries again */
}

int qemu_resume(struct driver *d)
{
	if (d->state != QEMU_SUSPENDED || d->qemu.dying)
		return -EINVAL;
	d->state = QEMU_RESUMING;
	d->qemu.trouble.asked_ns = now_mono_ns();
	go_on(d);
	return 0;
}

/* ---- the reset button ---- */

void qemu_reset_is_over(struct driver *d, int rc, const char *why)
{
	if (!d->qemu.resetting) /* the guest has reset itself */
		return;
	d->qemu.resetting = false;
	d->ev->was_reset(d->ctx, rc, why);
}

static void on_reset(void *ctx, int rc, __attribute__((unused)) const json_t *value,
		     const char *why)
{
	struct driver *d = ctx;

	if (rc < 0) /* QEMU only notes the request; its main loop resets, and sends RESET */
		qemu_reset_is_over(d, rc, why);
}

/* Not in a pause, in which the memory is being copied, and QEMU would write to it; and no
 * pause before it is done. */
int qemu_reset(struct driver *d)
{
	int rc;

	if (d->qemu.qmp == NULL || d->qemu.dying || !qemu_runs(d))
		return -EINVAL;
	d->qemu.reset_wanted = d->state != QEMU_RUNNING;
	if (d->qemu.reset_wanted)
		return 0;
	if (d->qemu.sleep.asleep) /* else QEMU would leave it stopped */
		qemu_wake(d);
	rc = qemu_command(d, "system_reset", NULL, on_reset, COMMAND_MS);
	d->qemu.resetting = rc == 0;
	return rc;
}
