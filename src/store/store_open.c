/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_open.c - the files of a store: found, made, locked, recovered. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <unistd.h>
#include <xxhash.h>

#include "disk_fs.h"
#include "pairing.h"
#include "store_peer.h"
#include "store_priv.h"
#include "store_retain.h"
#include "store_undo.h"
#include "util.h"
#include "verify.h"

/* A map of 64 KiB regions for up to a terabyte, 2 MiB of it; then larger regions. */
#define REGION_BYTES (UINT64_C(64) << 10)
#define REGIONS_MAX (UINT64_C(1) << 24)

/* Beside all that can be held: what comes through an open valve, and heads. */
#define JOURNAL_RESERVE (UINT64_C(64) << 20)

static uint64_t region_bytes(const struct store *s)
{
	uint64_t region = REGION_BYTES;

	for (unsigned int i = 0; i < s->config.disks; i++)
		while (s->disk[i].bytes / region > REGIONS_MAX)
			region *= 2;
	return region;
}

static int open_disks(struct store *s, char *err, size_t err_bytes)
{
	for (unsigned int i = 0; i < s->config.disks; i++) {
		const char *path = s->config.disk[i].path;
		int rc;

		if (path == NULL) {
			rc = store_gap(s, i);
			if (rc != 0)
				return set_err(err, err_bytes, rc, "memfd: %s", strerror(-rc));
			continue;
		}
		rc = store_guard_prepare(s, i, err, err_bytes);
		if (rc == 0)
			rc = disk_fs_open(&s->disk[i], path, s->config.shared, err, err_bytes);
		if (rc != 0)
			return rc;
		rc = disk_identity_of(&s->disk[i], &s->identity[i]);
		if (rc != 0)
			return set_err(err, err_bytes, rc, "cannot identify %s: %s", path,
				       strerror(-rc));
	}
	return 0;
}

static int open_spill(struct store *s, int dir)
{
	return s->config.spill_bytes == 0 ? 0 : disk_file_spill(&s->spill, dir, "spill");
}

struct formers_config store_formers_config(struct store *s)
{
	struct formers_config c = {
		.file = { &disk_file_ops, &s->formers_file },
		.keep = s->config.formers,
		.disks = s->config.disks,
		.region_bytes = s->region_bytes,
	};

	for (unsigned int i = 0; i < c.disks; i++)
		c.disk_bytes[i] = s->disk[i].bytes;
	return c;
}

int store_formers_reset(struct store *s, const struct formers_config *c)
{
	int rc = c->keep > 0 ? disk_file_grow(&s->formers_file, formers_file_bytes(c)) : 0;

	return rc == 0 ? formers_reset(backing_formers(s->disks.backing), c) : rc;
}

/* Of maps: a disk may have grown. */
static int make_or_grow(struct disk_file *f, int dir, const char *name, uint64_t bytes)
{
	int rc = disk_file_make(f, dir, name, bytes);

	return rc == 0 ? disk_file_grow(f, bytes) : rc;
}

static int open_own(struct store *s, int dir)
{
	char name[STORE_NAME_MAX + sizeof(".map")];
	uint64_t region = s->region_bytes = region_bytes(s);
	const struct formers_config formers = store_formers_config(s);
	int rc;

	if (s->config.shared) {
		s->journal.bytes = JOURNAL_BYTES_MIN; /* of nothing */
		return open_spill(s, dir);
	}
	rc = disk_file_make(&s->journal, dir, "journal",
			    s->config.memory_bytes + s->config.spill_bytes +
				    JOURNAL_RESERVE);
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++) {
		uint64_t bytes = changes_file_bytes(s->disk[i].bytes, region);

		if (bytes == 0)
			continue;
		snprintf(name, sizeof(name), "%s.map", s->config.disk[i].name);
		rc = make_or_grow(&s->map[i], dir, name, bytes);
	}
	if (rc == 0 && formers.keep > 0)
		rc = make_or_grow(&s->formers_file, dir, "formers", formers_file_bytes(&formers));
	if (rc == 0)
		rc = disk_file_make(&s->pair_file, dir, "pair", PAIR_BYTES);
	if (rc == 0)
		rc = disk_file_make(&s->undo_file, dir, "undo", UNDO_BLOCK);
	if (rc == 0 && (s->erasing.undo_fd = openat(dir, "undo", O_WRONLY | O_CLOEXEC)) < 0)
		rc = -errno;
	if (rc == 0)
		rc = disk_file_make(&s->hashes_file, dir, "hashes", HASHES_FILE_BYTES_MIN);
	return rc == 0 ? open_spill(s, dir) : rc;
}

/* One of the store's own files. */
static struct store_file own(const struct store *s, struct disk_file *f)
{
	return (struct store_file){ s->config.shared ? &store_file_nothing :
						       &disk_file_ops, f };
}

struct backing_disk store_backing_disk(struct store *s, unsigned int disk, uint64_t bytes)
{
	const struct store_file bare = { &snapshot_ops, &s->snapshot[disk] };

	return (struct backing_disk){
		.file = s->guard != NULL ? guard_file(s->guard, disk) : bare,
		.map = bytes == 0 ? (struct store_file){ &store_file_nothing, NULL } :
				    own(s, &s->map[disk]),
		.bytes = bytes,
	};
}

uint64_t store_files_key(const struct store *s)
{
	uint64_t files[HELD_DISKS_MAX];

	for (unsigned int i = 0; i < s->config.disks; i++)
		files[i] = store_has_disk(s, i) ? disk_file_identity(&s->disk[i]) : 0;
	return XXH3_64bits(files, s->config.disks * sizeof(files[0])) | 1;
}

int store_recover(struct store *s)
{
	uint64_t epoch = s->config.epoch != 0 ? s->config.epoch : BACKING_ALL;
	int rc;

	if (s->guard != NULL)
		guard_replaying(s->guard, true);
	rc = s->config.stale ? backing_abandon(s->disks.backing) :
			       backing_settle(s->disks.backing, epoch);
	if (s->guard != NULL)
		guard_replaying(s->guard, false);
	if (backing_skipped(s->disks.backing))
		s->config.say("the journal had writes for a disk that is no longer configured: "
			      "that disk lacks them");
	return rc == 0 && backing_epoch(s->disks.backing) > epoch ?
		       backing_forget(s->disks.backing, epoch) :
		       rc;
}

/* The journal and the maps are of the disks that the last store left, and are kept for them. */
static int check_disks(struct store *s)
{
	struct disk_summary found;
	int rc;

	rc = store_check_progress(s);
	if (rc != 0)
		return rc;
	store_summary(s, &found);
	s->accepting.journal_waits = !backing_settled(s->disks.backing);
	s->accepting.foreign = found.condition >= DISKS_LOST;
	if (s->accepting.foreign) {
		s->config.say(found.condition == DISKS_CHANGED ?
			      "another program has written to the disks" :
			      "a disk was replaced");
		return pairing_open(s->disks.backing, &s->disks.pair);
	}
	rc = (guard_regrouped(s->guard) ? pair_keep_ids : pair_note_disks)(&s->disks.pair,
									   store_files_key(s));
	if (rc == 0 && store_is_empty(s)) /* nothing can be torn */
		rc = pair_note(&s->disks.pair, 0, 0, true);
	if (rc == 0 && guard_maps_void(s->guard) &&
	    (s->disks.pair.id != 0 || s->disks.pair.offered != 0))
		rc = pair_forget(&s->disks.pair, s->disks.pair.disks);
	if (rc == 0 && (guard_maps_void(s->guard) || guard_regrouped(s->guard)))
		rc = hashes_void(store_hashes(s));
	if (rc == 0)
		rc = pairing_open(s->disks.backing, &s->disks.pair);
	if (rc == 0 && found.condition == DISKS_KNOWN)
		rc = store_sizes_keep(s);
	return rc == 0 ? store_recover(s) : rc;
}

static uint64_t hole(void *ctx, uint64_t at, uint64_t bytes)
{
	return disk_file_hole(ctx, at, bytes);
}

static int open_backing(struct store *s, int dir)
{
	struct backing_config c = {
		.disks = s->config.disks,
		.region_bytes = s->region_bytes,
		.journal = own(s, &s->journal),
		.journal_bytes = s->journal.bytes,
		.lazy = s->config.lazy,
		.shared = s->config.shared,
	};
	const struct store_file undo = own(s, &s->undo_file);
	int rc;

	if (s->journal.bytes < JOURNAL_BYTES_MIN)
		return -EUCLEAN;
	if (getrandom(&c.seed, sizeof(c.seed), 0) != sizeof(c.seed))
		return -errno;
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		struct store_file disk = store_disk(s, i);

		snapshot_init(&s->snapshot[i], &disk, s->disk[i].bytes, hole);
		c.writeback[i] = &s->disk[i].writeback;
	}
	rc = store_guard_open(s, dir, store_files_key(s));
	if (rc == 0)
		rc = store_sizes_open(s, dir);
	if (rc != 0)
		return rc;
	c.formers = store_formers_config(s);
	for (unsigned int i = 0; i < c.disks; i++)
		c.disk[i] = store_backing_disk(s, i, s->disk[i].bytes);
	if (!s->config.shared)
		c.hashes = own(s, &s->hashes_file);
	rc = backing_open(&s->disks.backing, &c);
	if (rc != 0 || s->config.shared)
		return rc;
	rc = check_disks(s);
	return rc == 0 ? store_undo_open(s, &undo, s->undo_file.bytes) : rc;
}

static int open_all(struct store *s, char *err, size_t err_bytes)
{
	const char *state = s->config.state;
	struct chunks_config room = {
		.memory_bytes = s->config.memory_bytes,
		.spill_bytes = s->config.spill_bytes,
		.spill = { &disk_file_ops, &s->spill },
	};
	struct store_file pair;
	int dir, rc = open_disks(s, err, err_bytes);

	if (rc != 0)
		return rc;
	dir = open(state, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", state,
			       strerror(errno));
	rc = open_own(s, dir);
	if (rc != 0) {
		close(dir);
		return set_err(err, err_bytes, rc,
			       "%s: cannot open the journal, a dirty bitmap or the spill file: %s",
			       state,
			       strerror(-rc));
	}
	pair = own(s, &s->pair_file);
	rc = pair_open(&s->disks.pair, &pair);
	if (rc == 0)
		rc = open_backing(s, dir);
	close(dir);
	if (rc == -EUCLEAN)
		return set_err(err, err_bytes, rc,
			       "%s/journal is damaged: the disks may be in the middle "
			       "of an epoch; copy them from the other node", state);
	if (rc == -ERANGE)
		return set_err(err, err_bytes, rc,
			       "%s/journal has writes beyond the end of a disk, which has "
			       "shrunk: restore its previous size", state);
	if (rc != 0)
		return set_err(err, err_bytes, rc, "%s: cannot recover the disks: %s",
			       state, strerror(-rc));
	room.stale_bytes = s->spill.bytes;
	s->epochs.held = held_new(HELD_DISKS_MAX, &room);
	if (s->epochs.held == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (s->config.shared)
		held_in_order(s->epochs.held);
	return 0;
}

int store_open(struct store **out, const struct store_config *c, char *err,
	       size_t err_bytes)
{
	struct store *s = calloc(1, sizeof(*s));
	pthread_rwlockattr_t writers;
	int rc;

	if (s == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	s->config = *c;
	if (c->shared)
		s->config.formers = 0;
	s->journal.fd = s->spill.fd = s->pair_file.fd = s->formers_file.fd = -1;
	s->undo_file.fd = s->hashes_file.fd = s->erasing.undo_fd = s->sizes.file.fd = -1;
	pthread_mutex_init(&s->sizes.lock, NULL);
	pthread_mutex_init(&s->erasing.lock, NULL);
	s->news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		s->disk[i].fd = s->map[i].fd = -1;
	pthread_mutex_init(&s->disks.lock, NULL);
	pthread_mutex_init(&s->loan.lock, NULL);
	pthread_mutex_init(&s->marks.lock, NULL);
	pthread_mutex_init(&s->wake.lock, NULL);
	pthread_mutex_init(&s->links.lock, NULL);
	pthread_mutex_init(&s->changing.lock, NULL);
	pthread_mutex_init(&s->accepting.lock, NULL);
	store_guard_init(&s->watch);
	store_limits_init(&s->limits);
	s->reading.bell = -1;
	/* Readers one after another must not keep `seal` waiting. */
	pthread_rwlockattr_init(&writers);
	pthread_rwlockattr_setkind_np(&writers,
				      PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
	pthread_rwlock_init(&s->epochs.lock, &writers);
	pthread_rwlockattr_destroy(&writers);
	pthread_cond_init(&s->wake.done, NULL);
	pthread_cond_init(&s->wake.room, NULL);
	s->epochs.anew = true;
	/* Of shared disks a backup has the newest epochs in memory only. */
	s->epochs.exact = !c->shared || c->epoch == 0;
	rc = s->news < 0 ? set_err(err, err_bytes, -errno, "eventfd: %s",
				   strerror(errno)) :
			   open_all(s, err, err_bytes);
	if (rc == 0)
		rc = verify_open(s, err, err_bytes);
	if (rc == 0 && s->unguarded != 0 && (rc = verify_note_unguarded(s)) != 0)
		set_err(err, err_bytes, rc, "%s/verify: %s", c->state, strerror(-rc));
	if (rc != 0) {
		store_close(s);
		return rc;
	}
	store_is_at(s, backing_epoch(s->disks.backing));
	s->epochs.whole = s->disks.pair.whole;
	s->epochs.exact = s->epochs.exact && !s->accepting.foreign;
	/* An emulator that waits here has no business to write, and the guest may run there. */
	s->epochs.mode = s->epochs.whole && !s->config.shared && !s->accepting.foreign ?
				 STORE_THROUGH :
				 STORE_BACKUP;
	rc = c->retained == NULL ? 0 : store_retained_load(s);
	if (rc != 0) {
		store_close(s);
		return set_err(err, err_bytes, rc, "%s: cannot load the preserved writes: %s",
			       c->retained, strerror(-rc));
	}
	*out = s;
	return 0;
}

void store_close(struct store *s)
{
	worker_stop(&s->erasing.worker, WORKER_FOREVER);
	verify_stop(s); /* its threads ask the peer, whose thread reads for it */
	store_peer_close(s);
	(void)store_new_close(s, false);
	verify_close(s);
	worker_stop(&s->writer, WORKER_FOREVER);
	worker_stop(&s->journaller, WORKER_FOREVER);
	store_guard_close(s);
	store_limits_fini(&s->limits);
	if (s->reading.bell >= 0)
		close(s->reading.bell);
	held_free(s->epochs.held);
	undo_close(s->disks.undo);
	backing_close(s->disks.backing);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		disk_file_close(&s->disk[i]);
		disk_file_close(&s->map[i]);
	}
	disk_file_close(&s->journal);
	disk_file_close(&s->spill);
	disk_file_close(&s->pair_file);
	disk_file_close(&s->formers_file);
	disk_file_close(&s->undo_file);
	disk_file_close(&s->hashes_file);
	disk_file_close(&s->sizes.file);
	pthread_mutex_destroy(&s->sizes.lock);
	if (s->erasing.undo_fd >= 0)
		close(s->erasing.undo_fd);
	pthread_mutex_destroy(&s->erasing.lock);
	if (s->news >= 0)
		close(s->news);
	pthread_cond_destroy(&s->wake.done);
	pthread_cond_destroy(&s->wake.room);
	pthread_rwlock_destroy(&s->epochs.lock);
	pthread_mutex_destroy(&s->wake.lock);
	pthread_mutex_destroy(&s->marks.lock);
	pthread_mutex_destroy(&s->disks.lock);
	pthread_mutex_destroy(&s->links.lock);
	pthread_mutex_destroy(&s->changing.lock);
	pthread_mutex_destroy(&s->accepting.lock);
	free(s);
}

uint64_t store_disk_bytes(const struct store *s, unsigned int disk)
{
	return s->disk[disk].bytes;
}

const struct store_disk *store_disk_named(const struct store *s, unsigned int disk)
{
	return &s->config.disk[disk];
}
