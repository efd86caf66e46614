/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_last.h - a guest has ended for good, and its last writes are still held (S9).
 *
 * They become an epoch without memory: sealed, sent (primary_last.h), acknowledged, and written to
 * the disks of both nodes.  last_step.h has the order.  The phase is VM_ENDING or VM_STOPPING
 * meanwhile, and this node is still the primary.
 *
 * A guest that crashes, or whose remusd is stopped, has not ended for good: its backup's checkpoint
 * is worth more than its last writes, and stays.
 */
#ifndef REMUS_VM_LAST_H
#define REMUS_VM_LAST_H

#include <jansson.h>
#include <qb/qbloop.h>

#include "last_step.h"
#include "loop.h"

struct vm;

/* Where the last writes are: the status member last_writes. */
enum last_writes {
	LAST_WRITES_NONE = 0, /* no backup expected them */
	LAST_WRITES_SENDING,
	LAST_WRITES_HELD, /* in the store, and on no disk yet */
	LAST_WRITES_BOTH,
	LAST_WRITES_HERE,
	LAST_WRITES_BACKUP,
	LAST_WRITES_LOST,
};

struct vm_last {
	bool ordered;		     /* the guest is being killed in place of a shutdown */
	bool unasked;		     /* it has powered off without a command */
	void (*done)(struct vm *vm); /* NULL: nothing is under way */
	enum last_step step;
	struct last_facts facts;
	enum last_writes writes;
	bool marked; /* the disks have `id` */
	bool asking; /* the arbiter */
	bool had_backup;
	uint64_t epoch, id, generation;
	uint64_t bytes, progress_ms;
	const char *obstacle; /* why the backup lacks the writes */
	struct loop_soon soon;
	struct loop_timer timer;
};

/* The guest is gone.  True: `done` comes later, with the primary's connection closed.  False: it
 * has not ended for good, or no write is held. */
bool vm_last_begin(struct vm *vm, bool powered_off, void (*done)(struct vm *vm));
bool vm_last_busy(const struct vm *vm);
/* The writes cannot reach the disks for now, and only this node's store has them. */
bool vm_last_holds(const struct vm *vm);
void vm_last_free(struct vm *vm);

/* Of primary_events, while busy. */
void vm_last_superseded(struct vm *vm);
void vm_last_backup_empty(struct vm *vm);

/* For the answer to the command that has ended the guest; "": all went well. */
const char *vm_last_message(const struct vm *vm, char *buf, size_t bytes);
/* That message says that the peer's disks count as older. */
bool vm_last_peer_is_older(const struct vm *vm);
void vm_last_add_status(const struct vm *vm, json_t *status);

#endif
