/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ahci.c - a task for each SATA drive, with the queued commands of QEMU's hw/ide/ahci.c. */
#include "ata_drive.h"

#define PORTS 6
#define FAILED (1u << 30)
#define SIGNATURE_CD 0xeb140101

enum {
	LIST = 0,
	RECEIVED = 8,
	INTERRUPTS = 0x10,
	COMMAND = 0x18,
	STATUS = 0x20,
	SIGNATURE = 0x24,
	LINK = 0x28,
	CONTROL = 0x2c,
	ACTIVE = 0x34,
	ISSUED = 0x38
};
enum { STARTED = 1, RECEIVES = 0x10 };
enum { REGISTERS_FIS = 0x40, BITS_FIS = 0x58 };
enum { READ_QUEUED = 0x60, WRITE_QUEUED };

struct port {
	struct ata_drive drive;
	uint32_t at;
	uint32_t list[32][8] ALIGNED(4096);
	uint8_t received[256] ALIGNED(4096); /* a page that only QEMU dirties, for a while */
	struct table {
		uint8_t fis[64], packet[64];
		uint32_t region[32];
	} table[QUEUED] ALIGNED(4096);
};

static uint32_t port_at(uint32_t device, uint32_t n)
{
	return pci_bar(device, 5) + 0x100 + 0x80 * n;
}

static void prepare(struct port *p, uint32_t slot, const struct ata_command *c)
{
	struct table *t = &p->table[slot];

	*t = (struct table){
		.fis = { 0x27, 0x80, c->opcode, c->feature, (uint8_t)c->sector,
			 (uint8_t)(c->sector >> 8), (uint8_t)(c->sector >> 16), 0x40,
			 [12] = c->count },
		.region = { address_of(c->data), 0, 0, c->bytes - 1 },
	};
	if (c->packet != NULL)
		memcpy(t->packet, c->packet, 12);
	p->list[slot][0] = 5 | (c->packet != NULL) << 5 | c->writes << 6 | (c->bytes > 0) << 16;
	p->list[slot][1] = 0;
	p->list[slot][2] = address_of(t);
	p->received[REGISTERS_FIS] = p->received[BITS_FIS] = 0;
	AT(32, p->at + INTERRUPTS) = ~0u;
}

static bool run(struct ata_drive *d, const struct ata_command *c)
{
	struct port *p = (struct port *)d;

	/* QEMU 10.0 loops for ever after a reset in a transfer by PIO, which it does not cancel. */
	bool is_pio = c->bytes > 0 && !c->dma;

	reboot_blockers += is_pio;
	prepare(p, 0, c);
	AT(32, p->at + ISSUED) = 1;
	AWAIT(AT(32, p->at + INTERRUPTS) & (AT(32, p->at + ISSUED) == 0 ? FAILED | 1 : FAILED));
	reboot_blockers -= is_pio;
	CHECK(p->received[REGISTERS_FIS] == 0x34);
	if ((AT(32, p->at + STATUS) & ATA_ERROR) == 0)
		return true;
	AT(32, p->at + COMMAND) = RECEIVES;
	AT(32, p->at + COMMAND) = RECEIVES | STARTED;
	return false;
}

/* Without NCQ, the end of one command starts the next. */
static void run_many(struct port *p, struct medium *m, bool writes, bool ncq)
{
	uint32_t first = random_below(BLOCKS - QUEUED + 1), all = (1 << QUEUED) - 1;
	struct ata_command c = { .opcode = writes ? 0x35 : 0x25,
				 .count = BLOCK_SECTORS,
				 .writes = writes,
				 .bytes = BLOCK_BYTES };
	struct block b[QUEUED];

	for (uint32_t i = 0; i < QUEUED; i++) {
		if (writes)
			medium_renew(m, first + i, &b[i]);
		if (ncq) {
			c.opcode = writes ? WRITE_QUEUED : READ_QUEUED;
			c.feature = BLOCK_SECTORS;
			c.count = (uint8_t)(i << 3);
		}
		c.sector = (first + i) * BLOCK_SECTORS;
		c.data = &b[i];
		prepare(p, i, &c);
	}
	task_command(c.opcode);
	AT(32, p->at + ACTIVE) = ncq ? all : 0;
	AT(32, p->at + ISSUED) = all;
	AWAIT((AT(32, p->at + ISSUED) | AT(32, p->at + ACTIVE)) == 0);
	CHECK(ncq ? p->received[BITS_FIS] == 0xa1 : p->list[QUEUED - 1][1] == BLOCK_BYTES);
	for (uint32_t i = 0; i < QUEUED; i++)
		medium_check(m, first + i, &b[i]);
}

static void drive_port(uint32_t which)
{
	struct port p = { .drive.run = run, .at = port_at(which >> 8, which & 0xff) };
	struct medium *m = medium_of(which >> 8, which & 0xff);

	AT(32, p.at + CONTROL) = 1; /* COMRESET */
	rest(1);
	AT(32, p.at + CONTROL) = 0;
	AT(32, p.at + LIST) = address_of(p.list);
	AT(32, p.at + RECEIVED) = address_of(p.received);
	AT(32, p.at + COMMAND) = RECEIVES | STARTED;
	if (AT(32, p.at + SIGNATURE) == SIGNATURE_CD) {
		ata_cd_round(&p.drive);
	} else {
		for (int i = 0; i < 16; i++)
			run_many(&p, m, i & 1, i & 2);
		ata_disk_round(&p.drive, m);
	}
	AT(32, p.at + COMMAND) = 0;
}

void ahci_add_tasks(uint32_t device)
{
	for (uint32_t n = 0; n < PORTS; n++)
		if ((AT(32, port_at(device, n) + LINK) & 15) == 3)
			task_add("ich9-ahci", drive_port, device << 8 | n);
}
