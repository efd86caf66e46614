/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_mend.c - the primary takes from the backup what its own disk has lost.
 *
 * Where the unit has a hash, the backup's data must have it.  Otherwise they are taken only for a unit
 * that cannot be read here, and that is not known to differ.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store_peer.h"
#include "util.h"
#include "verify_priv.h"

struct unit {
	unsigned int disk;
	uint64_t at, bytes;
	uint64_t link;
	uint8_t data[HASH_UNIT_MAX];
};

/* The backup has those writes too, and the disk here must not get them before their epoch. */
static bool has_held_writes(struct store *s, const struct unit *u)
{
	bool has;

	pthread_rwlock_rdlock(&s->epochs.lock);
	has = held_overlaps(s->epochs.held, u->disk, u->at, u->bytes);
	pthread_rwlock_unlock(&s->epochs.lock);
	return has;
}

/* For free(); NULL: there is no backup to ask. */
static struct unit *unit_at(struct store *s, unsigned int disk, uint64_t offset)
{
	const uint64_t at = offset / HASH_UNIT_MAX * HASH_UNIT_MAX, size = s->disk[disk].bytes;
	char ignored[8];
	struct unit *u;
	uint64_t link;

	if (s->verifier == nullptr || at >= size || !verify_peer(s).places ||
	    store_peer_link(s, &link, ignored, sizeof(ignored)) != 0)
		return nullptr;
	u = malloc(sizeof(*u));
	if (u == nullptr)
		return nullptr;
	u->disk = disk;
	u->at = at;
	u->bytes = min_u64(HASH_UNIT_MAX, size - at);
	u->link = link;
	return u;
}

static bool fetch(struct store *s, struct unit *u, bool needs_hash)
{
	uint64_t hash;

	if (store_peer_read(s, u->link, u->disk, u->at, u->data, u->bytes) != 0)
		return false;
	if (!has_held_writes(s, u) && hashes_get(store_hashes(s), u->disk, u->at, &hash))
		return hash_of(u->data, u->bytes) == hash;
	return !needs_hash && !verify_is_disputed(s, place_range(u->disk, u->at, u->bytes));
}

bool verify_read_backup(struct store *s, unsigned int disk, uint64_t offset, void *buf,
			size_t bytes)
{
	for (size_t done = 0, n; done < bytes; done += n) {
		const uint64_t at = offset + done;
		struct unit *u = unit_at(s, disk, at);
		const bool has_it = u != nullptr && fetch(s, u, false);

		n = min_u64(bytes - done, HASH_UNIT_MAX - at % HASH_UNIT_MAX);
		if (has_it)
			memcpy((uint8_t *)buf + done, u->data + (at - u->at), n);
		free(u);
		if (!has_it)
			return false;
	}
	return true;
}

/* Under `disks` no epoch is written, and the link's end lets no write through. */
static bool overwrite(struct store *s, struct unit *u, const struct hash_watch *watch)
{
	const struct run r = { .disk = u->disk,
			       .kind = EXTENT_DATA,
			       .offset = u->at,
			       .bytes = u->bytes,
			       .iov = &(struct iovec){ u->data, u->bytes },
			       .iovs = 1 };
	bool is_done;

	pthread_mutex_lock(&s->disks.lock);
	is_done = store_peer_alive(s, u->link) && !has_held_writes(s, u) &&
		  !hashes_saw_write(store_hashes(s), watch) && !s->accepting.suspect &&
		  !s->touched && backing_through_write(s->disks.backing, &r) == 0 &&
		  backing_flush(s->disks.backing) == 0;
	if (is_done)
		hashes_check_data(store_hashes(s),
				  &(struct hash_row){ nullptr, u->disk, u->at, u->bytes, false },
				  u->data);
	pthread_mutex_unlock(&s->disks.lock);
	return is_done;
}

static bool reads_back(const struct verify_worker *w, const struct unit *u)
{
	const struct verify_reader reader = { .buffer = w->reader.buffer };
	const uint8_t *data;

	return verify_read(&reader, &w->store->verifier->disk[u->disk], u->at, u->bytes, &data) ==
		       0 &&
	       memcmp(data, u->data, u->bytes) == 0;
}

static void count(struct store *s, const struct unit *u, bool is_readable)
{
	struct verifier *v = s->verifier;
	const struct place_range r = place_range(u->disk, u->at, u->bytes);

	verify_say(s,
		   "disk %s %s at byte %" PRIu64 ", and was repaired from the backup: check this "
		   "node's drive",
		   s->config.disk[u->disk].name, is_readable ? "was damaged" : "could not be read",
		   u->at);
	pthread_mutex_lock(&v->mutex);
	v->mended_here += u->bytes;
	v->state.repaired += u->bytes;
	places_remove(&v->state.unread, r);
	verify_wake(v);
	pthread_mutex_unlock(&v->mutex);
}

bool verify_mend(const struct verify_worker *w, unsigned int disk, uint64_t offset,
		 bool is_readable, uint64_t *hash)
{
	struct store *s = w->store;
	struct unit *u = unit_at(s, disk, offset);
	struct hash_watch watch;
	bool is_mended;

	if (u == nullptr)
		return false;
	hashes_watch(store_hashes(s), &watch, disk, u->at, u->bytes);
	is_mended = fetch(s, u, is_readable) && overwrite(s, u, &watch) && reads_back(w, u);
	hashes_unwatch(store_hashes(s), &watch);
	if (is_mended) {
		*hash = hash_of(u->data, u->bytes);
		count(s, u, is_readable);
	}
	free(u);
	return is_mended;
}
