/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_pace.c - how far ahead: bounded, never stuck, and by which epoch's count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "digest.h"
#include "fake_conn.h"
#include "pace.h"
#include "sender.h"
#include "util.h"

static void what_is_told_makes_room(void **state)
{
	struct pace p;

	(void)state;
	pace_start(&p);
	assert_true(pace_may_send(&p));
	pace_sent(&p, PACE_TOLD_RECORDS + PACE_AHEAD_RECORDS + 1);
	assert_false(pace_may_send(&p));
	pace_told(&p, PACE_TOLD_RECORDS + PACE_AHEAD_RECORDS + 2); /* cannot be */
	pace_told(&p, UINT64_MAX);
	assert_false(pace_may_send(&p));
	pace_told(&p, 1);
	assert_true(pace_may_send(&p));
	pace_told(&p, 0); /* nothing is taken back */
	assert_true(pace_may_send(&p));
}

static void a_long_link_has_more_under_way(void **state)
{
	struct pace p;

	(void)state;
	pace_start(&p);
	pace_widen(&p, 10000);
	pace_sent(&p, PACE_TOLD_RECORDS + PACE_AHEAD_RECORDS + 10000);
	assert_true(pace_may_send(&p));
	pace_sent(&p, 1);
	assert_false(pace_may_send(&p));
	pace_start(&p);
	pace_widen(&p, UINT32_MAX);
	pace_sent(&p, PACE_TOLD_RECORDS + PACE_AHEAD_RECORDS + PACE_LONG_RECORDS + 1);
	assert_false(pace_may_send(&p));
}

static void progress_is_that_of_the_oldest_epoch(void **state)
{
	struct pace p;

	(void)state;
	pace_start(&p);
	for (uint64_t epoch = 1; epoch <= INFLIGHT_MAX + 1; epoch++) {
		pace_sent(&p, 1000);
		pace_ended(&p, epoch);
	}
	assert_false(pace_may_send(&p));
	pace_acked(&p, 10);
	assert_int_equal(p.taken, 10000);
	pace_told(&p, 500); /* of epoch 11 */
	assert_int_equal(p.taken, 10500);
	pace_acked(&p, 11);
	assert_int_equal(p.taken, 11000);
	pace_acked(&p, INFLIGHT_MAX);
	assert_true(pace_may_send(&p));
}

/* A backup that tells only when it must; whatever the frames, it goes on. */
static void it_never_gets_stuck(void **state)
{
	(void)state;
	for (uint64_t frame = 1; frame <= 1024; frame += 341) {
		uint64_t got = 0, told = 0;
		struct pace p;

		pace_start(&p);
		while (got < 100000) {
			assert_true(pace_may_send(&p));
			while (pace_may_send(&p)) {
				pace_sent(&p, frame);
				got += frame;
				if (got - told < PACE_TOLD_RECORDS)
					continue;
				told = got;
				pace_told(&p, told);
				break;
			}
		}
	}
}

/* ---- the sender keeps to it ---- */

#define NPAGES 30000

static bool done;

static void on_live_done(void *ctx)
{
	(void)ctx;
	done = true;
}

static void on_output(void *ctx, uint64_t epoch, struct segments *out)
{
	(void)ctx;
	(void)epoch;
	(void)out;
}

static void on_sent(void *ctx, uint64_t epoch, uint64_t chain)
{
	(void)ctx;
	(void)epoch;
	(void)chain;
}

/* However well they pack and however much room the connection has. */
static void nearly_empty_pages_wait_for_the_backup(void **state)
{
	static const struct sender_events events = {
		.live_done = on_live_done, .output = on_output, .sent = on_sent,
	};
	struct sender_params p = {
		.npages = NPAGES, .cache_bytes = 64 * REMUS_PAGE_SIZE,
		.events = &events, .compression = COMPRESSION_FAST, .threads = 1,
	};
	struct conn *c = calloc(1, sizeof(*c));
	uint8_t *ram = calloc(NPAGES, REMUS_PAGE_SIZE);
	struct page_bitmap todo, sent;
	struct sender *s = NULL;
	uint64_t left = NPAGES, told = 0;
	unsigned int waits = 0;

	(void)state;
	assert_true(c != NULL && ram != NULL);
	for (size_t i = 0; i < NPAGES; i++)
		ram[i * REMUS_PAGE_SIZE] = 1;
	p.ram = ram;
	c->max = sizeof(c->queue);
	assert_int_equal(page_bitmap_init(&todo, NPAGES), 0);
	assert_int_equal(page_bitmap_init(&sent, NPAGES), 0);
	assert_int_equal(sender_new(&s, &p), 0);
	page_bitmap_set_all(&todo);
	sender_set_conn(s, c, 0);
	sender_begin(s, 1, 1, true, 0, &sent);
	sender_live(s, &todo);
	while (!done) {
		while (fake_turn())
			;
		left = page_bitmap_count(&todo);
		assert_true(NPAGES - left - told <=
			    PACE_TOLD_RECORDS + PACE_AHEAD_RECORDS + SENDER_SLICE_PAGES);
		/* room() comes for other reasons, and changes nothing */
		sender_room(s);
		while (fake_turn())
			;
		assert_int_equal(page_bitmap_count(&todo), left);
		assert_true(NPAGES - left > told);
		c->used = 0;
		told = NPAGES - left;
		sender_progress(s, told);
		sender_room(s);
		waits++;
	}
	assert_true(waits > 3);
	sender_free(s);
	page_bitmap_free(&todo);
	page_bitmap_free(&sent);
	free(ram);
	free(c);
}

static void little_is_sent_ahead_on_a_narrow_link(void **state)
{
	enum { PAGES = 300, ALLOWED = 40000 };
	static const struct sender_events events = {
		.live_done = on_live_done, .output = on_output, .sent = on_sent,
	};
	static uint8_t ram[PAGES * REMUS_PAGE_SIZE];
	static struct conn c = { .max = sizeof(c.queue), .allowed = ALLOWED };
	struct sender_params p = {
		.ram = ram, .npages = PAGES, .cache_bytes = 64 * REMUS_PAGE_SIZE,
		.events = &events, .compression = COMPRESSION_OFF,
	};
	struct page_bitmap todo, sent;
	struct sender *s = NULL;

	(void)state;
	done = false;
	assert_int_equal(page_bitmap_init(&todo, PAGES), 0);
	assert_int_equal(page_bitmap_init(&sent, PAGES), 0);
	assert_int_equal(sender_new(&s, &p), 0);
	page_bitmap_set_all(&todo);
	sender_set_conn(s, &c, 0);
	sender_begin(s, 1, 2, false, 0, &sent);
	sender_ahead(s, &todo);
	while (!done) {
		while (fake_turn())
			;
		assert_in_range(c.used, done ? 1 : ALLOWED, ALLOWED + 2 * REMUS_PAGE_SIZE);
		c.used = 0;
		sender_room(s);
	}
	assert_int_equal(page_bitmap_count(&sent), PAGES);
	sender_free(s);
	page_bitmap_free(&todo);
	page_bitmap_free(&sent);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_told_makes_room),
		cmocka_unit_test(a_long_link_has_more_under_way),
		cmocka_unit_test(progress_is_that_of_the_oldest_epoch),
		cmocka_unit_test(it_never_gets_stuck),
		cmocka_unit_test(nearly_empty_pages_wait_for_the_backup),
		cmocka_unit_test(little_is_sent_ahead_on_a_narrow_link),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
