/* SPDX-License-Identifier: GPL-2.0-or-later */
/* bare.c - see bare.h. */
#include "bare.h"

uint32_t address_of(const volatile void *p)
{
	return (uint32_t)(uintptr_t)p;
}

void *pointer_to(uint32_t address)
{
	return (void *)(uintptr_t)address; /* NOLINT(performance-no-int-to-ptr): it is physical */
}

uint8_t in8(uint32_t port)
{
	uint8_t value;

	__asm__ volatile("in %1, %0" : "=a"(value) : "d"((uint16_t)port) : "memory");
	return value;
}

uint16_t in16(uint32_t port)
{
	uint16_t value;

	__asm__ volatile("in %1, %0" : "=a"(value) : "d"((uint16_t)port) : "memory");
	return value;
}

uint32_t in32(uint32_t port)
{
	uint32_t value;

	__asm__ volatile("in %1, %0" : "=a"(value) : "d"((uint16_t)port) : "memory");
	return value;
}

void *memset(void *to, int byte, size_t bytes)
{
	void *at = to;

	__asm__ volatile("rep stosb" : "+D"(at), "+c"(bytes) : "a"(byte) : "memory");
	return to;
}

void *memcpy(void *to, const void *from, size_t bytes)
{
	void *at = to;

	__asm__ volatile("rep movsb" : "+D"(at), "+S"(from), "+c"(bytes)::"memory");
	return to;
}

bool equal(const void *a, const void *b, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		if (((const uint8_t *)a)[i] != ((const uint8_t *)b)[i])
			return false;
	return true;
}

void put_big(uint8_t *to, uint32_t value, unsigned int bytes)
{
	for (; bytes > 0; value >>= 8)
		to[--bytes] = (uint8_t)value;
}

uint32_t get_big(const uint8_t *from, unsigned int bytes)
{
	uint32_t value = 0;

	while (bytes-- > 0)
		value = value << 8 | *from++;
	return value;
}

uint32_t random_below(uint32_t limit)
{
	static uint32_t state;

	state = state * 1664525 + 1013904223;
	return (uint32_t)((uint64_t)state * limit >> 32);
}
