/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_nbd_device.c - what needs no nbd.ko; tests/xen has the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "nbd_device.h"

/* Without a descriptor no request reaches the kernel. */
static void a_device_that_stays_keeps_its_link([[maybe_unused]] void **state)
{
	char dir[] = "/tmp/nbd-device.XXXXXX", link[64];
	struct rlimit limit;
	struct stat st;

#ifndef HAVE_LIBNL_ROUTE
	skip();
#endif
	assert_non_null(mkdtemp(dir));
	snprintf(link, sizeof(link), "%s/vm1.disk0", dir);
	assert_int_equal(symlink("/dev/nbd2000000000", link), 0);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, limit.rlim_max }), 0);
	const int rc = nbd_device_detach(link);

	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_true(rc < 0);
	assert_int_equal(lstat(link, &st), 0);
	assert_int_equal(unlink(link), 0);
	assert_int_equal(nbd_device_detach(link), 0);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_device_that_stays_keeps_its_link),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
