/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kept.h - a guest at rest, or a backup's epoch, between two lives of remusd.
 *
 * `remusctl stop --keep` leaves the guest's memory as a file where it lay, and
 * beside it this file: what else belongs to that very instant.  The next remusd
 * of the machine goes on from both.
 *
 *   NAME.kept     whole, and the memory is as it was: may be gone on from
 *   NAME.resumed  a guest was being started from it; it may have written to the
 *                 memory, so that nobody can go on from here unless that start
 *                 is known to have failed (kept_put_back())
 *   NAME.again    empty: there was nothing to keep, but the end was no failure
 *
 * A line of JSON, then the device state, then frames, each behind its length in
 * two bytes, big-endian.  All is of this host and this boot: both files lie in
 * memory.
 */
#ifndef REMUS_KEPT_H
#define REMUS_KEPT_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "segments.h"

#define KEPT_STATE_MAX ((size_t)64 << 20) /* of device state */

struct kept {
	bool ran;	/* it was the running guest's, not a backup's */
	bool protect;	/* that guest was replicated, or about to be */
	uint64_t stream, epoch, chain; /* as in commit.h; of a guest that ran
					  there is an epoch only */
	char ram[PATH_MAX];  /* file with the memory */
	uint64_t ram_bytes;
	uint64_t machine;    /* machine_id.h; 0: not known */
	uint64_t committed_ns; /* now_mono_ns() of a backup's commit; 0: not known */
	void *state;	     /* device state, by malloc() */
	size_t state_bytes;
	struct segments *output; /* sent by the guest, perhaps seen by nobody */
};

/* Empty, to be filled in.  0 or -ENOMEM. */
int kept_init(struct kept *k);
void kept_free(struct kept *k);
/* A copy of `state`.  0, -ENOMEM or -EMSGSIZE. */
int kept_set_state(struct kept *k, const void *state, size_t bytes);

/* Into run_dir/NAME.kept, whole or not at all; its output is forgotten here.
 * 0, or -errno with a line. */
int kept_store(struct kept *k, const char *run_dir, const char *name, char *err,
	       size_t err_bytes);
/* 1: loaded; 0: there is none; -errno with a line: there is one, and it cannot be
 * gone on from now, or never (-ESTALE, -EBADMSG).  It stays where it is. */
int kept_load(struct kept *k, const char *run_dir, const char *name, char *err,
	      size_t err_bytes);

/* A guest is about to be started from it: whoever comes next must not do so
 * again.  0 or -errno. */
int kept_take(const char *run_dir, const char *name);
/* That guest never ran. */
void kept_put_back(const char *run_dir, const char *name);
/* Whether a remusd that holds nothing has ended for a next one.  If that cannot be noted, the
 * cluster takes the end for a failure, and starts one too. */
void kept_nothing(const char *run_dir, const char *name, bool ended);
/* Remove NAME.kept and NAME.resumed; the memory is the driver's business. */
void kept_forget(const char *run_dir, const char *name);
/* Remove memory that a remusd which was killed left in ram_dir, all but `used`. */
void kept_clean(const char *ram_dir, const char *name, const char *used);

#endif
