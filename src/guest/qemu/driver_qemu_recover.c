/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_recover.c - remus-recovery beside the guest that runs here (qemu_recover.h).
 *
 * The emulator's debugging stub is switched on when recovery is first wanted of it, and stays so:
 * switching it off would take its socket away for good (gdbserver_start() in QEMU's gdbstub).
 */
#include <qb/qblog.h>
#include <string.h>

#include "driver_qemu_priv.h"
#include "util.h"

#define STOPPED_NS ((uint64_t)1000000000)

static void on_told(void *ctx, const json_t *record)
{
	struct driver *d = ctx;

	d->ev->recovery(d->ctx, record);
}

static void on_stub(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	struct qemu_recover_start s = {
		.no_program = d->host.no_recovery,
		.loop = d->loop, .cfg = d->cfg, .ram_fd = d->files.ram_fd, .told = on_told,
		.runs = qemu_runs(d), .in_pause = qemu_runs(d) && d->state != QEMU_RUNNING,
		.ctx = d,
	};
	const char *said = json_string_value(value);

	if (rc == 0 && (said == NULL || strncmp(said, "Waiting", 7) != 0)) {
		rc = -1;
		why = said == NULL ? "no reason given" : said;
	}
	if (rc == 0 && d->qemu.recover == NULL) {
		rc = qemu_recover_new(&d->qemu.recover, &s);
		why = strerror(-rc);
	}
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: cannot start crash recovery: QEMU's gdb stub: %s",
		       d->cfg->name, why);
}

void qemu_recover_begin(struct driver *d)
{
	if (d->cfg->recover == NULL || d->cfg->recover[0] == NULL || d->qemu.stub ||
	    d->qemu.qmp == NULL)
		return;
	d->qemu.stub = qemu_command(d, "human-monitor-command",
				    json_pack("{s:s}", "command-line", "gdbserver chardev:stub"),
				    on_stub, COMMAND_MS) == 0;
}

void qemu_recover_changed(struct driver *d)
{
	if (d->qemu.recover != NULL)
		qemu_recover_again(d->qemu.recover);
	else if (qemu_runs(d))
		qemu_recover_begin(d);
}

/* ---- a fault, or an error of the emulator's? ----
 *
 * The event STOP does not tell, and may come late.  What stands for a fault runs again within a
 * moment; for what does not, the emulator is asked. */

static bool has_stood(const struct driver *d)
{
	return d->qemu.stopped_ns != 0 && now_mono_ns() - d->qemu.stopped_ns > STOPPED_NS * 9 / 10;
}

static void look_later(struct driver *d);

static void on_status(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	const char *status = json_string_value(json_object_get(value, "status"));

	(void)why;
	if (rc < 0 || status == NULL || !has_stood(d) || d->state != QEMU_RUNNING)
		return;
	if (strcmp(status, "internal-error") == 0 || strcmp(status, "io-error") == 0)
		qemu_halted(d);
	else if (strcmp(status, "running") != 0 && d->qemu.recover != NULL)
		qemu_recover_unfreeze(d->qemu.recover);
}

static void on_stopped_long(void *data)
{
	struct driver *d = data;

	if (has_stood(d) && qemu_command(d, "query-status", NULL, on_status, COMMAND_MS) == 0)
		return;
	if (d->qemu.stopped_ns != 0) /* for another fault, or the question was not sent */
		look_later(d);
}

static void look_later(struct driver *d)
{
	if (!loop_timer_armed(&d->qemu.stopped_timer))
		loop_timer_set(&d->qemu.stopped_timer, d->loop, QB_LOOP_LOW, STOPPED_NS, d,
			       on_stopped_long);
}

void qemu_recover_stopped(struct driver *d, bool stopped)
{
	d->qemu.stands_ns = stopped ? now_mono_ns() : 0;
	if (!stopped)
		d->qemu.stop_asked = false;
	else if (!d->qemu.stop_asked)
		qemu_recover_look(d->qemu.recover, qmp_event_us(d->qemu.pause[QEMU_STOP]));
	if (stopped && d->state != QEMU_RUNNING)
		return;
	d->qemu.stopped_ns = d->qemu.stands_ns;
	if (stopped)
		look_later(d);
}

/* A short pause makes neither STOP nor RESUME.  So a STOP that was read during the pause is a hit
 * just after its end.  A hit at its beginning makes the pause a long one (short_pause.c), and the
 * guest meets the breakpoint again after `cont`. */
void qemu_recover_after_short_pause(struct driver *d)
{
	d->qemu.stop_asked = false;
	if (d->qemu.stands_ns != 0)
		qemu_recover_stopped(d, true);
}

bool qemu_recover_stands(const struct driver *d)
{
	return d->qemu.stands_ns != 0 && now_mono_ns() - d->qemu.stands_ns < STOPPED_NS;
}
