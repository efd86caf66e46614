/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert.c - see alert.h. */
#include "alert.h"

/* From since_ms on.  The first comes after the busiest moments of a failover. */
static const uint64_t inquiry_ms[] = { 8000, ALERT_GRACE_MS - 3000 };
constexpr unsigned int INQUIRIES = sizeof(inquiry_ms) / sizeof(inquiry_ms[0]);
constexpr uint64_t EXCUSE_MS = 40'000;

const char *alert_to_str(enum alert a)
{
	static const char *const words[ALERTS] = { "",		 "failover", "lost",   "regained",
						   "silent",	 "contact",  "failed", "panic",
						   "watchdog",	 "repaired", "risk",   "test",
						   "unarchived", "archived", "booted", "down",
						   "up" };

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
		s->has_failed = false;
		/* fall through */
	case SIGHT_SYNCS:
	case SIGHT_UNPROTECTED:
		s->had_primary = s->told_silent = false;
		break;
	case SIGHT_STANDBY:
	case SIGHT_CONNECTED:
		s->had_primary = true;
		s->had_checkpoint = sight == SIGHT_STANDBY;
		s->has_failed = false;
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

static bool awaits_inquiry(const struct alert_state *s)
{
	return s->may_have_excuse && !s->has_failed && s->inquiries < INQUIRIES;
}

enum alert alert_look(struct alert_state *s, enum alert_sight sight, uint64_t now_ms)
{
	enum alert_sight fault;

	remember(s, sight);
	fault = fault_of(s, sight);
	if (fault != s->fault) {
		s->fault = fault;
		s->began_ms = s->since_ms = now_ms;
		s->inquiries = 0;
	}
	if (fault != SIGHT_NOTHING && now_ms >= s->since_ms + ALERT_GRACE_MS && !awaits_inquiry(s))
		return fault == SIGHT_CUT_OFF ? once(&s->told_silent, true, ALERT_SILENT) :
						once(&s->told_lost, true, ALERT_LOST);
	if (s->told_silent && (sight == SIGHT_STANDBY || sight == SIGHT_CONNECTED))
		return once(&s->told_silent, false, ALERT_CONTACT);
	if (sight == SIGHT_PROTECTED || sight == SIGHT_STANDBY)
		return once(&s->told_lost, false, ALERT_REGAINED);
	return ALERT_NONE;
}

enum alert alert_inquiry_due(const struct alert_state *s, uint64_t now_ms)
{
	if (!awaits_inquiry(s) || now_ms < s->since_ms + inquiry_ms[s->inquiries])
		return ALERT_NONE;
	if (s->fault == SIGHT_UNPROTECTED && !s->told_lost)
		return ALERT_LOST;
	return s->fault == SIGHT_CUT_OFF && !s->told_silent ? ALERT_SILENT : ALERT_NONE;
}

void alert_inquired(struct alert_state *s, uint64_t began_ms, bool is_excused, uint64_t now_ms)
{
	if (began_ms != s->began_ms)
		return;
	if (!is_excused) {
		s->inquiries++;
		return;
	}
	s->inquiries = 0;
	s->since_ms = now_ms + EXCUSE_MS;
	s->was_protected = false; /* the sync that follows is planned too */
}

bool alert_happens(struct alert_state *s, enum alert what, uint64_t now_ms)
{
	if (what == ALERT_FAILOVER || what == ALERT_BOOTED) {
		s->was_protected = what == ALERT_FAILOVER;
		s->has_failed = true;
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

/* A node that is first may hang, so the others wait for it only for a while. */
enum alert alert_outage(const struct outage_facts *f)
{
	uint64_t due_ms = f->outage == OUTAGE_STARTS ? OUTAGE_START_MS : OUTAGE_GRACE_MS;

	if (f->outage == OUTAGE_NONE)
		return f->told_here ? ALERT_UP : ALERT_NONE;
	if (f->outage == OUTAGE_PLANNED || f->told_here || f->told_elsewhere)
		return ALERT_NONE;
	if (f->other_is_first)
		due_ms += OUTAGE_GRACE_MS;
	return f->lasted_ms >= due_ms ? ALERT_DOWN : ALERT_NONE;
}
