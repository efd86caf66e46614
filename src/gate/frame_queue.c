/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * frame_queue.c - a ring in one arena.
 *
 *   unwrapped   [ ....head#####tail.... ]      data: [head, tail)
 *   wrapped     [ ####tail....head####wrap~ ]  data: [head, wrap) + [0, tail)
 *
 * Records are contiguous: when less than one slot is left at the end of the
 * arena, that rest (~) is skipped.  Because the arena is FRAME_BATCH + 1 slots
 * larger than the bound and the skipped rest is smaller than one slot, a whole
 * slot is always free, and head == tail only ever means "empty".
 */
#include "frame_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(sizeof(struct frame) == FRAME_OVERHEAD, "cost of a frame");

#define SLOT_MAX (FRAME_OVERHEAD + (size_t)PACKET_BYTES_MAX)
_Static_assert(SLOT_MAX % 8 == 0, "frames are aligned");

struct frame_queue {
	uint8_t *arena;
	size_t arena_bytes;
	size_t bound_bytes;
	size_t head, tail, wrap;
	bool wrapped;
	uint64_t frames;
	size_t bytes;
	size_t slots_at;     /* where reserve() began */
	unsigned int nslots; /* how many it gave */
	size_t slot_bytes;
};

size_t frame_queue_cost(size_t len)
{
	return FRAME_OVERHEAD + ((len + 7) & ~(size_t)7);
}

struct frame_queue *frame_queue_new(size_t bound_bytes)
{
	const size_t slack = (FRAME_BATCH + 1) * SLOT_MAX;
	struct frame_queue *q;

	if (bound_bytes < FRAME_SLOT_BYTES || bound_bytes > SIZE_MAX - slack)
		return NULL;
	q = calloc(1, sizeof(*q));
	if (q == NULL)
		return NULL;
	q->bound_bytes = bound_bytes & ~(size_t)7;
	q->arena_bytes = q->bound_bytes + slack;
	q->arena = malloc(q->arena_bytes);
	if (q->arena == NULL) {
		free(q);
		return NULL;
	}
	return q;
}

void frame_queue_free(struct frame_queue *q)
{
	if (q == NULL)
		return;
	free(q->arena);
	free(q);
}

static struct frame *frame_at(const struct frame_queue *q, size_t at)
{
	return (struct frame *)(void *)(q->arena + at);
}

/* Free bytes that follow tail without a break. */
static size_t room_at_tail(const struct frame_queue *q)
{
	return (q->wrapped ? q->head : q->arena_bytes) - q->tail;
}

size_t frame_queue_room(const struct frame_queue *q, size_t len)
{
	size_t left = q->bytes < q->bound_bytes ? q->bound_bytes - q->bytes : 0;

	return left < frame_queue_cost(len) ? q->frames == 0 : left / frame_queue_cost(len);
}

unsigned int frame_queue_reserve(struct frame_queue *q, struct iovec *iov,
				 unsigned int max, size_t len)
{
	size_t n, i;

	q->slot_bytes = frame_queue_cost(len);
	if (q->frames == 0) {
		q->head = q->tail = 0;
		q->wrapped = false;
	}
	if (!q->wrapped && room_at_tail(q) < q->slot_bytes) {
		q->wrap = q->tail;
		q->tail = 0;
		q->wrapped = true;
	}
	n = room_at_tail(q) / q->slot_bytes;
	assert(n >= 1 && max >= 1);
	if (n > FRAME_BATCH)
		n = FRAME_BATCH;
	if (n > max)
		n = max;
	for (i = 0; i < n; i++) {
		iov[i].iov_base =
			frame_at(q, q->tail + i * q->slot_bytes)->data;
		iov[i].iov_len = len;
	}
	q->slots_at = q->tail;
	q->nslots = (unsigned int)n;
	return (unsigned int)n;
}

bool frame_queue_put(struct frame_queue *q, unsigned int slot, size_t len, bool whole,
		     unsigned int card, uint64_t epoch)
{
	size_t from = q->slots_at + slot * q->slot_bytes;
	size_t cost = frame_queue_cost(len);
	struct frame *f;

	assert(slot < q->nslots && cost <= q->slot_bytes && from >= q->tail);
	if (q->frames > 0 && q->bytes + cost > q->bound_bytes)
		return false;
	f = frame_at(q, q->tail);
	if (from != q->tail)
		memmove(f->data, frame_at(q, from)->data, len);
	f->epoch = epoch;
	f->card = (uint16_t)card;
	f->whole = whole;
	f->len = (uint32_t)len;
	q->tail += cost;
	q->bytes += cost;
	q->frames++;
	return true;
}

bool frame_queue_push(struct frame_queue *q, const void *frame, size_t len,
		      unsigned int card, uint64_t epoch)
{
	struct iovec iov;

	frame_queue_reserve(q, &iov, 1, len);
	memcpy(iov.iov_base, frame, len);
	return frame_queue_put(q, 0, len, false, card, epoch);
}

/* Where the oldest frame is: head, but for the skipped rest. */
static size_t first_at(const struct frame_queue *q)
{
	return q->wrapped && q->head == q->wrap ? 0 : q->head;
}

const struct frame *frame_queue_peek(const struct frame_queue *q)
{
	return q->frames == 0 ? NULL : frame_at(q, first_at(q));
}

void frame_queue_pop(struct frame_queue *q)
{
	size_t at, cost;

	if (q->frames == 0)
		return;
	at = first_at(q);
	if (at != q->head)
		q->wrapped = false;
	cost = frame_queue_cost(frame_at(q, at)->len);
	q->head = at + cost;
	q->bytes -= cost;
	q->frames--;
}

static const struct frame *frame_queue_next(const struct frame_queue *q, const struct frame *f)
{
	size_t at = (size_t)((const uint8_t *)f - q->arena) + frame_queue_cost(f->len);

	if (q->wrapped && at == q->wrap)
		at = 0;
	return at == q->tail ? NULL : frame_at(q, at);
}

void frame_queue_walk(const struct frame_queue *q, frame_queue_fn *fn,
		      void *ctx)
{
	for (const struct frame *f = frame_queue_peek(q); f != NULL; f = frame_queue_next(q, f))
		fn(ctx, f);
}

static void renumber(void *ctx, const struct frame *f)
{
	const unsigned int *const *to = ctx;

	((struct frame *)(uintptr_t)f)->card = (uint16_t)(*to)[f->card];
}

void frame_queue_renumber(struct frame_queue *q, const unsigned int *to)
{
	frame_queue_walk(q, renumber, &to);
}

uint64_t frame_queue_clear(struct frame_queue *q)
{
	uint64_t n = q->frames;

	q->frames = 0;
	q->bytes = 0;
	q->head = q->tail = 0;
	q->wrapped = false;
	q->nslots = 0;
	return n;
}

uint64_t frame_queue_frames(const struct frame_queue *q)
{
	return q->frames;
}

size_t frame_queue_bytes(const struct frame_queue *q)
{
	return q->bytes;
}
