/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan_graph.c - reads a transition graph (lib/pacemaker/pcmk_graph_producer.c of 2.1.5 to 3.0).
 *
 *	<synapse>
 *	  <action_set><rsc_op operation="promote" operation_key="vm1_promote_0" on_node="b"/>
 *	  <inputs><trigger><pseudo_event operation="promote" operation_key="vm1-clone_promote_0"/>
 *
 * It has only the actions that can run.  A clone's own action is a pseudo_event without a node.
 */
#include "plan_graph.h"

#include "decide.h"
#include "xml_query.h"

static size_t without_suffix(const char *key, size_t bytes, const char *suffix)
{
	size_t n = strlen(suffix);

	return bytes > n && memcmp(key + bytes - n, suffix, n) == 0 ? bytes - n : bytes;
}

static size_t before_last(const char *key, size_t bytes, char separator)
{
	const char *at = memrchr(key, separator, bytes);

	return at != NULL ? (size_t)(at - key) : bytes;
}

/* RESOURCE of the key "RESOURCE[:N][_[confirmed-]pre_notify]_TASK_INTERVAL". */
static const char *owner(struct text_pool *p, const xmlNode *action)
{
	const char *key = xml_word(p, action, "operation_key");
	size_t bytes = before_last(key, before_last(key, strlen(key), '_'), '_');

	bytes = without_suffix(key, bytes, "_pre_notify");
	bytes = without_suffix(key, bytes, "_post_notify");
	bytes = without_suffix(key, bytes, "_confirmed-pre_notify");
	bytes = without_suffix(key, bytes, "_confirmed-post_notify");
	return pool_part(p, key, before_last(key, bytes, ':'));
}

static bool is_task(struct text_pool *p, const xmlNode *action, const char *task)
{
	return same(xml_word(p, action, "operation"), task);
}

/* The one thing of another owner that a promotion waits for: "" if there is none, its name if it
 * is a clone's promotion, and else NULL. */
static const char *awaited_clone(struct text_pool *p, const xmlNode *promotion)
{
	xmlNode *synapse = promotion->parent->parent;
	const char *own = owner(p, promotion), *clone = "";

	for (xmlNode *input = synapse; (input = xml_next(input, synapse)) != NULL;) {
		if (!xml_is(input->parent, "trigger") || same(owner(p, input), own))
			continue;
		if (clone[0] != '\0' || !is_task(p, input, "promote") ||
		    xml_attribute(p, input, "on_node") != NULL)
			return NULL;
		clone = owner(p, input);
	}
	return clone;
}

/* `pairs` has lines "RESOURCE CLONE". */
static const char *not_waiting(struct text_pool *p, const char *pairs, const char *waiting)
{
	struct text found = { .pool = p };
	struct node_line of;

	while (decide_next_line(&pairs, &of))
		if (!decide_one_of(of.node, waiting) && !decide_one_of(of.value, waiting))
			text_add(&found, " ", "%s", of.node);
	return text_end(&found);
}

static void read_graph(struct text_pool *p, xmlDoc *graph, const char *node, struct plan *plan)
{
	xmlNodeSet *actions =
		xml_find(p, graph, (struct xml_query){ .path = "/*/synapse/action_set/*" });
	struct text hindered = { .pool = p }, promoted = { .pool = p }, clones = { .pool = p },
		    leaving = { .pool = p };
	const char *waiting, *pairs;

	for (int i = 0; i < actions->nodeNr; i++) {
		const xmlNode *action = actions->nodeTab[i];
		const char *on = xml_attribute(p, action, "on_node"), *clone;

		/* One that fencing implies is a pseudo event, without a node. */
		if (is_task(p, action, "stop") || is_task(p, action, "demote"))
			text_add(&leaving, " ", "%s", owner(p, action));
		if (!is_task(p, action, "promote"))
			continue;
		clone = awaited_clone(p, action);
		if (clone == NULL || (on == NULL && clone[0] != '\0'))
			text_add(&hindered, " ", "%s", owner(p, action));
		if (on == NULL || !same(on, node) || !xml_is(action, "rsc_op"))
			continue;
		text_add(&promoted, " ", "%s", owner(p, action));
		if (clone != NULL && clone[0] != '\0')
			text_add(&clones, "\n", "%s %s", owner(p, action), clone);
	}
	xmlXPathFreeNodeSet(actions);
	waiting = text_end(&hindered);
	pairs = text_end(&clones);
	plan->promoted = text_end(&promoted);
	plan->next = not_waiting(p, pairs, waiting);
	plan->unhindered =
		not_waiting(p, pairs, pool_format(p, "%s %s", waiting, text_end(&leaving)));
}

/* NULL: there is none with content. */
static xmlDoc *cut_out(struct text_pool *p, const char *output, const char *element)
{
	const char *closing = pool_format(p, "</%s>", element);
	const char *begin = strstr(output, pool_format(p, "<%s", element));
	const char *end = begin != NULL ? strstr(begin, closing) : NULL;

	return end != NULL ? xml_parse(begin, (size_t)(end - begin) + strlen(closing)) : NULL;
}

struct plan plan_read(struct text_pool *p, const char *output, const char *node)
{
	static const struct xml_query lost = {
		.path = "//nodes/node[@online='false'][@unclean='false']/@name"
	};
	xmlDoc *graph = cut_out(p, output, "transition_graph");
	xmlDoc *status = cut_out(p, output, "pacemaker-result");
	struct plan plan = { "", "", "", "" };

	if (graph != NULL)
		read_graph(p, graph, node, &plan);
	if (status != NULL)
		plan.lost = xml_texts(p, status, lost);
	xmlFreeDoc(graph);
	xmlFreeDoc(status);
	return plan;
}
