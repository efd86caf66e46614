/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_match.h - is a disk of the VM the one that was saved?  Pure.
 *
 * A number, a path and a serial number can each pass to another disk.  So they only name a candidate,
 * and the disk itself has to confirm it: by being blank, by its identity or age, or by its content.
 */
#ifndef REMUS_DISK_MATCH_H
#define REMUS_DISK_MATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DISK_HEAD_BYTES ((size_t)1 << 20)

enum likeness { LIKE_UNKNOWN, LIKE_SAME, LIKE_OTHER };

struct match_facts {
	enum likeness role;    /* the TPM or the UEFI variables; unknown: both are plain disks */
	enum likeness serial;  /* unknown: one of them has none */
	bool one_serial;       /* the other has one */
	bool same_place;       /* the path; for images without a configuration, the number */
	enum likeness id;      /* of the file or volume */
	enum likeness age;     /* same: the file is older than the snapshot; other: it is younger */
	bool same_content;     /* disk_heads_agree() */
	bool content_of_other; /* the same with another of the saved disks */
	bool blank;
};

enum match {
	MATCH_NONE,
	MATCH_UNPROVEN, /* a candidate, which may hold other data now */
	MATCH_PROVEN,
};

enum match disk_match(const struct match_facts *f);

/* Are these the beginnings of one disk, as its guest sees it, at two times?  The identifier of the
 * partition table or file system decides; without one, most blocks with data must be equal.  Each has
 * DISK_HEAD_BYTES, of any content. */
bool disk_heads_agree(const uint8_t *a, const uint8_t *b);

/* The size that the partition table or file system in this beginning needs at least; 0: not known. */
uint64_t disk_head_needs(const uint8_t *head);

#endif
