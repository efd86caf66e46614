/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_ticket.c - which ticket is newer. */
#include "decide_ticket.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "config_value.h"

/* Copies the text before `end` into `to`, and moves *text past `end`. */
static bool take(const char **text, char end, char *to, size_t bytes)
{
	const char *at = strchr(*text, end);

	if (at == NULL || (size_t)(at - *text) >= bytes)
		return false;
	memcpy(to, *text, (size_t)(at - *text));
	to[at - *text] = '\0';
	*text = at + 1;
	return true;
}

static bool take_name(const char **text, char end, char name[VM_NAME_MAX + 1])
{
	return take(text, end, name, VM_NAME_MAX + 1) && vm_name_ok(name);
}

static bool read_state(const char *text, struct ticket *t)
{
	char state[16];

	if (!take(&text, '(', state, sizeof(state)))
		return strcmp(text, "none") == 0;
	if (strcmp(state, "alone") == 0) {
		t->state = TICKET_ALONE;
		return take_name(&text, ')', t->holder) && *text == '\0';
	}
	t->state = TICKET_PROTECTED;
	return strcmp(state, "protected") == 0 && take_name(&text, ',', t->holder) &&
	       take_name(&text, ')', t->backup) && *text == '\0';
}

bool decide_read_ticket(const char *text, struct ticket *t)
{
	struct ticket read = { 0 };
	char number[24];

	if (!take(&text, ' ', number, sizeof(number)) ||
	    parse_uint(number, 0, TICKET_GENERATION_MAX, &read.generation) < 0 ||
	    !read_state(text, &read))
		return false;
	*t = read;
	return true;
}

bool decide_is_behind(const char *self, const struct ticket *own, const struct ticket *told)
{
	if (own->generation > told->generation)
		return false;
	if (told->state != TICKET_ALONE)
		return ticket_cmp(own, told) < 0;
	/* A backup may know of that ticket and still lack what its holder has. */
	if (strcmp(told->holder, self) != 0)
		return true;
	/* Nobody else can have gone on from it.  An older ticket of its own means that this node
	 * was about to boot the guest; without any, it has lost what it had. */
	return own->generation == 0 && told->generation > 1;
}

/* The cluster gets `none` when the guest has ended, after every `alone` of that generation. */
static bool has_missed(const struct ticket *cluster, const struct ticket *t)
{
	if (cluster->state == TICKET_NONE)
		return t->generation > cluster->generation;
	return ticket_cmp(t, cluster) > 0;
}

/* Pacemaker confirms a change of its configuration before a child process writes it to disk
 * (daemons/based/based_io.c, 2.1.5 to 3.0).  remusd syncs its own ticket before it acts on it.  So
 * after a power failure of all nodes only a node's own ticket may tell of the last takeover. */
void decide_newest_ticket(const char *self, const struct ticket *own, const struct ticket *cluster,
			  const char *nodes, struct newest_ticket *newest)
{
	struct node_line l;
	struct ticket t;

	*newest = (struct newest_ticket){ .ticket = *cluster };
	if (has_missed(cluster, own)) {
		newest->ticket = *own;
		snprintf(newest->node, sizeof(newest->node), "%s", self);
	}
	while (decide_next_line(&nodes, &l)) {
		int order;

		if (strcmp(l.node, self) == 0 || !decide_read_ticket(l.value, &t) ||
		    !has_missed(cluster, &t))
			continue;
		/* Of two holders in one generation neither may boot: an administrator decides. */
		order = ticket_cmp(&t, &newest->ticket);
		if (order > 0 || (order == 0 && decide_is_behind(self, own, &t))) {
			newest->ticket = t;
			memcpy(newest->node, l.node, sizeof(newest->node));
		}
	}
}

struct behind_facts {
	const char *self;
	struct ticket ticket, cluster;
};

static void behind(const void *facts, struct answer *a)
{
	const struct behind_facts *f = facts;

	a->code = decide_is_behind(f->self, &f->ticket, &f->cluster) ? "yes" : "no";
}

static const struct fact behind_table[] = {
	FACT(behind_facts, self, FACT_WORD),
	FACT(behind_facts, ticket, FACT_TICKET),
	FACT(behind_facts, cluster, FACT_TICKET),
	{ 0 },
};

const struct question question_behind = { "behind", behind_table, sizeof(struct behind_facts),
					  behind };

static void stored(const void *facts, struct answer *a)
{
	const struct ticket *t = facts;
	char text[TICKET_STR_MAX];

	a->code = "ticket";
	snprintf(a->value, sizeof(a->value), "%" PRIu64 " %s", t->generation,
		 ticket_to_str(t, text, sizeof(text)));
}

static const struct fact stored_table[] = { { "file", FACT_TICKET_FILE, 0 }, { 0 } };

const struct question question_ticket = { "ticket", stored_table, sizeof(struct ticket), stored };
