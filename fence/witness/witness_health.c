/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_health.c - whether nodes can count on this witness: it stores, and is not leaving. */
#include <string.h>

#include "util.h"
#include "witness_priv.h"

/* A node waits so long for a reply: witness_timeout's default.  A longer one helps only while both
 * replies of a round fit into the 3 s of a takeover's request. */
#define TIMEOUT_MS_MIN 500
#define TIMEOUT_MS_MAX 1300
/* The share of the network and of the two event loops. */
#define TRANSIT_MS 50

void witness_disk_checked(struct witness *w, bool stores)
{
	w->cannot_store = !stores;
}

uint32_t witness_store_limit_ms(const struct witness *w, uint64_t boot_ms)
{
	uint64_t timeout_ms = TIMEOUT_MS_MAX;
	bool reported = false;

	EACH_VM(v, w) {
		for (int i = 0; i < v->evidence.nodes; i++) {
			const struct evidence_report *r = &v->evidence.report[i];

			if (!evidence_is_fresh(r, boot_ms))
				continue;
			reported = true;
			timeout_ms = min_u64(timeout_ms, r->timeout_ms);
		}
	}
	return reported ? (uint32_t)max_u64(timeout_ms, TIMEOUT_MS_MIN) - TRANSIT_MS : 0;
}

void witness_leave(struct witness *w)
{
	w->leaving = true;
}

/* A seat counts towards the size of a majority, whatever its ID is. */
static bool has_seat(const struct seats *s, const char *name)
{
	for (unsigned int i = 0; i < s->n; i++)
		if (strcmp(s->seat[i].name, name) == 0)
			return true;
	return false;
}

/* A standby may just have been handed the guest, and is about to ask for the ticket. */
static bool copy_reports(const struct evidence *e, uint64_t now_ms)
{
	for (int i = 0; i < e->nodes; i++) {
		const struct evidence_report *r = &e->report[i];

		if (evidence_is_fresh(r, now_ms) && !r->ceased &&
		    (strcmp(r->role, "primary") == 0 || strcmp(r->state, "standby") == 0 ||
		     r->state[0] == '\0'))
			return true;
	}
	return false;
}

bool witness_is_needed(const struct witness *w, uint64_t boot_ms)
{
	EACH_VM(v, w) {
		const struct roster *r = &v->acceptor.stored.roster;

		if (copy_reports(&v->evidence, boot_ms) &&
		    (has_seat(&r->now, w->c->name) || has_seat(&r->next, w->c->name)))
			return true;
	}
	return false;
}
