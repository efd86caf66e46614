/* SPDX-License-Identifier: GPL-2.0-or-later */
/* scsi_unit.c - see scsi_unit.h. */
#include "scsi_unit.h"

#define CDB(...) ((const uint8_t[CDB_BYTES]){ __VA_ARGS__ })
#define LONG_BLOCKS 160 /* QEMU repeats a sector in steps of 128 blocks */

enum {
	TEST_UNIT_READY = 0,
	REQUEST_SENSE = 3,
	MODE_SELECT = 0x15,
	MODE_SENSE = 0x1a,
	START_STOP = 0x1b,
	READ_CAPACITY = 0x25,
	WRITE_SAME_10 = 0x41,
	UNMAP = 0x42,
	MODE_SELECT_10 = 0x55,
	WRITE_SAME_16 = 0x93,
	READ_CD = 0xbe
};

/* They leave the medium alone. */
struct query {
	uint8_t bytes, cdb[CDB_BYTES];
};

static const struct query of_all[] = {
	{ 18, { REQUEST_SENSE, [4] = 18 } },
	{ 36, { 0x12, [4] = 36 } },	/* INQUIRY */
	{ 0, { 0x1e, [4] = 1 } },	/* PREVENT MEDIUM REMOVAL */
	{ 0, { 0x2b } },		/* SEEK */
	{ 8, { 0x5a, 0, 1, [8] = 8 } }, /* MODE SENSE (10) */
	{ 0, { 0x1e } },
};
static const struct query of_disks[] = {
	{ 64, { 0x12, 1, 0xb0, 0, 64 } }, /* INQUIRY, of the limits */
	{ 0, { START_STOP, [4] = 1 } },
	{ 0, { 0x2f, [8] = 1 } }, /* VERIFY, thrice */
	{ 0, { 0xaf, [9] = 1 } },
	{ 0, { 0x8f, [13] = 1 } },
	{ 0, { 0x35 } },		   /* SYNCHRONIZE CACHE */
	{ 32, { 0x9e, 0x10, [13] = 32 } }, /* READ CAPACITY (16) */
	{ 64, { 0xa0, [9] = 64 } },	   /* REPORT LUNS */
};
static const struct query of_cds[] = {
	{ 12, { 0x43, [8] = 12 } },	       /* READ TOC */
	{ 8, { 0x46, [8] = 8 } },	       /* GET CONFIGURATION */
	{ 8, { 0x4a, 1, [4] = 16, [8] = 8 } }, /* GET EVENT STATUS NOTIFICATION */
	{ 8, { 0x51, [8] = 8 } },	       /* READ DISC INFORMATION */
	{ 8, { 0xad, [7] = 0xff, [9] = 8 } },  /* READ DVD STRUCTURE */
	{ 8, { 0xbd, [9] = 8 } },	       /* MECHANISM STATUS */
};

static bool run(struct scsi_unit *u, const uint8_t *cdb, uint32_t bytes, bool writes)
{
	task_command(cdb[0]);
	return u->run(u, cdb, bytes, writes);
}

static void ask(struct scsi_unit *u, const struct query *q, size_t n)
{
	for (; n > 0; n--, q++)
		CHECK(run(u, q->cdb, q->bytes, false));
}

/* A reset and a new medium are reported first. */
static void become_ready(struct scsi_unit *u)
{
	for (int i = 0; !run(u, CDB(TEST_UNIT_READY), 0, false); i++) {
		CHECK(i < 4);
		if (u->is_atapi)
			ask(u, of_all, 1);
	}
	CHECK(run(u, CDB(READ_CAPACITY), 8, false));
	u->sectors = BLOCK_BYTES / get_big((uint8_t *)&u->data + 4, 4);
	ask(u, of_all, COUNT(of_all));
}

/* The first three bits of an opcode give the layout. */
static void address(const struct scsi_unit *u, uint8_t *cdb, uint32_t n, uint32_t blocks)
{
	static const uint8_t sector_at[] = { 2, 4, 4, 0, 8, 4 }, count_at[] = { 3, 7, 7, 0, 12, 8 };

	put_big(cdb + (cdb[0] == READ_CD ? 7 : count_at[cdb[0] >> 5]), blocks * u->sectors, 2);
	put_big(cdb + sector_at[cdb[0] >> 5], n * u->sectors, 2);
}

/* `m` is NULL for a read-only image. */
static void read_block(struct scsi_unit *u, uint8_t opcode, const struct medium *m, uint32_t n)
{
	uint8_t cdb[CDB_BYTES] = { opcode, [9] = opcode == READ_CD ? 0x10 : 0 };

	address(u, cdb, n, 1);
	CHECK(run(u, cdb, BLOCK_BYTES, false));
	if (m != NULL)
		medium_check(m, n, &u->data);
	else
		medium_check_image(n, &u->data);
}

static void write_block(struct scsi_unit *u, uint8_t opcode, struct medium *m, uint32_t n)
{
	bool same = opcode == WRITE_SAME_10 || opcode == WRITE_SAME_16;
	uint8_t cdb[CDB_BYTES] = { opcode };

	address(u, cdb, n, 1);
	medium_renew(m, n, &u->data);
	if (opcode >> 5 != 0 && random_below(2)) {
		cdb[1] = 8; /* FUA, or UNMAP in a WRITE SAME */
		memset(&u->data, 0, BLOCK_BYTES);
		m->stamp[n] = STAMP_ZEROES;
	}
	CHECK(run(u, cdb, same ? BLOCK_BYTES / u->sectors : BLOCK_BYTES, true));
}

static void write_in_steps(struct scsi_unit *u)
{
	uint8_t cdb[CDB_BYTES] = { WRITE_SAME_16 }, last[CDB_BYTES] = { 0x28 };
	struct medium m;

	medium_renew(&m, 0, &u->data);
	address(u, cdb, BLOCKS, LONG_BLOCKS);
	address(u, last, BLOCKS + LONG_BLOCKS - 1, 1);
	CHECK(run(u, cdb, BLOCK_BYTES / u->sectors, true) && run(u, last, BLOCK_BYTES, false));
	medium_check(&m, 0, &u->data);
}

static void unmap(struct scsi_unit *u)
{
	enum { BYTES = 8 + 16 * RANGES };
	uint8_t *list = memset(&u->data, 0, BYTES);

	put_big(list, (BYTES - 2) << 16 | (BYTES - 8), 4);
	for (size_t i = 0; i < RANGES; i++) {
		put_big(list + 12 + 16 * i, (uint32_t)(BLOCKS + 2 * i) * u->sectors, 4);
		put_big(list + 16 + 16 * i, u->sectors, 4);
	}
	CHECK(run(u, CDB(UNMAP, [7] = BYTES >> 8, BYTES & 0xff), BYTES, true));
}

static bool has_cache(struct scsi_unit *u)
{
	CHECK(run(u, CDB(MODE_SENSE, 8, 8, 0, 24), 24, false));
	return ((const uint8_t *)&u->data)[6] & 4;
}

static void set_cache(struct scsi_unit *u, bool on)
{
	uint8_t *list = memset(&u->data, 0, 28);

	memcpy(list + (on ? 8 : 4), (uint8_t[]){ 8, 18, on ? 4 : 0 }, 3);
	CHECK(on ? run(u, CDB(MODE_SELECT_10, 0x10, [8] = 28), 28, true) :
		   run(u, CDB(MODE_SELECT, 0x10, [4] = 24), 24, true));
}

void scsi_disk_round(struct scsi_unit *u, struct medium *m)
{
	static const uint8_t reads[] = { 0x08, 0x28, 0xa8, 0x88 };
	static const uint8_t writes[] = { 0x0a, 0x2a, 0xaa,	     0x8a,	   0x2e,
					  0xae, 0x8e, WRITE_SAME_10, WRITE_SAME_16 };
	const uint8_t *mode = (const uint8_t *)&u->data;

	become_ready(u);
	ask(u, of_disks, COUNT(of_disks));
	CHECK(run(u, CDB(MODE_SENSE, 8, 8, 0, 24), 24, false));
	if (mode[2] & 0x80) { /* write-protected */
		for (size_t i = 0; i < COUNT(reads); i++)
			read_block(u, reads[i], NULL, random_below(BLOCKS));
		return;
	}
	set_cache(u, false);
	for (size_t i = 0; i < COUNT(writes); i++) {
		uint32_t n = random_below(BLOCKS);

		read_block(u, reads[i % COUNT(reads)], m, n);
		write_block(u, writes[i], m, n);
	}
	CHECK(!has_cache(u));
	set_cache(u, true);
	write_in_steps(u);
	for (int i = 0; i < 4; i++)
		unmap(u);
	CHECK(has_cache(u));
}

void scsi_cd_round(struct scsi_unit *u)
{
	(void)run(u, of_all[0].cdb, of_all[0].bytes, false); /* it may report a reset */
	(void)run(u, CDB(START_STOP, [4] = 3), 0, false); /* a reboot may have left the tray open */
	become_ready(u);
	ask(u, of_cds, COUNT(of_cds));
	read_block(u, 0x28, NULL, random_below(BLOCKS));
	read_block(u, 0xa8, NULL, random_below(BLOCKS));
	if (u->is_atapi) {
		read_block(u, READ_CD, NULL, random_below(BLOCKS));
		CHECK(run(u, CDB(0xbb), 0, false)); /* SET CD SPEED */
	}
	CHECK(run(u, CDB(START_STOP, [4] = 2), 0, false)); /* the tray opens */
	CHECK(!run(u, CDB(TEST_UNIT_READY), 0, false));
	CHECK(run(u, CDB(START_STOP, [4] = 3), 0, false));
}
