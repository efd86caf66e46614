/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_outlook.c - see vm_outlook.h. */
#include "vm_outlook.h"

#include <stdio.h>
#include <string.h>

#include "boot_choice.h"
#include "env_calls.h"
#include "ticket_register.h"
#include "util.h"
#include "vm_internal.h"

/* ---- requests ---- */

/* An agent of version 0.3.0 says peer_is_dead and nothing else. */
static enum arbiter_word word_of(const json_t *args)
{
	if (flag(args, "attended") && flag(args, "accept_data_loss"))
		return WORD_ACCEPTS_LOSS;
	if (flag(args, "attended") && flag(args, "peer_is_dead"))
		return WORD_ADMINISTRATOR;
	return flag(args, "fenced") ? WORD_FENCED : WORD_NONE;
}

struct arbiter_request vm_ticket_request(const struct vm *vm, enum arbiter_move move,
					 const json_t *args)
{
	json_int_t above = json_integer_value(json_object_get(args, "generation_above"));
	enum arbiter_word word = word_of(args);

	struct ticket latest;
	struct arbiter_request r = {
		.move = move,
		.peer_is_dead = word != WORD_NONE || flag(args, "peer_is_dead"),
		.told.generation = above > 0 ? (uint64_t)above : 0,
		.word = word,
		.accepts_loss = flag(args, "accept_data_loss"),
		.needs_newest = vm->env.disks != NULL && word < WORD_ADMINISTRATOR &&
				!flag(args, "accept_data_loss"),
	};

	/* A guest that has lost the ticket goes on in a new generation. */
	if (move == ARBITER_ALONE && word == WORD_ACCEPTS_LOSS &&
	    vm->env.aops->outlook(vm->env.arbiter, &r, &latest) == OUTLOOK_REFUSED)
		r.move = ARBITER_COLD_BOOT;
	return r;
}

/* ---- the outlook ---- */

struct outlook {
	enum arbiter_move move;
	enum arbiter_outlook verdict;
	struct ticket latest;
	bool stale; /* the checkpoint here, so the move is a boot */
};

static struct outlook outlook_of(const struct vm *vm, enum arbiter_move move)
{
	struct arbiter_request r = vm_ticket_request(vm, move, NULL);
	struct outlook o = { .move = move };

	r.outdoes_peer = move == ARBITER_COLD_BOOT &&
			 strcmp(vm_source_boot(vm), boot_choice_to_str(BOOT_ONLY_HERE)) == 0;
	o.verdict = vm->env.aops->outlook(vm->env.arbiter, &r, &o.latest);
	return o;
}

/* Also at the end of a sync, until the witnesses have moved the ticket to `protected`. */
static bool output_waits(const struct vm *vm)
{
	return !primary_serves(vm->primary) ||
	       (!primary_is_alone(vm->primary) && arbiter_ticket(&vm->env)->state == TICKET_ALONE);
}

/* For the move by which this node could serve.  False: it needs none. */
static bool look(const struct vm *vm, struct outlook *o)
{
	struct vm_status st = { 0 };

	if (!vm->env.aops->judges)
		return false;
	if (vm_is_primary(vm) && vm->primary != NULL && output_waits(vm)) {
		*o = outlook_of(vm, ARBITER_ALONE);
		return o->verdict != OUTLOOK_GRANTED;
	}
	if ((!vm_is_backup(vm) && !vm_is_preparing(vm)) || vm->standby == NULL || vm->kept != NULL)
		return false;
	standby_status(vm->standby, &st);
	if (st.link_up)
		return false;
	*o = outlook_of(vm, ARBITER_ACTIVATE);
	if (st.state != STATE_STANDBY || o->verdict == OUTLOOK_REFUSED) {
		*o = outlook_of(vm, ARBITER_COLD_BOOT);
		o->stale = st.state == STATE_STANDBY;
	}
	return true;
}

bool vm_ticket_leads(const struct vm *vm)
{
	return vm->env.aops->judges && vm->env.cfg->takeover_clients;
}

/* "no" is what cold_boot=always overrules.  A copy in memory may still be the newest. */
static const char *verdict_name(const struct outlook *o)
{
	static const char *const names[] = {
		[OUTLOOK_GRANTED] = "yes",     [OUTLOOK_IF_FENCED] = "if-fenced",
		[OUTLOOK_UNKNOWN] = "unknown", [OUTLOOK_REFUSED] = "no",
		[OUTLOOK_LOST] = "unknown",
	};

	return o->verdict == OUTLOOK_LOST && o->move == ARBITER_COLD_BOOT ? "no" :
									    names[o->verdict];
}

const char *vm_ticket_allows(const struct vm *vm)
{
	struct outlook o;

	return look(vm, &o) ? verdict_name(&o) : "";
}

bool vm_awaits_witnesses(const struct vm *vm)
{
	struct outlook o;

	return vm_is_primary(vm) && look(vm, &o);
}

bool vm_may_hold_ticket(const struct vm *vm)
{
	return vm_is_primary(vm) || vm_is_starting(vm) || vm->takeover == TAKEOVER_ASKS ||
	       (vm_is_backup(vm) && standby_handed_over(vm->standby));
}

/* A backup whose disks differ, or have a bad place, is the last resort, as its promotion score is.
 * A primary that lives takes the ticket within this time, and the guest keeps its data.  Otherwise
 * the guest is resumed here, with a warning, and the other node's data are kept (verify_state.h). */
constexpr uint64_t LAST_RESORT_MS = 10'000;

static bool leaves_primary_time(const struct vm *vm)
{
	return vm->env.fitness.line[FITNESS_VERIFY][0] != '\0' &&
	       now_boot_ms() - standby_parted_ms(vm->standby) < LAST_RESORT_MS;
}

const char *vm_takeover_obstacle(const struct vm *vm)
{
	static const enum fitness_check checks[] = { FITNESS_ACTIVATION, FITNESS_HARDWARE,
						     FITNESS_DISKS };

	/* Then there is no primary to spare. */
	if (standby_handed_over(vm->standby) ||
	    strcmp(outlook_of(vm, ARBITER_ACTIVATE).latest.holder, env_self(&vm->env)->name) == 0)
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(checks); i++)
		if (vm->env.fitness.line[checks[i]][0] != '\0')
			return vm->env.fitness.line[checks[i]];
	if (leaves_primary_time(vm))
		return "the disks here may be wrong, so the primary gets 10 s to go on alone";
	if (vm_proof_waits_for(vm)[0] != '\0')
		return "this node's storage has yet to complete a synced write";
	return vm_network_is_cut(vm) ? "clients cannot reach this node" : NULL;
}

#define RAN_ELSEWHERE "another node ran the VM last: the guest lacks what it wrote there"
#define MAY_RUN_TWICE "; if it still runs there, two guests may run now (split brain)"

const char *vm_override_risk(const struct vm *vm, const struct arbiter_request *r)
{
	enum arbiter_outlook verdict = OUTLOOK_GRANTED;

	if (vm->env.aops->judges && r->word >= WORD_ADMINISTRATOR)
		verdict = outlook_of(vm, r->move).verdict;
	if (verdict == OUTLOOK_GRANTED)
		return NULL;
	if (verdict == OUTLOOK_LOST)
		return "the witnesses had lost the ticket: if another node has run the guest later "
		       "than this one, those writes are lost" MAY_RUN_TWICE;
	/* Only a majority grants this request, and it ends the other node's lease first. */
	if (r->word == WORD_ADMINISTRATOR)
		return verdict == OUTLOOK_REFUSED ? RAN_ELSEWHERE : NULL;
	if (verdict == OUTLOOK_REFUSED)
		return RAN_ELSEWHERE MAY_RUN_TWICE;
	return "no majority of the witnesses has agreed: if another node has run the guest meanwhile, "
	       "those writes are lost" MAY_RUN_TWICE;
}

/* ---- the status ---- */

/* A new string; NULL: there is nothing to decide. */
static json_t *advice(const struct vm *vm, const struct outlook *o)
{
	static const char *const commands[] = { [ARBITER_COLD_BOOT] = "start",
						[ARBITER_ALONE] = "alone",
						[ARBITER_ACTIVATE] = "activate" };
	const char *name = vm->env.cfg->name, *holder = ticket_last_holder(&o->latest);

	if (o->latest.generation == 0)
		return NULL;
	if (o->move == ARBITER_COLD_BOOT &&
	    strcmp(vm_source_boot(vm), boot_choice_to_str(BOOT_NEVER)) == 0)
		return NULL; /* disks_boot_why has the next step */
	if (o->move == ARBITER_COLD_BOOT && o->verdict == OUTLOOK_REFUSED &&
	    strcmp(vm_source_boot(vm), boot_choice_to_str(BOOT_WAIT)) == 0)
		return NULL; /* these disks may be broken, and the guest well */
	if (o->verdict == OUTLOOK_LOST)
		return json_sprintf(
			"the witnesses have lost the ticket, so %s may have newer disks; on the node "
			"with the highest generation (%llu here), 'remusctl %s %s --accept-data-loss' "
			"serves, and loses what any other has written later",
			strcmp(holder, env_self(&vm->env)->name) == 0 ? "another node" : holder,
			(unsigned long long)arbiter_ticket(&vm->env)->generation, commands[o->move],
			name);
	if (o->verdict == OUTLOOK_REFUSED && arbiter_ticket(&vm->env)->generation == 0 &&
	    strcmp(holder, env_self(&vm->env)->name) == 0)
		return json_sprintf(
			"this node ran the VM last, but has lost its state; on the node with the "
			"newest disks that are left, 'remusctl %s %s --accept-data-loss' serves, and "
			"loses what those lack",
			commands[o->move], name);
	if (o->verdict == OUTLOOK_REFUSED)
		return json_sprintf(
			"waits for %s, which ran the VM last; only if it is lost for good, "
			"'remusctl %s %s --accept-data-loss' serves here, and loses the latest writes",
			holder, commands[o->move], name);
	if (o->verdict != OUTLOOK_GRANTED)
		return json_sprintf(
			"waits for a majority of the witnesses; only if the absent nodes are off, "
			"'remusctl %s %s --accept-data-loss' serves here, and loses what they may have written",
			commands[o->move], name);
	return json_sprintf(
		"if no other node has the guest, 'remusctl %s %s --peer-is-dead' runs it here",
		commands[o->move], name);
}

/* Without memory the members are missing. */
void vm_outlook_add_status(const struct vm *vm, json_t *status)
{
	const char *reason = json_string_value(json_object_get(status, "reason"));
	struct outlook o = { 0 };
	bool needs_move = look(vm, &o);
	json_t *next = needs_move ? advice(vm, &o) : NULL;

	json_object_set_new(status, "ticket_leads", json_boolean(vm_ticket_leads(vm)));
	json_object_set_new(status, "ticket_allows",
			    json_string(needs_move ? verdict_name(&o) : ""));
	json_object_set_new(status, "storage_proof", json_string(vm_proof_word(vm)));
	json_object_set_new(status, "checkpoint_stale", json_boolean(o.stale));
	json_object_set_new(status, "ticket_holder", json_string(o.latest.holder));
	if (next != NULL && reason != NULL && reason[0] != '\0')
		json_object_set_new(status, "reason",
				    json_sprintf("%s; %s", reason, json_string_value(next)));
	else if (next != NULL)
		json_object_set(status, "reason", next);
	json_decref(next);
}
