/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What holds of the steps for a guest's last writes, for every combination of facts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "last_step.h"

#define FACTS 12U

static struct last_facts facts_of(unsigned int bits)
{
	struct last_facts f;
	bool *const member[FACTS] = { &f.shared,     &f.delivering, &f.journalling, &f.acked,
				      &f.written,    &f.alone,	    &f.reachable,   &f.told,
				      &f.superseded, &f.store_gone, &f.exiting,	    &f.late };

	for (unsigned int i = 0; i < FACTS; i++)
		*member[i] = (bits >> i & 1U) != 0;
	return f;
}

static void each(void (*check)(enum last_step now, enum last_step next, const struct last_facts *f))
{
	for (unsigned int bits = 0; bits < 1U << FACTS; bits++) {
		const struct last_facts f = facts_of(bits);

		for (enum last_step now = LAST_DELIVER; now < LAST_DONE; now++)
			check(now, last_step_next(now, &f), &f);
	}
}

static void check_writing(enum last_step now, enum last_step next, const struct last_facts *f)
{
	if (next != LAST_WRITE || now == LAST_WRITE)
		return;
	assert_false(f->superseded);
	assert_true(!f->shared || f->acked || f->alone);
}

static void shared_disks_are_not_written_under_a_checkpoint(void **state)
{
	(void)state;
	each(check_writing);
}

static void check_excluding(enum last_step now, enum last_step next, const struct last_facts *f)
{
	if (next == LAST_EXCLUDE && now != LAST_EXCLUDE)
		assert_true(!f->acked && (f->shared || f->written));
}

static void own_disks_have_the_writes_before_the_checkpoint_goes(void **state)
{
	(void)state;
	each(check_excluding);
}

static void check_ending(enum last_step now, enum last_step next, const struct last_facts *f)
{
	bool written = now == LAST_WRITE ? f->written : now == LAST_EXCLUDE && !f->shared;

	if (next == LAST_DONE && !written && !f->superseded && !f->store_gone)
		assert_true(f->late && (f->exiting || (f->acked && !f->shared)));
}

static void no_timeout_drops_the_only_copy(void **state)
{
	(void)state;
	each(check_ending);
}

static void check_waiting(enum last_step now, enum last_step next, const struct last_facts *f)
{
	if (f->late && (f->exiting || now == LAST_DELIVER || (now == LAST_EXCLUDE && !f->shared)))
		assert_int_not_equal(next, now);
	if (now == LAST_DELIVER && f->delivering && !f->late && !f->superseded && !f->store_gone)
		assert_int_equal(next, now);
}

static void the_backup_is_waited_for_but_not_for_ever(void **state)
{
	(void)state;
	each(check_waiting);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(shared_disks_are_not_written_under_a_checkpoint),
		cmocka_unit_test(own_disks_have_the_writes_before_the_checkpoint_goes),
		cmocka_unit_test(no_timeout_drops_the_only_copy),
		cmocka_unit_test(the_backup_is_waited_for_but_not_for_ever),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
