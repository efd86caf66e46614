/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_unread.c - the places that this node has failed to read, or has found without their hash.
 * They stay on record until they are read intact: the storage has recovered, or a write has replaced them.
 */
#include <errno.h>

#include "util.h"
#include "verify_priv.h"

/* A drive may work for seconds on a bad sector, so the attempts become rarer. */
constexpr uint64_t PAUSE_MIN_NS = 1000 * NS_PER_MS;
constexpr uint64_t PAUSE_MAX_NS = 60 * PAUSE_MIN_NS;

void verify_add_unread(struct verifier *v, struct place_range r)
{
	if (places_count(&v->state.unread) == 0) {
		v->unread_since_ns = now_mono_ns();
		v->reread_ns = v->unread_since_ns + PAUSE_MIN_NS;
		verify_wake(v);
	}
	places_add(&v->state.unread, r);
}

void verify_note_unread(struct store *s, struct place_range r)
{
	struct verifier *v = s->verifier;

	if (v == nullptr)
		return;
	pthread_mutex_lock(&v->mutex);
	verify_add_unread(v, r);
	pthread_mutex_unlock(&v->mutex);
}

/* Reads the beginning of *r, and shortens *r to that.  A place beyond its disk needs no read.
 * -EBADMSG: it has lost its hash. */
static int read_first_piece(const struct verify_worker *w, struct place_range *r)
{
	const unsigned int disk = block_place_disk(r->from);
	const uint64_t at = block_place_offset(r->from), size = w->store->disk[disk].bytes;
	const struct verify_reader reader = { .buffer = w->reader.buffer };
	uint64_t checked = at;
	const uint8_t *data;
	int rc;

	if (at >= size) {
		r->to = block_place(disk + 1, 0);
		return 0;
	}
	r->to = min_u64(r->to, r->from + min_u64(w->reader.piece_bytes, size - at));
	rc = verify_read(&reader, &w->store->verifier->disk[disk], at, r->to - r->from, &data);
	if (rc != 0 || verify_is_disputed(w->store, *r)) /* that waits for an order */
		return rc;
	return verify_find_damage(w->store, disk, &checked, at + r->to - r->from);
}

/* The first unit of *r, which is shortened to that, is read or else taken from the backup. */
static int mend_first_unit(const struct verify_worker *w, struct place_range *r)
{
	uint64_t unused;
	int rc;

	r->to = min_u64(r->to, (r->from / HASH_UNIT_MAX + 1) * HASH_UNIT_MAX);
	rc = read_first_piece(w, r);
	if (rc != 0 && verify_mend(w, block_place_disk(r->from), block_place_offset(r->from),
				   rc == -EBADMSG, &unused))
		return 0;
	return rc;
}

void verify_reread(struct verify_worker *w)
{
	struct verifier *v = w->store->verifier;
	const uint64_t rate = w->store->config.verify_rate;
	struct place_range r = v->state.unread.range[0];
	uint64_t now;
	int rc;

	pthread_mutex_unlock(&v->mutex);
	rc = read_first_piece(w, &r);
	if (rc != 0)
		rc = mend_first_unit(w, &r);
	pthread_mutex_lock(&v->mutex);
	now = now_mono_ns();
	if (rc != 0) {
		v->reread_ns = now + max_u64(PAUSE_MIN_NS,
					     min_u64((now - v->unread_since_ns) / 4, PAUSE_MAX_NS));
		return;
	}
	places_remove(&v->state.unread, r);
	v->reread_ns = now;
	if (rate != 0)
		v->reread_ns +=
			min_u64(r.to - r.from, w->reader.piece_bytes) * 1000 * NS_PER_MS / rate;
}
