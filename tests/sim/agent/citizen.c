/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * citizen.c - S14: the cluster is as good as its twin, which has a plain resource in each VM's place.
 *
 *  - No plan fences a member.  A plain resource would have stopped.
 *  - Once all is calm, each resource runs if it does in the twin, and as often.
 *  - Each runs on a node that the twin allows, and none runs that is disabled.
 *  - A guest has a backup if the twin allows the VM on another node (S13).
 */
#include <stdio.h>
#include <stdlib.h>

#define text pool_text /* each header has a struct of this name */
#include "cluster_constraints.h"
#undef text

#include "neighbours.h"

#define LOOK_MS (3 * SECOND)
#define NAMED_MS (30 * SECOND)	/* no longer is a cluster waited for that doctor objects to */
#define ATTEND_MS (45 * SECOND) /* a host that has lost its past may need a command */

struct verdict {
	char fault[160]; /* "": there is none */
	bool keeps_last_copy, lacks_disks;
};

/* What `remusctl doctor` says of the constraints and defaults.  An objection that needs the status may
 * pass in a moment. */
static bool is_named_by_doctor(bool with_status)
{
	static struct text text;
	struct cib cib = { 0 };
	bool named = false;

	clear(&text);
	cib_text(&text, false);
	cib.doc = must(xml_parse(text.s));
	if (!with_status)
		cib_drop(&cib, "/cib/status", NULL);
	EACH_VM(v) {
		const char *lines = cib_constraint_objections(&cib, v->name);

		if (lines[0] != '\0')
			tell("doctor: %s", lines);
		named |= lines[0] != '\0';
	}
	cib_free(&cib);
	return named;
}

static bool fences_itself(void)
{
	return is(site.quorum_policy, "suicide") && !has_quorum();
}

/* The administrator has asked for it, and doctor objects. */
static bool is_fenced_by_default(const struct node *n)
{
	if (!is(cib_get("op-defaults", "on-fail"), "fence"))
		return false;
	EACH_VM(v) {
		const struct record *r = &instance_of(v->name, n)->history[LAST_FAILURE];

		if (is_failure(r) && r->rc != OCF_DEGRADED_PROMOTED && !is(r->operation, "stop") &&
		    !is(r->operation, "demote"))
			return is_named_by_doctor(false);
	}
	return false;
}

enum cause citizen_cause(const struct node *member)
{
	if (fences_itself())
		return BY_WATCHDOG;
	return is_fenced_by_default(member) ? BY_FAULT : BY_CLUSTER;
}

void citizen_planned(void)
{
	for (size_t k = 0; k < here->plan->synapses; k++) {
		const struct synapse *s = &here->plan->synapse[k];
		const struct node *n = is(s->operation, "stonith") ? node_named(s->node) : NULL;

		if (n == NULL || !is_member(n) || fences_itself())
			continue;
		if (n->tools_failed) /* "A hung remusd" in ocf_remus_vm(7) */
			counts->failed_tools++;
		else if (is_fenced_by_default(n))
			counts->on_fail_fence++;
		else
			violate("harm: the healthy node %s is to be fenced", n->name);
	}
}

/* ---- placement ---- */

static int count(unsigned int nodes)
{
	return __builtin_popcount(nodes);
}

static bool is_allowed(const struct placement *now, size_t r, const struct node *n)
{
	unsigned int only[RESOURCES_MAX] = { 0 };

	only[r] = node_bit(n);
	return is_member(n) && twin_settles(now, only).active[r] == only[r];
}

/* Other disks may be as new, but no node that is up can know that. */
static bool is_in_newest_ticket(const struct instance *of)
{
	const struct ticket *newest = &of->ticket;

	EACH_INSTANCE(i, of->vm)
		if (i->node->up && ticket_cmp(&i->ticket, newest) > 0)
			newest = &i->ticket;
	return newest->state == TICKET_NONE || is(newest->holder, of->node->name) ||
	       (newest->state == TICKET_PROTECTED && is(newest->backup, of->node->name));
}

/* A boot would end that copy (S10). */
static bool is_preserved_on_peer(const struct instance *of)
{
	EACH_INSTANCE(i, of->vm)
		if (i != of && i->node->up && is_kept(i) && i->ticket.state == TICKET_PROTECTED &&
		    ticket_cmp(&i->ticket, &of->ticket) == 0)
			return true;
	return false;
}

/* A plain resource has its data everywhere. */
static bool lacks_disks(const struct placement *now, size_t r)
{
	EACH_INSTANCE(i, &world.vm[r])
		if (images_are_usable(i) && has_all_writes(i) && is_in_newest_ticket(i) &&
		    !is_preserved_on_peer(i) && is_allowed(now, r, i->node))
			return false;
	return true;
}

static bool is_disabled(size_t r)
{
	return r < world.vms ? vm_is_disabled(&world.vm[r]) :
			       plain_is_disabled(&site.plain[r - world.vms]);
}

static bool is_up(const struct placement *now, const struct placement *twin, size_t r)
{
	if (r < world.vms)
		return twin->active[r] == 0 || serves(&world.vm[r]);
	return count(now->active[r]) >= count(twin->active[r]) &&
	       count(now->promoted[r]) >= count(twin->promoted[r]);
}

#define FAULT(v, ...) snprintf((v)->fault, sizeof((v)->fault), __VA_ARGS__)

/* The nodes on which the twin ends a guest while room is short: THE LAST COPY. */
static unsigned int overfull_nodes(const struct placement *now, const struct placement *twin)
{
	unsigned int nodes = 0;

	for (size_t r = 0; r < world.vms; r++)
		if (twin->active[r] == 0 && (site.has_capacities || site.is_short_of_ram))
			nodes |= now->active[r];
	return nodes;
}

/* It may have given that guest's room to another VM. */
static bool twin_displaces(const struct placement *now, const struct placement *twin)
{
	EACH_NODE(n)
		if (!n->standby && (overfull_nodes(now, twin) & node_bit(n)) != 0)
			return true;
	return false;
}

static void find_down(struct verdict *v, const struct placement *now, const struct placement *twin)
{
	for (size_t r = 0; r < resources() && v->fault[0] == '\0'; r++) {
		bool is_vm = r < world.vms, outlives = now->active[r] != 0 && twin->active[r] == 0;

		v->keeps_last_copy |= is_vm && outlives;
		if (outlives && is_disabled(r))
			FAULT(v, "disobeyed: %s is disabled, and runs", resource_name(r));
		else if (!is_up(now, twin, r) && !(is_vm && twin_displaces(now, twin)))
			FAULT(v, "harm: %s is down, and runs in the twin", resource_name(r));
	}
}

/* Where not all guests fit, the twin may have chosen others.  So their number counts.  A node that
 * has to keep one guest for lack of room may keep others. */
static void find_misplaced(struct verdict *v, const struct placement *now,
			   const struct placement *twin)
{
	unsigned int only[RESOURCES_MAX] = { 0 };
	struct placement pinned;
	int missing = 0;

	for (size_t r = 0; r < resources(); r++)
		if (r < world.vms)
			only[r] = now->active[r] != 0 ? now->active[r] : NOWHERE;
		else if (!site.plain[r - world.vms].is_cloned && twin->active[r] != 0)
			only[r] = now->active[r];
	pinned = twin_settles(now, only);
	for (size_t r = 0; r < world.vms; r++) {
		int more_in_twin = count(twin->active[r]) - count(pinned.active[r]);

		if ((now->active[r] & ~overfull_nodes(now, twin)) != 0 || more_in_twin < 0)
			missing += more_in_twin;
	}
	for (size_t r = missing > 0 ? 0 : world.vms; r < resources() && v->fault[0] == '\0'; r++)
		if ((only[r] & ~NOWHERE) != 0 && twin->active[r] != 0 &&
		    pinned.active[r] != only[r])
			FAULT(v, "misplaced: %s runs on a node that the twin does not allow",
			      resource_name(r));
}

/* While the guests on other nodes stay where they are. */
static bool could_take_over(const struct placement *now, size_t r, const struct node *n)
{
	unsigned int only[RESOURCES_MAX] = { 0 };
	struct placement then;

	for (size_t other = 0; other < world.vms; other++)
		if (now->active[other] != now->active[r])
			only[other] = now->active[other];
	only[r] = node_bit(n);
	then = twin_settles(now, only);
	for (size_t each = 0; each < world.vms; each++)
		if (only[each] != 0 && then.active[each] != only[each])
			return false;
	return true;
}

static bool has_room(const struct node *n)
{
	return !site.has_capacities && (n->ram_slots == 0 || ram_slots_used(n) < n->ram_slots);
}

static void find_unprotected(struct verdict *v, const struct placement *now,
			     const struct placement *twin)
{
	for (size_t r = 0; r < world.vms && v->fault[0] == '\0'; r++) {
		const struct instance *guest = guest_of(&world.vm[r]);

		if (guest == NULL || twin->active[r] == 0 || is_protected(guest))
			continue;
		EACH_NODE(n)
			if (could_back_up(n, guest->node) && has_room(n) &&
			    could_take_over(now, r, n))
				FAULT(v, "stuck: %s has no backup, and is allowed on %.1s",
				      resource_name(r), n->name);
	}
}

/* Memory is short, so another guest has had to join this one, which a constraint now allows nowhere.  The
 * twin sends that other guest to a node that has none of its data. */
static bool is_cornered(const struct placement *now, size_t r)
{
	const struct instance *guest = guest_of(&world.vm[r]);
	unsigned int only[RESOURCES_MAX] = { 0 };

	if (!site.is_short_of_ram || guest == NULL ||
	    !is(guest->history[LAST_FAILURE].operation, "demote"))
		return false;
	for (size_t other = 0; other < world.vms; other++)
		only[other] = other != r ? now->active[other] : 0;
	return twin_settles(now, only).active[r] == 0;
}

static struct verdict compare(void)
{
	const struct placement now = placement_now();
	unsigned int only[RESOURCES_MAX] = { 0 };
	struct placement twin = twin_settles(&now, only);
	struct verdict v = { 0 };

	for (size_t r = 0; r < world.vms; r++)
		if (twin.active[r] != 0 &&
		    (now.active[r] == 0 ? lacks_disks(&now, r) : is_cornered(&now, r))) {
			v.lacks_disks |= now.active[r] == 0;
			only[r] = NOWHERE;
			twin = twin_settles(&now, only);
		}
	find_down(&v, &now, &twin);
	if (v.fault[0] == '\0')
		find_misplaced(&v, &now, &twin);
	if (v.fault[0] == '\0')
		find_unprotected(&v, &now, &twin);
	return v;
}

/* ---- time ---- */

static bool is_one_partition(void)
{
	EACH_NODE(n)
		if (n->part != NULL ? n->part != here : is_member(n))
			return false;
	return true;
}

static bool is_calm(const void *unused)
{
	(void)unused;
	return here == NULL || (is_one_partition() && controller_is_idle());
}

void citizen_judge(struct task *t, const char *when)
{
	bool is_named = here != NULL && is_named_by_doctor(false);
	uint64_t end_ms = world.now_ms + (is_named ? NAMED_MS : PATIENCE_MS);
	uint64_t attends_ms = world.now_ms + ATTEND_MS;
	struct verdict v = { .fault = "stuck: the cluster does not come to rest" };

	while (pause_ms(t, LOOK_MS) &&
	       await(t, is_calm, NULL, end_ms - min_u64(end_ms, world.now_ms))) {
		if (here == NULL)
			return;
		v = compare();
		if (v.fault[0] == '\0' || world.now_ms >= end_ms)
			break;
		if (world.meddled && world.now_ms > attends_ms) {
			admin_attends(t);
			attends_ms = world.now_ms + ATTEND_MS;
		}
	}
	if (t->killed)
		return;
	if (v.fault[0] == '\0') {
		tell("the cluster is as good as its twin");
		counts->comparisons++;
		counts->last_copy += v.keeps_last_copy;
		counts->not_allowed += v.lacks_disks;
	} else if (is_named || (here != NULL && is_named_by_doctor(true))) {
		counts->named++;
	} else {
		violate("%s (%s)", v.fault, when);
	}
}
