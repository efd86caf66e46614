/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits of a configuration's text change the lines of one key, and no other byte. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/config_doc.h"
#include "util.h"

#define ROUNDS 2000

static void is(char *got, const char *wanted)
{
	assert_non_null(got);
	assert_string_equal(got, wanted);
	free(got);
}

static void a_line_is_put_like_its_neighbour(void **state)
{
	static const char text[] = "# disk = no\r\n Disk   = a\r\ndisks = x\r\ncpus=1";

	(void)state;
	assert_int_equal(config_doc_find(text, "disk", 0), 2);
	assert_int_equal(config_doc_find(text, "disk", 1), 0);
	is(config_doc_put(text, 0, "disk", "b"),
	   "# disk = no\r\n Disk   = a\r\n Disk   = b\r\ndisks = x\r\ncpus=1");
	is(config_doc_put(text, 2, "disk", NULL), "# disk = no\r\ndisks = x\r\ncpus=1");
	is(config_doc_put("cpus=1", 0, "cpus", "2"), "cpus=1\ncpus=2\n");
	is(config_doc_put("cpus=1", 0, "nic", "n"), "cpus=1\nnic = n\n");
	is(config_doc_put("tap = t\n", 1, "nic", "n"), "nic = n\n");
}

static void taken_lines_get_the_places_of_the_old_ones(void **state)
{
	(void)state;
	is(config_doc_take("# 1\nk = a\n# 2\nk = b\n# 3\n", "k=x # x\r\nk=y\r\nk=z", "k"),
	   "# 1\nk=x # x\n# 2\nk=y\nk=z\n# 3\n");
	is(config_doc_take("k = a\nj = b\n", "j = c\n", "k"), "j = b\n");
	is(config_doc_take("j = b", "k = c\n", "k"), "j = b\nk = c\n");
}

static void random_text(unsigned int *seed, char *text, size_t bytes)
{
	static const char *const pieces[] = {
		"k",  "K = ",  "j=", "\n", "\n",   "\r\n",     " ",
		"\t", "k = v", "#",  "=",  "\xff", "\xc2\xa0", "\xc2"
	};
	size_t at = 0;

	text[0] = '\0';
	for (int n = rand_r(seed) % 30; n > 0; n--)
		at += (size_t)snprintf(text + at, bytes - at, "%s",
				       pieces[(size_t)rand_r(seed) % ARRAY_LEN(pieces)]);
	snprintf(text + at, bytes - at, "\n");
}

static unsigned int count(const char *text, const char *key)
{
	unsigned int n = 0;

	while (config_doc_find(text, key, n) != 0)
		n++;
	return n;
}

static void other_lines_stay_in_any_text(void **state)
{
	unsigned int seed = 1;
	char a[256], b[256], err[256];

	(void)state;
	for (int round = 0; round < ROUNDS; round++) {
		struct config_doc d = { 0 };
		char *taken, *added, *rest;

		random_text(&seed, a, sizeof(a));
		random_text(&seed, b, sizeof(b));
		taken = config_doc_take(a, b, "k");
		added = config_doc_put(a, 0, "k", "new");
		rest = config_doc_take(a, "", "k");
		assert_int_equal(count(taken, "k"), count(b, "k"));
		assert_int_equal(count(added, "k"), count(a, "k") + 1);
		is(config_doc_take(taken, "", "k"), rest);
		is(config_doc_put(added, config_doc_find(added, "k", count(a, "k")), "k", NULL), a);
		assert_true(config_doc_set(&d, "vm", "/file", taken, err, sizeof(err)) < 0);
		assert_memory_equal(err, "/file:", 6);
		config_doc_free(&d);
		free(added);
		free(rest);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_is_put_like_its_neighbour),
		cmocka_unit_test(taken_lines_get_the_places_of_the_old_ones),
		cmocka_unit_test(other_lines_stay_in_any_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
