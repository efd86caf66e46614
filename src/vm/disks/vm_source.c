/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_source.c - see vm_source.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "conn.h"
#include "disk_job.h"
#include "env_calls.h"
#include "store_process.h"
#include "util.h"
#include "vm_internal.h"

#define ASK_EVERY_MS 3000u
/* How long a command waits for the peer's store, or for a digest. */
#define COMPARE_MS 25000u

#define LAST_COPY                                                                                   \
	"the checkpoint here may be the last copy of the guest, and would be discarded: resume it " \
	"and shut it down first (see 'remusctl status'), or discard it with 'remusctl stop'"

static bool has_link(const struct vm *vm)
{
	struct vm_status st = { 0 };

	standby_status(vm->standby, &st);
	return st.link_up;
}

static bool has_epoch(const struct vm *vm)
{
	return vm->kept != NULL || (vm_is_backup(vm) && standby_epoch(vm->standby) != 0);
}

/* ---- another store ---- */

bool vm_source_renew(struct vm *vm, const char *why, struct copy_facts known)
{
	if (!vm_prepare_anew(vm, why, known))
		return false;
	vm->source.renew = vm->source.patient = true;
	return true;
}

bool vm_source_restoring(const struct vm *vm)
{
	char path[PATH_MAX];
	bool locked;
	int fd;

	store_restore_lock_path(vm->env.cfg, path);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
	if (fd >= 0)
		close(fd);
	return locked;
}

/* The store answers `status` without fail, also on failing disks; the result is of another request. */
static void on_summary_renewed(void *ctx, __attribute__((unused)) int rc,
			       __attribute__((unused)) uint64_t number,
			       __attribute__((unused)) const char *why)
{
	struct vm *vm = ctx;

	vm->source.summary_is_old = false;
}

void vm_source_prepare(struct vm *vm)
{
	struct vm_source *s = &vm->source;
	struct discard_permit permit = vm_permit(vm, COPY_CHECKPOINT, NOTHING_KNOWN);
	const struct disk_summary *ours;

	if (s->renew)
		disks_stop(vm->env.disks, &permit);
	s->renew = false;
	if (s->releasing != NULL)
		ipc_reply_ok(s->releasing, NULL);
	s->releasing = NULL;
	ours = disks_summary(vm->env.disks);
	s->standby_bytes = ours != NULL ? ours->bytes : 0;
	if (ours != NULL && !s->summary_is_old)
		disks_refresh(vm->env.disks, on_summary_renewed, vm);
	s->summary_is_old = ours != NULL;
}

/* A protected primary holds its output until it knows that this backup is gone.  Pacemaker tells it
 * so when it has stopped a failed instance, and then starts another. */
static bool must_fail(const struct vm *vm)
{
	char resource[128];

	return has_link(vm) && arbiter_ticket(&vm->env)->state == TICKET_PROTECTED &&
	       *vm_cluster_resource(vm, resource, sizeof(resource)) != '\0';
}

/* True: the store, or this backup, has been given up.  An epoch without a primary may be the last
 * copy, and stays with the disks that it has (S10). */
static bool react(struct vm *vm, const struct disk_summary *ours, const char *trouble)
{
	if (!vm_is_backup(vm) && !vm_is_preparing(vm))
		return false;
	if (trouble[0] == '\0' && !disks_outdated(vm->env.disks)) {
		/* The waiting QEMU has the disks' size on its command line. */
		if (has_epoch(vm) || vm->source.standby_bytes == 0 ||
		    vm->source.standby_bytes == ours->bytes)
			return false;
		return vm_source_renew(vm, "a disk's size has changed", NOTHING_KNOWN);
	}
	if (has_epoch(vm) && !has_link(vm))
		return false;
	if (trouble[0] == '\0')
		trouble = "another program has had the disks open for writing";
	return must_fail(vm) ? vm_give_up(vm, trouble, NOTHING_KNOWN) :
			       vm_source_renew(vm, trouble, NOTHING_KNOWN);
}

/* ---- before a command ---- */

static void refreshed(struct vm *vm, const char *error)
{
	vm_source_done *done = vm->source.refreshed;

	disk_job_cancel(&vm->source.path_check);
	vm->source.refreshed = NULL;
	vm->source.waits_for_store = vm->source.waits_for_peer = false;
	if (done != NULL)
		done(vm, error);
}

static void look(struct vm *vm);

/* Only `start --peer-is-dead` is an order to discard the epoch here. */
static void on_looked(void *ctx)
{
	struct vm *vm = ctx;
	struct disks *d = vm->env.disks;
	const struct disk_summary *ours = disks_summary(d);

	if (vm->source.refreshed == NULL)
		return;
	/* No summary: the disks are shared, or the store is gone, which its users will notice. */
	if (ours == NULL || !vm_is_idle(vm)) {
		refreshed(vm, NULL);
	} else if (disks_outdated(d) || vm->source.path_moved ||
		   (ours->condition >= DISKS_LOST && has_epoch(vm))) {
		bool ordered = vm_op_is(vm, OP_START) && vm->op.asks.peer_is_dead;

		vm->source.waits_for_store = true;
		if (!vm_source_renew(vm, "another program has changed or replaced the disks",
				     ordered ? ORDERED_END : NOTHING_KNOWN))
			refreshed(vm, LAST_COPY);
	} else {
		vm->source.waits_for_peer = true;
		vm_source_ask(vm);
	}
}

static void look_at_store(void *ctx, bool path_moved)
{
	struct vm *vm = ctx;

	vm->source.path_moved = path_moved;
	vm->source.waits_for_store = true;
	if (vm_source_restoring(vm)) {
		refreshed(vm, "a restore of its disks is under way");
	} else if (vm_disks_there(vm)) {
		vm->source.waits_for_store = false;
		disks_look(vm->env.disks, on_looked, vm);
	}
}

static void look(struct vm *vm)
{
	vm->source.waits_for_store = false;
	disks_check_paths(vm->env.disks, &vm->source.path_check, look_at_store, vm);
}

void vm_source_refresh(struct vm *vm, vm_source_done *done)
{
	if (vm->source.refreshed != NULL) {
		done(vm, VM_BUSY);
		return;
	}
	vm->source.refreshed = done;
	vm->source.refresh_ms = now_boot_ms();
	look(vm);
}

bool vm_source_store_came(struct vm *vm, int rc, const char *why)
{
	struct vm_source *s = &vm->source;

	s->asked = s->summary_is_old = false;
	s->asked_ms = 0;
	s->patient &= rc < 0;
	if (s->waits_for_store && rc < 0)
		refreshed(vm, why);
	else if (s->waits_for_store)
		look(vm);
	if (!s->patient || !vm_is_preparing(vm))
		return false;
	if (strcmp(vm->reason, why) != 0)
		qb_log(LOG_WARNING, "%s: waits for its disks: %s", vm->env.cfg->name, why);
	snprintf(vm->reason, sizeof(vm->reason), "%s", why);
	vm_prepare_is_delayed(vm);
	vm_disks_later(vm);
	return true;
}

/* After BOOT_WAIT the next second's exchange comes here again. */
void vm_source_peer_came(struct vm *vm)
{
	char why[VM_SOURCE_TEXT_BYTES];

	if (!vm->source.waits_for_peer)
		return;
	if (disks_outdated(vm->env.disks) || disks_summary(vm->env.disks) == NULL) {
		vm->source.waits_for_peer = false;
		look(vm);
	} else if (vm_source_choose(vm, vm->source.attended, why, sizeof(why)) != BOOT_WAIT ||
		   now_boot_ms() - vm->source.refresh_ms >= COMPARE_MS) {
		refreshed(vm, NULL);
	}
}

/* ---- each second ---- */

/* Unlike trouble, paths that are not watched give nothing up. */
static void set_fitness(struct vm *vm, const char *trouble)
{
	int rc = disks_paths_error(vm->env.disks);
	char unwatched[WIRE_TEXT_MAX] = "";

	if (rc < 0)
		snprintf(
			unwatched, sizeof(unwatched),
			"disks: cannot watch their paths (%s): check remusd's limits on threads and "
			"memory",
			strerror(-rc));
	fitness_set_as(&vm->env, FITNESS_DISKS, UNFIT_DISKS_CHANGED,
		       trouble[0] != '\0' ? trouble : unwatched);
}

static bool is_news(const struct disk_summary *a, const struct disk_summary *b)
{
	return a->condition != b->condition || a->torn != b->torn || a->digest != b->digest ||
	       memcmp(&a->lineage, &b->lineage, sizeof(a->lineage)) != 0;
}

/* A primary, and a backup that it serves or has served, learn of the peer by being asked. */
static bool wants_exchange(const struct vm *vm, const struct disk_summary *ours)
{
	const struct vm_source *s = &vm->source;

	if (!vm_is_idle(vm) || s->asking != NULL)
		return false;
	if (s->waits_for_peer || !s->asked || strcmp(s->peer.node, env_peer(&vm->env)->name) != 0)
		return true;
	if (is_news(ours, &s->told))
		return true;
	if (has_link(vm) && ours->condition == DISKS_KNOWN)
		return false;
	return now_boot_ms() - s->asked_ms >= ASK_EVERY_MS;
}

void vm_source_looked(void *ctx)
{
	struct vm *vm = ctx;
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	char trouble[WIRE_TEXT_MAX];

	if (ours == NULL)
		return;
	set_fitness(vm, vm_source_trouble(vm, trouble, sizeof(trouble)));
	if (vm_older_looked(vm))
		return;
	if (vm->source.refreshed == NULL && react(vm, ours, trouble))
		return;
	if (wants_exchange(vm, ours))
		vm_source_ask(vm);
}

/* ---- boot ---- */

bool vm_source_accept(struct vm *vm, disks_done done)
{
	struct boot_facts f;

	if (vm->source.accepted || !vm_source_facts(vm, vm->source.attended, &f))
		return true;
	vm->source.accepted = true;
	disks_request(vm->env.disks, "accept", boot_peers_content(&f), done, vm);
	return false;
}

/* ---- remusctl source ---- */

static void answer_naming(struct vm *vm, const char *error)
{
	struct ipc_request *req = vm->source.naming;

	vm->source.naming = NULL;
	if (req != NULL && error != NULL)
		ipc_reply_error(req, "%s", error);
	else if (req != NULL)
		ipc_reply_ok(req, json_pack("{s:s}", "message",
					    "the other nodes' disks will be "
					    "overwritten by these"));
}

/* So that a status after the answer shows it. */
static void on_named_and_looked(void *ctx)
{
	answer_naming(ctx, NULL);
}

static void on_named(void *ctx, int rc, uint64_t number, const char *why)
{
	struct vm *vm = ctx;

	(void)number;
	if (rc < 0) {
		answer_naming(vm, why);
		return;
	}
	qb_log(LOG_WARNING, "%s: the disks of %s were named as the source", vm->env.cfg->name,
	       env_self(&vm->env)->name);
	disks_look(vm->env.disks, on_named_and_looked, vm);
}

/* Would a blank disk, other than one that the guest has left so, replace the peer's data? */
static bool blank_would_win(const struct boot_facts *f)
{
	const struct disk_summary *here = &f->here;

	if (f->peer != PEER_DISKS_HEARD)
		return disks_are_blank(here);
	return ((here->content == 0 ? UINT32_MAX : disks_unknown(here) & ~here->content) &
		f->there.content) != 0;
}

static const char *objection(const struct vm *vm, const struct boot_facts *f)
{
	bool heard = f->peer == PEER_DISKS_HEARD;

	if (vm_is_idle(vm) && (heard ? vm->source.peer.runs : has_link(vm)))
		return "the guest runs on the other node: shut it down first, or name that node";
	if (!vm_is_idle(vm) && vm->source.path_moved)
		return "the guest uses a disk that its path no longer leads to: put that back, or "
		       "move the guest to the other node, or shut it down";
	if (!vm_source_runs(vm) && blank_would_win(f))
		return "a disk here is blank, and would replace the other node's data: restore an "
		       "image to it, or make the other node's blank too";
	return NULL;
}

static void name(struct vm *vm, const char *error)
{
	struct boot_facts f;

	if (error == NULL && !vm_source_facts(vm, true, &f))
		error = "the disks here are not ready: see 'remusctl status'";
	if (error == NULL)
		error = objection(vm, &f);
	if (error != NULL)
		answer_naming(vm, error);
	else
		disks_request(vm->env.disks, "source",
			      f.peer == PEER_DISKS_HEARD ? f.there.changed_ms + 1 : 1, on_named,
			      vm);
}

static bool has_own_disks(const struct vm *vm, struct ipc_request *req)
{
	if (vm->env.disks == NULL)
		ipc_reply_error(req, "the guest writes to no disk");
	else if (vm->env.cfg->shared)
		ipc_reply_error(req, "its disks are shared: both nodes have the same ones");
	else if (vm->source.naming != NULL || vm->source.releasing != NULL ||
		 (vm_is_busy(vm) && !vm_is_activating(vm)))
		ipc_reply_error(req, VM_BUSY);
	else
		return true;
	return false;
}

void vm_source_name(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	(void)args;
	if (!has_own_disks(vm, req))
		return;
	vm->source.naming = req;
	vm->source.attended = true;
	vm_source_refresh(vm, name);
}

void vm_source_store_gone(struct vm *vm)
{
	if (vm->source.refreshed == NULL)
		answer_naming(vm, "the disk store has exited: try again");
}

/* ---- remusctl restore ---- */

static bool peer_may_be_newer(const struct vm *vm)
{
	struct boot_facts f;

	return vm_source_facts(vm, true, &f) && f.peer == PEER_DISKS_HEARD &&
	       disks_may_lack_writes(&f.here, &f.there);
}

void vm_source_release(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	if (!has_own_disks(vm, req))
		return;
	if (!vm_is_idle(vm) || (vm->kept != NULL && vm->kept->ran)) {
		ipc_reply_error(req, "the guest runs here: shut it down first");
	} else if (has_link(vm) ||
		   (vm_source_peer(vm) == PEER_DISKS_HEARD && vm->source.peer.runs)) {
		ipc_reply_error(req, "the guest runs on %s: shut it down first",
				env_peer(&vm->env)->name);
	} else if (json_is_true(json_object_get(args, "partial")) && peer_may_be_newer(vm)) {
		ipc_reply_error(req,
				"the other disks here may be older than %s's, and would replace "
				"them: restore it there, or restore all disks",
				env_peer(&vm->env)->name);
	} else if (vm->kept != NULL) {
		ipc_reply_error(req, LAST_COPY);
	} else {
		vm->source.releasing = req;
		if (vm_source_renew(vm, "its disks are being restored", NOTHING_KNOWN))
			return;
		vm->source.releasing = NULL;
		ipc_reply_error(req, LAST_COPY);
	}
}

void vm_source_free(struct vm *vm)
{
	disk_job_cancel(&vm->source.path_check);
	conn_close(vm->source.asking);
	conn_close(vm->source.asker);
	vm->source.asking = vm->source.asker = NULL;
}
