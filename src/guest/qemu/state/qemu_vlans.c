/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_vlans.c - see qemu_vlans.h.  A NIC's section is written by virtio_pci_save_config(),
 * virtio_save() and vmstate_virtio_net_device.  Its form is that of migration, which QEMU keeps from
 * version to version; it was read in 7.2 and 10.0.
 */
#include "qemu_vlans.h"

#include <errno.h>

#include "machine_id.h"
#include "rpc_wire.h"
#include "util.h"

/* The end of a section's name, its instance and its version. */
#define NAME_END RPC_VLANS_SUFFIX "\0\0\0\0\0\0\0\x0b"
#define NAME_END_BYTES (sizeof(NAME_END) - 1)
#define WIDE_FEATURES "\x05\x15virtio/64bit_features\0\0\0\1"
#define KEEPS_VLANS MACHINE_VERSION(10, 0, 13)

enum { SECTION_FULL = 4, SECTION_FOOTER = 0x7e };
enum { PCI_BYTES = 256, PCI_EXPRESS_BYTES = 4096, CAPABILITIES_AT = 0x34 };
enum { CAPABILITY_EXPRESS = 0x10, CAPABILITY_MSIX = 0x11 };
/* VIRTIO_NET_F_CTRL_VLAN, in 4 bytes of features. */
enum { FILTERS_AT = 1, FILTERS_BIT = 0x08 };

struct reader {
	const uint8_t *stream;
	size_t bytes, at;
	bool broken;
};

struct nic {
	char name[NAMED_NAME_BYTES];
	size_t section, features, table; /* offsets in the stream */
};

/* Returns where the skipped bytes begin. */
static size_t skip(struct reader *r, uint64_t bytes)
{
	size_t from = r->at;

	r->broken |= bytes > r->bytes - r->at;
	if (!r->broken)
		r->at += bytes;
	return from;
}

static uint64_t get_number(struct reader *r)
{
	size_t at = skip(r, 4);
	uint32_t n = 0;

	if (!r->broken)
		memcpy(&n, r->stream + at, 4);
	return be32toh(n);
}

/* 0: the card lacks it. */
static unsigned int find_capability(const uint8_t config[PCI_BYTES], uint8_t id)
{
	unsigned int at = config[CAPABILITIES_AT] & 0xfc;

	for (int steps = 0; at != 0 && steps < PCI_BYTES / 4; steps++, at = config[at + 1] & 0xfc)
		if (config[at] == id)
			return at;
	return 0;
}

/* Returns the bytes of an interrupt vector's number, which only a card with MSI-X saves. */
static unsigned int skip_pci(struct reader *r)
{
	const uint8_t *config;
	unsigned int msix, vectors;

	r->broken |= get_number(r) != 2; /* the version */
	config = r->stream + skip(r, PCI_BYTES);
	if (r->broken)
		return 0;
	if (find_capability(config, CAPABILITY_EXPRESS) != 0)
		skip(r, PCI_EXPRESS_BYTES - PCI_BYTES);
	skip(r, 16); /* the interrupt pins */
	msix = find_capability(config, CAPABILITY_MSIX);
	if (msix == 0)
		return 0;
	vectors = (config[msix + 2] | (config[msix + 3] & 7u) << 8) + 1;
	skip(r, 16 * vectors + (vectors + 7) / 8);
	return 2;
}

static void read_nic(struct reader *r, struct nic *n)
{
	unsigned int vector_bytes = skip_pci(r);

	skip(r, vector_bytes + 4); /* status, interrupt status, selected queue */
	n->features = skip(r, 4);
	skip(r, get_number(r));			      /* the configuration */
	skip(r, get_number(r) * (14 + vector_bytes)); /* the queues */
	skip(r, 18);				      /* its MAC, and modes */
	skip(r, get_number(r) * 6);		      /* further MACs */
	n->table = skip(r, QEMU_VLANS_BYTES);
	r->broken |= get_number(r) > 1; /* has_vnet_hdr */
}

/* `end` is that of a name.  False: no section begins before it. */
static bool find_head(const uint8_t *stream, size_t end, struct nic *n)
{
	for (size_t length = 1; length < NAMED_NAME_BYTES && length + 6 <= end; length++) {
		const uint8_t *name = stream + end - length;

		if (name[-1] != length || name[-6] != SECTION_FULL)
			continue;
		*(char *)mempcpy(n->name, name, length) = '\0';
		n->section = end - length - 6;
		return true;
	}
	return false;
}

/* False: no NIC follows.  Otherwise r->broken tells of this one. */
static bool next_nic(struct reader *r, struct nic *n)
{
	const uint8_t *found;

	do {
		found = memmem(r->stream + r->at, r->bytes - r->at, NAME_END, NAME_END_BYTES);
		if (found == NULL)
			return false;
		r->at = (size_t)(found - r->stream) + NAME_END_BYTES;
	} while (!find_head(r->stream, r->at - 8, n));
	r->broken = false;
	read_nic(r, n);
	return true;
}

static bool uses_vlans(const uint8_t *stream, const struct nic *n)
{
	return (stream[n->features + FILTERS_AT] & FILTERS_BIT) != 0 &&
	       !is_all_zero(stream + n->table, QEMU_VLANS_BYTES);
}

int qemu_vlans_get(const uint8_t *stream, size_t bytes, struct named_list *out)
{
	struct reader r = { .stream = stream, .bytes = bytes };
	struct nic n;
	int rc = 0;

	while (next_nic(&r, &n)) {
		uint8_t *to;

		if (r.broken)
			rc = -EBADMSG;
		if (r.broken || !uses_vlans(stream, &n))
			continue;
		to = named_add(out, n.name, QEMU_VLANS_BYTES);
		if (to == NULL)
			return -EMSGSIZE;
		memcpy(to, stream + n.table, QEMU_VLANS_BYTES);
	}
	return rc;
}

/* A NIC with the modern interface saves its features again, as 8 bytes. */
static void open_filter(uint8_t *stream, size_t bytes, const struct nic *n)
{
	uint8_t footer[5] = { SECTION_FOOTER }, *from = stream + n->table + QEMU_VLANS_BYTES;
	uint8_t *end = stream + bytes, *at;

	memcpy(footer + 1, stream + n->section + 1, 4);
	at = memmem(from, (size_t)(end - from), footer, sizeof(footer));
	if (at != NULL)
		end = at;
	at = memmem(from, (size_t)(end - from), WIDE_FEATURES, sizeof(WIDE_FEATURES) - 1);
	if (at != NULL && (size_t)(end - at) >= sizeof(WIDE_FEATURES) - 1 + 8)
		at[sizeof(WIDE_FEATURES) - 1 + 4 + FILTERS_AT] &= (uint8_t)~FILTERS_BIT;
	stream[n->features + FILTERS_AT] &= (uint8_t)~FILTERS_BIT;
	memset(stream + n->table, 0xff, QEMU_VLANS_BYTES);
}

bool qemu_vlans_are_kept(uint32_t version)
{
	return version >= KEEPS_VLANS;
}

void qemu_vlans_open(uint8_t *stream, size_t bytes, uint32_t version)
{
	struct reader r = { .stream = stream, .bytes = bytes };
	struct nic n;

	while (!qemu_vlans_are_kept(version) && next_nic(&r, &n))
		if (!r.broken && uses_vlans(stream, &n))
			open_filter(stream, bytes, &n);
}
