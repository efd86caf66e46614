/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virtio_blk.c - the requests of QEMU's hw/block/virtio-blk.c, but for those of zoned disks. */
#include "medium.h"
#include "virtio_ring.h"

enum { READ = 0, WRITE = 1, FLUSH = 4, GET_ID = 8, DISCARD = 11, WRITE_ZEROES = 13, UNKNOWN = 98 };
enum {
	READ_ONLY = 1 << 5,
	HAS_FLUSH = 1 << 9,
	HAS_CACHE = 1 << 11,
	HAS_QUEUES = 1 << 12,
	HAS_RANGES = 3 << 13
};
enum { CONFIG_CACHE = 32, CONFIG_QUEUES = 34 };

struct request {
	uint32_t head[4];
	struct block data;
	uint8_t status;
};

static void submit(struct queue *q, struct request *r, uint32_t type, struct medium *m, uint32_t n)
{
	uint32_t bytes = type == FLUSH ? 0 : BLOCK_BYTES;

	memcpy(r->head, (uint32_t[4]){ type, 0, n * BLOCK_SECTORS }, sizeof(r->head));
	r->status = 0xff;
	if (type == WRITE)
		medium_renew(m, n, &r->data);
	if (type == DISCARD || type == WRITE_ZEROES) {
		const uint32_t range[] = { n * BLOCK_SECTORS, 0, BLOCK_SECTORS,
					   type == DISCARD ? 0 : random_below(2) };

		bytes = sizeof(range);
		memcpy(&r->data, range, bytes);
		m->stamp[n] = type == DISCARD ? STAMP_UNKNOWN : STAMP_ZEROES;
	}
	QUEUE_ADD(q, { r->head, sizeof(r->head), false }, { &r->data, bytes, type % 2 == 0 },
		  { &r->status, 1, true });
}

static void batch(struct queue *q, uint32_t type, struct medium *m)
{
	uint32_t first = random_below(BLOCKS - QUEUED + 1);
	struct request r[QUEUED];

	task_command(type);
	for (uint32_t i = 0; i < QUEUED; i++)
		submit(q, &r[i], type, m, first + i);
	queue_await(q);
	for (uint32_t i = 0; i < QUEUED; i++) {
		CHECK(r[i].status == (type == UNKNOWN ? 2 : 0));
		if (type == READ && (q->v->features & READ_ONLY))
			medium_check_image(first + i, &r[i].data);
		else if (type == READ)
			medium_check(m, first + i, &r[i].data);
	}
}

void drive_virtio_blk(uint32_t device)
{
	static const uint8_t types[] = { WRITE,	       DISCARD, WRITE, FLUSH,
					 WRITE_ZEROES, GET_ID,	WRITE, UNKNOWN };
	const uint8_t caches = (uint8_t)random_below(2);
	struct virtio v;
	struct queue q;

	virtio_begin(&v, device, READ_ONLY | HAS_FLUSH | HAS_CACHE | HAS_QUEUES | HAS_RANGES);
	virtio_queue(&v, &q, (uint16_t)random_below(AT(16, v.config + CONFIG_QUEUES)));
	virtio_start(&v);
	AT(8, v.config + CONFIG_CACHE) = caches;
	for (size_t i = 0; i < 4 * COUNT(types); i++) {
		if (!(v.features & READ_ONLY))
			batch(&q, types[i % COUNT(types)], medium_of(device, 0));
		batch(&q, READ, medium_of(device, 0));
		CHECK(AT(8, v.config + CONFIG_CACHE) == caches);
	}
	virtio_reset(&v);
}
