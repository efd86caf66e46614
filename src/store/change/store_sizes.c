/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_sizes.h"

#include <endian.h>
#include <string.h>
#include <xxhash.h>

#include "store_priv.h"

static_assert(HELD_DISKS_MAX * sizeof(struct size_note) == DISK_SECTOR);

static struct size_note note_of(unsigned int disk, uint64_t capacity, uint64_t bytes)
{
	const uint64_t both[] = { htole64(bytes), htole64(capacity) };

	if (bytes == 0)
		return (struct size_note){};
	return (struct size_note){ both[0],
				   htole64(XXH3_64bits_withSeed(both, sizeof(both), disk)) };
}

static struct size_note noted(struct store *s, unsigned int disk)
{
	struct size_note n;

	pthread_mutex_lock(&s->sizes.lock);
	n = s->sizes.note[disk];
	pthread_mutex_unlock(&s->sizes.lock);
	return n;
}

uint64_t store_sizes_served(struct store *s, unsigned int disk, uint64_t capacity)
{
	const struct size_note n = noted(s, disk);
	const uint64_t bytes = le64toh(n.bytes);

	return bytes != 0 && n.sum == note_of(disk, capacity, bytes).sum ? bytes : capacity;
}

int store_sizes_note(struct store *s, unsigned int disk, uint64_t capacity, uint64_t bytes)
{
	const struct store_file f = { &disk_file_ops, &s->sizes.file };
	const struct size_note n = note_of(disk, capacity, bytes);
	int rc = 0;

	pthread_mutex_lock(&s->sizes.lock);
	if (!s->config.shared && memcmp(&n, &s->sizes.note[disk], sizeof(n)) != 0) {
		rc = store_file_write(&f, disk * sizeof(n), &n, sizeof(n));
		if (rc == 0)
			rc = store_file_sync(&f);
		if (rc == 0)
			s->sizes.note[disk] = n;
	}
	pthread_mutex_unlock(&s->sizes.lock);
	return rc;
}

/* A restore has made room for its images. */
static uint32_t filled_by_others(struct store *s)
{
	struct disk_summary found;

	guard_summary(s->guard, &found);
	return pair_is_restoring(&s->disks.pair) ? 0 : disks_unknown(&found) & found.content;
}

int store_sizes_open(struct store *s, int dir)
{
	const struct store_file f = { &disk_file_ops, &s->sizes.file };
	int rc;

	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		s->sizes.capacity[i] = s->disk[i].bytes;
	if (s->config.shared)
		return 0;
	rc = disk_file_make(&s->sizes.file, dir, "sizes", DISK_SECTOR);
	if (rc == 0)
		rc = disk_file_grow(&s->sizes.file, DISK_SECTOR);
	if (rc == 0)
		rc = store_file_read(&f, 0, s->sizes.note, sizeof(s->sizes.note));
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++)
		if ((filled_by_others(s) >> i & 1) == 0)
			s->disk[i].bytes = s->snapshot[i].bytes =
				store_sizes_served(s, i, s->sizes.capacity[i]);
	return rc;
}

int store_sizes_keep(struct store *s)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < HELD_DISKS_MAX; i++) {
		const uint64_t was = le64toh(noted(s, i).bytes), bytes = s->disk[i].bytes;

		if (was != 0 && was < bytes) {
			changes_mark(backing_changes(s->disks.backing, i), was, bytes - was);
			rc = changes_store(backing_changes(s->disks.backing, i));
		}
		/* Whether all of an older version's replica is the guest's, only its primary knows. */
		if (rc == 0 && (was != 0 || s->disks.pair.id == 0))
			rc = store_sizes_note(s, i, s->sizes.capacity[i], bytes);
	}
	return rc;
}

int store_sizes_follow(struct store *s, unsigned int disk, uint64_t bytes, bool is_foreign)
{
	if (bytes < s->disk[disk].bytes && !is_foreign && noted(s, disk).bytes != 0)
		return 0;
	return store_sizes_note(s, disk, s->sizes.capacity[disk], bytes);
}

bool store_sizes_changed(struct store *s)
{
	for (unsigned int i = 0; i < s->config.disks; i++)
		if (store_sizes_served(s, i, s->sizes.capacity[i]) != s->disk[i].bytes)
			return true;
	return false;
}
