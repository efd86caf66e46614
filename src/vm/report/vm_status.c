/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_status.c - what a machine's state is to who asks, and to an observer. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "crash.h"
#include "env_calls.h"
#include "read_file.h"
#include "sandbox.h"
#include "standby_away.h"
#include "thread_pool.h"
#include "util.h"
#include "vm_devices.h"
#include "vm_internal.h"
#include "vm_outlook.h"
#include "vm_watch.h"

static uint64_t rss_bytes(void)
{
	unsigned long long total, resident = 0;
	char text[128];

	read_file_start(text, sizeof(text), "/proc/self/statm");
	if (sscanf(text, "%llu %llu", &total, &resident) != 2)
		return 0;
	return resident * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* A majority of the witnesses is lost to a primary when it has not answered for
 * so long; to a backup sooner, so that of two whom the same fault cuts off the
 * primary knows of the backup's before it looks for a better place. */
#define LOST_MS 5000
#define LOST_BACKUP_MS 2000

static enum vm_role role_of(const struct vm *vm)
{
	return vm->primary != NULL || vm_is_starting(vm) ? ROLE_PRIMARY : ROLE_BACKUP;
}

static const char *witnesses_of(const struct vm *vm)
{
	const struct env *env = &vm->env;

	if (!env->aops->leases)
		return "none";
	return env->aops->silent_ms(env->arbiter) >=
			       (role_of(vm) == ROLE_PRIMARY ? LOST_MS
							    : LOST_BACKUP_MS)
		       ? "lost"
		       : "reached";
}

static void fill_common(struct vm *vm, struct vm_status *st, char *ticket,
			size_t ticket_bytes)
{
	const struct env *env = &vm->env;
	const struct ticket *t = arbiter_ticket(env);

	memset(st, 0, sizeof(*st));
	st->vm = env->cfg->name;
	st->node = env_self(env)->name;
	st->reason = vm->reason;
	st->generation = t->generation;
	st->ticket = ticket_to_str(t, ticket, ticket_bytes);
	st->witnesses = witnesses_of(vm);
	st->interval_ms = env->cfg->interval_ms;
	st->interval_auto = env->cfg->interval_auto;
	env->gops->stats(env->gate, &st->gate);
	st->gate_name = env->gops->name;
	st->gate_state = env->gops->state(env->gate);
	st->peer = env_peer(env)->name;
	st->peer_address = env_peer(env)->address;
	st->memory_bytes = env->cfg->memory_bytes;
	st->rss_bytes = rss_bytes();
	st->recovery = vm->recoveries.state[0] == '\0' ? NULL : vm->recoveries.state;
	st->recoveries = vm->recoveries.count;
	st->driver = env->dops->name;
	st->tracker = env->dops->tracker_name(env->driver);
	st->tracker_reason = env->dops->tracker_reason(env->driver);
	env->dops->pause_by(env->driver, &st->pauses);
	env->dops->clock(env->driver, &st->clock);
	st->compression = env->cfg->compression;
	st->codec = st->compression;
	st->encode_threads = thread_pool_size(env->cfg->encode_threads);
}

/* `side` adds what a primary knows. */
static void fill_role(struct vm *vm, struct vm_status *st,
		      void (*side)(const struct primary *p,
				   struct vm_status *out))
{
	st->role = role_of(vm);
	if (vm->primary != NULL) {
		st->state = vm->took_over ? STATE_ACTIVE : STATE_ALONE;
		side(vm->primary, st);
		/* Not a check of fitness.h: the backup's checkpoint is good, and may take over. */
		if (st->state == STATE_PROTECTED && primary_has_stalled(vm->primary)) {
			st->state = STATE_SYNCING;
			st->reason = "checkpoints have stopped: the guest cannot be paused or resumed";
		}
	} else if (vm->standby != NULL) {
		standby_status(vm->standby, st);
	}
	if (vm_has_failed(vm))
		st->state = STATE_FAILED;
	if (vm->reason[0] != '\0')
		st->reason = vm->reason;
}

static const char *why_unreachable(const struct vm *vm)
{
	return vm_is_primary(vm) && vm->network.cut ? vm->env.fitness.line[FITNESS_NETWORK] : "";
}

void vm_look(void *ctx, char *line, size_t bytes)
{
	struct vm *vm = ctx;
	const struct ticket *t = arbiter_ticket(&vm->env);
	struct vm_status st = { 0 };
	char ticket[TICKET_STR_MAX];

	fill_role(vm, &st, primary_view);
	snprintf(line, bytes, "%s %s, link %s, generation %llu %s, "
		 "witnesses %s%s%s%s, %s%s%s%s",
		 vm_role_to_str(st.role), vm_state_to_str(st.state),
		 st.link_up ? "up" : "down", (unsigned long long)t->generation,
		 ticket_to_str(t, ticket, sizeof(ticket)), witnesses_of(vm),
		 status_is_unfit(&st) ? ", unfit" : "", st.protection_off ? ", protection off" : "",
		 vm->network.wants_move ? ", wants a move" : *why_unreachable(vm) != '\0' ? ", cut off" : "",
		 st.link_up || st.state == STATE_STANDBY ? "" : vm_source_boot(vm),
		 vm_ticket_leads(vm) ? ", the ticket leads " : "", vm_ticket_allows(vm),
		 vm_proof_verdict(vm) == VERDICT_LACKING ? ", cannot write" : "");
}

void vm_status_now(struct vm *vm, struct vm_status *st, char ticket[TICKET_STR_MAX])
{
	fill_common(vm, st, ticket, TICKET_STR_MAX);
	st->verify = vm_check_verify(vm);
	fill_role(vm, st, primary_status);
	if (vm->unprotected_ns != 0 && st->role == ROLE_PRIMARY && st->state != STATE_PROTECTED)
		st->unprotected_ms = (now_mono_ns() - vm->unprotected_ns) / 1000000u + 1;
	vm_disks_tell(vm, st); /* last: why they fail is the reason for the rest */
	vm_source_tell(vm, st);
}

void vm_status_glance(struct vm *vm, struct vm_status *st)
{
	memset(st, 0, sizeof(*st));
	st->reason = vm->reason;
	st->peer = env_peer(&vm->env)->name;
	st->generation = arbiter_ticket(&vm->env)->generation;
	fill_role(vm, st, primary_view);
}

/* What activate and demote would say.  Without memory the members are missing. */
static void add_role_changes(struct vm *vm, json_t *status)
{
	bool backup = vm_is_backup(vm);
	const char *obstacle = vm->primary != NULL ? primary_handover_obstacle(vm->primary) : "";

	json_object_set_new(status, "away", json_string(backup ? standby_away(vm->standby) : ""));
	json_object_set_new(status, "handed_over",
			    json_boolean(backup && standby_handed_over(vm->standby)));
	json_object_set_new(status, "guest_starts", json_boolean(vm_is_starting(vm)));
	json_object_set_new(status, "untried",
			    json_boolean(backup && standby_is_untried(vm->standby)));
	json_object_set_new(status, "demote_obstacle", json_string(obstacle));
	json_object_set_new(status, "unreachable", json_string(why_unreachable(vm)));
	json_object_set_new(status, "wants_move",
			    json_boolean(vm_is_primary(vm) && vm->network.wants_move));
	json_object_set_new(status, "peer_resumes",
			    json_boolean(vm_is_primary(vm) &&
					 primary_may_hand_over(vm->primary)));
	json_object_set_new(status, "resumed_by",
			    json_string(role_of(vm) == ROLE_PRIMARY && vm->resumed_by != NULL ?
						vm->resumed_by : ""));
}

/* Only a QEMU that runs the guest listens. */
static void add_display(const struct vm *vm, json_t *status)
{
	const char *at = vm_is_primary(vm) ? vm->env.cfg->display : NULL;
	const char *colon = at != NULL ? strrchr(at, ':') : NULL;
	char text[96] = "";

	if (colon != NULL)
		snprintf(text, sizeof(text), "%.*s:%ld", (int)(colon - at), at,
			 VM_VNC_PORT + strtol(colon + 1, NULL, 10));
	json_object_set_new(status, "vnc", json_string(text));
}

/* The output does not wait for the witnesses or the cluster yet. */
static void tell_proof(const struct vm *vm, struct vm_status *st)
{
	if (st->output_held_ms == 0)
		return;
	if (st->link_up || vm_proof_shuns_backup(vm))
		snprintf(st->output_held, sizeof(st->output_held),
			 "this node leaves the guest to %s, which may take over; output is released "
			 "after %s",
			 env_peer(&vm->env)->name, vm_proof_waits_for(vm));
	else
		snprintf(st->output_held, sizeof(st->output_held),
			 "the backup %s is lost, and may take over; output is released when it is "
			 "back, or after %s",
			 env_peer(&vm->env)->name, vm_proof_waits_for(vm));
}

void vm_status_reply(struct vm *vm, struct ipc_request *req)
{
	bool awaits_proof = vm_proof_waits_for(vm)[0] != '\0';
	const char *waits_for = awaits_proof ? vm_proof_waits_for(vm) : vm_waits_for(vm);
	char ticket[TICKET_STR_MAX], reason[512];
	struct vm_status st;
	json_t *status;

	vm_status_now(vm, &st, ticket);
	snprintf(reason, sizeof(reason), "waits for %s", waits_for);
	replace_unprintable(reason, strlen(reason));
	if (awaits_proof)
		tell_proof(vm, &st);
	if (vm_proof_verdict(vm) == VERDICT_LACKING ||
	    (waits_for[0] != '\0' && (st.reason == NULL || st.reason[0] == '\0')))
		st.reason = reason;
	status = status_to_json(&st);
	json_object_set_new(status, "waits_for", json_string(reason + strlen("waits for ")));
	vm_source_add_status(vm, &st, status);
	vm_last_add_status(vm, status);
	add_role_changes(vm, status);
	add_display(vm, status);
	vm_outlook_add_status(vm, status);
	json_object_set_new(status, "guest_sleeps", json_boolean(vm->env.dops->sleeps(vm->env.driver)));
	json_object_set_new(status, "unrestored",
			    json_string(vm->env.dops->unrestored(vm->env.driver)));
	json_object_set_new(status, "checks", fitness_to_json(&vm->env, st.role));
	json_object_set_new(status, "crashes", json_integer(vm->crashes));
	json_object_set_new(status, "keeper_error", json_string(crash_watch_problem()));
	vm_drift_add_status(vm, status);
	vm_guest_agent_add_status(vm, status);
	vm_devices_add_status(vm, status);
	sandbox_add_status(status);
	ipc_reply_ok(req, status);
	if (vm->on_change != NULL)
		on_change_asked(vm->on_change);
}
