/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a sick backup is left, when it is tried again, and which cause is named. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <string.h>

#include "patience.h"

static const struct patience_facts waiting = {
	.holds = true, .connected = true, .owes = true, .waited_ms = 1000000, .bound_ms = 2000
};
static const struct patience_facts alone = { .connected = true };

/* 0: not within ten minutes. */
static unsigned int ms_until_dropped(struct patience *p, struct patience_facts f)
{
	for (unsigned int ms = PATIENCE_TICK_MS; ms <= 600000; ms += PATIENCE_TICK_MS)
		if (patience_tick(p, &f))
			return ms;
	return 0;
}

static bool names(const struct patience *p, const char *cause)
{
	char line[200];

	patience_cause(p, "b", line, sizeof(line));
	return strstr(line, cause) != NULL;
}

static void only_a_backup_that_owes_is_left(void **state)
{
	struct patience_facts f[4] = { waiting, waiting, waiting, waiting };

	(void)state;
	assert_int_equal(ms_until_dropped(&(struct patience){ 0 }, waiting), 2000);
	f[0].owes = false;
	f[1].bound_ms = 0;
	f[2].waited_ms = 1999;
	f[3].holds = false;
	for (int i = 0; i < 4; i++)
		assert_int_equal(ms_until_dropped(&(struct patience){ 0 }, f[i]), 0);
}

static void a_drop_that_did_not_help_is_not_soon_repeated(void **state)
{
	struct patience p = { 0 };

	(void)state;
	ms_until_dropped(&p, waiting);
	assert_int_equal(ms_until_dropped(&p, waiting), 60000);
}

static void back_off_doubles_and_ends(void **state)
{
	static const unsigned int seconds[] = { 2, 4, 8, 16, 32, 64, 120, 120 };
	struct patience p = { 0 };

	(void)state;
	for (int i = 0; i < 8; i++) {
		assert_int_equal(ms_until_dropped(&p, waiting), 2000);
		assert_int_equal(p.backoff_ms, 1000 * seconds[i]);
		patience_tick(&p, &alone);
	}
	assert_false(patience_probed(&p, 501, 2000));
	assert_true(patience_probed(&p, 500, 2000));
	ms_until_dropped(&p, (struct patience_facts){ .holds = true, .connected = true });
	assert_int_equal(p.backoff_ms, 0);
}

static void the_third_loss_in_a_row_is_a_flap(void **state)
{
	struct patience p = { 0 };

	(void)state;
	patience_lost(&p);
	patience_lost(&p);
	assert_int_equal(p.backoff_ms, 0);
	patience_lost(&p);
	assert_int_equal(p.backoff_ms, 2000);
	assert_true(names(&p, "again and again"));
}

static void causes_are_told_apart(void **state)
{
	struct patience_facts f = waiting;
	struct patience p = { 0 };

	(void)state;
	assert_true(names(&(struct patience){ .health.disk_ms = 900 }, "disk"));
	assert_true(names(&(struct patience){ .health.swapped_pages = 900 }, "swaps"));
	assert_true(names(&(struct patience){ .health.cpu_percent = 90 }, "processor"));
	f.flow = (struct conn_flow){ .waiting_bytes = 99999, .window_open = true, .mtu = 9000 };
	ms_until_dropped(&p, f);
	assert_true(names(&p, "link to b is slow"));
	for (; f.flow.received_bytes < 3; f.flow.received_bytes++)
		patience_tick(&p, &f);
	assert_true(names(&p, "MTU of 9000"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_backup_that_owes_is_left),
		cmocka_unit_test(a_drop_that_did_not_help_is_not_soon_repeated),
		cmocka_unit_test(back_off_doubles_and_ends),
		cmocka_unit_test(the_third_loss_in_a_row_is_a_flap),
		cmocka_unit_test(causes_are_told_apart),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
