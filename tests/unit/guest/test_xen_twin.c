/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_xen_twin.c - which domains count as the guest that adopt is about to start. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "xen_twin.h"

static const char guest_text[] = "{\"name\": [\"web\", \"www\"], \"uuid\": \"u1\", "
				 "\"macs\": [\"m1\", \"m2\"], \"disks\": [\"/a\", \"/b\"]}";

/* /link leads to /b. */
static bool same_file(const char *a, const char *b)
{
	return strcmp(a, strcmp(b, "/link") == 0 ? "/b" : b) == 0;
}

static void is(const char *domain_text, xen_same_file_fn *same, enum xen_likeness expected,
	       const char *expected_what)
{
	json_t *guest = json_loads(guest_text, 0, NULL);
	json_t *domain = json_loads(domain_text, JSON_DECODE_ANY, NULL);
	const char *what = "";

	assert_non_null(domain);
	assert_int_equal(xen_likeness(guest, domain, same, &what), expected);
	if (expected != XEN_UNLIKE)
		assert_string_equal(what, expected_what);
	json_decref(guest);
	json_decref(domain);
}

static void each_mark_is_enough(void **state)
{
	(void)state;
	is("{\"name\": \"www\", \"uuid\": \"u2\"}", same_file, XEN_SAME_NAME, "www");
	is("{\"name\": \"db\", \"macs\": [\"m3\", \"m2\"]}", same_file, XEN_SAME_MAC, "m2");
	is("{\"name\": \"db\", \"disks\": [\"/c\", \"/link\"]}", same_file, XEN_SAME_DISK, "/link");
	is("{\"name\": \"db\", \"uuid\": \"u1\"}", same_file, XEN_SAME_UUID, "u1");
	is("{\"name\": \"web2\", \"uuid\": \"u2\", \"macs\": [\"m3\"], \"disks\": [\"/c\"]}",
	   same_file, XEN_UNLIKE, NULL);
}

/* adopt restores a saved guest after a namesake, but never after a boot from its disks. */
static void the_gravest_mark_counts(void **state)
{
	(void)state;
	is("{\"name\": \"web\", \"macs\": [\"m1\"], \"disks\": [\"/a\"]}", same_file, XEN_SAME_DISK,
	   "/a");
	is("{\"name\": \"web\", \"uuid\": \"u1\", \"disks\": [\"/a\"]}", same_file, XEN_SAME_UUID,
	   "u1");
}

static void a_path_means_nothing_on_another_host(void **state)
{
	(void)state;
	is("{\"name\": \"db\", \"disks\": [\"/a\"]}", NULL, XEN_UNLIKE, NULL);
}

static void another_node_may_send_anything(void **state)
{
	(void)state;
	is("7", same_file, XEN_UNLIKE, NULL);
	is("{\"name\": null, \"uuid\": {}, \"macs\": [1, [], \"m1\"], \"disks\": 3}", same_file,
	   XEN_SAME_MAC, "m1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_mark_is_enough),
		cmocka_unit_test(the_gravest_mark_counts),
		cmocka_unit_test(a_path_means_nothing_on_another_host),
		cmocka_unit_test(another_node_may_send_anything),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
