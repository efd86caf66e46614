/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virtio_small.c - the virtio devices that have few commands: RNG, balloon, serial port and input. */
#include "exerciser_board.h"
#include "virtio_ring.h"

#define REPEATS 32

static void send_buffer(struct queue *q, const void *data, uint32_t bytes)
{
	QUEUE_ADD(q, { data, bytes, false });
	queue_await(q);
}

static void begin(struct virtio *v, uint32_t device, uint32_t features, struct queue *q,
		  size_t queues)
{
	virtio_begin(v, device, features);
	for (size_t i = 0; i < queues; i++)
		virtio_queue(v, &q[i], (uint16_t)i);
	virtio_start(v);
}

void drive_virtio_rng(uint32_t device)
{
	struct virtio v;
	struct queue q;

	begin(&v, device, 0, &q, 1);
	for (int i = 0; i < REPEATS; i++) {
		uint64_t value = 0;

		QUEUE_ADD(&q, { &value, sizeof(value), true });
		queue_await(&q);
		CHECK(value != 0);
	}
	virtio_reset(&v);
}

/* The page keeps its content: no checkpoint would know that QEMU has discarded it. */
void drive_virtio_balloon(uint32_t device)
{
	enum { INFLATE, DEFLATE, STATISTICS, QUEUES, ACTUAL = 4 };
	uint32_t page[1024] ALIGNED(4096) = { 0 }, number = address_of(page) >> 12;
	const uint8_t statistic[10] = { 0 };
	struct queue q[QUEUES];
	struct virtio v;

	begin(&v, device, 2, q, QUEUES);
	QUEUE_ADD(&q[STATISTICS], { statistic, sizeof(statistic), false });
	for (uint32_t i = 1; i < REPEATS; i++) {
		send_buffer(&q[INFLATE], &number, sizeof(number));
		send_buffer(&q[DEFLATE], &number, sizeof(number));
		AT(32, v.config + ACTUAL) = page[i] = i;
		rest(3);
		CHECK(AT(32, v.config + ACTUAL) == i && page[i - 1] == i - 1);
	}
	virtio_reset(&v);
}

/* Port 1 is the guest agent's.  remusd reads only after a request, and gets that back. */
void drive_virtio_serial(uint32_t device)
{
	enum { EVENTS = 2, CONTROL, INPUT, OUTPUT, QUEUES };
	enum { DEVICE_READY = 0, PORT_ADD = 1, PORT_READY = 3, PORT_OPEN = 6, YES = 1 << 16 };
	uint32_t event[8][16] = { 0 }, data[256] = { 0 };
	struct queue q[QUEUES];
	struct virtio v;
	size_t n = 0;

	begin(&v, device, 2, q, QUEUES);
	for (size_t i = 0; i < COUNT(event); i++)
		QUEUE_ADD(&q[EVENTS], { event[i], sizeof(event[i]), true });
	rest(REPEATS); /* so that takeovers and connections often fall in between */
	send_buffer(&q[CONTROL], (uint32_t[]){ 0, DEVICE_READY | YES }, 8);
	/* QEMU tells of each change of the host's connection, even before it has announced the port,
	 * and drops an event for which it has no buffer (hw/char/virtio-serial-bus.c). */
	while (n < COUNT(event) && (uint16_t)event[n][1] == PORT_OPEN)
		n++;
	CHECK(n == COUNT(event) || (event[n][0] == 1 && event[n][1] == (PORT_ADD | YES)));
	send_buffer(&q[CONTROL], (uint32_t[]){ 1, PORT_READY | YES }, 8);
	send_buffer(&q[CONTROL], (uint32_t[]){ 1, PORT_OPEN | YES }, 8);
	QUEUE_ADD(&q[INPUT], { data, sizeof(data), true });
	rest(REPEATS);
	if (queue_used(&q[INPUT]) != 0) {
		CHECK(data[0] != 0);
		QUEUE_ADD(&q[OUTPUT],
			  { data, 64, false }); /* it stays there if remusd has given up */
	}
	while (AT(8, EXERCISER_FLOOD) != 0) {
		AT(8, EXERCISER_FLOOD) = 1; /* a write from outside is in no checkpoint */
		send_buffer(&q[OUTPUT], q, sizeof(q));
	}
	send_buffer(&q[CONTROL], (uint32_t[]){ 1, PORT_OPEN }, 8);
	virtio_reset(&v);
	round_done("virtserialport");
}

/* Its type and code; an axis has any code. */
static void check_event(uint32_t event)
{
	enum {
		SYNC,
		KEY,
		RELATIVE,
		ABSOLUTE,
		KEY_A = 30 << 16 | KEY,
		LEFT_BUTTON = 0x110 << 16 | KEY
	};

	if (event == KEY_A || event == LEFT_BUTTON)
		round_done(event == KEY_A ? "keys" : "clicks");
	else
		CHECK(event == SYNC || (uint16_t)event == RELATIVE || (uint16_t)event == ABSOLUTE);
}

void drive_virtio_input(uint32_t device)
{
	enum { EVENTS, STATUS, QUEUES, SELECT_NAME = 1, LED = 0x11 };
	struct queue q[QUEUES];
	uint64_t event[REPEATS];
	struct virtio v;
	uint8_t initial;

	begin(&v, device, 0, q, QUEUES);
	memset(event, 0xff, sizeof(event));
	for (size_t i = 0; i < COUNT(event); i++)
		QUEUE_ADD(&q[EVENTS], { &event[i], sizeof(event[i]), true });
	do { /* QEMU does not save the selection */
		AT(8, v.config) = SELECT_NAME;
		initial = AT(8, v.config + 8 + sizeof("QEMU Virtio"));
	} while (initial == 0);
	rest(REPEATS);
	for (uint32_t i = 0; initial == 'K' && i < REPEATS; i++)
		send_buffer(&q[STATUS], (uint32_t[]){ LED, i & 1 }, 8);
	virtio_reset(&v);
	for (uint16_t i = 0; i < queue_used(&q[EVENTS]); i++)
		check_event((uint32_t)event[i]);
	round_done(initial == 'K' ? "virtio-keyboard-pci" :
		   initial == 'M' ? "virtio-mouse-pci" :
				    "virtio-tablet-pci");
}
