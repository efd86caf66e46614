/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_process.h - the store as a child of remusd: nbdkit with remus-store(8), one
 * process for all disks of a VM that are in the store (vm_config.stored).
 *
 *   start() --> ready() --> (it runs) --> free()
 *       '-----------'-----------'-- it ended by itself --> ended()
 *
 * Its sockets are run_dir/NAME.nbd, .store and .link, to which no other user can
 * connect, but to the first the emulator's (config_value.h); its journal and maps are in state_dir/NAME.disks, which is made where it is
 * missing.  Its log is run_dir/NAME.store.log.  It never outlives remusd: the kernel
 * kills it when remusd dies, however that happens, and so it dies as at a loss of power,
 * from which it recovers.
 *
 * Nothing here blocks, but for store_process_free(), and that for CHILD_LEAVE_MS at most.
 */
#ifndef REMUS_STORE_PROCESS_H
#define REMUS_STORE_PROCESS_H

#include <limits.h>
#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "vm_config.h"

/* For held writes: in memory, then in a file. */
#define STORE_MEMORY_MIB 128
#define STORE_SPILL_MIB 512
/* What the journal takes of state_dir, once and for all: see `state` in remus-store(8). */
#define STORE_ROOM_BYTES ((uint64_t)(STORE_MEMORY_MIB + STORE_SPILL_MIB + 64) << 20)

struct store_process;

struct store_process_start {
	qb_loop_t *loop;
	const struct vm_config *cfg; /* as long as the process; cfg->self is this node */
	/* The guest's memory of this epoch waits here, and the disks become the same; 0: no
	 * epoch does.  `epoch` in remus-store(8) */
	uint64_t epoch;
	const char *retained; /* `retained` in remus-store(8); NULL: none */
	const int *retained_fd; /* the same as an open file, which stays the caller's; it goes first */
	bool stale; /* the guest went on elsewhere: see `stale` in remus-store(8) */
	/* Once: all three sockets accept.  What the journal held is on the disks by then,
	 * which may have taken long. */
	void (*ready)(void *ctx);
	/* Once, and the last event: it is gone and has been reaped.  `why`: one line, with
	 * its last words.  Call store_process_free() some time; it is allowed here. */
	void (*ended)(void *ctx, const char *why);
	void *ctx;
};

/* 0, or -errno with a line in `err`, and then no event.  Any failure may come as ended() instead,
 * for the files are prepared beside the loop. */
int store_process_start(struct store_process **out,
			const struct store_process_start *s, char *err,
			size_t err_bytes);
pid_t store_process_pid(const struct store_process *p);
/* Kills it, if it still runs, and waits for its end; one that hangs on its disk has them
 * locked until it is gone.  No event comes.  NULL is allowed. */
void store_process_free(struct store_process *p);

/* Creates the store's directory, whose path goes into `path`.  0, or -errno with a line. */
int store_make_state_dir(const struct vm_config *c, char path[PATH_MAX], char *err,
			 size_t err_bytes);
/* While somebody holds flock(2) on this file, remusd starts no store. */
static inline void store_restore_lock_path(const struct vm_config *c, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.restore", c->run_dir, c->name);
}

/* `pid` is a QEMU that has migrated the guest away, and the only program that has the disks open for
 * writing.  While it lives, a store gets `paused_writer` of remus-store(8).  0: there is none any more.
 * Returns 0 or -errno. */
int store_set_paused_writer(const struct vm_config *c, pid_t pid);

/* Could it be started here?  0, or -ENOENT with what is missing and how to get it. */
int store_process_look(char *err, size_t err_bytes);

#endif
