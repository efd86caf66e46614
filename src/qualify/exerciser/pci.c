/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pci.c - gives each PCI function its addresses and its driver.  A function without one fails. */
#include "bare.h"

enum {
	COMMAND = 4,
	HEADER = 0xc,
	BARS = 0x10,
	BUSES = 0x18,
	IO_WINDOW = 0x1c,
	WINDOW = 0x20,
	PREFETCH_WINDOW = 0x24,
	CAPABILITIES = 0x34,
	LINE = 0x3c
};

static uint32_t next_memory, next_port, last_bus;

uint32_t pci_read(uint32_t device, uint32_t at)
{
	OUT(32, 0xcf8, 0x80000000 | device << 8 | at);
	return IN(32, 0xcfc);
}

void pci_write(uint32_t device, uint32_t at, uint32_t value)
{
	OUT(32, 0xcf8, 0x80000000 | device << 8 | at);
	OUT(32, 0xcfc, value);
}

uint32_t pci_bar(uint32_t device, uint32_t bar)
{
	return pci_read(device, BARS + 4 * bar) & ~15u;
}

uint32_t pci_capability(uint32_t device, uint32_t mask, uint32_t word)
{
	uint32_t at = pci_read(device, CAPABILITIES) & 0xff;

	while (at != 0 && (pci_read(device, at) & mask) != word)
		at = pci_read(device, at) >> 8 & 0xff;
	return at;
}

/* The devices behind a bridge try its windows. */
static void drive_config(uint32_t device)
{
	uint8_t line = (uint8_t)random_below(256);

	OUT(32, 0xcf8, 0x80000000 | device << 8 | LINE);
	OUT(8, 0xcfc, line);
	rest(20);
	CHECK((uint8_t)pci_read(device, LINE) == line);
}

static void lacks_a_driver(uint32_t device)
{
	task_command(pci_read(device, 0));
	CHECK(false);
}

static const struct model {
	uint16_t vendor, id, other_id;
	const char *name;
	driver_fn *driver, *prepare;
} models[] = {
	{ 0x1af4, 0x1000, 0x1041, "virtio-net-pci", drive_virtio_net, NULL },
	{ 0x1af4, 0x1001, 0x1042, "virtio-blk-pci", drive_virtio_blk, NULL },
	{ 0x1af4, 0x1002, 0x1045, "virtio-balloon-pci", drive_virtio_balloon, NULL },
	{ 0x1af4, 0x1003, 0x1043, "virtio-serial-pci", drive_virtio_serial, NULL },
	{ 0x1af4, 0x1004, 0x1048, "virtio-scsi-pci", drive_virtio_scsi, NULL },
	{ 0x1af4, 0x1005, 0x1044, "virtio-rng-pci", drive_virtio_rng, NULL },
	{ 0x1af4, 0x1050, 0, "virtio-vga", drive_virtio_gpu, NULL },
	{ 0x1af4, 0x1052, 0, "virtio-input", drive_virtio_input, NULL },
	{ 0x1234, 0x1111, 0, "VGA", drive_vga, NULL },
	{ 0x10ec, 0x8139, 0, "rtl8139", drive_rtl8139, NULL },
	{ 0x8086, 0x100e, 0, "e1000", drive_e1000, NULL },
	{ 0x8086, 0x10d3, 0, "e1000e", drive_e1000, NULL },
	{ 0x8086, 0x2922, 0, NULL, NULL, ahci_add_tasks },
	{ 0x8086, 0x7010, 0, NULL, NULL, ide_add_tasks },
	{ 0x8086, 0x7020, 0x2934, "UHCI", drive_uhci, NULL },
	{ 0x8086, 0x2935, 0x2936, "UHCI", drive_uhci, NULL },
	{ 0x8086, 0x293a, 0, "EHCI", drive_ehci, ehci_claim_ports },
	{ 0x1b36, 0x000d, 0, "qemu-xhci", drive_xhci, NULL },
	{ 0x8086, 0x25ab, 0, "i6300esb", drive_i6300esb, NULL },
	{ 0x1b36, 0x0011, 0, "pvpanic-pci", drive_pvpanic_pci, NULL },
	{ 0x8086, 0x2918, 0, "ICH9-LPC", drive_tco, NULL },
	{ 0x8086, 0x2930, 0, "ICH9-SMB", drive_smbus, NULL },
	{ 0x1b36, 0x0001, 0, "pci-bridge", drive_config, NULL },
	{ 0x1b36, 0x000c, 0, "pcie-root-port", drive_config, NULL },
	{ 0x1b36, 0x000e, 0, "pcie-pci-bridge", drive_config, NULL },
	{ 0x8086, 0x244e, 0, "i82801b11-bridge", drive_config, NULL },
	{ 0x8086, 0x1237, 0x29c0, "host bridge", drive_config, NULL },
	{ 0x8086, 0x7000, 0x7113, "PIIX", drive_config, NULL },
	{ 0, 0, 0, "unknown", lacks_a_driver, NULL },
};

static void add_task(uint32_t device)
{
	uint32_t vendor = pci_read(device, 0) & 0xffff, id = pci_read(device, 0) >> 16;
	const struct model *m = models;

	while (m->vendor != 0 && (m->vendor != vendor || (m->id != id && m->other_id != id)))
		m++;
	if (m->prepare != NULL)
		m->prepare(device);
	if (m->driver != NULL)
		task_add(m->name, m->driver, device);
}

static uint32_t align(uint32_t *next, uint32_t bytes)
{
	return *next = (*next + bytes - 1) & -bytes;
}

static void place_bars(uint32_t device, uint32_t bars)
{
	for (uint32_t at = BARS; at < BARS + 4 * bars; at += 4) {
		uint32_t mask, bytes, *next;

		pci_write(device, at, ~0u);
		mask = pci_read(device, at);
		if (mask == 0)
			continue;
		next = mask & 1 ? &next_port : &next_memory;
		bytes = -(mask & (mask & 1 ? ~15u : ~4095u));
		pci_write(device, at, align(next, bytes));
		*next += bytes;
		if ((mask & 7) == 4) /* it has 64 bits */
			at += 4;
	}
}

static void scan(uint32_t bus);

static void open_bridge(uint32_t device)
{
	uint32_t memory = align(&next_memory, 1 << 20), port = align(&next_port, 1 << 12);
	uint32_t buses = ++last_bus << 8 | device >> 8;

	pci_write(device, BUSES, 0xff0000 | buses);
	pci_write(device, PREFETCH_WINDOW, 0xfff0);
	pci_write(device, WINDOW, 0xfeb00000 | memory >> 16);
	pci_write(device, COMMAND, 6);
	scan(last_bus);
	pci_write(device, BUSES, last_bus << 16 | buses);
	pci_write(device, WINDOW, ((align(&next_memory, 1 << 20) - 1) & 0xfff00000) | memory >> 16);
	pci_write(device, IO_WINDOW, ((align(&next_port, 1 << 12) - 1) & 0xf000) | port >> 8);
}

static void scan(uint32_t bus)
{
	for (uint32_t device = bus << 8; device < (bus + 1) << 8; device++) {
		bool is_bridge = (pci_read(device, HEADER) >> 16 & 0x7f) == 1;

		if (pci_read(device, 0) == ~0u)
			continue;
		place_bars(device, is_bridge ? 2 : 6);
		if (is_bridge)
			open_bridge(device);
		pci_write(device, COMMAND, 7);
		add_task(device);
	}
}

void pci_add_tasks(void)
{
	next_memory = 0xc0000000;
	next_port = 0x6000;
	scan(0);
}
