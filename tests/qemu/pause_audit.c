/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pause_audit.c - linked into a remusd with --wrap: in each pause, all of the guest's memory is
 * compared with a shadow that gets only the pages which the tracker reports.
 *
 * It writes a line to stderr for each pause, with the sums so far:
 *   audit: pauses N changed N missed N
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "env_calls.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __real_ram_file_open(const char *dir, const char *name);
int __wrap_ram_file_open(const char *dir, const char *name);
int __real_driver_collect(struct env *env, struct page_bitmap *dirty);
int __wrap_driver_collect(struct env *env, struct page_bitmap *dirty);
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int ram_fd = -1;
static const uint8_t *ram;
static uint8_t *shadow;
static struct page_bitmap reported; /* since the last pause */
static uint64_t pauses, changed, missed;

int __wrap_ram_file_open(const char *dir, const char *name)
{
	assert(shadow == NULL); /* it audits one guest */
	ram_fd = __real_ram_file_open(dir, name);
	return ram_fd;
}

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

static void begin(uint64_t npages)
{
	ram = mmap(NULL, npages * REMUS_PAGE_SIZE, PROT_READ, MAP_SHARED, ram_fd, 0);
	shadow = malloc(npages * REMUS_PAGE_SIZE);
	if (ram == MAP_FAILED || shadow == NULL || page_bitmap_init(&reported, npages) < 0)
		abort();
	memcpy(shadow, ram, npages * REMUS_PAGE_SIZE);
}

/* `sent` is what the backup gets its pages from. */
static void compare(const uint8_t *sent)
{
	for (gfn_t gfn = 0; gfn < reported.npages; gfn++) {
		size_t at = gfn * REMUS_PAGE_SIZE;

		if (!differs(shadow + at, ram + at))
			continue;
		changed++;
		if (!page_bitmap_test(&reported, gfn) || differs(sent + at, ram + at)) {
			missed++;
			fprintf(stderr, "audit: page %#" PRIx64 " is missed\n", gfn);
		}
		memcpy(shadow + at, ram + at, REMUS_PAGE_SIZE);
	}
	page_bitmap_clear_all(&reported);
	fprintf(stderr, "audit: pauses %" PRIu64 " changed %" PRIu64 " missed %" PRIu64 "\n",
		++pauses, changed, missed);
}

int __wrap_driver_collect(struct env *env, struct page_bitmap *dirty)
{
	bool paused = env->guest == ENV_STOPPED || env->guest == ENV_SUSPENDED;
	int rc = __real_driver_collect(env, dirty);

	if (shadow != NULL) {
		page_bitmap_or(&reported, dirty);
		if (paused)
			compare(driver_ram(env));
	} else if (paused) {
		begin(dirty->npages);
	}
	return rc;
}
