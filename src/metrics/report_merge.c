/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report_merge.c - one history of those of all nodes; see report.h.  It relies on their clocks. */
#include <errno.h>
#include <math.h>
#include <stdlib.h>

#include "report.h"
#include "status_view.h"
#include "util.h"

#define SECONDS (REPORT_SPAN_S + 121) /* report_take() admits a minute more at each end */
#define JITTER_S 2		      /* between two rows of one node */

/* What a row tells of the VM. */
enum insight { OF_NOBODY, OF_SPARE, OF_IDLE_BACKUP, OF_LAST_PRIMARY, OF_BACKUP, OF_PRIMARY };

struct second {
	const struct report_minute *row;
	const struct report *node, *last_primary;
	enum insight insight;
};

static enum insight insight_of(const struct report_minute *m, bool was_primary)
{
	bool watched = m->kind[0] == '\0' || strcmp(m->kind, "protection-off") == 0;

	if (watched && strcmp(m->role, "primary") == 0)
		return OF_PRIMARY;
	if (watched && m->link_up)
		return OF_BACKUP;
	if (strcmp(m->kind, "shut-down") == 0 || (was_primary && strcmp(m->kind, "unknown") != 0))
		return was_primary ? OF_LAST_PRIMARY : OF_IDLE_BACKUP;
	return watched ? OF_IDLE_BACKUP : OF_SPARE;
}

/* A row has the role of its end, so of two alike the earlier one counts. */
static void offer_rows(struct second *day, int64_t from, const struct report *node)
{
	for (size_t i = 0; i < node->minutes; i++) {
		const struct report_minute *m = &node->minute[i];

		for (int64_t back = 0; back < report_minute_s(m); back++) {
			struct second *s = &day[m->at - back - from];
			enum insight insight = insight_of(m, s->last_primary == node);

			if (s->row == NULL || insight > s->insight ||
			    (insight == s->insight && m->at < s->row->at))
				*s = (struct second){ m, node, s->last_primary, insight };
		}
	}
}

/* A part of a primary's row keeps all of its time without protection. */
static struct report_minute part_of(const struct second *s, int64_t end, int64_t seconds)
{
	struct report_minute m = *s->row;
	double *const sums[] = { &m.epochs,    &m.seconds,    &m.safe_s,	 &m.held_s,
				 &m.bytes_raw, &m.bytes_sent, &m.sync_bytes_sent };
	double share = (double)seconds / (double)report_minute_s(&m), bare_s = m.seconds - m.safe_s;

	for (size_t i = 0; i < ARRAY_LEN(sums); i++)
		*sums[i] = round(*sums[i] * share);
	if (s->insight != OF_BACKUP)
		m.safe_s = s->insight == OF_PRIMARY ? fmax(m.seconds - bare_s, 0) : 0;
	m.at = end;
	return m;
}

static void merge_minutes(struct report *r, struct second *day, const struct report *node,
			  size_t nodes)
{
	int64_t from = r->now - REPORT_SPAN_S - 60, end = SECONDS;

	for (size_t n = 0; n < nodes; n++)
		offer_rows(day, from, &node[n]);
	for (struct second *s = day + 1; s < day + SECONDS; s++)
		s->last_primary = s->insight == OF_PRIMARY ? s->node : s[-1].last_primary;
	for (size_t n = 0; n < nodes; n++)
		offer_rows(day, from, &node[n]);
	/* The primary has not finished its minute. */
	if (status_view(r->status).runs_guest)
		while (from + end > r->now - 60 - JITTER_S && day[end - 1].insight < OF_BACKUP)
			end--;
	for (int64_t i = 0, next; i < end; i = next) {
		for (next = i + 1; next < end && day[next].row == day[i].row;)
			next++;
		if (day[i].row != NULL && (next - i > JITTER_S || day[i].insight == OF_PRIMARY))
			r->minute[r->minutes++] = part_of(&day[i], from + next - 1, next - i);
	}
}

/* The primary's events tell what its backup did.  Those of one second stay in their order. */
static void merge_events(struct report *r, const struct report *node)
{
	for (size_t i = 0; i < node->events; i++) {
		const struct report_event *e = &node->event[i];
		size_t at;

		if (strcmp(e->role, "primary") != 0 && e->what[0] == '\0' &&
		    strcmp(e->state, "failed") != 0 && strcmp(e->kind, "shut-down") != 0)
			continue;
		for (at = r->events++; at > 0 && r->event[at - 1].at > e->at; at--)
			r->event[at] = r->event[at - 1];
		r->event[at] = *e;
		r->event[at].node = node->nodes;
	}
}

int report_merge(struct report *r, const struct report *node, size_t nodes)
{
	struct second *day = calloc(SECONDS, sizeof(*day));
	size_t events = 1;

	for (size_t n = 0; n < nodes; n++)
		events += node[n].events;
	r->minute = calloc(SECONDS, sizeof(*r->minute));
	r->event = calloc(events, sizeof(*r->event));
	if (day == NULL || r->minute == NULL || r->event == NULL) {
		free(day);
		return -ENOMEM;
	}
	merge_minutes(r, day, node, nodes);
	for (size_t n = 0; n < nodes; n++)
		merge_events(r, &node[n]);
	free(day);
	return 0;
}
