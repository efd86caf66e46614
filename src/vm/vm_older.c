/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_older.h"

#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_value.h"
#include "durable_file.h"
#include "env_calls.h"
#include "job.h"
#include "read_file.h"
#include "util.h"
#include "vm_internal.h"

#define TEXT_BYTES (LINEAGE_NOTE_BYTES + VM_NAME_MAX + 2)
#define LAST_STORE_MS 2000

struct older_file {
	struct job job;
	struct vm *vm;
	char path[PATH_MAX];
	char text[TEXT_BYTES]; /* "": there is to be no file */
	int rc;
};

static void read_note(void *ctx)
{
	struct older_file *f = ctx;
	ssize_t n = read_file_start(f->text, sizeof(f->text), "%s", f->path);

	f->rc = n < 0 ? (int)n : 0;
}

static void write_note(void *ctx)
{
	struct older_file *f = ctx;

	if (f->text[0] != '\0')
		f->rc = durable_file_write(f->path, f->text, strlen(f->text));
	else if (unlink(f->path) == 0 || errno == ENOENT)
		f->rc = durable_file_sync_dir(f->path);
	else
		f->rc = -errno;
}

static bool is_same(const struct lineage *a, const struct lineage *b)
{
	return a->id[0] == b->id[0] && a->named_ms == b->named_ms;
}

/* A file that cannot be read may name these disks, so they count as older until it can. */
static void load(struct vm *vm, const struct lineage *ours)
{
	struct vm_older *o = &vm->source.older;
	struct older_file *f = o->file;
	char expected[TEXT_BYTES];
	int rc = f->job.runs ? -EINPROGRESS : f->rc;

	o->loaded = rc == 0 || rc == -ENOENT;
	if (!o->loaded && !o->failing)
		qb_log(LOG_ERR, "%s: cannot read %s: %s; the disks here count as older meanwhile",
		       vm->env.cfg->name, f->path, strerror(-rc));
	o->failing = !o->loaded;
	lineage_note(ours, expected);
	o->noted = !o->loaded || strncmp(f->text, expected, strlen(expected)) == 0;
	if (o->loaded && o->noted)
		snprintf(o->than, sizeof(o->than), "%.*s",
			 (int)strcspn(f->text + strlen(expected), "\n"),
			 f->text + strlen(expected));
	o->stored = o->noted || rc == -ENOENT;
	o->lineage = *ours;
	if (!o->loaded && !f->job.runs)
		job_run(&f->job, read_note, NULL, f);
}

static void store(struct vm *vm);

static void on_written(void *ctx)
{
	struct older_file *f = ctx;
	struct vm_older *o = &f->vm->source.older;

	if (f->rc < 0 && !o->failing)
		qb_log(LOG_ERR, "%s: cannot update %s: %s; retrying each second",
		       f->vm->env.cfg->name, f->path, strerror(-f->rc));
	o->failing = f->rc < 0;
	if (o->failing)
		o->stored = false;
	else
		store(f->vm); /* the note may have changed meanwhile */
}

static void store(struct vm *vm)
{
	struct vm_older *o = &vm->source.older;
	struct older_file *f = o->file;
	char lineage[LINEAGE_NOTE_BYTES];

	if (o->stored || f->job.runs)
		return;
	o->stored = true;
	f->text[0] = '\0';
	if (o->noted)
		snprintf(f->text, sizeof(f->text), "%s%s%s", lineage_note(&o->lineage, lineage),
			 o->than, o->than[0] != '\0' ? "\n" : "");
	job_run(&f->job, write_note, on_written, f);
}

int vm_older_begin(struct vm *vm, char *err, size_t err_bytes)
{
	struct older_file *f = calloc(1, sizeof(*f));

	if (f == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	f->vm = vm;
	snprintf(f->path, PATH_MAX, "%s/%s.older", vm->env.cfg->state_dir, vm->env.cfg->name);
	read_note(f);
	vm->source.older.file = f;
	return 0;
}

void vm_older_free(struct vm *vm)
{
	struct older_file *f = vm->source.older.file;

	if (f == NULL)
		return;
	if (f->job.runs && vm->source.older.loaded) {
		if (!job_wait(&f->job, LAST_STORE_MS))
			qb_log(LOG_ERR, "%s: cannot update %s: its file system does not respond",
			       vm->env.cfg->name, f->path);
		else
			on_written(f);
	}
	job_leave(&f->job, 0, free, f);
}

bool vm_older_is(const struct vm *vm)
{
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	const struct vm_older *o = &vm->source.older;

	return ours != NULL && o->noted && is_same(&o->lineage, &ours->lineage);
}

const char *vm_older_than_third(const struct vm *vm)
{
	const char *than = vm->source.older.than;

	return vm_older_is(vm) && than[0] != '\0' && strcmp(than, env_peer(&vm->env)->name) != 0 ?
		       than :
		       NULL;
}

void vm_older_note(void *ctx)
{
	struct vm *vm = ctx;
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	struct vm_older *o = &vm->source.older;

	if (ours == NULL)
		return;
	o->epoch = standby_epoch(vm->standby);
	if (vm_older_is(vm) && o->loaded)
		return;
	o->lineage = ours->lineage;
	o->than[0] = '\0';
	o->loaded = o->noted = true;
	o->stored = false;
	store(vm);
}

static bool has_link(const struct vm *vm)
{
	struct vm_status st = { 0 };

	standby_status(vm->standby, &st);
	return st.link_up;
}

/* True: the file has the note. */
static bool note_older_than(struct vm *vm, const char *node)
{
	struct vm_older *o = &vm->source.older;
	const char *than = vm->env.cfg->nodes > 2 ? node : "";

	if (!vm_older_is(vm) || !o->loaded || strcmp(o->than, than) != 0) {
		o->lineage = disks_summary(vm->env.disks)->lineage;
		o->epoch = 0;
		snprintf(o->than, sizeof(o->than), "%s", than);
		o->loaded = o->noted = true;
		o->stored = false;
	}
	store(vm);
	return o->stored && !o->file->job.runs;
}

void vm_older_command(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const char *than = json_string_value(json_object_get(args, "than"));
	const struct disk_summary *ours = vm->env.disks != NULL ? disks_summary(vm->env.disks) :
								  NULL;
	const bool has_standby = vm_is_backup(vm) && vm->standby != NULL;
	bool is_done;

	if (than == NULL || (than[0] != '\0' && !vm_name_ok(than))) {
		ipc_reply_error(req, "'than' must be the name of a node");
		return;
	}
	if (has_standby && has_link(vm) && strcmp(than, env_peer(&vm->env)->name) == 0) {
		is_done = true; /* the guest has booted there already */
	} else if (vm_source_runs(vm) || vm_is_starting(vm) || vm->kept != NULL ||
		   (has_standby && (has_link(vm) || standby_epoch(vm->standby) != 0))) {
		ipc_reply_error(req, "it has the guest, or a replica of it");
		return;
	} else {
		is_done = ours != NULL && (than[0] == '\0' || ours->lineage.family == 0 ||
					   note_older_than(vm, than));
	}
	ipc_reply_ok(req, json_pack("{s:b}", "done", is_done));
}

/* The ticket says that this node protects the peer's guest.  But that guest has ended, and has left
 * writes there that are not here. */
static bool is_left_behind(const struct vm *vm)
{
	const struct ticket *t = arbiter_ticket(&vm->env);
	struct boot_facts f;

	if (t->state != TICKET_PROTECTED || strcmp(t->backup, env_self(&vm->env)->name) != 0 ||
	    vm->primary != NULL || !vm_source_facts(vm, false, &f) || f.peer != PEER_DISKS_HEARD ||
	    vm->source.peer.runs || has_link(vm))
		return false;
	return is_same(&f.here.lineage, &vm->source.peer.ours) &&
	       f.there.condition == DISKS_KNOWN && !f.there.torn &&
	       disks_are_ancestor(&f.here, &f.there);
}

/* Our own summary may be a second old, so it has to have stayed as it is. */
static bool was_rolled_back(const struct vm *vm)
{
	struct boot_facts f;

	return vm->primary == NULL && !has_link(vm) && vm_source_facts(vm, false, &f) &&
	       f.peer == PEER_DISKS_HEARD && f.there.condition == DISKS_KNOWN &&
	       vm_source_is_comparable(vm) && !disks_lost_writes(&f.there) &&
	       disks_went_back(&f.here, &f.there);
}

/* Under `protected` only a guest's end makes disks newer.  For a guest that has run alone, the
 * ticket tells so, and `start --peer-is-dead` overrules that. */
void vm_older_compare(struct vm *vm)
{
	if ((vm->source.peer.is_protected && is_left_behind(vm)) || was_rolled_back(vm))
		vm_older_note(vm);
}

/* A primary of an older version that was only restarted has sent another checkpoint. */
static bool has_caught_up(const struct vm *vm)
{
	uint64_t epoch = standby_epoch(vm->standby);

	return epoch != 0 && epoch != vm->source.older.epoch && has_link(vm);
}

bool vm_older_looked(struct vm *vm)
{
	struct vm_older *o = &vm->source.older;

	if (!o->loaded)
		load(vm, &disks_summary(vm->env.disks)->lineage);
	if (o->loaded && o->noted && (!vm_older_is(vm) || vm_source_runs(vm) || has_caught_up(vm)))
		o->noted = o->stored = false;
	store(vm);
	if (!vm_is_backup(vm) || vm_is_busy(vm) || standby_epoch(vm->standby) == 0 ||
	    !vm_older_is(vm) || !is_left_behind(vm))
		return false;
	return vm_prepare_anew(vm, "the guest has ended on the other node, whose disks are newer",
			       (struct copy_facts){ .other_as_new = true, .other_may_run = true });
}
