/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ranges_guest.c - a multiboot guest whose every disk command takes QEMU many steps.  It counts those
 * that succeed, from the moment that the byte at GO names one: Trim, Unmap or Write same.
 */
#include <stdint.h>

__asm__(".text; .long 0x1badb002, 0, -0x1badb002; .globl _start; _start: mov $0x1ff000, %esp; call run");

/* NOLINTBEGIN(performance-no-int-to-ptr) */
#define AT(bits, address) ((volatile uint##bits##_t *)(address))
#define OUT(bits, port, value) \
	__asm__ volatile("out %0, %1" ::"a"((uint##bits##_t)(value)), "d"((uint16_t)(port)))
#define IN(port, value) __asm__ volatile("in %1, %0" : "=a"(value) : "d"((uint16_t)(port)))

#define RANGES 64
#define SECTORS 4096 /* of a WRITE SAME, which QEMU writes 1024 at a time */

enum {
	COUNT = 0x1000,
	RING = 0x200000,
	REQUEST = 0x210000,
	DATA = 0x211000,
	REPLY = 0x212000,
	GO = 0x300000
};
enum { CDB = REQUEST + 19 };
enum { IDE_FEATURE = 0x1f1, IDE_SECTORS, IDE_DRIVE = 0x1f6, IDE_COMMAND };

void run(void);

/* It also lets the PCI function be a bus master. */
static uint32_t ports_of(uint32_t function, uint32_t bar)
{
	uint32_t ports;

	OUT(32, 0xcf8, 0x80000004 | function << 8);
	OUT(16, 0xcfc, 7);
	OUT(32, 0xcf8, (0x80000010 + 4 * bar) | function << 8);
	IN(0xcfc, ports);
	return ports & ~3u;
}

/* Over the legacy interface of virtio-scsi at 00:05.0.  `length` is the field of the CDB. */
static void repeat_scsi(uint8_t opcode, uint16_t length, uint32_t bytes)
{
	const uint32_t chain[] = { REQUEST, 0,	     51,    0x10001, DATA, 0,
				   bytes,   0x20001, REPLY, 0,	     108,  2 };
	uint32_t io = ports_of(5 << 3, 0), available, used;
	uint16_t descriptors;

	OUT(8, io + 18, 0); /* reset */
	OUT(8, io + 18, 3);
	OUT(32, io + 4, 0);  /* no features */
	OUT(16, io + 14, 2); /* the request queue */
	IN(io + 12, descriptors);
	available = RING + 16 * descriptors;
	used = available + 0x1000;
	OUT(32, io + 8, RING >> 12);
	OUT(8, io + 18, 7);
	for (int i = 0; i < 12; i++)
		AT(32, RING)[i] = chain[i];
	*AT(8, REQUEST) = 1;
	*AT(8, CDB) = opcode;
	*AT(16, CDB + 7) = __builtin_bswap16(length);
	for (uint16_t n = 1;; n++) {
		AT(16, available)[1] = n;
		OUT(16, io + 16, 2);
		while (AT(16, used)[1] != n)
			continue;
		*AT(32, COUNT) += AT(16, REPLY)[5] == 0;
	}
}

static void unmap(void)
{
	uint16_t bytes = 8 + 16 * RANGES;

	*AT(32, DATA) = __builtin_bswap32((bytes - 2) << 16 | (bytes - 8));
	for (int i = 0; i < RANGES; i++) {
		AT(32, DATA)[3 + 4 * i] = __builtin_bswap32(16 * i);
		AT(32, DATA)[4 + 4 * i] = __builtin_bswap32(8);
	}
	repeat_scsi(0x42, bytes, bytes);
}

static void write_same(void)
{
	*AT(8, DATA) = 1; /* zeroes would be one request */
	repeat_scsi(0x41, SECTORS, 512);
}

/* Rarely, for each look takes QEMU's big lock. */
static uint8_t await_ide(void)
{
	for (;;) {
		uint8_t status;

		for (volatile int i = 0; i < 9999; i++)
			continue;
		IN(IDE_COMMAND, status);
		if ((status & 0x88) == 0)
			return status;
	}
}

static void trim(void)
{
	uint32_t dma = ports_of(1 << 3 | 1, 4);

	for (uint64_t i = 0; i < RANGES; i++)
		AT(64, DATA)[i] = UINT64_C(8) << 48 | 16 * i;
	AT(32, RING)[0] = DATA;
	AT(32, RING)[1] = 0x80000200;
	for (;;) {
		OUT(8, dma, 0);
		OUT(32, dma + 4, RING);
		OUT(8, IDE_DRIVE, 0xe0);
		OUT(8, IDE_FEATURE, 1);
		OUT(8, IDE_SECTORS, 0);
		OUT(8, IDE_SECTORS, 1);
		OUT(8, IDE_COMMAND, 6); /* DATA SET MANAGEMENT */
		OUT(8, dma, 1);
		*AT(32, COUNT) += (await_ide() & 1) == 0;
	}
}

void run(void)
{
	uint8_t command;

	*AT(32, COUNT) = 0;
	while ((command = *AT(8, GO)) == 0)
		continue;
	*AT(8, GO) = command; /* a write from outside is in no checkpoint */
	if (command == 'T')
		trim();
	else if (command == 'U')
		unmap();
	else
		write_same();
}
/* NOLINTEND(performance-no-int-to-ptr) */
