/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin.c - the administrator changes the configuration, follows the status, and gives orders. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster_world.h"

#define JOIN_MS (45 * SECOND) /* that the administrator gives a host which has booted */

static struct sim_vm *any_vm(void)
{
	return &world.vm[pick(world.vms)];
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

void admin_disables(struct sim_vm *v, bool on)
{
	v->disabled = on;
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

void admin_bans(const struct instance *i)
{
	world.constrained = true;
	locate(i, "-INFINITY", "Started");
}

static void move(void)
{
	locate(any_instance(), "INFINITY", "Promoted");
}

static void prefer_two(void)
{
	struct sim_vm *v = any_vm();
	size_t first = pick(world.nodes);

	locate(&v->on[first], "INFINITY", "Started");
	locate(&v->on[(first + 1 + pick(world.nodes - 1)) % world.nodes], "INFINITY", "Started");
}

static void ban_both(void)
{
	struct sim_vm *v = any_vm();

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
	struct sim_vm *v = any_vm();

	set(v->name, "-meta", o[0], o[1 + pick(2)]);
	v->expires |= is(o[0], "failure-timeout");
}

static void disable(void)
{
	struct sim_vm *v = any_vm();

	admin_disables(v, !v->disabled);
}

static void cleanup(void)
{
	tell("admin: cleanup");
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if (i->node->part == here)
				executor_cleanup(i, NULL, 0);
}

/* As `poweroff`. */
void admin_shuts_down(struct node *n)
{
	struct partition *own = here;

	if (n->part == NULL)
		return;
	tell("admin: shuts %s down", n->name);
	n->leaving = true;
	here = n->part;
	attribute_set(n, "shutdown", "1", false);
	here = own;
}

static void shut_node_down(void)
{
	admin_shuts_down(any_instance()->node);
}

void admin_changes(void)
{
	static void (*const changes[])(void) = {
		location,  location, move,	     prefer_two, ban_both,
		clear_one, standby,  standby,	     capacity,	 option,
		disable,   cleanup,  shut_node_down, colocation, order,
	};

	if (here == NULL)
		return;
	counts->events++;
	world.constrained = true;
	oracle_fault(NULL, 0);
	/* The last two need two VMs. */
	changes[pick(ARRAY_LEN(changes) - (world.vms == 1 ? 2 : 0))]();
}

/* ---- the end ---- */

/* The administrator would not know what to clean up. */
static void judge_fail_counts(void)
{
	EACH_VM(v)
		EACH_INSTANCE(i, v) {
			const struct record *r = &i->history[LAST_FAILURE];
			char name[32];

			snprintf(name, sizeof(name), "fail-count-%.3s#stop_0", v->name);
			if (is_member(i->node) && attribute_get(i->node, name) != NULL &&
			    recorded_role(i) == STOPPED && !is(r->operation, "stop"))
				violate("disobeyed: a past refusal keeps %s off %s", v->name,
					i->node->name);
		}
}

void admin_cleans_up(void)
{
	judge_fail_counts();
	cleanup();
}

void admin_undoes(void)
{
	xmlNode *x;

	if (here == NULL)
		return;
	while ((x = cib_find("//constraints/*[starts-with(@id,'c-')]")) != NULL)
		cib_remove(x);
	if (has_neighbours) /* the rest belongs to the cluster, or to an episode */
		return;
	while ((x = cib_find("//utilization/nvpair | //node//nvpair | "
			     "//nvpair[@name='placement-strategy' or @name='target-role']")) !=
	       NULL)
		cib_remove(x);
	EACH_NODE(n)
		n->standby = false;
	EACH_VM(v) {
		char meta[16];

		snprintf(meta, sizeof(meta), "%.3s-meta", v->name);
		for (size_t k = 0; k < ARRAY_LEN(options); k++)
			cib_set(meta, options[k][0], is(options[k][0], "clone-max") ? "2" : NULL);
		v->disabled = v->expires = false;
	}
}

/* The request of the command that a text names in quotes; NULL: it names none. */
static json_t *named_request(const char *text)
{
	const char *at = text != NULL ? strstr(text, "'remusctl ") : NULL;
	char command[16];

	if (at == NULL || sscanf(at, "'remusctl %15s", command) != 1)
		return NULL;
	return must(json_pack("{s:s, s:b, s:b, s:b}", "cmd", command, "attended", true,
			      "peer_is_dead", strstr(at, "--peer-is-dead") != NULL,
			      "accept_data_loss", strstr(at, "--accept-data-loss") != NULL));
}

static json_t *status_on(struct task *t, struct instance *i)
{
	json_t *request = must(json_pack("{s:s}", "cmd", "status")), *status = NULL;

	(void)remusd_ask(t, i, request, SECOND, &status); /* without a reply there is no status */
	json_decref(request);
	return status;
}

static const char *text_of(const json_t *status, const char *member)
{
	return json_string_value(json_object_get(status, member));
}

static bool names_command(const char *text)
{
	return text != NULL && strstr(text, "'remusctl ") != NULL;
}

/* NULL: the status names no command for this node. */
static const char *advice_in(const json_t *status)
{
	const char *reason = text_of(status, "reason"), *why = text_of(status, "disks_boot_why");

	if (is(text_of(status, "disks_boot"), "wait"))
		return NULL;
	if (names_command(reason))
		return reason;
	/* Older disks are no choice while the node with the newer ones answers. */
	if (!names_command(why) ||
	    (begins(why, "the disks here are older") && strstr(why, "no answer") == NULL))
		return NULL;
	return why;
}

/* A guest ranks first, even if it needs no command.  Then come the replicas, by generation, a node
 * that gives a reason, and the disks that were written last. */
static uint64_t rank_of(const json_t *status)
{
	uint64_t written = (uint64_t)json_integer_value(json_object_get(status, "disks_written"));
	bool has_reason = names_command(text_of(status, "reason"));

	if (is(text_of(status, "role"), "primary") && !is(text_of(status, "state"), "failed") &&
	    (has_reason || !is(text_of(status, "ticket_allows"), "no")))
		return FOREVER + 1;
	if (advice_in(status) == NULL || is(text_of(status, "disks"), "torn"))
		return 0;
	if (has_reason && is(text_of(status, "state"), "standby"))
		return FOREVER / 2 +
		       (uint64_t)json_integer_value(json_object_get(status, "generation"));
	return has_reason ? 2 * written : written;
}

static enum obeyed obey(struct task *t, struct instance *i, const char *reason)
{
	json_t *request = must(named_request(reason)), *reply = NULL;
	enum obeyed obeyed = is(text_of(request, "cmd"), "source") ? NAMED_SOURCE : MOVED_TICKET;
	const bool meets_promotion = is(i->running, "promote");
	const pid_t pid = i->d.pid;
	enum agent_reply how;

	tell("admin: on %s: %s", i->node->name, reason);
	counts->commands++;
	i->vm->may_lose_writes |= strstr(reason, " lose") != NULL ||
				  strstr(reason, " discard") != NULL;
	world.meddled = true;
	how = remusd_ask(t, i, request, 30 * SECOND, &reply);
	/* After a promotion that has failed, Pacemaker restarts the instance. */
	if (how != REPLY_DONE && meets_promotion && i->d.pid != pid)
		obeyed = INTERRUPTED;
	else if (how != REPLY_DONE || !json_is_true(json_object_get(reply, "ok")))
		violate("stuck: the command in the status of %s fails on %s: %s", i->vm->name,
			i->node->name, reply != NULL ? text_of(reply, "error") : "no reply");
	json_decref(reply);
	json_decref(request);
	return obeyed;
}

enum obeyed admin_obeys_status(struct task *t, struct sim_vm *v)
{
	struct instance *best = NULL;
	enum obeyed obeyed = NO_COMMAND;
	json_t *its = NULL;

	EACH_INSTANCE(i, v) {
		json_t *status = status_on(t, i);

		if (text_of(status, "reason") != NULL)
			tell("admin: reads on %s: \"%s\", disks_boot %s \"%s\"", i->node->name,
			     text_of(status, "reason"), text_of(status, "disks_boot"),
			     text_of(status, "disks_boot_why"));
		if (rank_of(status) > rank_of(its)) {
			best = i;
			json_decref(its);
			its = json_incref(status);
		}
		json_decref(status);
	}
	if (best != NULL && advice_in(its) != NULL)
		obeyed = obey(t, best, advice_in(its));
	json_decref(its);
	return obeyed;
}

static bool shows_no_disks(const json_t *status)
{
	return is(text_of(status, "disks"), "torn") ||
	       (is(text_of(status, "disks_condition"), "new") &&
		json_integer_value(json_object_get(status, "disks_written")) == 0);
}

/* False: some instance has disks, or there is none. */
static bool ban_nodes_without_disks(struct task *t, struct sim_vm *v)
{
	unsigned int with = 0, without = 0;

	EACH_INSTANCE(i, v) {
		json_t *status = status_on(t, i);

		if (status != NULL)
			*(shows_no_disks(status) ? &without : &with) |= node_bit(i->node);
		json_decref(status);
	}
	here = largest_partition();
	if (with != 0 || without == 0 || here == NULL)
		return false;
	EACH_INSTANCE(i, v)
		if ((without & node_bit(i->node)) != 0)
			admin_bans(i);
	return true;
}

/* Pacemaker does not know which node has disks.  It starts the instances elsewhere after a ban. */
void admin_seeks_disks(struct task *t, struct sim_vm *v)
{
	if (!ban_nodes_without_disks(t, v))
		return;
	counts->searches++;
	for (size_t looks = 4; looks > 0 && pause_ms(t, 20 * SECOND); looks--)
		if (admin_obeys_status(t, v) == NO_COMMAND && !ban_nodes_without_disks(t, v))
			break;
	if (!t->killed)
		admin_undoes();
}

/* The node that ran the guest last has older disks now, and its status names the other. */
static void start_where_told(struct task *t, struct sim_vm *v)
{
	struct instance *told = NULL;
	bool names_loss = false;
	char advice[80];
	bool is_down = true;

	EACH_INSTANCE(i, v) {
		json_t *status = status_on(t, i);
		const char *why = text_of(status, "disks_boot_why");

		is_down &= !is(text_of(status, "role"), "primary") &&
			   !is(text_of(status, "state"), "standby");
		if (why != NULL && strstr(why, "after a rollback") != NULL) {
			told = instance_of(v->name, node_named(text_of(status, "peer")));
			names_loss = strstr(why, " lose") != nullptr;
		}
		json_decref(status);
	}
	if (!is_down || told == NULL)
		return;
	snprintf(advice, sizeof(advice), "'remusctl start %.3s --peer-is-dead'%s", v->name,
		 names_loss ? " loses writes" : "");
	obey(t, told, advice);
	pause_ms(t, 20 * SECOND);
}

static bool has_guest(const void *vm)
{
	return guest_of((struct sim_vm *)vm) != NULL;
}

/* Only the agent knows the other nodes' own tickets, and without witnesses the cluster's.  crm_mon
 * shows its advice. */
static struct instance *agent_advising(struct sim_vm *v, const char *words)
{
	char name[32];

	snprintf(name, sizeof(name), "remus-%.3s-disks", v->name);
	here = largest_partition();
	EACH_INSTANCE(i, v) {
		const char *advice = attribute_get(i->node, name);

		if (here != NULL && !has_guest(v) && advice != NULL &&
		    strstr(advice, words) != NULL)
			return i;
	}
	return NULL;
}

static void try_other_disks(struct task *t, struct sim_vm *v)
{
	struct instance *i;
	size_t bans = 0;

	while (bans < world.nodes && !t->killed && (i = agent_advising(v, "--ban")) != NULL) {
		admin_bans(i);
		bans++;
		await(t, has_guest, v, 35 * SECOND);
	}
	if (t->killed)
		return;
	counts->searches++;
	v->tried_other_disks = !has_guest(v);
	here = largest_partition();
	admin_undoes();
}

static void boot_always(struct task *t, struct sim_vm *v)
{
	tell("admin: sets cold_boot=always for %s", v->name);
	counts->commands++;
	v->may_lose_writes = v->boots_always = world.meddled = true;
	EACH_INSTANCE(i, v) /* for the restart that a new parameter causes */
		if (is_member(i->node) && i->d.pid != 0)
			executor_fail(i);
	await(t, has_guest, v, 60 * SECOND);
	v->boots_always = false;
}

/* False: no status names one. */
static bool remove_leftover(struct task *t, struct sim_vm *v)
{
	EACH_INSTANCE(i, v) {
		json_t *status = status_on(t, i);
		const char *why = text_of(status, "disks_boot_why");
		const bool is_leftover = why != nullptr &&
					 strstr(why, "'remusctl remove'") != nullptr;

		json_decref(status);
		if (is_leftover) {
			tell("admin: on %s: 'remusctl remove'", i->node->name);
			renewal_remove_state(i, ticket_vm_id(&i->ticket) + 1);
			return true;
		}
	}
	return false;
}

void admin_attends(struct task *t)
{
	EACH_NODE(n)
		if (n != world.absent && (!n->up || world.now_ms < n->booted_ms + JOIN_MS))
			return;
	EACH_VM(v) {
		if (v->disabled || remove_leftover(t, v))
			continue;
		struct instance *advised = agent_advising(v, "'remusctl source");

		if (!v->tried_other_disks && agent_advising(v, "--ban") != NULL) {
			try_other_disks(t, v);
		} else if (advised != nullptr &&
			   (agent_advising(v, "--ban") == advised ||
			    agent_advising(v, " last, but was ") == advised)) {
			obey(t, advised, "'remusctl source VM' loses writes");
			pause_ms(t, 20 * SECOND);
		} else if (admin_obeys_status(t, v) != NO_COMMAND) {
			pause_ms(t, 20 * SECOND);
		} else {
			start_where_told(t, v);
			admin_seeks_disks(t, v);
			if (agent_advising(v, "has lost its state") != NULL)
				boot_always(t, v);
		}
	}
}

/* A new backup's disks may be of unknown origin, which its primary's status then says. */
static bool await_attentively(struct task *t, bool (*ready)(const void *arg), const void *arg)
{
	if (world.meddled && !await(t, ready, arg, 60 * SECOND))
		admin_attends(t);
	return await(t, ready, arg, PATIENCE_MS);
}

struct demand {
	struct sim_vm *vm;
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
		admin_disables(d->vm, true);
		d->not_guest = NULL;
		EACH_INSTANCE(i, d->vm)
			d->empty[i - d->vm->on] = i;
	} else if (is(what, "standby")) {
		set_standby(guest->node, true);
		d->empty[0] = guest;
	} else {
		locate(d->empty[0] = guest, "-INFINITY", "Started");
		if (is(what, "ban of both") && world.nodes > 2u + (world.absent != NULL))
			locate(d->empty[1] = guest->d.peer, "-INFINITY", "Started");
	}
}

void admin_orders(struct task *t)
{
	const char *what = PICK("move", "standby", "ban", "ban of both", "disable", "disable");
	struct demand d = { .vm = any_vm() };

	world.calm = true;
	if (!is(what, "move") && pick(3) == 0) {
		const struct instance *i = any_instance();
		const char *score = PICK("50", "5000", "INFINITY");

		locate(i, score, PICK("Started", "Promoted"));
		if (!await_attentively(t, all_protected, NULL)) {
			violate("disobeyed: a preference leaves a VM unprotected");
			return;
		}
	}
	give_order(what, &d);
	if (!await_attentively(t, is_obeyed, &d))
		violate("disobeyed: the %s of %s is not carried out", what, d.vm->name);
}
