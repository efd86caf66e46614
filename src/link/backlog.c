/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backlog.c - see backlog.h. */
#include "backlog.h"

#include "util.h"

#define FIRST_BYTES (UINT64_C(256) << 10)
/* Heartbeats and the like. */
#define FEW_BYTES 1024u
/* TCP sends in bursts: the rate is an average over about this time. */
#define AVERAGE_NS (32 * NS_PER_MS)

void backlog_init(struct backlog *b)
{
	*b = (struct backlog){ .limit = FIRST_BYTES };
}

uint64_t backlog_allows(const struct backlog *b, uint64_t given)
{
	uint64_t at_most = b->last.waiting + (given - b->last.given);

	return at_most <= b->limit / 2 ? b->limit - at_most : 0;
}

static uint64_t next_limit(const struct backlog *b, const struct backlog_sample *s)
{
	uint64_t had = b->last.waiting + (s->given - b->last.given);
	uint64_t sent = had - min_u64(had, s->waiting);

	if (s->waiting <= FEW_BYTES)
		return 2 * b->limit;
	return (b->limit * AVERAGE_NS + sent * BACKLOG_NS) /
	       (AVERAGE_NS + (s->now_ns - b->last.now_ns));
}

uint64_t backlog_measure(struct backlog *b, const struct backlog_sample *s)
{
	/* A writer that comes back late had nothing to write: the link did not wait for it. */
	if (b->held && s->now_ns - b->last.now_ns <= AVERAGE_NS)
		b->limit = min_u64(max_u64(next_limit(b, s), BACKLOG_MIN_BYTES), BACKLOG_MAX_BYTES);
	b->last = *s;
	b->held = backlog_allows(b, s->given) == 0;
	return backlog_allows(b, s->given);
}

/* The loop's timers count milliseconds. */
uint64_t backlog_wait_ns(const struct backlog *b)
{
	uint64_t excess = b->last.waiting - min_u64(b->last.waiting, b->limit / 2);

	return min_u64(max_u64(excess * BACKLOG_NS / b->limit, NS_PER_MS), BACKLOG_NS);
}
