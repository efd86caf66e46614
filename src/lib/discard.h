/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * discard.h - the permit without which no copy of a VM is destroyed (S10).
 *
 * Every function that can destroy a copy takes a `const struct discard_permit *`, and does
 * nothing without a valid one for that kind of copy.  Only discard_decide() makes a permit, and
 * only for one of three reasons:
 *
 *   ordered    an administrator, or the cluster for one, has ordered this very end
 *   elsewhere  another copy is provably as new, and may run
 *   void       this is no copy, or no longer one
 *
 * The facts have no member for a timeout or an errno, because neither is a reason.  A caller that
 * gets no permit holds the output, waits, tries again, and says in the status what it waits for.
 *
 * Permits are small values.  Make one where it is used: the facts behind it can change as soon as
 * the event loop runs.
 */
#ifndef REMUS_DISCARD_H
#define REMUS_DISCARD_H

#include <stdbool.h>
#include <stdint.h>

/* Bits, as an order can name several. */
enum copy_kind {
	COPY_GUEST = 1 << 0,	  /* running or paused, with the writes that its store holds */
	COPY_CHECKPOINT = 1 << 1, /* a backup's committed one, with its store's epochs */
	COPY_PRESERVED = 1 << 2,  /* what `remusctl keep` has left for the next remusd */
	COPY_DISK = 1 << 3,	  /* a disk that may be the newest */
};

/* Zeroed facts permit nothing: set a member only for what is proven. */
struct copy_facts {
	unsigned int ordered; /* the kinds whose end was ordered */

	bool other_as_new;  /* another copy includes all that was visible of this one */
	bool other_may_run; /* and nothing is known that would keep it from running */

	bool empty;	 /* it holds nothing: no guest has run, no epoch is complete */
	bool superseded; /* a newer ticket forbids it ever to become visible */
	bool ended;	 /* the guest has powered off or panicked, or its process has exited */
	bool torn;	 /* a part of it is gone already, so that the rest can never run rightly */
};

struct discard_permit {
	uint32_t kind_; /* private: use the functions below */
	uint32_t reason_;
	uint64_t seal_;
};

/* Pure.  The result may permit nothing. */
struct discard_permit discard_decide(enum copy_kind kind, const struct copy_facts *facts);

/* False for NULL, for a zeroed or hand-made permit, and for one of another kind. */
bool discard_allowed(const struct discard_permit *permit, enum copy_kind kind);

/* "ordered", "elsewhere" or "void", for the log; "none" if it permits nothing. */
const char *discard_reason(const struct discard_permit *permit);

#endif
