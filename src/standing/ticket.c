/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ticket.h"

#include <stdio.h>
#include <string.h>

struct ticket ticket_make(uint64_t generation, enum ticket_state state, const char *holder,
			  const char *backup)
{
	struct ticket t = { .generation = generation, .state = state };

	memcpy(t.holder, holder, strnlen(holder, VM_NAME_MAX));
	memcpy(t.backup, backup, strnlen(backup, VM_NAME_MAX));
	return t;
}

const char *ticket_to_str(const struct ticket *t, char *buf, size_t bytes)
{
	switch (t->state) {
	case TICKET_PROTECTED:
		snprintf(buf, bytes, "protected(%s,%s)", t->holder, t->backup);
		break;
	case TICKET_ALONE:
		snprintf(buf, bytes, "alone(%s)", t->holder);
		break;
	default:
		snprintf(buf, bytes, "none");
	}
	return buf;
}

/* Place in the order within a generation; see ticket.h. */
static int rank(enum ticket_state s)
{
	switch (s) {
	case TICKET_PROTECTED: return 0;
	case TICKET_NONE: return 1;
	case TICKET_ALONE: return 2;
	}
	return 1;
}

int ticket_cmp(const struct ticket *a, const struct ticket *b)
{
	if (a->generation != b->generation)
		return a->generation < b->generation ? -1 : 1;
	return rank(a->state) - rank(b->state);
}

bool ticket_equal(const struct ticket *a, const struct ticket *b)
{
	return a->generation == b->generation && a->state == b->state &&
	       strcmp(a->holder, b->holder) == 0 &&
	       strcmp(a->backup, b->backup) == 0;
}

uint64_t generation_vm_id(uint64_t generation)
{
	return generation / GENERATIONS_PER_VM;
}

uint64_t generation_count(uint64_t generation)
{
	return generation % GENERATIONS_PER_VM;
}

uint64_t ticket_position(const struct ticket *t)
{
	return t->generation != 0 ? t->generation : t->vm_id * GENERATIONS_PER_VM;
}

uint64_t ticket_vm_id(const struct ticket *t)
{
	return generation_vm_id(ticket_position(t));
}

bool generation_is_leftover(uint64_t generation, uint64_t vm_id)
{
	return generation_count(generation) != 0 && generation_vm_id(generation) < vm_id;
}

void ticket_drop_leftover(struct ticket *t, const struct ticket *own)
{
	if (own->generation == 0 && generation_is_leftover(t->generation, own->vm_id))
		memset(t, 0, sizeof(*t));
}

bool ticket_is_alone(const struct ticket *t, const char *node)
{
	return t->state == TICKET_ALONE && strcmp(t->holder, node) == 0;
}

bool ticket_had_part(const struct ticket *known, const char *self)
{
	return known->state == TICKET_NONE || strcmp(known->holder, self) == 0 ||
	       (known->state == TICKET_PROTECTED && strcmp(known->backup, self) == 0);
}

const char *ticket_last_holder(const struct ticket *t)
{
	const char *name = t->state != TICKET_NONE ? t->holder : t->newest[0];

	return name[0] != '\0' ? name : "another node";
}
