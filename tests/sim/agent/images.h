/* SPDX-License-Identifier: GPL-2.0-or-later */
/* images.h - what images.c and resync.c share. */
#ifndef IMAGES_H
#define IMAGES_H

#define plan link_plan /* Pacemaker has a struct plan too */
#include "formers.h"
#include "pairing.h"
#undef plan

#include "cluster_world.h"

#define REGION_BYTES CHANGES_REGION_MIN
#define DISK_BYTES (REGIONS * REGION_BYTES)

/* What outlives remusd.  A snapshot of the host has a copy. */
struct disk_files {
	uint64_t region[REGIONS];     /* the number of the last write to each */
	uint64_t journalled[REGIONS]; /* the same of the journal; 0: none */
	struct disk_summary summary;  /* the guard's record */
	/* In place of undo.c: the disk before the resync that has torn it, if that was this VM's. */
	bool has_older;
	uint64_t older_region[REGIONS];
	struct disk_summary older;
	uint8_t note[PAIR_BYTES], map[CHANGES_SECTOR], journal[JOURNAL_BYTES_MIN];
	uint8_t formers[FORMERS_PLACES * PAIR_BYTES + (NODES_MAX - 1) * REGION_BYTES];
};

struct memory_file {
	uint8_t *bytes;
	size_t size;
};

struct images {
	struct disk_files files;
	struct backing *backing; /* NULL: the store does not run */
	struct pair pair;
	struct memory_file note, map, journal, formers;
	unsigned int unsettled; /* epochs in the journal */
	bool departed;		/* the lineage has an ID for the writes without a backup */
	struct todo *todo;	/* of a primary's resync; NULL: none is under way */
};

/* No file of the store fails while it is used, so an error ends the simulation. */
void store_did(int rc, const char *what);
void images_settle(struct images *s);
void images_depart(struct images *s);
void images_write_through(struct images *s, unsigned int region, uint64_t value);
/* As store_summary(). */
const struct disk_summary *images_summarize(struct images *s);
void images_changed(struct images *s);

#endif
