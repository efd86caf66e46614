/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pairing.h - the notes, marks and syncs of a copy from one node to the other, in the
 * order that keeps the maps true whoever loses power in between (pair.h):
 *
 *	the primary			the backup
 *	pairing_meet() ◀────── its ids
 *	pairing_begin()
 *	pairing_offer() ──── id, marks ────▶ pairing_adopt()
 *	pairing_handed() ◀───── noted ──────┘
 *	... the guest writes ... bytes ────▶ pairing_copied(), now and then
 *	the first epoch begins ── rest ────▶ pairing_taken()
 *	pairing_acknowledged() ◀────────────┘
 *	pairing_former() ───── ids, marks ─▶ formers_begin(), formers_end()
 *
 * pairing_taken() and pairing_acknowledged() begin the progress of the new id, in the pair's `line`.
 *
 * 0 or -errno; after an error the step was not taken, and can be tried again.  No locks.
 */
#ifndef REMUS_PAIRING_H
#define REMUS_PAIRING_H

#include "backing.h"
#include "pair.h"
#include "todo.h"

/* After both were opened: former copies and hashes that may have missed a mark are forgotten. */
int pairing_open(struct backing *b, struct pair *p);

/* The progress that belongs to our id. */
struct disk_progress pairing_progress(struct backing *b, const struct pair *p);
/* How far these disks had come when they left that pair behind; NULL: not known. */
const struct disk_progress *pairing_left_at(struct backing *b, uint64_t pair);

/* Between two of the guest's writes, with a backup whose ids do not match ours.  Ours become
 * a former copy; and if the backup is one, its ids and marks are ours again. */
int pairing_meet(struct backing *b, struct pair *p, uint64_t its_id, uint64_t its_offered);
/* Between two of the guest's writes.  What may differ here, or `all`, is marked in todo,
 * where the backup's marks are already; and the guest's writes from here on are too. */
void pairing_begin(struct backing *b, bool all, struct todo *const *todo);
/* Before the first byte: a new id, for a backup that has its_id. */
int pairing_offer(struct pair *p, uint64_t its_id, uint64_t id);
/* The backup has noted it.  1: then our marks from before the copy go, by
 * pairing_clear(), which blocks nowhere. */
int pairing_handed(struct backing *b, struct pair *p, uint64_t id);
void pairing_clear(struct backing *b);
/* After these bytes were read for the copy: for how many of them the backup may forget its marks.
 * It keeps those of the guest's writes since pairing_begin(): a rollback here would lose ours. */
uint64_t pairing_may_forget(struct backing *b, unsigned int disk, uint64_t offset, uint64_t bytes);
/* The guest's first epoch is at the backup, and durably here. */
int pairing_acknowledged(struct backing *b, struct pair *p);
/* The former copy in this place, or NULL; its marks are added to `marks`. */
const struct pair *pairing_former(struct backing *b, unsigned int place,
				  struct todo *const *marks);

/* A link begins.  Epochs that come without a copy are those of our id. */
void pairing_resume(struct backing *b, const struct pair *p);
/* All marks that came were made by changes_mark(). */
int pairing_adopt(struct backing *b, struct pair *p, uint64_t id);
/* After backing_flush(): these bytes were copied, and are durable. */
void pairing_copied(struct backing *b, unsigned int disk, uint64_t offset,
		    uint64_t bytes);
/* All was written that came before the first epoch's end. */
int pairing_taken(struct backing *b, struct pair *p, uint64_t epoch);

#endif
