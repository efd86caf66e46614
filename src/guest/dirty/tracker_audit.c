/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tracker_audit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* In emulation this is several times faster than the vector instructions of memcmp(). */
static bool differs(const void *one, const void *other)
{
	const uint64_t *a = one, *b = other;
	uint64_t bits = 0;

#pragma GCC unroll 32
	for (size_t i = 0; i < REMUS_PAGE_SIZE / sizeof(*a); i++) {
		bits |= a[i] ^ b[i];
		__asm__("" : "+r"(bits)); /* not vectorized */
	}
	return bits != 0;
}

static int begin(struct tracker_audit *a, uint64_t npages, const uint8_t *ram)
{
	a->shadow = malloc(npages * REMUS_PAGE_SIZE);
	if (a->shadow == NULL || page_bitmap_init(&a->reported, npages) < 0) {
		tracker_audit_free(a);
		return -ENOMEM;
	}
	memcpy(a->shadow, ram, npages * REMUS_PAGE_SIZE);
	return 0;
}

static void compare(struct tracker_audit *a, const uint8_t *ram, const uint8_t *sent)
{
	for (gfn_t gfn = 0; gfn < a->reported.npages; gfn++) {
		size_t at = gfn * REMUS_PAGE_SIZE;

		if (!differs(a->shadow + at, ram + at))
			continue;
		a->changed++;
		if (!page_bitmap_test(&a->reported, gfn) || differs(sent + at, ram + at)) {
			a->missed++;
			fprintf(stderr, "audit: page %#" PRIx64 " is missed\n", gfn);
		}
		memcpy(a->shadow + at, ram + at, REMUS_PAGE_SIZE);
	}
	page_bitmap_clear_all(&a->reported);
	a->pauses++;
	fprintf(stderr, TRACKER_AUDIT_LINE "%" PRIu64 " changed %" PRIu64 " missed %" PRIu64 "\n",
		a->pauses, a->changed, a->missed);
}

int tracker_audit_collected(struct tracker_audit *a, const struct page_bitmap *dirty, bool paused,
			    const uint8_t *ram, const uint8_t *sent)
{
	if (a->shadow == NULL)
		return paused ? begin(a, dirty->npages, ram) : 0;
	page_bitmap_or(&a->reported, dirty);
	if (paused)
		compare(a, ram, sent);
	return 0;
}

void tracker_audit_free(struct tracker_audit *a)
{
	free(a->shadow);
	page_bitmap_free(&a->reported);
	*a = (struct tracker_audit){ 0 };
}
