/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a guest that its clients cannot reach moves. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "stranded.h"

/* 0: not within so many. */
static int looks_until_move(struct stranded *s, bool cut, enum stranded_backup backup, int most)
{
	for (int n = 1; n <= most; n++)
		if (stranded_look(s, cut, backup))
			return n;
	return 0;
}

static void a_lasting_cut_moves_it_and_a_short_one_does_not(void **state)
{
	struct stranded s = { 0 };

	(void)state;
	assert_int_equal(looks_until_move(&s, true, STRANDED_FIT, 3), 0);
	assert_int_equal(looks_until_move(&s, false, STRANDED_FIT, 99), 0);
	assert_int_equal(looks_until_move(&s, true, STRANDED_NO_BACKUP, 99), 0);
	assert_int_equal(looks_until_move(&s, true, STRANDED_FIT, 99), 4);
}

static void a_backup_that_flaps_gets_no_guest(void **state)
{
	struct stranded s = { 0 };

	(void)state;
	for (int i = 0; i < 5; i++) {
		assert_int_equal(looks_until_move(&s, true, STRANDED_UNFIT, 20), 0);
		assert_int_equal(looks_until_move(&s, true, STRANDED_FIT, 9), 0);
	}
	assert_int_equal(looks_until_move(&s, true, STRANDED_FIT, 9), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lasting_cut_moves_it_and_a_short_one_does_not),
		cmocka_unit_test(a_backup_that_flaps_gets_no_guest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
