/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu.c - a guest in a stock QEMU, which is our child.
 *
 * A QEMU that has to go gets SIGKILL (driver_qemu_trouble.c); the event is given
 * when the process has been reaped, so that "gone" means gone.
 */
#include <errno.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "disk_job.h"
#include "driver_qemu_priv.h"
#include "qemu_firmware.h"
#include "util.h"

/* ---- the end ---- */

static void no_emulator(struct driver *d)
{
	memset(&d->qemu, 0, sizeof(d->qemu));
	loop_soon_init(&d->qemu.hurry, d->loop, qemu_hurry, d);
	loop_soon_init(&d->qemu.turn, d->loop, qemu_take_turn, d);
	loop_soon_init(&d->qemu.hotplug.soon, d->loop, qemu_hotplug_go_on, d);
	qemu_load_init(&d->qemu.load, d->loop);
}

void qemu_drop_emulator(struct driver *d)
{
	qemu_hotplug_cancel(d); /* first: it calls the owner back */
	disk_job_cancel(&d->qemu.survey);
	loop_timer_cancel(&d->qemu.timer);
	loop_timer_cancel(&d->qemu.screen_timer);
	disk_job_cancel(&d->qemu.password_job);
	loop_timer_cancel(&d->qemu.unmap.limit);
	loop_timer_cancel(&d->qemu.stopped_timer);
	loop_timer_cancel(&d->qemu.sleep.button);
	loop_soon_cancel(&d->qemu.turn);
	qemu_recover_free(d->qemu.recover);
	loop_soon_cancel(&d->qemu.hurry);
	if (d->qemu.tracker != NULL)
		d->qemu.tracker_ops->detach(d->qemu.tracker);
	tracker_observer_end(&d->qemu.observer);
	tracker_audit_free(&d->qemu.audit);
	qmp_destroy(d->qemu.qmp);
	qemu_pause_close(d);
	qemu_processors_forget(&d->qemu.processors);
	qemu_process_free(d->qemu.process);
	qemu_tpm_free(d->qemu.tpm);
	qemu_load_close(&d->qemu.load);
	qemu_clock_close(&d->guest.clock);
	rpc_close(d->qemu.rpc);
	qemu_note_channels(d, NULL);
	qemu_synic_free(d->qemu.synic);
	free(d->qemu.ram_list);
	qemu_leave_console(d);
	no_emulator(d);
}

static void free_all(struct driver *d)
{
	qemu_note_end();
	qemu_drop_emulator(d);
	qemu_standby_free(d);
	free(d->guest.firmware);
	if (!d->files.stays)
		uefi_copy_remove(&d->guest.uefi);
	memset(&d->guest, 0, sizeof(d->guest));
	if (!d->leaves_memory)
		qemu_files_free_beside(&d->files);
	qemu_note_files(d);
	d->state = QEMU_EMPTY;
}

void qemu_teardown(struct driver *d)
{
	const struct copy_facts facts = { .ordered = d->guest.by_kill ? COPY_CHECKPOINT : 0,
					  .empty = !qemu_holds_epoch(d) };
	struct discard_permit permit = discard_decide(COPY_CHECKPOINT, &facts);

	if (discard_allowed(&permit, COPY_CHECKPOINT))
		free_all(d);
}

/* The process has been reaped, whoever ended it. */
void qemu_on_ended(void *ctx, const char *how)
{
	struct driver *d = ctx;
	char why[sizeof(d->qemu.why)];
	enum qemu_state was;
	bool by_kill, off;

	/* Its last words may not have been read yet, nor the end of the connection after them. */
	for (int i = 0; i < 2 && d->qemu.qmp != NULL && qemu_has_guest(d); i++)
		qmp_wait(d->qemu.qmp, 0);
	was = d->state;
	by_kill = d->guest.by_kill;
	off = d->qemu.off;
	snprintf(why, sizeof(why), "%s", by_kill ? "stopped on request" :
		 d->qemu.dying && d->qemu.why[0] != '\0' ? d->qemu.why : how);
	if (was == QEMU_BOOTING && strstr(why, "only-migratable") != NULL)
		snprintf(why + strlen(why), sizeof(why) - strlen(why), "; it cannot be "
			 "replicated: remove it from cpu or qemu_arg");
	if (was == QEMU_BOOTING && !by_kill && qemu_tpm_problem(d->qemu.tpm)[0] != '\0')
		snprintf(why, sizeof(why), "%s", qemu_tpm_problem(d->qemu.tpm));
	d->host.doubted |= !by_kill && (was == QEMU_BOOTING || was == QEMU_PREPARING ||
					was == QEMU_RESTARTING);
	if (!by_kill && qemu_standby_ended(d, why))
		return;
	qemu_teardown(d);
	qb_log(by_kill ? LOG_INFO : LOG_ERR, "%s: %s", d->cfg->name, why);
	if (by_kill)
		d->ev->gone(d->ctx, 1, why);
	else if (was == QEMU_BOOTING || was == QEMU_ACTIVATING)
		d->ev->running(d->ctx, -EIO, why);
	else if (was == QEMU_PREPARING)
		d->ev->standby(d->ctx, -EIO, why);
	else
		d->ev->gone(d->ctx, off ? 0 : -1, why);
}

/* ---- commands ---- */

int qemu_command(struct driver *d, const char *name, json_t *args,
		   qmp_answer_fn fn, uint32_t timeout_ms)
{
	struct qmp_command c = {
		.name = name,
		.args = args,
		.fn = fn,
		.timeout_ms = timeout_ms,
	};

	if (d->qemu.qmp != NULL)
		return qmp_send(d->qemu.qmp, &c, 1);
	json_decref(args);
	return -ENOTCONN;
}

/* ---- guest events ---- */

static void on_shutdown(struct driver *d, const json_t *data)
{
	const char *reason = json_string_value(json_object_get(data,
							       "reason"));
	char why[160];

	d->qemu.off = true;
	d->qemu.exits = reason != NULL && strcmp(reason, "guest-shutdown") == 0;
	if (d->qemu.exits)
		snprintf(why, sizeof(why), DRIVER_POWERED_OFF);
	else
		snprintf(why, sizeof(why), "the guest was shut down: %.80s",
			 reason != NULL ? reason : "no reason given");
	qemu_give_up(d, why);
}

static void report(struct driver *d, enum guest_incident what)
{
	if (d->ev->incident != NULL)
		d->ev->incident(d->ctx, what);
}

void qemu_on_last_event(void *ctx, const char *name, const json_t *data)
{
	struct driver *d = ctx;

	if (strcmp(name, "SHUTDOWN") == 0) {
		on_shutdown(d, data);
	} else if (strcmp(name, "GUEST_PANICKED") == 0) {
		if (!d->qemu.off)
			report(d, GUEST_PANICS);
		d->qemu.off = true; /* the backup's would as well */
		qemu_give_up(d, "the guest panicked");
	}
}

static void on_event(void *ctx, const char *name, const json_t *data)
{
	struct driver *d = ctx;

	qemu_on_last_event(d, name, data);
	if (strcmp(name, "RESET") == 0) {
		if (d->qemu.recover != NULL) /* another kernel comes */
			qemu_recover_again(d->qemu.recover);
		qemu_reset_is_over(d, 0, "");
	} else if (strcmp(name, "WATCHDOG") == 0) {
		report(d, GUEST_WATCHDOG_FIRES);
	} else if (strcmp(name, "GUEST_CRASHLOADED") == 0) { /* it goes on, as into kdump */
		report(d, GUEST_PANICS);
	} else if (strcmp(name, "DEVICE_DELETED") == 0) {
		qemu_on_device_deleted(d, data);
	} else if (strcmp(name, "MIGRATION") == 0) {
		qemu_on_migration(d, data);
	} else if (strcmp(name, "RESUME") == 0 &&
		   d->state == QEMU_ACTIVATING) {
		qemu_activated(d);
	}
}

/* QEMU sends RESUME before it starts any device or vCPU (vm_prepare_start() in its cpus.c).  One
 * that has exited without that event has left the checkpoint as it was. */
static void on_closed(void *ctx, int rc, const char *why)
{
	struct driver *d = ctx;

	if (d->state == QEMU_ACTIVATING && (rc == -ENOTCONN || rc == -ECONNRESET))
		d->standby.let_go = false;
	qemu_on_closed(d, rc, why);
}

const struct qmp_ops qemu_qmp_ops = {
	.event = on_event,
	.closed = on_closed,
	.patient = qemu_is_patient,
};

/* ---- trackers ---- */

void qemu_target(const struct driver *d, struct tracker_target *out)
{
	*out = (struct tracker_target){
		.pid = qemu_process_pid(d->qemu.process),
		.ram_path = "",
		.ram = d->files.ram,
		.npages = d->files.ram_bytes >> REMUS_PAGE_SHIFT,
		.main_pages = d->cfg->memory_bytes >> REMUS_PAGE_SHIFT,
		.kvm = d->host.kvm,
		.qemu = true,
		.rpc = d->qemu.rpc,
	};
}

int qemu_attach_tracker(struct driver *d, char *err, size_t err_bytes)
{
	struct tracker_target t;
	bool untested = false;

	qemu_target(d, &t);

	d->qemu.tracker_ops = tracker_attach(&d->qemu.tracker, d->cfg->tracker, &t, &untested,
					     d->qemu.tracker_reason,
					     sizeof(d->qemu.tracker_reason));
	if (d->qemu.tracker_ops == NULL)
		return set_err(err, err_bytes, -EOPNOTSUPP, "%s", d->qemu.tracker_reason);
	if (untested)
		tracker_observer_begin(&d->qemu.observer, &t);
	if (d->qemu.tracker_reason[0] != '\0')
		qb_log(LOG_INFO, "%s: %s", d->cfg->name, d->qemu.tracker_reason);
	return 0;
}

static int qemu_track_start(struct driver *d, char *err, size_t err_bytes)
{
	int rc;

	if (d->qemu.process == NULL || d->qemu.dying)
		return set_err(err, err_bytes, -ENOTCONN, "no guest runs");
	if (d->qemu.tracker_ops == NULL) {
		rc = qemu_attach_tracker(d, err, err_bytes);
		if (rc < 0)
			return rc;
	}
	rc = d->qemu.tracking ? 0 : tracker_has_room(d->qemu.tracker_ops, d->files.ram_bytes >>
						REMUS_PAGE_SHIFT, err, err_bytes);
	if (rc < 0)
		return rc;
	rc = tracker_observer_start(&d->qemu.observer, d->qemu.tracker_ops, d->qemu.tracker);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "tracker %s: %s",
			       d->qemu.tracker_ops->name, strerror(-rc));
	d->qemu.tracking = true;
	return 0;
}

static int qemu_collect(struct driver *d, struct page_bitmap *dirty)
{
	const struct tracker_ops *ops = d->qemu.tracker_ops;
	bool paused = d->state == QEMU_SAVING || d->state == QEMU_SUSPENDED;
	int rc;

	if (!d->qemu.tracking)
		return -EINVAL;
	if (ops->collect_live != NULL && !paused)
		rc = ops->collect_live(d->qemu.tracker, dirty);
	else
		rc = tracker_observer_collect(&d->qemu.observer, ops, d->qemu.tracker, dirty);
	if (rc < 0 || !d->host.audits)
		return rc;
	return tracker_audit_collected(&d->qemu.audit, dirty, paused, d->files.ram,
				       ops->view(d->qemu.tracker)) < 0 ? -ENOMEM : rc;
}

static int qemu_next_tracker(struct driver *d, char *err, size_t err_bytes)
{
	struct tracker_target t;
	int rc;

	if (!d->qemu.tracking || d->qemu.dying)
		return set_err(err, err_bytes, -ENOTCONN, "no guest runs");
	if (qemu_unmap_under_way(d))
		return set_err(err, err_bytes, -EBUSY,
			       "the guest is about to be moved or preserved");
	qemu_target(d, &t);
	rc = tracker_replace(&d->qemu.tracker, &d->qemu.tracker_ops, d->cfg->tracker, &t,
			     d->cfg->link_timeout_ms, err, err_bytes);
	if (rc == 0)
		tracker_observer_end(&d->qemu.observer); /* the next one is proven */
	return rc;
}

static const char *qemu_tracker_name(struct driver *d)
{
	return d->qemu.tracking ? d->qemu.tracker_ops->name : "none";
}

static const char *qemu_tracker_reason(struct driver *d)
{
	return d->qemu.tracker_reason;
}

/* ---- what goes with each state ---- */

/* That of the state which it goes on from, or else this host's. */
static int keep_firmware(struct driver *d)
{
	const uint8_t *packed;
	size_t n;

	if (d->standby.wanted == NULL ||
	    !qemu_firmware_get(d->standby.wanted, d->standby.wanted_bytes, &packed, &n)) {
		if (d->standby.firmware == NULL)
			return 0;
		return qemu_firmware_pack(d->standby.firmware, d->standby.firmware_bytes,
					  &d->guest.firmware, &d->guest.firmware_bytes);
	}
	d->guest.firmware = malloc(n);
	if (d->guest.firmware == NULL)
		return -ENOMEM;
	memcpy(d->guest.firmware, packed, n);
	d->guest.firmware_bytes = n;
	return 0;
}

bool qemu_make_tail(struct driver *d)
{
	free(d->guest.firmware); /* of an attempt that has failed */
	d->guest.firmware = NULL;
	d->guest.firmware_bytes = 0;
	if (keep_firmware(d) < 0) {
		qemu_give_up(d, "out of memory for a copy of the guest's firmware");
		return false;
	}
	strcpy(d->guest.tail.machine, d->guest.machine);
	strcpy(d->guest.tail.emulator, d->host.program.emulator);
	d->guest.tail.self_contained = d->guest.self_contained && qemu_images_qcow2(d->cfg);
	return true;
}

/* ---- the guest's clock ---- */

static void qemu_clock(struct driver *d, struct driver_clock *out)
{
	if (qemu_runs(d))
		qemu_clock_tell(&d->guest.clock, out);
}

static void qemu_committed_ago(struct driver *d, uint64_t ns)
{
	state_age_at_least(&d->guest.clock.age, ns);
}

/* ---- memory that outlives us ---- */

static int qemu_keep(struct driver *d, char *path, char *err, size_t err_bytes)
{
	if (path == NULL) {
		d->files.stays = false;
		return 0;
	}
	if ((d->state != QEMU_SUSPENDED || d->qemu.dying) &&
	    (d->state < QEMU_STANDBY || d->state > QEMU_BARE))
		return set_err(err, err_bytes, -EINVAL,
			       "there is no paused guest or replica to preserve");
	if (d->state == QEMU_SUSPENDED && d->qemu.keep_refusal[0] != '\0')
		return set_err(err, err_bytes, -EMEDIUMTYPE, "%s", d->qemu.keep_refusal);
	return qemu_files_keep(&d->files, d->cfg->ram_dir, d->cfg->name, path,
			       err, err_bytes);
}

static int qemu_use(struct driver *d, const char *path)
{
	char *copy = path == NULL ? NULL : strdup(path);

	if (path != NULL && copy == NULL)
		return -ENOMEM;
	if (path == NULL && d->files.named != NULL)
		d->files.stays = false;
	else if (path == NULL && d->kept != NULL)
		unlink(d->kept);
	free(d->kept);
	d->kept = copy;
	return 0;
}

static bool qemu_leave_memory(struct driver *d)
{
	d->leaves_memory = d->files.ram != NULL && !d->files.stays;
	return true;
}

/* ---- the rest ---- */

static void qemu_announce(struct driver *d)
{
	if (d->qemu.process == NULL || d->qemu.dying)
		return;
	qemu_command(d, "announce-self",
		json_pack("{s:i, s:i, s:i, s:i}", "initial", 50, "max", 550,
			  "rounds", 5, "step", 100), NULL, COMMAND_MS);
}

static uint8_t *qemu_ram(struct driver *d)
{
	switch (d->state) {
	case QEMU_EMPTY:
	case QEMU_BOOTING:
	case QEMU_PREPARING:
		return NULL; /* not reserved yet: touching it may be a SIGBUS */
	case QEMU_STANDBY:
	case QEMU_REPLACING:
	case QEMU_RESTARTING:
	case QEMU_BARE:
	case QEMU_ACTIVATING:
		return d->files.ram;
	default:
		if (d->qemu.tracker_ops == NULL)
			return d->files.ram;
		return (uint8_t *)d->qemu.tracker_ops->view(d->qemu.tracker);
	}
}

static uint64_t qemu_npages(struct driver *d)
{
	return vm_config_image_bytes(d->cfg) >> REMUS_PAGE_SHIFT;
}

static void say_gone(void *data)
{
	struct driver *d = data;

	d->ev->gone(d->ctx, 1, "no guest was running");
}

/* A slowed vCPU sleeps although it has work. */
static bool qemu_idle(struct driver *d)
{
	return d->qemu.process != NULL && now_mono_ns() >= d->qemu.slow.until_ns &&
	       qemu_processors_sleep(&d->qemu.processors, qemu_process_pid(d->qemu.process));
}

static void qemu_kill(struct driver *d, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, COPY_GUEST) && !discard_allowed(permit, COPY_CHECKPOINT))
		return;
	qemu_note_end();
	d->guest.by_kill = d->state != QEMU_EMPTY;
	if (d->state != QEMU_EMPTY && d->qemu.process == NULL)
		qemu_teardown(d);
	if (d->state == QEMU_EMPTY) {
		loop_soon(&d->soon);
		return;
	}
	qemu_end(d, permit, "");
	/* A kept guest stands until both processes have ended.  The kernel takes their page
	 * tables apart page by page: ours now, while it does QEMU's. */
	if (d->files.stays)
		qemu_files_unmap_pages(&d->files);
}

static void qemu_destroy(struct driver *d)
{
	if (d == NULL)
		return;
	loop_soon_cancel(&d->soon);
	d->leaves_memory = false;
	free_all(d);
	free(d->kept);
	qemu_host_free(d);
	free(d);
}

static int qemu_create(struct driver **out, const struct vm_config *cfg,
		       qb_loop_t *loop, const struct driver_events *ev,
		       void *ctx, char *err, size_t err_bytes)
{
	struct driver *d = calloc(1, sizeof(*d));
	int rc;

	if (d == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	d->cfg = cfg;
	d->loop = loop;
	loop_soon_init(&d->soon, loop, say_gone, d);
	no_emulator(d);
	d->ev = ev;
	d->ctx = ctx;
	d->files.ram_fd = d->files.state_fd = -1;
	rc = qemu_look_around(d, err, err_bytes);
	if (rc < 0) {
		qemu_destroy(d);
		return rc;
	}
	*out = d;
	return 0;
}

const struct driver_ops driver_qemu_ops = {
	.recovers = true,
	.resizes = true,
	.plugs = true,
	.outlives = true,
	.name = "qemu",
	.create = qemu_create,
	.boot = qemu_boot,
	.standby = qemu_standby,
	.ram = qemu_ram,
	.npages = qemu_npages,
	.track_start = qemu_track_start,
	.collect = qemu_collect,
	.settled = driver_mapped_settled,
	.tracker_name = qemu_tracker_name,
	.tracker_reason = qemu_tracker_reason,
	.next_tracker = qemu_next_tracker,
	.suspend = qemu_suspend,
	.suspend_briefly = qemu_suspend_briefly,
	.resume = qemu_resume,
	.resume_ahead = qemu_resume_ahead,
	.stood_us = qemu_stood_us,
	.pause_by = qemu_pause_by,
	.slow = qemu_slow,
	.clock = qemu_clock,
	.committed_ago = qemu_committed_ago,
	.recover = qemu_recover_changed,
	.changes = driver_ignores,
	.committed = qemu_committed,
	.activate = qemu_activate,
	.cancel_activate = qemu_cancel_activate,
	.announce = qemu_announce,
	.powerdown = qemu_powerdown,
	.idle = qemu_idle,
	.reset = qemu_reset,
	.sleeps = qemu_sleeps,
	.wake = qemu_wake,
	.peer_has_epoch = qemu_peer_has_epoch,
	.resize_disk = qemu_resize_disk,
	.kill = qemu_kill,
	.waits_for = qemu_waits_for,
	.fingerprint = qemu_get_fingerprint,
	.seen = qemu_seen,
	.keep = qemu_keep,
	.use = qemu_use,
	.leave_memory = qemu_leave_memory,
	.unmap_ahead = qemu_unmap_ahead,
	.machine = qemu_machine,
	.unfit = qemu_unfit,
	.rehearse = qemu_rehearse,
	.is_tried = qemu_is_tried,
	.load_ahead = qemu_load_ahead,
	.unreplicated = qemu_unreplicated,
	.unrestored = qemu_unrestored,
	.hotplug = &qemu_hotplug_ops,
	.destroy = qemu_destroy,
};
