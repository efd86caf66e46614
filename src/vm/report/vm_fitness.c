/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_fitness.c - the periodic part of fitness.h. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "env_calls.h"
#include "vm_cluster.h"
#include "vm_internal.h"
#include "vm_key.h"
#include "vm_settings.h"

/* For a verdict that rests on the word of another host, which lags behind a change. */
#define DOUBTS_MAX 3
/* remusd's own part of a takeover, and 16 bytes of page tables for each page that the guest touches:
 * QEMU's and KVM's. */
#define RESERVE_BYTES(guest_bytes) ((UINT64_C(2) << 20) + (guest_bytes) / 256)

static void set_if_lasting(struct vm *vm, enum fitness_check check, const char *why,
			   uint64_t age_ms)
{
	vm->doubts[check] = why[0] == '\0' ? 0 : vm->doubts[check] + 1;
	fitness_set_aged(&vm->env, check, vm->doubts[check] >= DOUBTS_MAX ? why : "", age_ms);
}

static bool is_fed(const struct vm *vm)
{
	return vm_is_backup(vm) && standby_is_fed(vm->standby);
}

/* A backup that has lost its primary keeps the memory, for the takeover may be yet to come. */
static void check_reserve(struct vm *vm)
{
	struct env *env = &vm->env;
	char why[WIRE_TEXT_MAX] = "", err[128];

	if (!vm_is_backup(vm) || standby_epoch(vm->standby) == 0)
		reserve_release(&env->reserve);
	else if (is_fed(vm) && !vm_is_busy(vm) && vm->move == NULL &&
		 reserve_fill(&env->reserve, RESERVE_BYTES(env->cfg->memory_bytes), err,
			      sizeof(err)) < 0)
		snprintf(why, sizeof(why), "reserve: %s: raise the limits of remusd", err);
	fitness_set(env, FITNESS_RESERVE, why);
}

static void check_rehearsal(struct vm *vm)
{
	struct driver_rehearsal r = { .no_start = "" };
	struct env *env = &vm->env;

	if (vm_is_backup(vm))
		env->dops->rehearse(env->driver, &r);
	fitness_set(env, FITNESS_QEMU, r.no_start);
	fitness_set_aged(env, FITNESS_TRIAL, "", r.untried_ms);
}

/* Not of a checkpoint whose primary is lost: nothing may keep the cluster from trying it. */
void vm_check_witnesses(struct vm *vm)
{
	struct env *env = &vm->env;
	char why[WIRE_TEXT_MAX + 1] = "", names[64] = "";
	enum arbiter_reach reach = REACH_ENOUGH;
	enum unfit_kind kind = UNFIT_FOR_FAILOVER;

	if (is_fed(vm) || (vm_is_backup(vm) && standby_epoch(vm->standby) == 0))
		reach = env->aops->reach(env->arbiter, names, sizeof(names));
	if (reach == REACH_FORGOTTEN && is_fed(vm) &&
	    arbiter_ticket(env)->state == TICKET_PROTECTED) {
		set_if_lasting(vm, FITNESS_WITNESSES,
			       "witnesses: no majority of them has the ticket: see "
			       "remus-troubleshooting(7)",
			       0);
		return;
	}
	if (reach == REACH_SILENT)
		snprintf(
			why, sizeof(why),
			"witnesses: no majority of them responds (%s): see 'remusctl witness %.32s'",
			names, env->cfg->name);
	else if (reach == REACH_NEEDS_PEER)
		snprintf(
			why, sizeof(why),
			"failover: too few witnesses would be left without the primary's host: %s%s",
			names[0] != '\0' ? "no response from " : "add one on a third machine",
			names);
	else if (reach == REACH_UNSEATED)
		snprintf(why, sizeof(why),
			 "failover: too few witnesses would be left without the primary's host: "
			 "some have no seat yet: see 'remusctl witness %.32s' there",
			 env->cfg->name);
	if (reach == REACH_SILENT)
		kind = UNFIT_FOR_TAKEOVER;
	else if (reach == REACH_UNSEATED)
		kind = UNFIT_FOR_SEATS;
	vm->doubts[FITNESS_WITNESSES] = 0;
	fitness_set_as(env, FITNESS_WITNESSES, kind, why);
}

static void check_key(struct vm *vm)
{
	char why[WIRE_TEXT_MAX + 1];

	set_if_lasting(vm, FITNESS_KEY, vm_key_check(vm, why, sizeof(why)) < 0 ? why : "",
		       vm_key_age_ms(vm));
}

/* The store's status sets it (vm_source.c).  Shared disks have no such check. */
static void check_disks(struct vm *vm)
{
	if (disks_summary(vm->env.disks) != NULL)
		fitness_expire(&vm->env, FITNESS_DISKS);
	else if (vm->env.fitness.line[FITNESS_DISKS][0] == '\0')
		fitness_set(&vm->env, FITNESS_DISKS, "");
}

void vm_check_hardware(struct vm *vm)
{
	struct env *env = &vm->env;

	fitness_set(env, FITNESS_HARDWARE, env->dops->unreplicated(env->driver));
	vm_images_check(vm);
}

void vm_compare_with_peer(void *vm)
{
	vm_images_judge(vm);
	vm_settings_judge(vm);
	vm_network_compare(vm);
}

void vm_check_fitness(struct vm *vm)
{
	vm_check_hang(vm);
	vm_proof_watch(vm);
	vm_check_hardware(vm);
	vm_settings_check(vm);
	vm_network_check(vm);
	vm_cluster_check(vm);
	check_disks(vm);
	vm_check_verify(vm);
	vm_shared_check(vm);
	check_reserve(vm);
	check_rehearsal(vm);
	vm_check_witnesses(vm);
	check_key(vm);
	fitness_set_aged(&vm->env, FITNESS_AUDIT, "",
			 vm->primary != NULL ? primary_audit_age_ms(vm->primary) : 0);
	if (vm->primary != NULL) {
		fitness_set(&vm->env, FITNESS_ACTIVATION, "");
		primary_send_fitness(vm->primary);
		primary_watch_pauses(vm->primary);
		vm_watch_backup(vm);
		if (vm_proof_shuns_backup(vm))
			primary_stay_away(vm->primary);
	} else if (vm_is_backup(vm)) {
		standby_check_fitness(vm->standby);
		standby_tell_health(vm->standby);
	}
}
