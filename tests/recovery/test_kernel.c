/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_kernel.c - a kernel is found by what it publishes, and none of that is trusted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <unistd.h>

#include "small_kernel.h"

static struct kernel k;
static char err[256];

static int find(void)
{
	uint64_t at = 0;

	return kernel_find(&k, &memory, 0, &at, err, sizeof(err));
}

static void symbols_and_members_are_found(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	assert_int_equal(find(), 0);
	assert_string_equal(k.release, "6.1.0");
	assert_int_equal(k.on_fault, KERNEL_IMAGE + AT_CODE);
	assert_int_equal(k.member[SOCK_PORT], 8 * SOCK_PORT);
	assert_int_equal(k.leave_frame, 56);
}

/* Bytes that follow the tokens in the guest must not become the number of symbols. */
static void the_last_token_may_be_anywhere(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	memset(ram + AT_INDEX + sizeof(uint16_t) * 255, 0xff, 2);
	assert_int_equal(find(), 0);
}

/* program.c divides by it. */
static void a_page_structure_without_size_is_refused(void **state)
{
	(void)state;
	small_kernel(small_types(0));
	assert_int_equal(find(), -ENOTSUP);
	assert_non_null(strstr(err, "page"));
}

static void a_structure_that_contains_itself_is_cut(void **state)
{
	struct btf *b = small_types(64);
	int self = btf__add_struct(b, "vdso_image", 8);

	(void)state;
	for (int i = 0; i < 100; i++)
		assert_int_equal(btf__add_field(b, NULL, self, 0, 0), 0);
	small_kernel(b);
	assert_int_equal(find(), 0);
	assert_int_equal(k.before_fault.bytes, 0);
}

static void the_release_is_printable(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	memcpy(ram + AT_INFO + strlen("OSRELEASE="), (uint8_t[]){ 033, 0377 }, 2);
	assert_int_equal(find(), 0);
	assert_string_equal(k.release, "??1.0");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(symbols_and_members_are_found),
		cmocka_unit_test(the_last_token_may_be_anywhere),
		cmocka_unit_test(a_page_structure_without_size_is_refused),
		cmocka_unit_test(the_release_is_printable),
		cmocka_unit_test(a_structure_that_contains_itself_is_cut),
	};

	alarm(300); /* a loop without end fails */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
