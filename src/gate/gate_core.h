/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_core.h - what the gates that queue frames themselves (relay, fake) have
 * in common: the states of gate.h, the tags, and the one place from which a
 * frame leaves.
 *
 * Invariants:
 *   - a frame is emitted only by release() under a PERMIT_ACK, or while OPEN
 *     under a ticket permit, that was in time when the clock was read right
 *     before that very packet: a process can be stopped between any two of them;
 *   - frames leave in the order in which they were taken in, whichever card
 *     sent them;
 *   - release() never lets out the open epoch, whatever the permit says: no
 *     acknowledgement can be about an epoch without a barrier;
 *   - nothing is queued while CLOSED, and nothing stays queued while OPEN
 *     unless the gate is `behind`.
 */
#ifndef REMUS_GATE_CORE_H
#define REMUS_GATE_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "frame_queue.h"
#include "gate.h"

struct gate_core_ops {
	/* Put one frame of a card on the outside.  0, or -errno: it was dropped there,
	 * as a network card drops; it is not tried again. */
	int (*emit)(void *ctx, const struct frame *f);
	/* CLOCK_BOOTTIME, ns. */
	uint64_t (*now_boot_ns)(void *ctx);
	size_t slice; /* of gate_work(): one call lets out no more; 0: no limit */
};

/* The time that a packet takes, in bytes copied. */
static inline size_t gate_work(size_t len)
{
	return 8192 + len;
}

struct gate_core {
	const struct gate_core_ops *ops;
	void *ctx;
	char *vm;
	enum gate_state state;
	uint64_t open_epoch;
	struct permit ticket; /* OPEN: why */
	struct permit ack;    /* the newest; it covers the epochs up to */
	uint64_t acked;
	bool behind; /* permitted frames wait for gate_core_go_on() */
	struct frame_queue *queue;
	uint8_t mac[VM_NICS_MAX][6];
	unsigned int cards;
	struct gate_stats n; /* but for held, held_bytes */
	void (*waits)(void *ctx); /* gate.h */
	void *waits_ctx;
	bool waiting, told; /* a frame of the open epoch */
};

/* CLOSED.  0, or -errno with a line in `err`; then fini is not needed. */
int gate_core_init(struct gate_core *c, const struct gate_config *cfg,
		   const struct gate_core_ops *ops, void *ctx, char *err,
		   size_t err_bytes);
void gate_core_fini(struct gate_core *c);

/* The cards are `nic` from now on.  Card N becomes to[N]; GATE_NO_CARD: it is gone, and its frames
 * are dropped when their turn comes.  to[GATE_NO_CARD] is GATE_NO_CARD. */
#define GATE_NO_CARD VM_NICS_MAX
void gate_core_set_cards(struct gate_core *c, const struct vm_nic *nic, unsigned int nics,
			 const unsigned int to[GATE_NO_CARD + 1]);

/* After frame_queue_reserve(c->queue): the frame received in iov[slot] is
 * tagged, or dropped and counted (CLOSED, a length that no frame has, bound). */
void gate_core_take(struct gate_core *c, unsigned int card, unsigned int slot,
		    size_t len, bool whole);
/* The same for one frame that is somewhere else. */
void gate_core_take_copy(struct gate_core *c, unsigned int card,
			 const void *frame, size_t len);
/* From the loop, after frames were taken in: gate_config.waits. */
void gate_core_tell(struct gate_core *c);
/* OPEN: let out what was taken in; on expiry of the ticket -> HOLDING. */
void gate_core_pass(struct gate_core *c);
/* The next slice, if the gate is behind. */
void gate_core_go_on(struct gate_core *c);

/* The members of struct gate_ops of the same names. */
void gate_core_hold(struct gate_core *c, uint64_t epoch);
int gate_core_barrier(struct gate_core *c, uint64_t epoch);
void gate_core_segments(const struct gate_core *c, uint64_t epoch,
			struct segments *out);
void gate_core_put(struct gate_core *c, const void *frame, size_t len);
int gate_core_release(struct gate_core *c, const struct permit *p);
int gate_core_open(struct gate_core *c, const struct permit *p);
void gate_core_shut(struct gate_core *c);
/* HOLDING as soon as the ticket has run out, noticed or not. */
enum gate_state gate_core_state(const struct gate_core *c);
void gate_core_stats(const struct gate_core *c, struct gate_stats *out);

#endif
