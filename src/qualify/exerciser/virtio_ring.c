/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virtio_ring.c - see virtio_ring.h. */
#include "virtio_ring.h"

enum {
	OFFER_SELECT = 0,
	OFFER = 4,
	FEATURE_SELECT = 8,
	FEATURES = 12,
	STATUS = 20,
	SELECT = 22,
	SIZE = 24,
	VECTOR = 26,
	ENABLE = 28,
	DESCRIPTORS = 32,
	AVAILABLE = 40,
	USED = 48
};
enum { OLD_FEATURES = 4, OLD_PAGE = 8, OLD_NOTIFY = 16, OLD_STATUS = 18 };
enum { CAP_COMMON = 1, CAP_NOTIFY, CAP_ISR, CAP_CONFIG };
#define EVENT_INDEX (1u << 29)

static uint32_t capability(uint32_t device, uint32_t type)
{
	return pci_capability(device, 0xff0000ff, type << 24 | 9);
}

static uint32_t region(uint32_t device, uint32_t type)
{
	uint32_t at = capability(device, type);

	return pci_bar(device, pci_read(device, at + 4) & 0xff) + pci_read(device, at + 8);
}

static void choose_interrupt(struct virtio *v, uint32_t device)
{
	uint32_t at = pci_capability(device, 0xff, 0x11), table;

	if (at == 0)
		return;
	v->has_msix = random_below(4) != 0;
	table = pci_bar(device, pci_read(device, at + 4) & 7) + (pci_read(device, at + 4) & ~7u);
	AT(32, table) = address_of(&v->interrupted);
	AT(32, table + 8) = 1;
	AT(32, table + 12) = 0;
	pci_write(device, at, (uint32_t)v->has_msix << 31);
}

static void set_status(const struct virtio *v, uint8_t status)
{
	if (v->ports != 0)
		OUT(8, v->ports + OLD_STATUS, status);
	else
		AT(8, v->common + STATUS) = status;
	rest(1);
	CHECK(AT(8, v->common + STATUS) == status);
}

void virtio_begin(struct virtio *v, uint32_t device, uint32_t features)
{
	*v = (struct virtio){
		.common = region(device, CAP_COMMON),
		.config = region(device, CAP_CONFIG),
		.isr = region(device, CAP_ISR),
		.notify = region(device, CAP_NOTIFY),
		.notify_step = pci_read(device, capability(device, CAP_NOTIFY) + 16),
		.ports = pci_read(device, 0x10) & random_below(2) ? pci_bar(device, 0) : 0,
	};
	choose_interrupt(v, device);
	set_status(v, 3);
	AT(32, v->common + OFFER_SELECT) = 0;
	v->features = AT(32, v->common + OFFER) & (features | random_below(2) * EVENT_INDEX);
	if (v->ports != 0) {
		OUT(32, v->ports + OLD_FEATURES, v->features);
		return;
	}
	for (uint32_t i = 0; i < 2; i++) {
		AT(32, v->common + FEATURE_SELECT) = i;
		AT(32, v->common + FEATURES) = i == 0 ? v->features : 1;
	}
	set_status(v, 11);
}

void virtio_queue(struct virtio *v, struct queue *q, uint16_t number)
{
	uint32_t ring = address_of(q->ring);

	AT(16, v->common + SELECT) = number;
	q->v = v;
	q->number = number;
	q->next = q->added = 0;
	q->size = AT(16, v->common + SIZE);
	CHECK(q->size > 0 && q->size <= 1024);
	q->available = ring + 16 * q->size;
	q->used = (q->available + 6 + 2 * q->size + 4095) & ~4095u;
	AT(32, q->available) = AT(32, q->used) = AT(16, q->used + 4 + 8 * q->size) = 0;
	if (v->has_msix)
		AT(16, v->common + VECTOR) = 0;
	if (v->ports != 0) {
		OUT(32, v->ports + OLD_PAGE, ring >> 12);
		return;
	}
	AT(16, v->common + SIZE) = q->size;
	AT(32, v->common + DESCRIPTORS) = ring;
	AT(32, v->common + AVAILABLE) = q->available;
	AT(32, v->common + USED) = q->used;
	rest(1);
	AT(16, v->common + ENABLE) = 1;
}

void virtio_start(struct virtio *v)
{
	set_status(v, v->ports != 0 ? 7 : 15);
}

void virtio_reset(struct virtio *v)
{
	set_status(v, 0);
}

/* Only if the device asks for it: a resumed one must not go on refusing notifications. */
static void notify(const struct queue *q)
{
	const struct virtio *v = q->v;

	__sync_synchronize();
	if (v->features & EVENT_INDEX ?
		    AT(16, q->used + 4 + 8 * q->size) != (uint16_t)(q->added - 1) :
		    AT(16, q->used) != 0)
		return;
	if (v->ports != 0)
		OUT(16, v->ports + OLD_NOTIFY, q->number);
	else
		AT(16, v->notify + v->notify_step * q->number) = q->number;
}

void queue_add(struct queue *q, const struct part *part, size_t parts)
{
	uint32_t last = 0;

	AT(16, q->available + 4 + 2 * (q->added % q->size)) = q->next;
	for (; parts > 0; parts--, part++) {
		if (part->bytes == 0)
			continue;
		last = address_of(q->ring) + 16 * q->next;
		q->next = (uint16_t)((q->next + 1) % q->size);
		AT(64, last) = address_of(part->at);
		AT(32, last + 8) = part->bytes;
		AT(32, last + 12) = (uint32_t)q->next << 16 | (part->is_reply ? 3 : 1);
	}
	AT(32, last + 12) &= ~1u;
	AT(16, q->available + 4 + 2 * q->size) = q->added; /* the interrupt is for this one */
	AT(16, q->available + 2) = ++q->added;
	notify(q);
}

uint16_t queue_used(const struct queue *q)
{
	return AT(16, q->used + 2);
}

void queue_await(struct queue *q)
{
	struct virtio *v = q->v;

	AWAIT(queue_used(q) == q->added && (v->has_msix ? v->interrupted : AT(8, v->isr) & 1u));
	v->interrupted = 0;
}
