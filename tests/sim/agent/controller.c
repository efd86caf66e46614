/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * controller.c - the DC: it asks the scheduler after each change, and carries the graph out.
 *
 * The rules are those of lib/pacemaker/pcmk_graph_consumer.c.  After an abort only pseudo actions
 * and synapses of the highest priority still fire, and the next plan waits for all that runs.
 * Only those synapses go on from an action that has failed.
 */
#include <stdlib.h>
#include <string.h>

#include "cluster_world.h"

#define PRIORITY_HIGHEST 1000000
#define RECHECK_MS (20 * SECOND) /* for failure-timeout */

static struct controller {
	struct plan *plan; /* NULL: no transition is under way */
	uint64_t transition;
	bool aborted, progressed;
} dc;

bool is_heard(const struct node *n)
{
	return n->up && n->member && !n->isolated;
}

/* Two nodes have corosync's two_node. */
bool has_quorum(void)
{
	size_t members = 0;

	EACH_NODE(n)
		members += n->member;
	return !world.quorum_lost && (world.nodes == 2 ? members > 0 : 2 * members > world.nodes);
}

void controller_abort(void)
{
	dc.aborted = true;
}

bool controller_is_idle(void)
{
	return dc.plan == NULL && !dc.aborted;
}

static void finish(struct synapse *s, bool ok)
{
	s->state = ok ? CONFIRMED : FAILED;
	dc.progressed = true;
	dc.aborted |= !ok;
}

void controller_confirm(const struct task *t, bool ok)
{
	if (dc.plan != NULL && t->transition == dc.transition &&
	    dc.plan->synapse[t->synapse].state == RUNS)
		finish(&dc.plan->synapse[t->synapse], ok);
}

/* ---- membership ---- */

static void forget_history(struct node *n)
{
	EACH_VM(v)
		memset(instance_of(v->name, n)->history, 0, sizeof(v->on[0].history));
}

/* Its attributes are erased, and its actions fail (peer_update_callback() in
 * daemons/controld/controld_callbacks.c). */
static void lose_member(struct node *n)
{
	tell("the cluster has lost %s", n->name);
	n->member = false;
	n->attributes = 0;
	for (size_t k = 0; dc.plan != NULL && k < dc.plan->synapses; k++) {
		struct synapse *s = &dc.plan->synapse[k];

		if (s->state == RUNS && is(s->kind, "rsc_op") && is(s->node, n->name))
			finish(s, false);
	}
}

void node_boot(struct node *n)
{
	tell("%s boots", n->name);
	n->up = n->member = true;
	n->isolated = n->clean = n->leaving = false;
	n->booted_ms = world.now_ms;
	n->missed_ms = 0;
	forget_history(n);
	controller_abort();
}

void node_power_off(struct node *n, enum cause cause)
{
	if (!n->up)
		return;
	tell("%s is off", n->name);
	n->up = false;
	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		t->killed |= t->node == n;
	for (size_t k = n->files; k-- > 0;)
		if (!begins(n->file[k].path, "/etc/"))
			file_remove(n, n->file[k].path);
	EACH_VM(v) {
		struct instance *i = instance_of(v->name, n);

		i->running = NULL;
		remusd_end(i, cause);
	}
}

void controller_tick(void)
{
	EACH_NODE(n) {
		if (!n->member || is_heard(n))
			continue;
		if (n->missed_ms == 0)
			n->missed_ms = world.now_ms + draw(1 * SECOND, 4 * SECOND);
		if (world.now_ms >= n->missed_ms) {
			lose_member(n);
			controller_abort();
		}
	}
	EACH_VM(v)
		if (v->expires && dc.plan == NULL && world.now_ms % RECHECK_MS == 0)
			controller_abort();
}

/* ---- actions ---- */

static void leave_cleanly(struct node *n)
{
	if (n->member)
		lose_member(n);
	n->clean = true;
	forget_history(n);
}

static void fence(struct task *t)
{
	struct node *n = node_named(t->argv.word[0]);

	if (!pause_ms(t, draw(200, 6 * SECOND)))
		return;
	tell("%s is fenced", n->name);
	counts->fenced++;
	/* Only a failed stop has a member fenced. */
	node_power_off(n, is_heard(n) && n->booted_ms < world.planned_ms ? BY_CLUSTER : BY_FAULT);
	leave_cleanly(n);
	controller_confirm(t, true);
}

static struct task *task_for(const struct synapse *s, void (*run)(struct task *t),
			     struct instance *i)
{
	struct task *t = task_new(run, i == NULL ? NULL : i->node, i);

	t->transition = dc.transition;
	t->synapse = (size_t)(s - dc.plan->synapse);
	return t;
}

static void send_action(struct synapse *s)
{
	struct node *n = node_named(s->node);
	struct task *t;

	if (!n->member)
		finish(s, false);
	if (!is_heard(n))
		return;
	t = task_for(s, executor_run, instance_of(s->resource, n));
	words_add(&t->argv, "%s", s->operation);
	for (const char *at = s->attributes; *at != '\0';) {
		int length = (int)strcspn(++at, "\t");

		words_add(&t->env, "OCF_RESKEY_%.*s", length, at);
		at += length;
	}
}

static void cluster_event(struct synapse *s)
{
	struct node *n = node_named(s->node);

	if (is(s->operation, "stonith")) {
		words_add(&task_for(s, fence, NULL)->argv, "%s", n->name);
		return;
	}
	if (is(s->operation, "do_shutdown")) {
		node_power_off(n, BY_CLUSTER);
		leave_cleanly(n);
		controller_abort();
	} else if (is(s->operation, "clear_failcount")) {
		struct instance *i = instance_of(s->resource, n);

		executor_forget_failures(i, NULL, 0);
		i->history[LAST_FAILURE].operation[0] = '\0';
		controller_abort();
	} else {
		die("the plan has the unknown event %s", s->operation);
	}
	finish(s, true);
}

/* Of the actions that run, those on this node; or all for NULL. */
static unsigned int load(const char *node)
{
	unsigned int sum = 0;

	for (size_t k = 0; k < dc.plan->synapses; k++) {
		const struct synapse *s = &dc.plan->synapse[k];

		sum += s->state == RUNS &&
		       (node == NULL || (is(s->kind, "rsc_op") && is(s->node, node)));
	}
	return sum;
}

static bool may_fire(const struct synapse *s)
{
	const struct synapse *input;
	char *rest = s->inputs;

	while ((input = plan_next_input(dc.plan, &rest)) != NULL)
		if (input->state != CONFIRMED &&
		    (input->state != FAILED || s->priority < PRIORITY_HIGHEST))
			return false;
	if (world.batch_limit != 0 && load(NULL) >= world.batch_limit)
		return false;
	if (is(s->kind, "pseudo_event"))
		return true;
	return (!dc.aborted || s->priority >= PRIORITY_HIGHEST) && load(s->node) < world.node_limit;
}

static void fire_all(void)
{
	for (size_t k = 0; k < dc.plan->synapses; k++) {
		struct synapse *s = &dc.plan->synapse[k];

		if (s->state != WAITS || !may_fire(s))
			continue;
		s->state = RUNS;
		if (is(s->kind, "rsc_op"))
			send_action(s);
		else if (is(s->kind, "crm_event"))
			cluster_event(s);
		else
			finish(s, true);
	}
}

/* ---- transitions ---- */

static bool is_set(const void *flag)
{
	return *(const bool *)flag;
}

static void tell_plan(void)
{
	for (size_t k = 0; k < dc.plan->synapses; k++) {
		const struct synapse *s = &dc.plan->synapse[k];

		if (!is(s->kind, "pseudo_event") && !is(s->operation, "notify") &&
		    !is(s->operation, "monitor") && !is(s->operation, "cancel"))
			tell("plan: %s on %s", s->key, s->node);
	}
}

static void control(struct task *t)
{
	while (await(t, is_set, &dc.aborted, FOREVER) && pause_ms(t, draw(5, 80))) {
		dc.aborted = false;
		dc.transition++;
		dc.plan = plan_new();
		counts->transitions++;
		oracle_planned();
		tell_plan();
		do {
			dc.progressed = false;
			fire_all();
		} while (dc.progressed ||
			 (load(NULL) > 0 && await(t, is_set, &dc.progressed, FOREVER)));
		plan_free(dc.plan);
		dc.plan = NULL;
	}
}

void controller_begin(void)
{
	dc = (struct controller){ .aborted = true };
	task_new(control, NULL, NULL);
}
