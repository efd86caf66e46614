/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * turn.h - who may stop the guest now: remusd for a checkpoint, or recovery (src/recovery) for
 * a fault.  Each would let it go on in the middle of what the other does.
 *
 * One page of memory that both processes have.  remusd never waits: it says that it wants the
 * turn, and looks again; recovery takes none while that is so.  Whoever has died is taken the
 * turn from by remusd, behind which nobody else writes here.
 *
 * After an upgrade the two are of different versions: a member never moves, and 0 is what a
 * version means that does not know it.
 */
#ifndef REMUS_TURN_H
#define REMUS_TURN_H

#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum turn_of { TURN_FREE = 0, TURN_CHECKPOINT, TURN_RECOVERY };

struct turn {
	_Atomic uint32_t of;	 /* enum turn_of */
	_Atomic uint32_t wanted; /* by remusd */
	_Atomic uint32_t runs;	 /* 0: a standby, which nobody but remusd may let run */
	_Atomic uint16_t minds_sleep; /* remusd takes its turns by turn_take_unless_woken() */
	_Atomic uint16_t asleep; /* recovery has no breakpoints, only watchpoints (doze.h) */
	_Atomic uint64_t beat;	 /* recovery adds one several times a second */
	/* QEMU's time of day at its latest stop that was no checkpoint's; TURN_SIGNAL follows */
	_Atomic uint64_t stopped_us;
};

#define TURN_BYTES_MIN offsetof(struct turn, stopped_us)
#define TURN_SIGNAL SIGURG /* ignored by who does not know it */

static inline bool turn_take(struct turn *t, enum turn_of who)
{
	uint32_t free = TURN_FREE;

	if (who == TURN_CHECKPOINT)
		atomic_store(&t->wanted, 1);
	else if (atomic_load(&t->wanted) != 0)
		return false;
	return atomic_compare_exchange_strong(&t->of, &free, (uint32_t)who) ||
	       (who == TURN_CHECKPOINT && free == TURN_CHECKPOINT); /* a repeated `stop` */
}

static inline void turn_give(struct turn *t, enum turn_of who)
{
	uint32_t mine = (uint32_t)who;

	if (who == TURN_CHECKPOINT)
		atomic_store(&t->wanted, 0);
	atomic_compare_exchange_strong(&t->of, &mine, TURN_FREE);
}

/* A standby is about to get remusd's `cont`, which must not fall into an exchange with the stub: the
 * stub would take recovery's next byte as a request to stop the guest.  remusd therefore has the
 * turn, or wants it, until the guest runs and turn_give() is called. */
static inline void turn_take_to_run(struct turn *t)
{
	turn_take(t, TURN_CHECKPOINT);
	atomic_store(&t->runs, 1);
}

/* For a checkpoint, of a guest that `stands` or runs.  Its `cont` would let a guest run past the
 * watchpoint at which it stands, and into the crash: recovery comes first then. */
static inline bool turn_take_unless_woken(struct turn *t, bool stands)
{
	if (!stands || atomic_load(&t->asleep) == 0)
		return turn_take(t, TURN_CHECKPOINT);
	turn_give(t, TURN_CHECKPOINT);
	return false;
}

#endif
