/* SPDX-License-Identifier: GPL-2.0-or-later */
/* standby_away.c - see standby_away.h. */
#include "standby_away.h"

#include <time.h>

#include "host_net.h"
#include "standby_priv.h"
#include "util.h"

/* The second between two checks, and as much for a busy host. */
#define CHECK_GAP_MS 2000u
/* The most that max_in_flight in remus.conf(5) allows. */
#define IN_FLIGHT_MAX 16u

/* A hypervisor that pauses this host stops CLOCK_BOOTTIME too; the wall clock is then stepped. */
static bool was_frozen(struct standby_away *a, uint32_t timeout_ms)
{
	uint64_t boot_ms = now_boot_ms(), real_ms, limit_ms = (uint64_t)CHECK_GAP_MS + timeout_ms;
	bool frozen;

	real_ms = now_wall_ns() / NS_PER_MS;
	frozen = a->boot_ms != 0 &&
		 (boot_ms > a->boot_ms + limit_ms || real_ms > a->real_ms + limit_ms);
	a->boot_ms = boot_ms;
	a->real_ms = real_ms;
	return frozen;
}

void standby_away_note(struct standby *s, enum away cause)
{
	if (s->away.cause == AWAY_NO)
		s->away.cause = cause;
	s->away.epoch = s->engine.committed;
}

void standby_away_check(struct standby *s)
{
	struct standby_away *a = &s->away;

	/* So many epochs cannot have waited in the socket: the primary has heard from us since. */
	if (s->conn != NULL && s->engine.committed > a->epoch + IN_FLIGHT_MAX)
		a->cause = AWAY_NO;
	if (was_frozen(a, s->env->cfg->link_timeout_ms))
		standby_away_note(s, AWAY_FROZEN);
	if (s->conn != NULL && !a->overslept && conn_overslept(s->conn)) {
		a->overslept = true;
		standby_away_note(s, AWAY_FROZEN);
	}
	if (s->conn == NULL && a->cause == AWAY_NO && a->had_carrier &&
	    host_has_carrier(&env_self(s->env)->addr) == 0)
		standby_away_note(s, AWAY_UNPLUGGED);
}

void standby_away_reset(struct standby *s)
{
	s->away = (struct standby_away){
		.cause = AWAY_NO, .had_carrier = host_has_carrier(&env_self(s->env)->addr) > 0
	};
	standby_away_check(s);
}

const char *standby_away(struct standby *s)
{
	static const char *const causes[] = {
		[AWAY_RESTARTED] = "its remusd was restarted",
		[AWAY_NO] = "",
		[AWAY_FROZEN] = "its remusd or host was frozen",
		[AWAY_UNPLUGGED] = "its replication interface was down",
		[AWAY_HUNG_UP] = "it ended or refused a connection from the primary",
	};

	standby_away_check(s); /* after a freeze, a command may come before the timer */
	return commit_restorable(&s->engine) ? causes[s->away.cause] : "";
}
