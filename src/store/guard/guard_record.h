/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard_record.h - the guard's two files (guard.h), and what their content says about a disk.
 *
 * The record has two slots of half the file each, written by turns.  A slot is a row of
 * little-endian numbers of 8 bytes:
 *
 *	magic | XXH3-64 of the rest | struct guard_record, with `disks` of its disks
 *
 * The stamps are a struct guard_stamp for each disk, in the host's byte order, and valid only
 * within one boot.
 */
#ifndef REMUS_GUARD_RECORD_H
#define REMUS_GUARD_RECORD_H

#include "guard.h"

#define RECORDED_FILE 1u
#define RECORDED_AT_REST 2u    /* no write since the times were recorded */
#define RECORDED_CONTENT 4u    /* not blank */
#define RECORDED_CHANGED 8u    /* by another program, and the times may not show it again */
#define RECORDED_SOLID 16u     /* a sample has data, whichever writes a loss of power takes back */
#define RECORDED_UNGUARDED 32u /* guard_unguarded() may not have been heard yet */
#define RECORDED_UNREAD 64u /* it came from elsewhere, seems blank, and was not read to its end */

struct recorded_disk {
	uint64_t flags, id, directory, bytes, mtime_ns, ctime_ns;
	uint64_t digest[SAMPLES_MAX];
};

struct guard_record {
	uint64_t count;	 /* of saves */
	uint64_t disks;	 /* 0: there is no record */
	uint64_t is_new; /* DISKS_NEW */
	uint64_t saved_ms;
	uint64_t changed_ms, written_ms; /* struct disk_summary */
	/* What was found in place of the recorded disks, and when it was first seen. */
	uint64_t noticed, noticed_ms;
	struct lineage lineage;
	struct recorded_disk disk[HELD_DISKS_MAX];
};

/* A file without a valid slot is an empty record.  0 or -errno. */
int guard_record_load(const struct store_file *f, struct guard_record *out);
/* Durably.  0 or -errno. */
int guard_record_save(const struct store_file *f, struct guard_record *r);

struct guard_stamp {
	uint64_t boot_id;
	uint64_t writing;  /* a burst began at this time, and has not ended; else 0 */
	uint64_t mtime_ns; /* at the end of the last burst */
};

enum guard_evidence {
	EVIDENCE_UNTOUCHED,
	EVIDENCE_NONE, /* nothing speaks for a change, and nothing rules it out */
	EVIDENCE_WRITTEN,
};

/* What the times say of a disk with the recorded identity.  Pure. */
enum guard_evidence guard_times_evidence(const struct recorded_disk *r,
					 const struct guard_stamp *stamp,
					 const struct disk_facts *now, uint64_t boot_id,
					 uint64_t boot_ns, uint64_t now_ns);

#endif
