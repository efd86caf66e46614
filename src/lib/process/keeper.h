/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * keeper.h - a second process, which holds what must outlive a crash of this one.
 *
 * The keeper executes /proc/self/exe, so it is the same build even after an upgrade.  It gets copies of
 * some descriptors, shares some memory for notes, and sleeps until this process is gone.
 *
 * A child on the lifeline is killed by the kernel when both processes are gone, however that happens.
 *
 * A process has at most one keeper.  Without one, all functions do nothing.
 */
#ifndef REMUS_KEEPER_H
#define REMUS_KEEPER_H

#include <stdbool.h>
#include <stddef.h>

#define KEEPER_NAME "remus-keeper" /* its argv[0], and its name in /proc */
#define KEEPER_MONITORS 3
#define LIFELINE_ENV "REMUS_LIFELINE" /* is set in a child on the lifeline */

enum keeper_fd {
	KEEPER_NOTES = 0,
	KEEPER_LIFELINE,
	KEEPER_LOCK,
	KEEPER_QEMU, /* these three are pidfds */
	KEEPER_TPM,
	KEEPER_STORE,
	KEEPER_RAM,
	KEEPER_RAM_DIR,
	KEEPER_STATE,
	KEEPER_RPC,
	KEEPER_MONITOR,
	KEEPER_FDS = KEEPER_MONITOR + KEEPER_MONITORS
};

/* Each begins as all zero, and takes memory only where it is written. */
enum keeper_note { NOTE_REMUSD = 0, NOTE_QEMU, NOTE_XEN, NOTE_EPOCH };

/* In a driver's note. */
enum kept_memory {
	MEMORY_VOID = 0, /* there is none, or it is being discarded */
	MEMORY_RESTS,	 /* no guest has run in it since the standby began */
	MEMORY_RUNS,	 /* there is a whole guest, which may have run */
};

#define NOTE_REMUSD_BYTES ((size_t)1 << 16)
#define NOTE_QEMU_BYTES ((size_t)17 << 20)
#define NOTE_XEN_BYTES ((size_t)1 << 12)
#define NOTE_EPOCH_BYTES ((size_t)65 << 20)

/* In both processes.  NULL: there is no keeper. */
void *keeper_note(enum keeper_note which);

/* ---- in the process that is kept ---- */

/* Makes the notes; keeper_check() starts the process, with argv[1] and on.  0 or -errno. */
int keeper_begin(char *const *argv, bool with_stderr);
/* Starts a keeper if none runs, and sends what it lacks.  -errno: a crash would lose everything. */
int keeper_check(void);
/* The keeper holds a copy of `fd` in that place from now on; -1: nothing. */
void keeper_share(enum keeper_fd place, int fd);
/* Before an orderly exit. */
void keeper_end(void);

/* In a child, before it executes its program: a descriptor that the child must keep open, or -1. */
int keeper_open_lifeline(void);

/* ---- in the keeper ---- */

/* Returns when the other process is gone, with what it has shared.  False: that is incomplete. */
bool keeper_await_crash(int fd[KEEPER_FDS]);

#endif
