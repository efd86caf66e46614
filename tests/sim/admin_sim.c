/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_sim.c - one schedule after another, by schedules.h; see admin_world.h. */
#include <inttypes.h>
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "admin_world.h"
#include "boot_choice.h"
#include "schedules.h"
#include "undo.h"

#define STEPS_MAX 300u

struct world world;
static jmp_buf violated;

static const char *const rules[RULES] = {
	[OVERWRITE_ANY] = "overwrite-any",
	[NO_DEPARTURE] = "no-departure",
	[NO_ADOPTION] = "no-adoption",
	[NO_NAMING] = "no-naming",
	[NO_IDENTITY] = "no-identity",
	[NO_TIMES] = "no-times",
	[NO_STAMPS] = "no-stamps",
	[NO_INSPECTION] = "no-inspection",
	[NO_RECORD_SYNC] = "no-record-sync",
	[NO_TIMES_SYNC] = "no-times-sync",
	[NO_VERIFICATION] = "no-verification",
	[NO_PROGRESS] = "no-progress",
	[OUTDOES_BLANK] = "outdoes-blank",
	[CLAIMS_UNASKED] = "claims-unasked",
	[NO_UNDO] = "no-undo",
	[NO_UNDO_SYNC] = "no-undo-sync",
};

#define WRAP(type, function, ...)            \
	type __real_##function(__VA_ARGS__); \
	type __wrap_##function(__VA_ARGS__); \
	type __wrap_##function(__VA_ARGS__)

WRAP(enum overwrite, disks_may_overwrite, const struct disk_summary *source,
     const struct disk_summary *target)
{
	if (world.broken == CLAIMS_UNASKED && source->condition == DISKS_KNOWN &&
	    (source->lineage.flags & LINEAGE_PAIRED) == 0 && target->condition == DISKS_NEW &&
	    (target->content & ~source->content) == 0)
		return OVERWRITE_YES;
	return world.broken == OVERWRITE_ANY ? OVERWRITE_YES :
					       __real_disks_may_overwrite(source, target);
}

WRAP(enum boot_choice, boot_choose, const struct boot_facts *f)
{
	if (world.broken == OUTDOES_BLANK && f->peer == PEER_DISKS_HEARD && f->there.content == 0 &&
	    f->here.condition == DISKS_KNOWN && f->here.content != 0 && !f->here.torn)
		return BOOT_ONLY_HERE;
	return __real_boot_choose(f);
}

WRAP(bool, progress_is_behind, const struct disk_progress *a, const struct disk_progress *b)
{
	return world.broken != NO_PROGRESS && __real_progress_is_behind(a, b);
}

WRAP(int, guard_advance, struct guard *g)
{
	return world.broken == NO_DEPARTURE ? 0 : __real_guard_advance(g);
}

WRAP(int, guard_adopt, struct guard *g, const struct lineage *l)
{
	struct disk_summary ours;

	guard_summary(g, &ours);
	return __real_guard_adopt(g, world.broken == NO_ADOPTION ? &ours.lineage : l);
}

WRAP(int, guard_accept, struct guard *g, bool claim, uint64_t named_ms)
{
	return __real_guard_accept(g, claim, world.broken == NO_NAMING ? 0 : named_ms);
}

WRAP(int, undo_begin, struct undo *u, const struct undo_copy *copy,
     const struct disk_summary *older)
{
	return __real_undo_begin(u, copy, world.broken == NO_UNDO ? NULL : older);
}

WRAP(void, held_valve, struct held *h, bool open)
{
	(void)h;
	(void)open;
}

WRAP(int, clock_gettime, clockid_t clock, struct timespec *t)
{
	if (world.acting == NULL)
		return __real_clock_gettime(clock, t);
	t->tv_sec = (time_t)(clock_of(world.acting) / SECONDS);
	t->tv_nsec = (long)(clock_of(world.acting) % SECONDS);
	return 0;
}

uint64_t draw(uint64_t below)
{
	return splitmix64(&world.random) % below;
}

bool chance(unsigned int percent)
{
	return draw(100) < percent;
}

char name(const struct node *n)
{
	return (char)('A' + (n - world.node));
}

void tell(const char *fmt, ...)
{
	va_list ap;

	if (!world.verbose)
		return;
	va_start(ap, fmt);
	printf("%10" PRIu64 " ms ", world.now_ns / MS);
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
	longjmp(violated, 1);
}

bool worked(const struct node *n, int rc, const char *what)
{
	if (rc < 0 && !n->dead)
		violate("%c: %s: %s", name(n), what, strerror(-rc));
	return !n->dead;
}

static const char *run_schedule(uint64_t seed, void *counts)
{
	world.n = counts;
	world.random = seed;
	world.n->schedules++;
	if (setjmp(violated) != 0)
		return world.violation;
	cluster_reset();
	for (uint64_t steps = 20 + draw(STEPS_MAX); steps > 0; steps--)
		cluster_step();
	world.n->undisturbed += !world.meddled;
	cluster_heal();
	return "";
}

static void print_counts(const void *counts)
{
	const struct counts *n = counts;

	printf("schedules=%" PRIu64, n->schedules);
#define SHOW(count) printf(" " #count "=%" PRIu64, n->count)
	SHOW(steps);
	SHOW(undisturbed);
	SHOW(boots);
	SHOW(manual_boots);
	SHOW(takeovers);
	SHOW(kills);
	SHOW(power_cuts);
	SHOW(copies);
	SHOW(refusals);
	SHOW(changes);
	SHOW(noticed);
	SHOW(unnoticed);
	SHOW(swaps);
	SHOW(namings);
	SHOW(restores);
	SHOW(compared);
	SHOW(repairs);
	SHOW(rollbacks);
	SHOW(undone);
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
		.name = "admin_sim",
		.about = "Disks that an administrator changes, replaces, swaps and blanks.",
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
	return schedules_main(&s, argc, argv);
}
