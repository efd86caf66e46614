/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracker_observer.h - the test of tracker_proof.h, made with the guest's own writes.
 *
 * It is for a host that forbids test writes, and needs no permission.  Some pages that a collection
 * has reported are digested after it, and again before the next one.  A page that has changed was
 * written between the two, so the second one has to report it.  The guest may run meanwhile.
 *
 * A tracker that reports nothing is never proven.
 */
#ifndef REMUS_TRACKER_OBSERVER_H
#define REMUS_TRACKER_OBSERVER_H

#include "tracker_proof.h"

#define TRACKER_OBSERVED_PAGES 64

/* All zero: the tracker is proven, and is not observed. */
struct tracker_observer {
	enum tracker_proof proof;
	const uint8_t *ram;
	struct page_bitmap reported; /* by one collection */
	uint64_t collections;
	unsigned int n;
	struct observed_page {
		gfn_t gfn;
		uint32_t digest;
		bool changed;
	} page[TRACKER_OBSERVED_PAGES];
};

/* `o` is all zero; afterwards its tracker is TRACKER_UNTESTED. */
void tracker_observer_begin(struct tracker_observer *o, const struct tracker_target *t);
/* Leaves it all zero. */
void tracker_observer_end(struct tracker_observer *o);

/* In place of ops->start() and ops->collect(), with their results. */
int tracker_observer_start(struct tracker_observer *o, const struct tracker_ops *ops,
			   struct tracker *t);
int tracker_observer_collect(struct tracker_observer *o, const struct tracker_ops *ops,
			     struct tracker *t, struct page_bitmap *dirty);

/* Why the tracker cannot be trusted; "": it is proven. */
const char *tracker_observer_doubt(const struct tracker_observer *o);

#endif
