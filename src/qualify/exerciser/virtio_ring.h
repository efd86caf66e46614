/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * virtio_ring.h - virtio over PCI, with split rings.  Where a device has both, a round takes the modern
 * or the legacy interface, and MSI-X or the interrupt pin, by chance.
 */
#ifndef REMUS_VIRTIO_RING_H
#define REMUS_VIRTIO_RING_H

#include "bare.h"

struct virtio {
	uint32_t common, config, isr, notify, notify_step;
	uint32_t ports; /* 0: the modern interface */
	uint32_t features;
	bool has_msix;
	volatile uint32_t interrupted; /* MSI-X's message goes here */
};

struct queue {
	uint8_t ring[30000] ALIGNED(4096); /* enough for 1024 descriptors */
	struct virtio *v;
	uint32_t available, used;
	uint16_t number, size, next, added;
};

struct part {
	const void *at;
	uint32_t bytes; /* 0: it is left out */
	bool is_reply;
};

/* Takes those of the first 32 features that the device has. */
void virtio_begin(struct virtio *v, uint32_t device, uint32_t features);
void virtio_queue(struct virtio *v, struct queue *q, uint16_t number);
void virtio_start(struct virtio *v);
/* The device forgets its queues. */
void virtio_reset(struct virtio *v);

/* Submits a request. */
void queue_add(struct queue *q, const struct part *part, size_t parts);
#define QUEUE_ADD(q, ...)                                  \
	queue_add(q, (const struct part[]){ __VA_ARGS__ }, \
		  COUNT(((const struct part[]){ __VA_ARGS__ })))
uint16_t queue_used(const struct queue *q);
/* Until each request is used, just once, and an interrupt has come. */
void queue_await(struct queue *q);

#endif
