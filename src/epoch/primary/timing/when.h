/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * when.h - when the next checkpoint is due: `interval` of remus.conf(5).
 *
 * A fixed interval counts from the start of one pause to the start of the next, but the guest
 * first runs WHEN_RUN_SHARE_MIN times as long as it was stopped.  Output waits for that time,
 * so a pause counts beyond WHEN_STALL_NS only as far as the one before it was as long: a single
 * stall of a disk or of the host is not followed by twice as long a silence.
 *
 * With `auto` a checkpoint comes as soon as output waits for one, but
 *
 *   - a guest that works runs WHEN_RUN_SHARE times as long as it was stopped, and so loses a
 *     tenth of its time, or what an interval of WHEN_BUSY_NS would take from it; but never
 *     less than WHEN_RUN_SHARE_MIN times as long, so never more than a third;
 *   - one that has nothing to do loses nothing by a pause, and gets it at once; so does the
 *     reply of one that slept when its last output was released;
 *   - a checkpoint costs more than its pause: page faults, cold caches, encoding.  So it is put off,
 *     up to WHEN_GATHER_NS, while replies keep coming and over a quarter of the clients await theirs;
 *   - clients that ask again at once can do nothing before the checkpoint.  If only they wait, a
 *     guest that works on something else gets the least share;
 *   - without output it is seldom: after the interval, or WHEN_QUIET_TIMES of them where
 *     the last epoch had so few pages that this makes no long pause, and no disk write.
 *
 * A pause that has put its checkpoint off (precopy.h) is followed by the next as soon as the guest
 * has had its share.
 *
 * Pure.
 */
#ifndef REMUS_WHEN_H
#define REMUS_WHEN_H

#include <stdbool.h>
#include <stdint.h>

#include "clients.h"

#define WHEN_GATHER_NS 50000000u
#define WHEN_REPLY_GAP_NS 10000000u
#define WHEN_RUN_SHARE 9
#define WHEN_RUN_SHARE_MIN 2
#define WHEN_BUSY_NS 25000000u
#define WHEN_STALL_NS 500000000u
#define WHEN_QUIET_PAGES 256
#define WHEN_QUIET_TIMES 8
#define WHEN_RUN_MIN_NS 1000000u /* between two pauses of a guest that works */

struct when {
	bool adapts;		     /* interval = auto */
	uint64_t interval_ns;	     /* the fixed one; auto: without output */
	uint64_t began_ns, ended_ns; /* of the last pause */
	uint64_t previous_ns;	     /* the length of the pause before that */
	uint64_t pages;		     /* of its epoch */
	bool put_off;		     /* it has made none */
	bool waits;		     /* output waits since then, */
	bool idle;		     /* and the guest has nothing to do */
	bool wrote;		     /* to its disks, in the last epoch */
	struct clients_count clients;
};

/* The guest has enough requests left to put off the checkpoint for their replies. */
bool when_gathers(const struct when *w);

/* The length of the last pause; 0 while it lasts, or if it has failed. */
uint64_t when_stopped_ns(const struct when *w);

/* The time of the next checkpoint, in the clock of began_ns; it may be over. */
uint64_t when_next(const struct when *w);

#endif
