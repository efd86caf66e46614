/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report_words.c - states as sentences; see report.h. */
#include <string.h>

#include "report.h"

static bool is(const char *a, const char *b)
{
	return a != NULL && strcmp(a, b) == 0;
}

static void primary_words(const struct report_event *e, const char *peer, char *text, size_t bytes)
{
	if (is(e->kind, "protection-off"))
		snprintf(text, bytes, "Runs here, and protection is switched off");
	else if (is(e->state, "protected") && e->link_up)
		snprintf(text, bytes, "Runs here, protected by %s", peer);
	else if (is(e->state, "alone"))
		snprintf(text, bytes, "Runs here alone, not protected");
	else if (is(e->state, "active"))
		snprintf(text, bytes, "Took over, and runs here alone, not protected");
	else if (e->link_up)
		snprintf(text, bytes, "Runs here and is syncing to %s, not yet protected", peer);
	else
		snprintf(text, bytes, "Runs here, not protected: %s is not connected", peer);
}

static void gap_words(const struct report_event *e, char *text, size_t bytes)
{
	snprintf(text, bytes, "%s; %s",
		 is(e->what, "crash")	  ? "remusd crashed or was killed" :
		 is(e->what, "host-down") ? "This host went down" :
		 is(e->what, "stall")	  ? "remusd or its host stalled" :
					    "remusd exited",
		 report_counts(e->kind)	  ? "counted as not protected" :
		 is(e->kind, "shut-down") ? "the VM is shut down" :
					    "the time is not counted");
}

void report_words(const struct report_event *e, const char *peer, char *text, size_t bytes)
{
	if (is(e->what, "takeover"))
		snprintf(text, bytes, "Failover: the guest resumed here");
	else if (is(e->what, "switchover"))
		snprintf(text, bytes, "Planned switchover: the guest moved here");
	else if (is(e->what, "panic"))
		snprintf(text, bytes, "The guest panicked");
	else if (is(e->what, "watchdog"))
		snprintf(text, bytes, "The guest's watchdog fired");
	else if (is(e->what, "repaired"))
		snprintf(text, bytes, "Damage on this host's disk was repaired from the backup");
	else if (is(e->what, "peer-repaired"))
		snprintf(text, bytes, "Damage on the backup's disk was repaired");
	else if (e->what != NULL && *e->what != '\0')
		gap_words(e, text, bytes);
	else if (is(e->state, "failed"))
		snprintf(text, bytes, "Failed%s", is(e->kind, "shut-down") ? "; the VM is shut down" : "");
	else if (is(e->kind, "shut-down"))
		snprintf(text, bytes, "Shut down");
	else if (is(e->kind, "peer-left"))
		snprintf(text, bytes, "Backup: the primary has shut the guest down, or is restarting "
			 "its remusd");
	else if (is(e->role, "primary"))
		primary_words(e, peer, text, bytes);
	else if (is(e->state, "standby"))
		snprintf(text, bytes, "Backup, ready to take over%s%s%s",
			 e->link_up ? " from " : ": ", peer, e->link_up ? "" : " is not connected");
	else if (e->link_up)
		snprintf(text, bytes, "Backup, syncing from %s", peer);
	else
		snprintf(text, bytes, "Backup, empty: %s is not connected", peer);
}

enum report_care report_care(const char *state, bool link_up)
{
	if (is(state, "failed"))
		return CARE_FAILED;
	return (is(state, "protected") && link_up) || is(state, "standby") ? CARE_GOOD : CARE_BARE;
}

bool report_counts(const char *kind)
{
	return kind == NULL || *kind == '\0' || is(kind, "no-remusd");
}

int64_t report_minute_s(const struct report_minute *m)
{
	return m->seconds > 0 && m->seconds < 60 ? (int64_t)m->seconds : 60;
}

enum report_care report_minute_care(const struct report_minute *m)
{
	enum report_care care = report_care(m->state, m->link_up);

	if (!report_counts(m->kind))
		return CARE_UNCOUNTED;
	return care == CARE_GOOD && m->safe_s < m->seconds ? CARE_BARE : care;
}
