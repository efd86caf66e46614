/* SPDX-License-Identifier: GPL-2.0-or-later */
/* packet_fields.h - the numbers and checksums in the headers of IP, TCP and UDP. */
#ifndef REMUS_PACKET_FIELDS_H
#define REMUS_PACKET_FIELDS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define IPV4_BYTES 20
#define IPV6_BYTES 40
#define TCP_BYTES 20
#define TCP_CHECKSUM_AT 16

static inline size_t get16(const uint8_t *p)
{
	return (size_t)p[0] << 8 | p[1];
}

static inline size_t get32(const uint8_t *p)
{
	return get16(p) << 16 | get16(p + 2);
}

static inline void put16(uint8_t *p, size_t value)
{
	p[0] = (uint8_t)(value >> 8);
	p[1] = (uint8_t)value;
}

static inline void put32(uint8_t *p, size_t value)
{
	put16(p, value >> 16);
	put16(p + 2, value);
}

/* RFC 1071: the sum may be taken in the host's byte order, and in wider words. */
static inline uint64_t sum(const uint8_t *p, size_t bytes)
{
	uint64_t all = 0;
	uint32_t word;

	for (; bytes >= sizeof(word); p += sizeof(word), bytes -= sizeof(word)) {
		memcpy(&word, p, sizeof(word));
		all += word;
	}
	word = 0;
	memcpy(&word, p, bytes);
	return all + word;
}

static inline uint64_t sum_pseudo_header(const uint8_t *ip, bool ipv6, uint8_t protocol,
					 size_t bytes)
{
	return (ipv6 ? sum(ip + 8, 32) : sum(ip + 12, 8)) + htons(protocol) +
	       htons((uint16_t)bytes);
}

/* UINT16_MAX for the sum of bytes that include their correct checksum. */
static inline uint16_t fold(uint64_t all)
{
	while (all > UINT16_MAX)
		all = (all & UINT16_MAX) + (all >> 16);
	return (uint16_t)all;
}

/* In UDP, zero would mean that there is none. */
static inline void put_checksum(uint8_t *p, uint64_t all)
{
	uint16_t result = fold(all) == UINT16_MAX ? UINT16_MAX : (uint16_t)~fold(all);

	memcpy(p, &result, sizeof(result));
}

/* `bytes` includes the header, whose checksum follows the change. */
static inline void put_ip_length(uint8_t *ip, bool ipv6, size_t bytes)
{
	if (ipv6) {
		put16(ip + 4, bytes - IPV6_BYTES);
		return;
	}
	put16(ip + 2, bytes);
	put16(ip + 10, 0);
	put_checksum(ip + 10, sum(ip, (size_t)(ip[0] & 15) * 4));
}

#endif
