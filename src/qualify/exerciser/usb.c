/* SPDX-License-Identifier: GPL-2.0-or-later */
/* usb.c - the control requests and reports of QEMU's hw/usb/dev-hid.c, through each host controller. */
#include "bare.h"

#define REPORTS 4

struct pipe {
	/* Carries out `setup`, whose reply goes to `data`. */
	void (*transfer)(struct pipe *p);
	/* Waits for a report from the interrupt endpoint, into `data`.  REPORTS times in a round. */
	void (*receive)(struct pipe *p, uint32_t bytes);
	struct setup {
		uint8_t type, request;
		uint16_t value, index, bytes;
	} setup ALIGNED(32);
	uint8_t data[24];
};

static void request(struct pipe *p, uint8_t type, uint8_t number, uint16_t value, uint16_t bytes)
{
	task_command((uint32_t)type << 8 | number);
	p->setup = (struct setup){ type, number, value, 0, bytes };
	memset(p->data, 0, sizeof(p->data));
	p->transfer(p);
}

/* Without input, the idle timer ends the transfer. */
static void take_reports(struct pipe *p, uint32_t kind)
{
	enum { KEYBOARD = 2, KEY_A = 4, LEFT_BUTTON = 1 };

	request(p, 0x21, 10, 8 << 8, 0); /* SET_IDLE: 32 ms */
	for (int i = 0; i < REPORTS; i++) {
		uint8_t pressed;

		memset(p->data, 0xff, sizeof(p->data));
		p->receive(p, 4 + 2 * kind);
		pressed = p->data[kind == KEYBOARD ? 2 : 0];
		if (pressed == 0)
			continue;
		CHECK(pressed == (kind == KEYBOARD ? KEY_A : LEFT_BUTTON));
		round_done(kind == KEYBOARD ? "keys" : "clicks");
	}
}

static void hid_round(struct pipe *p)
{
	static const char *const kinds[] = { "usb-mouse", "usb-tablet", "usb-kbd" };
	uint32_t kind;

	request(p, 0x80, 6, 0x100, 18); /* GET_DESCRIPTOR */
	kind = p->data[15] - 2u;
	CHECK(kind < COUNT(kinds));
	request(p, 0, 9, 1, 0);		/* SET_CONFIGURATION */
	request(p, 0x81, 6, 0x2200, 8); /* the descriptor of reports */
	CHECK(p->data[0] == 5);
	for (int i = 0; i < 4; i++) {
		uint32_t idle = 1 + random_below(255);

		request(p, 0x21, 10, (uint16_t)(idle << 8), 0); /* SET_IDLE */
		request(p, 0xa1, 1, 0x100, 3);			/* GET_REPORT */
		request(p, 0xa1, 2, 0, 1);			/* GET_IDLE */
		CHECK(p->data[0] == idle);
	}
	take_reports(p, kind);
	round_done(kinds[kind]);
}

/* ---- UHCI ---- */

enum {
	UHCI_FRAMES = 8,
	UHCI_PORTS = 16,
	UHCI_ACTIVE = 1 << 23,
	END = 1,
	IS_QUEUE = 2,
	DEPTH_FIRST = 4
};

struct uhci {
	struct pipe pipe;
	uint32_t head[4] ALIGNED(16), stage[3][4];
	uint32_t frame[1024] ALIGNED(4096);
};

static void uhci_stage(uint32_t *stage, uint32_t pid, const void *data, uint32_t bytes)
{
	stage[0] = data == NULL ? END : address_of(stage + 4) | DEPTH_FIRST;
	stage[1] = UHCI_ACTIVE;
	stage[2] = (bytes - 1) << 21 | pid;
	stage[3] = address_of(data);
}

static void uhci_transfer(struct pipe *p)
{
	struct uhci *u = (struct uhci *)p;
	bool reads = p->setup.bytes > 0;

	uhci_stage(u->stage[0], 0x2d, &p->setup, 8);
	uhci_stage(u->stage[1], 0x69, reads ? p->data : NULL, p->setup.bytes);
	uhci_stage(u->stage[2], 0xe1, NULL, 0);
	u->head[1] = address_of(u->stage);
	AWAIT(u->head[1] == END);
}

static void uhci_receive(struct pipe *p, uint32_t bytes)
{
	struct uhci *u = (struct uhci *)p;

	uhci_stage(u->stage[0], 1 << 15 | 0x69, NULL, bytes); /* the last one */
	u->stage[0][3] = address_of(p->data);
	BARRIER();
	u->head[1] = address_of(u->stage);
	AWAIT(u->head[1] == END);
}

void drive_uhci(uint32_t device)
{
	struct uhci u = { .pipe.transfer = uhci_transfer,
			  .pipe.receive = uhci_receive,
			  .head = { END, END } };
	uint32_t at = pci_bar(device, 4);

	OUT(16, at, 2); /* the reset */
	rest(10);
	for (size_t i = 0; i < COUNT(u.frame); i++)
		u.frame[i] = address_of(u.head) | IS_QUEUE;
	OUT(32, at + UHCI_FRAMES, address_of(u.frame));
	for (uint32_t port = at + UHCI_PORTS; port < at + UHCI_PORTS + 4; port += 2) {
		if ((IN(16, port) & 1) == 0)
			continue;
		OUT(16, port, 0x200);
		OUT(16, port, 4);
		OUT(16, at, 1);
		hid_round(&u.pipe);
		OUT(16, at, 0);
		OUT(16, port, 0);
	}
}

/* ---- EHCI: it drives the first port, and its companions the others ---- */

enum {
	EHCI_COMMAND = 0x20,
	EHCI_STATUS = 0x24,
	EHCI_FRAMES = 0x34,
	EHCI_LIST = 0x38,
	EHCI_CLAIM = 0x60,
	EHCI_PORTS = 0x64,
	EHCI_ACTIVE = 0x80
};

struct ehci {
	struct pipe pipe;
	uint32_t head[24] ALIGNED(32), stage[64][16], stages;
	uint32_t periodic[24] ALIGNED(32), report[REPORTS + 1][16], reports;
	uint32_t frame[1024] ALIGNED(4096);
};

/* The queue ends with a stage that is not active. */
static uint32_t *ehci_stage(struct ehci *e, uint32_t pid, const void *data, uint32_t bytes)
{
	uint32_t *stage = e->stage[e->stages++];

	stage[0] = address_of(e->stage[e->stages]);
	stage[1] = END;
	stage[3] = address_of(data);
	stage[2] = bytes << 16 | pid << 8 | (pid == 2 ? 0 : EHCI_ACTIVE);
	return stage;
}

static void ehci_transfer(struct pipe *p)
{
	struct ehci *e = (struct ehci *)p;
	uint32_t *first = ehci_stage(e, 2, &p->setup, 8),
		 *last = ehci_stage(e, 1, p->data, p->setup.bytes);

	if (p->setup.bytes > 0)
		last = ehci_stage(e, 0, NULL, 0);
	BARRIER();
	first[2] |= EHCI_ACTIVE;
	AWAIT((last[2] & 0xff) == 0);
}

static void ehci_receive(struct pipe *p, uint32_t bytes)
{
	struct ehci *e = (struct ehci *)p;
	uint32_t *stage = e->report[e->reports++];

	stage[0] = address_of(e->report[e->reports]);
	stage[1] = END;
	stage[3] = address_of(p->data);
	BARRIER();
	stage[2] = bytes << 16 | 1 << 8 | EHCI_ACTIVE;
	AWAIT((stage[2] & 0xff) == 0);
}

void ehci_claim_ports(uint32_t device)
{
	AT(32, pci_bar(device, 0) + EHCI_CLAIM) = 1;
	for (uint32_t i = 1; i < 6; i++)
		AT(32, pci_bar(device, 0) + EHCI_PORTS + 4 * i) = 0x3000;
}

void drive_ehci(uint32_t device)
{
	struct ehci e = { .pipe.transfer = ehci_transfer,
			  .pipe.receive = ehci_receive,
			  .periodic = { END, 0x86100, 1 << 30 | 1, [5] = END },
			  .head = { 0, 0x40e000, 1 << 30, [5] = END } };
	uint32_t at = pci_bar(device, 0);

	AT(32, at + EHCI_PORTS) = 0x1100; /* the reset */
	rest(1);
	AT(32, at + EHCI_PORTS) = 0x1000;
	if ((AT(32, at + EHCI_PORTS) & 4) == 0)
		return;
	e.head[0] = address_of(e.head) | IS_QUEUE;
	e.head[4] = address_of(e.stage);
	AT(32, at + EHCI_LIST) = address_of(e.head);
	e.periodic[4] = address_of(e.report);
	for (size_t i = 0; i < COUNT(e.frame); i++)
		e.frame[i] = address_of(e.periodic) | IS_QUEUE;
	AT(32, at + EHCI_FRAMES) = address_of(e.frame);
	AT(32, at + EHCI_COMMAND) = 0x31;
	hid_round(&e.pipe);
	AT(32, at + EHCI_COMMAND) = 0;
	AWAIT(AT(32, at + EHCI_STATUS) & 0x1000);
}

/* ---- xHCI: it is reset for each device, before a ring would wrap around ---- */

enum {
	XHCI_COMMAND = 0x40,
	XHCI_RING = 0x58,
	XHCI_CONTEXTS = 0x70,
	XHCI_PORTS = 0x440,
	XHCI_SEGMENTS = 0x1028,
	XHCI_TABLE = 0x1030,
	XHCI_TAKEN = 0x1038,
	XHCI_BELLS = 0x2000
};
enum {
	NORMAL = 1,
	SETUP,
	DATA,
	STATUS,
	ENABLE_SLOT = 9,
	DISABLE_SLOT,
	ADDRESS_DEVICE,
	CONFIGURE,
	EVALUATE,
	STOP_ENDPOINT = 15,
	RESET_DEVICE = 17,
	PORT_EVENT = 34
};

enum { COMMANDS = 0, CONTROL_ENDPOINT = 1, REPORT_ENDPOINT = 3 };

struct xhci {
	struct pipe pipe;
	uint32_t at;
	struct trbs {
		uint32_t trb[64][4] ALIGNED(64), n;
	} commands, events, transfers, reports;
	uint32_t segment[16], contexts[16], input[48], output[256];
};

static void add_trb(struct trbs *r, uint32_t type, uint64_t value, uint32_t bytes, uint32_t flags)
{
	const uint32_t trb[] = { (uint32_t)value, (uint32_t)(value >> 32), bytes,
				 type << 10 | flags | 1 };

	memcpy(r->trb[r->n++], trb, sizeof(trb));
}

static void ring_bell(struct xhci *x, uint32_t endpoint)
{
	const uint32_t *event;

	AT(32, x->at + XHCI_BELLS + (endpoint == COMMANDS ? 0 : 4)) = endpoint;
	do {
		event = x->events.trb[x->events.n++];
		AWAIT(event[3] & 1);
	} while ((event[3] >> 10 & 63) == PORT_EVENT);
	CHECK(event[2] >> 24 == 1);
}

static void xhci_transfer(struct pipe *p)
{
	struct xhci *x = (struct xhci *)p;
	uint64_t setup;

	memcpy(&setup, &p->setup, sizeof(setup));
	add_trb(&x->transfers, SETUP, setup, 8, 1 << 6);
	if (p->setup.bytes > 0)
		add_trb(&x->transfers, DATA, address_of(p->data), p->setup.bytes, 1 << 16);
	add_trb(&x->transfers, STATUS, 0, 0, 1 << 5);
	ring_bell(x, CONTROL_ENDPOINT);
}

static void xhci_receive(struct pipe *p, uint32_t bytes)
{
	struct xhci *x = (struct xhci *)p;

	add_trb(&x->reports, NORMAL, address_of(p->data), bytes, 1 << 5);
	ring_bell(x, REPORT_ENDPOINT);
}

static void xhci_command(struct xhci *x, uint32_t type)
{
	task_command(type);
	add_trb(&x->commands, type, address_of(x->input), 0, 1 << 24 | 1 << 16);
	ring_bell(x, COMMANDS);
}

static void xhci_point(const struct xhci *x, uint32_t at, uint32_t address)
{
	AT(32, x->at + at) = address;
	AT(32, x->at + at + 4) = 0;
}

static void xhci_round(uint32_t at, uint32_t port)
{
	struct xhci x = { .pipe.transfer = xhci_transfer,
			  .pipe.receive = xhci_receive,
			  .at = at,
			  .segment[2] = COUNT(x.events.trb),
			  .input = { 0, 3, [8] = 1 << 27, (port + 1) << 16,
				     [17] = 64 << 16 | 4 << 3 } };

	x.segment[0] = address_of(&x.events);
	x.contexts[2] = address_of(x.output);
	x.input[18] = address_of(&x.transfers) | 1;
	xhci_point(&x, XHCI_CONTEXTS, address_of(x.contexts));
	xhci_point(&x, XHCI_RING, address_of(&x.commands) | 1);
	AT(32, at + XHCI_SEGMENTS) = 1;
	xhci_point(&x, XHCI_TAKEN, address_of(&x.events));
	xhci_point(&x, XHCI_TABLE, address_of(x.segment));
	AT(32, at + XHCI_COMMAND) = 1;
	AT(32, at + XHCI_PORTS + 16 * port) = 0x210;
	xhci_command(&x, ENABLE_SLOT);
	xhci_command(&x, ADDRESS_DEVICE);
	xhci_command(&x, EVALUATE);
	x.input[1] = 1 | 1 << REPORT_ENDPOINT;
	x.input[32] = 5 << 16; /* every 4 ms */
	x.input[33] = 8 << 16 | 7 << 3;
	x.input[34] = address_of(&x.reports) | 1;
	xhci_command(&x, CONFIGURE);
	hid_round(&x.pipe);
	xhci_command(&x, STOP_ENDPOINT);
	xhci_command(&x, RESET_DEVICE);
	xhci_command(&x, DISABLE_SLOT);
	AT(32, at + XHCI_COMMAND) = 0;
	AT(32, at + XHCI_COMMAND) = 2;
}

void drive_xhci(uint32_t device)
{
	uint32_t at = pci_bar(device, 0);

	for (uint32_t port = 0; port < AT(32, at + 4) >> 24; port++)
		if (AT(32, at + XHCI_PORTS + 16 * port) & 1)
			xhci_round(at, port);
}
