/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_check.h"

bool disk_check_begin(struct disk_check *c, uint32_t limit_ms, uint64_t now_ms)
{
	if (c->running || now_ms < c->due_ms)
		return false;
	if (limit_ms == 0) {
		c->doubt_since_ms = 0; /* a time without checks proves nothing */
		return false;
	}
	c->running = true;
	c->limit_ms = limit_ms;
	if (c->doubt_since_ms == 0)
		c->doubt_since_ms = now_ms;
	return true;
}

static enum disk_verdict turn_bad(struct disk_check *c, enum disk_verdict cause)
{
	bool was_bad = c->bad;

	c->bad = true;
	return was_bad ? DISK_NO_NEWS : cause;
}

enum disk_verdict disk_check_ended(struct disk_check *c, bool stored, uint64_t took_ms,
				   uint64_t now_ms)
{
	bool passed_before = c->passed, was_bad = c->bad;

	c->running = false;
	c->passed = stored && took_ms <= c->limit_ms;
	c->due_ms = now_ms + DISK_RECHECK_MS;
	if (!c->passed)
		return stored ? DISK_NO_NEWS : turn_bad(c, DISK_FAILS);
	c->doubt_since_ms = 0;
	if (was_bad && !passed_before)
		return DISK_NO_NEWS;
	c->bad = false;
	c->due_ms = now_ms + DISK_CHECK_MS;
	return was_bad ? DISK_RECOVERED : DISK_PASSES;
}

enum disk_verdict disk_check_tick(struct disk_check *c, uint64_t now_ms)
{
	if (c->doubt_since_ms == 0 || now_ms - c->doubt_since_ms < DISK_PATIENCE_MS)
		return DISK_NO_NEWS;
	return turn_bad(c, DISK_TOO_SLOW);
}
