/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * heavy_guest.c - the fake guest, but it writes thousands of pages in an epoch, and checks all
 * its memory at a takeover.  Linked with --wrap=driver_find.
 *
 * It rewrites whole pages, or changes some words, or one, so that every kind of record occurs.
 * It stops after BURSTS_PER_EPOCH, so that a slow build keeps up.  When the file that
 * REMUS_TEST_FLOOD names appears, it rewrites most of its memory, and removes the file.
 * Each suspend leaves a hash of the other pages in page 0.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>

#include "driver.h"
#include "resting_timer.h"
#include "util.h"
#include "vm_config.h"

#define WORDS (REMUS_PAGE_SIZE / 8)
#define HASH_WORD (WORDS - 1) /* the fake driver does not write there */
#define BURST_NS (15 * NS_PER_MS)
#define BURST_PAGES 700
#define BURSTS_PER_EPOCH 2

static struct {
	struct driver *driver;
	struct driver_events events; /* remusd's */
	qb_loop_t *loop;
	struct loop_timer timer;
	struct page_bitmap dirty;
	uint64_t random, bursts;
	unsigned int epoch_bursts;
	bool runs;
} guest;

static uint64_t *page_at(gfn_t gfn)
{
	return (uint64_t *)(void *)(driver_fake_ops.ram(guest.driver) + gfn * REMUS_PAGE_SIZE);
}

static uint64_t memory_hash(void)
{
	return XXH3_64bits(page_at(1), (guest.dirty.npages - 1) * REMUS_PAGE_SIZE);
}

/* A real guest's writes are invisible to ThreadSanitizer too. */
__attribute__((no_sanitize("thread"))) static void write_pages(uint64_t pages, unsigned int words)
{
	uint64_t x = guest.random;

	for (uint64_t n = 0; n < pages; n++) {
		gfn_t gfn = 1 + (x >> 20) % (guest.dirty.npages - 1);
		uint64_t *page = page_at(gfn);

		for (unsigned int i = 0; i < words; i++) {
			x ^= x << 13;
			x ^= x >> 7;
			x ^= x << 17;
			page[words == WORDS ? i : x % WORDS] = x;
		}
		page_bitmap_set(&guest.dirty, gfn);
	}
	guest.random = x;
}

static void on_burst(void *data)
{
	static const unsigned int words[] = { WORDS, 40, 1 };
	const char *flood = getenv("REMUS_TEST_FLOOD");

	if (guest.runs && driver_fake_ops.ram(guest.driver) != NULL) {
		if (flood != NULL && unlink(flood) == 0)
			write_pages(2 * guest.dirty.npages, WORDS);
		else if (guest.epoch_bursts++ < BURSTS_PER_EPOCH)
			write_pages(BURST_PAGES, words[guest.bursts++ % ARRAY_LEN(words)]);
	}
	if (loop_timer_set(&guest.timer, guest.loop, QB_LOOP_MED, BURST_NS, data, on_burst) < 0)
		abort();
}

static void on_running(void *ctx, int rc, const char *why)
{
	guest.runs = rc == 0;
	guest.events.running(ctx, rc, why);
}

static void on_resumed(void *ctx, int rc, const char *why)
{
	guest.runs = rc == 0;
	guest.events.resumed(ctx, rc, why);
}

static int heavy_create(struct driver **out, const struct vm_config *cfg, qb_loop_t *loop,
			const struct driver_events *ev, void *ctx, char *err, size_t err_bytes)
{
	static struct driver_events events;
	int rc = page_bitmap_init(&guest.dirty, cfg->memory_bytes / REMUS_PAGE_SIZE);

	guest.events = events = *ev;
	events.running = on_running;
	events.resumed = on_resumed;
	if (rc == 0)
		rc = driver_fake_ops.create(out, cfg, loop, &events, ctx, err, err_bytes);
	if (rc < 0)
		return rc;
	guest.driver = *out;
	guest.loop = loop;
	guest.random = now_mono_ns() | 1;
	on_burst(NULL);
	return 0;
}

static int heavy_standby(struct driver *d, const int *net_fd, char *err, size_t err_bytes)
{
	guest.runs = false;
	return driver_fake_ops.standby(d, net_fd, err, err_bytes);
}

static int heavy_collect(struct driver *d, struct page_bitmap *dirty)
{
	page_bitmap_or(dirty, &guest.dirty);
	page_bitmap_clear_all(&guest.dirty);
	return driver_fake_ops.collect(d, dirty);
}

static int heavy_suspend(struct driver *d)
{
	int rc = driver_fake_ops.suspend(d);

	if (rc < 0)
		return rc;
	guest.runs = false;
	guest.epoch_bursts = 0;
	page_at(0)[HASH_WORD] = memory_hash();
	page_bitmap_set(&guest.dirty, 0);
	return 0;
}

static int heavy_activate(struct driver *d, const void *state, size_t bytes, char *err,
			  size_t err_bytes)
{
	if (page_at(0)[HASH_WORD] != memory_hash()) {
		qb_log(LOG_CRIT, "the heavy guest's memory is corrupt");
		abort();
	}
	return driver_fake_ops.activate(d, state, bytes, err, err_bytes);
}

const struct driver_ops *__wrap_driver_find(const char *name);
const struct driver_ops *__wrap_driver_find(const char *name)
{
	static struct driver_ops ops;

	(void)name;
	ops = driver_fake_ops;
	ops.create = heavy_create;
	ops.standby = heavy_standby;
	ops.collect = heavy_collect;
	ops.suspend = ops.suspend_briefly = heavy_suspend;
	ops.activate = heavy_activate;
	return &ops;
}
