/* SPDX-License-Identifier: GPL-2.0-or-later */
/* last_holder_judge.c - see last_holder.h. */
#include <stdio.h>
#include <string.h>

#include "last_holder.h"

static void set_name(char to[VM_NAME_MAX + 1], const char *name)
{
	snprintf(to, VM_NAME_MAX + 1, "%s", name);
}

/* The ticket `none` names nobody in a node's file: the node that has it has ended the guest. */
static void keep_newer(struct ticket *newest, const struct ticket *t, const char *of)
{
	const int order = ticket_cmp(t, newest);
	const char *holder = t->state == TICKET_NONE ? of : t->holder;

	if (t->generation == 0 || order < 0)
		return;
	if (order > 0) {
		*newest = *t;
		set_name(newest->holder, holder);
	} else if (holder[0] != '\0' && strcmp(holder, newest->holder) != 0) {
		set_name(newest->backup, holder);
	} else if (t->backup[0] != '\0') {
		set_name(newest->backup, t->backup);
	}
}

static struct ticket newest_of_nodes(const struct last_facts *f)
{
	struct ticket newest = {};

	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (n->answers)
			keep_newer(&newest, &n->ticket, n->name);
	if (f->has_cluster)
		keep_newer(&newest, &f->of_cluster, "");
	return newest;
}

/* The register's ticket, in which `none` has the names of the last pair too. */
static struct ticket named_register(const struct last_facts *f)
{
	struct ticket t = f->of_register;

	if (t.state == TICKET_NONE) {
		set_name(t.holder, t.newest[0]);
		set_name(t.backup, t.newest[1]);
	}
	return t;
}

/* A node is ahead of the register if that was lost, or if an administrator has overruled it. */
static bool register_decides(const struct ticket *registered, const struct ticket *of_nodes)
{
	if (registered->generation != of_nodes->generation)
		return registered->generation > of_nodes->generation;
	if (registered->backup[0] != '\0' && of_nodes->state == TICKET_ALONE)
		return false;
	return registered->holder[0] != '\0';
}

/* A node of version 0.5.0 does not tell the backup of its ticket. */
static bool may_have_gone_on(const struct ticket *newest, const char *node)
{
	return strcmp(node, newest->holder) == 0 || strcmp(node, newest->backup) == 0 ||
	       (newest->state == TICKET_PROTECTED && newest->backup[0] == '\0');
}

static void find_doubts(const struct last_facts *f, const struct ticket *newest,
			struct last_holder *l)
{
	const bool cluster_is_current = f->has_cluster && f->has_met && !f->uses_witnesses;
	const bool is_nameless = l->generation > 0 && l->holder[0] == '\0';

	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++) {
		if (n->answers)
			continue;
		if (!cluster_is_current && may_have_gone_on(newest, n->name))
			set_name(l->rival, n->name);
		if (!n->is_left_out && (!f->has_cluster || is_nameless))
			set_name(l->unasked, n->name);
	}
}

struct last_holder last_holder_judge(const struct last_facts *f)
{
	const struct ticket registered = named_register(f), of_nodes = newest_of_nodes(f);
	const bool by_register = f->has_register && register_decides(&registered, &of_nodes);
	const struct ticket *newest = by_register ? &registered : &of_nodes;
	const bool cluster_has_it = f->has_cluster && f->of_cluster.state != TICKET_PROTECTED &&
				    f->of_cluster.generation == newest->generation;
	struct last_holder l = { .generation = newest->generation };

	l.is_tied = !by_register && newest->state != TICKET_PROTECTED && newest->backup[0] != '\0';
	/* Of two that have served in one generation, neither has all writes. */
	if (!l.is_tied || newest->state != TICKET_ALONE) {
		set_name(l.holder, newest->holder);
		set_name(l.backup, newest->backup);
	}
	l.is_recorded = l.holder[0] != '\0' && l.backup[0] == '\0' &&
			(f->uses_witnesses ? by_register : cluster_has_it);
	if (!by_register)
		find_doubts(f, newest, &l);
	return l;
}

bool last_holder_includes(const struct last_holder *l, const char *node)
{
	return l->holder[0] == '\0' || strcmp(l->holder, node) == 0 || strcmp(l->backup, node) == 0;
}
