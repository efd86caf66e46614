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

static const char conf[] = "totem {\n node {\n name: no\n }\n}\n"
			   "nodelist {\r\n"
			   "\tnode {\r\n\t\tring0_addr: 10.0.0.1\r\n\t\tname: a\r\n\t}\r\n"
			   "# node {\n#  name: gone\n# }\n"
			   " node{\n name:b \n ring0_addr: fd00::2\n ring1_addr: 10.1.0.2\n }\n"
			   " node {\n ring0_addr: c\n }\n"
			   "}";

static void list_for(struct witness_list *l, const char *first, const char *second)
{
	struct vm_config cfg = { .node_witnesses = true, .nodes = 2 };
	struct corosync_nodes cluster;
	FILE *f = tmpfile();
	char path[64];

	assert_true(fputs(conf, f) >= 0 && fflush(f) == 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(f));
	assert_int_equal(corosync_nodes_read(&cluster, path, NULL, 0), 0);
	assert_int_equal(fclose(f), 0);
	snprintf(cfg.listed[0].name, sizeof(cfg.listed[0].name), "%s", first);
	snprintf(cfg.listed[1].name, sizeof(cfg.listed[1].name), "%s", second);
	witness_list_make(l, &cfg, &cluster, first);
}

static void all_nodes_are_witnesses_over_all_rings(void **state)
{
	struct witness_list l;

	(void)state;
	list_for(&l, "a", "b");
	assert_int_equal(l.n, 3);
	assert_string_equal(l.witness[0].url, "http://127.0.0.1:7067");
	assert_string_equal(l.witness[1].url, "http://[fd00::2]:7067");
	assert_string_equal(l.witness[1].spare_url[0], "http://10.1.0.2:7067");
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
		cmocka_unit_test(all_nodes_are_witnesses_over_all_rings),
		cmocka_unit_test(another_cluster_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
