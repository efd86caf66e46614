/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_store_extents.c - without memory an overlapping write changes nothing. */
#include <errno.h>
#include <search.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "extents.h"

#define SPACE 200u

static unsigned int until_failure; /* calls of tsearch(); 0: never */

void *__real_tsearch(const void *key, void **root, __compar_fn_t compare);
void *__wrap_tsearch(const void *key, void **root, __compar_fn_t compare);

void *__wrap_tsearch(const void *key, void **root, __compar_fn_t compare)
{
	if (until_failure > 0 && --until_failure == 0)
		return NULL;
	return __real_tsearch(key, root, compare);
}

/* Which write each byte is of, told by where its data lie. */
static int paint(void *ctx, const struct extent *e)
{
	uint64_t *bytes = ctx;

	for (uint64_t i = 0; i < e->bytes; i++) {
		assert_int_equal(bytes[e->offset + i], 0);
		bytes[e->offset + i] = e->at + i;
	}
	return 0;
}

static void picture(const struct extents *x, uint64_t bytes[SPACE])
{
	for (unsigned int i = 0; i < SPACE; i++)
		bytes[i] = 0;
	assert_int_equal(extents_walk(x, paint, bytes), 0);
}

static void all_or_nothing(void **state)
{
	struct extents *x = extents_new();
	uint64_t before[SPACE], after[SPACE];
	unsigned int failures = 0;

	(void)state;
	assert_non_null(x);
	srand(3);
	for (unsigned int n = 1; n < 20000; n++) {
		struct extent e = { .kind = EXTENT_SPILLED, .at = n * 1000 };
		int rc;

		e.offset = (uint64_t)rand() % SPACE;
		e.bytes = 1 + (uint64_t)rand() % (rand() % 8 == 0 ? SPACE : 20);
		if (e.bytes > SPACE - e.offset)
			e.bytes = SPACE - e.offset;
		picture(x, before);
		until_failure = (unsigned int)rand() % 4;
		rc = extents_put(x, &e);
		until_failure = 0;
		picture(x, after);
		failures += rc != 0;
		if (rc == 0)
			for (uint64_t i = 0; i < e.bytes; i++)
				before[e.offset + i] = e.at + i;
		else
			assert_int_equal(rc, -ENOMEM);
		assert_memory_equal(before, after, sizeof(before));
	}
	assert_true(failures > 500);
	extents_free(x);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_or_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
