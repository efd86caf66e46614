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

/* Rewrites the offsets as distances from `base`, which grows by `step` with each entry. */
static void encode_from(int32_t base, int32_t step)
{
	for (int32_t i = 0; i < SYMBOLS; i++) {
		uint8_t *entry = ram + AT_OFFSETS + sizeof(int32_t) * i;
		int32_t o;

		memcpy(&o, entry, sizeof(o));
		o = -1 - o - (base + i * step);
		memcpy(entry, &o, sizeof(o));
	}
}

/* Ends VMCOREINFO before this text. */
static void cut_info(const char *text)
{
	char *at = strstr((char *)ram + AT_INFO, text);

	assert_non_null(at);
	*at = '\0';
}

static void assert_symbols_are_right(void)
{
	assert_int_equal(find(), 0);
	assert_int_equal(k.on_fault, KERNEL_IMAGE + AT_CODE);
	assert_int_equal(k.symbol[SYM_TABLES], KERNEL_IMAGE + AT_TABLES);
}

static void assert_refused(const char *reason)
{
	assert_int_equal(find(), -ENOTSUP);
	if (strstr(err, reason) == NULL)
		fail_msg("'%s' is not in '%s'", reason, err);
}

static void offsets_of_linux_6_15_count_from_the_base(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	encode_from(0, 0);
	assert_symbols_are_right();
}

static void offsets_of_linux_7_count_from_themselves(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	encode_from(AT_OFFSETS, sizeof(int32_t));
	cut_info("SYMBOL(kallsyms_relative_base)");
	assert_symbols_are_right();
}

static void an_unknown_format_is_named_as_the_reason(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	encode_from(64, 0);
	assert_refused("Linux 6.1.0 encodes the addresses");
	memset(ram + AT_NAMES, 1, 256);
	assert_refused("Linux 6.1.0 encodes the names");
	cut_info("SYMBOL(kallsyms_offsets)");
	assert_refused("(kallsyms) cannot be read");
}

static void missing_variables_name_the_option(void **state)
{
	uint8_t *name;

	(void)state;
	small_kernel(small_types(64));
	name = memmem(ram + AT_NAMES, 256, "init_task", strlen("init_task"));
	assert_non_null(name);
	*name = 'x';
	assert_refused("CONFIG_KALLSYMS_ALL");
}

static void the_breakpoint_is_after_each_form_of_endbr(void **state)
{
	static const char *const marks[] = { "\xf3\x0f\x1e\xfa", "\x66\x0f\x1f\x00",
					     "\x0f\x1f\x40\xd6" };

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
		small_kernel(small_types(64));
		memmove(ram + AT_CODE + 4, ram + AT_CODE, 32);
		memcpy(ram + AT_CODE, marks[i], 4);
		assert_int_equal(find(), 0);
		assert_int_equal(k.on_fault, KERNEL_IMAGE + AT_CODE + 4);
	}
}

static void page_tables_may_be_an_odd_page_or_the_second_of_two(void **state)
{
	(void)state;
	small_kernel(small_types(64));
	assert_int_equal(find(), 0);
	assert_true(kernel_runs(&k, AT_TABLES));
	assert_false(kernel_runs(&k, 0x11000));
	memcpy(ram + 0x10000, ram + AT_TABLES, GUEST_PAGE);
	assert_true(kernel_runs(&k, 0x11000));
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
		cmocka_unit_test(offsets_of_linux_6_15_count_from_the_base),
		cmocka_unit_test(offsets_of_linux_7_count_from_themselves),
		cmocka_unit_test(an_unknown_format_is_named_as_the_reason),
		cmocka_unit_test(missing_variables_name_the_option),
		cmocka_unit_test(the_breakpoint_is_after_each_form_of_endbr),
		cmocka_unit_test(page_tables_may_be_an_odd_page_or_the_second_of_two),
		cmocka_unit_test(the_last_token_may_be_anywhere),
		cmocka_unit_test(a_page_structure_without_size_is_refused),
		cmocka_unit_test(the_release_is_printable),
		cmocka_unit_test(a_structure_that_contains_itself_is_cut),
	};

	alarm(300); /* a loop without end fails */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
