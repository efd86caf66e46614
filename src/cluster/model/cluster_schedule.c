/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_schedule.c - reads a transition graph (pcmk_graph_producer.c of Pacemaker 2.1.5 to 3.0).
 *
 *	<synapse>
 *	  <action_set><rsc_op operation="promote" operation_key="vm1_promote_0" on_node="b"/>
 *	  <inputs><trigger><pseudo_event operation="promote" operation_key="vm1-clone_promote_0"/>
 *
 * It has only the actions that can run.  A clone's own action is a pseudo_event without a node.
 */
#include "cluster.h"
#include "pacemaker_tools.h"

#define SCHEDULER_S 10
#define ACTION "/*/synapse/action_set/*"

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

/* The one thing of another owner that a promotion waits for: "" if there is none, its name if it
 * is a clone's promotion, and else NULL. */
static const char *awaited_clone(struct text_pool *p, const xmlNode *promotion)
{
	xmlNode *synapse = promotion->parent->parent;
	const char *own = owner(p, promotion), *clone = "";

	for (xmlNode *input = synapse; (input = xml_next(input, synapse)) != NULL;) {
		if (!xml_is(input->parent, "trigger") || same(owner(p, input), own))
			continue;
		if (clone[0] != '\0' || !same(xml_word(p, input, "operation"), "promote") ||
		    xml_attribute(p, input, "on_node") != NULL)
			return NULL;
		clone = owner(p, input);
	}
	return clone;
}

/* The owners of the actions at `path`; with `hindered`, of those that wait for another resource. */
static const char *owners(struct text_pool *p, xmlDoc *graph, const char *path, bool hindered)
{
	struct text found = { .pool = p };

	EACH_FOUND(action, p, graph, .path = path) {
		const char *clone = hindered ? awaited_clone(p, action) : NULL;

		if (clone == NULL ||
		    (clone[0] != '\0' && xml_attribute(p, action, "on_node") == NULL))
			text_add(&found, " ", "%s", owner(p, action));
	}
	return text_end(&found);
}

static void read_graph(struct cluster *c, xmlDoc *graph, node_set node, struct schedule *s)
{
	struct text_pool *p = &c->cib.pool;
	const char *waiting = owners(p, graph, ACTION "[@operation='promote']", true);
	const char *leaving =
		owners(p, graph, ACTION "[@operation='stop' or @operation='demote']", false);
	struct text unhindered = { .pool = p };

	EACH_FOUND(action, p, graph,
		   .path = ACTION "[self::rsc_op][@operation='promote'][@on_node=$node]",
		   .node = node_name_of(&c->names, node)) {
		const char *resource = owner(p, action), *clone = awaited_clone(p, action);
		bool is_next = clone != NULL && clone[0] != '\0' && !is_one_of(clone, waiting);

		if (same(resource, c->resource)) {
			s->promotes = true;
			s->promotes_next = is_next;
		}
		if (is_next && !is_one_of(resource, leaving) && !is_one_of(clone, leaving))
			text_add(&unhindered, " ", "%s", resource);
	}
	s->unhindered = text_end(&unhindered);
}

/* NULL: there is none with content. */
static xmlDoc *cut_out(struct text_pool *p, const char *output, const char *element)
{
	const char *closing = pool_format(p, "</%s>", element);
	const char *begin = strstr(output, pool_format(p, "<%s", element));
	const char *end = begin != NULL ? strstr(begin, closing) : NULL;

	return end != NULL ?
		       xml_parse(pool_part(p, begin, (size_t)(end - begin) + strlen(closing))) :
		       NULL;
}

static const char *simulate(struct cluster *c)
{
	return c->query(c, PCMK_PLAN, false, SCHEDULER_S);
}

/* In maintenance, each entry of the history that has an interval gets a cancel, also the record of a
 * monitor's failure, which no cancel removes (process_node_history() in pcmk_sched_actions.c of
 * 3.0).  `crm_resource --wait` then never returns. */
static bool cancels_nothing(struct cluster *c, const xmlNode *action)
{
	struct text_pool *p = &c->cib.pool;
	const char *key = xml_word(p, action, "operation_key");
	const struct xml_query running = {
		.path = NODE_STATE "[@uname=$node]/" HISTORY
				   "[@id=concat($resource, '_monitor', $word)]",
		.resource = c->resource,
		.node = xml_word(p, action, "on_node"),
		.word = key + before_last(key, strlen(key), '_'),
	};

	return same(xml_word(p, action, "operation"), "cancel") && cluster_cib(c)->doc != NULL &&
	       xml_first(p, cluster_cib(c)->doc, running) == NULL;
}

bool cluster_rests(struct cluster *c)
{
	struct text_pool *p = &c->cib.pool;
	const char *output = simulate(c);
	xmlDoc *graph = output != NULL ? cut_out(p, output, "transition_graph") : NULL;
	bool rests = output != NULL;

	EACH_FOUND(action, p, graph, .path = ACTION "[self::rsc_op]")
		rests = rests &&
			(!same(owner(p, action), c->resource) || cancels_nothing(c, action));
	xmlFreeDoc(graph);
	return rests;
}

static node_set nodes_that(struct cluster *c, xmlDoc *graph, const char *operation,
			   const char *resources)
{
	struct text_pool *p = &c->cib.pool;
	node_set nodes = 0;

	EACH_FOUND(action, p, graph, .path = ACTION "[self::rsc_op][@operation=$word]",
		   .word = operation)
		if (is_one_of(owner(p, action), resources))
			nodes |= cluster_named(c, xml_word(p, action, "on_node"));
	return nodes;
}

node_set cluster_with_work_due(struct cluster *c)
{
	const char *vms = cib_vm_resources(cluster_cib(c)), *output = simulate(c);
	xmlDoc *graph = output != nullptr ? cut_out(&c->cib.pool, output, "transition_graph") :
					    nullptr;
	const node_set nodes = nodes_that(c, graph, "start", vms) |
			       nodes_that(c, graph, "stop", vms);

	xmlFreeDoc(graph);
	return nodes;
}

node_set cluster_heirs(struct cluster *c)
{
	const char *output = c->query(c, PCMK_PLAN_WITHOUT(c->self), false, SCHEDULER_S);
	xmlDoc *graph;
	node_set heirs;

	if (output == nullptr)
		return ~(node_set)0;
	graph = cut_out(&c->cib.pool, output, "transition_graph");
	heirs = nodes_that(c, graph, "promote", c->resource) |
		(nodes_that(c, graph, "stop", c->resource) &
		 ~nodes_that(c, graph, "start", c->resource));
	xmlFreeDoc(graph);
	return heirs;
}

struct schedule cluster_schedule(struct cluster *c, node_set node)
{
	static const struct xml_query lost = {
		.path = "//nodes/node[not(@type='remote')][@online='false'][@unclean='false']/@name"
	};
	const char *output = simulate(c);
	struct schedule s = { .readable = output != NULL };
	xmlDoc *graph = s.readable ? cut_out(&c->cib.pool, output, "transition_graph") : NULL;
	xmlDoc *status = s.readable ? cut_out(&c->cib.pool, output, "pacemaker-result") : NULL;

	read_graph(c, graph, node, &s);
	s.lost = cluster_named(c, xml_texts(&c->cib.pool, status, lost));
	xmlFreeDoc(graph);
	xmlFreeDoc(status);
	return s;
}
