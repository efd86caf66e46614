/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin_link.c - the steps of store_link_send.c and store_link_take.c, and the guest's writes.
 * Epochs come one at a time; store_sim has the rest of their life.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin_world.h"
#include "link_source.h"
#include "pairing.h"
#include "store_undo.h"
#include "verify.h"

#define UNSETTLED_MAX 3u

static struct link sending, taking;
static struct link_source at_primary, at_backup;
static struct todo *todo[DISKS];
static uint8_t frame[STORE_FRAME_MAX];
static uint64_t pair_id, epoch;
static bool uncommitted; /* the primary has an epoch that the backup may lack */

/* ---- what link_source.c and store_source.c call ---- */

int link_put(struct link *l, const uint8_t *data, size_t bytes)
{
	struct word w;
	int rc = word_get(data + STORE_FRAME_HEADER_BYTES, bytes - STORE_FRAME_HEADER_BYTES, &w);

	if (rc != 0)
		return rc;
	return l == &taking ? source_heard(&sending, &at_primary, &w) :
			      source_offered(&taking, &at_backup, &w);
}

int link_fail(struct link *l, int rc, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(l->why, sizeof(l->why), fmt, ap);
	va_end(ap);
	return rc != 0 ? rc : -EPROTO;
}

void store_end_link(struct store *s)
{
	if (world.link != APART && (s == sending.store || s == taking.store))
		link_end();
}

int verify_note_named(struct store *s)
{
	(void)s;
	return 0;
}

bool verify_is_current(struct store *)
{
	return true;
}

void verify_dispute(struct store *, struct place_range)
{
	world.primary->owed = world.broken != NO_VERIFICATION;
}

/* ---- the link ---- */

/* The primary, if it lives, gets the ticket and goes on alone. */
void link_end(void)
{
	struct node *p = world.primary;

	if (world.link == STEADY && p != NULL && !p->dead) {
		tell("%c goes on alone", name(p));
		world.holders = 1u << (p - world.node);
		backing_apart(p->s.disks.backing);
		p->s.marks.departed = false;
		p->s.epochs.mode = STORE_THROUGH;
		if (!uncommitted || worked(p, store_depart(&p->s), "through"))
			node_settle(p);
	}
	uncommitted = false;
	source_free(&at_primary);
	at_primary = at_backup = (struct link_source){ .heard = false };
	for (unsigned int d = 0; d < DISKS; d++) {
		todo_free(todo[d]);
		todo[d] = NULL;
	}
	world.link = APART;
	world.backup = NULL;
}

static bool goes_on(int rc)
{
	const char *why = sending.why[0] != '\0' ? sending.why : taking.why;

	if (world.primary->dead || world.backup->dead)
		return false;
	if (rc >= 0)
		return true;
	if (rc != -EPROTO)
		violate("link: %s", strerror(-rc));
	if (!world.meddled)
		violate("false alarm: %c to %c: %.60s", name(world.primary), name(world.backup),
			why);
	tell("%c to %c: %.60s", name(world.primary), name(world.backup), why);
	world.n->refusals++;
	link_end();
	return false;
}

static void plan(struct store *p, struct store *b, const struct word *have)
{
	const struct plan_facts f = {
		.through = true,
		.id = p->disks.pair.id,
		.offered = p->disks.pair.offered,
		.progress = pairing_progress(p->disks.backing, &p->disks.pair),
		.its_id = have->id,
		.its_offered = have->offered,
		.its_progress = source_progress(&at_primary, have),
	};
	const struct plan decided = plan_link(&f);
	bool same = !decided.all;
	uint64_t offset, bytes;

	if (decided.rolled_back && !world.meddled)
		violate("false alarm: a rollback of %c", name(world.backup));
	FOR_DISKS(d) {
		todo[d] = todo_new(DISK_BYTES, REGION);
		if (todo[d] == NULL)
			abort();
		for (uint64_t at = 0;
		     changes_next(backing_changes(b->disks.backing, d), at, &offset, &bytes);
		     at = offset + bytes)
			todo_mark(todo[d], offset, bytes);
	}
	pairing_begin(p->disks.backing, !same, todo);
	if (same)
		source_compare(p, &at_primary, todo);
	tell("%c offers %c %s", name(world.primary), name(world.backup), same ? "marks" : "all");
}

/* A host that was rolled back has booted blindly, and has had a third node as its backup since.
 * Then only a former copy can tell what it lacks (remus-disks(7), "Rollbacks"). */
static void excuse_forgotten_pair(struct store *p, struct store *b)
{
	if (world.booted_blindly && world.nodes > 2 &&
	    pairing_left_at(p->disks.backing, backing_progress(b->disks.backing).pair) == NULL)
		oracle_give_up_all_but(world.primary);
}

void link_begin(struct node *backup)
{
	struct store *p = &world.primary->s, *b = &backup->s;
	struct word have = { .what = WORD_HAVE, .disk = world.disks };

	sending = (struct link){ .store = p };
	taking = (struct link){ .store = b };
	world.backup = backup;
	world.link = OFFERED;
	if (!node_settle(backup))
		return;
	excuse_forgotten_pair(p, b);
	b->epochs.mode = STORE_BACKUP;
	if (!store_is_tainted(b)) {
		have.id = b->disks.pair.id;
		have.offered = b->disks.pair.offered;
	}
	if (!goes_on(source_tell(&taking, frame)) ||
	    !goes_on(source_judge(&sending, &at_primary, &have)))
		return;
	if (!pair_matches(&p->disks.pair, have.id, have.offered) &&
	    !goes_on(pairing_meet(p->disks.backing, &p->disks.pair, have.id, have.offered)))
		return;
	plan(p, b, &have);
	pair_id = draw(UINT64_MAX) | 1;
	if (goes_on(pairing_offer(&p->disks.pair, have.id, pair_id)))
		goes_on(source_offer(&sending, frame));
}

static void follow_primary(struct node *backup)
{
	backup->naming = world.primary->naming;
	backup->claimed = false;
	backup->partner = NULL;
}

static void adopt(struct store *p, struct store *b)
{
	struct node *backup = world.backup;
	const struct disk_summary before = node_summary(backup);
	const bool was_whole = b->epochs.whole;
	uint64_t offset, bytes;
	int rc;

	FOR_DISKS(d)
		for (uint64_t at = 0; todo_next(todo[d], at, &offset, &bytes); at = offset + bytes)
			changes_mark(backing_changes(b->disks.backing, d), offset, bytes);
	if (was_whole) {
		FOR_DISKS(d)
			backup->older[d] = backup->open[d]->now;
		backup->owes_older = before.condition == DISKS_KNOWN && before.content != 0 &&
				     !node_moved(backup);
	}
	rc = source_adopt(&taking, &at_backup, pair_id);
	if (rc == 0 || b->epochs.whole != b->disks.pair.whole)
		oracle_overwrites(world.primary, backup, !was_whole && !before.torn);
	b->epochs.whole = b->disks.pair.whole;
	backup->owes_older &= !b->epochs.whole;
	if (rc == 0 || backup->dead)
		oracle_taken(backup, !backup->dead);
	if (!goes_on(rc))
		return;
	tell("%c adopts", name(backup));
	if (node_summary(backup).torn)
		follow_primary(backup);
	world.link = COPYING;
	if (!goes_on(guard_shared(p->guard)))
		return;
	world.primary->claimed = false;
	rc = pairing_handed(p->disks.backing, &p->disks.pair, pair_id);
	if (goes_on(rc) && rc == 1)
		pairing_clear(p->disks.backing);
}

struct piece {
	struct run run;
	struct iovec iov;
	uint8_t data[SECTOR];
};

/* One sector; zeroes are a trim. */
static const struct run *sector_run(struct piece *p, unsigned int disk, unsigned int sector,
				    uint32_t value)
{
	*p = (struct piece){
		.run = { .disk = disk,
			 .kind = value != 0 ? EXTENT_DATA : EXTENT_TRIM,
			 .offset = (uint64_t)sector * SECTOR,
			 .bytes = SECTOR,
			 .iov = &p->iov,
			 .iovs = 1 },
		.iov = { p->data, SECTOR },
	};
	memcpy(p->data, &value, sizeof(value));
	return &p->run;
}

static int overwrite(void *backing, const struct run *r)
{
	return backing_through(backing, r);
}

static bool write_queued(const struct store *b)
{
	return goes_on(undo_flush(b->disks.undo, overwrite, b->disks.backing));
}

/* False: nothing is left, or a store has died. */
static bool copy_region(void)
{
	const struct store *b = &world.backup->s;
	uint64_t offset, bytes;
	struct piece piece;

	FOR_DISKS(d) {
		const struct image *from = &world.primary->open[d]->now;

		if (!todo_next(todo[d], 0, &offset, &bytes))
			continue;
		todo_take(todo[d], offset, REGION);
		for (unsigned int i = (unsigned int)(offset / SECTOR);
		     i < (offset + REGION) / SECTOR; i++)
			if (!goes_on(undo_write(b->disks.undo,
						sector_run(&piece, d, i, from->at[i]), overwrite,
						b->disks.backing)))
				return false;
		return chance(50) || write_queued(b);
	}
	return false;
}

static void first_epoch(struct store *p, struct store *b)
{
	p->epochs.mode = STORE_HELD;
	epoch = 1 + draw(1000);
	if (!write_queued(b) || !goes_on(backing_restart(p->disks.backing, epoch)))
		return;
	follow_primary(world.backup);
	if (!goes_on(pairing_taken(b->disks.backing, &b->disks.pair, epoch)))
		return;
	b->epochs.whole = b->disks.pair.whole;
	world.backup->owes_older = false;
	if (!goes_on(store_undo_end(b)) ||
	    !goes_on(pairing_acknowledged(p->disks.backing, &p->disks.pair)))
		return;
	oracle_acknowledged();
	world.link = STEADY;
	world.holders |= 1u << (world.backup - world.node);
	world.n->copies++;
	tell("%c has a copy", name(world.backup));
}

void link_step(void)
{
	struct store *p = &world.primary->s, *b = &world.backup->s;

	if (world.link != STEADY && !goes_on(source_unchanged(&sending)))
		return;
	if (world.link == OFFERED) {
		adopt(p, b);
	} else if (world.link == COPYING) {
		for (uint64_t regions = 1 + draw(24); regions > 0; regions--)
			if (!copy_region()) {
				if (goes_on(0))
					first_epoch(p, b);
				return;
			}
	} else if (node_settle(world.primary) && node_settle(world.backup) &&
		   goes_on(backing_store_progress(p->disks.backing))) {
		backing_confirmed(p->disks.backing, backing_progress(b->disks.backing).has);
		backing_confirmed(b->disks.backing, backing_progress(p->disks.backing).has);
		if (goes_on(backing_tidy(p->disks.backing)))
			goes_on(backing_tidy(b->disks.backing));
	}
}

/* ---- the guest ---- */

static bool journal(struct node *n, const struct run *r)
{
	struct backing *b = n->s.disks.backing;
	int rc;

	if (n->unsettled >= UNSETTLED_MAX && !node_settle(n))
		return false;
	n->unsettled++;
	rc = backing_begin(b, epoch, true);
	if (rc == 0)
		rc = backing_add(b, r);
	return worked(n, rc == 0 ? backing_end(b) : rc, "journal");
}

static bool replicate(const struct run *r)
{
	epoch++;
	uncommitted = !journal(world.backup, r);
	return journal(world.primary, r) && !uncommitted;
}

static void write_run(const struct run *r)
{
	struct node *p = world.primary;
	int rc;

	if (world.link == STEADY) {
		if (replicate(r))
			oracle_acknowledged();
		return;
	}
	rc = store_depart(&p->s);
	if (worked(p, rc == 0 ? backing_through(p->s.disks.backing, r) : rc, "write") &&
	    world.link != APART)
		todo_mark(todo[r->disk], r->offset, r->bytes);
}

void guest_writes(void)
{
	unsigned int disk = (unsigned int)draw(world.disks);
	unsigned int sector = (unsigned int)draw(SECTORS);
	struct piece piece;

	if (chance(2)) {
		tell("the guest trims disk %u", disk);
		FOR_SECTORS(i)
			oracle_guest_writes(disk, i, false);
		sector_run(&piece, disk, 0, 0);
		piece.run.bytes = DISK_BYTES;
	} else {
		uint32_t value = oracle_guest_writes(disk, sector, chance(90));

		tell("the guest writes %u to %u:%u", value, disk, sector);
		sector_run(&piece, disk, sector, value);
	}
	write_run(&piece.run);
}

void guest_flushes(void)
{
	if (worked(world.primary, backing_flush(world.primary->s.disks.backing), "flush"))
		oracle_acknowledged();
}

/* ---- verification ---- */

static bool is_fit(struct node *n)
{
	return !n->dead && !store_is_tainted(&n->s) && !store_outdated(&n->s) && !node_moved(n);
}

bool link_is_protected(void)
{
	return world.link == STEADY && is_fit(world.primary) && is_fit(world.backup);
}

void link_verify(void)
{
	struct node *p = world.primary, *b = world.backup;
	struct piece piece;

	p->poke = b->poke = 0;
	if (!link_is_protected() || !node_settle(p) || !node_settle(b))
		return;
	tell("verification");
	FOR_DISKS(d)
		FOR_SECTORS(i) {
			uint32_t value = p->open[d]->now.at[i];

			if (value == b->open[d]->now.at[i])
				continue;
			if (p->s.touched) {
				worked(p, guard_distrust(p->s.guard), "distrust");
				return;
			}
			if (!replicate(sector_run(&piece, d, i, value)))
				return;
			world.n->repairs++;
		}
	p->owed = b->owed = false;
	world.latent &= world.nodes > 2;
}
