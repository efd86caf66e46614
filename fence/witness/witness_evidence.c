/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "witness_evidence.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

void evidence_init(struct evidence *e, const char *const *node, unsigned int nodes,
		   uint32_t interval_ms, uint32_t timeout_ms, uint64_t now_ms)
{
	memset(e, 0, sizeof(*e));
	e->nodes = (int)nodes;
	memcpy(e->node, node, nodes * sizeof(*node));
	e->probe_ms = interval_ms + timeout_ms;
	e->window_ms = e->probe_ms > EVIDENCE_REPORT_MS ? e->probe_ms
							: EVIDENCE_REPORT_MS;
	e->looking_since_ms = now_ms;
}

void evidence_blinked(struct evidence *e, uint64_t now_ms)
{
	e->looking_since_ms = now_ms;
}

void evidence_dozed(struct evidence *e, uint64_t now_ms)
{
	e->dozed_ms = now_ms;
}

int evidence_node(const struct evidence *e, const char *node)
{
	for (int i = 0; i < e->nodes; i++) {
		if (strcmp(e->node[i], node) == 0)
			return i;
	}
	return -1;
}

void evidence_probed(struct evidence *e, unsigned int i, bool up,
		     uint64_t asked_ms, uint64_t now_ms, const char *why)
{
	struct evidence_probe *p = &e->probe[i];

	p->up = up;
	p->tried_ms = now_ms;
	if (up) {
		p->asked_ms = asked_ms;
		p->answered_ms = now_ms;
	}
	snprintf(p->why, sizeof(p->why), "%s", up ? "" : why);
	for (char *ch = p->why; *ch != '\0'; ch++) { /* it becomes JSON */
		if (*ch < ' ' || *ch > '~')
			*ch = '?';
	}
}

bool evidence_is_fresh(const struct evidence_report *r, uint64_t now_ms)
{
	return r->at_ms != 0 && now_ms - r->at_ms <= EVIDENCE_REPORT_MS;
}

static bool serves(const struct evidence *e, int i, uint64_t now_ms)
{
	return e->report[i].serving && evidence_is_fresh(&e->report[i], now_ms);
}

static bool another_serves(const struct evidence *e, int than, uint64_t now_ms)
{
	for (int i = 0; i < e->nodes; i++) {
		if (i != than && serves(e, i, now_ms))
			return true;
	}
	return false;
}

/* When the promise of the last report began to count. */
static uint64_t promised_ms(const struct evidence *e, int i)
{
	return e->report[i].at_ms > e->dozed_ms ? e->report[i].at_ms
						: e->dozed_ms;
}

/* May it still serve?  Twice as late as it was lately is not too late. */
static bool keeps_its_word(const struct evidence *e, int i, uint64_t now_ms)
{
	uint32_t late = 2 * e->late_ms[i];

	if (e->report[i].next_ms == 0)
		return true;
	if (late < EVIDENCE_LATE_MS)
		late = EVIDENCE_LATE_MS;
	return now_ms <= promised_ms(e, i) + e->report[i].next_ms + late;
}

/* The latest that it was, which is forgotten within some seconds. */
static void note_lateness(struct evidence *e, int i, uint64_t now_ms)
{
	const struct evidence_report *r = &e->report[i];
	uint64_t late = 0;

	if (r->at_ms != 0 && r->next_ms != 0 &&
	    now_ms > promised_ms(e, i) + r->next_ms)
		late = now_ms - promised_ms(e, i) - r->next_ms;
	if (late > EVIDENCE_REPORT_MS)
		late = EVIDENCE_REPORT_MS;
	e->late_ms[i] -= e->late_ms[i] / 16;
	if (late > e->late_ms[i])
		e->late_ms[i] = (uint32_t)late;
}

int evidence_reported(struct evidence *e, const char *node,
		      const struct evidence_report *r, uint64_t now_ms)
{
	int i = evidence_node(e, node);

	if (i < 0)
		return -ENOENT;
	if (r->ceased && !r->serving && e->report[i].serving &&
	    !another_serves(e, i, now_ms)) {
		e->void_until_ms = now_ms;
		e->ceased_ms[i] = now_ms;
	}
	note_lateness(e, i, now_ms);
	e->report[i] = *r;
	e->report[i].at_ms = now_ms;
	return 0;
}

static bool report_line(const struct evidence *e, int i, uint64_t now_ms,
			char why[EVIDENCE_WHY_MAX])
{
	if (!serves(e, i, now_ms))
		return false;
	snprintf(why, EVIDENCE_WHY_MAX, "%s's remusd served %llu ms ago",
		 e->node[i],
		 (unsigned long long)(now_ms - e->report[i].at_ms));
	return true;
}

/* The service answered who asked later than `after_ms`, as far as that was not
 * taken back. */
static bool service_line(const struct evidence *e, uint64_t after_ms,
			 uint64_t now_ms, char why[EVIDENCE_WHY_MAX])
{
	if (after_ms < e->void_until_ms)
		after_ms = e->void_until_ms;
	for (unsigned int i = 0; i < e->probes; i++) {
		const struct evidence_probe *p = &e->probe[i];

		if (p->answered_ms == 0 || p->asked_ms <= after_ms ||
		    now_ms - p->answered_ms > e->probe_ms)
			continue;
		snprintf(why, EVIDENCE_WHY_MAX,
			 "service %.64s answered %llu ms ago", p->text,
			 (unsigned long long)(now_ms - p->answered_ms));
		return true;
	}
	return false;
}

/* Whose is the copy that answers: of node[], or -1: not known. */
static int whose(const struct evidence *e, const struct ticket *accepted,
		 uint64_t now_ms)
{
	for (int i = 0; i < e->nodes; i++) {
		if (serves(e, i, now_ms) && !another_serves(e, i, now_ms) &&
		    (accepted == NULL ||
		     e->report[i].generation >= accepted->generation))
			return i;
	}
	return accepted == NULL ? -1 : evidence_node(e, accepted->holder);
}

static bool against_fence(const struct evidence *e, const char *target,
			  const struct ticket *accepted, uint64_t now_ms,
			  char why[EVIDENCE_WHY_MAX])
{
	int t = evidence_node(e, target), w;

	if (t >= 0 && report_line(e, t, now_ms, why))
		return true;
	if (t < 0 || !service_line(e, 0, now_ms, why))
		return false;
	w = whose(e, accepted, now_ms);
	if (w >= 0 && w != t)
		why[0] = '\0';
	return w < 0 || w == t;
}

/* The primary is there, and either serves or wants to go on alone: who only lost
 * its backup keeps the guest. */
static bool primary_line(const struct evidence *e, int i, uint64_t now_ms,
			 char why[EVIDENCE_WHY_MAX])
{
	const struct evidence_report *r = &e->report[i];

	if (!keeps_its_word(e, i, now_ms))
		return false;
	if (report_line(e, i, now_ms, why))
		return true;
	if (!r->asking || !evidence_is_fresh(r, now_ms))
		return false;
	snprintf(why, EVIDENCE_WHY_MAX,
		 "%s's remusd asked %llu ms ago to run "
		 "alone", e->node[i], (unsigned long long)(now_ms - r->at_ms));
	return true;
}

/* BOOT and TAKEOVER. */
static bool against_another(const struct evidence *e,
			    const struct ticket_message *m, uint64_t now_ms,
			    char why[EVIDENCE_WHY_MAX])
{
	bool takeover = m->purpose == TICKET_FOR_TAKEOVER;
	uint64_t after = 0;

	for (int i = 0; i < e->nodes; i++) {
		if (strcmp(e->node[i], m->from) != 0 &&
		    (takeover ? primary_line(e, i, now_ms, why)
			      : report_line(e, i, now_ms, why)))
			return true;
	}
	if (takeover && m->parted && now_ms > m->parted_ms)
		after = now_ms - m->parted_ms;
	return service_line(e, after, now_ms, why);
}

bool evidence_against(const struct evidence *e, const struct ticket_message *m,
		      const struct ticket *accepted, uint64_t now_ms,
		      char why[EVIDENCE_WHY_MAX])
{
	why[0] = '\0';
	if (m->question != TICKET_PREPARE ||
	    (m->purpose != TICKET_FOR_TAKEOVER &&
	     m->purpose != TICKET_FOR_BOOT && m->purpose != TICKET_FOR_FENCE))
		return false;
	if (now_ms - e->looking_since_ms < e->window_ms) {
		snprintf(why, EVIDENCE_WHY_MAX,
			 "just started, observing for less than %u ms",
			 e->window_ms);
		return true;
	}
	if (m->purpose == TICKET_FOR_FENCE)
		return against_fence(e, m->target, accepted, now_ms, why);
	return against_another(e, m, now_ms, why);
}

uint32_t evidence_lasts_ms(const struct evidence *e, const struct ticket_message *m,
			   const struct ticket *accepted, uint64_t now_ms)
{
	uint32_t lasts = 0, over = e->window_ms + 1;
	struct ticket_message later = *m;
	char why[EVIDENCE_WHY_MAX];

	/* What counts until then does not begin to count again. */
	while (over - lasts > 1) {
		uint32_t ms = lasts + (over - lasts) / 2;

		later.parted_ms = m->parted_ms > UINT32_MAX - ms
					  ? UINT32_MAX
					  : m->parted_ms + ms;
		if (evidence_against(e, &later, accepted, now_ms + ms, why))
			lasts = ms;
		else
			over = ms;
	}
	return over;
}

bool evidence_seen(const struct evidence *e, const struct ticket *accepted,
		   uint64_t now_ms, int *where, char why[EVIDENCE_WHY_MAX])
{
	why[0] = '\0';
	*where = -1;
	for (int i = 0; i < e->nodes; i++) {
		if (report_line(e, i, now_ms, why)) {
			*where = i;
			return true;
		}
	}
	if (!service_line(e, 0, now_ms, why))
		return false;
	*where = whose(e, accepted, now_ms);
	return true;
}
