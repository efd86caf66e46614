/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_gate_core.c - several cards behind one queueing gate: each frame leaves by the card
 * that sent it, in that card's order, and none before its epoch is acknowledged, whichever
 * card the others were sent by.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gate_core.h"
#include "permit_make.h"

#define CARDS 3
#define SEEDS 20
#define STEPS 20000
#define TICKET_NS 20

static const struct vm_nic nics[CARDS] = {
	{ .mac = "52:54:00:00:00:0a" },
	{ .mac = "52:54:00:00:00:0b" },
	{ .mac = "52:54:00:00:00:0c" },
};
static const struct gate_config config = {
	.vm = "v", .nic = nics, .nics = CARDS, .queue_bytes = 64 << 10,
};

struct sent {
	uint8_t ether[FRAME_BYTES_MIN];
	uint32_t card, nr;
	uint64_t epoch;
};

struct world {
	struct gate_core core;
	uint64_t now, expires; /* of the ticket */
	uint64_t epoch, acked;
	uint32_t next[CARDS];  /* number of each card's next frame */
	uint32_t seen[CARDS];  /* how many of its numbers are behind us outside */
	uint64_t left;
	bool full; /* the outside refuses */
};

static int one_leaves(void *ctx, unsigned int card, const void *frame, size_t len)
{
	struct world *w = ctx;
	struct sent s;

	assert_int_equal(len, sizeof(s));
	memcpy(&s, frame, sizeof(s));
	assert_int_equal(s.card, card);
	assert_true(s.nr >= w->seen[card]); /* dropped ones leave a gap */
	w->seen[card] = s.nr + 1;
	assert_true(s.epoch <= w->acked || w->now < w->expires);
	if (w->full)
		return -1;
	w->left++;
	return 0;
}

static int on_output(void *ctx, const struct frame *f)
{
	return one_leaves(ctx, f->card, f->data, f->len);
}

static uint64_t now_of(void *ctx)
{
	return ((struct world *)ctx)->now;
}

static const struct gate_core_ops core_ops = { .emit = on_output, .now_boot_ns = now_of };

static void begin(struct world *w)
{
	char err[200] = "";

	memset(w, 0, sizeof(*w));
	w->now = 1000;
	w->epoch = 1;
	if (gate_core_init(&w->core, &config, &core_ops, w, err, sizeof(err)) < 0)
		fail_msg("%s", err);
	gate_core_hold(&w->core, w->epoch);
}

static void send_by(struct world *w, unsigned int card)
{
	struct sent s = { .card = card, .nr = w->next[card]++, .epoch = w->epoch };

	gate_core_take_copy(&w->core, card, &s, sizeof(s));
	gate_core_pass(&w->core);
}

static void acknowledge(struct world *w, uint64_t epoch)
{
	struct permit p = permit_from_ack(epoch, UINT64_MAX);

	w->acked = epoch;
	assert_true(gate_core_release(&w->core, &p) >= 0);
}

static void open_gate(struct world *w)
{
	struct permit p = permit_from_ticket(w->now + TICKET_NS);

	w->expires = w->now + TICKET_NS;
	assert_int_equal(gate_core_open(&w->core, &p), 0);
}

/* One of the cards alone sends, or all by turns. */
static void step(struct world *w)
{
	w->now += (uint64_t)rand() % 4;
	switch (rand() % 10) {
	case 0: case 1: case 2: case 3: send_by(w, (unsigned int)rand() % CARDS); break;
	case 4:
		for (int i = rand() % 50; i > 0; i--)
			send_by(w, 1);
		break;
	case 5: case 6:
		assert_int_equal(gate_core_barrier(&w->core, w->epoch), 0);
		w->expires = 0;
		w->epoch++;
		break;
	case 7:
		if (w->acked + 1 < w->epoch)
			acknowledge(w, w->acked + 1 +
				    (uint64_t)rand() % (w->epoch - w->acked - 1));
		break;
	case 8: w->full = rand() % 8 == 0; break;
	case 9:
		if (rand() % 16 == 0)
			open_gate(w);
		break;
	}
}

static void random_cards_keep_output_commit(void **state)
{
	(void)state;
	for (unsigned int seed = 1; seed <= SEEDS; seed++) {
		struct world w;
		struct gate_stats n;

		srand(seed);
		begin(&w);
		for (int i = 0; i < STEPS; i++)
			step(&w);
		w.full = false;
		assert_int_equal(gate_core_barrier(&w.core, w.epoch), 0);
		acknowledge(&w, w.epoch);
		gate_core_stats(&w.core, &n);
		assert_int_equal(n.held, 0);
		assert_int_equal(n.released, w.left);
		assert_int_equal(n.released + n.dropped, w.next[0] + w.next[1] + w.next[2]);
		for (int i = 0; i < CARDS; i++)
			assert_true(w.seen[i] > 1000);
		gate_core_fini(&w.core);
	}
}

static void no_card_is_ahead_of_another(void **state)
{
	struct world w;

	(void)state;
	begin(&w);
	send_by(&w, 0);
	assert_int_equal(gate_core_barrier(&w.core, 1), 0);
	w.epoch = 2;
	send_by(&w, 1);
	send_by(&w, 0);
	acknowledge(&w, 1);
	assert_int_equal(w.left, 1);
	assert_int_equal(w.seen[1], 0);
	gate_core_shut(&w.core);
	assert_int_equal(w.left, 1);
	gate_core_fini(&w.core);
}

static void what_is_put_leaves_by_the_card_of_its_address(void **state)
{
	struct sent s = { .ether = { [6] = 0x52, 0x54, 0, 0, 0, 0x0c }, .card = 2 };
	struct gate_stats n;
	struct world w;

	(void)state;
	begin(&w);
	gate_core_put(&w.core, &s, sizeof(s));
	s.ether[11] = 0x0a;
	s.card = 0;
	gate_core_put(&w.core, &s, sizeof(s));
	s.ether[11] = 0x0d; /* nobody's: it may be of another network */
	gate_core_put(&w.core, &s, sizeof(s));
	open_gate(&w); /* on_output() compares */
	assert_int_equal(w.left, 2);
	assert_int_equal(w.seen[0] + w.seen[2], 2);
	gate_core_stats(&w.core, &n);
	assert_int_equal(n.dropped, 1);
	gate_core_fini(&w.core);
}

static void count(void *ctx)
{
	++*(int *)ctx;
}

static void tells_once_an_epoch_that_output_waits(void **state)
{
	struct world w;
	int told = 0;

	(void)state;
	begin(&w);
	w.core.waits = count;
	w.core.waits_ctx = &told;
	gate_core_tell(&w.core);
	assert_int_equal(told, 0);
	for (int i = 0; i < 3; i++) {
		send_by(&w, 0);
		gate_core_tell(&w.core);
	}
	assert_int_equal(told, 1);
	assert_int_equal(gate_core_barrier(&w.core, w.epoch++), 0);
	gate_core_tell(&w.core); /* what waits is of the epoch before */
	assert_int_equal(told, 1);
	send_by(&w, 1);
	gate_core_tell(&w.core);
	assert_int_equal(told, 2);
	open_gate(&w);
	send_by(&w, 1);
	gate_core_tell(&w.core); /* it has left */
	assert_int_equal(told, 2);
	gate_core_fini(&w.core);
}

static uint64_t held(const struct world *w)
{
	struct gate_stats n;

	gate_core_stats(&w->core, &n);
	return n.held;
}

static void the_shortest_and_the_longest_frame_are_taken(void **state)
{
	static uint8_t frame[FRAME_BYTES_MAX + 1];
	struct world w;

	(void)state;
	begin(&w);
	gate_core_take_copy(&w.core, 0, frame, FRAME_BYTES_MIN - 1);
	gate_core_take_copy(&w.core, 0, frame, FRAME_BYTES_MAX + 1);
	gate_core_put(&w.core, frame, FRAME_BYTES_MIN); /* from no card's address */
	assert_int_equal(held(&w), 0);
	gate_core_take_copy(&w.core, 0, frame, FRAME_BYTES_MIN);
	gate_core_take_copy(&w.core, 0, frame, FRAME_BYTES_MAX);
	assert_int_equal(held(&w), 2);
	gate_core_fini(&w.core);
}

static void a_frame_that_was_received_in_place_is_checked_too(void **state)
{
	struct iovec iov[FRAME_BATCH];
	struct world w;

	(void)state;
	begin(&w);
	assert_true(frame_queue_reserve(w.core.queue, iov, FRAME_BATCH, FRAME_BYTES_MAX) >= 2);
	gate_core_take(&w.core, 0, 0, FRAME_BYTES_MIN - 1, false);
	assert_int_equal(held(&w), 0);
	gate_core_take(&w.core, 0, 1, FRAME_BYTES_MIN, false);
	assert_int_equal(held(&w), 1);
	gate_core_fini(&w.core);
}

static void a_single_card_sends_from_any_address(void **state)
{
	struct gate_config one = { .vm = "v", .nic = nics, .nics = 1,
				   .queue_bytes = FRAME_SLOT_BYTES };
	struct world w = { 0 };
	struct sent s = { 0 };
	char err[200];

	(void)state;
	assert_int_equal(gate_core_init(&w.core, &one, &core_ops, &w, err, sizeof(err)), 0);
	gate_core_hold(&w.core, 1);
	gate_core_put(&w.core, &s, sizeof(s));
	assert_int_equal(held(&w), 1);
	gate_core_fini(&w.core);
}

static void holding_a_later_epoch_opens_that_one(void **state)
{
	struct world w;

	(void)state;
	begin(&w);
	gate_core_hold(&w.core, w.epoch = 5);
	send_by(&w, 0);
	assert_int_equal(gate_core_barrier(&w.core, 5), 0);
	acknowledge(&w, 4);
	assert_int_equal(held(&w), 1);
	gate_core_fini(&w.core);
}

static void an_expired_ticket_lapses_without_traffic(void **state)
{
	struct world w;

	(void)state;
	begin(&w);
	open_gate(&w);
	w.now = w.expires + 1;
	gate_core_pass(&w.core);
	assert_int_equal(w.core.state, GATE_HOLDING);
	gate_core_fini(&w.core);
}

static void a_queue_that_cannot_be_allocated_is_an_error(void **state)
{
	struct gate_config huge = { .vm = "v", .queue_bytes = SIZE_MAX };
	struct gate_core core;
	char err[200];

	(void)state;
	assert_int_equal(gate_core_init(&core, &huge, &core_ops, NULL, err, sizeof(err)), -ENOMEM);
}

/* one_leaves() checks each frame against the permits, also in a later slice. */
static void slices_keep_to_their_permits(__attribute__((unused)) void **state)
{
	const struct gate_core_ops sliced = { on_output, now_of, 3 * gate_work(0) };
	unsigned int slices = 0;
	struct world w;

	srand(1);
	begin(&w);
	w.core.ops = &sliced;
	for (int i = 0; i < STEPS; i++) {
		uint64_t before;

		step(&w);
		w.now += (uint64_t)rand() % 8;
		before = w.left;
		gate_core_go_on(&w.core);
		assert_in_range(w.left - before, 0, 3);
		slices += w.left > before;
	}
	assert_true(slices > 100);
	gate_core_fini(&w.core);
}

static void opens_on_five_frames(struct world *w)
{
	for (int i = 0; i < 5; i++)
		send_by(w, 0);
	open_gate(w);
	assert_int_equal(held(w), 3);
	assert_true(w->core.behind);
}

/* The guest's NICs stand still as long as the gate is behind. */
static void the_gate_is_behind_only_while_frames_may_leave(__attribute__((unused)) void **state)
{
	const struct gate_core_ops two = { on_output, now_of, 2 * gate_work(sizeof(struct sent)) };
	struct world w;

	begin(&w);
	w.core.ops = &two;
	opens_on_five_frames(&w);
	gate_core_hold(&w.core, w.epoch);
	assert_int_equal(w.left, 5);
	assert_int_equal(gate_core_barrier(&w.core, w.epoch), 0);
	acknowledge(&w, w.epoch++);
	assert_false(w.core.behind);
	opens_on_five_frames(&w);
	gate_core_shut(&w.core);
	assert_false(w.core.behind);
	gate_core_fini(&w.core);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(slices_keep_to_their_permits),
		cmocka_unit_test(the_gate_is_behind_only_while_frames_may_leave),
		cmocka_unit_test(no_card_is_ahead_of_another),
		cmocka_unit_test(what_is_put_leaves_by_the_card_of_its_address),
		cmocka_unit_test(tells_once_an_epoch_that_output_waits),
		cmocka_unit_test(the_shortest_and_the_longest_frame_are_taken),
		cmocka_unit_test(a_frame_that_was_received_in_place_is_checked_too),
		cmocka_unit_test(a_single_card_sends_from_any_address),
		cmocka_unit_test(holding_a_later_epoch_opens_that_one),
		cmocka_unit_test(an_expired_ticket_lapses_without_traffic),
		cmocka_unit_test(a_queue_that_cannot_be_allocated_is_an_error),
		cmocka_unit_test(random_cards_keep_output_commit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
