/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify_guest.c - what the guest reads, and what is saved while it is off, is checked by the hashes. */
#include <string.h>

#include "util.h"
#include "verify_priv.h"

/* Another program's writes have left the hashes behind, and are no damage. */
static bool get_hash(struct store *s, unsigned int disk, uint64_t unit_at, uint64_t *hash)
{
	return !s->accepting.foreign && !s->accepting.suspect && !s->touched &&
	       hashes_get(store_hashes(s), disk, unit_at, hash);
}

/* Reads a part of one unit.  1: the unit has lost its hash.  A write makes the hash void before it
 * begins, so one that is valid before and after the read has met none. */
static int read_part(struct store *s, unsigned int disk, uint64_t at, uint8_t *to, size_t bytes)
{
	__attribute__((uninitialized)) uint8_t whole[HASH_UNIT_MAX];
	const struct store_file f = store_disk(s, disk);
	const uint64_t unit_at = at - at % HASH_UNIT_MAX, size = s->disk[disk].bytes;
	const size_t unit_bytes = min_u64(HASH_UNIT_MAX, size - unit_at);
	uint8_t *unit = bytes == unit_bytes ? to : whole;
	uint64_t before, after;

	if (at + bytes > size || !get_hash(s, disk, unit_at, &before) ||
	    store_file_read(&f, unit_at, unit, unit_bytes) != 0)
		return store_file_read(&f, at, to, bytes);
	if (unit != to)
		memcpy(to, unit + (at - unit_at), bytes);
	return hash_of(unit, unit_bytes) != before && get_hash(s, disk, unit_at, &after) &&
	       after == before;
}

static size_t part_bytes(uint64_t at, uint64_t left)
{
	return min_u64(left, HASH_UNIT_MAX - at % HASH_UNIT_MAX);
}

/* As good as unreadable: verify_unread.c mends it as soon as there is a backup. */
static bool note_damaged(struct store *s, unsigned int disk, uint64_t at)
{
	const struct place_range r = place_range(disk, at - at % HASH_UNIT_MAX, HASH_UNIT_MAX);
	struct verifier *v = s->verifier;
	bool is_news;

	pthread_mutex_lock(&v->mutex);
	is_news = !places_overlap(&v->state.unread, r) || v->state.damaged == 0;
	verify_add_unread(v, r);
	pthread_mutex_unlock(&v->mutex);
	return is_news;
}

/* On a backup only a waiting QEMU reads, and the primary repairs. */
static bool has_guest(struct store *s)
{
	bool has;

	pthread_rwlock_rdlock(&s->epochs.lock);
	has = s->epochs.mode != STORE_BACKUP;
	pthread_rwlock_unlock(&s->epochs.lock);
	return has;
}

/* The rest of a unit costs up to 15 times the guest's read, and a database would lose more than half of its
 * rate.  So only so many a second are read, and those that are known to be damaged. */
static bool may_read_rest(struct verifier *v, struct place_range r)
{
	constexpr uint64_t RESTS_A_SECOND = 256;
	constexpr uint64_t SECOND_NS = 1000 * NS_PER_MS;
	const uint64_t now = now_mono_ns();
	bool may;

	pthread_mutex_lock(&v->mutex);
	may = v->rests_until_ns < now + SECOND_NS;
	if (may)
		v->rests_until_ns = max_u64(v->rests_until_ns, now) + SECOND_NS / RESTS_A_SECOND;
	may |= places_overlap(&v->state.unread, r);
	pthread_mutex_unlock(&v->mutex);
	return may;
}

/* Of what was read from one unit. */
static bool needs_check(struct store *s, unsigned int disk, uint64_t at, const uint8_t *data,
			size_t bytes)
{
	const uint64_t unit_at = at - at % HASH_UNIT_MAX;
	uint64_t hash;

	if (!get_hash(s, disk, unit_at, &hash))
		return false;
	if (bytes == HASH_UNIT_MAX)
		return hash_of(data, bytes) != hash;
	return may_read_rest(s->verifier, place_range(disk, at, bytes));
}

/* Without the backup's data the guest gets the drive's, as it would without us: most of the unit is
 * intact, and an error would cost it all. */
int verify_read_for_guest(struct store *s, unsigned int disk, uint64_t offset, void *buf,
			  size_t bytes)
{
	const struct store_file f = store_disk(s, disk);
	int rc = store_file_read(&f, offset, buf, bytes);

	for (size_t done = 0, n; rc == 0 && done < bytes; done += n) {
		const uint64_t at = offset + done;
		uint8_t *to = (uint8_t *)buf + done;
		bool is_news;

		n = part_bytes(at, bytes - done);
		if (needs_check(s, disk, at, to, n))
			rc = read_part(s, disk, at, to, n);
		if (rc != 1)
			continue;
		rc = 0;
		is_news = note_damaged(s, disk, at);
		if (!verify_read_backup(s, disk, at, to, n) && is_news && has_guest(s))
			verify_note_damage(s, disk, at);
	}
	return rc;
}

int verify_find_damage(struct store *s, unsigned int disk, uint64_t *at, uint64_t end)
{
	__attribute__((uninitialized)) uint8_t unit[HASH_UNIT_MAX];

	for (size_t n; *at < end; *at += n) {
		uint64_t hash;
		int rc;

		n = part_bytes(*at, end - *at);
		if (!get_hash(s, disk, *at, &hash) ||
		    (hash == 0 && disk_file_hole(&s->disk[disk], *at, n) == n))
			continue;
		rc = read_part(s, disk, *at, unit, n);
		if (rc != 0)
			return rc == 1 ? -EBADMSG : rc;
	}
	return 0;
}

/* Where another program may have written unseen, the next boot would void the hashes, and so forget which
 * node is wrong.  Such disks wait for an order instead. */
int store_check_hashes(struct store *s, unsigned int disk, uint64_t *at, uint64_t end)
{
	int rc = verify_find_damage(s, disk, at, end);

	if (rc != -EBADMSG)
		return rc;
	if (!verify_is_current(s))
		rc = guard_distrust(s->guard);
	else
		rc = note_damaged(s, disk, *at) ? verify_save(s) : 0;
	return rc != 0 ? rc : -EBADMSG;
}

bool store_knows_damage(struct store *s)
{
	struct verifier *v = s->verifier;
	bool knows;

	if (v == nullptr)
		return false;
	pthread_mutex_lock(&v->mutex);
	knows = v->state.damaged != 0;
	pthread_mutex_unlock(&v->mutex);
	return knows;
}

bool store_is_disputed(struct store *s)
{
	return verify_is_disputed(s, (struct place_range){ 0, PLACES_END });
}
