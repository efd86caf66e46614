/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * course.c - the cluster of a schedule, and its course.
 *
 *	all VMs get protected -> perhaps a host leaves for good -> one kind of trouble
 *	-> all is repaired and undone -> all VMs get protected -> one order, which must be obeyed
 */
#include <stdio.h>
#include <stdlib.h>

#include "neighbours.h"

#define CLEANUP_AFTER_MS (45 * SECOND)
#define RECOVERY_MS (200 * SECOND)

struct instance *guest_of(struct sim_vm *v)
{
	EACH_INSTANCE(i, v)
		if (runs(i) && i->d.copy.seen == v->seen)
			return i;
	return NULL;
}

struct instance *any_instance(void)
{
	struct sim_vm *v = &world.vm[pick(world.vms)];
	struct instance *guest = guest_of(v), *other = &v->on[pick(world.nodes)];
	size_t which = pick(5);

	if (guest == NULL || which == 4)
		return other;
	return which < 2 ? guest : guest->d.peer;
}

/* ---- states to wait for ---- */

bool serves(const void *vm)
{
	return ((const struct sim_vm *)vm)->served_ms + SECOND > world.now_ms;
}

/* A later result of its monitor clears a failure (update_resource_state() in lib/pengine/unpack.c). */
static bool is_recorded_as(const struct instance *i, enum role role)
{
	const struct record *monitor =
		&i->history[role == PROMOTED ? MONITOR_PROMOTED : MONITOR_UNPROMOTED];

	return recorded_role(i) == role && i->running == NULL &&
	       (!is_failure(&i->history[LAST]) ||
		(monitor->operation[0] != '\0' && monitor->call > i->history[LAST].call));
}

static bool has_settled(struct sim_vm *v)
{
	const struct instance *guest = guest_of(v);

	if (guest == NULL || !(world.absent != NULL ? remusd_may_hand_over(guest) :
						      is(remusd_state(guest), "protected")))
		return false;
	return serves(v) && is_recorded_as(guest, PROMOTED) &&
	       is_recorded_as(guest->d.peer, UNPROMOTED) &&
	       (guest->d.off_ms == 0 || v->shutdown_ms == FOREVER);
}

bool all_protected(const void *unused)
{
	(void)unused;
	if (here == NULL || !controller_is_idle())
		return false;
	EACH_NODE(n)
		if (n == world.absent ? n->up || is_member(n) : n->part != here || n->leaving)
			return false;
	EACH_VM(v)
		if (!has_settled(v))
			return false;
	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		if (t->run == fencer_run)
			return false;
	return true;
}

bool could_back_up(const struct node *n, const struct node *primary)
{
	return n != primary && n->part != NULL && !n->leaving && !n->unfit && !n->full &&
	       drives_work(n) && drives_sync_ms(n) < SECOND && n->side[CLIENTS] == 0 &&
	       connects(REPLICATION, n, primary);
}

/* Pacemaker shows each guest where it runs, and it has a good backup if a node could be one. */
static bool makes_the_best_of_it(const void *unused)
{
	(void)unused;
	EACH_VM(v) {
		const struct instance *guest = guest_of(v);

		if (guest == NULL)
			continue;
		here = guest->node->part;
		if (recorded_role(guest) != PROMOTED)
			return false;
		EACH_NODE(n)
			if (n->part == here && could_back_up(n, guest->node) &&
			    !remusd_may_hand_over(guest))
				return false;
	}
	return true;
}

static bool all_off(const void *unused)
{
	(void)unused;
	return largest_partition() == NULL;
}

/* ---- trouble ---- */

static void pause_briefly(struct task *t)
{
	static const uint64_t longest_ms[] = { 1,	   300,		3 * SECOND,
					       3 * SECOND, 15 * SECOND, 40 * SECOND };

	pause_ms(t, draw(0, longest_ms[pick(ARRAY_LEN(longest_ms))]));
}

static void changes(struct task *t)
{
	for (size_t events = 1 + pick(4); events > 0 && !world.over; events--) {
		if (pick(5) < 2)
			fault_any();
		else
			admin_changes();
		pause_briefly(t);
	}
	pause_ms(t, draw(0, 20 * SECOND));
}

static bool has_instance(struct sim_vm *v)
{
	EACH_INSTANCE(i, v)
		if (i->d.pid != 0)
			return true;
	return false;
}

/* Naming the source settles only the disks, so the ticket may need a second command. */
static void follow_status(struct task *t, struct sim_vm *v)
{
	admin_seeks_disks(t, v);
	if (serves(v))
		return;
	for (size_t commands = 2; commands > 0; commands--) {
		enum obeyed obeyed = admin_obeys_status(t, v);

		if (obeyed == NO_COMMAND)
			violate("stuck: %s does not serve, and its status names no command",
				v->name);
		if (await(t, serves, v, 10 * SECOND + (obeyed == NAMED_SOURCE ? world.sync_ms : 0)))
			return;
		if (obeyed == MOVED_TICKET)
			break;
	}
	violate("stuck: %s does not serve after the command in its status", v->name);
}

/* All is repaired, but one host stays off. */
static void do_without_host(struct task *t)
{
	const struct node *absent = &world.node[pick(world.hosts)];
	uint64_t end_ms = world.now_ms + RECOVERY_MS;

	if (absent->up || !world.witnesses || world.absent != NULL)
		return;
	tell("admin: repairs all but %s", absent->name);
	EACH_NODE(n) /* cluster-recheck-interval, after fencing was given up */
		n->own.aborted = true;
	EACH_VM(v) {
		do
			faults_repair(absent);
		while (pause_ms(t, 5 * SECOND) && !serves(v) && world.now_ms < end_ms);
		if (serves(v) || t->killed)
			continue;
		here = largest_partition();
		if (!any_node_has(v, false, absent))
			counts->no_disks++;
		else if (world.meddled && !has_instance(v) && !has_quorum())
			counts->no_quorum++;
		else
			follow_status(t, v);
	}
	pause_ms(t, draw(5 * SECOND, 60 * SECOND));
}

static void burst(struct task *t)
{
	for (size_t faults = 1 + pick(4); faults > 0 && !world.over; faults--) {
		fault_any();
		pause_briefly(t);
	}
	pause_ms(t, draw(0, pick(8) == 0 ? 200 * SECOND : 40 * SECOND));
	do_without_host(t);
}

static void blackout(struct task *t)
{
	fault_blackout(t);
	pause_ms(t, draw(0, 60 * SECOND));
	do_without_host(t);
}

static void attrition(struct task *t)
{
	fault_attrition(t);
	pause_ms(t, draw(20 * SECOND, 60 * SECOND));
	do_without_host(t);
}

/* Hosts fail or leave, and one returns without its recent past, often after the others. */
static void forgetting(struct task *t)
{
	struct node *last = fault_lose_hosts(t);
	struct node *n = pick(3) == 0 ? &world.node[pick(world.hosts)] : last;

	fault_forget(n);
	for (size_t rounds = pick(8); rounds > 0 && pause_ms(t, 5 * SECOND); rounds--)
		faults_repair(n);
	if (pick(4) == 0)
		do_without_host(t);
}

static bool fencing_fails(void)
{
	EACH_NODE(n)
		if (largest_partition()->failed_fencings[n - world.node] > 0)
			return true;
	return false;
}

static bool a_state_dir_hangs(void)
{
	EACH_NODE(n)
		if (!state_dir_responds(n))
			return true;
	return false;
}

/* With batch-limit=1, a fencing or a start that lasts until its timeout leaves no turn to a promotion.
 * The guest must serve all the same. */
static void await_the_best(struct task *t)
{
	pause_ms(t, 40 * SECOND);
	if (await(t, makes_the_best_of_it, NULL, RECOVERY_MS) || t->killed)
		return;
	if (world.batch_limit == 1 && (fencing_fails() || a_state_dir_hangs()))
		counts->one_action++;
	else
		violate("stuck: a guest is not promoted, or lacks a backup that it could have");
}

static void gentle(struct task *t)
{
	world.gentle = !world.sbd;
	fault_gentle(t);
	await_the_best(t);
}

/* With one of three hosts off, the roster has only the holder, or both of two nodes. */
static bool roster_needs_sick_witness(void)
{
	if (world.absent == NULL || world.hosts != 3)
		return false;
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if ((runs(i) || world.nodes == 2) && !witness_keeps_up(i->node))
				return true;
	return false;
}

/* A start on a hung state directory lasts until its timeout.  Without witnesses, another VM's guest
 * waits for a stop that gets no turn meanwhile. */
static bool starts_block_pacemaker(void)
{
	bool few_turns = world.vms > world.node_limit ||
			 (world.batch_limit != 0 && world.vms > world.batch_limit);

	return a_state_dir_hangs() && few_turns && !world.witnesses;
}

/* One host's storage or QEMU is in trouble.  That needs neither witnesses nor a third host. */
static void ailing(struct task *t)
{
	world.gentle = true;
	world.grace_ms = 60 * SECOND;
	if (world.storage_on_link && pick(2) == 0)
		fault_cut_storage();
	else
		fault_ailment();
	if (roster_needs_sick_witness()) {
		counts->last_seat++;
		world.gentle = false;
	} else if (starts_block_pacemaker()) {
		counts->one_action++;
		world.gentle = false;
	}
	pause_ms(t, world.grace_ms);
	if (world.gentle)
		await_the_best(t);
}

/* No instance starts beside a fencing with a batch-limit of 1, and a watchdog heeds no veto. */
static void two_ports(struct task *t)
{
	world.gentle = world.vms == 1 && world.batch_limit != 1 && !world.sbd;
	fault_two_ports(t);
	pause_ms(t, 40 * SECOND);
}

static void ups(struct task *t)
{
	size_t first = pick(world.nodes);

	for (size_t k = 0; k < world.nodes; k++) {
		admin_shuts_down(&world.node[(first + k) % world.nodes]);
		pause_briefly(t);
	}
	if (!await(t, all_off, NULL, world.vms * PATIENCE_MS))
		violate("stuck: a host does not shut down");
	EACH_VM(v)
		if (!v->was_shut_down && !world.sbd)
			violate("ended: %s has had no shutdown", v->name);
}

/* ---- the course ---- */

/* Faults have left only blank or torn disks on the hosts that are there. */
static bool has_nothing_to_boot(void)
{
	EACH_VM(v)
		if (v->destroyed && !any_node_has(v, false, world.absent))
			return true;
	return false;
}

/* After changes, failures that stay are cleaned up, as their messages say. */
static bool heal(struct task *t, bool after_changes)
{
	uint64_t began_ms = world.now_ms, cleanups = 1;

	tell("admin: all is repaired and undone");
	do {
		if (t->killed || world.now_ms - began_ms > PATIENCE_MS)
			return false;
		if (world.now_ms - began_ms > RECOVERY_MS && has_nothing_to_boot()) {
			counts->no_disks++;
			world.over = true;
		}
		faults_repair(NULL);
		if (world.meddled && world.now_ms - began_ms > CLEANUP_AFTER_MS)
			admin_attends(t);
		here = largest_partition();
		if (!after_changes || here == NULL)
			continue;
		admin_undoes();
		if (cleanups <= 2 && world.now_ms - began_ms > cleanups * CLEANUP_AFTER_MS) {
			cleanups++;
			admin_cleans_up();
		}
	} while (!await(t, all_protected, NULL, 5 * SECOND));
	return true;
}

static const struct trouble {
	const char *name; /* for rules.c */
	void (*run)(struct task *t);
	unsigned int weight;
	bool needs_witnesses;
} troubles[] = {
	{ "changes", changes, 3, false },    { "burst", burst, 3, false },
	{ "blackout", blackout, 1, false },  { "attrition", attrition, 1, false },
	{ "gentle", gentle, 2, true },	     { "ups", ups, 1, true },
	{ "ailing", ailing, 2, false },	     { "forgetting", forgetting, 2, false },
	{ "two-ports", two_ports, 1, true }, { "renewal", fault_renewal, 1, false },
};

/* Each has one seed in STORY_SEEDS.  The seed alone chooses it, so the other schedules do not depend on
 * this list. */
#define STORY_SEEDS 32
static const struct story {
	struct trouble trouble;
	size_t nodes; /* at least */
} stories[STORY_SEEDS] = {
	[2] = { { "geo-ticket", story_geo_ticket }, 2 },
	[4] = { { "night", story_night }, 3 },
	[6] = { { "maintenance", story_maintenance }, 2 },
	[8] = { { "no-better-spare", story_no_better_spare }, 3 },
	[10] = { { "promise", story_promise }, 2 },
	[12] = { { "lost-ticket", story_lost_ticket }, 3 },
};

static const struct story *story(void)
{
	const struct story *s = &stories[world.seed % STORY_SEEDS];

	return s->trouble.run != NULL && world.nodes >= s->nodes ? s : NULL;
}

static bool suits(const struct trouble *k)
{
	return (world.witnesses || !k->needs_witnesses) && (k->run != two_ports || world.nodes > 2);
}

static const struct trouble *choose_trouble(void)
{
	static const struct trouble race = { "fence-race", fault_fence_race, 1, false };
	const struct trouble *chosen = NULL;
	unsigned int sum = 0;

	if (story() != NULL)
		return &story()->trouble;
	if (world.nodes == 2 && !world.witnesses && pick(3) == 0)
		return &race;
	for (const struct trouble *k = troubles; k < troubles + ARRAY_LEN(troubles); k++)
		if (suits(k) && pick(sum += k->weight) < k->weight)
			chosen = k;
	return chosen;
}

static void lose_host_for_good(struct task *t)
{
	struct node *n = &world.node[world.nodes == 2 ? 2 : pick(world.nodes)];

	world.absent = n;
	tell("%s leaves for good", n->name);
	if (pick(2) == 0 && n->part != NULL)
		admin_shuts_down(n);
	else
		fault_power_off(n);
	if (!pause_ms(t, 10 * SECOND) || !await(t, all_protected, NULL, PATIENCE_MS))
		violate("stuck: a VM gets no backup without %s", n->name);
	pause_ms(t, draw(2 * SECOND, 12 * SECOND));
}

static void run_course(struct task *t)
{
	void (*trouble)(struct task *t) = world.trouble;

	if (!await(t, all_protected, NULL, PATIENCE_MS))
		violate("disobeyed: a new VM is not protected");
	if (trouble != fault_renewal && pick(trouble == forgetting ? 2 : 4) == 0)
		snapshots_begin_taking();
	if (!pause_ms(t, draw(2 * SECOND, 12 * SECOND)))
		return;
	if (world.witnesses && trouble != gentle && trouble != two_ports && story() == NULL &&
	    pick(trouble == ailing ? 2 : 5) == 0)
		lose_host_for_good(t);
	trouble(t);
	if (!heal(t, trouble == changes || trouble == fault_fence_race || story() != NULL))
		violate("stuck: a VM is not protected again after all was repaired");
	if (trouble == changes && !world.over) {
		admin_cleans_up();
		if (pause_ms(t, SECOND) && heal(t, true))
			admin_orders(t);
		else
			violate("stuck: a VM is not protected again after a cleanup");
	}
	world.over = true;
}

static void define_vm(struct sim_vm *v)
{
	bool deaf = draw(0, 2) == 0;
	struct text config = { 0 };
	char path[PATH_BYTES];

	v->shutdown_ms = deaf ? FOREVER : draw(500, draw(0, 4) == 0 ? 80 * SECOND : 8 * SECOND);
	add(&config, "driver = qemu\nmemory = 64M\nsource = a\n%s%s",
	    deaf ? "shutdown_timeout = 5s\n" : "", world.witnesses ? "witness = nodes\n" : "");
	EACH_NODE(n)
		add(&config, "node = %s 192.0.2.%td:7070\n", n->name, n - world.node + 1);
	for (size_t k = 0; k < REGIONS; k++)
		v->region[k] = ++v->seen;
	snprintf(path, sizeof(path), "/etc/remus/%.3s.conf", v->name);
	EACH_NODE(n) {
		v->on[n - world.node] = (struct instance){ .vm = v, .node = n };
		images_create(&v->on[n - world.node], n == world.node ? v->region : NULL);
		file_write(n, path, config.s);
	}
	free(config.s);
}

void name_hosts_and_vms(void)
{
	for (size_t k = 0; k < world.hosts; k++)
		world.node[k].name[0] = (char)('a' + k);
	EACH_VM(v)
		snprintf(v->name, sizeof(v->name), "vm%c", (char)('0' + (v - world.vm)));
}

/* False: this seed is skipped. */
static bool choose_cluster_and_trouble(void)
{
	static const size_t nodes[] = { 2, 2, 2, 3, 3, 3, 3, 3, 4, 5 };
	static const size_t vms[] = { 1, 1, 1, 1, 1, 1, 1, 1, 1, 2, 2, 3 };
	const struct trouble *trouble;

	world.nodes = nodes[pick(ARRAY_LEN(nodes))];
	world.vms = vms[pick(ARRAY_LEN(vms))];
	world.witnesses = pick(4) != 0 && (story() == NULL || pick(2) == 0);
	world.hosts = world.nodes + (world.witnesses && world.nodes == 2);
	world.sbd = world.nodes > 2 && pick(10) == 0;
	world.fencing_delay_ms = world.nodes == 2 && pick(3) != 0 ? 5 * SECOND : 0;
	world.batch_limit = pick(2) == 0 ? 0 : (unsigned int)draw(1, 2);
	world.node_limit = 1u << draw(0, 2);
	world.sync_ms = draw(0, 3) == 0 ? 30 * SECOND : 3 * SECOND;
	world.storage_on_link = pick(5) == 0;
	trouble = choose_trouble();
	if (!rule_is_sought_in(trouble->name, world.witnesses, world.vms))
		return false;
	world.trouble = trouble->run;
	tell("the trouble is %s", trouble->name);
	name_hosts_and_vms();
	return true;
}

bool course_begin(void)
{
	if (has_neighbours) {
		world.random = world.seed % CLUSTERS;
		catalogue_choose();
	} else if (!choose_cluster_and_trouble()) {
		return false;
	}
	tell("%zu nodes, %zu VMs%s%s%s, batch-limit %u, node-action-limit %u", world.nodes,
	     world.vms, world.witnesses ? ", witnesses" : "", world.sbd ? ", sbd" : "",
	     world.storage_on_link ? ", storage on the replication network" : "", world.batch_limit,
	     world.node_limit);
	EACH_VM(v)
		define_vm(v);
	cib_begin();
	snapshots_begin();
	witnesses_begin();
	faults_repair(NULL);
	task_new(has_neighbours ? episodes_run : run_course, NULL, NULL);
	return true;
}

void course_end(void)
{
	for (size_t k = 0; k < world.hosts; k++)
		node_power_off(&world.node[k], BY_FAULT);
	events_end();
	EACH_NODE(n)
		while (n->files > 0)
			file_remove(n, n->file[0].path);
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			images_destroy(i);
	snapshots_end();
	cib_end();
}
