/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a restore takes a disk for the one that was saved. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <string.h>

#include "archive/disk_match.h"

#define IS(want, ...) assert_int_equal(disk_match(&(struct match_facts){ __VA_ARGS__ }), want)

static void a_name_alone_proves_nothing(void **state)
{
	(void)state;
	IS(MATCH_UNPROVEN, .same_place = true);
	IS(MATCH_UNPROVEN, .serial = LIKE_SAME, .age = LIKE_SAME);
	IS(MATCH_UNPROVEN, .same_place = true, .serial = LIKE_SAME, .age = LIKE_OTHER);
	IS(MATCH_UNPROVEN, .same_place = true, .age = LIKE_SAME, .id = LIKE_OTHER);
	IS(MATCH_UNPROVEN, .same_place = true, .age = LIKE_SAME, .content_of_other = true);
	IS(MATCH_UNPROVEN, .same_place = true, .id = LIKE_SAME, .one_serial = true);
}

static void another_serial_or_role_is_another_disk(void **state)
{
	(void)state;
	IS(MATCH_NONE, .serial = LIKE_OTHER, .same_place = true, .id = LIKE_SAME);
	IS(MATCH_NONE, .role = LIKE_OTHER, .same_place = true, .blank = true);
	IS(MATCH_NONE, .same_content = true, .age = LIKE_SAME); /* a clone */
	IS(MATCH_NONE, .blank = true);
}

static void the_disk_confirms_a_candidate(void **state)
{
	(void)state;
	IS(MATCH_PROVEN, .role = LIKE_SAME);
	IS(MATCH_PROVEN, .id = LIKE_SAME);
	IS(MATCH_PROVEN, .same_place = true, .age = LIKE_SAME);
	IS(MATCH_PROVEN, .same_place = true, .serial = LIKE_SAME);
	IS(MATCH_PROVEN, .same_place = true, .id = LIKE_OTHER, .blank = true);
	IS(MATCH_PROVEN, .serial = LIKE_SAME, .id = LIKE_OTHER, .same_content = true);
}

static uint8_t a[DISK_HEAD_BYTES], b[DISK_HEAD_BYTES];

static void put(size_t at, const char *text)
{
	for (; *text != '\0'; text++, at++)
		a[at] = b[at] = (uint8_t)*text;
}

static void an_identifier_outweighs_all_other_content(void **state)
{
	(void)state;
	memset(a, 1, sizeof(a));
	memset(b, 1, sizeof(b));
	put(510, "\x55\xaa");
	put(512, "EFI PART");
	b[512 + 56] = 2; /* the GUID */
	assert_false(disk_heads_agree(a, b));
	memset(b + 1024, 2, sizeof(b) - 1024);
	b[512 + 56] = 1;
	assert_true(disk_heads_agree(a, b));
}

static void without_one_most_blocks_with_data_decide(void **state)
{
	(void)state;
	memset(a, 0, sizeof(a));
	memset(b, 0, sizeof(b));
	assert_false(disk_heads_agree(a, b));
	put(0, "first");
	b[4096] = 1;
	assert_false(disk_heads_agree(a, b));
	put(8192, "third");
	assert_true(disk_heads_agree(a, b));
}

static void a_beginning_tells_the_size_that_it_needs(void **state)
{
	(void)state;
	memset(a, 0, sizeof(a));
	assert_int_equal(disk_head_needs(a), 0);
	put(510, "\x55\xaa");
	a[462 + 4] = 0x83; /* the second partition: 8 sectors from 2048 on */
	a[462 + 9] = 8;
	a[462 + 12] = 8;
	assert_int_equal(disk_head_needs(a), 2056 * 512);
	a[446] = 'R'; /* no table, but the text of a boot sector */
	assert_int_equal(disk_head_needs(a), 0);
	put(512, "EFI PART");
	a[512 + 56] = 1;
	a[512 + 32] = 99; /* its second header */
	assert_int_equal(disk_head_needs(a), 100 * 512);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_alone_proves_nothing),
		cmocka_unit_test(another_serial_or_role_is_another_disk),
		cmocka_unit_test(the_disk_confirms_a_candidate),
		cmocka_unit_test(an_identifier_outweighs_all_other_content),
		cmocka_unit_test(without_one_most_blocks_with_data_decide),
		cmocka_unit_test(a_beginning_tells_the_size_that_it_needs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
