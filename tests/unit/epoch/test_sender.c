/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_sender.c - sender to receiver through random histories: the image must
 * be the guest's memory as it was captured, at each END.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "sender_world.h"

static const struct {
	const char *what;
	uint64_t cache_bytes, capture_bytes;
	enum compression compression;
	bool toggle;
	unsigned int threads;
} kinds_of_world[] = {
	{ "all fits", RAM_BYTES, RAM_BYTES, COMPRESSION_FAST, false, 1 },
	{ "cache smaller", RAM_BYTES / 4, RAM_BYTES, COMPRESSION_FAST, false,
	  1 },
	{ "cache of one set", 8 * REMUS_PAGE_SIZE, RAM_BYTES, COMPRESSION_FAST,
	  false, 1 },
	{ "overflow", RAM_BYTES, 20 * REMUS_PAGE_SIZE, COMPRESSION_FAST,
	  false, 1 },
	{ "overflow always", RAM_BYTES / 3, 0, COMPRESSION_FAST, false, 1 },
	{ "no compression", RAM_BYTES, RAM_BYTES, COMPRESSION_OFF, false, 1 },
	{ "compression on and off", RAM_BYTES / 2, 50 * REMUS_PAGE_SIZE,
	  COMPRESSION_FAST, true, 1 },
	{ "tight", RAM_BYTES, RAM_BYTES, COMPRESSION_TIGHT, false, 1 },
	{ "tight, cache smaller, overflow", RAM_BYTES / 4,
	  20 * REMUS_PAGE_SIZE, COMPRESSION_TIGHT, false, 1 },
	{ "auto", RAM_BYTES / 2, RAM_BYTES, COMPRESSION_AUTO, false, 1 },
	{ "two threads", RAM_BYTES, RAM_BYTES, COMPRESSION_TIGHT, false, 2 },
	{ "four threads, cache smaller, overflow", RAM_BYTES / 4,
	  200 * REMUS_PAGE_SIZE, COMPRESSION_TIGHT, false, 4 },
	{ "two threads, fast", RAM_BYTES / 4, RAM_BYTES, COMPRESSION_FAST,
	  false, 2 },
	{ "three threads, compression on and off", RAM_BYTES, RAM_BYTES,
	  COMPRESSION_AUTO, true, 3 },
};

static bool packed_enough(const struct world *w, size_t kind)
{
	return kinds_of_world[kind].compression != COMPRESSION_TIGHT ||
	       w->packed > 10;
}

static void run_history(size_t kind, uint64_t seed, unsigned int loss_in)
{
	struct world *w = world_of_threads(kinds_of_world[kind].threads, seed,
					   kinds_of_world[kind].cache_bytes,
					   kinds_of_world[kind].capture_bytes,
					   kinds_of_world[kind].compression);
	struct sender_stats st;

	w->never_packed = !kinds_of_world[kind].toggle &&
			  (kinds_of_world[kind].compression ==
				   COMPRESSION_OFF ||
			   kinds_of_world[kind].compression ==
				   COMPRESSION_FAST);
	connect_link(w);
	for (int i = 0; i < 6000 || (i < 600000 && !packed_enough(w, kind));
	     i++) {
		one_step(w, loss_in);
		if (kinds_of_world[kind].toggle && rnd(w, 100) == 0)
			sender_set_compression(w->sender,
					       (enum compression)rnd(w, 4));
	}
	if (!w->up)
		connect_link(w);
	final_epoch(w);
	sender_stats(w->sender, &st);
	assert_true(w->commits > 1);
	assert_true(w->conn.refused > 0);
	assert_true(packed_enough(w, kind));
	assert_true(st.bytes_sent > 0 && st.live_bytes_raw >= RAM_BYTES);
	if (kinds_of_world[kind].capture_bytes == 0)
		assert_true(w->overflows > 0);
	if (loss_in != 0)
		assert_true(w->losses > 0);
	world_free(w);
}

/* Fewer under valgrind: it takes 50 times as long. */
static uint64_t seeds(void)
{
	return getenv("REMUS_VALGRIND") == NULL ? 2 : 1;
}

static void the_image_is_the_memory_at_each_end(void **state)
{
	(void)state;
	if (getenv("REMUS_VALGRIND") != NULL) {
		print_message("too slow under valgrind\n");
		skip();
	}
	for (size_t k = 0; k < ARRAY_LEN(kinds_of_world); k++)
		for (uint64_t seed = 1; seed <= seeds(); seed++)
			run_history(k, seed * 1000 + k, 0);
}

static void and_so_when_the_link_is_lost_again_and_again(void **state)
{
	(void)state;
	for (size_t k = 0; k < ARRAY_LEN(kinds_of_world);
	     k += seeds() == 2 ? 1 : 3)
		for (uint64_t seed = 1; seed <= seeds(); seed++)
			run_history(k, seed * 7777 + k, 700);
}

/* Checkpoints until it is `want`; 1000 when it never was. */
static unsigned int until_it_is(struct world *w, enum compression want)
{
	struct sender_stats st;

	for (unsigned int n = 0; n < 1000; n++) {
		sender_stats(w->sender, &st);
		if (st.compression == want)
			return n;
		guest_writes(w);
		capture(w);
		settle(w);
	}
	return 1000;
}

/* What is waited for, it tries to make shorter; in vain, with this backup. */
static void auto_goes_by_the_acknowledgement(void **state)
{
	struct world *w = world_new(4, RAM_BYTES, RAM_BYTES, COMPRESSION_AUTO);

	(void)state;
	connect_link(w);
	settle(w);
	w->backup_us = 4000;
	/* That the first sync filled the connection's queue means nothing. */
	assert_int_equal(until_it_is(w, COMPRESSION_FAST), 0);
	assert_in_range(until_it_is(w, COMPRESSION_TIGHT), COMPRESSION_CALM - 1,
			999);
	assert_in_range(until_it_is(w, COMPRESSION_FAST), COMPRESSION_TRIAL,
			999);
	/* One that is not the last capture's tells nothing. */
	sender_acked(w->sender, 0);
	sender_acked(w->sender, w->committed + 1);
	final_epoch(w);
	world_free(w);
}

static void most_reconnections_need_no_full_sync(void **state)
{
	struct world *w = world_new(5, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	struct sender_stats before, after;

	(void)state;
	connect_link(w);
	final_epoch(w);
	lose_link(w);
	guest_writes(w);
	sender_stats(w->sender, &before);
	connect_link(w);
	assert_int_equal(w->partial, 1);
	final_epoch(w);
	sender_stats(w->sender, &after);
	assert_true(after.live_bytes_raw - before.live_bytes_raw <
		    RAM_BYTES / 2);
	world_free(w);
}

/* S5: the backup's page is not what the sender believes. */
static void other_old_pages_are_found_by_the_digest(void **state)
{
	(void)state;
	for (int device = 0; device <= 1; device++) {
		struct world *w = world_new(9, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
		uint8_t was[8192];
		size_t bytes;

		connect_link(w);
		final_epoch(w);
		w->device_bytes = 8192;
		final_epoch(w);
		w->may_mismatch = true;
		if (device) {
			memcpy(was, receiver_device_state(w->receiver, &bytes),
			       sizeof(was));
			was[5000] ^= 1;
			assert_int_equal(receiver_restore(w->receiver, was, bytes), 0);
			w->device[4000] ^= 1;
			w->device[5001] ^= 1;
		} else {
			w->image[3 * REMUS_PAGE_SIZE + 100] ^= 1;
			w->ram[3 * REMUS_PAGE_SIZE + 7] ^= 1;
			page_bitmap_set(&w->dirty, 3);
		}
		capture(w);
		for (int i = 0; i < 1000 && w->mismatches == 0; i++) {
			fake_turn();
			room(w);
			deliver(w);
		}
		assert_int_equal(w->mismatches, 1);
		/* And a full sync makes it right again. */
		w->may_mismatch = false;
		connect_link(w);
		final_epoch(w);
		assert_int_equal(w->partial, 0);
		world_free(w);
	}
}

/* Queue exactly full when the next small frame comes: it waits for room. */
static void begin_and_end_wait_for_room(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	struct inflight_slot *s;

	(void)state;
	connect_link(w);
	final_epoch(w);

	w->conn.refuse_sends = true; /* BEGIN */
	guest_writes(w);
	capture(w);
	s = inflight_find(&w->inflight, w->sending_epoch);
	assert_non_null(s);
	assert_true(sender_is_open(w->sender));
	assert_int_equal(w->conn.used, 0);
	fake_turn();
	assert_int_equal(w->conn.used, 0); /* no page before BEGIN */
	assert_true(w->conn.room_wanted);

	w->conn.refuse_sends = false;
	sender_room(w->sender);
	w->conn.max = w->conn.used + 40; /* BEGIN goes, the pages do not */
	fake_turn();
	assert_false(s->sent);
	w->conn.max = sizeof(w->conn.queue);
	w->conn.refuse_sends = false;
	sender_room(w->sender);
	w->conn.on_reserve = NULL;
	changing = NULL;
	/* pages and device state go, END does not */
	assert_true(w->sending);
	w->conn.refuse_sends = false;
	for (int i = 0; i < 50 && !s->sent; i++) {
		w->conn.refuse_sends = i < 40;
		sender_room(w->sender);
		fake_turn();
		assert_true(i >= 40 || sender_is_open(w->sender));
	}
	assert_true(s->sent);
	settle(w);
	assert_true(memcmp(w->image, w->ram, RAM_BYTES) == 0);
	world_free(w);
}

static void pages_leave_room_for_small_frames(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);

	(void)state;
	connect_link(w);
	for (int i = 0; i < 200; i++)
		fake_turn();
	assert_true(w->conn.room_wanted); /* pages fill it no more ... */
	assert_true(w->conn.max - w->conn.used >= 4 * WIRE_SMALL_MAX);
	settle(w);
	world_free(w);
}

/* No more than a slice of pages in one turn, whatever the room. */
static void a_turn_sends_no_more_than_a_slice(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	uint64_t left;

	(void)state;
	w->conn.max = sizeof(w->conn.queue);
	for (size_t i = 0; i < RAM_BYTES; i++) /* small records, and no empty ranges */
		w->ram[i] = i % REMUS_PAGE_SIZE == 0;
	connect_link(w);
	w->conn.on_reserve = NULL;
	changing = NULL;
	left = page_bitmap_count(&w->todo);
	assert_int_equal(left, NPAGES);
	assert_true(fake_turn());
	assert_int_equal(page_bitmap_count(&w->todo),
			 NPAGES - SENDER_SLICE_PAGES);
	assert_true(fake_turn());
	assert_int_equal(page_bitmap_count(&w->todo),
			 NPAGES - 2 * SENDER_SLICE_PAGES);
	settle(w);
	world_free(w);
}

/* Whatever the backup's image was: a few frames for all of it, and no record of
 * another kind. */
static void empty_memory_goes_as_ranges(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	struct sender_stats st;
	gfn_t in_use = NPAGES / 2;

	(void)state;
	w->still = true;
	memset(w->ram, 0, RAM_BYTES);
	w->ram[in_use * REMUS_PAGE_SIZE + 77] = 1;
	connect_link(w);
	final_epoch(w);
	assert_int_equal(w->ranges, 2);
	sender_stats(w->sender, &st);
	assert_true(st.live_bytes_raw == RAM_BYTES);
	/* What was sent so is written later like any other page. */
	for (int i = 0; i < 200; i++)
		guest_writes(w);
	final_epoch(w);
	/* And what was another page before is empty in the next full copy. */
	w->full = true;
	memset(w->ram, 0, RAM_BYTES);
	page_bitmap_set_all(&w->dirty);
	lose_link(w);
	connect_link(w);
	final_epoch(w);
	assert_int_equal(w->ranges, 3);
	world_free(w);
}

static void given_up_is_given_up_without_an_event(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);

	(void)state;
	connect_link(w);
	fake_turn();
	lose_link(w); /* asserts that no turn does anything */
	assert_int_equal(w->passes, 1);
	/* Without a connection nothing starts, and nothing is left over for
	 * the next one. */
	sender_live(w->sender, &w->todo);
	sender_capture(w->sender, &w->capture);
	assert_false(fake_turn());
	w->conn.used = 0;
	sender_set_conn(w->sender, &w->conn, HANDSHAKE_CAPABILITIES);
	sender_room(w->sender);
	assert_false(fake_turn());
	assert_int_equal(w->conn.used, 0);
	connect_link(w);
	final_epoch(w);
	world_free(w);
}

static void a_loop_that_takes_no_job_is_tried_again(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);

	(void)state;
	fake_soon_rc = -ENOMEM;
	connect_link(w);
	fake_soon_rc = 0;
	assert_false(fake_turn());
	assert_true(w->conn.room_wanted);
	final_epoch(w);
	world_free(w);
}

static void all_that_is_sent_is_counted(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	struct sender_stats st;
	uint64_t captured = 0, wire = 0;
	const uint8_t *payload;
	struct wire_header h;

	(void)state;
	w->conn.max = sizeof(w->conn.queue);
	connect_link(w);
	final_epoch(w);
	sender_stats(w->sender, &st);
	for (int i = 0; i < 50; i++)
		guest_writes(w);
	captured = st.bytes_raw + page_bitmap_count(&w->dirty) *
					  REMUS_PAGE_SIZE;
	wire = st.bytes_sent;
	capture(w);
	while (fake_turn())
		;
	while (fake_peek(&w->conn, &h, &payload)) {
		wire += WIRE_HEADER_BYTES + h.payload_bytes;
		deliver(w);
	}
	sender_stats(w->sender, &st);
	assert_int_equal(st.bytes_raw, captured);
	assert_int_equal(st.bytes_sent, wire);
	world_free(w);
}

static void a_pass_ahead_can_be_stopped_and_counts_for_its_checkpoint(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	struct sender_stats before, after;

	(void)state;
	w->conn.max = sizeof(w->conn.queue);
	connect_link(w);
	final_epoch(w);
	sender_stats(w->sender, &before);
	page_bitmap_set_all(&w->dirty);
	maybe_ahead(w);
	assert_true(fake_turn());
	sender_live_stop(w->sender);
	settle(w);
	assert_true(w->ahead); /* no live_done() */
	assert_int_equal(page_bitmap_count(&w->todo), NPAGES - SENDER_SLICE_PAGES);
	final_epoch(w);
	sender_stats(w->sender, &after);
	assert_int_equal(after.pages - before.pages, NPAGES);
	assert_int_equal(after.bytes_raw - before.bytes_raw, RAM_BYTES);
	assert_int_equal(after.live_bytes_raw, before.live_bytes_raw);
	assert_int_equal(after.live_bytes_sent, before.live_bytes_sent);
	assert_true(after.busy_ns > before.busy_ns);
	world_free(w);
}

static void a_wait_for_room_is_counted_while_it_lasts(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_FAST);
	struct sender_stats st;

	(void)state;
	connect_link(w);
	while (fake_turn())
		;
	clock_ns += 1000000000;
	sender_stats(w->sender, &st);
	assert_in_range(st.link_wait_ns, 1000000000, 1001000000);
	lose_link(w);
	clock_ns += 1000000000;
	sender_stats(w->sender, &st);
	assert_in_range(st.link_wait_ns, 1000000000, 1001000000);
	assert_int_equal(st.backup_wait_ns, 0);
	world_free(w);
}

/* Bytes sent for a word that changes in every page. */
static uint64_t cost_of_a_word(struct world *w)
{
	struct sender_stats before, after;

	sender_stats(w->sender, &before);
	for (gfn_t g = 0; g < NPAGES; g++)
		w->ram[g * REMUS_PAGE_SIZE + rnd(w, REMUS_PAGE_SIZE)]++;
	page_bitmap_set_all(&w->dirty);
	final_epoch(w);
	sender_stats(w->sender, &after);
	return (after.bytes_sent - before.bytes_sent) / NPAGES;
}

static void pages_that_no_cache_holds_go_as_their_changed_parts(void **state)
{
	struct world *w = world_new(3, 8 * REMUS_PAGE_SIZE, RAM_BYTES, COMPRESSION_FAST);

	(void)state;
	w->still = w->never_packed = true;
	connect_link(w);
	final_epoch(w);
	assert_int_equal(w->columns, 0);
	assert_in_range(cost_of_a_word(w), 200, PAGE_GROUP_BYTES + 16);
	world_free(w);
}

/* The first copy over a link of 10 MB/s. */
static void auto_packs_for_a_link_that_it_waits_for(void **state)
{
	struct world *w = world_new(3, RAM_BYTES, RAM_BYTES, COMPRESSION_AUTO);

	(void)state;
	w->still = true;
	memset(w->ram, 'x', RAM_BYTES);
	connect_link(w);
	while (w->live) {
		size_t before = w->conn.used;

		if (deliver(w))
			clock_ns += (before - w->conn.used) * 100;
		room(w);
		fake_turn();
	}
	final_epoch(w);
	assert_true(w->packed > 0);
	world_free(w);
}

static void parameters_that_cannot_be_are_refused(void **state)
{
	struct sender_params p = { .npages = 100, .cache_bytes = 1,
				   .events = &events };
	struct sender *s = NULL;

	(void)state;
	assert_true(sender_new(&s, &p) < 0);
	p.npages = 0;
	assert_true(sender_new(&s, &p) < 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_image_is_the_memory_at_each_end),
		cmocka_unit_test(and_so_when_the_link_is_lost_again_and_again),
		cmocka_unit_test(auto_goes_by_the_acknowledgement),
		cmocka_unit_test(most_reconnections_need_no_full_sync),
		cmocka_unit_test(other_old_pages_are_found_by_the_digest),
		cmocka_unit_test(begin_and_end_wait_for_room),
		cmocka_unit_test(pages_leave_room_for_small_frames),
		cmocka_unit_test(a_turn_sends_no_more_than_a_slice),
		cmocka_unit_test(empty_memory_goes_as_ranges),
		cmocka_unit_test(given_up_is_given_up_without_an_event),
		cmocka_unit_test(a_loop_that_takes_no_job_is_tried_again),
		cmocka_unit_test(all_that_is_sent_is_counted),
		cmocka_unit_test(a_pass_ahead_can_be_stopped_and_counts_for_its_checkpoint),
		cmocka_unit_test(a_wait_for_room_is_counted_while_it_lasts),
		cmocka_unit_test(pages_that_no_cache_holds_go_as_their_changed_parts),
		cmocka_unit_test(auto_packs_for_a_link_that_it_waits_for),
		cmocka_unit_test(parameters_that_cannot_be_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
