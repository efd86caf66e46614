/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * episodes.c - the course of a schedule with neighbours.
 *
 *	all VMs get protected -> other resources -> constraints -> an episode begins
 *	-> perhaps a second one begins and ends -> the first one ends
 *
 * The cluster is compared with its twin after each of these.
 */
#include <stdio.h>

#include "neighbours.h"

struct episode;

struct kind {
	const char *name;
	void (*begin)(struct task *t, struct episode *e);
	void (*end)(struct task *t, struct episode *e); /* NULL: it has ended by itself */
	unsigned int weight;
	bool strikes; /* it is a fault */
};

struct episode {
	const struct kind *kind;
	struct node *node;
	unsigned int vms;
	const struct plain *plain;
};

static void set(const char *owner, const char *suffix, const char *name, const char *value)
{
	char id[32];

	if (here == NULL)
		return;
	snprintf(id, sizeof(id), "%.20s%.10s", owner, suffix);
	tell("admin: %s: %s=%s", id, name, value == NULL ? "" : value);
	counts->events++;
	oracle_fault(NULL, 0);
	cib_set(id, name, value);
}

static bool all_joined(const void *absent)
{
	EACH_NODE(n)
		if (n != absent && (n->part == NULL || n->part != here))
			return false;
	return true;
}

/* Hosts that were fenced boot again. */
static void repair(struct task *t)
{
	for (size_t rounds = 20; rounds > 0; rounds--) {
		faults_repair(NULL);
		if (pause_ms(t, 5 * SECOND) && all_joined(world.absent))
			return;
	}
}

/* ---- faults ---- */

/* Witnesses keep the guests serving, unless the cluster's own rules switch nodes off. */
static bool outage_is_gentle(void)
{
	EACH_VM(v)
		if (!serves(v) || v->disabled)
			return false;
	return world.witnesses && !world.sbd && !is(site.quorum_policy, "suicide") &&
	       (!is(site.quorum_policy, "ignore") || world.nodes == 2);
}

/* The first majority fences the others, so this is not gentle. */
static void return_one_by_one(struct task *t)
{
	size_t first = pick(world.nodes);

	world.gentle = false;
	for (size_t k = 0; k < world.nodes && pause_ms(t, draw(0, 4 * SECOND)); k++) {
		struct node *n = &world.node[(first + k) % world.nodes];

		fault_strike(n, "is plugged in", 0);
		n->side[RING] = 0;
	}
}

static void outage(struct task *t, struct episode *e)
{
	(void)e;
	world.gentle = outage_is_gentle();
	counts->outages++;
	EACH_NODE(n) {
		fault_strike(n, "loses corosync's network", AGE_WITNESSES_MS);
		n->side[RING] = node_bit(n);
	}
	if (!pause_ms(t, draw(10 * SECOND, 40 * SECOND)))
		return;
	if (pick(4) == 0)
		return_one_by_one(t);
	tell("corosync's network is back");
	repair(t);
	world.gentle = false;
}

static void lose_host(struct task *t, struct episode *e)
{
	e->node = any_instance()->node;
	lose_host_on_its_word(t, e->node);
	pause_ms(t, 10 * SECOND);
}

static void shut_host_down(struct task *t, struct episode *e)
{
	world.absent = e->node = any_instance()->node;
	admin_shuts_down(e->node);
	pause_ms(t, 10 * SECOND);
}

static void boot_host(struct task *t, struct episode *e)
{
	(void)e;
	world.absent = NULL;
	repair(t);
}

/* A plain resource would need the same cleanup after a failure of its own. */
static void any_fault(struct task *t, struct episode *e)
{
	(void)e;
	fault_any();
	if (!pause_ms(t, draw(0, 40 * SECOND)))
		return;
	repair(t);
	if (!pause_ms(t, 30 * SECOND))
		return;
	repair(t);
	if (here != NULL && !t->killed)
		admin_cleans_up();
}

/* ---- orders ---- */

static void drain(struct task *t, struct episode *e)
{
	(void)t;
	e->node = any_instance()->node;
	e->node->standby = true;
	set(e->node->name, "-set", "standby", "true");
}

static void undrain(struct task *t, struct episode *e)
{
	(void)t;
	e->node->standby = false;
	set(e->node->name, "-set", "standby", NULL);
}

static void set_disabled(unsigned int vms, bool on)
{
	EACH_VM(v)
		if ((vms >> (v - world.vm) & 1) != 0) {
			v->disabled = on;
			set(v->name, "-meta", "target-role", on ? "Stopped" : NULL);
		}
}

static void disable_vms(struct task *t, struct episode *e)
{
	(void)t;
	e->vms = pick(2) == 0 ? ~0u : 1u << pick(world.vms);
	set_disabled(e->vms, true);
}

static void enable_vms(struct task *t, struct episode *e)
{
	(void)t;
	set_disabled(e->vms, false);
}

static void disable_plain(struct task *t, struct episode *e)
{
	(void)t;
	e->plain = &site.plain[pick(site.plains)];
	set(e->plain->top, "-meta", "target-role", "Stopped");
}

static void enable_plain(struct task *t, struct episode *e)
{
	(void)t;
	set(e->plain->top, "-meta", "target-role", NULL);
}

/* ---- the course ---- */

static const struct kind kinds[] = {
	{ "outage", outage, NULL, 4, true },
	{ "fault", any_fault, NULL, 2, true },
	{ "lost-host", lose_host, boot_host, 3, true },
	{ "shutdown", shut_host_down, boot_host, 1, true },
	{ "drain", drain, undrain, 3, false },
	{ "disable-vms", disable_vms, enable_vms, 3, false },
	{ "disable-other", disable_plain, enable_plain, 2, false },
};

/* Memory gets short only then. */
static bool takes_node_away(const struct kind *k)
{
	return k->end == boot_host || k->end == undrain;
}

/* `outer` NULL: it is the first.  `suits` NULL: any kind does. */
static const struct kind *choose_kind(const struct kind *outer, bool (*suits)(const struct kind *k))
{
	const struct kind *chosen = NULL;
	unsigned int sum = 0;

	for (const struct kind *k = kinds; k < kinds + ARRAY_LEN(kinds); k++) {
		if (k == outer || (k->begin == disable_plain && site.plains == 0) ||
		    (outer != NULL && outer->strikes && k->strikes) || (suits != NULL && !suits(k)))
			continue;
		if (pick(sum += k->weight) < k->weight)
			chosen = k;
	}
	return chosen;
}

static void begin(struct task *t, struct episode *e)
{
	if (t->killed || world.over)
		return;
	tell("the episode %s begins", e->kind->name);
	e->kind->begin(t, e);
	citizen_judge(t, e->kind->name);
}

static void end(struct task *t, struct episode *e)
{
	char when[32];

	if (t->killed || world.over || e->kind->end == NULL)
		return;
	tell("the episode %s ends", e->kind->name);
	e->kind->end(t, e);
	snprintf(when, sizeof(when), "after %s", e->kind->name);
	citizen_judge(t, when);
}

static void set_up(struct task *t)
{
	if (!await(t, all_protected, NULL, PATIENCE_MS)) {
		violate("disobeyed: a new VM is not protected");
		return;
	}
	world.random = world.seed % CLUSTERS + CLUSTERS; /* whatever the agent has done so far */
	catalogue_add_resources();
	if (!await(t, all_protected, NULL, PATIENCE_MS)) {
		violate("stuck: a VM is not protected beside other resources");
		return;
	}
	world.random = world.seed % CLUSTERS + UINT64_C(2) * CLUSTERS;
	catalogue_add_constraints();
	citizen_judge(t, "set-up");
}

void episodes_run(struct task *t)
{
	struct episode outer = { 0 }, inner = { 0 };

	set_up(t);
	world.random = world.seed;
	outer.kind = choose_kind(NULL, site.is_short_of_ram ? takes_node_away : NULL);
	if (pick(3) == 0 || site.is_short_of_ram)
		inner.kind = choose_kind(outer.kind, NULL);
	pause_ms(t, draw(2 * SECOND, 12 * SECOND));
	begin(t, &outer);
	if (inner.kind != NULL) {
		begin(t, &inner);
		end(t, &inner);
	}
	end(t, &outer);
	world.over = true;
}
