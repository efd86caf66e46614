/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk that does not answer is known by the oldest call that is under way. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "disk_wait.h"

#define MANY 1000

static void the_oldest_call_counts(void **state)
{
	disk_wait *first, *second;
	uint64_t ms;

	(void)state;
	assert_int_equal(disk_wait_ms(), 0);
	first = disk_wait_begin();
	while (disk_wait_ms() < 5)
		;
	second = disk_wait_begin();
	ms = disk_wait_ms();
	assert_true(ms >= 5);
	disk_wait_end(second);
	assert_true(disk_wait_ms() >= ms);
	disk_wait_end(first);
	assert_int_equal(disk_wait_ms(), 0);
}

static void what_is_too_much_is_not_watched(void **state)
{
	disk_wait *all[MANY];

	(void)state;
	for (int i = 0; i < MANY; i++)
		all[i] = disk_wait_begin();
	assert_null(all[MANY - 1]);
	for (int i = 0; i < MANY; i++)
		disk_wait_end(all[i]);
	assert_int_equal(disk_wait_ms(), 0);
	all[0] = disk_wait_begin();
	assert_non_null(all[0]);
	disk_wait_end(all[0]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_oldest_call_counts),
		cmocka_unit_test(what_is_too_much_is_not_watched),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
