/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * copy_queue.h - the VMs of a host take turns at their initial syncs, the smallest first.
 *
 * Each remusd that syncs, or is about to, has one entry in run_dir, NAME.copy, and reads those of
 * the others.  An entry counts while its process holds a lock on the file, and until the time in
 * it.  A process that dies, hangs or makes no progress therefore holds up nobody for long.
 * Nothing here blocks, and no safety rule depends on it.
 */
#ifndef REMUS_COPY_QUEUE_H
#define REMUS_COPY_QUEUE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

enum copy_state {
	COPY_NONE = 0,
	COPY_EXPECTED, /* the guest runs without a backup, and none is connected yet */
	COPY_WAITING,
	COPY_RUNNING,
};

struct copy_entry {
	enum copy_state state;
	uint64_t bytes;	   /* to be sent, at most */
	uint64_t until_ns; /* of now_mono_ns() */
	char name[NAME_MAX + 1];
};

/* The entries that come before one. */
struct copy_ahead {
	unsigned int running;
	unsigned int smaller;	 /* of those that wait or are expected */
	char name[NAME_MAX + 1]; /* of one of them, a running one if there is any */
};

/* Adds `other` to `ahead` if it comes before `own`.  Of equal sizes, one that is only expected
 * comes last, and then the names decide.  Pure. */
void copy_ahead_add(struct copy_ahead *ahead, const struct copy_entry *own,
		    const struct copy_entry *other, uint64_t now_ns);

struct copy_queue {
	const char *dir; /* outlives the queue */
	int fd;		 /* -1: there is no entry */
	struct copy_entry own;
};

void copy_queue_init(struct copy_queue *q, const char *dir, const char *name);
/* Creates or replaces the own entry.  0 or -errno; q->own is set in either case. */
int copy_queue_put(struct copy_queue *q, enum copy_state state, uint64_t bytes, uint64_t until_ns);
/* Entries that are invalid or cannot be read are ignored.  0 or -errno. */
int copy_queue_ahead(const struct copy_queue *q, uint64_t now_ns, struct copy_ahead *out);
/* Removes the own entry, if there is one. */
void copy_queue_leave(struct copy_queue *q);

#endif
