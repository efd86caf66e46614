/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_stored.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "disk_job.h"
#include "env_calls.h"
#include "new_disk.h"
#include "path_watch.h"
#include "util.h"
#include "vm_internal.h"

#define SOON_MS 20u
#define LATER_MS 1000u

static void arm(struct vm *vm, uint64_t ms);

/* A guest, or an epoch of it, depends on the store. */
static bool holds_guest(const struct vm *vm)
{
	return !vm_is_idle(vm) || vm->kept != NULL || standby_epoch(vm->standby) != 0;
}

/* ---- the first store, and the last ---- */

static void not_come(struct vm *vm, const char *why)
{
	snprintf(vm->stored.error, sizeof(vm->stored.error), "%s", why);
	vm->stored.may_start = false;
}

static void on_coming_ready(void *ctx, int rc, const char *why)
{
	if (rc < 0)
		not_come(ctx, why);
}

static void on_coming_gone(void *ctx, bool lost, const char *why)
{
	(void)lost;
	not_come(ctx, why);
}

/* It has no disk yet. */
static struct discard_permit coming_permit(void *ctx)
{
	const struct vm *vm = ctx;

	return discard_decide(COPY_CHECKPOINT,
			      &(struct copy_facts){ .empty = vm->stored.coming != NULL });
}

static void on_coming_looked(void *ctx)
{
	(void)ctx;
}

static bool set_store(struct vm *vm, struct disks *d)
{
	if (vm_is_busy(vm) || vm->source.refreshed != NULL || vm->resize != NULL)
		return false;
	if (vm_is_primary(vm))
		return primary_set_disks(vm->primary, d);
	if (!vm_is_idle(vm) || (d == NULL && standby_needs_store(vm->standby)))
		return false;
	vm->env.disks = d;
	return true;
}

static int start_store(struct vm *vm, char *err, size_t err_bytes)
{
	static const struct disks_events events = { on_coming_ready, on_coming_gone, coming_permit,
						    on_coming_looked };
	struct vm_stored *s = &vm->stored;
	int rc = 0;

	if (!vm_is_idle(vm) && !s->may_start)
		return -EAGAIN;
	if (s->coming == NULL && disks_new(&s->coming, vm->env.cfg, vm->env.loop, &events, vm) < 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (!disks_ready(s->coming)) {
		rc = disks_start(s->coming, 0, err, err_bytes);
	} else if (set_store(vm, s->coming)) {
		disks_tell(s->coming, &vm_disks_events);
		s->coming = NULL;
		s->may_start = false;
	}
	return rc < 0 ? rc : -EAGAIN;
}

/* The store has no disk, so nobody has to wait for this. */
static bool end_store(struct vm *vm)
{
	struct disks *d = vm->env.disks;

	if (!set_store(vm, NULL))
		return false;
	loop_timer_cancel(&vm->disks_timer);
	disks_free(d);
	vm->env.cfg->shared = false;
	fitness_set(&vm->env, FITNESS_DISKS, "");
	return true;
}

/* ---- following ---- */

static int follow(struct vm *vm, char *err, size_t err_bytes)
{
	struct disks *d = vm->env.disks;
	int rc;

	if (d == NULL && disks_needed(vm->env.cfg))
		return start_store(vm, err, err_bytes);
	disks_free(vm->stored.coming);
	vm->stored.coming = NULL;
	if (d == NULL)
		return 0;
	rc = disks_follow(d, err, err_bytes);
	if (rc != -EIO || !disks_differ(d) || holds_guest(vm) || vm_has_failed(vm))
		return rc;
	/* The next resync copies them. */
	vm_source_renew(vm, "its set of disks has changed", NOTHING_KNOWN);
	return -EAGAIN;
}

static bool is_at_work(const struct vm *vm)
{
	if (vm->env.disks != NULL)
		return disks_ready(vm->env.disks);
	return vm->stored.coming != NULL && vm->stored.error[0] == '\0';
}

static void on_timer(void *ctx)
{
	struct vm *vm = ctx;
	struct vm_stored *s = &vm->stored;
	char err[sizeof(s->error)] = "";
	int rc = vm_is_stopping(vm) ? -EAGAIN : follow(vm, err, sizeof(err));

	s->follows = rc != 0;
	if (rc != -EAGAIN && rc != 0 && strcmp(err, s->error) != 0)
		qb_log(vm->env.disks != NULL && disks_differ(vm->env.disks) ? LOG_ERR : LOG_INFO,
		       "%s: the store does not follow the configuration: %s", vm->env.cfg->name,
		       err);
	if (rc != -EAGAIN)
		memcpy(s->error, err, sizeof(err));
	if (rc != 0)
		arm(vm, rc == -EAGAIN && is_at_work(vm) ? SOON_MS : LATER_MS);
	else if (vm->env.disks != NULL && !disks_needed(vm->env.cfg) && !end_store(vm))
		arm(vm, vm_is_primary(vm) ? SOON_MS : LATER_MS);
}

static void arm(struct vm *vm, uint64_t ms)
{
	struct vm_stored *s = &vm->stored;

	if (loop_timer_set(&s->timer, vm->env.loop, QB_LOOP_MED, ms * NS_PER_MS, vm, on_timer) < 0)
		snprintf(s->error, sizeof(s->error), "out of memory");
}

void vm_stored_follow(struct vm *vm)
{
	const struct disks *d = vm->env.disks;
	struct vm_stored *s = &vm->stored;

	if (s->copy == STORED_COPY_RUNS && (d == NULL || !disks_offered(d))) {
		disks_forget(vm->env.disks, s);
		s->copy = STORED_COPY_NONE;
	}
	if (!s->follows && vm_config_new_disk(vm->env.cfg) == NULL &&
	    (d == NULL || (!disks_differ(d) && !disks_empty(d))))
		return;
	s->follows = true;
	s->error[0] = '\0';
	arm(vm, 1);
}

void vm_stored_free(struct vm *vm)
{
	disk_job_cancel(&vm->stored.job);
	loop_timer_cancel(&vm->stored.timer);
	disks_free(vm->stored.coming);
}

/* ---- reload ---- */

static bool is_same(const struct vm_config *c, const struct vm_disk *a, const struct vm_disk *b)
{
	return a != NULL && a->number == b->number &&
	       strcmp(a->path[c->self], b->path[c->self]) == 0;
}

static bool may_join(const struct vm *vm, const struct vm_disk *d, bool new_is_equal)
{
	const struct vm_config *c = vm->env.cfg;

	if (vm->env.disks == NULL || d->shared != c->shared ||
	    vm_config_stored(c, d->number) != NULL)
		return false;
	return !holds_guest(vm) ||
	       (is_same(c, vm_config_new_disk(c), d) && (c->shared || new_is_equal));
}

int vm_stored_check(struct vm *vm, const struct vm_config *next, bool new_is_equal, char *err,
		    size_t err_bytes)
{
	const struct vm_config *c = vm->env.cfg;

	for (const struct vm_disk *d = next->disk; d < next->disk + next->disks; d++)
		if (!d->readonly && !is_same(c, vm_config_stored(c, d->number), d) &&
		    !may_join(vm, d, new_is_equal))
			return set_err(err, err_bytes, -EINVAL,
				       "disk %s is not known to be equal on both nodes, or has "
				       "another number now: restore the lines, and use 'remusctl "
				       "attach' or 'remusctl detach'",
				       d->path[c->self]);
	if (vm_config_new_disk(next) != NULL && next->new_disk.shared != c->shared)
		return set_err(err, err_bytes, -EBUSY,
			       "its shared disks are still open: try again");
	return 0;
}

void vm_stored_take(struct vm *vm, struct vm_config *next)
{
	struct vm_config *c = vm->env.cfg;
	const struct vm_disk old = c->new_disk;

	vm->stored.follows |= vm_config_new_disk(c) != NULL;
	c->stored = (unsigned int)__builtin_popcount(disks_configured(c));
	c->new_disk = next->new_disk;
	next->new_disk = old;
	vm_stored_follow(vm);
}

/* ---- the command ---- */

static void on_copied(void *ctx, int rc, uint64_t number, const char *why)
{
	struct vm_stored *s = ctx;

	(void)number;
	s->copy = rc < 0 ? STORED_COPY_FAILED : STORED_COPY_DONE;
	snprintf(s->copy_error, sizeof(s->copy_error), "%s", why);
}

/* The steps return 0, -EAGAIN, or -errno with a line. */
static int step_copy(struct vm *vm, const json_t *args, char *err, size_t err_bytes)
{
	struct vm_stored *s = &vm->stored;
	struct disks *d = vm->env.disks;

	if (!vm_is_primary(vm) || d == NULL || !disks_ready(d) || !disks_offered(d))
		return set_err(err, err_bytes, -ENOENT, "the guest or the new disk is not here");
	if (json_is_true(json_object_get(args, "begin")) && s->copy != STORED_COPY_RUNS) {
		s->copy = STORED_COPY_RUNS;
		disks_change(d,
			     json_is_true(json_object_get(args, "named")) ? "copy named" : "copy",
			     0, on_copied, s);
	}
	if (s->copy == STORED_COPY_RUNS || s->copy == STORED_COPY_DONE)
		return s->copy == STORED_COPY_DONE ? 0 : -EAGAIN;
	return set_err(err, err_bytes, -EIO, "%s",
		       s->copy == STORED_COPY_FAILED ? s->copy_error : "the copy was interrupted");
}

static int step_follow(struct vm *vm, char *err, size_t err_bytes)
{
	const struct vm_stored *s = &vm->stored;

	if (s->error[0] != '\0')
		return set_err(err, err_bytes, -EIO, "%s", s->error);
	if (s->follows && vm_has_failed(vm) && vm->env.disks != NULL && !is_at_work(vm))
		return set_err(err, err_bytes, -EIO, "the guest has failed here: %s", vm->reason);
	return s->follows ? -EAGAIN : 0;
}

static void reply(struct ipc_request *req, int rc, const char *err)
{
	if (rc == 0 || rc == -EAGAIN)
		ipc_reply_ok(req, json_pack("{s:b}", "done", rc == 0));
	else
		ipc_reply_error(req, "%s", err);
}

static void begin_following(struct vm *vm, struct ipc_request *req, uint32_t key)
{
	char err[PATH_MAX];

	if (vm->env.disks != NULL)
		disks_follow_anew(vm->env.disks, key);
	vm->stored.may_start = vm->env.disks == NULL && disks_needed(vm->env.cfg);
	vm_stored_follow(vm);
	reply(req, step_follow(vm, err, sizeof(err)), err);
}

/* What a request needs of the new disk's file. */
struct probe {
	struct ipc_request *req;
	bool follows, creates;
	uint32_t key;
};

static int probe_new_disk(const struct vm_config *c, void *data, char *err, size_t err_bytes)
{
	struct probe *p = data;
	struct stat st;

	if (!p->follows)
		return new_disk_check(c, err, err_bytes);
	if (p->creates && new_disk_create(c, err, err_bytes) < 0)
		return -EIO;
	if (stat(c->new_disk.path[c->self], &st) == 0) /* else the next offer reports it */
		p->key = path_watch_key(&st);
	return 0;
}

static void on_probed(void *ctx, void *data, int rc, const char *err)
{
	const struct probe *p = data;

	if (rc == 0 && p->follows)
		begin_following(ctx, p->req, p->key);
	else
		reply(p->req, rc, err);
}

void vm_stored_command(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	static const struct disk_job_kind kind = { probe_new_disk, on_probed, NULL,
						   sizeof(struct probe) };
	const char *step = json_string_value(json_object_get(args, "step"));
	struct probe p = { .req = req, .creates = json_is_true(json_object_get(args, "create")) };
	bool has_new = vm_config_new_disk(vm->env.cfg) != NULL;
	char err[PATH_MAX + 400];

	if (step == NULL)
		step = "";
	p.follows = strcmp(step, "follow") == 0;
	if (strcmp(step, "copy") == 0)
		reply(req, step_copy(vm, args, err, sizeof(err)), err);
	else if (p.follows && !json_is_true(json_object_get(args, "begin")))
		reply(req, step_follow(vm, err, sizeof(err)), err);
	else if (p.follows && !has_new)
		begin_following(vm, req, 0);
	else if (!has_new || (!p.follows && strcmp(step, "check") != 0))
		ipc_reply_error(req, "there is no such step, or no new disk");
	else if (vm->stored.job != NULL)
		ipc_reply_error(req,
				"an earlier request still waits for its disk: check the storage");
	else
		disk_job_run(&vm->stored.job, &kind, vm->env.cfg, &p, vm);
}
