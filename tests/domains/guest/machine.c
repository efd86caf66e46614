/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine.c - ports, PCI, the timer and the power button. */
#include "guest.h"

#define APIC 0xfee00000u
#define VECTOR 0x40
#define TICK_NS 50000000 /* QEMU's APIC timer counts nanoseconds */
#define POWER_BUTTON 0x100
#define SLEEP_ENABLE 0x2000

void on_timer(void);

static uint16_t acpi_port;

void *memcpy(void *to, const void *from, size_t bytes)
{
	void *at = to;

	__asm__ volatile("rep movsb" : "+D"(at), "+S"(from), "+c"(bytes) : : "memory");
	return to;
}

void *memset(void *to, int byte, size_t bytes)
{
	void *at = to;

	__asm__ volatile("rep stosb" : "+D"(at), "+c"(bytes) : "a"(byte) : "memory");
	return to;
}

int memcmp(const void *a, const void *b, size_t bytes)
{
	const uint8_t *x = a, *y = b;

	for (size_t i = 0; i < bytes; i++)
		if (x[i] != y[i])
			return x[i] - y[i];
	return 0;
}

/* NOLINTBEGIN(bugprone-branch-clone): it does not compare the instructions */
uint32_t port_in(uint16_t port, int bytes)
{
	uint32_t value = 0;

	if (bytes == 1)
		__asm__ volatile("inb %1, %b0" : "+a"(value) : "d"(port) : "memory");
	else if (bytes == 2)
		__asm__ volatile("inw %1, %w0" : "+a"(value) : "d"(port) : "memory");
	else
		__asm__ volatile("inl %1, %0" : "+a"(value) : "d"(port) : "memory");
	return value;
}

void port_out(uint16_t port, int bytes, uint32_t value)
{
	if (bytes == 1)
		__asm__ volatile("outb %b0, %1" : : "a"(value), "d"(port) : "memory");
	else if (bytes == 2)
		__asm__ volatile("outw %w0, %1" : : "a"(value), "d"(port) : "memory");
	else
		__asm__ volatile("outl %0, %1" : : "a"(value), "d"(port) : "memory");
}
/* NOLINTEND(bugprone-branch-clone) */

uint32_t pci_read(unsigned int device, unsigned int offset)
{
	port_out(0xcf8, 4, 0x80000000u | device << 8 | offset);
	return port_in(0xcfc, 4);
}

void pci_write(unsigned int device, unsigned int offset, uint32_t value)
{
	port_out(0xcf8, 4, 0x80000000u | device << 8 | offset);
	port_out(0xcfc, 4, value);
}

uint64_t pci_bar(unsigned int device, unsigned int bar)
{
	uint64_t low = pci_read(device, 0x10 + 4 * bar);

	if (low & 1)
		return low & ~3u;
	return (low & ~15u) | (low & 4 ? (uint64_t)pci_read(device, 0x14 + 4 * bar) << 32 : 0);
}

int pci_next(int device)
{
	while (++device < 32 << 8)
		if (pci_read((unsigned int)device, 0) != ~0u)
			return device;
	return -1;
}

static void start_timer(void)
{
	static uint64_t idt[VECTOR + 1][2];
	const uint64_t handler = (uintptr_t)on_timer;
	struct __attribute__((packed)) {
		uint16_t limit;
		void *base;
	} table = { sizeof(idt) - 1, idt };
	uint64_t cs;

	__asm__ volatile("cli; mov %%cs, %0" : "=r"(cs));
	idt[VECTOR][0] = (handler & 0xffff) | cs << 16 | 0x8eull << 40 | (handler >> 16) << 48;
	idt[VECTOR][1] = handler >> 32;
	/* The firmware's timer may have a last interrupt pending. */
	for (unsigned int i = 0x20; i < VECTOR; i++)
		memcpy(idt[i], idt[VECTOR], sizeof(idt[i]));
	__asm__ volatile("lidt %0" : : "m"(table) : "memory");
	port_out(0x21, 1, 0xff);
	port_out(0xa1, 1, 0xff);
	port_out(0x43, 1, 0x30); /* stops the PIT */
	AT(uint32_t, APIC + 0xf0) = 0x100 | 0x3f;
	AT(uint32_t, APIC + 0x3e0) = 0xb;
	AT(uint32_t, APIC + 0x320) = 0x20000 | VECTOR;
	AT(uint32_t, APIC + 0x380) = TICK_NS;
}

void machine_start(void)
{
	const bool is_q35 = pci_read(0, 0) == 0x29c08086;

	acpi_port = pci_read(is_q35 ? 0x1f << 3 : 1 << 3 | 3, 0x40) & 0xffc0;
	port_out(acpi_port + 2, 2, POWER_BUTTON);
	start_timer();
}

void machine_sleep(void)
{
	if (port_in(acpi_port, 2) & POWER_BUTTON)
		port_out(acpi_port + 4, 2, SLEEP_ENABLE);
	__asm__ volatile("sti; hlt; cli" ::: "memory");
}

void machine_reboot(void)
{
	memset((void *)0xb8000, 0, 4000); /* or a dead screen would still show the picture */
	port_out(0xcf9, 1, 6);
	for (;;)
		machine_sleep();
}
