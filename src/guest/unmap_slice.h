/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * unmap_slice.h - drops the page table entries of a shared file mapping, a little at a time.  The
 * file keeps its content, and the next access maps a page again (madvise(2)).  For remusd and for
 * libremus-track.so.
 */
#ifndef REMUS_UNMAP_SLICE_H
#define REMUS_UNMAP_SLICE_H

#include <errno.h>
#include <stdint.h>
#include <sys/mman.h>
#include <time.h>

#ifndef MADV_DONTNEED_LOCKED /* Linux 5.18; QEMU's mapping is locked (track_preload.c) */
#define MADV_DONTNEED_LOCKED 24
#endif

#define UNMAP_STEP_BYTES (UINT64_C(4) << 20)
#define UNMAP_SLICE_NS 2000000

static inline int64_t unmap_clock_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* From offset `*at` on, for about UNMAP_SLICE_NS or up to `bytes`; advances `*at`.  0 or -errno. */
static inline int unmap_slice(uint8_t *map, uint64_t bytes, uint64_t *at)
{
	int64_t end_ns = unmap_clock_ns() + UNMAP_SLICE_NS;

	while (*at < bytes) {
		uint64_t n = bytes - *at < UNMAP_STEP_BYTES ? bytes - *at : UNMAP_STEP_BYTES;

		if (madvise(map + *at, n, MADV_DONTNEED_LOCKED) < 0)
			return -errno;
		*at += n;
		if (unmap_clock_ns() >= end_ns)
			break;
	}
	return 0;
}

#endif
