/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert.c - see alert.h. */
#include "alert.h"

const char *alert_to_str(enum alert a)
{
	static const char *const words[ALERTS] = { "",		 "failover", "lost",   "regained",
						   "silent",	 "contact",  "failed", "panic",
						   "watchdog",	 "repaired", "risk",   "test",
						   "unarchived", "archived" };

	return words[a];
}

/* A backup loses its checkpoint if the witnesses say that the primary has gone on alone. */
static enum alert_sight fault_of(const struct alert_state *s, enum alert_sight sight)
{
	if (sight == SIGHT_UNPROTECTED || (sight == SIGHT_SYNCS && s->was_protected))
		return SIGHT_UNPROTECTED;
	if (s->had_primary &&
	    (sight == SIGHT_CUT_OFF || (sight == SIGHT_CUT_OFF_EMPTY && !s->had_checkpoint)))
		return SIGHT_CUT_OFF;
	return SIGHT_NOTHING;
}

static void remember(struct alert_state *s, enum alert_sight sight)
{
	switch (sight) {
	case SIGHT_PROTECTED:
		s->was_protected = true;
		/* fall through */
	case SIGHT_SYNCS:
	case SIGHT_UNPROTECTED:
		s->had_primary = s->told_silent = false;
		break;
	case SIGHT_STANDBY:
	case SIGHT_CONNECTED:
		s->had_primary = true;
		s->had_checkpoint = sight == SIGHT_STANDBY;
		/* fall through */
	default:
		s->was_protected = false;
	}
}

static enum alert once(bool *told, bool now, enum alert what)
{
	if (*told == now)
		return ALERT_NONE;
	*told = now;
	return what;
}

enum alert alert_look(struct alert_state *s, enum alert_sight sight, uint64_t now_ms)
{
	enum alert_sight fault;

	remember(s, sight);
	fault = fault_of(s, sight);
	if (fault != s->fault) {
		s->fault = fault;
		s->since_ms = now_ms;
	}
	if (fault != SIGHT_NOTHING && now_ms - s->since_ms >= ALERT_GRACE_MS)
		return fault == SIGHT_CUT_OFF ? once(&s->told_silent, true, ALERT_SILENT) :
						once(&s->told_lost, true, ALERT_LOST);
	if (s->told_silent && (sight == SIGHT_STANDBY || sight == SIGHT_CONNECTED))
		return once(&s->told_silent, false, ALERT_CONTACT);
	if (sight == SIGHT_PROTECTED || sight == SIGHT_STANDBY)
		return once(&s->told_lost, false, ALERT_REGAINED);
	return ALERT_NONE;
}

bool alert_happens(struct alert_state *s, enum alert what, uint64_t now_ms)
{
	if (what == ALERT_FAILOVER) {
		s->was_protected = true;
		return true;
	}
	if (now_ms < s->quiet_until_ms[what])
		return false;
	if (what == ALERT_PANIC) /* the guest mostly ends by it */
		s->quiet_until_ms[ALERT_FAILED] = now_ms + ALERT_GRACE_MS;
	if (what != ALERT_FAILED)
		s->quiet_until_ms[what] = now_ms + ALERT_REPEAT_MS;
	return true;
}

void alert_primary_left(struct alert_state *s)
{
	s->had_primary = false;
}
