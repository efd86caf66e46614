/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ata_drive.c - see ata_drive.h. */
#include "ata_drive.h"

#include "scsi_unit.h"

#define RUN(d, ...) run(d, &(const struct ata_command){ __VA_ARGS__ })
#define SMART_KEY 0xc24f00

enum {
	TRIM = 6,
	PACKET = 0xa0,
	IDENTIFY_PACKET = 0xa1,
	SMART = 0xb0,
	SET_MULTIPLE = 0xc6,
	IDENTIFY = 0xec,
	SET_FEATURES = 0xef
};

static bool run(struct ata_drive *d, const struct ata_command *c)
{
	task_command(c->opcode);
	return d->run(d, c);
}

static void transfer(struct ata_drive *d, struct medium *m)
{
	static const struct {
		uint8_t read, write;
		bool dma;
	} pairs[] = {
		{ 0x20, 0x30, false }, { 0x21, 0x31, false }, { 0x24, 0x34, false },
		{ 0x20, 0x3c, false }, { 0xc4, 0xc5, false }, { 0x29, 0x39, false },
		{ 0xc8, 0xca, true },  { 0xc9, 0xcb, true },  { 0x25, 0x35, true },
	};
	struct block b;

	for (size_t i = 0; i < COUNT(pairs); i++) {
		uint32_t n = random_below(BLOCKS);
		struct ata_command c = { .opcode = pairs[i].read,
					 .count = BLOCK_SECTORS,
					 .dma = pairs[i].dma,
					 .sector = n * BLOCK_SECTORS,
					 .bytes = BLOCK_BYTES,
					 .data = &b };

		CHECK(run(d, &c));
		medium_check(m, n, &b);
		medium_renew(m, n, &b);
		c.opcode = pairs[i].write;
		c.writes = true;
		CHECK(run(d, &c));
	}
}

static void trim(struct ata_drive *d)
{
	struct block b = { 0 };

	for (size_t i = 0; i < RANGES; i++) {
		b.word[2 * i] = (uint32_t)(BLOCKS + 2 * i) * BLOCK_SECTORS;
		b.word[2 * i + 1] = BLOCK_SECTORS << 16;
	}
	CHECK(RUN(d, .opcode = TRIM, .feature = 1, .count = 1, .dma = true, .writes = true,
		  .bytes = 512, .data = &b));
}

void ata_disk_round(struct ata_drive *d, struct medium *m)
{
	/* Recalibrate, the size, verify, seek, power management and flush. */
	static const uint8_t without_data[] = { 0x10, 0x27, 0xf8, 0x40, 0x41, 0x42, 0x70, 0x94,
						0x95, 0x96, 0x97, 0x98, 0x99, 0xe0, 0xe1, 0xe2,
						0xe3, 0xe5, 0xe6, 0xf5, 0xe7, 0xea };
	struct block b;

	CHECK(RUN(d, .opcode = IDENTIFY, .bytes = 512, .data = &b));
	CHECK(equal((uint8_t *)&b + 54, "EQUM", 4));
	CHECK(RUN(d, .opcode = SET_MULTIPLE, .count = (uint8_t)(2 << random_below(3))));
	CHECK(RUN(d, .opcode = SET_FEATURES,
		  .feature = random_below(2) ? 2 : 0x82)); /* the cache */
	CHECK(RUN(d, .opcode = SMART, .feature = 0xd8, .sector = SMART_KEY));
	CHECK(RUN(d, .opcode = SMART, .feature = 0xd0, .sector = SMART_KEY, .bytes = 512,
		  .data = &b));
	transfer(d, m);
	for (size_t i = 0; i < COUNT(without_data); i++)
		CHECK(RUN(d, .opcode = without_data[i], .count = 1));
	for (int i = 0; i < 4; i++)
		trim(d);
	CHECK(!RUN(d, .opcode = IDENTIFY_PACKET));
	round_done("ide-hd");
}

/* On IDE, QEMU cannot save two things: a reply that waits for its DMA, unless it is a read's, and the
 * position in a read by PIO.  Such a read must fail after a takeover, and work when it is repeated. */
static bool run_packet(struct scsi_unit *u, const uint8_t *cdb, uint32_t bytes, bool writes)
{
	struct ata_drive *d = u->transport;
	bool reads = bytes == BLOCK_BYTES, dma = (d->is_ide ? reads : bytes > 0) && random_below(2);
	const struct ata_command c = { .opcode = PACKET,
				       .feature = dma,
				       .dma = dma,
				       .writes = writes,
				       .sector = CD_SECTOR_BYTES << 8,
				       .bytes = bytes,
				       .data = &u->data,
				       .packet = cdb };

	task_command((uint32_t)dma << 16 | PACKET << 8 | cdb[0]);
	for (int tries = d->is_ide && reads && !dma ? 3 : 1; tries > 0; tries--)
		if (d->run(d, &c))
			return true;
	return false;
}

void ata_cd_round(struct ata_drive *d)
{
	struct scsi_unit u = { .run = run_packet, .transport = d, .is_atapi = true };

	CHECK(RUN(d, .opcode = IDENTIFY_PACKET, .bytes = 512, .data = &u.data));
	scsi_cd_round(&u);
	round_done("ide-cd");
}
