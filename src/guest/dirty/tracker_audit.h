/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracker_audit.h - in each pause, all of a small guest's memory is compared with a shadow: every page
 * that has changed must have been reported.  For `remusctl qualify` and for tests.
 *
 * It writes a line to stderr for each pause, with the sums so far:
 *   audit: pauses N changed N missed N
 */
#ifndef REMUS_TRACKER_AUDIT_H
#define REMUS_TRACKER_AUDIT_H

#include <stdbool.h>
#include <stdint.h>

#include "page.h"

/* In remusd's environment, it turns the audit on. */
#define TRACKER_AUDIT_ENV "REMUS_AUDIT_PAUSES"
#define TRACKER_AUDIT_LINE "audit: pauses "

/* All zero at first. */
struct tracker_audit {
	uint8_t *shadow;
	struct page_bitmap reported; /* since the last pause */
	uint64_t pauses, changed, missed;
};

/* After each collection.  `ram` is the guest's own memory, and `sent` what the backup gets its pages
 * from.  0 or -ENOMEM. */
int tracker_audit_collected(struct tracker_audit *a, const struct page_bitmap *dirty, bool paused,
			    const uint8_t *ram, const uint8_t *sent);
void tracker_audit_free(struct tracker_audit *a);

#endif
