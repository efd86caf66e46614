/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracker_proof.h - does a tracker see writes to this very memory, in this very process?
 *
 * What a tracker sees depends on the kernel and on the file system of the RAM file.  So pages
 * of each mapping are opened for writing through the emulator's page tables, as KVM opens them
 * for the guest, and the tracker has to report them.  No byte of the memory changes: it may be
 * the last copy of a guest, and the guest may be running.
 */
#ifndef REMUS_TRACKER_PROOF_H
#define REMUS_TRACKER_PROOF_H

#include <stddef.h>

#include "tracker.h"

enum tracker_proof {
	TRACKER_PROVEN,
	TRACKER_BLIND,	 /* it has missed a write */
	TRACKER_UNTESTED /* the test could not be made */
};

/* `t` is attached and not yet in use: start() has to follow.  It blocks for start() and two
 * collections.  One line in `why` unless it is proven. */
enum tracker_proof tracker_prove(const struct tracker_ops *ops, struct tracker *t,
				 const struct tracker_target *target, char *why, size_t why_bytes);

#endif
