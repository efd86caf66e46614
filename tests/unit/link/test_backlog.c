/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_backlog.c - a writer that never runs out, on modelled links: little waits, none idles. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "backlog.h"
#include "util.h"

#define STEP_NS UINT64_C(100000)

struct world {
	struct backlog backlog;
	struct backlog_sample now;
	uint64_t wakes_ns;
	uint64_t late_ns; /* of the writer's timer */
};

struct result {
	uint64_t busy_percent, longest_ns;
};

static void write_some(struct world *w)
{
	for (;;) {
		uint64_t bytes = backlog_allows(&w->backlog, w->now.given);

		if (bytes == 0)
			bytes = backlog_measure(&w->backlog, &w->now);
		if (bytes == 0)
			break;
		w->now.given += bytes;
		w->now.waiting += bytes;
	}
	w->wakes_ns = w->now.now_ns + backlog_wait_ns(&w->backlog) + w->late_ns;
}

/* One second. */
static struct result run(struct world *w, uint64_t mbit)
{
	const uint64_t step_bytes = mbit * STEP_NS / 8000, steps = 1000 * NS_PER_MS / STEP_NS;
	uint64_t sent = 0, most = 0;

	for (uint64_t i = 0; i < steps; i++) {
		uint64_t bytes;

		if (w->now.now_ns >= w->wakes_ns)
			write_some(w);
		most = max_u64(most, w->now.waiting);
		bytes = min_u64(step_bytes, w->now.waiting);
		w->now.waiting -= bytes;
		w->now.now_ns += STEP_NS;
		sent += bytes;
	}
	return (struct result){ 100 * sent / (steps * step_bytes), most * STEP_NS / step_bytes };
}

static void the_limit_follows_a_link_that_changes(void **state)
{
	static const uint64_t mbit[] = { 1000, 40, 25000, 100, 10000, 1000 };
	struct world w = { .late_ns = NS_PER_MS / 2 };

	(void)state;
	backlog_init(&w.backlog);
	for (size_t i = 0; i < ARRAY_LEN(mbit); i++) {
		struct result r;

		for (int second = 0; second < 5; second++) /* the old backlog leaves */
			assert_in_range(run(&w, mbit[i]).busy_percent, 97, 100);
		r = run(&w, mbit[i]);
		assert_in_range(r.busy_percent, 99, 100);
		assert_in_range(r.longest_ns, 1, BACKLOG_NS + NS_PER_MS);
	}
}

static void a_late_writer_gets_a_higher_limit(void **state)
{
	struct world w = { .late_ns = 15 * NS_PER_MS };

	(void)state;
	backlog_init(&w.backlog);
	run(&w, 1000);
	assert_in_range(run(&w, 1000).busy_percent, 85, 100);
}

static void small_epochs_are_never_held_and_seldom_measured(void **state)
{
	struct backlog_sample s = { 0 };
	unsigned int samples = 0;
	struct backlog b;

	(void)state;
	backlog_init(&b);
	for (int i = 0; i < 1000; i++, s.given += 2000, s.now_ns += NS_PER_MS)
		if (backlog_allows(&b, s.given) == 0) {
			assert_true(backlog_measure(&b, &s) > 0);
			samples++;
		}
	assert_in_range(samples, 1, 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_limit_follows_a_link_that_changes),
		cmocka_unit_test(a_late_writer_gets_a_higher_limit),
		cmocka_unit_test(small_epochs_are_never_held_and_seldom_measured),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
