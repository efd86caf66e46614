/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report.c - what the guest sees: devices, ROMs, the CPU and SMBIOS. */
#include <cpuid.h>
#include <stdarg.h>

#include "guest.h"

#define CLASS_BRIDGE 0x0604
#define ROM_WINDOW 0xf8000000u

char report[16384];
size_t report_bytes;
static size_t booted_bytes;

static void put(char c)
{
	if (report_bytes < sizeof(report))
		report[report_bytes++] = c;
}

void say(const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	for (; *format != '\0'; format++) {
		if (*format != '%') {
			put(*format);
		} else if (*++format == 's') {
			for (const char *s = va_arg(ap, const char *); *s != '\0'; s++)
				put(*s);
		} else {
			unsigned int value = va_arg(ap, unsigned int);

			for (int digit = *format - '1'; digit >= 0; digit--)
				put("0123456789abcdef"[value >> 4 * digit & 15]);
		}
	}
	va_end(ap);
}

static uint32_t digest(uintptr_t from, size_t bytes)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < bytes; i += 8)
		sum = (sum ^ sum >> 29 ^ AT(uint64_t, from + i)) * 0x100000001b3;
	return (uint32_t)(sum ^ sum >> 32);
}

/* DSP0134, "Entry Point Structure", of version 2 or 3. */
void report_smbios(const uint8_t *entry_point)
{
	const bool is_3 = entry_point[3] == '3';
	const uint8_t *s = (void *)(uintptr_t)AT(uint32_t, entry_point + (is_3 ? 0x10 : 0x18));

	say("smbios version=%2.%2\n", entry_point[6 + is_3], entry_point[7 + is_3]);
	while (s[0] != 127) {
		const uint8_t *text = s + s[1];

		say("smbios type %2 handle %2%2=", s[0], s[3], s[2]);
		for (s += 4; s < text; s++)
			say("%2", *s);
		for (put(' '); s[0] != 0 || s[1] != 0; s++)
			put((char)(*s == 0 ? '|' : *s));
		put('\n');
		s += 2;
	}
}

static unsigned int class_of(unsigned int device)
{
	return pci_read(device, 8) >> 16;
}

static void say_key(const char *what, unsigned int device)
{
	say("%s %2:%2.%1 class %4=", what, device >> 8, device >> 3 & 31, device & 7,
	    class_of(device));
}

static uint32_t writable_bits(unsigned int device, unsigned int offset, uint32_t ones)
{
	uint32_t before = pci_read(device, offset), bits;

	pci_write(device, offset, ones);
	bits = pci_read(device, offset);
	pci_write(device, offset, before);
	return bits;
}

static void say_bars(unsigned int device)
{
	const uint32_t command = pci_read(device, 4) & 0xffff;

	say_key("bars", device);
	pci_write(device, 4, command & ~3u);
	for (unsigned int bar = 0; bar < (class_of(device) == CLASS_BRIDGE ? 2 : 6); bar++)
		say("%8 ", writable_bits(device, 0x10 + 4 * bar, ~0u));
	pci_write(device, 4, command);
	put('\n');
}

/* The ROM is mapped for a moment.  In QEMU it then covers whatever else is at that address. */
static void say_rom(unsigned int device, uint32_t window)
{
	const uint32_t bytes = -writable_bits(device, 0x30, ~0x7ffu);
	const uint32_t before = pci_read(device, 0x30), command = pci_read(device, 4) & 0xffff;

	if (bytes == 0)
		return;
	pci_write(device, 4, command | 2);
	pci_write(device, 0x30, window | 1);
	say_key("rom", device);
	say("%6 bytes, signature %4, digest %8\n", bytes, AT(uint16_t, window),
	    digest(window, bytes));
	pci_write(device, 0x30, before);
	pci_write(device, 4, command);
}

static void say_devices(void)
{
	uint32_t window[256] = { ROM_WINDOW };

	for (int next = pci_next(-1); next >= 0; next = pci_next(next)) {
		const unsigned int d = (unsigned int)next;

		say_key("device", d);
		say("%4:%4 revision %2", pci_read(d, 0), pci_read(d, 0) >> 16, pci_read(d, 8));
		if (class_of(d) == CLASS_BRIDGE) {
			put('\n');
			window[pci_read(d, 0x18) >> 8 & 255] = (pci_read(d, 0x20) & 0xfff0) << 16;
		} else {
			say(" subsystem %8\n", pci_read(d, 0x2c));
			say_rom(d, window[d >> 8]);
		}
	}
}

static void say_cpu(void)
{
	static const uint32_t leaves[] = { 0,	       1,	   6,	       7,
					   0xd,	       0x40000000, 0x80000000, 0x80000001,
					   0x80000002, 0x80000003, 0x80000007, 0x80000008 };

	for (size_t i = 0; i < sizeof(leaves) / sizeof(leaves[0]); i++) {
		unsigned int a, b, c, d;

		__cpuid_count(leaves[i], 0, a, b, c, d);
		say("cpu leaf %8=%8 %8 %8 %8\n", leaves[i], a, b, c, d);
	}
}

void report_booted(void)
{
	for (int next = pci_next(-1); next >= 0; next = pci_next(next))
		say_bars((unsigned int)next);
	booted_bytes = report_bytes;
}

void report_again(void)
{
	report_bytes = booted_bytes;
	say_devices();
	say_cpu();
	say("firmware rom=%8\n", digest(0xfffe0000, 0x20000));
}
