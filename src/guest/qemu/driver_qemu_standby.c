/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_standby.c - the emulator that waits, and taking over with it.
 *
 *           another machine type or disks     ended            started
 *   STANDBY ---------------------> REPLACING ------> RESTARTING ------> STANDBY
 *    |   ^                                             |     ^
 *    |   '- ended, also while ACTIVATING: RESTARTING   v     | after a while
 *    v                                                BARE --'
 *   ACTIVATING: state loaded, `cont` --> RUNNING
 *
 * A guest keeps the machine type that it was booted with, whatever QEMU runs it
 * later: each device state tells it, and a standby of another type, which could
 * not load that state, gives way to one of the right type.  So does one
 * that has not the guest's disks (qemu_images.h) or devices (qemu_devices.h), or
 * has more CPU features (qemu_cpu.h).
 *
 * The memory of a committed epoch may be the last copy (S10).  It stays until
 * kill() or destroy(), however often emulators fail; an activate() waits for one
 * that does not, and unfit() tells why.  Only `cont` makes it another thing.
 */
#include <errno.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "disk_job.h"
#include "driver_qemu_priv.h"
#include "ram_free.h"
#include "unix_connect.h"
#include "util.h"

#define TPM_LOOK_NS (NS_PER_MS / 2)
#define DELAY_MS_MIN 250
#define DELAY_MS_MAX 10000
#define HUNG_MS 10000
/* An emulator that lived so long did not fail at once. */
#define LIVED_NS ((uint64_t)30000000000)
#define IMAGES_AGAIN_NS ((uint64_t)1000000000)

void qemu_standby_free(struct driver *d)
{
	free(d->standby.firmware);
	free(d->standby.wanted);
	qemu_rehearsal_cancel(d);
	memset(&d->standby, 0, sizeof(d->standby));
	d->guest.clock.age = (struct state_age){ 0 };
	d->qemu.images.refusal[0] = '\0';
}

/* The link stays up meanwhile, but a takeover would wait for the same files. */
static bool survey_hangs(const struct driver *d)
{
	return !qemu_runs(d) && !ram_is_being_freed() &&
	       disk_job_age_ms(d->qemu.survey) > HUNG_MS;
}

const char *qemu_unfit(struct driver *d)
{
	const char *unknown = qemu_unknown_device(d);

	if (unknown[0] != '\0')
		return unknown;
	if (survey_hangs(d))
		return "the guest's images cannot be read: their file system does not respond";
	if (d->standby.cpu_lacks[0] != '\0')
		return d->standby.cpu_lacks;
	if (qemu_would_lose(d)[0] != '\0')
		return qemu_would_lose(d);
	if (qemu_tpm_problem(d->qemu.tpm)[0] != '\0')
		return qemu_tpm_problem(d->qemu.tpm);
	return d->standby.unfit[0] != '\0' ? d->standby.unfit : d->qemu.images.refusal;
}

/* ---- another emulator over the same memory ---- */

static void on_again(void *data);

/* None is there: another one after a while. */
static void be_bare(struct driver *d, const char *why)
{
	char said[sizeof(d->standby.unfit)];

	snprintf(said, sizeof(said), "there is no waiting QEMU here (QEMU %s, %s): %.350s",
		 d->host.program.emulator, d->guest.machine, why);
	if (strcmp(said, d->standby.unfit) != 0)
		qb_log(LOG_ERR, "%s: %s", d->cfg->name, said);
	strcpy(d->standby.unfit, said);
	qemu_recover_restarts(d->qemu.recover);
	qemu_drop_emulator(d);
	d->state = QEMU_BARE;
	d->standby.delay_ms = d->standby.delay_ms == 0 ? DELAY_MS_MIN : d->standby.delay_ms * 2;
	if (d->standby.delay_ms > DELAY_MS_MAX)
		d->standby.delay_ms = DELAY_MS_MAX;
	loop_timer_set(&d->qemu.timer, d->loop, QB_LOOP_MED, d->standby.delay_ms * NS_PER_MS, d,
		       on_again);
}

static void start_again(struct driver *d);

static void start_with_images(struct driver *d, struct qemu_survey *s,
			      __attribute__((unused)) int rc, __attribute__((unused)) const char *why)
{
	char err[512];

	if (d->qemu.hotplug.stale)
		start_again(d);
	else if (qemu_start_emulator(d, s, true, err, sizeof(err)) < 0)
		be_bare(d, err);
}

static void start_again(struct driver *d)
{
	enum qemu_images_stage stage = QEMU_IMAGES_NO_EPOCH;

	if (d->standby.wanted != NULL)
		stage = QEMU_IMAGES_RUN;
	else if (d->standby.committed || d->kept != NULL)
		stage = QEMU_IMAGES_EPOCH;

	qemu_recover_restarts(d->qemu.recover);
	qemu_drop_emulator(d);
	qemu_rehearsal_hurry(d);
	d->state = QEMU_RESTARTING;
	d->qemu.began_ns = now_mono_ns();
	qemu_choose_devices(d);
	qemu_survey(d, SURVEY_IMAGES, stage, start_with_images);
}

static void on_again(void *data)
{
	qemu_look_beside(data);
	start_again(data);
}

bool qemu_holds_epoch(const struct driver *d)
{
	return d->state == QEMU_RESTARTING || d->state == QEMU_REPLACING || d->state == QEMU_BARE ||
	       (d->state == QEMU_STANDBY && d->standby.committed) ||
	       (d->state == QEMU_ACTIVATING && !d->standby.let_go && !d->standby.arrives);
}

bool qemu_standby_ended(struct driver *d, const char *why)
{
	if (!qemu_holds_epoch(d))
		return false;
	qemu_note_standby();
	qemu_rehearsal_cancel(d);
	qemu_cpu_emulator_ended(d, why);
	if (now_mono_ns() - d->qemu.began_ns > LIVED_NS)
		d->standby.delay_ms = 0;
	if (d->state == QEMU_REPLACING)
		start_again(d);
	else
		be_bare(d, why);
	return true;
}

/* Which machine the state is of; of a neighbour that does not tell it, whose
 * fingerprint is ours, it is our own. */
static void told(const struct driver *d, const void *device_state, size_t bytes,
		 struct qemu_tail *out)
{
	if (qemu_tail_get(device_state, bytes, out))
		return;
	strcpy(out->machine, d->host.own_machine);
	strcpy(out->emulator, d->host.program.emulator);
	out->self_contained = false;
	out->stamp = (struct time_stamp){ 0 };
	out->resizes = 0;
}

static void restart(struct driver *d)
{
	qemu_rehearsal_cancel(d);
	if (d->state == QEMU_STANDBY) {
		d->state = QEMU_REPLACING;
		qemu_give_up(d, "");
	} else {
		start_again(d);
	}
}

static void replace(struct driver *d, const struct qemu_tail *t)
{
	qb_log(LOG_NOTICE,
	       "%s: the VM has machine type %s, under QEMU %s; preparing QEMU %s here for it",
	       d->cfg->name,
	       t->machine[0] != '\0' ? t->machine : "q35", t->emulator,
	       d->host.program.emulator);
	strcpy(d->guest.machine, t->machine);
	restart(d);
}

static void on_images(struct driver *d, struct qemu_survey *s, __attribute__((unused)) int rc,
		      __attribute__((unused)) const char *err)
{
	const struct qemu_images *plan = &s->images;

	if (d->state != QEMU_STANDBY || d->qemu.dying)
		return;
	d->qemu.images_ns = UINT64_MAX;
	if (plan->refusal[0] != '\0' && qemu_images_any(&d->qemu.images, QEMU_IMAGE_STAND_IN)) {
		if (strcmp(plan->refusal, d->qemu.images.refusal) != 0)
			qb_log(LOG_ERR, "%s: a takeover would fail: %s", d->cfg->name,
			       plan->refusal);
		strcpy(d->qemu.images.refusal, plan->refusal);
		d->qemu.images_ns = now_mono_ns() + IMAGES_AGAIN_NS;
	}
	if (qemu_images_any(&d->qemu.images, QEMU_IMAGE_NO_CD))
		d->qemu.images_ns = now_mono_ns() + IMAGES_AGAIN_NS;
	if (qemu_images_outdated(&d->qemu.images, plan))
		restart(d);
}

/* STANDBY, with an epoch.  Once for each emulator and resize; and again while an image is
 * refused or missing. */
static void check_images(struct driver *d)
{
	if (d->qemu.survey == NULL &&
	    (now_mono_ns() >= d->qemu.images_ns || d->qemu.images.resizes != d->guest.tail.resizes))
		qemu_survey(d, SURVEY_IMAGES, QEMU_IMAGES_EPOCH, on_images);
}

/* The QEMU that waits stays until the upgraded one has loaded a checkpoint. */
static bool has_proven_successor(const struct driver *d)
{
	return d->qemu.upgrades != d->host.upgrades && d->standby.rehearsal.passed;
}

void qemu_committed(struct driver *d, __attribute__((unused)) struct page_bitmap *changed,
		    const void *device_state, size_t bytes)
{
	struct qemu_tail t;

	d->standby.committed = true;
	told(d, device_state, bytes, &t);
	qemu_clock_committed(&d->guest.clock, t.stamp);
	d->guest.self_contained = t.self_contained;
	d->guest.tail.resizes = t.resizes;
	qemu_learn_cpu(d, device_state, bytes);
	qemu_learn_devices(d, device_state, bytes);
	qemu_learn_extras(d, device_state, bytes);
	if (d->qemu.dying || (d->state != QEMU_STANDBY && d->state != QEMU_BARE))
		return;
	if (strcmp(t.machine, d->guest.machine) != 0)
		replace(d, &t);
	else if (d->state == QEMU_STANDBY &&
		 (qemu_needs_other_cpu(d) || qemu_needs_other_devices(d) ||
		  qemu_tpm_lost(d->qemu.tpm) || qemu_needs_other_extras(d) ||
		  has_proven_successor(d) || d->qemu.ahead != AHEAD_NO))
		restart(d);
	else if (d->state == QEMU_STANDBY)
		check_images(d);
	if (d->state != QEMU_STANDBY)
		return;
	qemu_rehearsal_committed(d, device_state, bytes);
	qemu_recover_begin(d); /* once for each emulator */
}

/* ---- taking over ---- */

/* Another emulator helps if this one hangs, but not if the host is slow.  So each gets twice the time
 * of the last, until that is more than a trial has (qemu_trial.c).  Not for a handover: its guest is
 * paused meanwhile, and can go on where it is. */
static uint64_t load_limit_ns(const struct driver *d)
{
	uint64_t doublings = d->state == QEMU_ACTIVATING ? min_u64(d->standby.late_loads, 3) : 0;

	return (COMMAND_MS * NS_PER_MS) << doublings;
}

static void on_late(void *data)
{
	struct driver *d = data;

	if (d->state == QEMU_ACTIVATING)
		d->standby.late_loads++;
	qemu_give_up(d, "QEMU did not load the device state in time");
}

static void on_loading(void *ctx, int rc, __attribute__((unused))
		       const json_t *value, const char *why)
{
	qemu_failed(ctx, rc, why);
}

/* STANDBY: a copy of d->standby.wanted goes to the emulator. */
static int load(struct driver *d)
{
	uint8_t *data = malloc(d->standby.wanted_bytes);
	char uri[32];
	int rc;

	if (data == NULL)
		return -ENOMEM;
	memcpy(data, d->standby.wanted, d->standby.wanted_bytes);
	rc = qemu_load_write(&d->qemu.load, data, d->standby.wanted_bytes);
	if (rc == 0)
		rc = loop_timer_set(&d->qemu.timer, d->loop, QB_LOOP_MED, load_limit_ns(d), d,
				    on_late);
	snprintf(uri, sizeof(uri), "fd:%d", QEMU_FD_LOAD);
	if (rc == 0)
		rc = qemu_command(d, "migrate-incoming",
				  json_pack("{s:s}", "uri", uri), on_loading,
				  COMMAND_MS);
	return rc;
}

static void advance_clock(struct driver *d, struct time_stamp stamp)
{
	unsigned long long ms;

	if (!d->guest.clock.age.known)
		qemu_clock_committed(&d->guest.clock, stamp);
	ms = qemu_clock_load(&d->guest.clock, d->standby.wanted, d->standby.wanted_bytes) /
	     NS_PER_MS;
	qb_log(LOG_INFO, "%s: the guest was stopped %llu ms ago; its clock %s", d->cfg->name, ms,
	       qemu_clock_kept(&d->guest.clock) ? "is advanced" : "loses that time");
}

/* A UART that was waiting for a slow client of the console asks the new back end when it can go on.
 * A socket without a client never tells it (serial_post_load() in hw/char/serial.c, 7.2 and 10.0). */
static void attend_console(struct driver *d)
{
	static const char waits[] = "\x0a" "serial/tsr";
	char path[PATH_MAX];
	int fd;

	if (memmem(d->standby.wanted, d->standby.wanted_bytes, waits, strlen(waits)) == NULL)
		return;
	snprintf(path, sizeof(path), "%s/%s.console", d->cfg->run_dir, d->cfg->name);
	fd = unix_connect(path, SOCK_STREAM);
	if (fd >= 0)
		d->qemu.console_fd1 = fd + 1;
	else
		qb_log(LOG_WARNING, "%s: the guest's console may stay blocked: %s: %s", d->cfg->name,
		       path, strerror(-fd));
}

void qemu_leave_console(struct driver *d)
{
	if (d->qemu.console_fd1 != 0)
		close(d->qemu.console_fd1 - 1);
	d->qemu.console_fd1 = 0;
}

static void let_go(struct driver *d);

static void begin_loading(struct driver *d, struct time_stamp stamp)
{
	advance_clock(d, stamp);
	attend_console(d);
	qemu_load_sleep(d);
	qemu_hand_over_rest(d);
	if (d->qemu.rpc != NULL)
		rpc_page(d->qemu.rpc)->uncached = d->standby.uncached;
	if (load(d) < 0)
		qemu_give_up(d, "the device state cannot be handed to QEMU");
}

static void go_on_with_images(struct driver *d, struct qemu_survey *s,
			      __attribute__((unused)) int rc, __attribute__((unused)) const char *why)
{
	struct qemu_tail t;

	if (d->state != QEMU_STANDBY || d->qemu.dying || d->standby.wanted == NULL)
		return; /* the next emulator goes on, unless the takeover is cancelled */
	if (qemu_needs_other_cpu(d) || qemu_needs_other_devices(d) || qemu_needs_other_extras(d) ||
	    qemu_images_any(&d->qemu.images, QEMU_IMAGE_STAND_IN) ||
	    qemu_images_outdated(&d->qemu.images, &s->images) || qemu_tpm_lost(d->qemu.tpm)) {
		restart(d);
		return;
	}
	/* it may never use them, and has no better place (S10) */
	if (d->standby.cpu_lacks[0] != '\0')
		qb_log(LOG_ERR, "%s: the guest may crash: %s", d->cfg->name, d->standby.cpu_lacks);
	qemu_rehearsal_cancel(d);
	told(d, d->standby.wanted, d->standby.wanted_bytes, &t);
	d->state = QEMU_ACTIVATING;
	d->standby.let_go = false;
	if (d->qemu.ahead == AHEAD_NO)
		begin_loading(d, t.stamp);
	else if (d->qemu.ahead == AHEAD_LOADED)
		let_go(d);
}

/* STANDBY.  What fails from here on costs an emulator, not the epoch. */
static void go_on(struct driver *d)
{
	struct qemu_tail t;

	told(d, d->standby.wanted, d->standby.wanted_bytes, &t);
	d->guest.self_contained = t.self_contained;
	d->guest.tail.resizes = t.resizes;
	qemu_learn_cpu(d, d->standby.wanted, d->standby.wanted_bytes);
	qemu_learn_devices(d, d->standby.wanted, d->standby.wanted_bytes);
	qemu_learn_extras(d, d->standby.wanted, d->standby.wanted_bytes);
	if (strcmp(t.machine, d->guest.machine) != 0)
		replace(d, &t); /* and from there back here */
	else
		qemu_survey(d, SURVEY_IMAGES, QEMU_IMAGES_RUN, go_on_with_images);
}

static void forget_wanted(struct driver *d)
{
	free(d->standby.wanted);
	d->standby.wanted = NULL;
	d->standby.wanted_bytes = 0;
}

/* An emulator that was starting has missed the last qemu_committed(). */
static bool must_be_replaced(struct driver *d, const struct qemu_tail *t)
{
	return strcmp(t->machine, d->guest.machine) != 0 || qemu_needs_other_cpu(d) ||
	       qemu_needs_other_devices(d) || qemu_needs_other_extras(d) ||
	       qemu_tpm_lost(d->qemu.tpm);
}

enum driver_load qemu_load_ahead(struct driver *d, const void *device_state, size_t bytes)
{
	struct qemu_tail t;

	if (d->state == QEMU_BARE || d->standby.unfit[0] != '\0' || survey_hangs(d))
		return DRIVER_LOAD_OVER;
	if (d->state != QEMU_STANDBY || d->qemu.dying || d->qemu.survey != NULL)
		return DRIVER_LOAD_WAITS;
	if (d->qemu.ahead != AHEAD_NO)
		return d->qemu.ahead == AHEAD_LOADS ? DRIVER_LOAD_RUNS : DRIVER_LOAD_OVER;
	told(d, device_state, bytes, &t);
	if (must_be_replaced(d, &t)) {
		replace(d, &t);
		return DRIVER_LOAD_WAITS;
	}
	if (!qemu_tpm_withhold(d->qemu.tpm))
		return DRIVER_LOAD_OVER;
	if (qemu_stream_make(&d->standby.wanted, &d->standby.wanted_bytes, device_state, bytes,
			     d->standby.firmware, d->standby.firmware_bytes) < 0) {
		qemu_give_up(d, "the device state cannot be handed to QEMU");
		return DRIVER_LOAD_WAITS;
	}
	qemu_rehearsal_cancel(d);
	d->qemu.ahead = AHEAD_LOADS;
	begin_loading(d, t.stamp);
	forget_wanted(d);
	return DRIVER_LOAD_RUNS;
}

void qemu_arrive(struct driver *d)
{
	struct qemu_tail t;

	told(d, d->standby.wanted, d->standby.wanted_bytes, &t);
	d->state = QEMU_ACTIVATING;
	begin_loading(d, t.stamp);
}

void qemu_restarted(struct driver *d)
{
	d->state = QEMU_STANDBY;
	if (d->standby.wanted != NULL) {
		go_on(d);
		return;
	}
	d->standby.unfit[0] = '\0';
}

int qemu_activate(struct driver *d, const void *device_state, size_t bytes,
		  char *err, size_t err_bytes)
{
	int rc;

	if (d->state < QEMU_STANDBY || d->state > QEMU_BARE ||
	    d->standby.wanted != NULL || (d->qemu.dying && d->state != QEMU_REPLACING))
		return set_err(err, err_bytes, -EINVAL, "no standby is ready");
	qemu_rehearsal_cancel(d);
	rc = qemu_stream_make(&d->standby.wanted, &d->standby.wanted_bytes, device_state, bytes,
			      d->standby.firmware, d->standby.firmware_bytes);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot hand the device "
			       "state to QEMU: %s", strerror(-rc));
	/* Else the emulator that is on its way gets it. */
	if (d->state == QEMU_STANDBY)
		go_on(d);
	else if (d->state == QEMU_BARE)
		d->standby.delay_ms = 0;
	return 0;
}

/* A QEMU that refuses `cont` has not started the vCPUs (qmp_cont() in monitor/qmp-cmds.c). */
static void on_let_go(void *ctx, int rc, __attribute__((unused)) const json_t *value,
		      const char *why)
{
	struct driver *d = ctx;

	if (rc < 0 && d->state == QEMU_ACTIVATING) {
		d->standby.let_go = false;
		qemu_give_up(d, why);
	}
}

static void let_go_again(void *data)
{
	let_go(data);
}

static void let_go(struct driver *d)
{
	if (!qemu_tpm_catch_up(d->qemu.tpm)) {
		if (loop_timer_set(&d->qemu.timer, d->loop, QB_LOOP_HIGH, TPM_LOOK_NS, d,
				   let_go_again) < 0)
			qemu_give_up(d, "no timer can be set");
		return;
	}
	d->guest.self_contained = !qemu_images_any(&d->qemu.images, QEMU_IMAGE_LINKED);
	if (!qemu_make_tail(d))
		return;
	qemu_drop_missing_cds(d);
	qemu_note_guest(d);
	if (d->standby.arrives && arrival_claim(d->cfg, ARRIVAL_REMUSD) < 0) {
		qemu_give_up(d, "the guest stays with libvirt");
		return;
	}
	qemu_note_arrived();
	qemu_recover_runs(d->qemu.recover);
	d->qemu.trouble.asked_ns = now_mono_ns();
	d->standby.let_go = qemu_command(d, "cont", NULL, on_let_go, COMMAND_MS) == 0;
	if (d->standby.let_go)
		loop_timer_cancel(&d->qemu.timer);
	else
		qemu_give_up(d, "cannot send QEMU a command");
}

void qemu_on_migration(struct driver *d, const json_t *data)
{
	const char *status = json_string_value(json_object_get(data, "status"));

	if (d->standby.let_go || status == NULL || strcmp(status, "completed") != 0)
		return;
	if (d->state == QEMU_ACTIVATING) {
		let_go(d);
	} else if (d->state == QEMU_STANDBY && d->qemu.ahead == AHEAD_LOADS) {
		d->qemu.ahead = AHEAD_LOADED;
		loop_timer_cancel(&d->qemu.timer);
	}
}

bool qemu_cancel_activate(struct driver *d)
{
	if (d->standby.wanted == NULL || (d->state == QEMU_ACTIVATING && d->standby.let_go))
		return false;
	forget_wanted(d);
	if (d->state == QEMU_ACTIVATING) { /* it cannot load a second state */
		d->state = QEMU_REPLACING;
		qemu_give_up(d, "");
	}
	return true;
}

void qemu_activated(struct driver *d)
{
	loop_timer_cancel(&d->qemu.timer);
	qemu_load_close(&d->qemu.load);
	qemu_leave_console(d);
	d->state = QEMU_RUNNING;
	qemu_recover_resumed(d->qemu.recover);
	qemu_standby_free(d);
	qemu_fetch_roms(d);
	qemu_show_screen(d);
	qemu_unplug_links(d);
	qemu_recover_begin(d);
	qemu_pause_arm(d);
	d->ev->running(d->ctx, 0, "");
}
