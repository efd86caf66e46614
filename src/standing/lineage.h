/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lineage.h - what a node's disks descend from, and whether they may overwrite another
 * node's (S10).  Pure.
 *
 * The disks of a VM get a new id whenever they depart from what another node has: the guest
 * writes without a backup.  A backup adopts the primary's ids with the copy.  Disks are
 * therefore older than others exactly when their newest id is among the others' ids:
 *
 *	alpha  1 ── 2 ── 4	alpha may overwrite beta;
 *	beta   1 ── 2		gamma and alpha have no order
 *	gamma  1 ── 3
 *
 * Two nodes keep one id while they are paired.  Their progress tells whether one of them has gone
 * back within it (progress.h).
 *
 * Disks that are new, or that another program has changed, descend from nothing.  They are
 * overwritten only if they are blank, if they equal the source before its first boot, or if an
 * administrator has named the source since they last changed.
 */
#ifndef REMUS_LINEAGE_H
#define REMUS_LINEAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "progress.h"

#define LINEAGE_IDS 16u

#define LINEAGE_UNSHARED 1u  /* no other node has the newest id */
#define LINEAGE_UNORDERED 2u /* last paired under version 0.1.0: the ticket alone has the order */
#define LINEAGE_UPGRADED 4u  /* was UNORDERED once */
#define LINEAGE_PAIRED 8u    /* a backup has adopted it */

struct lineage {
	uint64_t family;	  /* random, from the first boot on; 0: none */
	uint64_t count;		  /* of ids, ever */
	uint64_t id[LINEAGE_IDS]; /* the newest first */
	uint64_t origin;	  /* the content's digest at the first boot; 0: not known */
	uint64_t named_ms;	  /* when an administrator last named the source; 0: never */
	/* A bit for each disk that was new when an administrator named the source; until a backup
	 * has adopted the lineage.  That backup's store may have started after the order. */
	uint64_t claims;
	uint64_t flags;
};

/* In the order of their weight: the disks of a VM are in the worst condition of any. */
enum disks_condition {
	DISKS_KNOWN,	/* as their store left them */
	DISKS_NEW,	/* no guest has run on them here, and no copy has come */
	DISKS_LOST,	/* one had content, and is blank now */
	DISKS_CHANGED,	/* another program has written to one */
	DISKS_REPLACED, /* one is another file or device, with content */
};

/* What the nodes tell each other of their disks.  Masks have a bit for each disk. */
struct disk_summary {
	struct lineage lineage; /* if not KNOWN: from before that */
	enum disks_condition condition;
	bool torn;	   /* in the middle of a copy */
	bool unrecovered;  /* the journal has writes that were not applied to them */
	uint32_t content;  /* not blank */
	uint32_t affected; /* not as their store left them */
	uint32_t files;	   /* can be enlarged */
	uint64_t digest;   /* NEW: of all the content; 0: still being read */
	uint64_t bytes;
	/* Unix times.  The last write, or when the condition was noticed; */
	uint64_t changed_ms;
	uint64_t written_ms; /* the last write by any program, for people; 0: not known */
	bool has_progress;   /* version 0.4.0 tells none */
	struct disk_progress progress;
};

const char *disks_condition_to_str(enum disks_condition c);

/* The disks that are not as the guest has left them: new, or affected. */
uint32_t disks_unknown(const struct disk_summary *s);
/* The disks that had content, and are blank now. */
uint32_t disks_blanked(const struct disk_summary *s);
/* All disks are blank, or one is blanked: they cannot be the source for a node that is unheard. */
bool disks_are_blank(const struct disk_summary *s);

/* A new family.  `random` is any number. */
void lineage_found(struct lineage *l, uint64_t origin, uint32_t claims, uint64_t random);
/* The disks depart from every other node's. */
void lineage_advance(struct lineage *l, uint64_t random);
/* Whether `a` has everything that `b` has: b is an ancestor, or the same. */
bool lineage_includes(const struct lineage *a, const struct lineage *b);

/* The first line of the file NAME.older (vm_older.h).  Naming the source need not change the id. */
#define LINEAGE_NOTE_BYTES 48
const char *lineage_note(const struct lineage *l, char text[LINEAGE_NOTE_BYTES]);

/* The disks were found to lack their own last writes, and were not accepted since. */
bool disks_lost_writes(const struct disk_summary *s);
/* The lineage of `s` includes the other's, and yet `s` lacks writes that the other has. */
bool disks_went_back(const struct disk_summary *s, const struct disk_summary *other);

/* The other's disks have had the guest, and these are not known to have all that those have. */
[[nodiscard]] bool disks_may_lack_writes(const struct disk_summary *s,
					 const struct disk_summary *other);
/* The other's descend from these, and have gone on. */
[[nodiscard]] bool disks_are_ancestor(const struct disk_summary *s,
				      const struct disk_summary *other);

/* The guest was shut down with a connected backup, and has not run on these disks since. */
[[nodiscard]] bool disks_ended_in_pair(const struct disk_summary *s);

enum overwrite { OVERWRITE_NO, OVERWRITE_YES, OVERWRITE_UNDECIDED /* wait for a digest */ };

enum overwrite disks_may_overwrite(const struct disk_summary *source,
				   const struct disk_summary *target);

/* Little-endian numbers of 8 bytes: remus-store(8), "Summaries". */
#define LINEAGE_NUMBERS (LINEAGE_IDS + 6u)
#define DISK_SUMMARY_BYTES ((size_t)(LINEAGE_NUMBERS + 7u) * 8u)
#define DISK_SUMMARY_BYTES_MAX (DISK_SUMMARY_BYTES + PROGRESS_BYTES)

/* Without the progress. */
void disk_summary_put(uint8_t out[DISK_SUMMARY_BYTES], const struct disk_summary *s);
/* With it, if there is one.  Returns the bytes. */
size_t disk_summary_put_all(uint8_t out[DISK_SUMMARY_BYTES_MAX], const struct disk_summary *s);
/* Takes any bytes (S8).  0, or -EBADMSG for what neither of them would write. */
int disk_summary_get(const uint8_t *data, size_t bytes, struct disk_summary *out);

/* The same as a word of hexadecimal digits, for the control socket.  The progress follows a comma,
 * where version 0.4.0 stops reading. */
#define DISK_SUMMARY_HEX_BYTES (2 * DISK_SUMMARY_BYTES_MAX + 2)

void disk_summary_to_hex(char out[DISK_SUMMARY_HEX_BYTES], const struct disk_summary *s);
int disk_summary_from_hex(const char *hex, struct disk_summary *out);

#endif
