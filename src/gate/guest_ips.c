/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guest_ips.c - see guest_ips.h.  DHCP's format is in RFC 2131, and its options in RFC 2132. */
#include "guest_ips.h"

#include <string.h>

#include "packet_fields.h"
#include "util.h"

#define FOR_EVER UINT32_MAX
#define IP_BYTES_MIN 20
#define UDP_BYTES 8

enum { DHCP_YIADDR_AT = 16, DHCP_CHADDR_AT = 28, DHCP_OPTIONS_AT = 240 };
enum { OPTION_PAD = 0, OPTION_LEASE_TIME = 51, OPTION_TYPE = 53, OPTION_END = 255 };
enum { DHCP_OFFER = 2, DHCP_ACK = 5 };

/* ---- the table ---- */

static bool is_of(const struct guest_ip *ip, const uint8_t *nic)
{
	return memcmp(ip->nic, nic, MAC_BYTES) == 0;
}

static void drop(struct guest_ips *g, unsigned int i)
{
	memmove(g->of + i, g->of + i + 1, (--g->n - i) * sizeof(g->of[0]));
	memset(g->of + g->n, 0, sizeof(g->of[0]));
}

struct nic_ips guest_ips_of(const struct guest_ips *g, const uint8_t *nic)
{
	struct nic_ips out = { 0 };

	for (unsigned int i = 0; i < g->n; i++)
		if (is_of(&g->of[i], nic))
			memcpy(out.ip[out.n++], g->of[i].ip, sizeof(out.ip[0]));
	return out;
}

bool guest_ips_put(struct guest_ips *g, const struct guest_ip *ip)
{
	unsigned int has = 0, ends_first = 0;

	for (unsigned int i = 0; i < g->n; i++) {
		struct guest_ip *old = &g->of[i];

		if (!is_of(old, ip->nic))
			continue;
		if (memcmp(old, ip, sizeof(*ip)) == 0)
			return false;
		if (memcmp(old->ip, ip->ip, sizeof(ip->ip)) == 0) {
			*old = *ip;
			return true;
		}
		if (has++ == 0 || get32(old->until) < get32(g->of[ends_first].until))
			ends_first = i;
	}
	if (has == GUEST_IPS_PER_NIC)
		drop(g, ends_first);
	if (g->n == GUEST_IPS_MAX)
		return false;
	g->of[g->n++] = *ip;
	return true;
}

bool guest_ips_expire(struct guest_ips *g, uint64_t now_s)
{
	const unsigned int before = g->n;

	for (unsigned int i = before; i-- > 0;)
		if (get32(g->of[i].until) != FOR_EVER && get32(g->of[i].until) < now_s)
			drop(g, i);
	return g->n != before;
}

bool guest_ips_forget(struct guest_ips *g, const uint8_t *nic)
{
	const unsigned int before = g->n;

	for (unsigned int i = before; i-- > 0;)
		if (is_of(&g->of[i], nic))
			drop(g, i);
	return g->n != before;
}

/* ---- frames ---- */

/* No host has the address 0, nor one of multicast or above. */
static bool grant(struct guest_ips *g, const uint8_t *nic, const uint8_t *address, uint64_t until_s)
{
	struct guest_ip ip;

	if (get32(address) == 0 || address[0] >= 224)
		return false;
	memcpy(ip.nic, nic, MAC_BYTES);
	memcpy(ip.ip, address, sizeof(ip.ip));
	put32(ip.until, (size_t)min_u64(until_s, FOR_EVER));
	return guest_ips_put(g, &ip);
}

/* The IPv4 header, behind at most one VLAN tag; 0: there is none. */
static size_t ip_at(const uint8_t *frame, size_t len)
{
	const size_t at = len >= 14 && get16(frame + 12) == 0x8100 ? 18 : 14;

	return len >= at + IP_BYTES_MIN && get16(frame + at - 2) == 0x0800 ? at : 0;
}

bool guest_ips_sent(struct guest_ips *g, enum ip_learning how, const uint8_t *nic,
		    const uint8_t *frame, size_t len)
{
	size_t at;

	if (how != IP_LEARNING_ANY || guest_ips_of(g, nic).n > 0)
		return false;
	at = ip_at(frame, len);
	return at != 0 && memcmp(frame + MAC_BYTES, nic, MAC_BYTES) == 0 &&
	       grant(g, nic, frame + at + 12, FOR_EVER);
}

/* A server's message about this NIC; 0: the frame is none. */
static size_t dhcp_at(const uint8_t *nic, const uint8_t *frame, size_t len)
{
	const size_t ip = ip_at(frame, len);
	size_t udp, dhcp;

	if (ip == 0 || frame[ip + 9] != IPPROTO_UDP || (get16(frame + ip + 6) & 0x1fff) != 0)
		return 0;
	udp = ip + (size_t)4 * (frame[ip] & 0x0fu);
	dhcp = udp + UDP_BYTES;
	if (len < dhcp + DHCP_OPTIONS_AT || get16(frame + udp) != 67 ||
	    get16(frame + udp + 2) != 68)
		return 0;
	return memcmp(frame + dhcp + DHCP_CHADDR_AT, nic, MAC_BYTES) == 0 ? dhcp : 0;
}

/* The value of an option that has so many bytes; or NULL. */
static const uint8_t *option(const uint8_t *dhcp, size_t len, uint8_t code, uint8_t bytes)
{
	size_t at = DHCP_OPTIONS_AT;

	while (at + 2 + bytes <= len && dhcp[at] != OPTION_END) {
		if (dhcp[at] == code && dhcp[at + 1] == bytes)
			return dhcp + at + 2;
		at += dhcp[at] == OPTION_PAD ? 1 : 2u + dhcp[at + 1];
	}
	return NULL;
}

bool guest_ips_received(struct guest_ips *g, enum ip_learning how, const uint8_t *nic,
			const uint8_t *frame, size_t len, uint64_t now_s)
{
	const size_t at = how == IP_LEARNING_NONE ? 0 : dhcp_at(nic, frame, len);
	const uint8_t *dhcp = frame + at, *type, *lease_s;

	if (at == 0)
		return false;
	type = option(dhcp, len - at, OPTION_TYPE, 1);
	lease_s = option(dhcp, len - at, OPTION_LEASE_TIME, 4);
	if (type == NULL)
		return false;
	if (how == IP_LEARNING_ANY)
		return (*type == DHCP_OFFER || *type == DHCP_ACK) && guest_ips_of(g, nic).n == 0 &&
		       grant(g, nic, dhcp + DHCP_YIADDR_AT, FOR_EVER);
	return *type == DHCP_ACK && lease_s != NULL &&
	       grant(g, nic, dhcp + DHCP_YIADDR_AT, now_s + get32(lease_s));
}
