/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_recoveries.h - what recovery did for the guest that runs here: the last faults, their number,
 * and whether there is recovery just now.
 */
#ifndef REMUS_VM_RECOVERIES_H
#define REMUS_VM_RECOVERIES_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RECOVERIES_KEPT 200
#define RECOVERIES_LOGGED 20 /* a minute; the others are only kept */

struct recoveries {
	json_t *records; /* the last ones, the oldest first; NULL: none yet */
	uint64_t count;	 /* faults ever, without those that took their way */
	char state[256]; /* "armed: Linux 6.1.0"; "": it is not wanted */
	uint64_t minute_ns;
	unsigned int logged; /* in that minute */
};

/* A line of remus-recovery's.  True: `line` is to be logged. */
bool recoveries_add(struct recoveries *r, const json_t *record, uint64_t now_ns, char *line,
		    size_t bytes);
void recoveries_clear(struct recoveries *r);
/* { "recovery": ..., "recoveries": N, "records": [...] } with the newest that fit into so many
 * bytes.  A new reference. */
json_t *recoveries_to_json(const struct recoveries *r, size_t bytes);

#endif
