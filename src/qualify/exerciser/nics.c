/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nics.c - each NIC broadcasts frames, and checks those of the others.  A frame may be lost, but not
 * changed.  A round in which enough have come counts for the kind "MODEL input" too.
 *
 * Some frames are TCP, which their NIC cuts in two.  Such a piece counts for "MODEL segments".
 */
#include "virtio_ring.h"

#define FRAME_BYTES 256
#define SLOTS 16
#define ENOUGH 32
#define SENDS_MAX 1000 /* an e1000 receives nothing in its first second */
#define BROADCAST "\xff\xff\xff\xff\xff\xff"
#define FURTHER_MAC "\2\2\0\0\0\1"
#define GROUP "\1\0\x5e\0\0\1"
#define TYPE "\x88\xb5" /* for local experiments */

enum { IP_AT = 14, TCP_AT = 34, PAYLOAD_AT = 54, SEGMENT_BYTES = (FRAME_BYTES - PAYLOAD_AT) / 2 };
enum model { VIRTIO, E1000, E1000E, RTL8139, MODELS };

struct traffic {
	uint8_t out[FRAME_BYTES], in[SLOTS][2048];
	uint32_t sent, taken, good;
};

/* False: the round is over. */
static bool next_frame(struct traffic *t, uint32_t device, const char *kind)
{
	uint32_t seed = random_below(256);

	rest(3);
	memcpy(t->out, BROADCAST "\2\0\0\0\0\0" TYPE, 14);
	put_big(t->out + 10, device, 2);
	for (uint32_t i = 14; i < FRAME_BYTES; i++)
		t->out[i] = (uint8_t)(seed + i);
	if (t->good >= ENOUGH && t->sent >= SLOTS) {
		round_done(kind);
		return false;
	}
	return t->sent < SENDS_MAX;
}

/* Turns some frames into TCP.  The sequence number is that of the first byte, and the port the model. */
static bool make_tcp(struct traffic *t, enum model model)
{
	static const uint8_t headers[PAYLOAD_AT - IP_AT] = {
		0x45, 0,   0, FRAME_BYTES - IP_AT, [8] = 1, 6, [12] = 198, 51, 100, 1, 198,
		51,   100, 2, [32] = 0x50,	   0x10
	};

	if (random_below(4) != 0)
		return false;
	put_big(t->out + 12, 0x800, 2);
	memcpy(t->out + IP_AT, headers, sizeof(headers));
	put_big(t->out + TCP_AT, model, 2);
	put_big(t->out + TCP_AT + 4, t->out[PAYLOAD_AT], 4);
	return true;
}

static void check_segment(const uint8_t *frame)
{
	static const char *const kinds[] = { "virtio-net-pci segments", "e1000 segments",
					     "e1000e segments", "rtl8139 segments" };
	uint32_t model = get_big(frame + TCP_AT, 2), sequence = get_big(frame + TCP_AT + 4, 4);
	uint32_t bytes = get_big(frame + IP_AT + 2, 2) - (PAYLOAD_AT - IP_AT);

	if ((get_big(frame + IP_AT + 6, 2) & 0x1fff) != 0)
		return; /* the e1000e of QEMU 7.2 makes IP fragments instead */
	task_command(bytes << 16 | model);
	CHECK(model < MODELS && bytes <= SEGMENT_BYTES);
	for (uint32_t i = 0; i < bytes; i++)
		CHECK(frame[PAYLOAD_AT + i] == (uint8_t)(sequence + i));
	if (bytes > 0)
		round_done(kinds[model]);
}

/* The hosts send frames of their own. */
static void take_frame(struct traffic *t, uint8_t *frame)
{
	CHECK(!equal(frame + 6, "\0\0\0\0\0\0\0\0", 8));
	if (equal(frame + 12, TYPE, 2)) {
		for (uint32_t i = 15; i < FRAME_BYTES; i++)
			CHECK(frame[i] == (uint8_t)(frame[i - 1] + 1));
		t->good++;
	} else if (equal(frame, BROADCAST "\2\0\0\0", 10)) {
		check_segment(frame);
	}
	memset(frame, 0, FRAME_BYTES);
	t->taken++;
}

/* ---- hw/net/virtio-net.c ---- */

enum {
	HEAD_BYTES = 12,
	HAS_CHECKSUMS = 3,
	HAS_OFFLOADS = 4,
	HAS_SEGMENTATION = 1 << 11,
	HAS_MERGING = 1 << 15,
	HAS_CONTROL = 0x9f << 16
};

static void control(struct queue *q, uint8_t class, uint8_t command, const void *data,
		    uint32_t bytes)
{
	const uint8_t head[] = { class, command };
	uint8_t status = 0xff;

	task_command((uint32_t)class << 8 | command);
	QUEUE_ADD(q, { head, 2, false }, { data, bytes, false }, { &status, 1, true });
	queue_await(q);
	CHECK(status == 0);
}

static void set_filters(struct queue *q, const uint8_t *mac)
{
	for (uint8_t mode = 0; mode < 6; mode++) /* the last one would refuse broadcasts */
		control(q, 0, mode, &(uint8_t){ mode < 5 && random_below(2) }, 1);
	control(q, 1, 0, "\1\0\0\0" FURTHER_MAC "\2\0\0\0" GROUP BROADCAST, 26);
	control(q, 1, 1, mac, 6);
	control(q, 2, 0, "\7", 2); /* a VLAN comes, and goes */
	control(q, 2, 1, "\7", 2);
	control(q, 2, 0, &(uint16_t){ (uint16_t)random_below(4096) }, 2); /* another one stays */
	if ((q->v->features & HAS_OFFLOADS) && (q->v->features & HAS_CHECKSUMS))
		control(q, 5, 0, &(uint64_t){ 0 }, 8);
}

void drive_virtio_net(uint32_t device)
{
	const uint8_t head[HEAD_BYTES] = { 0 }, mac[6] = { 2, 1, (uint8_t)random_below(256) };
	const uint16_t tcp_head[HEAD_BYTES / 2] = { 0x101, PAYLOAD_AT, SEGMENT_BYTES, TCP_AT, 16 };
	struct queue in, out, commands;
	struct traffic t = { 0 };
	struct virtio v;

	virtio_begin(&v, device,
		     HAS_CHECKSUMS | HAS_OFFLOADS | HAS_SEGMENTATION | HAS_MERGING | HAS_CONTROL);
	virtio_queue(&v, &in, 0);
	virtio_queue(&v, &out, 1);
	virtio_queue(&v, &commands, 2);
	virtio_start(&v);
	set_filters(&commands, mac);
	for (; next_frame(&t, device, "virtio-net-pci input"); t.sent++) {
		bool is_tcp = (v.features & HAS_SEGMENTATION) && make_tcp(&t, VIRTIO);

		while ((uint16_t)t.taken != queue_used(&in))
			take_frame(&t, t.in[t.taken % SLOTS] + HEAD_BYTES);
		while (in.added != (uint16_t)(t.taken + SLOTS))
			QUEUE_ADD(&in, { t.in[in.added % SLOTS], sizeof(t.in[0]), true });
		QUEUE_ADD(&out, { is_tcp ? (const void *)tcp_head : head, HEAD_BYTES, false },
			  { t.out, FRAME_BYTES, false });
		queue_await(&out);
	}
	CHECK(AT(8, v.config + 2) == mac[2]);
	virtio_reset(&v);
}

/* ---- hw/net/e1000.c and e1000e_core.c ---- */

enum { CTRL = 0, ICR = 0xc0, RCTL = 0x100, TCTL = 0x400, RX = 0x2800, TX = 0x3800 };
enum { RING_BYTES = 8, RING_HEAD = 0x10, RING_TAIL = 0x18 };
enum { LAST = 1 << 24, REPORT = 1 << 27, EXTENDED = 1 << 29, IS_DATA = 1 << 20, DONE = 1 };
enum { IS_TCP = 3 << 24, SEGMENTS = 1 << 26, CHECKSUMS = 3 << 8 };

struct descriptor {
	uint32_t word[4];
} ALIGNED(16);

static void e1000_ring(uint32_t at, const struct descriptor *ring, uint32_t tail)
{
	AT(32, at) = address_of(ring);
	AT(32, at + RING_BYTES) = SLOTS * sizeof(*ring);
	AT(32, at + RING_HEAD) = 0;
	AT(32, at + RING_TAIL) = tail;
}

static void e1000_submit(uint32_t at, struct descriptor *ring, struct descriptor d)
{
	uint32_t tail = AT(32, at + TX + RING_TAIL);

	d.word[2] |= REPORT;
	ring[tail] = d;
	AT(32, at + TX + RING_TAIL) = (tail + 1) % SLOTS;
	AWAIT((ring[tail].word[3] & DONE) && (AT(32, at + ICR) & 1));
	AT(32, at + ICR) = ~0u;
}

static void e1000_send(uint32_t at, struct descriptor *ring, const uint8_t *data, uint32_t command)
{
	e1000_submit(at, ring,
		     (struct descriptor){ { address_of(data), 0, command,
					    command & SEGMENTS ? CHECKSUMS : 0 } });
}

static const struct descriptor tcp_context = { {
	(TCP_AT - 1) << 16 | (IP_AT + 10) << 8 | IP_AT,
	(TCP_AT + 16) << 8 | TCP_AT,
	EXTENDED | SEGMENTS | IS_TCP | 2 * SEGMENT_BYTES,
	SEGMENT_BYTES << 16 | PAYLOAD_AT << 8,
} };

void drive_e1000(uint32_t device)
{
	bool is_e1000 = pci_read(device, 0) >> 16 == 0x100e;
	uint32_t first = is_e1000 ? FRAME_BYTES / 2 : 0; /* an e1000e waits for no second part */
	const char *kind = is_e1000 ? "e1000 input" : "e1000e input";
	uint32_t at = pci_bar(device, 0), usual = random_below(2) ? EXTENDED | IS_DATA : 0;
	struct descriptor in[SLOTS], out[SLOTS];
	struct traffic t = { 0 };

	AT(32, at + CTRL) |= 1 << 26; /* the reset */
	for (uint32_t i = 0; i < SLOTS; i++)
		in[i] = (struct descriptor){ { address_of(t.in[i]) } };
	e1000_ring(at + RX, in, SLOTS - 1);
	e1000_ring(at + TX, out, 0);
	AT(32, at + RCTL) = 0x4008002; /* broadcasts, without their CRC */
	AT(32, at + TCTL) = 2;
	e1000_send(at, out, NULL, EXTENDED); /* a context */
	for (; next_frame(&t, device, kind); t.sent++) {
		uint32_t format = make_tcp(&t, is_e1000 ? E1000 : E1000E) ?
					  EXTENDED | IS_DATA | SEGMENTS :
					  usual;

		for (uint32_t i; in[i = t.taken % SLOTS].word[3] & DONE;) {
			take_frame(&t, t.in[i]);
			in[i] = (struct descriptor){ { address_of(t.in[i]) } };
			AT(32, at + RX + RING_TAIL) = i;
		}
		if (format & SEGMENTS)
			e1000_submit(at, out, tcp_context);
		if (first > 0)
			e1000_send(at, out, t.out, format | first);
		e1000_send(at, out, t.out + first, format | LAST | (FRAME_BYTES - first));
	}
	AT(32, at + RCTL) = AT(32, at + TCTL) = 0;
}

/* ---- hw/net/rtl8139.c, with the rings of its C+ mode ---- */

enum {
	RTL_TX = 0x20,
	RTL_COMMAND = 0x37,
	RTL_INTERRUPTS = 0x3e,
	RTL_FILTER = 0x44,
	RTL_POLL = 0xd9,
	RTL_PLUS = 0xe0,
	RTL_RX = 0xe4
};
#define RTL_OWNS (1u << 31)
#define RTL_WRAPS (1u << 30)
#define RTL_WHOLE (3u << 28)
#define RTL_SEGMENTS (1u << 27 | SEGMENT_BYTES << 16)

static void rtl8139_offer(struct descriptor *ring, struct traffic *t, uint32_t i)
{
	ring[i] = (struct descriptor){ { 0, 0, address_of(t->in[i]) } };
	BARRIER();
	ring[i].word[0] = RTL_OWNS | (i == SLOTS - 1 ? RTL_WRAPS : 0) | sizeof(t->in[i]);
}

void drive_rtl8139(uint32_t device)
{
	uint32_t at = pci_bar(device, 1);
	struct descriptor in[SLOTS], out = { 0 };
	struct traffic t = { 0 };

	AT(8, at + RTL_COMMAND) = 0x10; /* the reset */
	for (uint32_t i = 0; i < SLOTS; i++)
		rtl8139_offer(in, &t, i);
	AT(16, at + RTL_PLUS) = 3;
	AT(32, at + RTL_RX) = address_of(in);
	AT(32, at + RTL_TX) = address_of(&out);
	AT(32, at + RTL_FILTER) = 8;
	AT(8, at + RTL_COMMAND) = 0xc;
	for (; next_frame(&t, device, "rtl8139 input"); t.sent++) {
		for (uint32_t i; (in[i = t.taken % SLOTS].word[0] & RTL_OWNS) == 0;) {
			take_frame(&t, t.in[i]);
			rtl8139_offer(in, &t, i);
		}
		out = (struct descriptor){ { RTL_OWNS | RTL_WRAPS | RTL_WHOLE | FRAME_BYTES, 0,
					     address_of(t.out) } };
		out.word[0] |= make_tcp(&t, RTL8139) ? RTL_SEGMENTS : 0;
		AT(16, at + RTL_INTERRUPTS) = 0xffff;
		AT(8, at + RTL_POLL) = 0x40;
		AWAIT((out.word[0] & RTL_OWNS) == 0 && (AT(16, at + RTL_INTERRUPTS) & 4));
	}
	AT(8, at + RTL_COMMAND) = 0;
}
