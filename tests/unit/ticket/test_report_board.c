/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_report_board.c - two remusd of a node, of which one reports for both. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "report_board.h"

#define INTERVAL 150u
#define RECEIPT 77u

static char dir[32];
static struct report_board *owner, *speaker;
static uint64_t got[WITNESS_RECEIPTS_MAX];

static int open_as(struct report_board **b, const char *self, const char *w0, const char *w1)
{
	static struct vm_config c = { .run_dir = dir, .witnesses = 2 };

	strcpy(c.witness[0].url, w0);
	strcpy(c.witness[1].url, w1);
	return report_board_open(b, c.run_dir, c.witness, self);
}

/* The owner's first witness is the speaker's second. */
static int setup(void **state)
{
	(void)state;
	assert_non_null(mkdtemp(strcpy(dir, "/tmp/remus-board-XXXXXX")));
	assert_int_equal(open_as(&owner, "a", "http://x", "http://y"), 0);
	assert_int_equal(open_as(&speaker, "a", "http://z", "http://x"), 0);
	report_board_pin(owner, 0, RECEIPT, 1000);
	report_board_vouch(owner, 2000);
	return 0;
}

static int teardown(void **state)
{
	char path[64];

	(void)state;
	report_board_close(owner);
	report_board_close(speaker);
	snprintf(path, sizeof(path), "%s/reports.board1", dir);
	return unlink(path) | rmdir(dir);
}

static uint64_t covered_until(void)
{
	return report_board_covered_until(owner, 0, INTERVAL);
}

static void a_receipt_goes_to_its_witness_in_the_name_of_its_node(void **state)
{
	struct report_board *stranger;

	(void)state;
	assert_int_equal(open_as(&stranger, "b", "http://x", "http://y"), 0);
	assert_int_equal(report_board_collect(stranger, 0, 1100, got), 0);
	report_board_close(stranger);
	assert_int_equal(report_board_collect(owner, 0, 1100, got), 0);
	assert_int_equal(report_board_collect(speaker, 0, 1100, got), 0);
	assert_int_equal(covered_until(), 0);
	assert_int_equal(report_board_collect(speaker, 1, 1100, got), 1);
	assert_int_equal(got[0], RECEIPT);
	assert_int_equal(covered_until(), 1100 + INTERVAL + BOARD_SLACK_MS);
}

static void nobody_speaks_for_one_that_hangs(void **state)
{
	(void)state;
	assert_int_equal(report_board_collect(speaker, 1, 2000, got), 1);
	assert_int_equal(report_board_collect(speaker, 1, 2001, got), 0);
}

static void a_speaker_without_answers_covers_nobody(void **state)
{
	(void)state;
	report_board_collect(speaker, 1, 1400, got);
	assert_true(covered_until() < 1400);
	report_board_answered(speaker, RECEIPT, true, 1401);
	assert_true(covered_until() > 1400 + INTERVAL);
}

static void a_void_receipt_is_taken_off_and_a_newer_one_is_not(void **state)
{
	(void)state;
	report_board_collect(speaker, 1, 1100, got);
	report_board_answered(speaker, RECEIPT, false, 1101);
	assert_int_equal(covered_until(), 0);
	report_board_pin(owner, 0, RECEIPT + 2, 1200);
	report_board_answered(speaker, RECEIPT, false, 1201);
	assert_int_equal(report_board_collect(speaker, 1, 1300, got), 1);
}

static void the_next_one_in_a_place_inherits_nothing(void **state)
{
	(void)state;
	report_board_close(owner);
	assert_int_equal(report_board_collect(speaker, 1, 1100, got), 0);
	assert_int_equal(open_as(&owner, "a", "http://x", "http://y"), 0);
	report_board_vouch(owner, 2000);
	assert_int_equal(report_board_collect(speaker, 1, 1100, got), 0);
}

static void a_full_board_refuses_one_more(void **state)
{
	struct report_board *b[WITNESS_RECEIPTS_MAX];
	unsigned int n;

	(void)state;
	for (n = 0; n < WITNESS_RECEIPTS_MAX - 2; n++)
		assert_int_equal(open_as(&b[n], "a", "http://x", "http://y"), 0);
	assert_int_equal(open_as(&b[n], "a", "http://x", "http://y"), -ENOSPC);
	while (n > 0)
		report_board_close(b[--n]);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		T(a_receipt_goes_to_its_witness_in_the_name_of_its_node),
		T(nobody_speaks_for_one_that_hangs),
		T(a_speaker_without_answers_covers_nobody),
		T(a_void_receipt_is_taken_off_and_a_newer_one_is_not),
		T(the_next_one_in_a_place_inherits_nothing),
		T(a_full_board_refuses_one_more),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
