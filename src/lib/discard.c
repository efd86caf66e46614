/* SPDX-License-Identifier: GPL-2.0-or-later */
/* discard.c - see discard.h. */
#include "discard.h"

#include <stddef.h>

enum reason { REASON_NONE, REASON_ORDERED, REASON_ELSEWHERE, REASON_VOID };

/* Against mistakes, not against an attacker: an initialiser cannot hit it by chance. */
static uint64_t seal(uint32_t kind, uint32_t reason)
{
	return (((uint64_t)kind << 32U | reason) + 1) * UINT64_C(0x9e3779b97f4a7c15);
}

static bool is_void(enum copy_kind kind, const struct copy_facts *f)
{
	/* A disk outlives its guest and its ticket, and a torn one may still be the best there is. */
	if (kind == COPY_DISK)
		return f->empty;
	return f->empty || f->superseded || f->ended || f->torn;
}

static enum reason reason_for(enum copy_kind kind, const struct copy_facts *f)
{
	if (is_void(kind, f))
		return REASON_VOID;
	if (f->other_as_new && f->other_may_run)
		return REASON_ELSEWHERE;
	return (f->ordered & (unsigned int)kind) != 0 ? REASON_ORDERED : REASON_NONE;
}

struct discard_permit discard_decide(enum copy_kind kind, const struct copy_facts *facts)
{
	enum reason reason = reason_for(kind, facts);

	if (reason == REASON_NONE)
		return (struct discard_permit){ 0 };
	return (struct discard_permit){ kind, reason, seal(kind, reason) };
}

static bool is_sealed(const struct discard_permit *p)
{
	return p != NULL && p->seal_ == seal(p->kind_, p->reason_);
}

bool discard_allowed(const struct discard_permit *permit, enum copy_kind kind)
{
	return is_sealed(permit) && permit->kind_ == (uint32_t)kind;
}

const char *discard_reason(const struct discard_permit *permit)
{
	switch (is_sealed(permit) ? permit->reason_ : REASON_NONE) {
	case REASON_ORDERED:
		return "ordered";
	case REASON_ELSEWHERE:
		return "elsewhere";
	case REASON_VOID:
		return "void";
	default:
		return "none";
	}
}
