/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * platform.c - the devices of the board, and the watchdogs.  Most get a value, and must still have it
 * some turns later.  A watchdog that fires shows as a boot.  qualify_guest.S has the timers.
 */
#include "bare.h"

#define HPET 0xfed00000
#define FLASH 0xfffef000 /* the last sector below this firmware */
#define TURNS 10

enum {
	UART = 0x3f8,
	CMOS = 0x70,
	I8042 = 0x60,
	PVPANIC = 0x505,
	IB700 = 0x443,
	FW_CFG = 0x510,
	PM = 0x600
};

static void drive_uart(uint32_t at)
{
	uint8_t first = (uint8_t)random_below(128);

	OUT(8, at + 2, 7);    /* empty FIFOs */
	OUT(8, at + 4, 0x10); /* the loopback */
	for (int i = 0; i < 8; i++) {
		OUT(8, at, first + i);
		AWAIT(IN(8, at + 5) & 0x20);
	}
	for (int i = 0; i < 8; i++) {
		AWAIT(IN(8, at + 5) & 1);
		CHECK(IN(8, at) == first + i);
	}
}

static void drive_cmos(uint32_t at)
{
	uint32_t value = random_below(255);

	for (uint32_t i = 0; i < 2; i++) {
		OUT(8, at, 0x70 + i);
		OUT(8, at + 1, value + i);
	}
	OUT(8, at, 0x70);
	rest(TURNS);
	CHECK(IN(8, at + 1) == value);
}

/* The next byte that is not of the key A. */
static uint8_t i8042_reply(uint32_t at)
{
	uint8_t byte;

	do {
		AWAIT(IN(8, at + 4) & 1);
		byte = IN(8, at);
	} while (byte == 0x1c || byte == 0xf0);
	return byte;
}

static void drive_i8042(uint32_t at)
{
	OUT(8, at + 4, 0x60); /* the mode; a reboot may have left half a command */
	OUT(8, at, 3);
	for (int i = 0; i < 4; i++)
		(void)IN(8, at);
	OUT(8, at, 0xee); /* the keyboard's echo */
	CHECK(i8042_reply(at) == 0xee);
	OUT(8, at + 4, 0xd4); /* the mouse's defaults */
	rest(1);
	OUT(8, at, 0xf6);
	CHECK(i8042_reply(at) == 0xfa);
}

static void drive_hpet(uint32_t at)
{
	uint32_t before = AT(32, at + 0xf0);

	AT(32, at + 0x10) = 1;
	AT(32, at + 0x148) = before;
	rest(TURNS);
	CHECK(AT(32, at + 0xf0) != before && AT(32, at + 0x148) == before);
}

/* Rarely, for each command changes the map of the memory. */
static void drive_flash(uint32_t at)
{
	uint8_t value = (uint8_t)random_below(255);
	uint32_t place = at + random_below(4096);
	const uint8_t erase_and_program[2][3] = { { 0x20, 0xd0, 0xff }, { 0x10, value, 0xff } };

	for (int k = 0; k < 2; k++) {
		for (int i = 0; i < 3; i++) {
			AT(8, place) = erase_and_program[k][i];
			rest(TURNS);
		}
		rest(10 * TURNS);
		CHECK(AT(8, place) == (k == 0 ? 0xff : value));
	}
}

static bool has_flash(void)
{
	bool answers;

	AT(8, FLASH) = 0x98;
	answers = AT(8, FLASH + 0x10) == 'Q';
	AT(8, FLASH) = 0xff;
	return answers;
}

static void drive_pvpanic(uint32_t at)
{
	OUT(8, at, 0);
	rest(TURNS);
	CHECK((IN(8, at) & 0x81) == 1);
}

void drive_pvpanic_pci(uint32_t device)
{
	AT(8, pci_bar(device, 0)) = 0;
	rest(TURNS);
	CHECK((AT(8, pci_bar(device, 0)) & 0x81) == 1);
}

/* A byte of the first EEPROM. */
void drive_smbus(uint32_t device)
{
	uint32_t at = pci_bar(device, 4), value = random_below(256);

	pci_write(device, 0x40, 1);
	for (uint32_t reads = 0; reads < 2; reads++) {
		OUT(8, at, 0xff);
		OUT(8, at + 4, 0xa0 | reads);
		OUT(8, at + 5, reads ? 0 : value);
		OUT(8, at + 2, 0x48);
		AWAIT(IN(8, at) & 2);
		rest(5 * TURNS);
	}
	CHECK(IN(8, at + 5) == value);
}

/* ---- watchdogs ---- */

/* It cannot be read, nor be found. */
static void drive_ib700(uint32_t at)
{
	OUT(8, at, 0);
	rest(TURNS);
	OUT(8, at - 2, 0);
}

void drive_i6300esb(uint32_t device)
{
	uint32_t reload = pci_bar(device, 0) + 12, enabled = 2 * random_below(2);

	OUT(32, 0xcf8, 0x80000068 | device << 8);
	OUT(8, 0xcfc, enabled);
	AT(16, reload) = 0x80;
	AT(16, reload) = 0x86;
	rest(TURNS);
	AT(16, reload) = 0x100;
	OUT(32, 0xcf8, 0x80000068 | device << 8);
	CHECK(IN(8, 0xcfc) == enabled);
}

void drive_tco(uint32_t device)
{
	uint32_t ticks = 512 + random_below(512);

	if (pci_read(device, 0x40) != (PM | 1)) {
		pci_write(device, 0x40, PM | 1);
		pci_write(device, 0x44, 0x80);
	}
	OUT(16, PM + 0x72, ticks);
	OUT(16, PM + 0x60, 1);
	rest(TURNS);
	CHECK(IN(16, PM + 0x72) == ticks);
}

/* ---- the files of fw_cfg ---- */

enum { FILE_READ = 2, FILE_SELECT = 8, FILE_WRITE = 16, DIRECTORY = 0x19 };

static void file_access(uint32_t control, void *data, uint32_t bytes)
{
	uint8_t access[16] = { 0 };

	put_big(access, control, 4);
	put_big(access + 4, bytes, 4);
	put_big(access + 12, address_of(data), 4);
	OUT(32, FW_CFG + 8, __builtin_bswap32(address_of(access)));
}

static void drive_vmcoreinfo(uint32_t file)
{
	uint32_t note[4] = { 0x10001, 64, random_below(~0u) }, found[4] = { 0 };

	file_access(file | FILE_WRITE, note, sizeof(note));
	rest(TURNS);
	file_access(file | FILE_READ, found, sizeof(found));
	CHECK(equal(note, found, sizeof(note)));
}

static uint32_t genid_file;

/* The firmware puts the ID in place, and QEMU writes it to that address again after each load. */
static void drive_vmgenid(uint32_t file)
{
	static uint64_t id[2], first[7];

	if (first[5] == 0) {
		file_access(genid_file | FILE_READ, first, sizeof(first));
		memcpy(id, first + 5, sizeof(id));
		file_access(file | FILE_WRITE, &(uint64_t){ address_of(id) }, 8);
	}
	rest(TURNS);
	CHECK(first[5] != 0 && equal(id, first + 5, sizeof(id)));
}

static void add_file_tasks(void)
{
	uint8_t entry[64] = { 0 };

	file_access(DIRECTORY << 16 | FILE_SELECT | FILE_READ, entry, 4);
	for (uint32_t n = get_big(entry, 4); n > 0; n--) {
		uint32_t file;

		file_access(FILE_READ, entry, sizeof(entry));
		file = get_big(entry + 4, 2) << 16 | FILE_SELECT;
		if (equal(entry + 8, "etc/vmcoreinfo", 15))
			task_add("vmcoreinfo", drive_vmcoreinfo, file);
		if (equal(entry + 8, "etc/vmgenid_guid", 17))
			genid_file = file;
		if (equal(entry + 8, "etc/vmgenid_addr", 17))
			task_add("vmgenid", drive_vmgenid, file);
	}
}

void platform_add_tasks(void)
{
	task_add("mc146818rtc", drive_cmos, CMOS);
	task_add("ib700", drive_ib700, IB700);
	if (IN(8, UART + 5) != 0xff)
		task_add("isa-serial", drive_uart, UART);
	if (IN(8, I8042 + 4) != 0xff)
		task_add("i8042", drive_i8042, I8042);
	if (IN(8, PVPANIC) != 0xff)
		task_add("pvpanic", drive_pvpanic, PVPANIC);
	if (AT(32, HPET) >> 16 == 0x8086)
		task_add("hpet", drive_hpet, HPET);
	if (has_flash())
		task_add("cfi.pflash01", drive_flash, FLASH);
	add_file_tasks();
}
