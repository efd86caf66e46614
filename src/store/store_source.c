/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_source.c - the store's disks become the source: at a boot, or by an administrator. */
#include <errno.h>
#include <time.h>

#include "pairing.h"
#include "store_priv.h"
#include "store_undo.h"
#include "util.h"
#include "verify.h"

bool store_summary(struct store *s, struct disk_summary *out)
{
	if (s->guard == NULL)
		return false;
	guard_summary(s->guard, out);
	out->has_progress = true;
	out->progress = backing_progress(s->disks.backing);
	out->torn = !s->epochs.whole;
	out->unrecovered = s->accepting.foreign && s->accepting.journal_waits;
	store_undo_stand_in(s, out);
	return true;
}

bool store_outdated(struct store *s)
{
	return s->guard != NULL && guard_outdated(s->guard);
}

bool store_has_disk(const struct store *s, unsigned int disk)
{
	return disk < s->config.disks && s->disk[disk].bytes != 0;
}

uint32_t store_disk_key(const struct store *s, unsigned int disk)
{
	return s->watch.inode[disk];
}

unsigned int store_disks(const struct store *s)
{
	return s->config.disks;
}

int store_check(struct store *s)
{
	return s->guard == NULL ? 0 : guard_check(s->guard);
}

int store_rest(const struct store *s)
{
	const int rc = s->guard == NULL ? 0 : guard_refresh(s->guard, true);

	return rc == 0 ? hashes_store(store_hashes(s)) : rc;
}

int store_depart(struct store *s)
{
	int rc = s->guard == NULL || s->marks.departed ? 0 : guard_advance(s->guard);

	s->marks.departed = rc == 0;
	return rc;
}

bool store_is_tainted(struct store *s)
{
	struct disk_summary now;

	return store_summary(s, &now) && now.condition >= DISKS_LOST;
}

int store_forget_pairs(struct store *s)
{
	int rc = pair_forget(&s->disks.pair, store_files_key(s));

	backing_drop_landmarks(s->disks.backing);
	if (rc == 0)
		rc = backing_store_progress(s->disks.backing);
	return rc == 0 ? pairing_open(s->disks.backing, &s->disks.pair) : rc;
}

/* Version 0.4.0 has left the journal, whose epoch is at least what the other node has heard. */
static void assume_progress(struct store *s, const struct lineage *l)
{
	const struct pair *pair = &s->disks.pair;
	struct disk_progress p = { .line = { l->family, l->count } };

	if (pair->whole) {
		p.pair = pair->id;
		p.has = backing_epoch(s->disks.backing);
	}
	backing_set_progress(s->disks.backing, &p);
}

/* Whether the landmarks know of all writes since.  Under version 0.5.0 those must have come through
 * the journal.  Any other begins with a copy or an id of our own; a shutdown gives both nodes one more id. */
static bool landmarks_hold(const struct store *s, const struct disk_summary *now)
{
	const struct pair *pair = &s->disks.pair;

	if (now->condition != DISKS_KNOWN || guard_regrouped(s->guard) || !pair->whole ||
	    pair->id == 0)
		return false;
	if (backing_has_kept_landmarks(s->disks.backing))
		return true;
	return pair->id == now->progress.pair && pair->offered == 0 &&
	       pair->progress.pair != pair->id && /* not taken up again */
	       (now->lineage.flags & LINEAGE_UNSHARED) == 0 &&
	       now->lineage.count - now->progress.line.count <= 1;
}

/* A write that hangs must not keep all other requests waiting behind this lock: the next time will do. */
static int renew_landmarks(struct store *s, struct landmarks *read)
{
	constexpr uint64_t NS_PER_S = 1000 * NS_PER_MS;
	const uint64_t until_ns = now_mono_ns() + 50 * NS_PER_MS;
	const struct timespec until = { (time_t)(until_ns / NS_PER_S),
					(long)(until_ns % NS_PER_S) };

	if (pthread_rwlock_clockwrlock(&s->epochs.lock, CLOCK_MONOTONIC, &until) != 0)
		return 0;
	if (s->epochs.mode == STORE_THROUGH)
		backing_renew_landmarks(s->disks.backing, read);
	pthread_rwlock_unlock(&s->epochs.lock);
	return landmarks_exist(read) ? backing_store_progress(s->disks.backing) : 0;
}

int store_renew_landmarks(struct store *s)
{
	struct landmarks l = {};
	bool writes_through;
	int rc = 0;

	pthread_rwlock_rdlock(&s->epochs.lock);
	pthread_mutex_lock(&s->marks.lock);
	writes_through = s->epochs.mode == STORE_THROUGH;
	if (writes_through)
		l = backing_quiet_landmarks(s->disks.backing);
	pthread_mutex_unlock(&s->marks.lock);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (landmarks_exist(&l))
		rc = backing_flush(s->disks.backing);
	if (rc != 0 || !writes_through)
		return rc;
	backing_read_landmarks(s->disks.backing, &l);
	pthread_mutex_lock(&s->disks.lock);
	rc = renew_landmarks(s, &l);
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

int store_check_progress(struct store *s)
{
	struct backing *b = s->disks.backing;
	struct disk_summary now;
	int rc;

	if (!store_summary(s, &now))
		return 0;
	if (!backing_knows_progress(b))
		assume_progress(s, &now.lineage);
	if (now.condition >= DISKS_LOST)
		return 0; /* the right disks may return */
	if (!landmarks_hold(s, &now)) {
		backing_drop_landmarks(b);
		return 0;
	}
	rc = backing_check_landmarks(b);
	if (rc != 1)
		return rc;
	s->config.say(
		"the disks lack their last writes, as after a rollback to a snapshot: they need "
		"a full resync from the other node");
	backing_set_progress(b, &(struct disk_progress){ .line = now.progress.line,
							 .lost = now.lineage.count });
	rc = backing_store_progress(b);
	return rc == 0 ? store_forget_pairs(s) : rc;
}

/* The journal goes to the disks that are as the store left them; the guard drops the rest.  A
 * guest that waits here for its epoch can only be meant to find all of it. */
static int recover_known(struct store *s, bool claim, uint64_t named_ms)
{
	int rc = s->config.epoch != 0 ? guard_accept(s->guard, claim, named_ms) : 0;

	if (rc == 0)
		rc = store_recover(s);
	if (rc == -ERANGE) /* a smaller disk */
		rc = backing_abandon(s->disks.backing);
	if (rc == 0 && s->config.epoch == 0)
		rc = guard_accept(s->guard, claim, named_ms);
	if (rc != 0)
		return rc;
	store_is_at(s, backing_epoch(s->disks.backing));
	store_close_valve(s);
	s->accepting.foreign = false;
	s->epochs.exact = true;
	s->epochs.mode = s->epochs.whole ? STORE_THROUGH : STORE_BACKUP;
	return 0;
}

/* All locks are held.  No map knows what another program wrote. */
static int accept_disks(struct store *s, bool claim, uint64_t named_ms)
{
	int rc = 0;

	store_end_link(s);
	if (store_is_tainted(s))
		rc = store_forget_pairs(s);
	if (rc == 0)
		rc = store_sizes_keep(s);
	if (rc == 0)
		rc = s->accepting.foreign ? recover_known(s, claim, named_ms) :
					    guard_accept(s->guard, claim, named_ms);
	if (rc == 0)
		s->accepting.suspect = s->touched = false;
	return rc;
}

void store_lock_all(struct store *s)
{
	pthread_mutex_lock(&s->accepting.lock);
	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
}

void store_unlock_all(struct store *s)
{
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	pthread_mutex_unlock(&s->accepting.lock);
}

int store_bring_back(struct store *s)
{
	int rc;

	pthread_mutex_lock(&s->accepting.lock);
	rc = store_undo_restore(s);
	pthread_mutex_unlock(&s->accepting.lock);
	return rc;
}

int store_accept(struct store *s, uint32_t peers_content)
{
	struct disk_summary now;
	int rc = s->guard == nullptr ? 0 : guard_narrow_origin(s->guard, peers_content);

	if (rc == 0)
		rc = store_bring_back(s);
	/* The guest will build on what another program may have written, so no repair may take it back. */
	if (rc == 0 && !verify_is_current(s))
		rc = hashes_void(store_hashes(s));
	if (rc != 0)
		return rc;
	store_lock_all(s);
	if (!store_summary(s, &now) || now.condition == DISKS_KNOWN)
		rc = 0;
	else if (now.torn)
		rc = -EUCLEAN;
	else if (now.condition == DISKS_NEW ||
		 (now.condition == DISKS_CHANGED && s->accepting.foreign))
		rc = accept_disks(s, false, 0);
	else
		rc = -ESTALE;
	store_unlock_all(s);
	return rc;
}

/* The peer's clock may be ahead of ours. */
static uint64_t naming_time(const struct store *s, uint64_t peer_changed_ms)
{
	return max_u64(now_wall_ns() / NS_PER_MS, max_u64(peer_changed_ms, s->peer_changed_ms)) + 1;
}

int store_mark_whole(struct store *s)
{
	const int rc = pair_note(&s->disks.pair, s->disks.pair.id, 0, true);

	if (rc != 0)
		return rc;
	store_close_valve(s);
	s->epochs.mode = STORE_THROUGH;
	s->epochs.whole = s->epochs.anew = true;
	s->marks.departed = false;
	s->disks.paired = 0;
	return store_undo_end(s);
}

int store_name_source(struct store *s, uint64_t peer_changed_ms)
{
	int rc = s->guard == NULL ? -EOPNOTSUPP : guard_check(s->guard);
	bool came_back;

	pthread_mutex_lock(&s->accepting.lock);
	if (rc == 0)
		rc = store_undo_restore(s);
	if (rc == 0)
		rc = store_undo_restore_foreign(s);
	came_back = rc == 1;
	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	if (rc == 0 && !s->epochs.whole)
		rc = -EUCLEAN;
	if (rc >= 0) /* the order holds, whatever they say */
		rc = hashes_void(store_hashes(s));
	if (rc == 0)
		rc = accept_disks(s, true, naming_time(s, peer_changed_ms));
	if (rc == 0 && came_back)
		rc = store_mark_whole(s);
	store_unlock_all(s);
	return rc == 0 ? verify_note_named(s) : rc;
}

/* A copy tears all disks, a restore those that it has noted. */
static uint32_t torn_disks(const struct store *s)
{
	if (s->epochs.whole)
		return 0;
	return pair_is_restoring(&s->disks.pair) ? (uint32_t)s->disks.pair.offered : UINT32_MAX;
}

/* The disk keeps the size that the other nodes' have, also on a new volume. */
int store_restore_make_room(struct store *s, unsigned int disk, uint64_t bytes)
{
	const uint64_t capacity = s->sizes.capacity[disk], had = store_sizes_noted(s, disk);
	const uint64_t needs = max_u64(had, (bytes + DISK_SECTOR - 1) / DISK_SECTOR * DISK_SECTOR);

	return had == 0 ? 0 : store_sizes_note(s, disk, max_u64(capacity, needs), needs);
}

int store_restore_begin(struct store *s, uint32_t disks)
{
	struct disk_summary now;
	uint32_t others = 0;
	int rc;

	for (unsigned int i = 0; i < s->config.disks; i++)
		others |= (uint32_t)store_has_disk(s, i) << i & ~disks;
	rc = others == 0 ? 0 : store_bring_back(s);
	if (rc != 0)
		return rc;
	store_lock_all(s);
	if (!store_summary(s, &now))
		rc = -EOPNOTSUPP;
	else if (((disks_unknown(&now) | torn_disks(s)) & others) != 0)
		rc = -ESTALE;
	else
		rc = pair_note(&s->disks.pair, 0, PAIR_RESTORING | disks, false);
	s->epochs.whole = s->disks.pair.whole;
	if (rc == 0)
		rc = store_undo_end(s);
	/* The next store may take a restored device for the old one, and apply the journal. */
	if (rc == 0 && s->accepting.foreign)
		rc = store_recover(s);
	if (rc == -ERANGE)
		rc = backing_abandon(s->disks.backing);
	store_unlock_all(s);
	return rc;
}

int store_restore_end(struct store *s)
{
	int rc;

	store_lock_all(s);
	rc = store_forget_pairs(s);
	if (rc == 0)
		rc = accept_disks(s, false, naming_time(s, 0));
	if (rc == 0)
		rc = store_mark_whole(s);
	store_unlock_all(s);
	if (rc == 0)
		rc = verify_note_named(s);
	return rc == 0 ? store_rest(s) : rc;
}
