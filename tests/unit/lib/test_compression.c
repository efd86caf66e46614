/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The rule of compression = auto, driven through a link that changes: what is
 * not sent within an interval is found by the next checkpoint.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "compression.h"

#define INTERVAL_NS 25000000u
#define MBIT 125000u /* bytes a second */

/* A guest that makes `bytes` a checkpoint when it is sent fast. */
struct world {
	struct compression_auto a;
	struct compression_sample s;
	uint64_t rate;	/* of the link, bytes a second */
	uint64_t bytes; /* of a checkpoint, fast */
	uint64_t gain;	/* tight: bytes / gain */
	uint64_t encode_fast_ns, encode_tight_ns;
	uint64_t backup_ns; /* takes until it acknowledges */
};

static struct world quiet(void)
{
	return (struct world){ .rate = 10000 * (uint64_t)MBIT,
			       .bytes = 100000, .gain = 3,
			       .encode_fast_ns = 300000,
			       .encode_tight_ns = 500000,
			       .backup_ns = 500000,
			       .s.now_ns = 1 };
}

static enum compression step(struct world *w)
{
	uint64_t drained = w->rate * (INTERVAL_NS / 1000) / 1000000;
	enum compression mode = compression_next(&w->a, &w->s);
	bool tight = mode == COMPRESSION_TIGHT;
	uint64_t bytes = tight ? w->bytes / w->gain : w->bytes;

	w->s.sent_bytes += bytes;
	w->s.unsent_bytes += bytes;
	w->s.encode_ns = tight ? w->encode_tight_ns : w->encode_fast_ns;
	w->s.ack_ns = w->s.encode_ns + w->backup_ns +
		      w->s.unsent_bytes * 1000000 / w->rate * 1000;
	if (w->s.ack_ns > INTERVAL_NS)
		w->s.ack_ns = INTERVAL_NS; /* not there yet */
	w->s.unsent_bytes -= w->s.unsent_bytes < drained ? w->s.unsent_bytes
							  : drained;
	w->s.now_ns += INTERVAL_NS;
	return mode;
}

/* In how many of n checkpoints it was tight, and how often it changed. */
static unsigned int run(struct world *w, unsigned int n, unsigned int *changes)
{
	enum compression last = compression_now(&w->a);
	unsigned int tight = 0;

	*changes = 0;
	for (unsigned int i = 0; i < n; i++) {
		enum compression mode = step(w);

		tight += mode == COMPRESSION_TIGHT;
		*changes += mode != last;
		last = mode;
	}
	return tight;
}

static void names(void **state)
{
	static const char *const all[] = { "off", "fast", "tight", "auto" };
	enum compression c = COMPRESSION_TIGHT;

	(void)state;
	for (unsigned int i = 0; i < 4; i++) {
		assert_int_equal(compression_from_str(all[i], &c), 0);
		assert_int_equal(c, i);
		assert_string_equal(compression_to_str(c), all[i]);
	}
	assert_int_equal(compression_from_str("on", &c), 0);
	assert_int_equal(c, COMPRESSION_AUTO);
	assert_int_equal(compression_from_str("", &c), -EINVAL);
	assert_int_equal(compression_from_str("tigh", &c), -EINVAL);
	assert_int_equal(compression_from_str("Fast", &c), -EINVAL);
	assert_string_equal(compression_to_str((enum compression)7), "?");
}

static void a_wide_link_stays_fast(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	assert_int_equal(run(&w, 1000, &changes), 0);
	assert_int_equal(changes, 0);
}

static void a_link_that_gets_narrow_and_wide_again(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	run(&w, 100, &changes);
	w.rate = 20 * MBIT; /* 62,500 bytes an interval; fast makes 100,000 */
	assert_true(run(&w, 20, &changes) >= 20 - COMPRESSION_BEHIND - 2);
	assert_int_equal(changes, 1);
	/* 33,333 fit, 100,000 do not: that is tried now and then, in vain. */
	assert_in_range(run(&w, 1000, &changes), 950, 999);
	assert_int_equal(compression_now(&w.a), COMPRESSION_TIGHT);
	/* What the rate is is seen only while there is a queue. */
	w.rate = 1000 * MBIT;
	run(&w, 4 * COMPRESSION_CALM, &changes);
	assert_int_equal(compression_now(&w.a), COMPRESSION_FAST);
	/* Three quarters of a millisecond could be saved: not worth much. */
	assert_in_range(run(&w, 2000, &changes), COMPRESSION_TRIAL,
			8 * COMPRESSION_TRIAL);
}

/* All fits through the link in an interval, but clients wait for it. */
static void a_link_that_is_waited_for(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	w.rate = 100 * MBIT; /* 8 ms fast, 2.7 ms tight */
	run(&w, 2 * COMPRESSION_CALM, &changes);
	assert_int_equal(changes, 1);
	assert_int_equal(compression_now(&w.a), COMPRESSION_TIGHT);
	/* Fast is tried again, seldomer and seldomer. */
	assert_in_range(run(&w, 2000, &changes), 1850, 1999);
	assert_in_range(run(&w, 2000, &changes), 1950, 2000);
	/* Where tight gains little beside the backup's own time, it is left. */
	w.backup_ns = 20000000;
	run(&w, 1024, &changes);
	assert_in_range(run(&w, 2000, &changes), 0, 8 * COMPRESSION_TRIAL);
}

static void a_processor_that_is_waited_for(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	w.rate = 100 * MBIT;
	w.encode_tight_ns = 6000000; /* more than the link would save */
	assert_in_range(run(&w, 3000, &changes), COMPRESSION_TRIAL,
			8 * COMPRESSION_TRIAL);
	/* Encoding is nearly all of it: nothing to gain, nothing tried. */
	w = quiet();
	w.encode_fast_ns = 12000000;
	w.backup_ns = 1000000;
	assert_int_equal(run(&w, 3000, &changes), 0);
}

/* Nothing is known of a backup that does not answer. */
static void without_acknowledgements_nothing_is_tried(void **state)
{
	struct world w = quiet();

	(void)state;
	w.rate = 100 * MBIT;
	for (unsigned int i = 0; i < 1000; i++) {
		assert_int_equal(step(&w), COMPRESSION_FAST);
		w.s.ack_ns = 0;
	}
}

/* One that takes long for once is neither side of a comparison. */
static void what_is_late_at_times_changes_no_trial(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	for (unsigned int i = 0; i < 500; i++) {
		run(&w, 3, &changes);
		w.s.ack_ns = INTERVAL_NS;
	}
	assert_int_equal(compression_now(&w.a), COMPRESSION_FAST);
	w.rate = 100 * MBIT;
	run(&w, 1024, &changes);
	for (unsigned int i = 0; i < 500; i++) {
		run(&w, 3, &changes);
		w.s.ack_ns = INTERVAL_NS;
	}
	assert_in_range(run(&w, 1000, &changes), 950, 1000);
}

/* However much wider it gets, and whatever the guest makes. */
static void a_link_that_gets_wide_is_found(void **state)
{
	(void)state;
	for (uint64_t mbit = 1; mbit <= 32; mbit *= 2)
		for (uint64_t bytes = 10000; bytes <= 300000; bytes *= 3) {
			struct world w = quiet();
			unsigned int changes;

			w.rate = mbit * MBIT;
			w.bytes = bytes;
			run(&w, 2000, &changes);
			w.rate = 10000 * MBIT;
			/* What is still queued, and then 1024 at most. */
			w.s.unsent_bytes = 0;
			run(&w, 2000, &changes);
			assert_int_equal(compression_now(&w.a),
					 COMPRESSION_FAST);
		}
}

/* Now and then something is unsent for reasons of its own: a busy processor. */
static void what_is_late_at_times_is_no_narrow_link(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	w.rate = 20 * MBIT;
	run(&w, 3000, &changes);
	w.rate = 1000 * MBIT;
	for (unsigned int i = 0; i < 20; i++) {
		w.s.unsent_bytes += 10000;
		run(&w, 50, &changes);
	}
	assert_int_equal(compression_now(&w.a), COMPRESSION_FAST);
}

static void one_long_checkpoint_changes_nothing(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	run(&w, 10, &changes);
	w.s.unsent_bytes += 40000000; /* is gone after two intervals */
	assert_int_equal(run(&w, 100, &changes), 0);
}

/* A sender that always has pages, in MB a second.  Its queue takes 4 MB. */
struct copy {
	struct compression_auto a;
	struct compression_flow f;
	double link, fast, tight; /* that the link and either mode can do */
	double gain;
	double disks; /* their share of what is sent */
};

/* For so many milliseconds; returns how many of them it was tight. */
static unsigned int copy_for(struct copy *c, unsigned int ms)
{
	unsigned int tight_ms = 0;

	for (; ms > 0; ms--) {
		bool tight = compression_now(&c->a) == COMPRESSION_TIGHT;
		double gain = tight ? c->gain : 1, can = (tight ? c->tight : c->fast) * 1e3 / gain;
		double drained = c->link * 1e3, room = 4e6 - (double)c->f.unsent_bytes + drained;
		double sent = can < room ? can : room, unsent = (double)c->f.unsent_bytes + sent;

		tight_ms += tight;
		c->f.now_ns += 1000000;
		c->f.busy_ns += (uint64_t)(1e6 * sent / can);
		c->f.wait_ns += (uint64_t)(1e6 - 1e6 * sent / can);
		c->f.sent_bytes += (uint64_t)sent;
		c->f.plain_bytes += (uint64_t)(sent * gain * (1 - c->disks));
		c->f.unsent_bytes = unsent > drained ? (uint64_t)(unsent - drained) : 0;
		if (compression_wants_flow(&c->a, c->f.now_ns))
			compression_flows(&c->a, &c->f);
	}
	return tight_ms;
}

static void a_sync_is_packed_where_the_link_is_the_limit(void **state)
{
	static const double links[] = { 1, 12, 120 };

	(void)state;
	for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++) {
		struct copy c = { .link = links[i], .fast = 3000, .tight = 200, .gain = 3 };

		assert_in_range(copy_for(&c, 60000), 57000, 60000);
		/* and not any more when it has become wide */
		c.link = 1200;
		assert_in_range(copy_for(&c, 60000), 0, 4500);
	}
}

/* What takes the frames is the limit, so the queue is full; but zstd is slower still. */
static void a_sync_is_not_packed_where_a_processor_is_the_limit(void **state)
{
	struct copy c = { .link = 350, .fast = 3000, .tight = 100, .gain = 3 };
	struct compression_sample s = { .unsent_bytes = 4000000, .ack_ns = INTERVAL_NS };

	(void)state;
	assert_in_range(copy_for(&c, 3000), 100, 400);
	assert_in_range(copy_for(&c, 60000), 100, 1000);
	/* Checkpoints that find the queue full change nothing then. */
	for (s.now_ns = c.f.now_ns; s.now_ns < c.f.now_ns + 1000000000; s.now_ns += INTERVAL_NS)
		assert_int_equal(compression_next(&c.a, &s), COMPRESSION_FAST);
	/* A link that gets narrow is found. */
	c.link = 10;
	copy_for(&c, 33000);
	assert_int_equal(copy_for(&c, 10000), 10000);
	/* Where nothing is waited for, nothing is tried. */
	c = (struct copy){ .link = 5000, .fast = 3000, .tight = 100, .gain = 3 };
	assert_int_equal(copy_for(&c, 10000), 0);
}

static void noise_is_not_packed_on_a_full_link(void **state)
{
	struct copy c = { .link = 120, .fast = 3000, .tight = 1000, .gain = 1.005 };

	(void)state;
	assert_in_range(copy_for(&c, 60000), 300, 2000);
	assert_in_range(copy_for(&c, 100000), 300, 1300);
	/* Pages that can be packed are found. */
	c.gain = 1.5;
	copy_for(&c, 33000);
	assert_int_equal(copy_for(&c, 10000), 10000);
	/* Here the disks add as much as packing saves. */
	c = (struct copy){ .link = 12, .fast = 3000, .tight = 1000, .gain = 2, .disks = 0.5 };
	assert_in_range(copy_for(&c, 60000), 57000, 60000);
}

static void much_work_ahead_is_not_made_more(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	w.backup_ns = 5000000;
	w.s.ahead_ns = INTERVAL_NS / 3;
	assert_int_equal(run(&w, 1000, &changes), 0);
}

/* Fast is too much for the link, tight leaves it idle, and the rate is not
 * known: fast is tried seldomer and seldomer. */
static void a_link_between_the_two_is_not_tried_over_and_over(void **state)
{
	struct world w = quiet();
	unsigned int changes, early;

	(void)state;
	w.rate = 30 * MBIT;
	w.gain = 20;
	for (unsigned int i = 0; i < 3000; i++) {
		step(&w);
		w.a.rate = 0;
		if (i == 300)
			early = w.a.doubled;
	}
	assert_true(early > 0);
	assert_true(w.a.doubled > early);
	for (unsigned int i = 0, last = 1; i < 3000; i++) {
		unsigned int tight = step(&w) == COMPRESSION_TIGHT;

		changes = i == 0 ? 0 : changes + (tight != last);
		last = tight;
		w.a.rate = 0;
	}
	assert_true(changes <= 12);
	/* When fast does for long, patience is short again. */
	w.rate = 10000 * MBIT;
	for (unsigned int i = 0; i < 2000; i++)
		step(&w);
	w.s.unsent_bytes = 1000000000;
	run(&w, COMPRESSION_BEHIND, &changes);
	assert_int_equal(w.a.doubled, 0);
}

/* Encoding is what takes the time: then it is not made to take more. */
static void a_slow_processor_goes_back_to_fast(void **state)
{
	struct world w = quiet();
	unsigned int changes;

	(void)state;
	w.rate = 20 * MBIT;
	run(&w, 50, &changes);
	assert_int_equal(compression_now(&w.a), COMPRESSION_TIGHT);
	w.encode_tight_ns = INTERVAL_NS * 3 / 4;
	w.encode_fast_ns = INTERVAL_NS / 4;
	w.rate = 1000 * MBIT;
	assert_true(run(&w, 400, &changes) <= 8 * COMPRESSION_CALM);
	assert_int_equal(compression_now(&w.a), COMPRESSION_FAST);
}

/* Another connection, another count; a clock that stands. */
static void samples_that_do_not_follow_decide_nothing(void **state)
{
	struct world w = quiet();

	(void)state;
	step(&w);
	for (unsigned int i = 0; i < 100; i++) {
		w.s.sent_bytes = 1000 - i;
		w.s.unsent_bytes = 1000000;
		assert_int_equal(compression_next(&w.a, &w.s),
				 COMPRESSION_FAST);
		w.s.now_ns += INTERVAL_NS;
	}
	w.s.sent_bytes = 5000;
	compression_next(&w.a, &w.s);
	for (unsigned int i = 0; i < 100; i++)
		assert_int_equal(compression_next(&w.a, &w.s),
				 COMPRESSION_FAST);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names),
		cmocka_unit_test(a_wide_link_stays_fast),
		cmocka_unit_test(a_link_that_gets_narrow_and_wide_again),
		cmocka_unit_test(a_link_that_is_waited_for),
		cmocka_unit_test(a_processor_that_is_waited_for),
		cmocka_unit_test(without_acknowledgements_nothing_is_tried),
		cmocka_unit_test(what_is_late_at_times_changes_no_trial),
		cmocka_unit_test(a_link_that_gets_wide_is_found),
		cmocka_unit_test(what_is_late_at_times_is_no_narrow_link),
		cmocka_unit_test(one_long_checkpoint_changes_nothing),
		cmocka_unit_test(a_sync_is_packed_where_the_link_is_the_limit),
		cmocka_unit_test(a_sync_is_not_packed_where_a_processor_is_the_limit),
		cmocka_unit_test(noise_is_not_packed_on_a_full_link),
		cmocka_unit_test(much_work_ahead_is_not_made_more),
		cmocka_unit_test(
			a_link_between_the_two_is_not_tried_over_and_over),
		cmocka_unit_test(a_slow_processor_goes_back_to_fast),
		cmocka_unit_test(samples_that_do_not_follow_decide_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
