/* SPDX-License-Identifier: GPL-2.0-or-later */
/* byte_order.h - little-endian numbers at any address. */
#ifndef REMUS_BYTE_ORDER_H
#define REMUS_BYTE_ORDER_H

#include <endian.h>
#include <stdint.h>
#include <string.h>

/* load_le32() returns the number; store_le32() returns the address behind it. */
#define BYTE_ORDER_ACCESS(bits)                                              \
	static inline uint##bits##_t load_le##bits(const uint8_t *at)        \
	{                                                                    \
		uint##bits##_t n;                                            \
		memcpy(&n, at, sizeof(n));                                   \
		return le##bits##toh(n);                                     \
	}                                                                    \
	static inline uint8_t *store_le##bits(uint8_t *at, uint##bits##_t n) \
	{                                                                    \
		n = htole##bits(n);                                          \
		return (uint8_t *)memcpy(at, &n, sizeof(n)) + sizeof(n);     \
	}

BYTE_ORDER_ACCESS(16)
BYTE_ORDER_ACCESS(32)
BYTE_ORDER_ACCESS(64)

#endif
