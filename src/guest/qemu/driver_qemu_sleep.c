/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_sleep.c - a guest that is suspended to RAM (ACPI S3).  Its checkpoints go on, by the
 * library (sleep_preload.c), and it sleeps on after a takeover.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>

#include "driver_qemu_priv.h"
#include "util.h"

/* A system that is resuming takes the power button for the cause of that. */
#define RESUMES_NS (5000 * NS_PER_MS)

bool qemu_sleeps(struct driver *d)
{
	return qemu_runs(d) && d->qemu.sleep.asleep;
}

bool qemu_sleeps_after(const char *event, bool before)
{
	if (strcmp(event, "WAKEUP") == 0 || strcmp(event, "RESET") == 0)
		return false;
	return before || strcmp(event, "SUSPEND") == 0;
}

void qemu_note_sleep(struct driver *d, bool asleep)
{
	if (asleep != d->qemu.sleep.asleep)
		qb_log(LOG_NOTICE, "%s: the guest %s", d->cfg->name,
		       asleep ? "sleeps: it is suspended to RAM" : "is awake");
	d->qemu.sleep.asleep = asleep;
}

bool qemu_sleep_needs_library(const struct driver *d)
{
	return d->qemu.sleep.asleep && d->qemu.direct.why_not[0] == '\0' &&
	       rpc_serves(d->qemu.rpc, RPC_SLEEP) && rpc_serves(d->qemu.rpc, RPC_STOP);
}

void qemu_load_sleep(struct driver *d)
{
	int rc = d->standby.asleep ? rpc_post(d->qemu.rpc, RPC_SLEEP, 0) : 0;

	if (rc < 0)
		qb_log(LOG_WARNING,
		       "%s: the guest sleeps, and under a QEMU before 9.0 may need a "
		       "reset to run again: libremus-track.so: %s",
		       d->cfg->name, strerror(-rc));
	d->qemu.sleep.saved = d->standby.asleep;
	qemu_note_sleep(d, d->standby.asleep);
}

/* A refusal means that it was awake by then. */
static void on_woken(void *ctx, __attribute__((unused)) int rc,
		     __attribute__((unused)) const json_t *value,
		     __attribute__((unused)) const char *why)
{
	struct driver *d = ctx;

	d->qemu.sleep.waking = false;
}

/* Not in a pause: QEMU would refuse it. */
int qemu_wake(struct driver *d)
{
	struct qemu_sleep *s = &d->qemu.sleep;
	int rc;

	if (d->qemu.qmp == NULL || d->qemu.dying || !qemu_runs(d))
		return -EINVAL;
	s->wake_wanted = d->state != QEMU_RUNNING;
	if (s->wake_wanted || s->waking)
		return 0;
	rc = qemu_command(d, "system_wakeup", NULL, on_woken, COMMAND_MS);
	s->waking = rc == 0;
	return rc;
}

static void on_awake(void *data)
{
	struct driver *d = data;

	if (qemu_powerdown(d) < 0 && !d->qemu.dying)
		qb_log(LOG_ERR, "%s: cannot press the guest's power button", d->cfg->name);
}

int qemu_powerdown(struct driver *d)
{
	int rc;

	if (d->qemu.qmp == NULL || d->qemu.dying)
		return -EINVAL;
	if (!d->qemu.sleep.asleep)
		return qemu_command(d, "system_powerdown", NULL, NULL, COMMAND_MS);
	rc = qemu_wake(d);
	return rc < 0 ? rc :
			loop_timer_set(&d->qemu.sleep.button, d->loop, QB_LOOP_LOW, RESUMES_NS, d,
				       on_awake);
}
