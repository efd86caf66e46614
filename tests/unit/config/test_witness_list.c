/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `witness = nodes` with corosync's nodelist. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "witness_list.h"

static const struct corosync_nodes cluster = {
	.n = 4,
	.node = { { .name = "a", .link = { "10.0.0.1" } },
		  { .name = "b",
		    .link = { [1] = "fd00::2", [4] = "10.1.0.2", "10.2.0.2", "10.3.0.2" } },
		  { .name = "", .link = { "10.0.0.9" } },
		  { .name = "c", .link = { "c" } } },
};

static void list_for(struct witness_list *l, const char *first, const char *second)
{
	struct vm_config cfg = { .node_witnesses = true, .nodes = 2 };

	snprintf(cfg.listed[0].name, sizeof(cfg.listed[0].name), "%s", first);
	snprintf(cfg.listed[1].name, sizeof(cfg.listed[1].name), "%s", second);
	witness_list_make(l, &cfg, &cluster, first);
}

static void all_nodes_are_witnesses_over_two_links(void **state)
{
	struct witness_list l;

	(void)state;
	list_for(&l, "a", "b");
	assert_int_equal(l.n, 3);
	assert_string_equal(l.witness[0].url, "http://127.0.0.1:7067");
	assert_string_equal(l.witness[1].url, "http://[fd00::2]:7067");
	assert_string_equal(l.witness[1].spare_url[0], "http://10.1.0.2:7067");
	assert_int_equal(l.witness[1].spare_urls, 1);
	assert_string_equal(l.witness[2].name, "c");
}

static void another_cluster_is_ignored(void **state)
{
	struct witness_list l;

	(void)state;
	list_for(&l, "x", "y");
	assert_int_equal(witness_list_find(&l, "x"), 0);
	assert_int_equal(witness_list_find(&l, "c"), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_nodes_are_witnesses_over_two_links),
		cmocka_unit_test(another_cluster_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
