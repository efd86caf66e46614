/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys that describe the guest's other devices: network cards, console, display,
 * firmware, processors. */
#include "../config_lines.h"

#define KEYS "nic console display firmware cpus sockets cores threads machine interval onboard " \
	"guest_agent"

static const struct right_lines good[] = {
	{ "nic = web0", "nic = web0 mac=52:54:00:d9:bc:91 model=virtio" },
	{ "NIC = web0 Bridge=br0 vlan=12 Model=E1000E mac=52:54:00:AB:CD:EF at=01:00.0",
	  "nic = web0 bridge=br0 mac=52:54:00:ab:cd:ef model=e1000e vlan=12 at=01:00.0" },
	{ "nic = none", "nic = none" },
	{ "nic = none bridge=br0", "nic = none bridge=br0 mac=52:54:00:d9:bc:91 model=virtio" },
	{ "console = on", "console = on" },
	{ "console = /var/log/web", "console = /var/log/web" },
	{ "console = \"/var/log/my web\" # a comment", "console = /var/log/my web" },
	{ "display = vnc:127.0.0.1:1", "display = vnc:127.0.0.1:1" },
	{ "display = VNC:[::1]:20 at=00:01", "display = vnc:[::1]:20 at=00:01.0" },
	{ "display = none", "display = none" },
	{ "guest_agent = ON", "guest_agent = on" },
	{ "guest_agent = on AT=03:00", "guest_agent = on at=03:00.0" },
	{ "guest_agent = off", "guest_agent = off" },
	{ "firmware = UEFI", "firmware = uefi" },
	{ "firmware = /usr/share/OVMF/OVMF_CODE.fd",
	  "firmware = /usr/share/OVMF/OVMF_CODE.fd" },
	{ "cpus = 8\nsockets = 2\ncores = 2\nthreads = 2",
	  "cpus = 8\nsockets = 2\ncores = 2\nthreads = 2" },
	{ "cpus = 6\nsockets = 2", "cpus = 6\nsockets = 2" },
	{ "machine = PC", "machine = pc" },
	{ "onboard = None", "onboard = none" },
	{ "onboard = hpet SATA", "onboard = sata hpet" },
	{ "onboard = all", "" },
	{ "interval = AUTO", "interval = auto" },
	{ "interval = 50", "interval = 50ms" },
	{ "machine = pc-i440fx-7.2", "machine = pc-i440fx-7.2" },
};

static void devices_as_people_write_them(void **state)
{
	(void)state;
	understood(good, ARRAY_LEN(good), KEYS);
}

/* The older keys are the first card, with the address that it always had. */
static void tap_is_the_first_card(void **state)
{
	struct vm_config *c = accepted("nic = b0 bridge=br1 vlan=7\ntap = a0\nbridge = br0");
	char first[18];

	(void)state;
	assert_int_equal(c->nics, 2);
	assert_string_equal(c->nic[0].tap, "a0");
	assert_string_equal(c->nic[0].bridge, "br0");
	assert_string_equal(c->nic[1].tap, "b0");
	assert_int_equal(c->nic[1].vlan, 7);
	assert_string_not_equal(c->nic[0].mac, c->nic[1].mac);
	strcpy(first, c->nic[0].mac);
	vm_config_free(c);
	c = accepted("nic = b0");
	assert_string_equal(c->nic[0].mac, first);
	vm_config_free(c);
}

static const struct wrong_lines wrong[] = {
	{ "guest_agent = yes", 2, "guest_agent must be on or off, not 'yes'" },
	{ "guest_agent = off at=00:05", 2, "guest_agent: unexpected 'at=00:05': write off, on, or "
	  "on at=BUS:SLOT.FN" },
	{ "guest_agent = on at=00:05\ndisk = /a at=00:05.0", 2,
	  "guest_agent: at=00:05.0 is already used by disk in line 3" },
	{ "onboard = sata none", 2,
	  "onboard must be all, none, or a list such as 'sata smbus ps2 hpet vmport', not 'none'" },
	{ "nic = web0 mode=virtio", 2, "nic: unknown option 'mode=virtio': did you mean model=?" },
	{ "nic = web0 speed=1G", 2,
	  "nic: unknown option 'speed=1G': the options are bridge=..., vlan=N, mac=..., "
	  "model=virtio|e1000e|e1000|rtl8139, at=BUS:SLOT.FN, gateway=ADDRESS, offload=on, "
	  "without=..., rom=on, isolated=on, link=down, filter=NAME, in_rate=..., out_rate=..., "
	  "queues=N" },
	{ "nic = a queues=4", 2, "nic: queues needs offload=on: add it" },
	{ "nic = a queues=4k", 2, "nic: queues must be 1 to 64 for all NICs together, not '4k'" },
	{ "nic = a offload=on queues=60\nnic = b offload=on queues=5", 3,
	  "nic: queues must be 1 to 64 for all NICs together, not '5'" },
	{ "nic = a out_rate=0", 2,
	  "nic: out_rate must be bytes per second, such as 10M, or with a burst 10M/1G, not '0'" },
	{ "nic = bridge=br0", 2,
	  "nic must begin with the name of the TAP interface (at most 15 bytes), as in web0 "
	  "bridge=br0, not 'bridge=br0'" },
	{ "nic = web0 model=ne2k", 2,
	  "nic: model must be one of virtio|e1000e|e1000|rtl8139, not 'ne2k'" },
	{ "nic = web0 vlan=4095 bridge=br0", 2,
	  "nic: vlan must be a number from 1 to 4094, not '4095'" },
	{ "nic = web0 vlan=3", 2, "nic: vlan=3 applies to a bridge port: name the bridge too" },
	{ "nic = a0 mac=01:00:00:00:00:01", 2, "nic: mac '01:00:00:00:00:01' is not a unicast "
	  "Ethernet address such as 52:54:00:12:34:56" },
	{ "nic = a0 bridge=b bridge=c", 2, "nic: bridge is given twice" },
	{ "nic = a0\nnic = a0", 3, "nic: 'a0' is already used in line 2" },
	{ "nic = a0 mac=52:54:00:00:00:01\nnic = a1 mac=52:54:00:00:00:01", 3,
	  "nic: mac=52:54:00:00:00:01 is already used in line 2" },
	{ "nic = none\nnic = a0", 3,
	  "nic = none conflicts with the NIC in line 3: remove one of them" },
	{ "mac = 52:54:00:00:00:01\nnic = a0", 2,
	  "mac is only for tap: add mac=52:54:00:00:00:01 to the NIC in line 3" },
	{ "display = vnc", 2,
	  "display must be vnc:ADDRESS:N, as in vnc:127.0.0.1:1 for port 5901, or none, not "
	  "'vnc'" },
	{ "display = vnc:localhost:1", 2,
	  "display must be vnc:ADDRESS:N, as in vnc:127.0.0.1:1 for port 5901, or none, not "
	  "'vnc:localhost:1'" },
	{ "display = vnc:127.0.0.1:1,password=on", 2,
	  "display must be vnc:ADDRESS:N, as in vnc:127.0.0.1:1 for port 5901, or none, not "
	  "'vnc:127.0.0.1:1,password=on'" },
	{ "display = vnc:127.0.0.1:1 spice", 2,
	  "display: unknown option 'spice': the options are at=BUS:SLOT.FN, model=vga|virtio and "
	  "password_file=PATH" },
	{ "console = tty", 2,
	  "console must be on, none, or the absolute path of a log file, not 'tty'" },
	{ "firmware = uefi-secure", 2, "firmware = uefi-secure needs variables with its keys: add "
	  "disk = PATH bus=flash, with a copy of OVMF_VARS_4M.ms.fd" },
	{ "firmware = uefi-secure\nmachine = pc\ndisk = /v bus=flash", 2,
	  "firmware = uefi-secure needs a q35 machine type, not pc: change machine, or write "
	  "firmware = uefi" },
	{ "disk = /a bus=tpm\ndisk = /b bus=tpm", 3, "disk: a VM has one TPM, and line 2 has it" },
	{ "disk = /a bus=tpm format=qcow2", 2,
	  "disk: bus=tpm needs a writable raw image without a serial number" },
	{ "firmware = ovmf", 2,
	  "firmware must be one of bios|uefi|uefi-secure, or the absolute path of UEFI "
	  "firmware, not 'ovmf'" },
	{ "firmware = uefi\nqemu_arg = -bios /b", 2,
	  "firmware = uefi conflicts with -bios in qemu_arg: remove one of them" },
	{ "cpus = 6\nsockets = 4", 2, "cpus = 6, but sockets, cores and threads make 4: correct "
	  "one of them" },
	{ "cpus = 8\nsockets = 2\ncores = 2\nthreads = 1", 2, "cpus = 8, but sockets, cores and "
	  "threads make 4: correct one of them" },
	{ "display = vnc:127.0.0.1:1 at=00:05\ndisk = /a at=00:05.0", 2,
	  "display: at=00:05.0 is already used by disk in line 3" },
};

static void refuses_each_mistake_by_its_line(void **state)
{
	(void)state;
	refused(wrong, ARRAY_LEN(wrong));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(devices_as_people_write_them),
		cmocka_unit_test(tap_is_the_first_card),
		cmocka_unit_test(refuses_each_mistake_by_its_line),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
