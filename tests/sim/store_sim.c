/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_sim.c - one schedule after another, by schedules.h; see store_world.h.
 */
#include <inttypes.h>
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include "schedules.h"
#include "store_world.h"

#define STEPS_MAX 400u

struct world world;
static jmp_buf violated;

static const char *const rules[RULES] = {
	[NO_JOURNAL_SYNC] = "no-journal-sync",
	[NO_MAP_SYNC] = "no-map-sync",
	[NO_DISK_SYNC] = "no-disk-sync",
	[NO_MARKS] = "no-marks",
	[FORGET_FLUSH] = "forget-flush",
	[WRITE_UNACKED] = "write-unacked",
	[DROP_EARLY] = "drop-early",
	[CONFIRM_UNDURABLE] = "confirm-undurable",
	[ONE_MAP] = "one-map",
	[TORN_EPOCH] = "torn-epoch",
	[MISS_WRITES] = "miss-writes",
	[CLEAR_EARLY] = "clear-early",
	[FORGET_EARLY] = "forget-early",
	[FORMERS_UNMARKED] = "formers-unmarked",
	[FORMERS_UNSTORED] = "formers-unstored",
	[FORMERS_TRUSTED] = "formers-trusted",
	[TRUST_ANY_MAP] = "trust-any-map",
	[FORGET_NEW_WRITES] = "forget-new-writes",
	[HASHES_UNSTORED] = "hashes-unstored",
};

bool __real_changes_mark(struct changes *c, uint64_t offset, uint64_t bytes);
bool __wrap_changes_mark(struct changes *c, uint64_t offset, uint64_t bytes);

bool __wrap_changes_mark(struct changes *c, uint64_t offset, uint64_t bytes)
{
	return world.broken != NO_MARKS && __real_changes_mark(c, offset, bytes);
}

void __real_formers_mark(struct formers *f, unsigned int disk, uint64_t offset, uint64_t bytes);
void __wrap_formers_mark(struct formers *f, unsigned int disk, uint64_t offset, uint64_t bytes);

void __wrap_formers_mark(struct formers *f, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	if (world.broken != FORMERS_UNMARKED)
		__real_formers_mark(f, disk, offset, bytes);
}

int __real_formers_store(struct formers *f);
int __wrap_formers_store(struct formers *f);

int __wrap_formers_store(struct formers *f)
{
	return world.broken == FORMERS_UNSTORED ? 0 : __real_formers_store(f);
}

int __real_hashes_store(struct hashes *h);
int __wrap_hashes_store(struct hashes *h);

int __wrap_hashes_store(struct hashes *h)
{
	return world.broken == HASHES_UNSTORED && chance(50) ? 0 : __real_hashes_store(h);
}

bool __real_progress_proves(const struct disk_progress *theirs, const struct disk_progress *ours);
bool __wrap_progress_proves(const struct disk_progress *theirs, const struct disk_progress *ours);

bool __wrap_progress_proves(const struct disk_progress *theirs, const struct disk_progress *ours)
{
	return world.broken == TRUST_ANY_MAP || __real_progress_proves(theirs, ours);
}

uint64_t draw(uint64_t below)
{
	return splitmix64(&world.random) % below;
}

bool chance(unsigned int percent)
{
	return draw(100) < percent;
}

void tell(const char *fmt, ...)
{
	va_list ap;

	if (!world.verbose)
		return;
	va_start(ap, fmt);
	printf("%6" PRIu64 " ", world.n->steps);
	vprintf(fmt, ap);
	putchar('\n');
	va_end(ap);
}

void violate(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(world.violation, sizeof(world.violation), fmt, ap);
	va_end(ap);
	tell("%s", world.violation);
	longjmp(violated, 1); /* nothing after it means anything */
}

static const char *run_schedule(uint64_t seed, void *counts)
{
	world.n = counts;
	world.seed = world.random = seed;
	world.violation[0] = '\0';
	world.n->schedules++;
	if (setjmp(violated) != 0)
		return world.violation;
	guest_reset();
	nodes_reset();
	for (uint64_t steps = 20 + draw(STEPS_MAX); steps > 0; steps--)
		nodes_step();
	nodes_end();
	return "";
}

static void print_counts(const void *counts)
{
	const struct counts *n = counts;

	printf("schedules=%" PRIu64 " steps=%" PRIu64 " reads=%" PRIu64
	       " epochs=%" PRIu64 " takeovers=%" PRIu64 " cold_boots=%" PRIu64
	       " power_cuts=%" PRIu64 " store_deaths=%" PRIu64 " resyncs=%" PRIu64
	       " resync_cuts=%" PRIu64 " recover_cuts=%" PRIu64
	       " step_cuts=%" PRIu64 " resynced=%" PRIu64 " of_regions=%" PRIu64
	       " returns=%" PRIu64 " rollbacks=%" PRIu64 " rollbacks_noticed=%" PRIu64
	       " hashes=%" PRIu64,
	       n->schedules, n->steps, n->reads, n->epochs, n->takeovers,
	       n->cold_boots, n->power_cuts, n->store_deaths, n->resyncs,
	       n->resync_cuts, n->recover_cuts, n->step_cuts, n->resynced,
	       n->regions, n->returns, n->rollbacks, n->rollbacks_noticed, n->hashes);
}

static void break_it(unsigned int rule)
{
	world.broken = (enum rule)rule;
}

static void be_verbose(void)
{
	world.verbose = true;
}

int main(int argc, char **argv)
{
	const struct schedules s = {
		.name = "store_sim",
		.about = "A guest's disks on two of up to four nodes, through random failures.",
		.rules = rules,
		.nrules = RULES,
		.counts_bytes = sizeof(struct counts),
		.break_rule = break_it,
		.tell = be_verbose,
		.run = run_schedule,
		.print = print_counts,
	};

	/* The store's buffers are a megabyte each: no mmap(2) for every schedule. */
	mallopt(M_MMAP_THRESHOLD, 64 << 20);
	mallopt(M_TRIM_THRESHOLD, 512 << 20);
	nodes_init();
	return schedules_main(&s, argc, argv);
}
