/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_fate.c - see vm_fate.h. */
#include "vm_fate.h"

#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>

#include "job.h"
#include "util.h"
#include "vm_internal.h"

constexpr unsigned int LAST_WRITE_MS = 2000;

struct vm_fate {
	const struct vm *vm;
	enum guest_fate fate;
	char cause[FATE_CAUSE_BYTES]; /* of a cold boot, should it come now */
	bool resumes;		      /* a guest that the last remusd has preserved is on its way */

	struct job job; /* the rest is its own while it runs */
	char note[FATE_CAUSE_BYTES], name[VM_NAME_MAX + 1], state_dir[PATH_MAX];
	char err[PATH_MAX + 128];
};

static const char *wanted_note(const struct vm_fate *f)
{
	return f->fate == FATE_ENDED || f->fate == FATE_OUTDATED ? "" : f->cause;
}

static void write_note(void *ctx)
{
	struct vm_fate *f = ctx;

	if (guest_note_write(f->state_dir, f->name, f->note, f->err, sizeof(f->err)) == 0)
		f->err[0] = '\0';
}

static void store(struct vm_fate *f);

static void on_written(void *ctx)
{
	struct vm_fate *f = ctx;

	if (f->err[0] != '\0')
		qb_log(LOG_WARNING, "%s: alerts: %s", f->name, f->err);
	store(f);
}

static void store(struct vm_fate *f)
{
	if (f->job.runs || strcmp(f->note, wanted_note(f)) == 0)
		return;
	snprintf(f->note, sizeof(f->note), "%s", wanted_note(f));
	job_run(&f->job, write_note, on_written, f);
}

static void name_cause(struct vm_fate *f, enum fate_event e, const char *why)
{
	const char *self = env_self(&f->vm->env)->name, *peer = env_peer(&f->vm->env)->name;

#define SAY(...) snprintf(f->cause, sizeof(f->cause), __VA_ARGS__)
	if (f->fate == FATE_HERE)
		SAY("%s or its remusd went down with the guest, and no backup took over", self);
	else if (f->fate == FATE_AT_PEER)
		SAY("the guest was lost on %s, and its backup %s did not take over", peer, self);
	else if (f->fate == FATE_HANDED_OVER)
		SAY("the guest was lost after it had changed hosts between %s and %s", self, peer);
	else if (e == FATE_SEES_FAILURE)
		SAY("the guest had failed on %s: %.200s", self, why);
}

void vm_fate_sees(struct vm_fate *f, enum fate_event e, const char *why)
{
	const enum guest_fate next = guest_fate_after(f->fate, e);

	f->resumes &= f->vm->kept != nullptr;
	if (next == f->fate)
		return;
	f->fate = next;
	name_cause(f, e, why);
	store(f);
}

const char *vm_fate_cold_boot(const struct vm_fate *f)
{
	if (f->fate == FATE_HERE || f->fate == FATE_ENDED || f->vm->took_over || f->resumes)
		return nullptr;
	return f->cause;
}

struct vm_fate *vm_fate_new(const struct vm *vm)
{
	struct vm_fate *f = calloc(1, sizeof(*f));

	if (f == nullptr)
		return nullptr;
	f->vm = vm;
	f->resumes = vm->kept != nullptr && vm->kept->ran;
	snprintf(f->name, sizeof(f->name), "%s", vm->env.cfg->name);
	snprintf(f->state_dir, sizeof(f->state_dir), "%s", vm->env.cfg->state_dir);
	if (guest_note_read(f->state_dir, f->name, f->note))
		f->fate = FATE_LOST;
	memcpy(f->cause, f->note, sizeof(f->cause));
	return f;
}

/* A preserved guest is paused until remusd has exited, and its note stays as it is. */
void vm_fate_free(struct vm_fate *f)
{
	unsigned int wait_ms = JOB_EXIT_MS;

	if (f == nullptr)
		return;
	if (f->vm->keep_step != KEEP_SUSPENDS) {
		f->fate = guest_fate_after(f->fate, FATE_SEES_EXIT);
		wait_ms = LAST_WRITE_MS;
	}
	if (job_wait(&f->job, wait_ms))
		store(f);
	job_leave(&f->job, JOB_EXIT_MS, free, f);
}
