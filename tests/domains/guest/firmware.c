/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firmware.c - asks the firmware about the disks and SMBIOS, and draws UEFI's picture. */
#include "guest.h"

/* A disk's second sector has its name. */
static void say_disk(const char *label, uint64_t sectors)
{
	if (memcmp(label, "disk", 4) == 0)
		say("%s=%8 sectors\n", label, (unsigned int)sectors);
}

void bios_main(void)
{
	const struct bios_disk *disk = (void *)0x7000;

	say("firmware=BIOS\n");
	for (unsigned int i = 0; i < 2; i++)
		say_disk(disk[i].label, disk[i].sectors);
	for (const uint8_t *at = (void *)0xf0000; at < (uint8_t *)0x100000; at += 16)
		if (memcmp(at, "_SM_", 4) == 0 || memcmp(at, "_SM3_", 5) == 0)
			report_smbios(at);
	serve();
}

/* ---- UEFI.  Its tables are arrays of words here; the specification gives the members' order. ---- */

enum { SYSTEM_RUNTIME = 11, SYSTEM_BOOT, SYSTEM_TABLES, SYSTEM_TABLE };
enum { GET_MEMORY_MAP = 7, HANDLE_PROTOCOL = 19, LOCATE_HANDLE = 22, EXIT_BOOT_SERVICES = 29 };
enum { GET_VARIABLE = 9 };
enum { BLOCK_MEDIA = 1, BLOCK_READ = 3 };
enum { GRAPHICS_BLT = 2, GRAPHICS_MODE };

struct guid {
	uint32_t a;
	uint16_t b, c;
	uint8_t d[8];
};

static const struct guid
	block_io = { 0x964e5b21, 0x6459, 0x11d2, { 0x8e, 0x39, 0, 0xa0, 0xc9, 0x69, 0x72, 0x3b } },
	graphics = { 0x9042a9de,
		     0x23dc,
		     0x4a38,
		     { 0x96, 0xfb, 0x7a, 0xde, 0xd0, 0x80, 0x51, 0x6a } },
	global = { 0x8be4df61, 0x93ca, 0x11d2, { 0xaa, 0x0d, 0, 0xe0, 0x98, 0x03, 0x2b, 0x8c } };

#define SMBIOS_2 0xeb9d2d31 /* the first words of their GUIDs */
#define SMBIOS_3 0xf2fd1544

typedef uintptr_t(__attribute__((ms_abi)) * uefi_function)(uintptr_t, ...);
#define CALL(table, member, first, ...) \
	((uefi_function)(table)[member])((uintptr_t)(first), __VA_ARGS__)

static void for_each(uintptr_t *boot, const struct guid *protocol, void (*use)(uintptr_t *))
{
	uintptr_t handle[32], bytes = sizeof(handle), *interface;

	if (CALL(boot, LOCATE_HANDLE, 2, protocol, NULL, &bytes, handle) != 0)
		return;
	for (size_t i = 0; i < bytes / sizeof(handle[0]); i++)
		if (CALL(boot, HANDLE_PROTOCOL, handle[i], protocol, &interface) == 0)
			use(interface);
}

static void read_disk(uintptr_t *disk)
{
	static char label[512] __attribute__((aligned(4096)));
	const uintptr_t media = disk[BLOCK_MEDIA], id = AT(uint32_t, media);

	if (CALL(disk, BLOCK_READ, disk, id, 1ul, sizeof(label), label) == 0)
		say_disk(label, AT(uint64_t, media + 24) + 1);
}

static void draw(uintptr_t *screen)
{
	const uintptr_t info = AT(uintptr_t, screen[GRAPHICS_MODE] + 8);
	const uintptr_t width = AT(uint32_t, info + 4), height = AT(uint32_t, info + 8);
	const uint32_t blue = 0x0000ff, yellow = 0xffff00;

	CALL(screen, GRAPHICS_BLT, screen, &blue, 0ul, 0ul, 0ul, 0ul, 0ul, width, height, 0ul);
	CALL(screen, GRAPHICS_BLT, screen, &yellow, 0ul, 0ul, 0ul, 40ul, 30ul, 200ul, 100ul, 0ul);
}

void uefi_main(void *image, uintptr_t *system)
{
	static uint8_t map[16384];
	uintptr_t *boot = (void *)system[SYSTEM_BOOT], *runtime = (void *)system[SYSTEM_RUNTIME];
	uintptr_t *table = (void *)system[SYSTEM_TABLE], bytes = 1, key, unused;
	uint8_t secure = 0;

	CALL(runtime, GET_VARIABLE, u"SecureBoot", &global, NULL, &bytes, &secure);
	say("firmware=%s\n", secure ? "UEFI with Secure Boot" : "UEFI");
	for_each(boot, &block_io, read_disk);
	for_each(boot, &graphics, draw);
	for (uintptr_t i = 0; i < system[SYSTEM_TABLES]; i++, table += 3)
		if ((uint32_t)table[0] == SMBIOS_2 || (uint32_t)table[0] == SMBIOS_3)
			report_smbios((void *)table[2]);
	do {
		bytes = sizeof(map);
		CALL(boot, GET_MEMORY_MAP, &bytes, map, &key, &unused, &unused);
	} while (CALL(boot, EXIT_BOOT_SERVICES, image, key) != 0);
	serve();
}
