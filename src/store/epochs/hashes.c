/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hashes.h"

#include <endian.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "util.h"

constexpr uint64_t MAGIC = 0x3168736168736d72; /* "rmshash1" */
constexpr uint64_t BLOCK = HASHES_FILE_BYTES_MIN;
constexpr size_t ROW_UNITS = 1024; /* at a time; a multiple of any region */

struct hashed_disk {
	struct changes *stale; /* NULL: nothing is recorded */
	struct store_file_part map;
	uint64_t slots_at;
	uint64_t failures; /* of write-backs, as last seen */
	bool is_exposed;   /* the guest has writes that are not synced */
	uint8_t *cached;   /* a bit for each unit that was recorded meanwhile; may be NULL */
};

struct hashes {
	struct hashes_config config;
	uint64_t unit_bytes;
	pthread_mutex_t lock;
	struct hashed_disk disk[HELD_DISKS_MAX];
	struct hash_watch *watches;
	bool has_recorded;  /* since hashes_store() */
	_Atomic bool fails; /* the file, at the last check */
};

uint64_t hash_of(const uint8_t *data, size_t bytes)
{
	if (is_all_zero(data, bytes))
		return 0;
	return (XXH3_64bits(data, bytes) & ~UINT64_C(2)) | 1;
}

static uint64_t parts_of(uint64_t bytes, uint64_t part_bytes)
{
	return (bytes + part_bytes - 1) / part_bytes;
}

/* ---- the file; `lock` is held ---- */

static uint64_t key_of(const struct hashes_config *c)
{
	return htole64(XXH3_64bits_withSeed(c->disk_bytes, sizeof(c->disk_bytes),
					    MAGIC ^ c->region_bytes) |
		       1);
}

static int write_key(const struct hashes *h, uint64_t key)
{
	const int rc = store_file_write(&h->config.file, 0, &key, sizeof(key));

	return rc == 0 ? store_file_sync(&h->config.file) : rc;
}

static uint64_t map_at(const struct hashes *h, unsigned int disk)
{
	uint64_t blocks = 1;

	for (unsigned int d = 0; d < disk; d++)
		blocks += parts_of(
			changes_file_bytes(h->config.disk_bytes[d], h->config.region_bytes), BLOCK);
	return blocks * BLOCK;
}

static uint64_t slots_at(const struct hashes *h, unsigned int disk)
{
	uint64_t at = map_at(h, HELD_DISKS_MAX);

	for (unsigned int d = 0; d < disk; d++)
		at += parts_of(parts_of(h->config.disk_bytes[d], h->unit_bytes) * sizeof(uint64_t),
			       BLOCK) *
		      BLOCK;
	return at;
}

static void close_maps(struct hashes *h)
{
	for (struct hashed_disk *d = h->disk; d < h->disk + HELD_DISKS_MAX; d++) {
		changes_close(d->stale);
		d->stale = nullptr;
		free(d->cached);
		d->cached = nullptr;
	}
}

static int open_maps(struct hashes *h)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < HELD_DISKS_MAX; i++) {
		struct hashed_disk *d = &h->disk[i];
		const struct store_file map =
			store_file_from(&d->map, &h->config.file, map_at(h, i));

		d->slots_at = slots_at(h, i);
		if (h->config.disk_bytes[i] != 0)
			rc = changes_open(&d->stale, &map, h->config.disk_bytes[i],
					  h->config.region_bytes);
	}
	if (rc != 0)
		close_maps(h);
	return rc;
}

/* The file has no key.  An empty map marks every region, and its room is taken now. */
static int format(struct hashes *h)
{
	const struct store_file *f = &h->config.file;
	const uint64_t maps_bytes = map_at(h, HELD_DISKS_MAX) - BLOCK, zero = 0;
	int rc = store_file_write(f, slots_at(h, HELD_DISKS_MAX), &zero, sizeof(zero));

	if (rc == 0 && maps_bytes > 0)
		rc = store_file_zero(f, BLOCK, maps_bytes, true);
	if (rc == 0)
		rc = store_file_sync(f);
	if (rc == 0)
		rc = write_key(h, key_of(&h->config));
	return rc == 0 ? open_maps(h) : rc;
}

/* The slots have no checksum, so a file that was cut short is not believed either. */
static int load(struct hashes *h)
{
	const struct store_file *f = &h->config.file;
	uint64_t key = 0, end;
	int rc = store_file_sync(f);

	if (rc == 0)
		rc = store_file_read(f, 0, &key, sizeof(key));
	if (rc != 0)
		return rc;
	if (key == key_of(&h->config) &&
	    store_file_read(f, slots_at(h, HELD_DISKS_MAX), &end, sizeof(end)) == 0)
		return open_maps(h);
	rc = key == 0 ? 0 : write_key(h, 0);
	return rc == 0 ? format(h) : rc;
}

int hashes_open(struct hashes **out, const struct hashes_config *c, struct changes *const *own)
{
	struct hashes *h = calloc(1, sizeof(*h));
	int rc;

	if (h == nullptr)
		return -ENOMEM;
	h->config = *c;
	h->unit_bytes = min_u64(c->region_bytes, HASH_UNIT_MAX);
	pthread_mutex_init(&h->lock, nullptr);
	rc = load(h);
	if (rc != 0) {
		hashes_close(h);
		return rc;
	}
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		if (h->disk[i].stale != nullptr)
			changes_add(h->disk[i].stale, own[i]);
	*out = h;
	return 0;
}

void hashes_close(struct hashes *h)
{
	if (h == nullptr)
		return;
	close_maps(h);
	pthread_mutex_destroy(&h->lock);
	free(h);
}

/* ---- writes ---- */

/* The parts of a watch that these bytes touch are *first up to, and without, the result. */
static uint64_t parts_in(const struct hash_watch *w, uint64_t offset, uint64_t bytes,
			 uint64_t *first)
{
	const uint64_t from = max_u64(offset, w->offset);
	const uint64_t to = min_u64(offset + bytes, w->offset + w->bytes);

	*first = (from - w->offset) / w->part_bytes;
	return from < to ? parts_of(to - w->offset, w->part_bytes) : 0;
}

static void mark(struct hashes *h, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	if (h->disk[disk].stale != nullptr && offset + bytes <= h->config.disk_bytes[disk])
		(void)changes_mark(h->disk[disk].stale, offset, bytes); /* hashes_store() */
	for (struct hash_watch *w = h->watches; w != nullptr; w = w->next) {
		uint64_t i, end = parts_in(w, offset, bytes, &i);

		for (; w->disk == disk && i < end; i++)
			w->written[i / 64] |= UINT64_C(1) << i % 64;
	}
}

/* A failed write-back drops the page cache, so a hash of what was only there is no evidence of damage.
 * Older hashes stay valid.  True: a write-back has failed since the last call. */
static bool heed_writeback(struct hashes *h, unsigned int disk)
{
	const struct writeback *w = h->config.writeback[disk];
	const uint64_t disk_bytes = h->config.disk_bytes[disk];
	struct hashed_disk *d = &h->disk[disk];

	if (w == nullptr)
		return false;
	d->is_exposed = writeback_exposed(w); /* a sync counts its failure first */

	const uint64_t failures = writeback_failures(w);
	const bool has_failed = failures != d->failures;

	d->failures = failures;
	for (uint64_t at = 0; has_failed && d->cached != nullptr && at < disk_bytes;
	     at += h->unit_bytes)
		if (isset(d->cached, at / h->unit_bytes))
			mark(h, disk, at, min_u64(h->unit_bytes, disk_bytes - at));
	if (has_failed || !d->is_exposed) {
		free(d->cached);
		d->cached = nullptr;
	}
	return has_failed;
}

static void mark_all(struct hashes *h)
{
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		mark(h, i, 0, h->config.disk_bytes[i]);
}

void hashes_mark(struct hashes *h, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	if (h == nullptr)
		return;
	pthread_mutex_lock(&h->lock);
	mark(h, disk, offset, bytes);
	pthread_mutex_unlock(&h->lock);
}

/* The slots are durable before the map's file calls them valid. */
static int store(struct hashes *h)
{
	int rc = h->has_recorded ? store_file_sync(&h->config.file) : 0;

	for (struct hashed_disk *d = h->disk; rc == 0 && d < h->disk + HELD_DISKS_MAX; d++) {
		if (d->stale != nullptr)
			rc = changes_store(d->stale);
		if (rc == 0 && d->stale != nullptr && h->has_recorded)
			rc = changes_tidy(d->stale);
	}
	if (rc != 0)
		mark_all(h); /* a slot may be lost, and the next sync would not say so */
	h->has_recorded = false;
	return rc;
}

int hashes_store(struct hashes *h)
{
	int rc;

	if (h == nullptr)
		return 0;
	pthread_mutex_lock(&h->lock);
	rc = store(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hashes_void(struct hashes *h)
{
	int rc;

	if (h == nullptr)
		return 0;
	pthread_mutex_lock(&h->lock);
	mark_all(h);
	rc = store(h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hashes_resize(struct hashes *h, unsigned int disk, uint64_t bytes)
{
	int rc;

	if (h == nullptr)
		return 0;
	pthread_mutex_lock(&h->lock);
	mark_all(h);
	rc = write_key(h, 0);
	if (rc == 0) {
		close_maps(h);
		h->config.disk_bytes[disk] = bytes;
		rc = format(h);
	}
	pthread_mutex_unlock(&h->lock);
	return rc;
}

/* ---- readers ---- */

void hashes_watch(struct hashes *h, struct hash_watch *w, unsigned int disk, uint64_t offset,
		  uint64_t bytes)
{
	if (h == nullptr)
		return;
	*w = (struct hash_watch){ .disk = disk, .offset = offset, .bytes = bytes };
	w->part_bytes = h->unit_bytes * (1 + (bytes - 1) / h->unit_bytes / HASH_WATCH_PARTS);
	pthread_mutex_lock(&h->lock);
	w->next = h->watches;
	h->watches = w;
	pthread_mutex_unlock(&h->lock);
}

void hashes_unwatch(struct hashes *h, struct hash_watch *w)
{
	struct hash_watch **at;

	if (h == nullptr)
		return;
	pthread_mutex_lock(&h->lock);
	for (at = &h->watches; *at != w;)
		at = &(*at)->next;
	*at = w->next;
	pthread_mutex_unlock(&h->lock);
}

bool hashes_saw_write(struct hashes *h, const struct hash_watch *w)
{
	bool saw;

	if (h == nullptr)
		return true;
	pthread_mutex_lock(&h->lock);
	saw = !is_all_zero((const uint8_t *)w->written, sizeof(w->written));
	pthread_mutex_unlock(&h->lock);
	return saw;
}

static bool was_written(const struct hash_watch *w, uint64_t offset)
{
	uint64_t part;

	if (w == nullptr)
		return false;
	part = (offset - w->offset) / w->part_bytes;
	return (w->written[part / 64] >> part % 64 & 1) != 0;
}

static uint64_t slot_at(const struct hashes *h, unsigned int disk, uint64_t offset)
{
	return h->disk[disk].slots_at + offset / h->unit_bytes * sizeof(uint64_t);
}

/* `units` are recorded from `offset` on.  Only whole regions become valid. */
static void validate(struct hashes *h, unsigned int disk, uint64_t offset, size_t units)
{
	struct hashed_disk *d = &h->disk[disk];

	if (units > 0 && d->is_exposed && d->cached == nullptr)
		d->cached = calloc(1, parts_of(h->config.disk_bytes[disk], h->unit_bytes * NBBY));
	if (units == 0 || (d->is_exposed && d->cached == nullptr))
		return;
	for (size_t i = 0; d->is_exposed && i < units; i++)
		setbit(d->cached, offset / h->unit_bytes + i);
	changes_forget(d->stale, offset,
		       min_u64(units * h->unit_bytes, h->config.disk_bytes[disk] - offset));
	h->has_recorded = true;
}

/* `lock` is held.  `expected` equals `found` at first. */
static void check_units(struct hashes *h, const struct hash_row *row, size_t units,
			const uint64_t *found, uint64_t *expected)
{
	const uint64_t at = slot_at(h, row->disk, row->offset);
	uint64_t slot[ROW_UNITS];
	bool is_new[ROW_UNITS], differs = false;

	h->fails = store_file_read(&h->config.file, at, slot, units * sizeof(slot[0])) != 0;
	if (h->fails)
		return;
	for (size_t i = 0; i < units; i++) {
		const uint64_t offset = row->offset + i * h->unit_bytes;
		const bool is_valid = !changes_has(h->disk[row->disk].stale, offset);
		const bool is_quiet = !was_written(row->watch, offset);

		if (is_valid && is_quiet)
			expected[i] = le64toh(slot[i]);
		is_new[i] = !row->records_nothing && !is_valid && is_quiet &&
			    found[i] != HASH_UNREADABLE;
		if (is_new[i] && slot[i] != htole64(found[i])) {
			slot[i] = htole64(found[i]);
			differs = true;
		}
	}
	h->fails = differs &&
		   store_file_write(&h->config.file, at, slot, units * sizeof(slot[0])) != 0;
	if (h->fails)
		return;
	for (size_t from = 0, to = 0; to <= units; to++)
		if (to == units || !is_new[to]) {
			validate(h, row->disk, row->offset + from * h->unit_bytes, to - from);
			from = to + 1;
		}
}

/* `lock` is held. */
static size_t whole_units(const struct hashes *h, const struct hash_row *row)
{
	const uint64_t end = row->offset + row->bytes, disk_bytes = h->config.disk_bytes[row->disk];

	if (h->disk[row->disk].stale == nullptr || row->offset % h->unit_bytes != 0 ||
	    end > disk_bytes)
		return 0;
	return end == disk_bytes ? parts_of(row->bytes, h->unit_bytes) : row->bytes / h->unit_bytes;
}

/* The units from the row's `first` on that are checked at a time. */
static struct hash_row slice_of(const struct hashes *h, const struct hash_row *row, size_t first)
{
	const uint64_t most = ROW_UNITS * h->unit_bytes;
	struct hash_row slice = *row;

	slice.offset += first * h->unit_bytes;
	slice.bytes = min_u64(row->bytes - first * h->unit_bytes, most - slice.offset % most);
	return slice;
}

void hashes_check(struct hashes *h, const struct hash_row *row, const uint64_t *found,
		  uint64_t *expected)
{
	const size_t units = parts_of(row->bytes, h != nullptr ? h->unit_bytes : HASH_UNIT_MAX);
	bool has_failed = false;

	memcpy(expected, found, units * sizeof(*found));
	for (size_t first = 0; h != nullptr && first < units;) {
		struct hash_row slice = slice_of(h, row, first);
		size_t whole;

		pthread_mutex_lock(&h->lock);
		has_failed |= heed_writeback(h, slice.disk);
		slice.records_nothing |= has_failed; /* `found` may be of the dropped cache */
		whole = whole_units(h, &slice);
		if (whole > 0)
			check_units(h, &slice, whole, found + first, expected + first);
		pthread_mutex_unlock(&h->lock);
		first += parts_of(slice.bytes, h->unit_bytes);
	}
}

uint64_t hashes_check_data(struct hashes *h, const struct hash_row *row, const uint8_t *data)
{
	uint64_t found[ROW_UNITS] = {}, expected[ROW_UNITS];

	for (size_t first = 0; h != nullptr && first * h->unit_bytes < row->bytes;) {
		const struct hash_row slice = slice_of(h, row, first);
		const size_t units = parts_of(slice.bytes, h->unit_bytes);

		for (size_t i = 0; i < units; i++) {
			const uint64_t at = (first + i) * h->unit_bytes;

			found[i] =
				data == nullptr ?
					0 :
					hash_of(data + at, min_u64(h->unit_bytes, row->bytes - at));
		}
		hashes_check(h, &slice, found, expected);
		for (size_t i = 0; i < units; i++)
			if (found[i] != expected[i])
				return (first + i) * h->unit_bytes;
		first += units;
	}
	return row->bytes;
}

bool hashes_fail(const struct hashes *h)
{
	return h != nullptr && h->fails;
}

bool hashes_get(struct hashes *h, unsigned int disk, uint64_t offset, uint64_t *hash)
{
	bool is_valid;

	if (h == nullptr)
		return false;
	pthread_mutex_lock(&h->lock);
	heed_writeback(h, disk);
	is_valid = h->disk[disk].stale != nullptr && offset < h->config.disk_bytes[disk] &&
		   !changes_has(h->disk[disk].stale, offset) &&
		   store_file_read(&h->config.file, slot_at(h, disk, offset), hash,
				   sizeof(*hash)) == 0;
	pthread_mutex_unlock(&h->lock);
	if (is_valid)
		*hash = le64toh(*hash);
	return is_valid;
}

/* ---- a resync's target ---- */

/* A part of one region.  Without memory that region gets no hash. */
static void follow_part(struct hashes *h, struct hash_follower *f, const struct hash_row *part,
			const uint8_t *data)
{
	const uint64_t region_bytes = h->config.region_bytes, in = part->offset % region_bytes;
	const bool goes_on = in == 0 || (f->disk == part->disk && f->next == part->offset);

	if (f->region == nullptr)
		f->region = malloc(region_bytes);
	f->disk = part->disk;
	f->next = goes_on && f->region != nullptr ? part->offset + part->bytes : 0;
	if (f->next == 0)
		return;
	if (data != nullptr)
		memcpy(f->region + in, data, part->bytes);
	else
		memset(f->region + in, 0, part->bytes);
	if (f->next % region_bytes == 0 || f->next == h->config.disk_bytes[part->disk])
		hashes_check_data(h,
				  &(struct hash_row){ .disk = part->disk,
						      .offset = part->offset - in,
						      .bytes = in + part->bytes },
				  f->region);
}

void hashes_follow(struct hashes *h, struct hash_follower *f, const struct run *r)
{
	struct hash_row part = { .disk = r->disk };

	for (uint64_t done = 0; h != nullptr && done < r->bytes; done += part.bytes) {
		const uint64_t region_bytes = h->config.region_bytes, left = r->bytes - done;
		const uint8_t *data =
			r->kind == EXTENT_DATA ? (const uint8_t *)r->iov->iov_base + done : nullptr;

		part.offset = r->offset + done;
		if (part.offset % region_bytes == 0 && left >= region_bytes) {
			part.bytes = left / region_bytes * region_bytes;
			f->next = 0;
			hashes_check_data(h, &part, data);
		} else {
			part.bytes = min_u64(left, region_bytes - part.offset % region_bytes);
			follow_part(h, f, &part, data);
		}
	}
}
