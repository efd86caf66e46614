/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What start, monitor, promote and notify do, as tables.  The node is b, and its peer a. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <string.h>

#include "decide_action.h"
#include "util.h"

static void a_start_needs_room_only_where_another_node_could_have_it(void **state)
{
	struct start_facts f = { .driver = "qemu", .memory = "2M", .free_bytes = (2 << 20) - 1 };

	(void)state;
	assert_int_equal(decide_start(&f), START_RUNS);
	f.spare_nodes = true;
	assert_int_equal(decide_start(&f), START_NO_ROOM);
	f.free_bytes++;
	assert_int_equal(decide_start(&f), START_RUNS);
	f.free_bytes = 0;
	f.driver = "xen";
	assert_int_equal(decide_start(&f), START_RUNS);
}

static void nothing_keeps_a_preserved_guest_from_its_start(void **state)
{
	struct start_facts f = {
		.spare_nodes = true, .unfenced = "it is off", .driver = "qemu", .memory = "2M"
	};

	(void)state;
	assert_int_equal(decide_start(&f), START_UNFENCED);
	f.preserved = true;
	assert_int_equal(decide_start(&f), START_RUNS);
}

static void monitor(void **state)
{
	static const struct {
		struct monitor_facts facts;
		enum monitor_verdict verdict;
	} rows[] = {
		{ { SEEN_FAILED, .failed = true }, MONITOR_FAILED },
		{ { SEEN_FAILED, .failed = true, .primary = true }, MONITOR_FAILED_PROMOTED },
		{ { SEEN_STANDBY, .kept = true }, MONITOR_UNPROMOTED },
		{ { SEEN_PROTECTED, .kept = true }, MONITOR_AWAITS_PROMOTION },
		{ { SEEN_PROTECTED, .unprotected_s = GRACE_S }, MONITOR_PROMOTED },
		{ { SEEN_OFF, .unprotected_s = GRACE_S }, MONITOR_PROMOTED },
		{ { SEEN_WAITING, .unprotected_s = GRACE_S - 1 }, MONITOR_PROMOTED },
		{ { SEEN_WAITING, .unprotected_s = GRACE_S }, MONITOR_DEGRADED },
		{ { SEEN_WAITING, .probe = true, .unprotected_s = GRACE_S }, MONITOR_PROMOTED },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (decide_monitor(&rows[i].facts) != rows[i].verdict)
			fail_msg("row %zu", i);
}

static void promotion(void **state)
{
	static const struct {
		const char *seen, *why;
		enum promotion way;
	} rows[] = {
		{ SEEN_WAITING, "", PROMOTION_DONE },
		{ SEEN_STANDBY, "", PROMOTION_RESUMES },
		{ SEEN_EMPTY, "", PROMOTION_BOOTS },
		{ SEEN_STALE, "stale: b knows none", PROMOTION_REFUSED },
		{ SEEN_RECEIVING, "b is still syncing vm1", PROMOTION_REFUSED },
		{ SEEN_FAILED, "no memory; then pcs resource cleanup web", PROMOTION_REFUSED },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct node_facts f = {
			.vm = "vm1", .resource = "web", .self = "b", .seen = rows[i].seen
		};
		struct answer a = { 0 };

		if (decide_promotion(&f, "no memory", &a) != rows[i].way ||
		    strstr(a.why, rows[i].why) == NULL)
			fail_msg("%s: %s", rows[i].seen, a.why);
	}
}

/* Active, promoted, starts, stops, promotes, demotes. */
static const struct transition first_boot = { "", "", "a b", "", "b", "" };
static const struct transition move_here = { "a b", "a", "", "", "b", "a" };
static const struct transition move_away = { "a b", "b", "", "", "a", "b" };
static const struct transition failover = { "a b", "a", "c", "a", "b", "a" };
static const struct transition joins = { "a", "a", "b", "", "", "" };
static const struct transition disable = { "a b", "b", "", "a b", "", "b" };

static void notification(void **state)
{
	enum { ASKED = NOTIFY_ASK_REMUSD | NOTIFY_PUBLISH, STARTED = ASKED | NOTIFY_PROTECT };
	static const struct {
		const char *what;
		const struct transition *plan;
		bool spare_nodes;
		unsigned int steps;
	} rows[] = {
		{ "pre-demote", &move_away, false, NOTIFY_AWAIT_SCORE },
		{ "pre-demote", &move_here, false, 0 },
		{ "pre-demote", &disable, false, 0 },
		{ "post-demote", &move_here, false, 0 },
		{ "post-demote", &disable, false, ASKED },
		{ "pre-stop", &disable, false, NOTIFY_NOTE_STOPS },
		{ "post-stop", &failover, true, ASKED | NOTIFY_PEER_STOPPED },
		{ "pre-start", &first_boot, false, 0 },
		{ "post-start", &first_boot, false,
		  STARTED | NOTIFY_PEER_STARTS | NOTIFY_FIND_PEER },
		{ "post-start", &joins, false, STARTED | NOTIFY_FIND_PEER | NOTIFY_AWAIT_SYNC },
		{ "post-start", &joins, true, STARTED },
		{ "post-start", &failover, true, STARTED | NOTIFY_FIND_PEER },
		{ "pre-promote", &move_here, false, NOTIFY_MAKE_WAY },
		{ "pre-promote", &first_boot, false, NOTIFY_MAKE_WAY | NOTIFY_AWAIT_PROBE },
		{ "post-promote", &move_here, false, ASKED | NOTIFY_END_MOVE | NOTIFY_AWAIT_SYNC },
		{ "post-promote", &failover, true, ASKED | NOTIFY_END_MOVE | NOTIFY_FIND_PEER },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct notify_facts f = { rows[i].what,	  "b",
					  SEEN_STANDBY,	  *rows[i].plan,
					  .backup = true, .spare_nodes = rows[i].spare_nodes };
		unsigned int steps = decide_notify(&f);

		f.peer = "a";
		if (steps == NOTIFY_ASK_REMUSD)
			steps |= decide_notify(&f);
		if (steps != rows[i].steps)
			fail_msg("row %zu, %s: %#x", i, f.what, steps);
	}
}

static void a_notification_goes_by_the_notes(void **state)
{
	struct notify_facts f = { "pre-start", "b", SEEN_RECEIVING, first_boot,
				  .peer_was_stopped = true };

	(void)state;
	assert_int_equal(decide_notify(&f), NOTIFY_ASK_REMUSD);
	f.peer = "a";
	assert_int_equal(decide_notify(&f), NOTIFY_PEER_STARTS);
	f.peer = "c";
	assert_int_equal(decide_notify(&f), 0);
	f.what = "pre-promote";
	assert_true(decide_notify(&f) & NOTIFY_CHECK_SILENCE);
}

static void a_useless_backup_is_replaced_unless_it_may_take_over(void **state)
{
	struct spare_facts f = { .guest = true, .link_up = true, .useless_s = -1, .banned_s = 0 };

	(void)state;
	assert_int_equal(decide_spare(&f), SPARE_FORGET);
	f.link_up = false;
	assert_int_equal(decide_spare(&f), SPARE_NOTE);
	f.useless_s = 24;
	assert_int_equal(decide_spare(&f), 0);
	f.useless_s = 25;
	assert_int_equal(decide_spare(&f), SPARE_RETRY);
	f.alone = true;
	assert_int_equal(decide_spare(&f), SPARE_RETRY | SPARE_REPLACE);
	f.banned_s = 60;
	assert_int_equal(decide_spare(&f), SPARE_RETRY | SPARE_REPLACE | SPARE_UNBAN);
	f.link_up = true; /* a sync is under way */
	assert_int_equal(decide_spare(&f), 0);
	f.peer_unfit = f.awaits_administrator = true;
	assert_int_equal(decide_spare(&f), SPARE_FORGET);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_start_needs_room_only_where_another_node_could_have_it),
		cmocka_unit_test(nothing_keeps_a_preserved_guest_from_its_start),
		cmocka_unit_test(monitor),
		cmocka_unit_test(a_useless_backup_is_replaced_unless_it_may_take_over),
		cmocka_unit_test(promotion),
		cmocka_unit_test(notification),
		cmocka_unit_test(a_notification_goes_by_the_notes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
