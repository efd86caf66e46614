/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_trouble.c - what an error or a timeout costs (S10).
 *
 *   no guest lives in this QEMU   it is killed; a standby gets another one on the same memory
 *   a guest does                  a failed step is repeated, and a late answer is waited for
 *
 * Only qemu_end() kills.  The owner learns from waits_for() that a guest hangs, and decides with
 * what it knows of the backup.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "driver_qemu_priv.h"
#include "util.h"

#define RETRY_NS (200 * NS_PER_MS)
#define WAITS_NS (1000 * NS_PER_MS)

bool qemu_has_guest(const struct driver *d)
{
	return qemu_runs(d) || (d->state == QEMU_ACTIVATING && d->standby.let_go);
}

static struct discard_permit own_permit(const struct driver *d)
{
	const struct copy_facts facts = {
		.empty = !qemu_has_guest(d),
		.ended = d->qemu.off,
		.torn = d->qemu.trouble.broken,
	};

	return discard_decide(COPY_GUEST, &facts);
}

bool qemu_end(struct driver *d, const struct discard_permit *permit, const char *why)
{
	if (!discard_allowed(permit, COPY_GUEST) && !discard_allowed(permit, COPY_CHECKPOINT))
		return false;
	/* It flushes its block devices as it exits (qemu_cleanup() in its runstate.c).  Until then a
	 * qcow2 image lacks the metadata of writes that the guest did not flush, as firmware does not. */
	if (!d->qemu.exits || d->guest.by_kill)
		qemu_process_kill(d->qemu.process);
	if (d->qemu.dying)
		return true;
	d->qemu.dying = true;
	d->qemu.trouble.asked_ns = now_mono_ns();
	snprintf(d->qemu.why, sizeof(d->qemu.why), "%s", why);
	loop_timer_cancel(&d->qemu.timer);
	qmp_destroy(d->qemu.qmp);
	d->qemu.qmp = NULL;
	qemu_pause_close(d);
	return true;
}

bool qemu_give_up(struct driver *d, const char *why)
{
	struct discard_permit permit = own_permit(d);

	return qemu_end(d, &permit, why);
}

bool qemu_failed(struct driver *d, int rc, const char *why)
{
	if (rc < 0 && !qemu_give_up(d, why))
		qb_log(LOG_ERR, "%s: %s", d->cfg->name, why);
	return rc < 0;
}

void qemu_must_command(struct driver *d, const char *name, json_t *args, qmp_answer_fn fn)
{
	qemu_failed(d, qemu_command(d, name, args, fn, COMMAND_MS), "cannot send QEMU a command");
}

void qemu_must_call(struct driver *d, const char *name, json_t *args, qmp_answer_fn fn)
{
	if (args == NULL)
		qemu_failed(d, -ENOMEM, "cannot send QEMU a command");
	else
		qemu_must_command(d, name, args, fn);
}

/* A closed connection mostly means that QEMU is exiting, and its exit tells more. */
void qemu_on_closed(void *ctx, int rc, const char *why)
{
	struct driver *d = ctx;

	if (!qemu_give_up(d, rc == -ENOTCONN || rc == -ECONNRESET ? "" : why))
		snprintf(d->qemu.trouble.lost, sizeof(d->qemu.trouble.lost), "%s", why);
}

bool qemu_is_patient(void *ctx)
{
	struct discard_permit permit = own_permit(ctx);

	return !discard_allowed(&permit, COPY_GUEST);
}

static void on_retry(void *data)
{
	struct driver *d = data;

	d->qemu.trouble.again(d);
}

void qemu_retry(struct driver *d, void (*again)(struct driver *d), const char *why)
{
	struct qemu_trouble *t = &d->qemu.trouble;

	if (d->qemu.dying)
		return;
	if (t->lost[0] == '\0' && strncmp(t->error, why, sizeof(t->error) - 1) != 0)
		qb_log(LOG_ERR, "%s: %s; trying again", d->cfg->name, why);
	snprintf(t->error, sizeof(t->error), "%s", why);
	t->again = again;
	/* A failure is logged, and the guest stays as it is. */
	(void)loop_timer_set(&d->qemu.timer, d->loop, QB_LOOP_MED, RETRY_NS, d, on_retry);
}

/* ---- a guest that QEMU has stopped ----
 *
 * No checkpoint is taken meanwhile: it would replace the backup's good one. */

static void ask_why(struct driver *d);

/* The reason is asked for again, in case that it stops at once. */
static void on_continued(void *ctx, int rc, __attribute__((unused)) const json_t *value,
			 const char *why)
{
	qemu_retry(ctx, ask_why, rc < 0 ? why : "QEMU has stopped the guest");
}

/* Only a reset leaves "internal-error" (runstate_needs_reset() in QEMU's runstate.c). */
static void on_why(void *ctx, int rc, const json_t *value, const char *why)
{
	const char *status = json_string_value(json_object_get(value, "status"));
	struct driver *d = ctx;

	if (rc < 0 || status == NULL) {
		qemu_retry(d, ask_why, rc < 0 ? why : "QEMU does not report its status");
	} else if (strcmp(status, "running") == 0) {
		d->qemu.trouble.halted = false;
		d->qemu.trouble.error[0] = '\0';
	} else if (strcmp(status, "internal-error") == 0) {
		d->qemu.trouble.broken = true;
		qemu_give_up(d, "QEMU stopped the guest after an emulation error");
	} else if (qemu_command(d, "cont", NULL, on_continued, COMMAND_MS) < 0) {
		qemu_retry(d, ask_why, "cannot send 'cont'");
	}
}

static void ask_why(struct driver *d)
{
	if (qemu_command(d, "query-status", NULL, on_why, COMMAND_MS) < 0)
		qemu_retry(d, ask_why, "cannot send 'query-status'");
}

void qemu_halted(struct driver *d)
{
	if (d->qemu.trouble.halted)
		return;
	d->qemu.trouble.halted = true;
	d->qemu.trouble.asked_ns = now_mono_ns();
	ask_why(d);
}

/* ---- for the status ---- */

static const char *step(const struct driver *d)
{
	if (d->qemu.dying)
		return d->qemu.exits && !d->guest.by_kill ? "flush its disks after the poweroff" :
							    NULL;
	switch (d->state) {
	case QEMU_STOPPING:
		return d->qemu.resize.pause_waits ? "resize a disk" : "pause the guest";
	case QEMU_SAVING:
		return "save the guest's devices";
	case QEMU_NOT_SAVED:
	case QEMU_RESUMING:
		return "resume the guest";
	case QEMU_ACTIVATING:
		return d->standby.let_go ? "resume the guest" : NULL;
	default:
		return d->qemu.trouble.halted ? "resume the guest" : NULL;
	}
}

/* QEMU is reaped only when Linux has freed its page tables, at about 80 ms for each gigabyte. */
static uint64_t usual_ns(const struct driver *d)
{
	return WAITS_NS + (d->qemu.dying ? (d->files.ram_bytes >> 30) * 250 * NS_PER_MS : 0);
}

const char *qemu_waits_for(struct driver *d)
{
	struct qemu_trouble *t = &d->qemu.trouble;

	t->text[0] = '\0';
	if (d->qemu.dying && step(d) == NULL)
		return t->text;
	if (t->lost[0] != '\0' && !d->qemu.dying)
		snprintf(t->text, sizeof(t->text), "QEMU, which can no longer be controlled: %s",
			 t->lost);
	else if (d->standby.wanted != NULL && !d->standby.let_go && d->standby.unfit[0] != '\0')
		snprintf(t->text, sizeof(t->text), "a QEMU that loads the checkpoint: %.270s",
			 d->standby.unfit);
	else if (step(d) != NULL && now_mono_ns() - t->asked_ns >= usual_ns(d))
		snprintf(t->text, sizeof(t->text), "QEMU to %s%s%s", step(d),
			 t->error[0] != '\0' ? ": " : "", t->error);
	return t->text;
}
