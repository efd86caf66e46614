/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "last_holder.h"

#include <stdio.h>
#include <string.h>

#include "util.h"

static void set_name(char to[VM_NAME_MAX + 1], const char *name)
{
	snprintf(to, VM_NAME_MAX + 1, "%s", name);
}

static uint64_t newest_vm_id(const struct holder_facts *f)
{
	uint64_t id = f->has_cluster ? ticket_vm_id(&f->of_cluster) : 0;

	if (f->has_register)
		id = max_u64(id, ticket_vm_id(&f->of_register));
	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (n->answers)
			id = max_u64(id, ticket_vm_id(&n->ticket));
	return id;
}

/* Of a boot of the VM with that ID. */
static bool counts(const struct ticket *t, uint64_t vm_id)
{
	return generation_count(t->generation) != 0 && ticket_vm_id(t) == vm_id;
}

/* The cluster gets `none` when the guest has ended, after every `alone` of that generation. */
static bool has_ended(const struct ticket *t, const struct ticket *of_cluster)
{
	return of_cluster->state == TICKET_NONE && t->generation <= of_cluster->generation;
}

bool last_holder_is_news(const struct ticket *t, const struct ticket *of_cluster)
{
	return !has_ended(t, of_cluster) && ticket_cmp(t, of_cluster) > 0;
}

/* `named` gets all names that are claimed for the newest ticket.  `none` names nobody in a node's file:
 * the node that has it has ended the guest. */
static void hear_node(struct last_holder *l, struct ticket *named, const struct node_ticket *n,
		      const struct ticket *of_cluster)
{
	const char *holder = n->ticket.state == TICKET_NONE ? n->name : n->ticket.holder;
	const bool is_news = last_holder_is_news(&n->ticket, of_cluster);
	struct ticket t = n->ticket;

	if (t.state == TICKET_ALONE && has_ended(&t, of_cluster))
		t.state = TICKET_NONE;
	if (ticket_cmp(&t, named) < 0 || (!is_news && of_cluster->state != TICKET_NONE))
		return;
	if (ticket_cmp(&t, named) > 0 || named->holder[0] == '\0') {
		*named = t;
		set_name(named->holder, holder);
	} else if (strcmp(holder, named->holder) != 0) {
		set_name(named->backup, holder);
	} else {
		if (t.backup[0] != '\0')
			set_name(named->backup, t.backup);
		return;
	}
	if (is_news) {
		l->ticket = n->ticket;
		l->known_by = n->name;
	}
}

static struct ticket newest_of_nodes(const struct holder_facts *f, struct last_holder *l)
{
	struct ticket of_cluster = {}, named;

	if (f->has_cluster && counts(&f->of_cluster, l->vm_id))
		of_cluster = f->of_cluster;
	l->ticket = named = of_cluster;
	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (n->answers && counts(&n->ticket, l->vm_id))
			hear_node(l, &named, n, &of_cluster);
	return named;
}

/* The register's ticket, in which `none` has the names of the last pair too. */
static struct ticket named_register(const struct holder_facts *f, uint64_t vm_id)
{
	struct ticket t = {};

	if (counts(&f->of_register, vm_id))
		t = f->of_register;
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

static void find_doubts(const struct holder_facts *f, const struct ticket *newest,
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

/* A primary stores protected() before it tells its backup, and no witness tells a backup that. */
static void find_rollback(const struct holder_facts *f, struct last_holder *l)
{
	uint64_t told = UINT64_MAX;

	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (n->answers && strcmp(n->name, l->holder) == 0)
			told = n->ticket.generation;
	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (counts(&n->ticket, l->vm_id) && n->ticket.generation > told &&
		    strcmp(n->ticket.backup, n->name) == 0 &&
		    strcmp(n->ticket.holder, l->holder) == 0) {
			told = n->ticket.generation;
			l->outdoes_holder = n->name;
		}
}

struct last_holder last_holder_judge(const struct holder_facts *f)
{
	struct last_holder l = { .vm_id = newest_vm_id(f), .known_by = "", .outdoes_holder = "" };
	const struct ticket registered = named_register(f, l.vm_id);
	const struct ticket of_nodes = newest_of_nodes(f, &l);
	const bool by_register = f->has_register && register_decides(&registered, &of_nodes);
	const struct ticket *newest = by_register ? &registered : &of_nodes;
	const bool cluster_has_it = f->has_cluster && f->of_cluster.state != TICKET_PROTECTED &&
				    f->of_cluster.generation == newest->generation;

	l.generation = newest->generation;
	l.by_register = by_register;
	l.self_is_leftover = generation_is_leftover(f->node[0].ticket.generation, l.vm_id);
	if (by_register) {
		l.ticket = f->of_register;
		l.known_by = "";
	}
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
	find_rollback(f, &l);
	return l;
}

static bool names(const struct last_holder *l, const char *node)
{
	return strcmp(l->holder, node) == 0 || strcmp(l->backup, node) == 0;
}

bool last_holder_includes(const struct last_holder *l, const char *node)
{
	return l->holder[0] == '\0' || names(l, node);
}

/* A first boot may have ended before the node could store its ticket. */
bool last_holder_has_lost_state(const struct ticket *own, const struct ticket *newest)
{
	return own->generation == 0 && generation_count(newest->generation) > 1;
}

bool last_holder_excludes_self(const struct last_holder *l, const struct node_ticket *self)
{
	if (l->self_is_leftover)
		return true;
	if (l->generation == 0)
		return false;
	if (!names(l, self->name) || last_holder_has_lost_state(&self->ticket, &l->ticket))
		return true;
	/* Only the register is written before the nodes' files. */
	return !l->by_register && l->ticket.state != TICKET_ALONE &&
	       ticket_cmp(&self->ticket, &l->ticket) < 0;
}

bool ticket_has_newest(const struct ticket *now, const struct ticket *known, const char *node)
{
	const struct holder_facts f = {
		.node = { { .name = node, .answers = true, .ticket = *known } },
		.nodes = 1,
		.has_register = true,
		.of_register = *now
	};
	const struct last_holder l = last_holder_judge(&f);

	return l.generation == 0 || names(&l, node);
}
