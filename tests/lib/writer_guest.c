/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * writer_guest.c - a guest without an operating system that writes to its memory as it is told
 * (writer.h).  Between orders it keeps running, so that a pause shows in its steps.
 */
#include "writer.h"

#define PAGE_WORDS 512
#define PAGES_IN_4G (1u << 20)
#define IDLE_SPINS 1000

struct writer {
	volatile struct writer_mailbox *box;
	struct writer_order order;
	uint64_t given, random, added;
};

void writer_main(void);

static uint64_t *page_at(const struct writer *w, uint64_t index)
{
	uint64_t page = WRITER_FIRST_PAGE + index;

	if (page >= w->order.low_pages)
		page += PAGES_IN_4G - w->order.low_pages;
	return (uint64_t *)(page * PAGE_WORDS * 8); /* NOLINT(performance-no-int-to-ptr) */
}

/* Marsaglia's xorshift. */
static uint64_t next(uint64_t x)
{
	x ^= x << 13;
	x ^= x >> 7;
	return x ^ x << 17;
}

static void step(const struct writer *w, uint64_t spins)
{
	for (uint64_t x = 3; spins > 0; spins--)
		__asm__ volatile("imul %0, %0" : "+r"(x));
	w->box->steps++;
}

static void scatter(struct writer *w)
{
	uint64_t x = next(w->random), words = w->order.words, added = 0;
	uint64_t *to = page_at(w, (x >> 32) * w->order.pages >> 32) + x * words % PAGE_WORDS;

	for (uint64_t i = 0; i < words; i++) {
		x = next(x);
		added += x - to[i];
		to[i] = x;
	}
	w->random = x;
	w->added += added;
	step(w, w->order.spins);
}

static void fill(struct writer *w)
{
	uint64_t x = w->random, words = w->order.words;

	for (uint64_t page = 0; page < w->order.pages; page += w->order.stride) {
		uint64_t *to = page_at(w, page);

		to[0] = 0; /* with no words, the page is only touched */
		for (uint64_t i = 0; i < words; i++)
			to[i] = x = next(x);
		step(w, 0);
	}
	w->random = x;
}

static void sum(const struct writer *w)
{
	uint64_t all = 0;

	for (uint64_t page = 0; page < w->order.pages; page++) {
		const uint64_t *from = page_at(w, page);

		for (uint64_t i = 0; i < PAGE_WORDS; i++)
			all += from[i];
		step(w, 0);
	}
	w->box->excess = all - w->added;
}

static void take_order(struct writer *w)
{
	w->given = w->box->given;
	w->order = w->box->order;
	if (w->order.verb == WRITER_FILL)
		fill(w);
	else if (w->order.verb == WRITER_SUM)
		sum(w);
	w->box->done = w->given;
	if (w->order.verb == WRITER_HALT)
		__asm__ volatile("ud2");
}

void writer_main(void)
{
	struct writer w = {
		.box = (struct writer_mailbox *)WRITER_MAILBOX,
		.order.verb = WRITER_SUM,
		.random = 1,
	};

	for (;;) {
		if (w.given != w.box->given)
			take_order(&w);
		else if (w.order.verb == WRITER_SCATTER)
			scatter(&w);
		else
			step(&w, IDLE_SPINS);
	}
}
