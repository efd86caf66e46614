/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_sizes.h"

#include <endian.h>
#include <string.h>
#include <xxhash.h>

#include "store_priv.h"
#include "util.h"

static_assert(HELD_DISKS_MAX * sizeof(struct size_note) == DISK_SECTOR);

constexpr uint64_t IS_PART = 1;

static struct size_note note_of(unsigned int disk, uint64_t number)
{
	const uint64_t stored = htole64(number);

	if (number == 0)
		return (struct size_note){};
	return (struct size_note){ stored,
				   htole64(XXH3_64bits_withSeed(&stored, sizeof(stored), disk)) };
}

/* 0: there is no note, or a damaged one. */
static uint64_t noted(struct store *s, unsigned int disk)
{
	struct size_note n;

	pthread_mutex_lock(&s->sizes.lock);
	n = s->sizes.note[disk];
	pthread_mutex_unlock(&s->sizes.lock);
	return n.sum == note_of(disk, le64toh(n.number)).sum ? le64toh(n.number) : 0;
}

uint64_t store_sizes_noted(struct store *s, unsigned int disk)
{
	return noted(s, disk) & ~IS_PART;
}

uint64_t store_sizes_served(struct store *s, unsigned int disk, bool is_device)
{
	const uint64_t capacity = s->sizes.capacity[disk];
	const uint64_t n = noted(s, disk);

	return is_device && (n & IS_PART) != 0 ? min_u64(n & ~IS_PART, capacity) : capacity;
}

int store_sizes_note(struct store *s, unsigned int disk, uint64_t capacity, uint64_t bytes)
{
	const struct store_file f = { &disk_file_ops, &s->sizes.file };
	const struct size_note n = note_of(disk, bytes | (bytes < capacity ? IS_PART : 0));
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

static uint64_t no_hole(void *, uint64_t, uint64_t)
{
	return 0;
}

/* By the samples that the guard would take of it. */
static int check_rest_is_blank(struct store *s, unsigned int disk, uint64_t from, bool *is_blank)
{
	const struct store_file whole = store_disk(s, disk);
	struct store_file_part part;
	const struct sampled_disk rest = { .file = store_file_from(&part, &whole, from),
					   .hole = no_hole,
					   .sample_bytes = SAMPLE_BYTES,
					   .spread = SAMPLES_SPREAD };
	uint64_t digests[SAMPLES_MAX];
	struct sample_places places;
	uint8_t buf[SAMPLE_BYTES];
	int rc = 0;

	samples_place(&rest, s->sizes.capacity[disk] - from, &places);
	for (unsigned int i = 0; rc == 0 && i < places.n; i++)
		rc = sample_digest(&rest, &places, i, buf, &digests[i]);
	return rc == 0 ? disk_is_blank(&rest, &places, digests, buf, is_blank) : rc;
}

/* A disk with other content is served whole.  One that was changed in place, as by fsck, is unless its
 * rest is still blank.  A restore has made room for its images. */
static int take_noted_size(struct store *s, unsigned int disk)
{
	const uint64_t bytes = store_sizes_served(s, disk, s->disk[disk].device);
	struct disk_summary found;
	bool takes;
	int rc = 0;

	guard_summary(s->guard, &found);
	takes = pair_is_restoring(&s->disks.pair) ||
		((disks_unknown(&found) & found.content) >> disk & 1) == 0;
	if (!takes && bytes < s->sizes.capacity[disk] && found.condition == DISKS_CHANGED)
		rc = check_rest_is_blank(s, disk, bytes, &takes);
	if (rc == 0 && takes)
		s->disk[disk].bytes = s->snapshot[disk].bytes = bytes;
	return rc;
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
		rc = take_noted_size(s, i);
	return rc;
}

int store_sizes_keep(struct store *s)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < HELD_DISKS_MAX; i++) {
		const uint64_t was = store_sizes_noted(s, i), bytes = s->disk[i].bytes;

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

int store_sizes_follow(struct store *s, unsigned int disk, uint64_t bytes, enum rest_of_disk rest)
{
	if (bytes < s->disk[disk].bytes &&
	    (rest == REST_OF_GUEST || (rest == REST_UNUSED && noted(s, disk) != 0)))
		return 0;
	return store_sizes_note(s, disk, s->sizes.capacity[disk], bytes);
}

bool store_sizes_changed(struct store *s)
{
	for (unsigned int i = 0; i < s->config.disks; i++)
		if (store_sizes_served(s, i, s->disk[i].device) != s->disk[i].bytes)
			return true;
	return false;
}
