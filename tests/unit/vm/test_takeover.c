/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a backup asks the witnesses by itself, and when it stops. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "takeover.h"

#define RESTS TAKEOVER_RESTS
#define ASKS TAKEOVER_ASKS
#define PAUSES TAKEOVER_PAUSES

static void each_event_in_each_state(void **state)
{
	static const struct {
		enum takeover_event e;
		enum takeover next[3]; /* of RESTS, ASKS, PAUSES */
	} rows[] = {
		{ TAKEOVER_PARTED, { ASKS, ASKS, ASKS } },
		{ TAKEOVER_CLOSED, { PAUSES, ASKS, PAUSES } },
		{ TAKEOVER_LEFT, { RESTS, ASKS, RESTS } },
		{ TAKEOVER_LINKED, { RESTS, ASKS, RESTS } },
		{ TAKEOVER_OURS, { ASKS, ASKS, ASKS } },
		{ TAKEOVER_REFUSED, { RESTS, RESTS, RESTS } },
		{ TAKEOVER_UNDECIDED, { RESTS, PAUSES, PAUSES } },
		{ TAKEOVER_TIME, { RESTS, ASKS, ASKS } },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		for (int s = RESTS; s <= PAUSES; s++)
			assert_int_equal(takeover_next((enum takeover)s, rows[i].e),
					 rows[i].next[s]);
}

/* Witnesses that are away for an hour, and a primary that never comes back. */
static void who_does_not_know_goes_on_asking(void **state)
{
	enum takeover t = takeover_next(RESTS, TAKEOVER_PARTED);

	(void)state;
	for (int i = 0; i < 3600; i++) {
		assert_int_equal(t, ASKS);
		t = takeover_next(t, TAKEOVER_UNDECIDED);
		assert_int_equal(t, PAUSES);
		t = takeover_next(t, TAKEOVER_TIME);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_event_in_each_state),
		cmocka_unit_test(who_does_not_know_goes_on_asking),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
