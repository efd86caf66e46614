/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stories.c - troubles with a fixed course, each for one promise of the agent.  They begin with protected
 * VMs, and undo what course.c would not. */
#include <stdio.h>

#include "cluster_world.h"

#define VERDICT_MS (65 * SECOND) /* the age of the check `fencing`: S11 in remus-safety(7) */
#define FAILOVER_MS (120 * SECOND)
#define SHUTDOWN_MS (130 * SECOND) /* the timeouts of demote and stop */

static bool has_no_guest(const void *vm)
{
	EACH_INSTANCE(i, (struct sim_vm *)vm)
		if (runs(i))
			return false;
	return true;
}

static bool all_serve(const void *unused)
{
	(void)unused;
	EACH_VM(v)
		if (!serves(v))
			return false;
	return true;
}

static void set(const char *id, const char *name, const char *value)
{
	here = largest_partition();
	tell("admin: %s: %s=%s", id, name, value != nullptr ? value : "");
	if (here != nullptr)
		cib_set(id, name, value);
}

static void constrain(const char *xml)
{
	tell("admin: %s", xml);
	world.constrained = true;
	cib_merge(cib_find("//constraints"), xml);
}

/* ---- the site loses a geo ticket ---- */

static void set_geo_ticket(const char *state)
{
	tell("the geo ticket has %s", state);
	world.geo_ticket = state;
	EACH_NODE(n)
		n->own.aborted = true;
}

void story_geo_ticket(struct task *t)
{
	const char *role = PICK("Started", "Promoted"),
		   *policy = PICK("stop", "demote", "freeze", "fence");
	const bool is_revoked = pick(3) != 0;
	const bool is_frozen = is_revoked && is(policy, "freeze");
	struct sim_vm *v = world.vm;
	char xml[160];

	set_geo_ticket("granted='true'");
	snprintf(
		xml, sizeof(xml),
		"<rsc_ticket id='c-site' rsc='vm0-clone' rsc-role='%s' ticket='site' loss-policy='%s'/>",
		role, is(policy, "fence") && world.vms > 1 ? "stop" : policy);
	constrain(xml);
	if (pick(3) == 0 && !is_frozen) /* a guest that refuses to leave */
		EACH_INSTANCE(i, v)
			admin_bans(i);
	pause_ms(t, draw(SECOND, 30 * SECOND));
	counts->revocations++;
	v->disabled = !is_frozen;
	set_geo_ticket(is_revoked ? "granted='false'" : "granted='true' standby='true'");
	if (!is_frozen && !await(t, has_no_guest, v, SHUTDOWN_MS))
		violate("disobeyed: %s runs without its geo ticket", v->name);
	pause_ms(t, 90 * SECOND);
	if (is_frozen ? !serves(v) : !has_no_guest(v))
		violate("disobeyed: %s does not follow the loss-policy %s", v->name, policy);
	set_geo_ticket("granted='true'");
	pause_ms(t, 10 * SECOND);
}

/* ---- the hosts are shut down in turn, and return in the same order ---- */

static bool is_off(const void *node)
{
	return !((const struct node *)node)->up;
}

void story_night(struct task *t)
{
	const size_t first = pick(world.nodes);
	char text[128];

	if (world.sbd)
		return;
	EACH_VM(v) {
		snprintf(text, sizeof(text), "%.3s-meta", v->name);
		set(text, "resource-stickiness", PICK("1000", "INFINITY"));
	}
	for (size_t k = 0; k < world.nodes; k++) {
		struct node *n = &world.node[(first + k) % world.nodes];

		admin_shuts_down(n);
		if (!await(t, is_off, n, world.vms * PATIENCE_MS))
			violate("stuck: %s does not shut down", n->name);
		pause_ms(t, 15 * SECOND + world.sync_ms);
	}
	counts->nights++;
	for (size_t k = 0; k < world.nodes && pause_ms(t, 40 * SECOND); k++)
		node_boot(&world.node[(first + k) % world.nodes]);
	for (size_t rounds = 40; rounds > 0 && !await(t, all_serve, nullptr, 5 * SECOND); rounds--)
		faults_repair(nullptr);
	if (!all_serve(nullptr))
		violate("stuck: a VM does not boot in a sticky cluster");
}

/* ---- all lose power before they have stored the ticket of a takeover ---- */

static bool has_served_again(const void *instance)
{
	const struct instance *i = instance;

	return runs(i) && serves(i->vm) && i->d.copy.seen == i->vm->seen;
}

void story_lost_ticket(struct task *t)
{
	static struct configuration before;
	const struct instance *guest = must(guest_of(world.vm)), *heir = guest->d.peer;

	cib_copy(&before, &guest->node->on_disk);
	fault_power_off(guest->node);
	if (!await(t, has_served_again, heir, FAILOVER_MS))
		return;
	EACH_NODE(n) {
		fault_power_off(n);
		cib_copy(&n->on_disk, &before);
	}
	EACH_NODE(n)
		if (n != heir->node)
			node_boot(n);
	pause_ms(t, 90 * SECOND);
}

/* ---- a backup is lost while Pacemaker leaves the VM alone ---- */

static bool shows_no_protection(const void *instance)
{
	const struct instance *i = instance;

	return !is(attribute_get(i->node, "remus-vm0-state"), "primary protected");
}

static void kill_remusd_and_watcher(struct task *t, struct instance *guest)
{
	fault_strike(guest->node, "loses remusd and its watcher", 0);
	for (struct task *each = task_next(nullptr); each != nullptr; each = task_next(each))
		if (each->run == hook_run && each->instance == guest)
			task_kill(each->pid);
	remusd_end(guest, BY_FAULT);
	if (!await(t, shows_no_protection, guest, 30 * SECOND))
		violate("unprotected: crm_mon calls vm0 protected without its remusd");
}

void story_maintenance(struct task *t)
{
	struct instance *guest = must(guest_of(world.vm));
	struct node *backup = guest->d.peer->node;
	const size_t fault = pick(4);
	const bool is_global = fault == 3 || pick(3) != 0;
	const char *id = is_global ? "options" : "vm0-meta";
	const char *name = is_global ? "maintenance-mode" : "is-managed";

	counts->maintenances++;
	set(id, name, is_global ? "true" : "false");
	if (!pause_ms(t, fault == 0 ? VERDICT_MS : draw(3 * SECOND, 20 * SECOND)))
		return;
	if (fault == 0 && is(remusd_state(guest), "protected") != world.witnesses)
		violate("unprotected: in maintenance, the status of vm0 is wrong");
	if (fault == 3) {
		kill_remusd_and_watcher(t, guest);
	} else {
		if (fault == 2) {
			fault_strike(backup, "loses its replication link", 0);
			backup->side[REPLICATION] = node_bit(backup);
		} else {
			fault_power_off(backup);
		}
		if (pause_ms(t, 10 * SECOND) &&
		    !await(t, serves, world.vm,
			   60 * SECOND + (world.storage_on_link ? AGE_DISKS_MS : 0)))
			violate("silent: vm0 could serve in maintenance, and does not");
		/* The backup's replica is stale, and must stay unused. */
		if (fault == 2 && pick(2) == 0 && pause_ms(t, 3 * SECOND))
			fault_power_off(guest->node);
	}
	set(id, name, nullptr);
	pause_ms(t, draw(0, 60 * SECOND));
}

/* ---- an unfit backup, and no spare on which an instance could start ---- */

void story_no_better_spare(struct task *t)
{
	const struct instance *backup = ((struct instance *)must(guest_of(world.vm)))->d.peer;
	const pid_t pid = backup->d.pid;

	fault_strike(backup->node, "becomes unfit, and the others are full", AGE_STANDBY_MS);
	backup->node->unfit = true;
	EACH_NODE(n)
		n->full = n != backup->node;
	counts->spares_refused++;
	if (pause_ms(t, 150 * SECOND) && (backup->d.pid != pid || backup->d.copy.kind != REPLICA))
		violate("ended: the replica of vm0 is given up for a spare that cannot start");
}

/* ---- "protected" is a promise ---- */

void lose_host_on_its_word(struct task *t, struct node *n)
{
	bool promised[VMS_MAX] = {};

	if (!pause_ms(t, VERDICT_MS))
		return;
	EACH_VM(v) {
		const struct instance *i = instance_of(v->name, n);

		promised[v - world.vm] = is(remusd_state(i), "protected") && !v->disabled;
		counts->withheld += is_protected(i) && !promised[v - world.vm];
	}
	if (has_neighbours)
		world.absent = n;
	fault_power_off(n);
	pause_ms(t, 10 * SECOND);
	EACH_VM(v)
		if (promised[v - world.vm] && !await(t, serves, v, FAILOVER_MS) && !t->killed)
			violate("unprotected: %s was called protected, and does not fail over",
				v->name);
}

void story_promise(struct task *t)
{
	const struct instance *guest = must(guest_of(world.vm));
	char xml[160];

	if (world.sbd)
		return;
	if (pick(2) == 0) {
		snprintf(
			xml, sizeof(xml),
			"<rsc_location id='c-not' rsc='vm0-clone' role='Promoted' node='%s' score='-INFINITY'/>",
			guest->d.peer->node->name);
		constrain(xml);
	} else {
		EACH_NODE(n)
			if (n != guest->node && n != guest->d.peer->node && pick(4) != 0)
				admin_shuts_down(n);
	}
	pause_ms(t, 30 * SECOND + world.sync_ms);
	lose_host_on_its_word(t, guest->node);
}
