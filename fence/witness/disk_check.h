/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_check.h - when a witness checks its disk, and what the results mean.  Pure.
 *
 * An error makes the disk bad at once.  Slow or hanging checks do so only after DISK_PATIENCE_MS
 * without a pass, because a busy disk stalls now and then.  Two passes in a row make it good again.
 */
#ifndef REMUS_DISK_CHECK_H
#define REMUS_DISK_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#define DISK_CHECK_MS 2000  /* between two checks */
#define DISK_RECHECK_MS 500 /* while the disk is bad or in doubt */
#define DISK_PATIENCE_MS 4000

/* All zero at first. */
struct disk_check {
	bool bad, running;
	bool passed;	   /* the last check */
	uint32_t limit_ms; /* of the last check */
	uint64_t due_ms;
	uint64_t doubt_since_ms; /* the start of the first check after a pass; 0: none */
};

enum disk_verdict {
	DISK_NO_NEWS,
	DISK_PASSES,
	/* These come once for each change of `bad`. */
	DISK_RECOVERED,
	DISK_FAILS,
	DISK_TOO_SLOW,
};

/* True: start a check, and call disk_check_ended() after it.  `limit_ms` 0: none is needed. */
bool disk_check_begin(struct disk_check *c, uint32_t limit_ms, uint64_t now_ms);
enum disk_verdict disk_check_ended(struct disk_check *c, bool stored, uint64_t took_ms,
				   uint64_t now_ms);
/* Call it often: it notices checks that are slow or hang. */
enum disk_verdict disk_check_tick(struct disk_check *c, uint64_t now_ms);

#endif
