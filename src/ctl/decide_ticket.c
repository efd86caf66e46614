/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_ticket.c - which ticket is newer. */
#include "decide_ticket.h"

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
