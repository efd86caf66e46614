/* SPDX-License-Identifier: GPL-2.0-or-later */
/* QEMU's list of RAM blocks, in the forms of QEMU 7.2 and of 10.0. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "qemu_ram_list.h"

#define HEADING "              Block Name    PSize              Offset       Used      Total\r\n"
#define NUMBERS "    4 KiB  0x0000000000000000 0x0000000000001000 0x0000000000001000"
#define OLD(name) "   " name NUMBERS "\r\n"
#define NEW(name, mode) "   " name NUMBERS " 0x00007f0000000000  " mode "\r\n"
#define MAIN HEADING OLD("ram0")

static char err[256];

static int check(const char *list, bool screen, bool flash)
{
	return qemu_ram_list_check(list, screen, flash, 0, err, sizeof(err));
}

static void roms_need_no_replication(void **state)
{
	(void)state;
	assert_int_equal(check(MAIN OLD("pc.bios") OLD("pc.rom") OLD("isa-bios"), false, false), 0);
	assert_int_equal(check(MAIN OLD("/rom@etc/acpi/rsdp") OLD(""), false, false), 0);
	assert_int_equal(check(MAIN NEW("system.flash0", "rw") NEW("x", "ro"), false, false), 0);
	assert_int_equal(check(HEADING OLD("/objects/ram0"), false, false), 0);
}

static void screen_and_flash_only_if_replicated(void **state)
{
	static const char both[] = MAIN OLD("0000:00:01.0/vga.vram") OLD("system.flash1");

	(void)state;
	assert_int_equal(check(both, true, true), 0);
	assert_int_equal(check(both, false, true), -ENXIO);
	assert_int_equal(check(both, true, false), -ENXIO);
	assert_int_equal(check(MAIN OLD("1/vga.vram") OLD("2/vga.vram"), true, false), -ENXIO);
	assert_non_null(strstr(err, "2/vga.vram"));
}

static void synic_is_named_with_the_next_step(void **state)
{
	(void)state;
	for (unsigned int carried = 1; carried <= 2; carried++)
		assert_int_equal(qemu_ram_list_check(MAIN OLD("synic-0-msg-page")
							     OLD("synic-0-event-page"),
						     false, false, carried, err, sizeof(err)),
				 carried == 2 ? 0 : -ENXIO);
	assert_int_equal(check(MAIN OLD("synic-0-msg-page"), true, true), -ENXIO);
	assert_non_null(strstr(err, "synic-0-msg-page: boot the guest without hv-synic"));
	assert_int_equal(check(MAIN NEW("synic-0-event-page", "rw"), true, true), -ENXIO);
}

static void other_text_is_no_list(void **state)
{
	(void)state;
	assert_int_equal(check("", false, false), -EBADMSG);
	assert_int_equal(check("unknown command: 'info ramblock'\r\n", false, false), -EBADMSG);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(roms_need_no_replication),
		cmocka_unit_test(screen_and_flash_only_if_replicated),
		cmocka_unit_test(synic_is_named_with_the_next_step),
		cmocka_unit_test(other_text_is_no_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
