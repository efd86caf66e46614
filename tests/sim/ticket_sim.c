/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ticket_sim.c - one schedule after another, by schedules.h; see ticket_world.h.
 */
#include <inttypes.h>
#include <stdio.h>

#include "schedules.h"
#include "ticket_world.h"

/* After everything has healed, a guest has to serve within this time, and for
 * longer than a lease that it may have had before. */
#define PROGRESS_US (15000 * MS)
#define FRAMES_AGAIN 3
#define EVENTS_MAX 100000u

static bool step(uint64_t until, struct counts *n, uint64_t limit)
{
	if (n->events > limit)
		violate("progress: the world spins");
	return world.violation[0] == '\0' && world_step(until);
}

static const char *run_schedule(uint64_t seed, void *counts)
{
	struct counts *n = counts;
	uint64_t healed, limit = n->events + EVENTS_MAX;

	world_reset(seed, n);
	witnesses_reset();
	outside_reset();
	nodes_reset();
	cluster_reset();
	while (step(world.k.faults_us, n, limit))
		;
	cluster_heal();
	healed = world.now;
	outside_count_from(healed + world.k.lease_max_ms * MS * 3 / 2);
	while (world.violation[0] == '\0' && outside_counted() < FRAMES_AGAIN)
		if (!step(healed + PROGRESS_US, n, limit))
			violate("progress: nobody serves, %u ms after all "
				"healed", (unsigned int)(PROGRESS_US / MS));
	n->healed_us += world.now - healed;
	cluster_free();
	nodes_free();
	n->schedules++;
	return world.violation;
}

static void print_counts(const void *counts)
{
	const struct counts *n = counts;

	printf("schedules=%" PRIu64 " events=%" PRIu64 " frames=%" PRIu64
	       " late_frames=%" PRIu64 " boots=%" PRIu64 " takeovers=%" PRIu64
	       " alone=%" PRIu64 " protected=%" PRIu64 " fences=%" PRIu64
	       " crashes=%" PRIu64 " freezes=%" PRIu64 " stays=%" PRIu64
	       " deaths=%" PRIu64 " healed_ms=%" PRIu64,
	       n->schedules, n->events, n->frames, n->late_frames, n->boots,
	       n->takeovers, n->alone, n->protects, n->fences, n->crashes,
	       n->freezes, n->stays, n->deaths,
	       n->schedules == 0 ? 0 : n->healed_us / MS / n->schedules);
	printf(" wipes=%" PRIu64 " restores=%" PRIu64 " rosters=%" PRIu64 " refoundings=%" PRIu64,
	       n->wipes, n->restores, n->rosters, n->refoundings);
}

static void break_it(unsigned int rule)
{
	broken = (enum rule)rule;
}

static void tell(void)
{
	world.verbose = true;
}

int main(int argc, char **argv)
{
	const struct schedules s = {
		.name = "ticket_sim",
		.about = "Witnesses, two to four nodes and who fences them in virtual time, "
			 "through random faults.",
		.rules = broken_names,
		.nrules = RULES,
		.counts_bytes = sizeof(struct counts),
		.break_rule = break_it,
		.tell = tell,
		.run = run_schedule,
		.print = print_counts,
	};

	return schedules_main(&s, argc, argv);
}
