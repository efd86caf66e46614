/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The device list of a checkpoint, and the commands that plug a device. */
#include "../config_lines.h"

#include "page.h"
#include "qemu_plug.h"
#include "qemu_stream.h"

#define FIXED "spare_ports = 3\nnic = t0\ndisk = /a\n"
#define NIC "nic = t1 mac=52:54:00:00:00:01 at=f0:00.0\n"
#define DISK "disk = /b,c readonly bus=virtio serial=007 at=f1:00.0\n"
#define CD "disk = /cd readonly\n"
#define STATE_BYTES (6 * REMUS_PAGE_SIZE)

static struct qemu_devices list_of(const char *lines)
{
	struct vm_config *c = accepted(lines);
	struct qemu_devices list;

	qemu_devices_of(c, &list);
	vm_config_free(c);
	return list;
}

static size_t state_with(uint8_t state[STATE_BYTES], size_t bytes, const struct qemu_devices *list)
{
	const struct qemu_tail tail = { .machine = "pc-q35-7.2", .emulator = "7.2.22" };
	const struct qemu_cpu cpu = { .n = QEMU_CPU_WORDS_MAX };

	memset(state, 'x', bytes);
	bytes = qemu_cpu_put(state, qemu_devices_put(state, bytes, list), &cpu);
	return bytes + qemu_tail_put(state + bytes, &tail);
}

static void a_guest_without_such_devices_sends_no_list(void **state)
{
	struct qemu_devices list = list_of("nic = t0 at=01:00.0\ndisk = /a at=02:00.0\n" CD);

	(void)state;
	assert_int_equal(qemu_devices_put(NULL, 100, &list), 100);
}

static void a_list_is_read_back_from_any_state(void **state)
{
	struct qemu_devices list = list_of(FIXED NIC DISK "disk = none"), got;
	uint8_t bytes[STATE_BYTES];

	(void)state;
	for (size_t n = REMUS_PAGE_SIZE - 40; n <= REMUS_PAGE_SIZE + 1; n++) {
		qemu_devices_get(bytes, state_with(bytes, n, &list), &got);
		assert_true(qemu_devices_equal(&got, &list));
		assert_int_equal(got.n, 2);
	}
}

static void damaged_lists_are_harmless(void **state)
{
	struct qemu_devices list = list_of(FIXED NIC DISK "disk = none"), got;
	struct vm_config *c = accepted(FIXED NIC CD), view;
	unsigned int seed = 36;
	uint8_t bytes[STATE_BYTES];
	char why[256];

	(void)state;
	for (int round = 0; round < 2000; round++) {
		size_t n = state_with(bytes, 8, &list), cut = round % 8 == 0 ? 1 + round : 0;

		bytes[REMUS_PAGE_SIZE - 1 - rand_r(&seed) % 24] = (uint8_t)rand_r(&seed);
		qemu_devices_get(bytes + cut, n - cut, &got);
		assert_true(got.n <= QEMU_DEVICES_MAX);
		qemu_devices_view(&got, c, &view);
		assert_true(view.nics >= 1 && view.disks == 2);
		(void)qemu_devices_unknown(&got, c, why, sizeof(why));
	}
	vm_config_free(c);
}

static void a_backup_builds_what_the_list_has(void **state)
{
	struct qemu_devices list = list_of(FIXED DISK "disk = none");
	struct vm_config *c = accepted(FIXED NIC CD DISK), view;
	char why[256];

	(void)state;
	assert_false(qemu_devices_unknown(&list, c, why, sizeof(why)));
	qemu_devices_view(&list, c, &view);
	assert_int_equal(view.nics, 1);
	assert_int_equal(view.disks, 3);
	assert_true(vm_disk_empty(&view.disk[1]));
	vm_config_free(c);
}

static void a_backup_names_what_it_cannot_build(void **state)
{
	static const struct right_lines rows[] = {
		{ FIXED CD, "at=f0:00.0 is missing or different" },
		{ FIXED CD "nic = t1 mac=52:54:00:00:00:02 at=f0:00.0", "at=f0:00.0" },
		{ FIXED NIC "disk = none", "has a CD" },
	};
	struct qemu_devices list = list_of(FIXED NIC CD);
	char why[256];

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct vm_config *c = accepted(rows[i].line);

		assert_true(qemu_devices_unknown(&list, c, why, sizeof(why)));
		assert_non_null(strstr(why, rows[i].want));
		vm_config_free(c);
	}
}

static void assert_step(const struct qemu_plug *p, unsigned int i, const char *name,
			const char *want)
{
	char *got = json_dumps(json_object_get(p->step[i].args, name), JSON_ENCODE_ANY);

	assert_non_null(got);
	assert_string_equal(got, want);
	free(got);
}

static void properties_have_their_types(void **state)
{
	struct vm_config *c = accepted(FIXED DISK);
	struct qemu_start s = { .cfg = c, .have_net = true };
	struct qemu_plug p = { 0 };

	(void)state;
	qemu_plug_add(&p, &s, (struct driver_device){ false, 1 }, 20);
	assert_int_equal(p.n, 4);
	assert_step(&p, 1, "read-only", "true");
	assert_step(&p, 2, "driver", "\"virtio-blk-pci\"");
	assert_step(&p, 2, "serial", "\"007\"");
	assert_step(&p, 2, "addr", "\"0x0.0x0\"");
	assert_step(&p, 2, "bootindex", "20");
	assert_step(&p, 2, "heads", "16");
	qemu_plug_free(&p);
	vm_config_free(c);

	s.cfg = c = accepted(FIXED "run_dir = /run/a,b\ndisk = /d at=f0:00.0");
	qemu_plug_add(&p, &s, (struct driver_device){ false, 1 }, 20);
	assert_step(&p, 0, "server", "{\"type\": \"unix\", \"path\": \"/run/a,b/web.nbd\"}");
	qemu_plug_free(&p);
	vm_config_free(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_guest_without_such_devices_sends_no_list),
		cmocka_unit_test(a_list_is_read_back_from_any_state),
		cmocka_unit_test(damaged_lists_are_harmless),
		cmocka_unit_test(a_backup_builds_what_the_list_has),
		cmocka_unit_test(a_backup_names_what_it_cannot_build),
		cmocka_unit_test(properties_have_their_types),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
