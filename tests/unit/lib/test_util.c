/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_util.c - error lines and clocks. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util.h"

static void an_error_line_is_cut_but_ended(void **state)
{
	char err[8];

	(void)state;
	memset(err, '#', sizeof(err));
	assert_int_equal(set_err(err, sizeof(err), -EINVAL, "%s:%d", "f", 7),
			 -EINVAL);
	assert_string_equal(err, "f:7");
	assert_int_equal(set_err(err, 5, 0, "%s", "123456789"), 0);
	assert_string_equal(err, "1234");
	err[0] = '#';
	assert_int_equal(set_err(err, 0, -1, "x"), -1);
	assert_int_equal(err[0], '#');
	assert_int_equal(set_err(NULL, 8, -2, "x"), -2);
}

static void clocks_do_not_go_back(void **state)
{
	uint64_t mono = now_mono_ns(), boot = now_boot_ns();

	(void)state;
	assert_true(mono > 0 && boot >= mono); /* it runs through suspend */
	for (int i = 0; i < 1000; i++) {
		assert_true(now_mono_ns() >= mono);
		assert_true(now_boot_ns() >= boot);
		mono = now_mono_ns();
		boot = now_boot_ns();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_error_line_is_cut_but_ended),
		cmocka_unit_test(clocks_do_not_go_back),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
