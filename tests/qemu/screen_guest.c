/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * screen_guest.c - a multiboot guest that counts.  While the byte at WANTED is 'L', it has a black screen
 * of 72 MiB in its virtio-vga at 00:05.0.  QEMU saves that buffer with the device's state.
 */
#include <stdint.h>

__asm__(".text; .long 0x1badb002, 0, -0x1badb002; .globl _start; _start: mov $0x1ff000, %esp; call run");

/* NOLINTBEGIN(performance-no-int-to-ptr) */
#define AT(bits, address) ((volatile uint##bits##_t *)(address))

enum {
	COUNT = 0x1000,
	RING = 0x200000,
	AVAILABLE = 0x201000,
	USED = 0x202000,
	REQUEST = 0x210000,
	REPLY = 0x211000,
	WANTED = 0x300000
};
/* In BAR 2; see "Virtio Over PCI Bus" in the virtio specification. */
enum {
	FEATURE_SELECT = 0x1008,
	FEATURE = 0x100c,
	STATUS = 0x1014,
	QUEUE_ENABLE = 0x101c,
	QUEUE_PARTS = 0x1020,
	NOTIFY = 0x3000
};
enum { RESOURCE_CREATE_2D = 0x101, RESOURCE_UNREF };

void run(void);

static void select_register(uint32_t offset)
{
	__asm__ volatile("out %0, %1" ::"a"(0x80002800 | offset), "d"((uint16_t)0xcf8));
}

/* Returns the address of BAR 2. */
static uint32_t start_device(void)
{
	const uint32_t chain[] = { REQUEST, 0, 40, 0x10001, REPLY, 0, 24, 2 };
	uint32_t bar;

	select_register(4); /* it may be a bus master */
	__asm__ volatile("out %0, %1" ::"a"((uint16_t)7), "d"((uint16_t)0xcfc));
	select_register(0x18);
	__asm__ volatile("in %1, %0" : "=a"(bar) : "d"((uint16_t)0xcfc));
	bar &= ~15u;
	*AT(8, bar + STATUS) = 3;
	*AT(32, bar + FEATURE_SELECT) = 1;
	*AT(32, bar + FEATURE) = 1; /* VIRTIO_F_VERSION_1 */
	*AT(8, bar + STATUS) = 11;
	for (int i = 0; i < 8; i++)
		AT(32, RING)[i] = chain[i];
	AT(32, bar + QUEUE_PARTS)[0] = RING;
	AT(32, bar + QUEUE_PARTS)[2] = AVAILABLE;
	AT(32, bar + QUEUE_PARTS)[4] = USED;
	*AT(16, bar + QUEUE_ENABLE) = 1;
	*AT(8, bar + STATUS) = 15;
	return bar;
}

void run(void)
{
	const uint32_t resource[] = { 1, 2 /* four bytes a pixel */, 6144, 3072 };
	uint32_t bar = start_device();

	for (int i = 0; i < 4; i++)
		AT(32, REQUEST + 24)[i] = resource[i];
	*AT(32, COUNT) = 0;
	for (uint16_t requests = 1;; requests++) {
		int creates = requests & 1;

		while ((*AT(8, WANTED) == 'L') != creates)
			++*AT(32, COUNT);
		*AT(8, WANTED) = creates ? 'L' : 0; /* a write from outside is in no checkpoint */
		*AT(32, REQUEST) = creates ? RESOURCE_CREATE_2D : RESOURCE_UNREF;
		AT(16, AVAILABLE)[1] = requests;
		*AT(16, bar + NOTIFY) = 0;
		while (AT(16, USED)[1] != requests)
			continue;
	}
}
/* NOLINTEND(performance-no-int-to-ptr) */
