/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nic.c - polling drivers for virtio 1.0, e1000 with e1000e, and rtl8139. */
#include "guest.h"

/* ---- virtio ---- */

#define VIRTIO_HEADER 12
#define F_CTRL_VLAN (1u << 19)
/* MAC, CTRL_VQ, CTRL_RX, CTRL_VLAN and CTRL_MAC_ADDR */
#define FEATURES (1u << 5 | 1u << 17 | 1u << 18 | F_CTRL_VLAN | 1u << 23)

enum { RX, TX, CONTROL };
enum { CAP_COMMON = 1, CAP_NOTIFY, CAP_DEVICE = 4 };

static unsigned int virtio_capability(unsigned int device, unsigned int type)
{
	unsigned int at = pci_read(device, 0x34) & 255;

	while ((pci_read(device, at) & 0xff0000ff) != (type << 24 | 9))
		at = pci_read(device, at) >> 8 & 255;
	return at;
}

static uint64_t virtio_region(unsigned int device, unsigned int type)
{
	const unsigned int at = virtio_capability(device, type);

	return pci_bar(device, pci_read(device, at + 4) & 255) + pci_read(device, at + 8);
}

static void offer(struct virtqueue *q, uint16_t head)
{
	BARRIER();
	q->available[2 + q->available[1] % q->size] = head;
	q->available[1]++;
	AT(uint16_t, q->doorbell) = q->number;
}

static void describe(struct virtqueue *q, unsigned int i, void *at, size_t bytes, uint16_t flags)
{
	q->descriptor[i].address = (uintptr_t)at;
	q->descriptor[i].bytes = (uint32_t)bytes;
	q->descriptor[i].flags = flags;
	q->descriptor[i].next = (uint16_t)(i + 1);
}

static void complete(struct virtqueue *q)
{
	offer(q, 0);
	while (q->used.index != q->available[1])
		__builtin_ia32_pause();
}

static void virtio_queue(struct nic *n, unsigned int device, uint16_t number)
{
	const uint32_t stride = pci_read(device, virtio_capability(device, CAP_NOTIFY) + 16);
	struct virtqueue *q = &n->queue[number];

	AT(uint16_t, n->base + 22) = q->number = number;
	q->size = number == CONTROL ? 64 : RING;
	AT(uint16_t, n->base + 24) = q->size;
	q->doorbell =
		virtio_region(device, CAP_NOTIFY) + (uint64_t)stride * AT(uint16_t, n->base + 30);
	q->available[0] = 1; /* no interrupts */
	AT(uint32_t, n->base + 32) = (uint32_t)(uintptr_t)q->descriptor;
	AT(uint32_t, n->base + 40) = (uint32_t)(uintptr_t)q->available;
	AT(uint32_t, n->base + 48) = (uint32_t)(uintptr_t)&q->used;
	AT(uint16_t, n->base + 28) = 1;
}

static void virtio_start(struct nic *n, unsigned int device)
{
	n->base = virtio_region(device, CAP_COMMON);
	AT(uint8_t, n->base + 20) = 0;
	AT(uint8_t, n->base + 20) = 3;
	for (unsigned int word = 0; word < 2; word++) {
		AT(uint32_t, n->base) = word;
		n->features[word] = AT(uint32_t, n->base + 4);
		AT(uint32_t, n->base + 8) = word;
		AT(uint32_t, n->base + 12) = n->features[word] & (word == 0 ? FEATURES : 1);
	}
	AT(uint8_t, n->base + 20) = 11;
	for (unsigned int number = RX; number <= CONTROL; number++)
		virtio_queue(n, device, (uint16_t)number);
	AT(uint8_t, n->base + 20) = 15;
	for (unsigned int i = 0; i < 6; i++)
		n->mac[i] = AT(uint8_t, virtio_region(device, CAP_DEVICE) + i);
	for (uint16_t i = 0; i < RING; i++) {
		describe(&n->queue[RX], i, n->in[i], FRAME_BYTES, 2);
		offer(&n->queue[RX], i);
	}
}

static void virtio_command(struct nic *n, uint8_t class, uint8_t command, const void *data,
			   size_t bytes)
{
	n->out[0] = class;
	n->out[1] = command;
	memcpy(n->out + 2, data, bytes);
	describe(&n->queue[CONTROL], 0, n->out, 2 + bytes, 1);
	describe(&n->queue[CONTROL], 1, n->out + 64, 1, 2);
	complete(&n->queue[CONTROL]);
}

static void virtio_filter(struct nic *n, const uint8_t *mac, const uint8_t *further, uint16_t vlan)
{
	uint8_t tables[14] = { 1 };

	virtio_command(n, 0, 0, "", 1); /* not promiscuous */
	virtio_command(n, 1, 1, mac, 6);
	if (further != NULL) {
		memcpy(tables + 4, further, 6);
		virtio_command(n, 1, 0, tables, sizeof(tables));
	}
	if (vlan != 0 && (n->features[0] & F_CTRL_VLAN))
		virtio_command(n, 2, 0, &vlan, 2);
}

static void virtio_send(struct nic *n, const void *frame, size_t bytes)
{
	memset(n->out, 0, VIRTIO_HEADER);
	memcpy(n->out + VIRTIO_HEADER, frame, bytes);
	describe(&n->queue[TX], 0, n->out, VIRTIO_HEADER + bytes, 0);
	complete(&n->queue[TX]);
}

static size_t virtio_receive(struct nic *n, uint8_t *frame)
{
	struct virtqueue *q = &n->queue[RX];
	uint32_t head, bytes;

	if (q->taken == q->used.index)
		return 0;
	head = q->used.element[q->taken % RING][0];
	bytes = q->used.element[q->taken++ % RING][1] - VIRTIO_HEADER;
	memcpy(frame, n->in[head] + VIRTIO_HEADER, bytes);
	offer(q, (uint16_t)head);
	return bytes;
}

/* ---- e1000 ---- */

enum { CTRL = 0, RCTL = 0x100, TCTL = 0x400, RX_RING = 0x2800, TX_RING = 0x3800 };
enum { LENGTH = 8, HEAD = 0x10, TAIL = 0x18, ADDRESSES = 0x5400, VLANS = 0x5600 };

#define REGISTER(n, offset) AT(uint32_t, (n)->base + (offset))

static void e1000_ring(struct nic *n, unsigned int ring, volatile void *at, uint32_t entries,
		       uint32_t tail)
{
	REGISTER(n, ring) = (uint32_t)(uintptr_t)at;
	REGISTER(n, ring + 4) = 0;
	REGISTER(n, ring + LENGTH) = entries * 16;
	REGISTER(n, ring + HEAD) = 0;
	REGISTER(n, ring + TAIL) = tail;
}

static void e1000_start(struct nic *n, unsigned int device)
{
	uint32_t address[2];

	n->base = pci_bar(device, 0);
	address[0] = REGISTER(n, ADDRESSES);
	address[1] = REGISTER(n, ADDRESSES + 4);
	memcpy(n->mac, address, 6);
	for (unsigned int i = 0; i < RING; i++)
		n->rx[i].address = (uintptr_t)n->in[i];
	e1000_ring(n, RX_RING, n->rx, RING, RING - 1);
	e1000_ring(n, TX_RING, n->tx, 8, 0);
	REGISTER(n, CTRL) |= 1 << 6; /* link up */
	REGISTER(n, TCTL) = 0xa;
	REGISTER(n, RCTL) = 1 << 1 | 1 << 15 | 1 << 18 |
			    1 << 26; /* broadcasts, VLAN filter, no CRC */
}

static void e1000_address(struct nic *n, unsigned int entry, const uint8_t *mac)
{
	uint32_t address[2] = { 0, 1u << 31 };

	memcpy(address, mac, 6);
	REGISTER(n, ADDRESSES + 8 * entry) = address[0];
	REGISTER(n, ADDRESSES + 8 * entry + 4) = address[1];
}

static void e1000_filter(struct nic *n, const uint8_t *mac, const uint8_t *further, uint16_t vlan)
{
	e1000_address(n, 0, mac);
	if (further != NULL)
		e1000_address(n, 1, further);
	if (vlan != 0)
		REGISTER(n, VLANS + vlan / 32 * 4) = 1u << vlan % 32;
}

static void e1000_send(struct nic *n, const void *frame, size_t bytes)
{
	volatile struct e1000_descriptor *d = &n->tx[n->tx_at++ % 8];

	d->address = (uintptr_t)memcpy(n->out, frame, bytes);
	d->bytes = (uint16_t)bytes;
	d->command = 0xb;
	d->status = 0;
	REGISTER(n, TX_RING + TAIL) = n->tx_at % 8;
	while (d->status == 0)
		__builtin_ia32_pause();
}

static size_t e1000_receive(struct nic *n, uint8_t *frame)
{
	const unsigned int i = n->rx_at % RING;
	size_t bytes;

	if (n->rx[i].status == 0)
		return 0;
	bytes = n->rx[i].bytes;
	memcpy(frame, n->in[i], bytes);
	n->rx[i].status = 0;
	n->rx_at++;
	REGISTER(n, RX_RING + TAIL) = i;
	return bytes;
}

/* ---- rtl8139: it has no filter for VLANs, and is promiscuous for a further address ---- */

enum { TX_STATUS = 0x10, TX_ADDRESS = 0x20, RX_BUFFER = 0x30, COMMAND = 0x37, RX_READ = 0x38 };
enum { RX_CONFIG = 0x44, RX_BYTES = 32768, RX_USUAL = 2 << 11 | 1 << 7 | 0xa };

#define PORT(n, offset) ((uint16_t)((n)->base + (offset)))

static void rtl8139_start(struct nic *n, unsigned int device)
{
	n->base = pci_bar(device, 0);
	port_out(PORT(n, COMMAND), 1, 0x10);
	for (unsigned int i = 0; i < 6; i++)
		n->mac[i] = (uint8_t)port_in(PORT(n, i), 1);
	port_out(PORT(n, RX_BUFFER), 4, (uint32_t)(uintptr_t)n->in);
	port_out(PORT(n, RX_CONFIG), 4, RX_USUAL);
	port_out(PORT(n, COMMAND), 1, 0xc);
}

static void rtl8139_filter(struct nic *n, const uint8_t *mac, const uint8_t *further)
{
	for (unsigned int i = 0; i < 6; i++)
		port_out(PORT(n, i), 1, mac[i]);
	port_out(PORT(n, RX_CONFIG), 4, RX_USUAL | (further != NULL));
	n->rx_at = 0; /* as QEMU does at each write to that register */
}

static void rtl8139_send(struct nic *n, const void *frame, size_t bytes)
{
	const unsigned int i = n->tx_at++ % 4 * 4;

	port_out(PORT(n, TX_ADDRESS + i), 4, (uint32_t)(uintptr_t)memcpy(n->out, frame, bytes));
	port_out(PORT(n, TX_STATUS + i), 4, (uint32_t)bytes);
}

static size_t rtl8139_receive(struct nic *n, uint8_t *frame)
{
	const uint8_t *at = (uint8_t *)n->in + n->rx_at;
	unsigned int bytes;

	if (port_in(PORT(n, COMMAND), 1) & 1)
		return 0;
	bytes = AT(uint16_t, at + 2);
	memcpy(frame, at + 4, bytes - 4);
	n->rx_at = (n->rx_at + 4 + bytes + 3) / 4 * 4 % RX_BYTES;
	port_out(PORT(n, RX_READ), 2, n->rx_at - 16);
	return bytes - 4;
}

/* ---- any of them ---- */

bool nic_start(struct nic *n, unsigned int device)
{
	if (pci_read(device, 8) >> 16 != 0x0200)
		return false;
	pci_write(device, 4, 0x407); /* I/O, memory, bus master, no INTx */
	switch (pci_read(device, 0) & 0xffff) {
	case 0x1af4:
		n->model = VIRTIO;
		virtio_start(n, device);
		return true;
	case 0x8086:
		n->model = E1000;
		e1000_start(n, device);
		return true;
	case 0x10ec:
		n->model = RTL8139;
		rtl8139_start(n, device);
		return true;
	default:
		return false;
	}
}

void nic_filter(struct nic *n, const uint8_t *mac, const uint8_t *further, unsigned int vlan)
{
	if (n->model == VIRTIO)
		virtio_filter(n, mac, further, (uint16_t)vlan);
	else if (n->model == E1000)
		e1000_filter(n, mac, further, (uint16_t)vlan);
	else
		rtl8139_filter(n, mac, further);
}

void nic_send(struct nic *n, const void *frame, size_t bytes)
{
	if (n->model == VIRTIO)
		virtio_send(n, frame, bytes);
	else if (n->model == E1000)
		e1000_send(n, frame, bytes);
	else
		rtl8139_send(n, frame, bytes);
}

size_t nic_receive(struct nic *n, uint8_t frame[FRAME_BYTES])
{
	if (n->model == VIRTIO)
		return virtio_receive(n, frame);
	return n->model == E1000 ? e1000_receive(n, frame) : rtl8139_receive(n, frame);
}
