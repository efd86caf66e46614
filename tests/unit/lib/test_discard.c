/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The decision whether a copy may be destroyed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "discard.h"
#include "util.h"

#define RUNS (COPY_GUEST | COPY_CHECKPOINT | COPY_PRESERVED)
#define ALL (RUNS | COPY_DISK)

static const enum copy_kind kinds[] = { COPY_GUEST, COPY_CHECKPOINT, COPY_PRESERVED, COPY_DISK };

static void facts_permit_only_their_kinds(void **state)
{
	static const struct {
		struct copy_facts facts;
		unsigned int kinds;
		const char *reason;
	} rows[] = {
		{ { .ordered = 0 }, 0, "none" },
		{ { .ordered = COPY_GUEST }, COPY_GUEST, "ordered" },
		{ { .ordered = RUNS }, RUNS, "ordered" },
		{ { .ordered = COPY_DISK }, COPY_DISK, "ordered" },
		{ { .other_as_new = true }, 0, "none" },
		{ { .other_may_run = true }, 0, "none" },
		{ { .other_as_new = true, .other_may_run = true }, ALL, "elsewhere" },
		{ { .empty = true }, ALL, "void" },
		{ { .superseded = true }, RUNS, "void" },
		{ { .ended = true }, RUNS, "void" },
		{ { .torn = true }, RUNS, "void" },
	};

	(void)state;
	for (size_t r = 0; r < ARRAY_LEN(rows); r++)
		for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
			struct discard_permit p = discard_decide(kinds[k], &rows[r].facts);
			bool wanted = (rows[r].kinds & kinds[k]) != 0;

			assert_string_equal(discard_reason(&p), wanted ? rows[r].reason : "none");
			for (size_t use = 0; use < ARRAY_LEN(kinds); use++)
				assert_int_equal(discard_allowed(&p, kinds[use]),
						 wanted && use == k);
		}
}

static void a_permit_cannot_be_made_by_hand(void **state)
{
	struct discard_permit p = { .kind_ = COPY_GUEST, .reason_ = 1 };

	(void)state;
	assert_false(discard_allowed(NULL, COPY_GUEST));
	assert_false(discard_allowed(&p, COPY_GUEST));
	p = discard_decide(COPY_CHECKPOINT, &(struct copy_facts){ .empty = true });
	p.kind_ = COPY_GUEST;
	assert_false(discard_allowed(&p, COPY_GUEST));
	assert_string_equal(discard_reason(&p), "none");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(facts_permit_only_their_kinds),
		cmocka_unit_test(a_permit_cannot_be_made_by_hand),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
