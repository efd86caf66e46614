/* SPDX-License-Identifier: GPL-2.0-or-later */
/* audit.c - see audit.h. */
#include "audit.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

#define NS_PER_S (1000 * NS_PER_MS)
#define SLICE_BYTES (WIRE_AUDIT_PAGES * REMUS_PAGE_SIZE)

static uint64_t slices_of(uint64_t npages)
{
	return (npages + WIRE_AUDIT_PAGES - 1) / WIRE_AUDIT_PAGES;
}

int audit_init(struct audit *a, uint64_t npages)
{
	memset(a, 0, sizeof(*a));
	a->slices = slices_of(npages);
	a->open = calloc(a->slices, sizeof(*a->open));
	if (a->open != NULL && page_bitmap_init(&a->suspects, npages) == 0)
		return 0;
	audit_free(a);
	return -ENOMEM;
}

void audit_free(struct audit *a)
{
	free(a->open);
	page_bitmap_free(&a->suspects);
	memset(a, 0, sizeof(*a));
}

uint64_t audit_step_ns(uint64_t npages)
{
	uint64_t slices = min_u64(slices_of(npages), AUDIT_PACED_BYTES / SLICE_BYTES);
	uint64_t step_ns = SLICE_BYTES * NS_PER_S / AUDIT_RATE_MIN;

	step_ns = max_u64(step_ns, AUDIT_PASS_MIN_S * NS_PER_S / slices);
	return min_u64(step_ns, AUDIT_PASS_MAX_S * NS_PER_S / slices);
}

static struct wire_audit_slice slice_at(const struct audit *a, uint64_t count)
{
	gfn_t first = count % a->slices * WIRE_AUDIT_PAGES;

	return (struct wire_audit_slice){
		.first = first,
		.pages = (uint32_t)min_u64(a->suspects.npages - first, WIRE_AUDIT_PAGES),
	};
}

bool audit_next(const struct audit *a, struct wire_audit_slice *out)
{
	*out = slice_at(a, a->asked);
	return a->asked - a->answered < AUDIT_UNANSWERED_MAX && a->asked - a->settled < a->slices;
}

void audit_asked(struct audit *a, uint64_t open)
{
	a->open[a->asked++ % a->slices] = open;
}

int audit_answered(struct audit *a, const struct wire_audit_ack *m)
{
	struct wire_audit_slice s = slice_at(a, a->answered);

	if (a->answered == a->asked || m->slice.first != s.first || m->slice.pages != s.pages)
		return -EPROTO;
	for (size_t i = 0; i < bitmap_words(s.pages); i++) {
		page_bitmap_clear_in_word(&a->suspects, s.first / 64 + i, ~(uint64_t)0);
		page_bitmap_set_bits(&a->suspects, s.first + i * 64, m->differs[i]);
	}
	a->answered++;
	return 0;
}

/* Clears the suspects that were sent; if `last`, the rest is missed. */
static void judge(struct audit *a, struct wire_audit_slice s, const struct page_bitmap *sent,
		  bool last, struct audit_missed *missed)
{
	for (size_t w = s.first / 64; w < bitmap_words(s.first + s.pages); w++) {
		uint64_t left = a->suspects.words[w] & ~sent->words[w];

		page_bitmap_clear_in_word(&a->suspects, w, sent->words[w]);
		if (!last || left == 0)
			continue;
		if (missed->pages == 0)
			missed->first = w * 64 + (gfn_t)__builtin_ctzll(left);
		missed->pages += (uint64_t)__builtin_popcountll(left);
	}
}

struct audit_missed audit_acked(struct audit *a, uint64_t epoch, const struct page_bitmap *sent)
{
	struct audit_missed missed = { 0 };

	for (uint64_t i = a->settled; i < a->answered; i++) {
		bool last = a->open[i % a->slices] <= epoch;

		judge(a, slice_at(a, i), sent, last, &missed);
		if (last && missed.pages == 0)
			a->settled = i + 1;
	}
	return missed;
}

/* An answer overwrites all suspects of its slice: none has to be cleared. */
void audit_rewind(struct audit *a)
{
	a->asked = a->answered = a->settled;
}
