/* SPDX-License-Identifier: GPL-2.0-or-later */
/* addresses.c - see addresses.h. */
#include "addresses.h"

#include <errno.h>
#include <stdbool.h>

#include "util.h"

#define TYPE_AT ((size_t)2 * MAC_BYTES)

static bool is_tag(const uint8_t *type)
{
	return (type[0] == 0x81 && type[1] == 0x00) || (type[0] == 0x88 && type[1] == 0xa8);
}

/* False: it is none to be listed. */
static bool read_address(struct address *out, const uint8_t *nic, const uint8_t *frame, size_t len)
{
	const uint8_t *source = frame + MAC_BYTES;

	if (len < TYPE_AT + 2 || (source[0] & 1) != 0 ||
	    (!is_tag(frame + TYPE_AT) && memcmp(source, nic, MAC_BYTES) == 0))
		return false;
	memset(out, 0, sizeof(*out));
	memcpy(out->nic, nic, MAC_BYTES);
	memcpy(out->source, source, MAC_BYTES);
	for (size_t at = 0;
	     at < sizeof(out->tags) && TYPE_AT + at + 6 <= len && is_tag(frame + TYPE_AT + at);
	     at += 4) {
		memcpy(out->tags + at, frame + TYPE_AT + at, 4);
		out->tags[at + 2] &= 0x0f;
	}
	return true;
}

/* FNV-1a. */
static struct address_set *set_of(struct addresses *a, const struct address *address)
{
	uint32_t h = 2166136261u;

	for (size_t i = MAC_BYTES; i < sizeof(*address); i++)
		h = (h ^ ((const uint8_t *)address)[i]) * 16777619u;
	return &a->set[(h ^ h >> 16) % ADDRESSES_SETS];
}

/* s->n: it is not there. */
static unsigned int way_of(const struct address_set *s, const struct address *address)
{
	unsigned int i = 0;

	while (i < s->n && memcmp(&s->way[i], address, sizeof(*address)) != 0)
		i++;
	return i;
}

static void put(struct addresses *a, const struct address *address)
{
	struct address_set *s = set_of(a, address);
	unsigned int i = way_of(s, address);

	if (i == s->n) {
		a->changes++;
		s->n += s->n < ADDRESSES_WAYS;
		i = s->n - 1u;
	}
	memmove(s->way + 1, s->way, i * sizeof(*address));
	s->way[0] = *address;
}

void addresses_sent(struct addresses *a, const uint8_t *nic, const uint8_t *frame, size_t len)
{
	struct address address;

	if (read_address(&address, nic, frame, len))
		put(a, &address);
}

void addresses_received(struct addresses *a, const uint8_t *nic, const uint8_t *frame, size_t len)
{
	struct address address;
	struct address_set *s;
	unsigned int i;

	if (!read_address(&address, nic, frame, len))
		return;
	s = set_of(a, &address);
	i = way_of(s, &address);
	if (i == s->n)
		return;
	memmove(s->way + i, s->way + i + 1, (--s->n - i) * sizeof(address));
	a->changes++;
}

/* An IP address goes as an entry whose `nic` has the group bit.  No NIC has that, so version 0.4.0
 * stores the entry and never uses it. */
static void pack_ip(const struct guest_ip *ip, uint8_t *out)
{
	struct address entry = { 0 };

	memcpy(entry.nic, ip->nic, MAC_BYTES);
	entry.nic[0] |= 1;
	memcpy(entry.tags, ip->ip, sizeof(ip->ip));
	memcpy(entry.tags + sizeof(ip->ip), ip->until, sizeof(ip->until));
	memcpy(out, &entry, sizeof(entry));
}

static void unpack_ip(struct guest_ips *ips, const struct address *entry)
{
	struct guest_ip ip;

	memcpy(ip.nic, entry->nic, MAC_BYTES);
	ip.nic[0] &= 0xfe;
	memcpy(ip.ip, entry->tags, sizeof(ip.ip));
	memcpy(ip.until, entry->tags + sizeof(ip.ip), sizeof(ip.until));
	guest_ips_put(ips, &ip);
}

size_t addresses_pack(const struct addresses *a, uint8_t *out)
{
	size_t at = 0;

	for (unsigned int i = 0; i < a->ips.n; i++, at += sizeof(struct address))
		pack_ip(&a->ips.of[i], out + at);
	for (const struct address_set *s = a->set; s < a->set + ADDRESSES_SETS; s++)
		for (unsigned int i = s->n; i > 0 && at < ADDRESSES_BYTES_MAX;
		     i--, at += sizeof(s->way[0]))
			memcpy(out + at, &s->way[i - 1], sizeof(s->way[0]));
	return at;
}

int addresses_unpack(struct addresses *a, const uint8_t *in, size_t bytes)
{
	struct address address;

	if (bytes % sizeof(address) != 0 || bytes > ADDRESSES_BYTES_MAX)
		return -EBADMSG;
	for (unsigned int i = 0; i < ADDRESSES_SETS; i++)
		a->set[i].n = 0;
	a->ips = (struct guest_ips){ 0 };
	a->changes++;
	for (size_t at = 0; at < bytes; at += sizeof(address)) {
		memcpy(&address, in + at, sizeof(address));
		if ((address.nic[0] & 1) != 0)
			unpack_ip(&a->ips, &address);
		else
			put(a, &address);
	}
	return 0;
}

void addresses_each(const struct addresses *a, const uint8_t *nic, address_fn *fn, void *ctx)
{
	struct address own = { 0 };

	memcpy(own.nic, nic, MAC_BYTES);
	memcpy(own.source, nic, MAC_BYTES);
	fn(ctx, &own);
	for (const struct address_set *s = a->set; s < a->set + ADDRESSES_SETS; s++)
		for (unsigned int i = 0; i < s->n; i++)
			if (memcmp(s->way[i].nic, nic, MAC_BYTES) == 0)
				fn(ctx, &s->way[i]);
}

static void put_vlan(void *ctx, const struct address *address)
{
	struct address vlan = *address;

	memcpy(vlan.source, vlan.nic, MAC_BYTES);
	if (!is_all_zero(vlan.tags, sizeof(vlan.tags)))
		put(ctx, &vlan);
}

void addresses_each_vlan(const struct addresses *a, const uint8_t *nic, address_fn *fn, void *ctx)
{
	struct addresses vlans = { 0 };

	addresses_each(a, nic, put_vlan, &vlans);
	addresses_each(&vlans, nic, fn, ctx);
}
