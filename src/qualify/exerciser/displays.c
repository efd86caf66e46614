/* SPDX-License-Identifier: GPL-2.0-or-later */
/* displays.c - QEMU's hw/display/vga.c, and the 2D commands of virtio-gpu.c. */
#include "virtio_ring.h"

#define SIDE 64 /* pixels; a cursor has so many */
#define PAGES (SIDE * SIDE * 4 / 4096)

enum { VBE_WIDTH = 1, VBE_HEIGHT, VBE_DEPTH, VBE_ENABLE };
enum { PALETTE_READ = 0x3c7, PALETTE_WRITE, PALETTE };

static void set_vbe(uint16_t index, uint16_t value)
{
	OUT(16, 0x1ce, index);
	rest(1);
	OUT(16, 0x1cf, value);
}

/* A new mode clears the frame buffer. */
void drive_vga(uint32_t device)
{
	uint32_t pixels = pci_bar(device, 0), colour = 0;

	set_vbe(VBE_ENABLE, 0);
	set_vbe(VBE_WIDTH, SIDE);
	set_vbe(VBE_HEIGHT, SIDE);
	set_vbe(VBE_DEPTH, 32);
	set_vbe(VBE_ENABLE, 0x41);
	for (uint32_t n = 0; n < 16; n++) {
		uint32_t next = random_below(~0u);

		OUT(8, PALETTE_WRITE, n);
		for (int i = 0; i < 3; i++)
			OUT(8, PALETTE, next & 63);
		rest(10);
		OUT(8, PALETTE_READ, n);
		CHECK(IN(8, PALETTE) == (next & 63));
		for (uint32_t at = pixels; at < pixels + PAGES * 4096; at += 1024) {
			CHECK(AT(32, at) == colour);
			AT(32, at) = next;
		}
		colour = next;
	}
}

enum {
	DISPLAY_INFO = 0x100,
	CREATE,
	UNREF,
	SET_SCANOUT,
	FLUSH,
	TRANSFER,
	ATTACH,
	DETACH,
	EDID = 0x10a,
	UPDATE_CURSOR = 0x300,
	MOVE_CURSOR
};
#define GPU(q, type, ...) command(q, (const uint32_t[14]){ type, [6] = __VA_ARGS__ })

/* False: the reply is an error, or there is none. */
static bool command(struct queue *q, const uint32_t request[14])
{
	uint32_t reply[272] = { 0 };

	task_command(request[0]);
	QUEUE_ADD(q, { request, 14 * 4, false }, { reply, sizeof(reply), true });
	queue_await(q);
	return reply[0] >> 8 == 0x11;
}

static void show_resource(struct queue *q, struct queue *cursor, uint32_t id)
{
	uint32_t picture[SIDE * SIDE] = { id };

	CHECK(GPU(q, CREATE, id, 2, SIDE, SIDE));
	CHECK(GPU(q, ATTACH, id, 1, address_of(picture), 0, sizeof(picture)));
	CHECK(GPU(q, SET_SCANOUT, 0, 0, SIDE, SIDE, 0, id));
	CHECK(GPU(q, TRANSFER, 0, 0, SIDE, SIDE, 0, 0, id));
	CHECK(GPU(q, FLUSH, 0, 0, SIDE, SIDE, id));
	CHECK(!GPU(cursor, UPDATE_CURSOR, 0, 1, 1, 0, id));
	CHECK(!GPU(cursor, MOVE_CURSOR, 0, 2, 2, 0, id));
	CHECK(GPU(q, DETACH, id));
	if (id % 2 == 0) /* the reset gets the others */
		CHECK(GPU(q, UNREF, id) && !GPU(q, UNREF, id));
}

void drive_virtio_gpu(uint32_t device)
{
	struct queue q, cursor;
	struct virtio v;

	drive_vga(device);
	for (int i = 0; i < 4; i++) {
		virtio_begin(&v, device, 2);
		virtio_queue(&v, &q, 0);
		virtio_queue(&v, &cursor, 1);
		virtio_start(&v);
		CHECK(GPU(&q, DISPLAY_INFO, 0) && GPU(&q, EDID, 0));
		for (uint32_t id = 1; id < 6; id++)
			show_resource(&q, &cursor, id);
		virtio_reset(&v);
	}
}
