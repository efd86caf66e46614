/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_devices.c - three devices of QEMU 7.2, 10.0 and 11.1 write to guest memory without logging it.
 *
 *   AHCI    keeps each port's command list and received FISes mapped while the port runs, and they
 *           are logged when it stops (map_page() in hw/ide/ahci.c).  Its registers have the places.
 *   flash   stores what the firmware programs (pflash_write() in hw/block/pflash_cfi01.c).  It is
 *           compared with a copy.
 *   VGA     clears its memory when a VBE mode is set (vbe_ioport_write_data() in hw/display/vga.c).
 *
 * The flash changes the map of the guest's memory with each command, and VGA with each VBE mode of
 * more than 16 colours.  After any change of that map all their pages count as written.  That also
 * covers a page of the flash that has got its old content back.
 *
 * vhost, VFIO or an IOMMU would need more, but qemu_args.c lets no guest have them.  A balloon
 * discards nothing (balloon_preload.c).
 */
#include <stdlib.h>
#include <string.h>

#include "log_qemu.h"
#include "rpc_preload.h"

/* Serial ATA AHCI 1.3.1, 3.3 */
#define PORTS 6
#define PORT_REGISTERS(port) (0x100u + 0x80u * (port))
#define PORT_COMMAND 0x18
#define AREAS 2
static const struct {
	uint32_t address_register, running_bit, bytes;
} areas[AREAS] = { { 0x00, 1u << 15, 1024 }, { 0x08, 1u << 14, 256 } };

#define CONTROLLERS_MAX 8
#define MEMOP_32 2

IMPORTED char address_space_memory[];
IMPORTED void memory_listener_register(void *listener, void *space);
IMPORTED void *object_get_root(void);
IMPORTED int object_child_foreach_recursive(void *object, int (*fn)(void *, void *), void *data);
IMPORTED void *object_dynamic_cast(void *object, const char *type);
IMPORTED void *object_resolve_path_component(void *object, const char *name);
IMPORTED uint32_t memory_region_dispatch_read(void *region, uint64_t offset, uint64_t *value,
					      unsigned int memop, uint64_t attributes);
IMPORTED void *gpa2hva(void **region, uint64_t address, uint64_t bytes, void **error);
IMPORTED void memory_region_unref(void *region);

static struct controller {
	void *registers;
	uint64_t address[PORTS][AREAS]; /* at the last call; 0: none was mapped */
} controller[CONTROLLERS_MAX];
static unsigned int controllers;
static uint8_t *flash_copy;
static bool map_changed;

/* ---- AHCI ---- */

static uint64_t read_register(const struct controller *c, unsigned int port, uint32_t offset)
{
	uint64_t value = 0;

	memory_region_dispatch_read(c->registers, PORT_REGISTERS(port) + offset, &value, MEMOP_32,
				    0);
	return (uint32_t)value;
}

static void mark_address(uint64_t address)
{
	void *region, *host = gpa2hva(&region, address, 1, NULL);

	if (host == NULL)
		return;
	log_qemu_mark(host);
	memory_region_unref(region);
}

static void mark_area(uint64_t address, uint32_t bytes)
{
	if (address == 0)
		return;
	mark_address(address);
	if (address % LOG_PAGE_BYTES + bytes > LOG_PAGE_BYTES)
		mark_address(address + bytes - 1);
}

/* A reset stops a port and logs nothing, so the areas of the last call count too. */
static void mark_port(struct controller *c, unsigned int port)
{
	uint64_t command = read_register(c, port, PORT_COMMAND);

	for (int i = 0; i < AREAS; i++) {
		uint64_t address = 0;

		if ((command & areas[i].running_bit) != 0)
			address = read_register(c, port, areas[i].address_register) |
				  read_register(c, port, areas[i].address_register + 4) << 32;
		mark_area(address, areas[i].bytes);
		if (c->address[port][i] != address)
			mark_area(c->address[port][i], areas[i].bytes);
		c->address[port][i] = address;
	}
}

static int on_object(void *object, __attribute__((unused)) void *data)
{
	if (object_dynamic_cast(object, "ich9-ahci") == NULL)
		return 0;
	if (controllers == CONTROLLERS_MAX)
		return -1;
	controller[controllers].registers = object_resolve_path_component(object, "ahci[0]");
	return controller[controllers++].registers == NULL ? -1 : 0;
}

/* ---- flash and VGA ---- */

static void on_map_change(__attribute__((unused)) void *listener)
{
	map_changed = true;
}

static void mark_flash(const struct log_block *b)
{
	for (uint64_t at = 0; at < b->pages * LOG_PAGE_BYTES; at += LOG_PAGE_BYTES) {
		if (!map_changed && memcmp(flash_copy + at, b->host + at, LOG_PAGE_BYTES) == 0)
			continue;
		memcpy(flash_copy + at, b->host + at, LOG_PAGE_BYTES);
		log_qemu_mark(b->host + at);
	}
}

void log_devices_mark(const struct log_block block[LOG_PARTS])
{
	for (unsigned int i = 0; i < controllers * PORTS; i++)
		mark_port(&controller[i / PORTS], i % PORTS);
	mark_flash(&block[LOG_FLASH]);
	for (uint64_t page = 0; map_changed && page < block[LOG_SCREEN].pages; page++)
		log_qemu_mark(block[LOG_SCREEN].host + page * LOG_PAGE_BYTES);
	map_changed = false;
}

const char *log_devices_begin(const struct log_block block[LOG_PARTS])
{
	/* A MemoryListener has some 25 words, of which `begin` is the first. */
	static struct {
		void (*begin)(void *listener);
		void *rest[127];
	} listener = { .begin = on_map_change };

	if (!address_space_memory || !memory_listener_register || !object_get_root ||
	    !object_child_foreach_recursive || !object_dynamic_cast ||
	    !object_resolve_path_component || !memory_region_dispatch_read || !gpa2hva ||
	    !memory_region_unref)
		return "this QEMU does not export the functions of its devices";
	if (object_child_foreach_recursive(object_get_root(), on_object, NULL) != 0)
		return "cannot read the registers of an AHCI controller";
	flash_copy = calloc(block[LOG_FLASH].pages + 1, LOG_PAGE_BYTES);
	if (flash_copy == NULL)
		return "out of memory";
	memory_listener_register(&listener, address_space_memory);
	return NULL;
}
