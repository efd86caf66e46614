/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard.h - are these the disks that the store left, with the content that it left (S11)?
 *
 * The guard stands in front of each disk and sees all of the store's own writes.  Any other
 * change is another program's.  It keeps, durably (guard_record.h):
 *
 *	the identity	of each file or device, and its size
 *	samples		digests of some regions (disk_samples.h).  A digest is withdrawn before its
 *			region is written, and taken again when the region has become quiet.
 *	times		a file's mtime, while the store does not write
 *	the lineage	lineage.h
 *
 * Between two syncs the store's writes form a burst.  The mtime is read before and after each
 * burst, and left in the page cache as a stamp, which survives the store but not the host.
 *
 * The record of disks that were replaced stays as it is until guard_accept() or guard_adopt():
 * when the right ones come back, they are known again.
 *
 * Thread-safe.  guard_summary(), guard_outdated() and guard_unguarded() never block.  Functions
 * return 0 or -errno; after an error the step was not taken.
 */
#ifndef REMUS_GUARD_H
#define REMUS_GUARD_H

#include "disk_samples.h"
#include "held.h"
#include "lineage.h"

struct disk_facts {
	uint64_t id;	/* disk_identity.h */
	uint64_t bytes; /* now; 0: a gap (store_members.h) */
	bool file;	/* then it has times: */
	uint64_t mtime_ns, ctime_ns;
	bool prompt; /* a write sets them before it returns: a local file system */
};

/* None is NULL.  Any thread calls them, with guard_config.ctx. */
struct guard_ops {
	int (*facts)(void *ctx, unsigned int disk, struct disk_facts *out);
	/* The disk's content and its times are durable. */
	int (*sync_times)(void *ctx, unsigned int disk);
	uint64_t (*now_ns)(void *ctx); /* the clock of mtime */
	uint64_t (*random)(void *ctx);
};

/* What a store of version 0.1.0 has left, if that was the last one here. */
enum guard_legacy {
	GUARD_NO_LEGACY,
	GUARD_LEGACY_UNPAIRED,
	GUARD_LEGACY_SAME,  /* these disks were paired, as far as it knew them */
	GUARD_LEGACY_OTHER, /* other files were */
};

struct guard_config {
	const struct guard_ops *ops;
	void *ctx;
	unsigned int disks;
	struct sampled_disk disk[HELD_DISKS_MAX]; /* also of those that may join */
	uint64_t directory[HELD_DISKS_MAX];	  /* the identity of each file's directory */
	struct store_file record;		  /* GUARD_RECORD_BYTES */
	struct store_file stamps;		  /* GUARD_STAMPS_BYTES; never synced */
	uint64_t boot_id, boot_ns; /* of this host: another number each time, and now_ns() then */
	uint32_t equal; /* a bit for each disk that has been found equal to the other node's */
	enum guard_legacy legacy;
};

#define GUARD_RECORD_BYTES (UINT64_C(160) << 10)
#define GUARD_STAMPS_BYTES (UINT64_C(4) << 10)

struct guard;

/* Examines the disks, and writes to none. */
int guard_open(struct guard **out, const struct guard_config *c);
void guard_close(struct guard *g); /* writes nothing; NULL is allowed */

/* The disk, for the store.  Writes to one that guard_open() found affected are dropped until
 * guard_accept() or guard_adopt(), so that a journal can be applied to the others. */
struct store_file guard_file(struct guard *g, unsigned int disk);

/* Meanwhile writes come from the journal, and are no new change. */
void guard_replaying(struct guard *g, bool on);

/* All but `torn` and `unrecovered`. */
void guard_summary(struct guard *g, struct disk_summary *out);
/* The disks have changed since guard_open(), which alone can say what they are now. */
bool guard_outdated(struct guard *g);
/* A disk from elsewhere seems blank, but guard_digest() has not reached its end: nothing may
 * overwrite it as blank.  A summary that is taken after `false` has the result.  Never blocks. */
[[nodiscard]] bool guard_is_reading(struct guard *g);
/* How often a disk may have been changed without a trace, since and with guard_open().  What
 * guard_open() has counted is counted again by the next one, until guard_refresh(). */
uint64_t guard_unguarded(struct guard *g);
/* Whether the maps may be wrong: a blank disk has taken another's place, or there is no record. */
bool guard_maps_void(const struct guard *g);
/* Whether a disk has left since the last store, or an equal one has joined. */
bool guard_regrouped(const struct guard *g);
/* The digests of a disk's samples, some of them SAMPLE_UNKNOWN, and their places. */
void guard_samples(struct guard *g, unsigned int disk, struct sample_places *places,
		   uint64_t digests[SAMPLES_MAX]);

/* ---- while the store runs ---- */

/* About each second: compares the times. */
int guard_check(struct guard *g);
/* The same with the samples, where other writers would go unnoticed. */
int guard_check_samples(struct guard *g);
/* Another program had this disk open for writing: compares the samples too. */
int guard_inspect(struct guard *g, unsigned int disk);
/* Verification has shown that another program has written to one of them. */
int guard_distrust(struct guard *g);
/* The store has enlarged files, and restarts: that is no newer change of disks that are in doubt. */
int guard_grown(struct guard *g);
/* The store makes a file longer, by extend(). */
int guard_extend(struct guard *g, unsigned int disk, int (*extend)(void *ctx), void *ctx);
/* rewrite() writes to the disks what they have already, which counts as no change of them.  No disk
 * joins or leaves meanwhile. */
int guard_rewrite(struct guard *g, void (*rewrite)(void *ctx), void *ctx);
/* The store serves so many bytes from now on, which the disk has durably.  No write is under way.
 * After an error the size is recorded with the next write. */
int guard_resize(struct guard *g, unsigned int disk, uint64_t bytes);
/* A disk joins, in this directory, or leaves; then there are `disks` in all.  As guard_resize(), the
 * change is made also after an error. */
int guard_join(struct guard *g, unsigned int disk, uint64_t directory, unsigned int disks);
int guard_drop(struct guard *g, unsigned int disk, unsigned int disks);
/* About every half minute: records what has been quiet since the last call.  `all`: the store
 * has stopped writing, and everything is recorded. */
int guard_refresh(struct guard *g, bool all);
/* Reads up to `budget` more bytes of a disk that seems blank, or for the digest of new disks.
 * 1: there is more to read. */
int guard_digest(struct guard *g, uint64_t budget);
/* Before a first boot.  The backup has content on only these disks, and its others are blank.  The
 * lineage's origin becomes the digest that the backup has if these are equal, unless they have too
 * many data to be read at once. */
[[nodiscard]] int guard_narrow_origin(struct guard *g, uint32_t disks);

/* ---- the lineage ---- */

/* The guest is about to write without a backup.  New disks begin a family. */
int guard_advance(struct guard *g);
/* The disks get an id that the other node gives to its own too, if it can (store_last.h). */
int guard_advance_to(struct guard *g, uint64_t id);
/* A backup is about to adopt the lineage. */
int guard_share(struct guard *g);
/* It has. */
int guard_shared(struct guard *g);
/* The disks are about to be overwritten by a copy of this lineage.  They are marked as torn already. */
int guard_adopt(struct guard *g, const struct lineage *l);
/* The disks have again what they had before guard_adopt(). */
[[nodiscard]] int guard_revert(struct guard *g, const struct disk_summary *older);
/* The disks count as they are now, whatever their condition.  named_ms: an administrator names them
 * as the source, at this time; else 0.  `claim`: that order also covers the first backup's new
 * disks, whenever their store starts. */
int guard_accept(struct guard *g, bool claim, uint64_t named_ms);

#endif
