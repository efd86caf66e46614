/* SPDX-License-Identifier: GPL-2.0-or-later */
/* plain.c - a resource that is no VM.  It has no recurring monitor and never fails, so its history
 * is one entry, and the same state is always the same text. */
#include "neighbours.h"

struct plain *plain_named(const char *id)
{
	EACH_PLAIN(p)
	if (is(id, p->id))
		return p;
	return NULL;
}

bool plain_is_disabled(const struct plain *p)
{
	return cib_find("/*/resources/*[@id='%s']/*/nvpair[@name='target-role']", p->top) != NULL;
}

enum plain_state plain_state_of(const struct plain *p, const struct node *n)
{
	return is_member(n) && n->part == here ? n->plain[p - site.plain] :
						 here->plain[n - world.node][p - site.plain];
}

static bool is_first_in_line(const void *task)
{
	const struct task *own = task;

	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		if (t->run == plain_run && t->node == own->node && t->pid < own->pid &&
		    is(t->argv.word[1], own->argv.word[1]))
			return false;
	return true;
}

static enum plain_state state_after(const char *action, enum plain_state before)
{
	if (is(action, "monitor"))
		return before == PLAIN_UNPROBED ? PLAIN_STOPPED : before;
	if (is(action, "start") || is(action, "demote"))
		return PLAIN_STARTED;
	if (is(action, "promote"))
		return PLAIN_PROMOTED;
	if (!is(action, "stop"))
		die("a plain resource has no action %s", action);
	return PLAIN_STOPPED;
}

void plain_run(struct task *t)
{
	const char *action = t->argv.word[0], *id = t->argv.word[1];
	const struct plain *p = plain_named(id);
	enum plain_state *state = &t->node->plain[p - site.plain];

	if (!await(t, is_first_in_line, t, FOREVER) || !pause_ms(t, draw(20, 300)) ||
	    !await(t, is_heard, t->node, FOREVER))
		return;
	*state = state_after(action, *state);
	tell("%s: %s: %s is done", t->node->name, id, action);
	controller_confirm(t, true);
	if (p->is_promotable && is(action, "start")) /* it has set its score */
		controller_abort();
}

void plain_add_history(struct text *t, const char *id, const struct node *n, enum plain_state s)
{
	static const char *const operations[] = { [PLAIN_STOPPED] = "stop",
						  [PLAIN_STARTED] = "start",
						  [PLAIN_PROMOTED] = "promote" };

	if (s == PLAIN_UNPROBED)
		return;
	add(t,
	    "<lrm_resource id=\"%s\" class=\"ocf\" provider=\"pacemaker\" type=\"Stateful\">"
	    "<lrm_rsc_op id=\"%s_last_0\" operation_key=\"%s_%s_0\" operation=\"%s\""
	    " transition-key=\"1:1:0:" DC_UUID "\" transition-magic=\"0:0;1:1:0:" DC_UUID "\""
	    " on_node=\"%s\" call-id=\"1\" rc-code=\"0\" op-status=\"0\" interval=\"0\""
	    " last-rc-change=\"1\" op-digest=\"" DIGEST_ONCE "\"/></lrm_resource>",
	    id, id, id, operations[s], operations[s], n->name);
}

void plain_add_status(struct text *t)
{
	EACH_PLAIN(p)
	{
		const char *role = plain_is_disabled(p) ? " target_role=\"Stopped\"" : "";

		EACH_NODE(n)
			if (plain_state_of(p, n) >= PLAIN_STARTED)
				add(t, "<resource id=\"%s\"%s active=\"true\"/>", p->id, role);
	}
}
