/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_recover.h - remus-recovery (src/recovery) as a child that is watched over, beside one
 * emulator.
 *
 *   start -> RUNS --killed, hung--> RELEASING (the guest may stand at a breakpoint: the stub is
 *              ^                        |       told to take all of them away and let it go on)
 *              '----after a while-------'
 *
 * It stops the guest for each fault, and remusd for each checkpoint: turn.h.  When it neither
 * answers nor beats for RECOVER_HUNG_MS, it is killed.
 */
#ifndef REMUS_QEMU_RECOVER_H
#define REMUS_QEMU_RECOVER_H

#include <jansson.h>
#include <qb/qbloop.h>
#include <stdbool.h>

#include "vm_config.h"

#define RECOVER_HUNG_MS 500
#define RECOVER_HUNG_STANDBY_MS 10000 /* nobody waits for it there */
#define RECOVER_AGAIN_MS 5000 /* doubled each time, up to a minute */

struct qemu_recover;

/* Blocks.  0, or -ENOENT: remus-recovery is not installed. */
int qemu_recover_find_program(void);

struct qemu_recover_start {
	int no_program; /* that result */
	qb_loop_t *loop;
	const struct vm_config *cfg; /* outlives it */
	int ram_fd;		     /* not taken over */
	bool runs;		     /* else it is a standby: qemu_recover_runs() */
	bool in_pause; /* a checkpoint is under way, and keeps the turn until it ends */
	/* What remus-recovery tells, record.h; valid during the call. */
	void (*told)(void *ctx, const json_t *record);
	void *ctx;
};

/* Where the emulator of this definition listens for it; false: the path is too long. */
bool qemu_recover_socket(const struct vm_config *cfg, char *path, size_t bytes);

/* The emulator's stub listens.  0 or -errno. */
int qemu_recover_new(struct qemu_recover **out, const struct qemu_recover_start *s);
/* The emulator is gone, or about to be.  NULL is allowed. */
void qemu_recover_free(struct qemu_recover *r);

/* Reports that recovery is no longer armed and will start again, as when a standby's QEMU is
 * replaced.  NULL is allowed. */
void qemu_recover_restarts(struct qemu_recover *r);

/* The standby is about to be let run: a fault that the epoch holds is met at once, and dealt with.
 * Recovery leaves the stub alone until qemu_recover_resumed().  NULL is allowed. */
void qemu_recover_runs(struct qemu_recover *r);

/* Before the guest is stopped for a checkpoint: true, and nobody else lets it go on until
 * _resumed(); false: in some tenths of a millisecond, ask again.  `stands`: by QEMU's latest
 * word it does so already.  NULL is allowed: true. */
bool qemu_recover_pause(struct qemu_recover *r, bool stands);
void qemu_recover_resumed(struct qemu_recover *r);

/* The guest has stopped at this time of QEMU's, and not for a checkpoint.  The stub of a newer
 * QEMU does not say so itself (gdb.h). */
void qemu_recover_look(struct qemu_recover *r, uint64_t stopped_us);

/* Its kernel is another one now, or the definition has other programs: begin anew, with none at
 * all if none is wanted. */
void qemu_recover_again(struct qemu_recover *r);
/* The guest has stood for long, and not for a checkpoint: it is let go on without recovery. */
void qemu_recover_unfreeze(struct qemu_recover *r);

#endif
