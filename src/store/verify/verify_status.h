/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify_status.h - verification as a store reports it: the words of its `status` line. */
#ifndef REMUS_VERIFY_STATUS_H
#define REMUS_VERIFY_STATUS_H

#include <stddef.h>
#include <stdint.h>

#include "verify_places.h"

enum verify_phase {
	VERIFY_PHASE_NONE = 0, /* there is nothing to compare: no disks, or shared ones */
	VERIFY_PHASE_IDLE,
	VERIFY_PHASE_WAITING, /* due or interrupted; the obstacle says why */
	VERIFY_PHASE_RUNNING,
};

enum verify_obstacle {
	VERIFY_NO_OBSTACLE = 0,
	VERIFY_NO_PEER,
	VERIFY_RESYNC,
	VERIFY_SUSPECT, /* the primary compares, and its disks may be the wrong ones */
};

/* What the store cannot mend, and an administrator has to hear of. */
enum disk_risk { RISK_DAMAGE, RISK_NO_UNDO, RISK_NO_HASHES, DISK_RISKS };
const char *disk_risk_to_text(enum disk_risk r);

struct verify_status {
	enum verify_phase phase;
	enum verify_obstacle obstacle;
	uint64_t done_bytes, total_bytes;
	uint64_t differed_bytes, unreadable_bytes; /* of the running pass, or else the last one */
	uint64_t unrepaired_bytes;
	uint64_t repaired_bytes;			/* by all passes */
	uint64_t completed_at, due_at;			/* seconds since 1970; 0: never */
	uint64_t mended_here_bytes, mended_there_bytes; /* without an order, by this store */
	unsigned int risks;				/* a bit for each */
	bool named; /* the primary's disks, as the source: a pass will repair what is disputed */
	struct verify_places disputed, unread; /* verify_state.h */
};

/* The disks differ, and nothing tells which are right. */
static inline bool verify_awaits_order(const struct verify_status *s)
{
	return !s->named && places_count(&s->disputed) > 0;
}

const char *verify_phase_to_str(enum verify_phase p);
/* A clause for a message; "" for none. */
const char *verify_obstacle_to_text(enum verify_obstacle o);
/* Of the last pass: "none", "equal", "repaired", "differs" or "unreadable". */
const char *verify_result_to_str(const struct verify_status *s);

/* "verify=PHASE,OBSTACLE,NUMBER,... named=yes mended=HERE,THERE risks=BITS disputed=FROM-TO,...
 * unread=FROM-TO,..."; the places are hexadecimal. */
#define VERIFY_STATUS_TEXT_MAX 790
void verify_status_put(char text[VERIFY_STATUS_TEXT_MAX], const struct verify_status *s);
/* Finds these words in a line.  Without a valid first one *out is all zeroes. */
void verify_status_get(const char *line, struct verify_status *out);

#endif
