/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_members.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "store_blocks.h"
#include "store_new.h"
#include "store_still.h"
#include "util.h"
#include "verify.h"

#define SETTLE_MS 20000u
#define AGAIN_US 10000

int store_gap(struct store *s, unsigned int disk)
{
	if (s->disk[disk].fd < 0)
		s->disk[disk].fd = memfd_create("gap", MFD_CLOEXEC);
	return s->disk[disk].fd < 0 ? -errno : 0;
}

/* The store's number of disks, once this one has so many bytes.  It does not end with a gap. */
static unsigned int count_with(const struct store *s, unsigned int disk, uint64_t bytes)
{
	unsigned int n = HELD_DISKS_MAX;

	while (n > 1 && (n - 1 == disk ? bytes : s->disk[n - 1].bytes) == 0)
		n--;
	return n;
}

/* All that can fail.  The pair's ids stay, whichever disks the next store finds. */
static int prepare(struct store *s, unsigned int disk, uint64_t bytes)
{
	const struct formers_config before = store_formers_config(s);
	struct formers_config after = before;
	struct backing_disk d;
	int rc = pair_keep_ids(&s->disks.pair, 0);

	after.disks = count_with(s, disk, bytes);
	after.disk_bytes[disk] = bytes;
	for (unsigned int i = s->config.disks; rc == 0 && i < after.disks; i++) {
		d = store_backing_disk(s, i, 0);
		rc = store_gap(s, i);
		if (rc == 0)
			rc = backing_set_disk(s->disks.backing, i, &d);
	}
	if (rc == 0)
		rc = store_formers_reset(s, &after);
	if (rc != 0)
		return rc;
	d = store_backing_disk(s, disk, bytes);
	rc = backing_set_disk(s->disks.backing, disk, &d);
	if (rc != 0) /* there are none to forget, and the file has the room */
		(void)store_formers_reset(s, &before);
	return rc;
}

/* The change is made.  A record that is not saved costs a full resync at most. */
static void report(const struct store *s, int rc, const char *what)
{
	char text[NEW_PATH_BYTES + 100];

	snprintf(text, sizeof(text), "cannot %s: %s", what, strerror(-rc));
	if (rc != 0)
		s->config.say(text);
}

/* ---- joining ---- */

static int open_map(struct store *s, const struct new_disk *d, uint64_t bytes)
{
	struct disk_file *map = &s->map[d->number];
	int rc;

	if (s->config.shared)
		return 0;
	disk_file_close(map);
	*map = (struct disk_file){ .fd = fcntl(d->fd[NEW_FD_MAP], F_DUPFD_CLOEXEC, 0) };
	rc = map->fd < 0 ? -errno : disk_file_measure(map);
	return rc == 0 ? disk_file_grow(map, changes_file_bytes(bytes, s->region_bytes)) : rc;
}

static void take_disk(struct store *s, const struct new_disk *d, const struct disk_file *found)
{
	unsigned int i = d->number;
	struct store_disk *named = &s->config.disk[i];
	struct changes *map = backing_changes(s->disks.backing, i);

	disk_file_replace(&s->disk[i].fd, found->fd);
	s->disk[i].device = found->device;
	s->disk[i].stable_discard = d->stable_discard;
	s->identity[i] = d->identity;
	s->snapshot[i].bytes = found->bytes;
	snprintf(named->name, sizeof(named->name), "disk%u", i);
	named->path = memcpy(s->changing.joined_path[i], d->path, sizeof(d->path));
	changes_clear(map);
	report(s, changes_tidy(map), "write the new disk's dirty bitmap");
	report(s, store_guard_join(s, d, count_with(s, i, found->bytes)), "record the new disk");
	verify_reopen(s, i, d->fd[NEW_FD_DIRECT]);
	verify_resize(s, i, found->bytes);
	s->config.disks = count_with(s, i, found->bytes);
	report(s, pair_keep_ids(&s->disks.pair, store_files_key(s)), "record the new disk");
}

static int join(struct store *s, const struct new_disk *d, char *err, size_t err_bytes)
{
	struct disk_file found = { .fd = d->fd[NEW_FD_DISK] };
	int rc = store_still_begin(s, err, err_bytes);

	if (rc != 0)
		return rc;
	rc = disk_file_measure(&found);
	s->sizes.capacity[d->number] = found.bytes;
	found.bytes = store_sizes_served(s, d->number, found.device);
	if (rc == 0 && found.bytes / s->region_bytes > STORE_REGIONS_MAX)
		rc = -EFBIG;
	if (rc == 0)
		rc = open_map(s, d, found.bytes);
	if (rc == 0)
		rc = prepare(s, d->number, found.bytes);
	if (rc == 0)
		take_disk(s, d, &found);
	store_still_end(s);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot add %s: %s", d->path, strerror(-rc));
}

int store_join(struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	const struct new_disk *d;
	int rc;

	pthread_mutex_lock(&s->changing.lock);
	d = store_new_equal(s, disk);
	rc = d != NULL ? join(s, d, err, err_bytes) :
			 set_err(err, err_bytes, -ESTALE,
				 "the new disk is not known to equal the other node's: detach it, "
				 "and attach it again");
	if (rc == 0)
		report(s, store_new_close(s, true), "remove the new disk's state file");
	pthread_mutex_unlock(&s->changing.lock);
	return rc;
}

/* ---- leaving ---- */

/* As store_still_begin(), once nothing is held for the disk. */
static int begin_when_written(struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	uint64_t until_ms = now_boot_ms() + SETTLE_MS;
	const struct store_file f = store_disk(s, disk);

	for (; now_boot_ms() < until_ms; usleep(AGAIN_US)) {
		bool held;
		int rc;

		pthread_rwlock_rdlock(&s->epochs.lock);
		held = held_any(s->epochs.held, disk);
		pthread_rwlock_unlock(&s->epochs.lock);
		if (held)
			continue;
		/* A disk that fails can be dropped all the same. */
		report(s, store_file_sync(&f), "sync the disk that is dropped");
		rc = store_still_begin(s, err, err_bytes);
		if (rc != 0 || !held_any(s->epochs.held, disk))
			return rc;
		store_still_end(s);
	}
	return set_err(err, err_bytes, -EBUSY, "%s still waits for writes: see 'remusctl status'",
		       s->config.disk[disk].path);
}

/* Whoever reads the disk learns that it is gone before its descriptor changes. */
static void release_disk(struct store *s, unsigned int i, int nothing)
{
	unsigned int count = count_with(s, i, 0);

	report(s, store_guard_drop(s, i, count), "record that a disk was dropped");
	report(s, store_sizes_note(s, i, 0, 0), "record that a disk was dropped");
	s->sizes.capacity[i] = 0;
	store_blocks_forget(s);
	verify_resize(s, i, 0);
	verify_reopen(s, i, nothing);
	disk_file_replace(&s->disk[i].fd, nothing);
	disk_file_close(&s->map[i]);
	writeback_forget_guest(&s->disk[i].writeback);
	s->disk[i].device = false;
	s->refused[i] = 0;
	s->snapshot[i].bytes = 0;
	s->config.disks = count;
	report(s, pair_keep_ids(&s->disks.pair, store_files_key(s)),
	       "record that a disk was dropped");
}

static int drop(struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	int nothing, rc = begin_when_written(s, disk, err, err_bytes);

	if (rc != 0)
		return rc;
	nothing = memfd_create("gap", MFD_CLOEXEC);
	rc = nothing < 0 ? -errno : prepare(s, disk, 0);
	if (rc == 0)
		release_disk(s, disk, nothing);
	store_still_end(s);
	if (nothing >= 0)
		close(nothing);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot drop %s: %s",
				 s->config.disk[disk].path, strerror(-rc));
}

int store_drop(struct store *s, unsigned int disk, char *err, size_t err_bytes)
{
	int rc;

	pthread_mutex_lock(&s->changing.lock);
	rc = store_has_disk(s, disk) ? drop(s, disk, err, err_bytes) : 0;
	pthread_mutex_unlock(&s->changing.lock);
	return rc;
}
