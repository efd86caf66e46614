/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin.c - the course of a schedule.
 *
 *	all VMs get protected -> changes and faults -> all is undone -> all VMs get protected
 *	-> one order, which must be obeyed
 *
 * The cluster and its events come from a script, and seeds that are SCRIPTS apart have the same
 * one.  They differ in every delay and in the controller's limits, but share most of the
 * scheduler's plans.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../schedules.h"
#include "cluster_world.h"

#define SCRIPTS 1000
#define CLEANUP_AFTER_MS (45 * SECOND)
/* Longer than the agent waits before it has Pacemaker decide again. */
#define PATIENCE_MS (400 * SECOND)

#define PICK(...) \
	((const char *[]){ __VA_ARGS__ })[pick(ARRAY_LEN(((const char *[]){ __VA_ARGS__ })))]

static uint64_t script;

static size_t pick(size_t below)
{
	return splitmix64(&script) % below;
}

static struct vm *any_vm(void)
{
	return &world.vm[pick(world.vms)];
}

static struct instance *guest_of(struct vm *v)
{
	EACH_INSTANCE(i, v)
		if (i->d.copy.kind == GUEST)
			return i;
	return NULL;
}

/* Mostly one that has the guest or its backup. */
static struct instance *any_instance(void)
{
	struct vm *v = any_vm();
	struct instance *guest = guest_of(v), *other = &v->on[pick(world.nodes)];
	size_t which = pick(5);

	if (guest == NULL || which == 4)
		return other;
	return which < 2 ? guest : guest->d.peer;
}

static void set(const char *owner, const char *which, const char *name, const char *value)
{
	char id[32];

	snprintf(id, sizeof(id), "%.8s%s", owner, which);
	tell("admin: %s: %s=%s", id, name, value == NULL ? "" : value);
	cib_set(id, name, value);
}

static void constrain(const char *xml)
{
	tell("admin: %s", xml);
	cib_merge(cib_find("//constraints"), xml);
}

static void locate(const struct instance *i, const char *score, const char *role)
{
	char xml[256];

	snprintf(xml, sizeof(xml),
		 "<rsc_location id='c-%s-%s-%s' rsc='%s-clone' node='%s' score='%s' role='%s'/>",
		 i->vm->name, i->node->name, role, i->vm->name, i->node->name, score, role);
	constrain(xml);
}

static void set_standby(struct node *n, bool on)
{
	n->standby = on;
	set(n->name, "-set", "standby", on ? "true" : NULL);
}

static void set_disabled(struct vm *v, bool on)
{
	v->disabled = on;
	v->may_end |= on;
	set(v->name, "-meta", "target-role", on ? "Stopped" : NULL);
}

/* ---- changes ---- */

static const char *any_score(void)
{
	return PICK("-INFINITY", "-INFINITY", "-100", "50", "1500", "5000", "INFINITY", "INFINITY");
}

static void location(void)
{
	const struct instance *i = any_instance();
	const char *score = any_score();

	locate(i, score, PICK("Started", "Started", "Promoted"));
}

static void move(void)
{
	locate(any_instance(), "INFINITY", "Promoted");
}

static void prefer_two(void)
{
	struct vm *v = any_vm();
	size_t first = pick(world.nodes);

	locate(&v->on[first], "INFINITY", "Started");
	locate(&v->on[(first + 1 + pick(world.nodes - 1)) % world.nodes], "INFINITY", "Started");
}

static void ban_both(void)
{
	struct vm *v = any_vm();

	EACH_INSTANCE(i, v)
		if (i->d.pid != 0)
			locate(i, "-INFINITY", "Started");
}

static void colocation(void)
{
	const char *role = PICK("Started", "Promoted");
	char xml[256];

	snprintf(xml, sizeof(xml),
		 "<rsc_colocation id='c-with' rsc='vm0-clone' with-rsc='vm1-clone' rsc-role='%s' "
		 "with-rsc-role='%s' score='%s'/>",
		 role, role, any_score());
	constrain(xml);
}

static void order(void)
{
	constrain("<rsc_order id='c-order' first='vm1-clone' then='vm0-clone'/>");
}

static void clear_one(void)
{
	tell("admin: removes a constraint");
	cib_remove(cib_find("//constraints/*[starts-with(@id,'c-')][%s]", PICK("1", "last()")));
}

static void standby(void)
{
	struct node *n = any_instance()->node;

	set_standby(n, !n->standby);
}

static void capacity(void)
{
	const struct node *full = any_instance()->node;

	EACH_NODE(n)
		set(n->name, "-use", "memory", n == full ? PICK("0", "4") : PICK("4", "8", "8"));
	EACH_VM(v)
		set(v->name, "-use", "memory", "4");
	set("options", "", "placement-strategy", PICK("utilization", "balanced", "minimal"));
}

static const char *const options[][3] = {
	{ "resource-stickiness", "0", "INFINITY" },
	{ "priority", "1", "10" },
	{ "failure-timeout", "1min", "1min" },
	{ "migration-threshold", "1", "3" },
	{ "clone-max", "1", "1" },
};

static void option(void)
{
	const char *const *o = options[pick(ARRAY_LEN(options))];
	struct vm *v = any_vm();

	set(v->name, "-meta", o[0], o[1 + pick(2)]);
	v->expires |= is(o[0], "failure-timeout");
}

static void disable(void)
{
	struct vm *v = any_vm();

	set_disabled(v, !v->disabled);
}

static void cleanup(void)
{
	tell("admin: cleanup");
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if (is_heard(i->node))
				executor_cleanup(i, NULL, 0);
}

static bool is_spare(const struct node *n)
{
	EACH_NODE(other)
		if (other != n && is_heard(other) && !other->leaving)
			return is_heard(n);
	return false;
}

/* As `pcs cluster stop` and a reboot. */
static void shut_node_down(void)
{
	struct node *n = any_instance()->node;

	if (!is_spare(n))
		return;
	tell("admin: shuts %s down", n->name);
	n->leaving = true;
	attribute_set(n, "shutdown", "1", false);
}

/* ---- faults ---- */

static void bring_back(void)
{
	EACH_NODE(n)
		if (!n->up && !n->member)
			node_boot(n);
}

static void lose_host(void)
{
	struct node *n = any_instance()->node;

	if (is_spare(n))
		node_power_off(n, BY_FAULT);
}

static void isolate(void)
{
	struct node *n = any_instance()->node;

	if (!is_spare(n))
		return;
	tell("fault: %s is cut off", n->name);
	n->isolated = true;
}

static void cut_link(void)
{
	struct node *n = any_instance()->node;

	n->cut = !n->cut;
	tell("fault: the replication link of %s is %s", n->name, n->cut ? "cut" : "back");
}

static void kill_remusd(void)
{
	struct instance *i = any_instance();

	tell("fault: remusd of %s on %s is killed", i->vm->name, i->node->name);
	remusd_end(i, BY_FAULT);
}

static void hang_remusd(void)
{
	struct instance *i = any_instance();

	tell("fault: remusd of %s on %s hangs", i->vm->name, i->node->name);
	i->d.hung_until_ms = world.now_ms + draw(2 * SECOND, 60 * SECOND);
}

static void set_quorum_lost(bool lost)
{
	if (lost != world.quorum_lost)
		tell("fault: the quorum device is %s", lost ? "lost" : "back");
	world.quorum_lost = lost;
	controller_abort();
}

static void lose_quorum(void)
{
	set_quorum_lost(!world.quorum_lost);
}

static void fail_tools(void)
{
	struct node *n = any_instance()->node;

	tell("fault: Pacemaker's tools fail on %s", n->name);
	n->failing_tools = (unsigned int)draw(1, 3);
}

static void happen(void)
{
	static void (*const changes[])(void) = {
		location,  location, move,	     prefer_two, ban_both,
		clear_one, standby,  standby,	     capacity,	 option,
		disable,   cleanup,  shut_node_down, colocation, order,
	};
	static void (*const faults[])(void) = {
		lose_host,   lose_host,	  bring_back,  isolate,	   cut_link,
		kill_remusd, hang_remusd, lose_quorum, fail_tools,
	};

	if (pick(5) < 2) {
		counts->faults++;
		faults[pick(ARRAY_LEN(faults))]();
	} else {
		counts->events++;
		/* The last two need two VMs. */
		changes[pick(ARRAY_LEN(changes) - (world.vms == 1 ? 2 : 0))]();
	}
}

/* ---- the end ---- */

static bool has_settled(struct vm *v)
{
	const struct instance *guest = guest_of(v);

	return guest != NULL && is_protected(guest) && recorded_role(guest) == PROMOTED &&
	       !is_failure(&guest->history[LAST]) && recorded_role(guest->d.peer) == UNPROMOTED &&
	       !is_failure(&guest->d.peer->history[LAST]) &&
	       (guest->d.off_ms == 0 || v->shutdown_ms == FOREVER);
}

/* A failed start or stop keeps instances off a node until a cleanup. */
static bool is_barred(const struct node *n)
{
	for (size_t k = 0; k < n->attributes; k++)
		if (begins(n->attribute[k].name, "fail-count-") &&
		    is(n->attribute[k].value, "INFINITY"))
			return true;
	return false;
}

/* The administrator would not know what to clean up. */
static void judge_fail_counts(void)
{
	EACH_VM(v)
		EACH_INSTANCE(i, v) {
			const struct record *r = &i->history[LAST_FAILURE];
			char name[32];

			snprintf(name, sizeof(name), "fail-count-%.3s#stop_0", v->name);
			if (is_heard(i->node) && attribute_get(i->node, name) != NULL &&
			    recorded_role(i) == STOPPED && !is(r->operation, "stop"))
				violate("disobeyed: a past refusal keeps %s off %s", v->name,
					i->node->name);
		}
}

static bool all_protected(const void *unused)
{
	(void)unused;
	if (!controller_is_idle())
		return false;
	EACH_NODE(n)
		if (!is_heard(n) || n->leaving || is_barred(n))
			return false;
	EACH_VM(v)
		if (!has_settled(v))
			return false;
	return true;
}

static void undo(void)
{
	xmlNode *x;

	tell("admin: all is undone");
	while ((x = cib_find("//constraints/*[starts-with(@id,'c-')]")) != NULL)
		cib_remove(x);
	while ((x = cib_find("//utilization/nvpair | //node//nvpair | "
			     "//nvpair[@name='placement-strategy' or @name='target-role']")) !=
	       NULL)
		cib_remove(x);
	set_quorum_lost(false);
	EACH_NODE(n) {
		n->standby = n->cut = false;
		n->failing_tools = 0;
	}
	EACH_VM(v) {
		char meta[16];

		snprintf(meta, sizeof(meta), "%.3s-meta", v->name);
		for (size_t k = 0; k < ARRAY_LEN(options); k++)
			cib_set(meta, options[k][0], is(options[k][0], "clone-max") ? "2" : NULL);
		v->disabled = v->expires = false;
		EACH_INSTANCE(i, v)
			i->d.hung_until_ms = 0;
	}
}

/* Hosts are switched on again.  Failures that stay are cleaned up, as their messages say. */
static bool heal(struct task *t)
{
	uint64_t began_ms = world.now_ms, cleanups = 1;

	while (!await(t, all_protected, NULL, 5 * SECOND)) {
		if (t->killed || world.now_ms - began_ms > PATIENCE_MS)
			return false;
		EACH_NODE(n)
			if (n->isolated && !n->member)
				node_power_off(n, BY_FAULT);
		bring_back();
		if (cleanups <= 2 && world.now_ms - began_ms > cleanups * CLEANUP_AFTER_MS) {
			cleanups++;
			judge_fail_counts();
			cleanup();
		}
	}
	return true;
}

struct demand {
	struct vm *vm;
	struct instance *not_guest, *empty[NODES_MAX];
};

static bool is_obeyed(const void *demand)
{
	const struct demand *d = demand;
	const struct instance *guest = guest_of(d->vm);

	for (size_t k = 0; k < NODES_MAX; k++)
		if (d->empty[k] != NULL && (d->empty[k]->d.pid != 0 || is_kept(d->empty[k]) ||
					    recorded_role(d->empty[k]) != STOPPED))
			return false;
	if (d->not_guest != NULL &&
	    (guest == NULL || guest == d->not_guest || recorded_role(guest) != PROMOTED))
		return false;
	return controller_is_idle();
}

static void give_order(const char *what, struct demand *d)
{
	struct instance *guest = must(guest_of(d->vm));

	d->not_guest = guest;
	if (is(what, "move")) {
		locate(guest->d.peer, "INFINITY", "Promoted");
	} else if (is(what, "disable")) {
		set_disabled(d->vm, true);
		d->not_guest = NULL;
		EACH_INSTANCE(i, d->vm)
			d->empty[i - d->vm->on] = i;
	} else if (is(what, "standby")) {
		set_standby(guest->node, true);
		d->empty[0] = guest;
	} else {
		locate(d->empty[0] = guest, "-INFINITY", "Started");
		if (is(what, "ban of both") && world.nodes > 2)
			locate(d->empty[1] = guest->d.peer, "-INFINITY", "Started");
	}
}

static void final_order(struct task *t)
{
	const char *what = PICK("move", "standby", "ban", "ban of both", "disable", "disable");
	struct demand d = { .vm = any_vm() };

	world.calm = true;
	if (!is(what, "move") && pick(3) == 0) {
		const struct instance *i = any_instance();
		const char *score = PICK("50", "5000", "INFINITY");

		locate(i, score, PICK("Started", "Promoted"));
		if (!await(t, all_protected, NULL, PATIENCE_MS)) {
			violate("disobeyed: a preference leaves a VM unprotected");
			return;
		}
	}
	give_order(what, &d);
	if (!await(t, is_obeyed, &d, PATIENCE_MS))
		violate("disobeyed: the %s of %s is not carried out", what, d.vm->name);
}

static void administer(struct task *t)
{
	static const uint64_t longest_ms[] = { 1, 300, 3 * SECOND, 15 * SECOND, 40 * SECOND };

	if (!await(t, all_protected, NULL, PATIENCE_MS))
		violate("disobeyed: a new VM is not protected");
	for (size_t events = 1 + pick(4); events > 0 && !world.over; events--) {
		happen();
		pause_ms(t, draw(0, longest_ms[draw(0, ARRAY_LEN(longest_ms) - 1)]));
	}
	pause_ms(t, draw(0, 20 * SECOND));
	undo();
	if (heal(t))
		final_order(t);
	else
		violate("disobeyed: a VM is not protected again after all was undone");
	world.over = true;
}

/* ---- the beginning ---- */

static void define_vm(struct vm *v)
{
	bool deaf = draw(0, 2) == 0;
	struct text config = { 0 };
	char path[PATH_BYTES];

	v->shutdown_ms = deaf ? FOREVER : draw(500, draw(0, 4) == 0 ? 80 * SECOND : 8 * SECOND);
	add(&config, "driver = qemu\nmemory = 64M\n%s", deaf ? "shutdown_timeout = 5s\n" : "");
	EACH_NODE(n)
		add(&config, "node = %s 192.0.2.%td:7070\n", n->name, n - world.node + 1);
	snprintf(path, sizeof(path), "/etc/remus/%.3s.conf", v->name);
	EACH_NODE(n) {
		v->on[n - world.node] = (struct instance){ .vm = v, .node = n };
		file_write(n, path, config.s);
	}
	free(config.s);
	set(v->name, "-meta", "promotable", "true");
	set(v->name, "-meta", "notify", "true");
	set(v->name, "-meta", "interleave", "true");
	set(v->name, "-meta", "clone-max", "2");
}

void admin_begin(uint64_t seed)
{
	static const size_t nodes[] = { 2, 2, 2, 3, 3, 3, 3, 4 };

	script = seed % SCRIPTS;
	world.nodes = nodes[pick(ARRAY_LEN(nodes))];
	world.vms = pick(5) == 0 ? 2 : 1;
	world.batch_limit = (unsigned int)draw(0, 2);
	world.node_limit = 1u << draw(0, 2);
	world.sync_ms = draw(0, 3) == 0 ? 30 * SECOND : 3 * SECOND;
	tell("%zu nodes, %zu VMs, batch-limit %u, node-action-limit %u", world.nodes, world.vms,
	     world.batch_limit, world.node_limit);
	EACH_NODE(n)
		n->name[0] = (char)('a' + (n - world.node));
	EACH_VM(v)
		snprintf(v->name, sizeof(v->name), "vm%c", (char)('0' + (v - world.vm)));
	controller_begin();
	cib_begin();
	EACH_VM(v)
		define_vm(v);
	EACH_NODE(n)
		node_boot(n);
	task_new(administer, NULL, NULL);
}
