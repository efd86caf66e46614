/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_sender_threads.c - a sender with several threads: who gets work, and that none
 * has any outside a slice. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "sender_world.h"

/* The loop's thread does not go on before another one has begun.  What never comes is a failure
 * by the harness's time limit. */
static void wait_for_another(bool in_loops_thread)
{
	while (in_loops_thread && written_apart == 0)
		usleep(100);
}

/* The others end last. */
static void be_late(bool in_loops_thread)
{
	wait_for_another(in_loops_thread);
	if (!in_loops_thread)
		usleep(50);
}

static struct world *protected(unsigned int threads, uint64_t cache_bytes, enum compression c)
{
	struct world *w = world_of_threads(threads, 11, cache_bytes, RAM_BYTES, c);

	w->still = true;
	connect_link(w);
	final_epoch(w);
	written_apart = 0;
	return w;
}

static void write_all(struct world *w)
{
	for (int i = 0; i < 1000; i++)
		guest_writes(w);
	page_bitmap_set_all(&w->dirty);
}

static void threads_share_captures_and_live_passes(void **state)
{
	static const unsigned int threads[] = { 2, 3, 16 };

	(void)state;
	for (size_t i = 0; i < 2 * ARRAY_LEN(threads); i++) {
		struct world *w = protected(threads[i / 2], RAM_BYTES / (1 + i % 3),
					    i % 2 ? COMPRESSION_TIGHT : COMPRESSION_FAST);

		before_writing = be_late;
		write_all(w);
		final_epoch(w);
		assert_true(written_apart >= 128);
		written_apart = 0;
		write_all(w);
		maybe_ahead(w);
		settle(w);
		assert_true(written_apart >= 128);
		final_epoch(w);
		world_free(w);
	}
}

static void small_work_stays_with_the_loop(void **)
{
	struct world *w = protected(4, RAM_BYTES, COMPRESSION_TIGHT);

	for (int i = 0; i < 20; i++) {
		page_bitmap_set_range(&w->dirty, 0, 255);
		final_epoch(w);
	}
	assert_int_equal(written_apart, 0);
	world_free(w);
}

/* A pass of which other threads have made frames, and those wait for room. */
static struct world *world_in_the_middle(void)
{
	struct world *w = protected(2, RAM_BYTES, COMPRESSION_TIGHT);

	fill(w, w->ram, RAM_BYTES);
	page_bitmap_set_all(&w->dirty);
	before_writing = be_late;
	maybe_ahead(w);
	assert_true(fake_turn());
	assert_true(w->conn.room_wanted);
	assert_int_equal(written_apart, SENDER_SLICE_PAGES);
	assert_int_equal(page_bitmap_count(&w->todo), NPAGES - 2 * SENDER_SLICE_PAGES);
	before_writing = NULL;
	return w;
}

static void what_was_taken_is_sent_after_a_stop(void **state)
{
	struct world *w = world_in_the_middle();

	(void)state;
	sender_live_stop(w->sender);
	sender_set_compression(w->sender, COMPRESSION_OFF);
	settle(w);
	assert_int_equal(receiver_records(w->receiver), 2 * SENDER_SLICE_PAGES);
	final_epoch(w);
	world_free(w);
}

static void frames_that_wait_do_not_reach_the_next_link(void **state)
{
	struct world *w = world_in_the_middle();

	(void)state;
	lose_link(w);
	connect_link(w);
	final_epoch(w);
	world_free(w);
	world_free(world_in_the_middle());
}

static void without_more_threads_one_does_it_all(void **state)
{
	struct sender_stats st;
	struct world *w;

	(void)state;
	no_threads = true;
	w = world_of_threads(2, 3, RAM_BYTES, RAM_BYTES, COMPRESSION_TIGHT);
	no_threads = false;
	sender_stats(w->sender, &st);
	assert_int_equal(st.threads, 1);
	connect_link(w);
	final_epoch(w);
	world_free(w);
	w = world_of_threads(2, 3, RAM_BYTES, RAM_BYTES, COMPRESSION_TIGHT);
	sender_stats(w->sender, &st);
	assert_int_equal(st.threads, 2);
	world_free(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(threads_share_captures_and_live_passes),
		cmocka_unit_test(small_work_stays_with_the_loop),
		cmocka_unit_test(what_was_taken_is_sent_after_a_stop),
		cmocka_unit_test(frames_that_wait_do_not_reach_the_next_link),
		cmocka_unit_test(without_more_threads_one_does_it_all),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
