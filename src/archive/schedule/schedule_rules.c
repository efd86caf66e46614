/* SPDX-License-Identifier: GPL-2.0-or-later */
/* schedule_rules.c - what is due, who takes it, and what stays; see schedule.h. */
#include <string.h>
#include <sys/param.h>

#include "schedule.h"

#define RETRY_S 3600 /* an attempt may read all disks */
#define OVERDUE_S ((time_t)12 * 3600)

struct archive_plan schedule_plan_of(const struct vm_config *cfg)
{
	return cfg->archive_plan.keep != 0 ? cfg->archive_plan : ARCHIVE_PLAN_DEFAULT;
}

/* A time that the clocks skip or repeat still gives its day one slot: mktime(3) chooses. */
struct schedule_slot schedule_slot_at(const struct archive_plan *p, time_t now)
{
	struct schedule_slot slot = { 0 };
	struct tm today = { 0 };

	(void)localtime_r(&now, &today); /* it fails only beyond the year 2^31 */
	for (int back = 0; back < 3 && (back == 0 || slot.due > now); back++) {
		struct tm at = { .tm_year = today.tm_year,
				 .tm_mon = today.tm_mon,
				 .tm_mday = today.tm_mday - back,
				 .tm_hour = 12,
				 .tm_isdst = -1 };

		(void)mktime(&at); /* for the date alone */
		(void)strftime(slot.day, sizeof(slot.day), "%Y-%m-%d", &at);
		at.tm_hour = (int)p->minute / 60;
		at.tm_min = (int)p->minute % 60;
		at.tm_isdst = -1;
		slot.due = mktime(&at);
	}
	return slot;
}

enum schedule_health schedule_health_of(const struct archive_plan *p,
					const struct schedule_state *s, time_t now)
{
	if (s->failed != 0)
		return SCHEDULE_FAILED;
	return s->began <= now - OVERDUE_S &&
			       strcmp(s->newest, schedule_slot_at(p, now - OVERDUE_S).day) < 0 ?
		       SCHEDULE_OVERDUE :
		       SCHEDULE_FINE;
}

/* The primary leaves the first look to its backup, to spare the guest.  Only it can quiesce. */
bool schedule_is_my_turn(const struct archive_plan *p, const struct schedule_state *s,
			 bool has_backup, time_t now)
{
	const struct schedule_slot slot = schedule_slot_at(p, now);
	const time_t since = slot.due > s->began ? slot.due : s->began;

	if (strcmp(s->newest, slot.day) >= 0)
		return false;
	if (s->failed >= since && s->failed <= now && now - s->failed < RETRY_S)
		return false;
	return !has_backup || p->quiesce || now < since || now - since >= SCHEDULE_LOOK_S;
}

/* It counts archives, so a night without one skips no check.  A short plan has each one read before it
 * is deleted. */
bool schedule_checks_tonight(const struct archive_plan *p, size_t newer)
{
	constexpr unsigned int NIGHTS_MAX = 7;

	return (newer + 1) % MIN(NIGHTS_MAX, MAX(p->keep, p->chain)) == 0;
}

static void keep_with_chain(struct schedule_archive *a, size_t n, struct schedule_archive *from)
{
	while (from != NULL && !from->stays) {
		const char *needs = from->needs;

		from->stays = true;
		from = NULL;
		/* Copies of an archive have one id. */
		for (size_t i = 0; needs[0] != '\0' && i < n; i++)
			if (strcmp(a[i].id, needs) == 0 && (from == NULL || a[i].is_own))
				from = &a[i];
	}
}

void schedule_choose_kept(struct schedule_archive *a, size_t n, unsigned int keep)
{
	for (size_t i = 0; i < n; i++)
		a[i].stays = false;
	for (size_t i = n; i-- > 0;) {
		if (!a[i].is_own || keep > 0)
			keep_with_chain(a, n, &a[i]);
		if (a[i].is_own && keep > 0)
			keep--;
	}
}
