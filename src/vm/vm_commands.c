/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_commands.c - what remusctl may ask, one function a command (remusctl(8)).
 *
 * A command that changes the role is answered when the change is done; one such
 * command may be pending at a time.  `status` and `set` are always answered.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "standby_away.h"
#include "util.h"
#include "env_calls.h"
#include "vm_config_diff.h"
#include "vm_devices.h"
#include "vm_internal.h"
#include "vm_resize.h"
#include "vm_watch.h"
#include "vm_move.h"
#include "vm_outlook.h"
#include "vm_reload.h"
#include "vm_key.h"
#include "vm_protect.h"
#include "vm_witnesses.h"

static void cmd_status(struct vm *vm, struct ipc_request *req,
		       const json_t *args)
{
	(void)args;
	vm_status_reply(vm, req);
}

/* What remusd runs with: `remusctl apply` finds by it the file that describes the guest. */
static void cmd_config(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	char *values = vm_config_values(vm->env.cfg), *save = NULL;
	json_t *lines = json_array();

	(void)args;
	for (char *l = values == NULL ? NULL : strtok_r(values, "\n", &save); l != NULL;
	     l = strtok_r(NULL, "\n", &save))
		json_array_append_new(lines, json_string(l)); /* but for those not in UTF-8 */
	free(values);
	ipc_reply_ok(req, json_pack("{s:o}", "values", lines));
}

/* ---- changes of role ---- */

/* What to do when a command is not for the phase in which we are. */
static void phase_advice(const struct vm *vm, char *buf, size_t bytes)
{
	const char *name = vm->env.cfg->name;

	if (vm_is_backup(vm))
		snprintf(buf, bytes,
			 "run the command where the guest runs, or start it first (see 'remusctl "
			 "status %s' on %s)", name,
			 env_peer(&vm->env)->name);
	else if (vm_has_failed(vm))
		snprintf(buf, bytes, "if %s cannot take over, 'remusctl start %s' boots it again",
			 env_peer(&vm->env)->name, name);
	else
		snprintf(buf, bytes, "try again in a moment");
}

/* `what` is possible only in that role.  Returns `has_role`. */
static bool wants_role(struct vm *vm, struct ipc_request *req, bool has_role, const char *role,
		       const char *what)
{
	char advice[256];

	if (has_role)
		return true;
	phase_advice(vm, advice, sizeof(advice));
	ipc_reply_error(req, "%s is possible only as %s: %s is %s here%s%s: %s",
			what, role, vm->env.cfg->name, vm_phase_name(vm),
			vm->reason[0] == '\0' ? "" : ": ", vm->reason, advice);
	return false;
}

static bool wants_primary(struct vm *vm, struct ipc_request *req, const char *what)
{
	return wants_role(vm, req, vm_is_primary(vm), "primary", what);
}

/* The arbiter said no, with `why`; a refusal by the ticket has a way out, which
 * only somebody who knows of the other node can take. */
static void refused(struct vm *vm, int rc, const char *why,
		    enum arbiter_move move)
{
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	char line[1024];

	if (rc == -ETIMEDOUT && vm->env.aops->judges && vm->op.asks.word == WORD_ADMINISTRATOR)
		snprintf(line, sizeof(line),
			 "%s; --peer-is-dead needs a majority of the witnesses: start the missing "
			 "hosts, or, only if they are certainly off, use --accept-data-loss", why);
	else if (rc != -EPERM || vm->env.aops->judges)
		snprintf(line, sizeof(line), "%s", why);
	else if (move == ARBITER_ALONE)
		snprintf(line, sizeof(line),
			 "%s: %s may take over at any time; when it is certain that it will not "
			 "(it is switched off), run 'remusctl alone %s --peer-is-dead'", why, peer,
			 name);
	else if (move == ARBITER_COLD_BOOT)
		snprintf(line, sizeof(line),
			 "%s: %s may have the guest; when it is certain that it does not run "
			 "there, and will not, run 'remusctl start %s --peer-is-dead'%s",
			 why, peer, name,
			 vm->env.disks == NULL || vm->env.cfg->shared ||
			 vm_source_peer(vm) == PEER_DISKS_HEARD ? "" :
			 "; its disks cannot be compared with these now, and the guest would boot "
			 "without any newer data that they have");
	else
		snprintf(line, sizeof(line),
			 "%s: the guest kept running without this node, whose checkpoint is "
			 "outdated: start it on %s", why,
			 peer);
	vm_op_error(vm, line);
}

#define ROLE_CHANGED "the role changed meanwhile: see 'remusctl status'"

/* In these, OP_...: the command may have been answered before the arbiter
 * did, with the reason why it came to nothing; then it does come to nothing. */
static void on_boot_granted(void *ctx, int rc, const struct permit *permit,
			    const char *why)
{
	struct vm *vm = ctx;

	if (!vm_op_is(vm, OP_START))
		return;
	if (rc < 0)
		refused(vm, rc, why, ARBITER_COLD_BOOT);
	else if (!vm_is_idle(vm))
		vm_op_error(vm, ROLE_CHANGED);
	else
		vm_begin_boot(vm, permit);
}

static void cmd_start(struct vm *vm, struct ipc_request *req,
		      const json_t *args)
{
	struct arbiter_request r = vm_ticket_request(vm, ARBITER_COLD_BOOT, args);
	char err[512];
	if (vm_is_primary(vm)) {
		ipc_reply_ok(req, NULL); /* it runs: nothing to do */
		return;
	}
	/* PREPARING: a backup that cannot hold an epoch yet, as it is for a
	 * moment after remusd was started. */
	if (!wants_role(vm, req, vm_is_idle(vm), "backup", "start"))
		return;
	if (!r.peer_is_dead && vm->kept != NULL) {
		ipc_reply_error(req,
				"this node holds a guest that the previous remusd preserved: "
				"restart remusd to resume it; only if the guest runs nowhere else, "
				"--peer-is-dead discards it and boots again");
		return;
	}
	/* A committed epoch is worth more than a fresh boot. */
	if (!r.peer_is_dead && vm_is_backup(vm) &&
	    standby_may_activate(vm->standby, true, err, sizeof(err)) == 0) {
		ipc_reply_error(req,
				"this node holds epoch %llu of the running guest, which may be its last "
				"copy: see 'remusctl status' on both nodes; only if the guest runs "
				"nowhere, activate it, or add --peer-is-dead to discard it and boot again",
				(unsigned long long)standby_epoch(
					vm->standby));
		return;
	}
	if (!vm_op_begin(vm, req, OP_START))
		return;
	vm->op.risk = vm_override_risk(vm, &r);
	vm->source.attended = !flag(args, "unattended");
	vm_start(vm, &r, on_boot_granted);
}

static void on_activate_granted(void *ctx, int rc,
				const struct permit *permit, const char *why)
{
	struct vm *vm = ctx;

	if (!vm_op_is(vm, OP_ACTIVATE))
		return;
	if (rc < 0)
		refused(vm, rc, why, ARBITER_ACTIVATE);
	else if (!vm_is_backup(vm))
		vm_op_error(vm, ROLE_CHANGED);
	else
		vm_begin_activate(vm, permit, NULL);
}

void vm_activate_decided(struct vm *vm, int rc, const struct permit *permit,
			 const char *why)
{
	if (!vm_op_is(vm, OP_ACTIVATE))
		return;
	if (rc == 0 || rc == -EPERM || !vm_is_backup(vm))
		on_activate_granted(vm, rc, permit, why);
	else
		vm_op_ask(vm, on_activate_granted);
}

/* Where the arbiter judges, nobody has to vouch for the peer's end. */
static int may_activate(struct vm *vm, bool peer_is_dead, char *err, size_t err_bytes)
{
	const char *away = standby_away(vm->standby), *peer = env_peer(&vm->env)->name;
	bool vouched = peer_is_dead || vm->env.aops->judges;
	int rc = standby_may_activate(vm->standby, vouched, err, err_bytes);

	if (rc < 0 || vouched || away[0] == '\0')
		return rc;
	return set_err(err, err_bytes, -EPERM,
		       "this node has been away (%s), and %s may have run the guest alone meanwhile: "
		       "add --peer-is-dead only if it has not, and is certainly off or has handed over",
		       away, peer);
}

void vm_epoch_is_here(struct vm *vm)
{
	char err[512];
	int rc;

	if (!vm_op_is(vm, OP_EPOCH))
		return;
	vm->op.kind = OP_ACTIVATE;
	rc = may_activate(vm, vm->op.asks.peer_is_dead, err, sizeof(err));
	if (rc < 0)
		vm_op_error(vm, err);
	else
		vm_op_ask(vm, on_activate_granted);
}

static void cmd_activate(struct vm *vm, struct ipc_request *req,
			 const json_t *args)
{
	struct arbiter_request r = vm_ticket_request(vm, ARBITER_ACTIVATE, args);
	char err[512];
	int rc;

	if (vm_is_primary(vm)) {
		ipc_reply_ok(req, NULL);
		return;
	}
	/* One that was kept is on its way, and may be the last copy. */
	if (vm_is_preparing(vm) && vm->kept != NULL && !vm->kept->ran) {
		if (vm_op_begin(vm, req, OP_EPOCH))
			vm->op.asks = r;
		return;
	}
	/* Else PREPARING holds no epoch: it gets the answer that says so. */
	if (!wants_role(vm, req, vm_is_preparing(vm) || vm_is_backup(vm), "backup", "activate"))
		return;
	rc = may_activate(vm, r.peer_is_dead, err, sizeof(err));
	if (rc < 0) {
		ipc_reply_error(req, "%s%s", err, rc == -ENODATA ?
				": if no other node has the guest, 'remusctl start' boots it again" : "");
		return;
	}
	if (!vm_op_begin(vm, req, OP_ACTIVATE))
		return;
	vm->op.asks = r;
	vm->op.risk = vm_override_risk(vm, &r);
	if (vm->takeover != TAKEOVER_ASKS) /* else vm_activate_decided() comes */
		vm_op_ask(vm, on_activate_granted);
}

static void on_alone_granted(void *ctx, int rc, const struct permit *permit,
			     const char *why)
{
	struct vm *vm = ctx;

	if (rc == 0 && vm_is_primary(vm))
		primary_alone(vm->primary, permit);
	if (!vm_op_is(vm, OP_ALONE))
		return;
	if (rc < 0)
		refused(vm, rc, why, ARBITER_ALONE);
	else if (!vm_is_primary(vm) && !vm_last_busy(vm))
		vm_op_error(vm, ROLE_CHANGED);
	else
		vm_op_ok(vm, NULL);
}

static void cmd_alone(struct vm *vm, struct ipc_request *req,
		      const json_t *args)
{
	struct arbiter_request r = vm_ticket_request(vm, ARBITER_ALONE, args);

	if (!vm_last_holds(vm) && !wants_primary(vm, req, "alone"))
		return;
	if (primary_link_up(vm->primary) && !vm_awaits_witnesses(vm)) {
		ipc_reply_error(req,
				"the backup %s is connected: to run without it, first run "
				"'remusctl stop %s' there",
				env_peer(&vm->env)->name, vm->env.cfg->name);
		return;
	}
	if (!vm_op_begin(vm, req, OP_ALONE))
		return;
	vm->op.asks = r;
	vm->op.risk = vm_override_risk(vm, &r);
	vm_op_ask(vm, on_alone_granted);
}

/* In another phase the guest is ending anyway, and its end answers the command. */
static void hand_over(struct vm *vm, bool force)
{
	char err[1024];

	if (vm_is_primary(vm) && primary_handover(vm->primary, force, err, sizeof(err)) < 0)
		vm_op_error(vm, err);
}

static void hand_over_if_fit(struct vm *vm)
{
	hand_over(vm, false);
}

static void hand_over_anyway(struct vm *vm)
{
	hand_over(vm, true);
}

/* The guest has just powered off: the command waits for its last writes. */
static bool joins_end(struct vm *vm, struct ipc_request *req)
{
	if (!vm_last_busy(vm) || !vm_is_ending(vm) || vm->last.writes == LAST_WRITES_HELD)
		return false;
	if (vm_op_begin(vm, req, OP_DEMOTE))
		vm->end_wanted = true;
	return true;
}

static void cmd_demote(struct vm *vm, struct ipc_request *req,
		       const json_t *args)
{
	if (vm_is_backup(vm)) {
		ipc_reply_ok(req, NULL);
		return;
	}
	if (vm_has_failed(vm)) { /* nothing runs: be a backup again */
		if (vm_op_begin(vm, req, OP_DEMOTE))
			vm_step_down(vm, "demoted", ORDERED_END);
		return;
	}
	if (joins_end(vm, req) || !wants_primary(vm, req, "demote") ||
	    !vm_op_begin(vm, req, OP_DEMOTE))
		return;
	if (flag(args, "end"))
		vm_end_guest(vm);
	else
		vm_unmap_before_handover(vm, flag(args, "force") ? hand_over_anyway :
								   hand_over_if_fit);
}

static void on_ended(void *ctx, int rc, const struct permit *permit,
		     const char *why)
{
	(void)permit;
	(void)rc; /* protected: the backup may still take over; as it should */
	(void)why;
	vm_stop(ctx);
}

/* For remove and export, whose stop is no order to end a copy.  They have seen the status, but the
 * role may have changed since. */
static bool is_empty(const struct vm *vm)
{
	struct discard_permit permit = vm_permit(vm, COPY_CHECKPOINT, NOTHING_KNOWN);

	return vm_is_idle(vm) && discard_allowed(&permit, COPY_CHECKPOINT);
}

static void cmd_stop(struct vm *vm, struct ipc_request *req,
		     const json_t *args)
{
	struct arbiter_request r = { .move = ARBITER_ENDED };

	if (flag(args, "if_empty") && !is_empty(vm)) {
		ipc_reply_error(req, "this node has the guest or a checkpoint of it: see 'remusctl "
				"status %s'", vm->env.cfg->name);
		return;
	}
	if (flag(args, "if_backup") && vm_may_hold_ticket(vm)) {
		ipc_reply_error(req, "this node is taking the guest over: see 'remusctl status %s'",
				vm->env.cfg->name);
		return;
	}
	if (vm_last_holds(vm) && !flag(args, "end")) {
		ipc_reply_error(req,
				"that would discard the guest's last writes: see 'remusctl status "
				"%s'; 'remusctl stop %s --end' discards them",
				vm->env.cfg->name, vm->env.cfg->name);
		return;
	}
	if (!vm_op_begin(vm, req, OP_STOP))
		return;
	vm->last.ordered = vm_is_primary(vm) && flag(args, "end");
	if (!vm_is_primary(vm) || vm->env.disks != NULL || /* see ended() */
	    arbiter_ask(&vm->env, &r, on_ended, vm) < 0)
		vm_stop(vm);
}

static void cmd_keep(struct vm *vm, struct ipc_request *req,
		     const json_t *args)
{
	if (!vm_op_begin(vm, req, OP_STOP))
		return;
	vm->op.forced = flag(args, "force");
	vm_keep(vm);
}

static void cmd_shutdown(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	(void)args;
	if (!joins_end(vm, req) && wants_primary(vm, req, "shutdown") &&
	    vm_op_begin(vm, req, OP_DEMOTE))
		vm_shut_down(vm);
}

void vm_on_reset(void *ctx, int rc, const char *why)
{
	struct vm *vm = ctx;
	struct ipc_request *req = vm->reset;

	if (req == NULL)
		return;
	vm->reset = NULL;
	if (rc == 0) {
		ipc_reply_ok(req, NULL);
		return;
	}
	qb_log(LOG_WARNING, "%s: cannot reset the guest: %s", vm->env.cfg->name, why);
	ipc_reply_error(req, "cannot reset the guest: %s", why);
}

static void cmd_reset(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	int rc;

	(void)args;
	if (!wants_primary(vm, req, "reset"))
		return;
	if (vm->reset != NULL) {
		ipc_reply_error(req, "an earlier reset is still under way: see 'remusctl status'");
		return;
	}
	vm->reset = req;
	rc = driver_reset(&vm->env);
	if (rc == -EOPNOTSUPP)
		vm_on_reset(vm, rc,
			    "with on_reboot = \"destroy\" in xl.cfg that would end the VM: use "
			    "'remusctl shutdown', then 'remusctl start'");
	else if (rc < 0)
		vm_on_reset(vm, rc, "it cannot be reached just now: try again");
}

static void cmd_wake(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const struct env *env = &vm->env;

	(void)args;
	if (!wants_primary(vm, req, "wake"))
		return;
	if (!env->dops->sleeps(env->driver) || env->dops->wake(env->driver) == 0)
		ipc_reply_ok(req, NULL);
	else
		ipc_reply_error(req, "the guest cannot be reached just now: try again");
}

/* Both nodes have to be well: a move is a wish, not a rescue. */
static bool may_move(const struct vm *vm, struct ipc_request *req, bool by_agent)
{
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	const char *to = vm_is_primary(vm) ? peer : env_self(&vm->env)->name;
	struct vm_status st = { 0 };
	char resource[128];

	if (!by_agent && *vm_cluster_resource(vm, resource, sizeof(resource)) != '\0') {
		ipc_reply_error(req,
				"Pacemaker manages this VM: move it with 'pcs resource move "
				"%s-clone %s --promoted'", resource, to);
		return false;
	}
	if (vm_is_primary(vm))
		primary_view(vm->primary, &st);
	else
		standby_status(vm->standby, &st);
	if (st.link_up && unfit_for_switchover(st.unfit_kind))
		ipc_reply_error(req, "not protected, so not moved: %s", st.unfit);
	else if (vm_is_primary(vm) && primary_confirmed_ms(vm->primary) == 0)
		ipc_reply_error(req,
				"not protected, and a switchover would lose the guest: run "
				"'remusctl protect %s --wait' first", name);
	else if (!st.link_up && st.state != STATE_STANDBY)
		ipc_reply_error(req, "no guest is here, and %s is not connected: see 'remusctl status "
				"%s' there", peer, name);
	else if (!st.link_up)
		ipc_reply_error(req,
				"%s is not connected: it may still run the guest; only if it does "
				"not, and has not run it alone, use 'remusctl activate %s'; add "
				"--peer-is-dead if %s is off", peer, name, peer);
	else if (vm_is_backup(vm) && st.state != STATE_STANDBY)
		ipc_reply_error(req,
				"%s has no complete replica of the guest yet%s%s: see 'remusctl "
				"status %s'",
				to, st.reason != NULL && *st.reason != '\0' ? ": " : "",
				st.reason == NULL ? "" : st.reason, name);
	else
		return true;
	return false;
}

static void cmd_move(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	if (!vm_is_backup(vm) && !wants_primary(vm, req, "move"))
		return;
	if (vm_is_busy(vm))
		ipc_reply_error(req, VM_BUSY);
	else if (may_move(vm, req, flag(args, "by_agent")))
		vm_move(vm, req);
}

static void cmd_console(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	(void)args;
	vm_console(vm, req);
}

static void cmd_protect(struct vm *vm, struct ipc_request *req,
			const json_t *args)
{
	if (wants_primary(vm, req, "protect"))
		vm_protect(vm, req, flag(args, "on"));
}

static void cmd_protect_off(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	(void)args;
	if (wants_primary(vm, req, "protect"))
		vm_protect_off(vm, req);
}

/* ---- the rest ---- */

static void on_checkpoint(void *ctx, int rc, uint64_t epoch)
{
	struct ipc_request *req = ctx;

	if (rc < 0)
		ipc_reply_error(req, "epoch %llu was not acknowledged: %s",
				(unsigned long long)epoch, strerror(-rc));
	else
		ipc_reply_ok(req, json_pack("{s:I}", "epoch",
					    (json_int_t)epoch));
}

static void cmd_checkpoint(struct vm *vm, struct ipc_request *req,
			   const json_t *args)
{
	int rc;

	(void)args;
	if (!wants_primary(vm, req, "checkpoint"))
		return;
	rc = primary_checkpoint(vm->primary, on_checkpoint, req);
	if (rc == -EBUSY)
		ipc_reply_error(req, "another checkpoint is under way: try "
				     "again");
	else if (rc < 0)
		ipc_reply_error(req, "no backup is connected: 'remusctl "
				     "protect %s' connects it",
				vm->env.cfg->name);
}

static void cmd_recoveries(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	(void)args;
	ipc_reply_ok(req, recoveries_to_json(&vm->recoveries, IPC_REPLY_MAX / 2));
}

void vm_command(void *ctx, struct ipc_request *req, const char *cmd,
		const json_t *args)
{
	static const struct {
		const char *name;
		void (*run)(struct vm *vm, struct ipc_request *req,
			    const json_t *args);
	} commands[] = {
		{ "status", cmd_status },     { "start", cmd_start },
		{ "stop", cmd_stop },	      { "protect", cmd_protect },
		{ "keep", cmd_keep },	      { "console", cmd_console },
		{ "move", cmd_move },	      { "shutdown", cmd_shutdown },
		{ "plug", vm_plug },	      { "unplug", vm_unplug },
		{ "reset", cmd_reset },	      { "reload", vm_reload },
		{ "protect-off", cmd_protect_off },
		{ "rekey", vm_rekey },	      { "wake", cmd_wake },
		{ "freeze", vm_guest_agent_freeze }, { "thaw", vm_guest_agent_thaw },
		{ "activate", cmd_activate }, { "demote", cmd_demote },
		{ "alone", cmd_alone },	      { "checkpoint", cmd_checkpoint },
		{ "set", vm_set },	      { "history", vm_history_reply },
		{ "recoveries", cmd_recoveries }, { "cpu-models", vm_models_ask },
		{ "config", cmd_config },     { "witnesses", vm_witnesses },
		{ "resize", vm_resize }, { "disks", vm_stored_command },
		{ "source", vm_source_name }, { "release", vm_source_release },
		{ "older", vm_older_command },
	};

	for (size_t i = 0; i < ARRAY_LEN(commands); i++)
		if (strcmp(cmd, commands[i].name) == 0) {
			commands[i].run(ctx, req, args);
			return;
		}
	ipc_reply_unknown(req, cmd);
}
