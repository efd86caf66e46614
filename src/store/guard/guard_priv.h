/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard_priv.h - what the files of the guard share.
 *
 *	guard_open.c	the condition in which the disks are found
 *	guard.c		the store's writes, and the checks between them
 *	guard_resize.c	a disk grows, joins or leaves
 *	guard_rewrite.c	a write that changes nothing
 *	guard_lineage.c	changes of the lineage, and of the disks that it is of
 *
 * Locks, in this order:
 *
 *	reading	`buf`, and the samples that are being read; held while disks are read
 *	lock	the record and the bursts; held while the record is saved
 *	view	the published summary; nothing blocks under it
 */
#ifndef REMUS_GUARD_PRIV_H
#define REMUS_GUARD_PRIV_H

#include <pthread.h>
#include <stdatomic.h>

#include "guard_record.h"

struct guarded_disk {
	struct guard *guard;
	unsigned int number;
	struct sample_places places;
	enum disks_condition condition;
	bool dropping; /* guard_file() */
	bool content;
	_Atomic bool unread;	 /* as RECORDED_UNREAD */
	uint64_t read_bytes;	 /* of such a disk; under `reading` */
	struct disk_facts facts; /* the times as of the end of the last burst */
	bool in_burst;
	unsigned int in_flight;
	bool written; /* since the last guard_refresh() */
	/* By sample: writes that began or ended since then, and those under way. */
	bool touched[SAMPLES_MAX];
	uint16_t writers[SAMPLES_MAX];
	/* By sample: it has data durably; it will have after the sync of this number, or 0. */
	bool solid[SAMPLES_MAX];
	uint64_t filled[SAMPLES_MAX];
	uint64_t syncs; /* begun */
};

struct guard {
	struct guard_config config;
	pthread_mutex_t reading;
	uint8_t *buf;
	unsigned int digest_disk; /* of new disks: how far they were read, and the result */
	uint64_t digest_at, digest;

	pthread_mutex_t lock;
	struct guard_record record;
	bool unsaved; /* the record in memory says less than the file: save before a write */
	struct guarded_disk disk[HELD_DISKS_MAX];
	uint64_t narrow_origin; /* guard_narrow_origin(); 0: none */
	bool digested, maps_void, regrouped, replaying;
	_Atomic uint64_t unguarded;
	_Atomic bool outdated;

	pthread_mutex_t view;
	struct disk_summary summary;
};

static inline bool guard_is_gap(const struct guarded_disk *d)
{
	return d->places.disk_bytes == 0;
}

/* `lock` is held for all of these. */
int guard_save(struct guard *g);
void guard_publish(struct guard *g);
enum disks_condition guard_condition(const struct guard *g);
uint64_t guard_now_ms(const struct guard *g);
int guard_stamp(struct guarded_disk *d, uint64_t writing);
/* The store is about to change the mtime, and no sample. */
int guard_begin_change(struct guarded_disk *d);
/* An unread disk has turned out blank, or counts as it is. */
void guard_end_reading(struct guarded_disk *d);
/* An unread disk has data. */
[[nodiscard]] int guard_found_content(struct guarded_disk *d);
/* After digests were recorded. */
void guard_note_solid(struct guarded_disk *d);

/* Reads a disk that nobody writes to, and fills in all of `r`.  `reading` is held. */
int guard_survey(struct guarded_disk *d, struct recorded_disk *r);

#endif
