/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_guest.h - of the world of sender_world.h: what is in it, the guest, and the
 * clock.
 *
 * The guest writes whenever it runs, also while a live pass reads; a write marks
 * the page in `dirty`, as a tracker does.  Linked with --wrap of now_mono_ns,
 * page_history_write and, for no_threads.h, pthread_create.
 */
#ifndef SENDER_GUEST_H
#define SENDER_GUEST_H

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "digest.h"
#include "fake_conn.h"
#include "handshake.h"
#include "inflight.h"
#include "../no_threads.h"
#include "page_history.h"
#include "page_pack.h"
#include "receiver.h"
#include "sender.h"
#include "util.h"

#define NPAGES 520 /* two slices and a bit */
#define RAM_BYTES (NPAGES * REMUS_PAGE_SIZE)
#define STREAM 77
#define IN_FLIGHT 3
#define DEVICE_MAX_TEST 40000

struct snapshot {
	uint8_t ram[RAM_BYTES];
	uint8_t device[DEVICE_MAX_TEST];
	size_t device_bytes;
};

struct world {
	/* the primary */
	uint8_t ram[RAM_BYTES];
	uint8_t device[DEVICE_MAX_TEST];
	size_t device_bytes;
	struct page_bitmap dirty, todo;
	struct capture capture;
	struct inflight inflight;
	struct sender *sender;
	bool held; /* the guest is, until the capture is sent */
	bool live, ahead, sending, first;
	unsigned int ranges;
	bool never_packed;
	unsigned int packed, columns; /* payloads: by zstd; at all */
	bool full; /* the backup found a wrong digest: trust nothing */
	uint64_t next_epoch, sent_chain, sending_epoch;
	unsigned int in_flight, passes;
	/* the link */
	struct conn conn;
	bool up;
	/* the backup */
	uint8_t image[RAM_BYTES];
	struct receiver *receiver;
	struct wire_begin begin;
	bool open;
	uint64_t committed, chain;
	/* what must come out, by epoch */
	struct snapshot *snap[16];
	uint64_t seed;
	unsigned int commits, losses, partial, overflows, mismatches;
	bool may_mismatch;
	bool still; /* nobody writes while it is read */
	unsigned int backup_us; /* takes until it acknowledges */
};

static inline uint64_t rnd(struct world *w, uint64_t n)
{
	w->seed ^= w->seed << 13;
	w->seed ^= w->seed >> 7;
	w->seed ^= w->seed << 17;
	return (w->seed >> 11) % n;
}

static inline void fill(struct world *w, uint8_t *at, size_t bytes)
{
	for (size_t i = 0; i < bytes; i += 8) {
		uint64_t v = rnd(w, UINT64_MAX) * 0x9e3779b97f4a7c15u;

		memcpy(at + i, &v, 8);
	}
}

/* ---- the guest ---- */

static inline void guest_writes(struct world *w)
{
	gfn_t g = rnd(w, NPAGES);
	uint8_t *page = w->ram + g * REMUS_PAGE_SIZE;

	if (w->held)
		return;
	switch (rnd(w, 9)) {
	case 8: /* what it was two writes ago, again and again */
		page[REMUS_PAGE_SIZE / 2] ^= 0x40;
		break;
	case 0: memset(page, 0, REMUS_PAGE_SIZE); break;
	case 1:
		fill(w, page, REMUS_PAGE_SIZE);
		break;
	case 2: /* the same again: dirty, but not changed */ break;
	case 3:
		memcpy(page, w->ram + rnd(w, NPAGES) * REMUS_PAGE_SIZE,
		       REMUS_PAGE_SIZE);
		break;
	default:
		for (int i = 0; i < 5; i++)
			page[rnd(w, REMUS_PAGE_SIZE)] = (uint8_t)rnd(w, 256);
	}
	page_bitmap_set(&w->dirty, g);
	if (rnd(w, 20) == 0)
		w->device_bytes = rnd(w, DEVICE_MAX_TEST + 1);
	for (size_t i = 0; i < 3 && w->device_bytes > 0; i++)
		w->device[rnd(w, w->device_bytes)] = (uint8_t)rnd(w, 256);
}

/* Between two looks of the sender at a page of the running guest. */
static inline void while_it_is_read(void *ctx)
{
	struct world *w = ctx;

	for (int i = 0; i < 8; i++)
		guest_writes(w);
}

/* The page that is being sent changes when digest and sums have seen it, and
 * before it is encoded: linked with --wrap=page_history_write. */
static struct world *changing;

void __wrap_page_history_write(struct page_history *h, struct page_writer *out, gfn_t gfn,
			       const uint8_t *page, unsigned int parts);
void __real_page_history_write(struct page_history *h, struct page_writer *out, gfn_t gfn,
			       const uint8_t *page, unsigned int parts);

static pthread_t loops_thread;
static atomic_uint written_apart; /* pages */
static void (*before_writing)(bool in_loops_thread);

void __wrap_page_history_write(struct page_history *h, struct page_writer *out, gfn_t gfn,
			       const uint8_t *page, unsigned int parts)
{
	bool in_loops_thread = pthread_equal(pthread_self(), loops_thread);
	struct world *w = changing;

	if (!in_loops_thread)
		written_apart++;
	else if (w != NULL && rnd(w, 4) == 0) {
		w->ram[gfn * REMUS_PAGE_SIZE + rnd(w, REMUS_PAGE_SIZE)]++;
		page_bitmap_set(&w->dirty, gfn);
	}
	if (before_writing != NULL)
		before_writing(in_loops_thread);
	__real_page_history_write(h, out, gfn, page, parts);
}

/* ---- the time, which only passes when somebody asks, or the backup takes some:
 * what auto decides must not depend on what else the machine does ---- */

static uint64_t clock_ns;

uint64_t __wrap_now_mono_ns(void);

uint64_t __wrap_now_mono_ns(void)
{
	return clock_ns += 1000;
}

#endif
