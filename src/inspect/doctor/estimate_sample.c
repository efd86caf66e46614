/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * estimate_sample.c - batches of pages take turns, one each millisecond or less often.  In its
 * turn a batch is compared with the guest's memory, and then filled with other pages.
 */
#include "estimate_sample.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <zstd.h>

#include "page.h"
#include "util.h"

#define BATCH_PAGES 64
#define BATCHES_MAX 128
#define PART_BYTES 128 /* a part that has changed counts in full */
#define PACK_BYTES ((size_t)128 * 1024)
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15) /* its multiples spread evenly */

struct batch {
	uint64_t read_ns; /* 0: not yet */
	uint64_t page[BATCH_PAGES];
	bool known[BATCH_PAGES];
	uint8_t content[BATCH_PAGES][REMUS_PAGE_SIZE];
};

struct sampler {
	const struct estimate_qemu *qemu;
	uint64_t interval_ns, position;
	uint64_t pages, used, changed, packed_bytes;
	size_t parts_bytes;
	uint8_t parts[PACK_BYTES], packed[ZSTD_COMPRESSBOUND(PACK_BYTES)];
	struct batch batch[];
};

static void pack(struct sampler *s)
{
	size_t n = ZSTD_compress(s->packed, sizeof(s->packed), s->parts, s->parts_bytes, 1);

	s->packed_bytes += min_u64(n, s->parts_bytes); /* zstd's errors are large numbers */
	s->parts_bytes = 0;
}

static void count_page(struct sampler *s, const uint8_t *old, const uint8_t *now)
{
	s->pages++;
	s->used += !is_all_zero(now, REMUS_PAGE_SIZE);
	if (memcmp(old, now, REMUS_PAGE_SIZE) == 0)
		return;
	s->changed++;
	for (size_t at = 0; at < REMUS_PAGE_SIZE; at += PART_BYTES) {
		if (memcmp(old + at, now + at, PART_BYTES) == 0)
			continue;
		memcpy(s->parts + s->parts_bytes, now + at, PART_BYTES);
		s->parts_bytes += PART_BYTES;
		if (s->parts_bytes == PACK_BYTES)
			pack(s);
	}
}

static int compare(struct sampler *s, const struct batch *b)
{
	uint8_t now[REMUS_PAGE_SIZE];

	for (size_t i = 0; i < BATCH_PAGES; i++) {
		int rc = estimate_qemu_read(s->qemu, b->page[i], now);

		if (rc < 0)
			return rc;
		/* On a busy host the second read is late, and would see too many changes. */
		if (now_mono_ns() - b->read_ns > s->interval_ns + s->interval_ns / 4)
			break;
		count_page(s, b->known[i] && rc > 0 ? b->content[i] : now, now);
	}
	return 0;
}

static int refill(struct sampler *s, struct batch *b)
{
	int rc = 0;

	b->read_ns = now_mono_ns();
	for (size_t i = 0; i < BATCH_PAGES && rc >= 0; i++) {
		s->position += GOLDEN_RATIO;
		b->page[i] = (s->position >> 32) * s->qemu->pages >> 32;
		rc = estimate_qemu_read(s->qemu, b->page[i], b->content[i]);
		b->known[i] = rc > 0;
	}
	return rc < 0 ? rc : 0;
}

static void sleep_until(uint64_t ns)
{
	struct timespec t = { .tv_sec = (time_t)(ns / 1000000000),
			      .tv_nsec = (long)(ns % 1000000000) };

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL) == EINTR)
		continue;
}

static int take_turns(struct sampler *s, size_t batches, uint32_t duration_ms)
{
	uint64_t began = now_mono_ns(), end = began + duration_ms * NS_PER_MS + s->interval_ns;
	int rc = 0;

	for (size_t i = 0; rc == 0 && now_mono_ns() < end; i = (i + 1) % batches) {
		struct batch *b = &s->batch[i];

		if (b->read_ns == 0) {
			sleep_until(began + i * s->interval_ns / batches);
		} else {
			sleep_until(b->read_ns + s->interval_ns);
			rc = compare(s, b);
		}
		if (rc == 0)
			rc = refill(s, b);
	}
	pack(s);
	return rc;
}

static struct estimate_sample extrapolate(const struct sampler *s, uint32_t interval_ms)
{
	double scale = (double)s->qemu->pages / (double)s->pages;
	struct estimate_load load = {
		.interval_ms = interval_ms,
		.memory_bytes = (double)s->qemu->pages * REMUS_PAGE_SIZE,
		.used_bytes = (double)s->used * scale * REMUS_PAGE_SIZE,
		.pages = (double)s->changed * scale,
		.packed_bytes = (double)s->packed_bytes * scale,
	};

	return (struct estimate_sample){ .pages = s->pages, .changed = s->changed, .load = load };
}

int estimate_sample(const struct estimate_qemu *q, uint32_t interval_ms, uint32_t duration_ms,
		    struct estimate_sample *out, char *err, size_t err_bytes)
{
	size_t batches = min_u64(interval_ms, BATCHES_MAX);
	struct sampler *s = calloc(1, sizeof(*s) + batches * sizeof(s->batch[0]));
	int rc;

	if (s == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	s->qemu = q;
	s->interval_ns = interval_ms * NS_PER_MS;
	rc = take_turns(s, batches, duration_ms);
	if (rc == -ESRCH)
		set_err(err, err_bytes, rc, "QEMU has exited during the measurement");
	else if (rc < 0)
		set_err(err, err_bytes, rc, "cannot read the guest's memory: %s", strerror(-rc));
	else if (s->pages == 0)
		rc = set_err(err, err_bytes, -EBUSY,
			     "this host is too busy to read pages %u ms apart: try a longer "
			     "--interval, or 'nice -n -10'",
			     interval_ms);
	else
		*out = extrapolate(s, interval_ms);
	free(s);
	return rc;
}
