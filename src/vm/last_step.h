/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * last_step.h - what a primary does next with the last writes of a guest that has ended.  Pure.
 *
 *	own disks	deliver ─▶ write ─▶ (exclude, for a short time) ─▶ done
 *	shared disks	deliver ─▶ (exclude, for as long as it takes) ─▶ write ─▶ done
 *
 * `exclude` comes only if the backup has not acknowledged the writes.  It makes the backup discard
 * its checkpoint, and moves the ticket to `alone`.  Shared disks must not be written before that:
 * a guest that resumed from the checkpoint would find writes from its future (S9).
 */
#ifndef REMUS_LAST_STEP_H
#define REMUS_LAST_STEP_H

#include <stdbool.h>

enum last_step { LAST_DELIVER, LAST_WRITE, LAST_EXCLUDE, LAST_DONE };

struct last_facts {
	bool shared;
	bool delivering;  /* the backup may still acknowledge */
	bool journalling; /* own disks: the writes are not durable here yet */
	bool acked;
	bool written;	 /* they are on the disks */
	bool alone;	 /* the ticket is this node's alone */
	bool reachable;	 /* the backup was connected at the guest's end, or witnesses judge */
	bool told;	 /* the backup has stored `alone` */
	bool superseded; /* the guest has resumed on the other node */
	bool store_gone;
	bool exiting; /* remusd was told to */
	bool late;    /* the present step has made no progress for its time */
};

enum last_step last_step_next(enum last_step now, const struct last_facts *f);

#endif
