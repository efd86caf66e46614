/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which differences between two nodes' settings count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "vm_config_common.h"

#define NIC "nic = t0 bridge=br0 mac=52:54:00:00:00:01 model=virtio"
#define DISK "disk = /srv/a.img format=qcow2 bus=virtio"

static struct config_mismatch found;

static bool differ(const char *a, const char *b)
{
	char ours[CONFIG_COMMON_BYTES], theirs[CONFIG_COMMON_BYTES];

	config_common(a, ours);
	config_common(b, theirs);
	assert_int_equal(config_common_differs(theirs, ours, &found),
			 config_common_differs(ours, theirs, &(struct config_mismatch){}));
	return config_common_differs(ours, theirs, &found);
}

static void a_nics_network_and_guards_count(void **)
{
	assert_true(differ(NIC "\n", NIC " vlan=7\n"));
	assert_string_equal(found.what, "nic 52:54:00:00:00:01");
	assert_string_equal(found.ours, "bridge=br0");
	assert_string_equal(found.theirs, "bridge=br0 vlan=7");
	assert_false(found.may_be_passing);
	assert_true(differ(NIC, NIC " filter=clean-traffic"));
	assert_true(differ(NIC, NIC " isolated=on"));
	assert_true(differ(NIC, NIC " link=down"));
	assert_true(differ(NIC, "mac = 52:54:00:00:00:01\nnic\ntap = t0\nbridge = br1\n"));
	assert_false(differ(NIC, "mac = 52:54:00:00:00:01\nnic\ntap = t1\nbridge = br0\n"));
	assert_false(differ(NIC, NIC " gateway=192.0.2.1"));
}

static void a_device_on_its_way_does_not(void **)
{
	assert_false(differ(NIC "\n", NIC "\nnic = t1 bridge=br1 mac=52:54:00:00:00:02\n"));
	assert_false(differ(DISK "\n", "disk = /srv/b.img format=raw shared\n" DISK "\n"));
}

static void data_and_exposure_count(void **)
{
	assert_true(differ(DISK, DISK " revert=clean"));
	assert_true(differ(DISK " shared", DISK));
	assert_true(differ("durable = both\n", "durable = memory\n"));
	assert_true(differ("append\n", "append = root=/dev/vdb\n"));
	assert_true(differ("display = vnc:[::]:1\n", "display = vnc:[::]:1 password_file=/p\n"));
	assert_true(differ("takeover = clients\n", "takeover = cluster\n"));
	assert_true(found.may_be_passing);
}

static void a_nodes_own_affairs_and_unknown_keys_do_not(void **)
{
	assert_false(differ("state_dir = /a\ninterval = 25\n", "state_dir = /b\ninterval = 50\n"));
	assert_false(differ("durable = both\n", "\n"));
	assert_false(differ("alone = run\n", "alone_too = x\nnic = \ndisk = \nnic =  mac="));
}

int main()
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_nics_network_and_guards_count),
		cmocka_unit_test(a_device_on_its_way_does_not),
		cmocka_unit_test(data_and_exposure_count),
		cmocka_unit_test(a_nodes_own_affairs_and_unknown_keys_do_not),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
