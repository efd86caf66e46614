/* SPDX-License-Identifier: GPL-2.0-or-later */
/* No member of a driver's tables is NULL: remusd calls each without looking. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "driver.h"
#include "driver_hotplug.h"

/* From `first` on, the table has only pointers. */
static void assert_filled(const char *what, const void *table, size_t first, size_t bytes)
{
	for (size_t at = first; at < bytes; at += sizeof(uintptr_t)) {
		uintptr_t member;

		memcpy(&member, (const char *)table + at, sizeof(member));
		if (member == 0)
			fail_msg("%s: pointer %zu is NULL", what, (at - first) / sizeof(member));
	}
}

static void no_op_is_null(void **state)
{
	const struct driver_ops *ops = driver_find(*state);

	assert_non_null(ops);
	assert_filled(ops->name, ops, offsetof(struct driver_ops, name), sizeof(*ops));
	assert_filled("hotplug", ops->hotplug, 0, sizeof(*ops->hotplug));

	assert_int_equal(ops->hears_changes, ops->changes != driver_ignores);
	assert_int_equal(ops->recovers, ops->recover != driver_no_action);
	assert_int_equal(ops->resizes, ops->resize_disk != driver_no_resize);
	assert_int_equal(ops->plugs, ops->hotplug != &driver_no_hotplug);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(no_op_is_null, (char[]){ "qemu" }),
		cmocka_unit_test_prestate(no_op_is_null, (char[]){ "fake" }),
#ifdef HAVE_XENLIGHT
		cmocka_unit_test_prestate(no_op_is_null, (char[]){ "xen" }),
#endif
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
