/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pair.h - with which other disks the maps of changed regions are to be compared, and the
 * decision what a new link has to copy.
 *
 * Two nodes whose ids are the same differ in nothing but what their two maps say.  An id
 * is made by each copy from one node to the other, at its start:
 *
 *	primary: note `offered` = id ─▶ the backup: mark all that may differ, then note
 *	`id`, whole = no ─▶ the primary: note `id`, then clear the marks it has handed over
 *
 * So whoever fails in between, either the ids do not match, or the maps say enough: until
 * the primary notes it, its own marks are there, and a backup that has noted it is known
 * by what the primary offered.  A third node's id matches neither: see formers.h.
 *
 * Marks go as epochs are confirmed, under the same id.  So a node that was rolled back has the
 * right id and too few marks: its progress has to prove the rest (progress.h).
 *
 * The file: two slots, written by turns, each in a block of its own, little-endian:
 *	magic 8 | count 8 | id 8 | offered 8 | flags 8 | disks 8 | XXH3-64 of all before 8
 * A slot's label (slot_label.h) is `progress`.
 */
#ifndef REMUS_PAIR_H
#define REMUS_PAIR_H

#include <stdbool.h>
#include <stdint.h>

#include "progress.h"
#include "store_file.h"

#define PAIR_BYTES (UINT64_C(8) << 10)
/* `offered` while there is no id, with a bit for each disk that is being restored. */
#define PAIR_RESTORING (UINT64_C(0x72657374) << 32)

struct pair {
	struct store_file file;
	uint64_t count;
	uint64_t id, offered; /* 0: none */
	uint64_t disks; /* of which files all this is said; 0: not known */
	/* Not whole: the disks are in the middle of a copy from the other node. */
	bool whole;
	/* The former copies have had every mark.  A version that knows none of them notes an
	 * id, without this flag, before any mark goes. */
	bool formers;
	bool hashes; /* the same of hashes.h, and the disks are those that were hashed */
	/* Of a former copy's id, also when that is ours again: as it was when the id was left. */
	struct disk_progress progress;
	struct disk_line line; /* of the copy under way; not stored */
};

static inline bool pair_is_restoring(const struct pair *p)
{
	return p->id == 0 && p->offered >> 32 == PAIR_RESTORING >> 32;
}

/* A file of zeroes: no id, whole.  Where neither slot is whole nobody knows: no id, not
 * whole.  0 or -errno of the file. */
int pair_open(struct pair *p, const struct store_file *f);
/* Durably.  After an error p has the former values. */
int pair_note(struct pair *p, uint64_t id, uint64_t offered, bool whole);
/* The ids and the progress of `from`. */
int pair_note_from(struct pair *p, const struct pair *from, bool whole);
/* The disks are these files.  Others than before have no id. */
int pair_note_disks(struct pair *p, uint64_t disks);
/* They are these, after one has joined or left. */
int pair_keep_ids(struct pair *p, uint64_t disks);
/* They are these, and have nothing in common with any others.  Always writes. */
int pair_forget(struct pair *p, uint64_t disks);
int pair_note_marked(struct pair *p, bool formers, bool hashes);
/* Whether the maps for these ids and for another node's say where the two differ. */
bool pair_matches(const struct pair *p, uint64_t its_id, uint64_t its_offered);

/* What the primary knows when a link begins. */
struct plan_facts {
	/* The primary: */
	bool through;		   /* writes go to its disks */
	uint64_t first;		   /* the epoch since which they are held, for the
				    * same backup; 0: none */
	uint64_t committed, newest; /* epochs */
	uint64_t id, offered;
	struct disk_progress progress; /* pairing_progress() */
	/* The backup: */
	uint64_t memory;   /* the epoch of memory that it can go on from; 0: none */
	uint64_t its_epoch; /* of its disks; 0: none */
	uint64_t its_id, its_offered;
	struct disk_progress its_progress;
};

struct plan {
	bool direct; /* no: all that the backup lacks is held */
	bool all;    /* direct: any region may differ, whatever the maps say */
	bool rolled_back; /* all, though the ids match: a node lacks epochs that it had */
};

/* What a backup of version 0.4.0 or older proves: its epoch, where it knows that.  Without one it
 * is believed, unless its disks are torn. */
struct disk_progress plan_progress_of_epoch(uint64_t its_id, uint64_t its_epoch, bool torn);

struct plan plan_link(const struct plan_facts *f);

#endif
