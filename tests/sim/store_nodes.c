/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_nodes.c - two nodes with the guest's disks.  Protected: the owner runs the guest
 * and holds its writes, the other one takes its epochs.  Alone: the owner writes through,
 * the other one is down until a resync.  Who owns the guest is the ticket's business, and
 * right here.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store_nodes.h"

#define JOURNAL_BYTES (UINT64_C(192) << 10)
#define ON_THEIR_WAY 6u /* epochs without an acknowledgement, at most */

struct node nodes[NODES];
struct now now;

static struct formers_config formers_of(struct node *n, unsigned int keep)
{
	return (struct formers_config){ .file = { &sim_file_ops, &n->formers }, .keep = keep,
					.disks = DISKS, .region_bytes = REGION,
					.disk_bytes = { DISK_BYTES, DISK_BYTES } };
}

void nodes_init(void)
{
	const struct formers_config most = formers_of(nodes, NODES - 2);

	for (unsigned int n = 0; n < NODES; n++) {
		for (unsigned int d = 0; d < DISKS; d++) {
			sim_file_init(&nodes[n].disks[d], &nodes[n].host, SIM_DISK,
				      DISK_BYTES);
			sim_file_init(&nodes[n].maps[d], &nodes[n].host, SIM_MAP,
				      changes_file_bytes(DISK_BYTES, REGION));
		}
		sim_file_init(&nodes[n].journal, &nodes[n].host, SIM_JOURNAL,
			      JOURNAL_BYTES);
		sim_file_init(&nodes[n].note, &nodes[n].host, SIM_MAP, PAIR_BYTES);
		sim_file_init(&nodes[n].formers, &nodes[n].host, SIM_MAP,
			      formers_file_bytes(&most));
		sim_file_init(&nodes[n].hashes, &nodes[n].host, SIM_MAP,
			      (2 + 2 * DISKS) * HASHES_FILE_BYTES_MIN);
	}
}

const char *name(const struct node *n)
{
	static const char *const names[NODES] = { "A", "B", "C", "D" };

	return names[n - nodes];
}

void expect(int rc, const char *what)
{
	if (rc < 0 && !(rc == -EIO && (now.owner->host.dead || now.other->host.dead)))
		violate("%s: %s", what, strerror(-rc));
}

void start(struct node *n)
{
	struct backing_config c = {
		.disks = DISKS,
		.region_bytes = REGION,
		.journal = { &sim_file_ops, &n->journal },
		.journal_bytes = JOURNAL_BYTES,
		.hashes = { &sim_file_ops, &n->hashes },
		.seed = draw(UINT64_MAX),
	};

	/* The definition may have been changed. */
	c.formers = formers_of(n, chance(now.frail ? 60 : 90) ? now.keep : (unsigned int)draw(NODES - 1));
	for (unsigned int d = 0; d < DISKS; d++)
		c.disk[d] = (struct backing_disk){
			.file = { &sim_file_ops, &n->disks[d] },
			.map = { &sim_file_ops, &n->maps[d] },
			.bytes = DISK_BYTES,
		};
	expect(pair_open(&n->pair, &(struct store_file){ &sim_file_ops, &n->note }),
	       "note");
	expect(backing_open(&n->b, &c), "open");
	n->pair.formers |= world.broken == FORMERS_TRUSTED;
	if (n->b != NULL)
		expect(pairing_open(n->b, &n->pair), "open");
}

void stop(struct node *n, bool power_cut)
{
	backing_close(n->b);
	n->b = NULL;
	world.n->store_deaths++;
	tell("%s ends%s%s", name(n), power_cut ? ", and its host" : "",
	     n->host.dead ? ", in the middle of something" : "");
	n->host = (struct sim_host){ 0 };
	if (!power_cut)
		return;
	world.n->power_cuts++;
	for (unsigned int d = 0; d < DISKS; d++) {
		sim_file_power_cut(&n->disks[d]);
		sim_file_power_cut(&n->maps[d]);
	}
	sim_file_power_cut(&n->journal);
	sim_file_power_cut(&n->note);
	sim_file_power_cut(&n->formers);
	sim_file_power_cut(&n->hashes);
}

void hold_anew(void)
{
	struct chunks_config room = { .memory_bytes = 64 * CHUNK_BYTES };

	held_free(now.held);
	now.held = held_new(DISKS, &room);
	if (now.held == NULL)
		abort();
	now.flushed = false;
	now.settled = 0;
}

/* ---- the guest's requests ---- */
static void guest_reads(void)
{
	static uint8_t data[DISK_BYTES];
	unsigned int disk = (unsigned int)draw(DISKS);
	uint64_t sector = draw(DISK_SECTORS), at = 0,
		 bytes = (1 + draw(DISK_SECTORS - sector)) * SECTOR;
	const struct sim_file *f = &now.owner->disks[disk];

	while (at < bytes) {
		uint64_t from = sector * SECTOR + at;
		bool here;
		int64_t n = held_read(now.held, disk, from, data + at, bytes - at,
				      &here);

		if (!here)
			memcpy(data + at, f->bytes + from, (size_t)n);
		at += (uint64_t)n;
	}
	guest_expect(disk, sector, bytes / SECTOR, data);
	world.n->reads++;
}

void guest_writes(void)
{
	static uint8_t data[DISK_BYTES];
	uint64_t sector = draw(DISK_SECTORS);
	struct iovec iov = { .iov_base = data };
	const unsigned int disk = (unsigned int)draw(DISKS);
	struct run r = {
		.disk = disk,
		.kind = chance(80) ? EXTENT_DATA :
			chance(50) ? EXTENT_TRIM :
				     EXTENT_ZERO,
		.offset = sector * SECTOR,
		.iov = &iov,
		.iovs = 1,
	};
	uint64_t sectors = 1 + draw(chance(95) ? 4 : DISK_SECTORS);

	if (sectors > DISK_SECTORS - sector)
		sectors = DISK_SECTORS - sector;
	r.bytes = iov.iov_len = sectors * SECTOR;
	guest_write(r.disk, sector, sectors, r.kind == EXTENT_DATA ? data : NULL);
	if (now.alone) {
		expect(backing_through(now.owner->b, &r), "through");
		if (now.todo != NULL && world.broken != MISS_WRITES)
			todo_mark(now.todo[r.disk], r.offset, r.bytes);
	} else if (r.kind == EXTENT_DATA) {
		expect(held_write(now.held, r.disk, r.offset, data, r.bytes),
		       "write");
	} else {
		expect(held_zero(now.held, r.disk, r.offset, r.bytes,
				 r.kind == EXTENT_TRIM),
		       "zero");
	}
}

static void guest_flushes(void)
{
	if (now.lazy && chance(90))
		return;
	if (now.alone) {
		int rc = backing_flush(now.owner->b);

		expect(rc, "flush");
		if (rc == 0)
			guest_alone();
	} else {
		held_flush(now.held);
		now.flushed = true;
	}
}

/* ---- epochs ---- */
void seal(void)
{
	struct held_epoch e;

	guest_sealed(++now.sealed, now.flushed);
	expect(held_seal(now.held, now.sealed, &e), "seal");
	if (e.flushed != now.flushed)
		violate("seal: a flush went to another epoch");
	now.flushed = false;
	world.n->epochs++;
}

struct copy {
	struct backing *to;
	unsigned int runs;
};

static int add(void *ctx, const struct run *r)
{
	struct copy *c = ctx;

	if (world.broken == TORN_EPOCH && c->runs++ > 0)
		return 0;
	return backing_add(c->to, r);
}

static int journal_once(struct node *n, uint64_t epoch, bool flushed)
{
	struct copy c = { .to = n->b };
	int rc = backing_begin(n->b, epoch, flushed);

	if (rc == 0)
		rc = held_walk(now.held, epoch, add, &c);
	/* The stream broke off in the middle; it comes again. */
	if (rc == 0 && chance(5))
		rc = JOURNAL_FULL;
	return rc == 0 ? backing_end(n->b) : rc;
}

/* As the store does it: no epoch is read back that is held still. */
static int walk_held(void *from, uint64_t until, bool data, run_fn *fn, void *ctx)
{
	return held_walk_many(from, now.settled, until, data, fn, ctx);
}

static void settle_owner(uint64_t until)
{
	struct node *n = now.owner;
	uint64_t last = backing_epoch(n->b);

	owner_hears_of_it();
	expect(chance(50) ? backing_settle(n->b, until) :
			    backing_settle_from(n->b, until, walk_held, now.held),
	       "settle");
	now.settled = until < last ? until : last;
}

bool journal(struct node *n, uint64_t epoch, uint64_t settle_until)
{
	struct held_epoch e;
	int rc;

	if (!held_next(now.held, epoch - 1, &e) || e.epoch != epoch)
		violate("epoch %" PRIu64 " is not held any more", epoch);
	if (world.broken == FORGET_FLUSH)
		e.flushed = false;
	rc = journal_once(n, epoch, e.flushed);
	if (rc == JOURNAL_FULL) {
		if (n == now.owner)
			settle_owner(settle_until);
		else
			expect(backing_settle(n->b, settle_until), "settle");
	} else {
		expect(rc, "journal");
	}
	return rc == 0;
}

void drop(uint64_t until)
{
	struct held_epoch e;

	while (held_next(now.held, 0, &e) && e.epoch <= until)
		expect(held_drop(now.held, e.epoch), "drop");
}

/* Output leaves with the acknowledgement, and after a flush also with its own journal. */
static void release(void)
{
	while (now.outside < now.acked &&
	       (!guest_has_flushed(now.outside + 1) ||
		now.outside < backing_durable(now.owner->b)))
		guest_outside(++now.outside);
}

static uint64_t may_settle(void)
{
	return world.broken == WRITE_UNACKED ? now.sealed : now.acked;
}

static void owner_settles(void)
{
	settle_owner(may_settle());
	drop(now.journalled < now.acked ? now.journalled : now.acked);
}

static void acknowledge(void)
{
	/* Late, and then for several at once. */
	now.acked += 1 + draw(now.sent - now.acked);
	expect(held_commit(now.held, now.acked), "commit");
	if (world.broken == DROP_EARLY)
		drop(now.acked);
	release();
}

static void hear(struct node *to, const struct node *from)
{
	if (chance(30)) /* late */
		backing_confirmed(to->b, to->heard);
	else if (backing_progress_is_stored(from->b)) /* as after a release */
		to->heard = world.broken == CONFIRM_UNDURABLE ?
				    backing_epoch(from->b) :
				    backing_progress(from->b).has;
	if (chance(50))
		backing_confirmed(to->b, to->heard);
}

/* As a verification does: its reads write back what the cache has. */
static void check_hashes(struct node *n)
{
	const struct hash_row row = { .disk = (unsigned int)draw(DISKS), .bytes = DISK_BYTES };

	if (n->b == NULL || backing_flush(n->b) != 0)
		return;
	if (hashes_check_data(backing_hashes(n->b), &row, n->disks[row.disk].bytes) != DISK_BYTES)
		violate("%s has a wrong hash of disk %u", name(n), row.disk);
	world.n->hashes++;
}

/* ---- steps ---- */
static void step_protected(void)
{
	uint64_t which = draw(100);

	if (which < 20 && now.sealed - now.acked < ON_THEIR_WAY)
		seal();
	else if (which < 40 && now.sent < now.sealed)
		now.sent += journal(now.other, now.sent + 1, now.acked);
	else if (which < 60 && now.acked < now.sent)
		acknowledge();
	else if (which < 70 && now.journalled < now.sealed)
		now.journalled += journal(now.owner, now.journalled + 1, may_settle());
	else if (which < 75)
		owner_settles();
	else if (which < 85 && !(now.lazy && chance(90)))
		expect(backing_settle(now.other->b, now.acked), "settle");
	else if (which < 90)
		hear(now.owner, now.other);
	else if (which < 95)
		hear(now.other, now.owner);
	else if (which < 96)
		release();
	else if (which < 97)
		backing_tidy((chance(50) ? now.owner : now.other)->b);
	else
		fail_protected(draw(3));
}

/* A host lost power in the middle of the step. */
static void after_a_cut(void)
{
	if (now.alone)
		fail_alone();
	else
		fail_protected(now.owner->host.dead ? 0 : 1);
	world.n->step_cuts++;
}

static void one_step(uint64_t which)
{
	if (which < 25)
		guest_writes();
	else if (which < 28)
		check_hashes(chance(50) ? now.owner : now.other);
	else if (which < 40)
		guest_reads();
	else if (which < 45)
		guest_flushes();
	else if (!now.alone)
		step_protected();
	else if (which < 55)
		resync(true);
	else if (which < 60)
		fail_alone();
}

void nodes_step(void)
{
	uint64_t which = draw(100);

	world.n->steps++;
	if (now.snapshots && chance(3))
		snapshot_take(&nodes[draw(now.nodes)]);
	arm(now.frail ? 50 : 5);
	one_step(which);
	if (now.owner->host.dead || now.other->host.dead)
		after_a_cut();
	disarm();
}

void nodes_reset(void)
{
	for (unsigned int n = 0; n < NODES; n++) {
		backing_close(nodes[n].b);
		nodes[n].host = (struct sim_host){ 0 };
		nodes[n].b = NULL;
		for (unsigned int d = 0; d < DISKS; d++) {
			sim_file_clear(&nodes[n].disks[d]);
			sim_file_clear(&nodes[n].maps[d]);
		}
		sim_file_clear(&nodes[n].journal);
		sim_file_clear(&nodes[n].note);
		sim_file_clear(&nodes[n].formers);
		sim_file_clear(&nodes[n].hashes);
	}
	now.sealed = now.sent = now.acked = now.journalled = now.outside = 0;
	now.paired = false;
	now.todo = NULL;
	now.lazy = chance(50);
	now.frail = chance(25);
	now.snapshots = chance(40);
	snapshots_reset();
	now.nodes = 2 + (unsigned int)draw(NODES - 1);
	now.keep = 1 + (unsigned int)draw(NODES - 2);
	now.owner = &nodes[0];
	now.other = &nodes[1];
	start(&nodes[0]);
	boot_alone(&nodes[0]);
}

void nodes_end(void)
{
	struct image disks;

	if (!now.alone)
		fail_protected(draw(3));
	resync(false);
	for (unsigned int n = 0; n < NODES; n++) {
		if (&nodes[n] != now.owner && &nodes[n] != now.other)
			continue;
		image_read(&disks, nodes[n].disks);
		if (memcmp(&disks, &guest, sizeof(disks)) != 0)
			violate("end: %s has not what the guest wrote",
				name(&nodes[n]));
	}
}
