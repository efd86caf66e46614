/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Empty CD drives, spare ports, and which devices may come and go. */
#include "../config_lines.h"

#include "vm_config_hotplug.h"

#define PORTS "spare_ports = 2\n"
#define PC PORTS "machine = pc\n"
#define ROOT_PORT "qemu_arg = -device pcie-root-port,id=pci.3,chassis=3,addr=0x2"

static void an_empty_drive(void **state)
{
	static const struct right_lines right[] = {
		{ "disk = none", "disk = none format=raw bus=sata readonly" },
		{ "disk = None bus=scsi unit=1",
		  "disk = none format=raw bus=scsi readonly unit=1" },
	};
	static const struct wrong_lines wrong[] = {
		{ "disk = none bus=virtio", 2,
		  "disk = none is an empty CD drive: it takes bus=sata, ide or scsi, and only "
		  "format=raw" },
	};
	struct vm_config *c = accepted("disk = none\ndisk = none\ndisk = /none readonly");

	(void)state;
	assert_true(vm_disk_empty(&c->disk[1]) && vm_disk_is_cd(&c->disk[1]));
	assert_false(vm_disk_empty(&c->disk[2]));
	assert_int_equal(c->stored, 0);
	vm_config_free(c);
	understood(right, ARRAY_LEN(right), "disk");
	refused(wrong, ARRAY_LEN(wrong));
}

static void a_disk_is_removable_if_nothing_else_moves(void **state)
{
	static const struct {
		const char *lines;
		bool removable;
	} rows[] = {
		{ PORTS "disk = /a at=f0:00.0", true },
		{ PORTS "disk = /a at=03:00.0", true },
		{ "disk = /a at=03:00.0", false },
		{ PORTS "disk = /a", false },
		{ PORTS "disk = /a at=00:18.0", false },
		{ PORTS "disk = /a at=f0:00.0 bus=scsi", false },
		{ PORTS "disk = /a at=f0:00.0\ndisk = /b at=f0:00.1", false },
		{ PC "disk = /a at=00:18.0", true },
		{ PC "disk = /a at=00:02.0", false }, /* the NIC would take its slot */
		{ PC "disk = /a at=00:02.0\nnic = t0 at=00:03.0", true },
		{ PC "disk = /a at=00:02.0\nnic = none\nqemu_arg = -device usb-tablet", true },
		{ PC "disk = /a at=00:02.0\nnic = none\nqemu_arg = -device pvpanic-pci", false },
		{ PC "disk = /a at=00:02.0\nnic = none\ndisk = /b bus=sata", false },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct vm_config *c = accepted(rows[i].lines);

		if (vm_disk_removable(c, &c->disk[0]) != rows[i].removable)
			fail_msg("wrong for:\n%s", rows[i].lines);
		vm_config_free(c);
	}
}

static void a_free_place_or_what_to_do(void **state)
{
	static const struct right_lines rows[] = {
		{ PORTS, "f0:00" },
		{ PORTS "disk = /a at=f0:00.0", "f1:00" },
		{ "spare_ports = 1\ndisk = /a at=f0:00.0\n" ROOT_PORT, "03:00" },
		{ "spare_ports = 1\ndisk = /a at=f0:00.0\n" ROOT_PORT ",hotplug=off",
		  "no free port" },
		{ "spare_ports = 1\ndisk = /a at=f0:00.0\n" ROOT_PORT
		  "\nqemu_arg = -device virtio-rng-pci,bus=pci.3",
		  "add spare_ports with 'remusctl edit web'" },
		{ ROOT_PORT, "add 'spare_ports = 4'" },
		{ PC "qemu_arg = -device virtio-rng-pci,bus=pci.0,addr=0x18.0x0", "00:19" },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct vm_config *c = accepted(rows[i].line);
		struct vm_place at;
		char got[256];

		if (vm_config_free_place(c, &at, got, sizeof(got)) == 0)
			snprintf(got, sizeof(got), "%02x:%02x", at.bus, at.slot);
		if (strstr(got, rows[i].want) == NULL)
			fail_msg("'%s' for:\n%s", got, rows[i].line);
		vm_config_free(c);
	}
}

static void only_removable_devices_and_cds_may_differ(void **state)
{
	static const struct {
		const char *lines;
		bool live;
	} rows[] = {
		{ PORTS "nic = t0\ndisk = /a\ndisk = /cd readonly", true },
		{ PORTS "nic = t0\nnic = t1 at=f0:00.0\ndisk = /a\ndisk = none", true },
		{ PORTS
		  "nic = t0\ndisk = /r readonly bus=virtio at=f0:00.0\ndisk = /a\ndisk = none",
		  true },
		{ PORTS "nic = t1 at=f0:00.0\nnic = t0\ndisk = /a\ndisk = none",
		  false }, /* t0's MAC */
		{ PORTS "nic = t0 vlan=2 bridge=b\ndisk = /a\ndisk = none", false },
		{ PORTS "nic = t0\ndisk = /b\ndisk = none", false },
		{ PORTS "nic = t0\ndisk = /a\ndisk = none unit=2", false },
		{ PORTS "nic = t0\ndisk = /a", false },
	};
	struct vm_config *runs = accepted(PORTS "nic = t0\ndisk = /a\ndisk = none");

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct vm_config *c = accepted(rows[i].lines);

		if (vm_config_same_fixed(runs, c) != rows[i].live ||
		    vm_config_same_fixed(c, runs) != rows[i].live)
			fail_msg("wrong for:\n%s", rows[i].lines);
		vm_config_free(c);
	}
	vm_config_free(runs);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_empty_drive),
		cmocka_unit_test(a_disk_is_removable_if_nothing_else_moves),
		cmocka_unit_test(a_free_place_or_what_to_do),
		cmocka_unit_test(only_removable_devices_and_cds_may_differ),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
