/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_undo.h"

#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#include "copy_manners.h"
#include "store_priv.h"
#include "store_resize.h"

/* ---- what others see ---- */

static void publish(struct store *s)
{
	const struct disk_summary *older = undo_older(s->disks.undo);

	pthread_mutex_lock(&s->wake.lock);
	s->wake.has_older = older != nullptr && older->condition == DISKS_KNOWN;
	if (s->wake.has_older)
		s->wake.older = *older;
	pthread_mutex_unlock(&s->wake.lock);
}

void store_undo_stand_in(struct store *s, struct disk_summary *summary)
{
	const struct disk_summary *older = &s->wake.older;

	if (!summary->torn || summary->condition != DISKS_KNOWN)
		return;
	pthread_mutex_lock(&s->wake.lock);
	if (s->wake.has_older) {
		summary->torn = false;
		summary->lineage = older->lineage;
		summary->progress = older->progress;
		summary->content = older->content;
		summary->changed_ms = older->changed_ms;
		summary->written_ms = older->written_ms;
	}
	pthread_mutex_unlock(&s->wake.lock);
}

/* ---- struct undo_ops ---- */

static int read_disk(void *ctx, unsigned int disk, uint64_t at, void *buf, size_t bytes)
{
	const struct store *s = ctx;

	return backing_read(s->disks.backing, disk, at, buf, bytes);
}

static uint64_t hole(void *ctx, unsigned int disk, uint64_t at, uint64_t bytes)
{
	const struct store *s = ctx;

	return disk_file_hole(&s->disk[disk], at, bytes);
}

/* As a snapshot does, the log takes at most half of the free space. */
static int reserve(void *ctx, uint64_t file_bytes)
{
	struct store *s = ctx;
	struct statvfs fs;

	s->disks.undo_erased = 0;
	if (file_bytes <= s->undo_file.bytes)
		return 0;
	if (fstatvfs(s->undo_file.fd, &fs) < 0)
		return -errno;
	if ((uint64_t)fs.f_bavail * fs.f_frsize < max_u64(file_bytes, COPY_SPARE_BYTES))
		return -ENOSPC;
	s->undo_file.bytes = file_bytes;
	return 0;
}

static void given_up(void *ctx, int rc)
{
	struct store *s = ctx;
	char text[PATH_MAX + 200];

	publish(s);
	s->lacks_undo = true;
	snprintf(text, sizeof(text),
		 "cannot keep the blocks that the resync replaces in %s: %s; the resync goes on, "
		 "and until its end this node has no usable disks",
		 s->config.state, strerror(-rc));
	s->config.say(text);
}

/* ---- the log's life ---- */

int store_undo_end(struct store *s)
{
	int rc;

	if (s->disks.undo == nullptr)
		return 0;
	rc = undo_end(s->disks.undo);
	s->lacks_undo = false;
	publish(s);
	return rc;
}

int store_undo_open(struct store *s, const struct store_file *file, uint64_t bytes)
{
	static const struct undo_ops ops = { read_disk, hole, reserve, given_up };
	const struct undo_config c = { .ops = &ops,
				       .ctx = s,
				       .file = *file,
				       .file_bytes = bytes,
				       .unit_bytes = min_u64(s->region_bytes, UNDO_UNIT_MAX) };
	const struct pair *pair = &s->disks.pair;
	const int rc = undo_open(&s->disks.undo, &c);

	if (rc != 0)
		return rc;
	/* A pair that was forgotten has no id, and neither has one that is being restored. */
	if (pair->whole || pair_is_restoring(pair) ||
	    (pair->id != 0 && !undo_is_of(s->disks.undo, pair->id)))
		return store_undo_end(s);
	publish(s);
	return 0;
}

int store_undo_begin(struct store *s, const struct disk_summary *ours, uint64_t id)
{
	struct undo_copy copy = { .previous_id = s->disks.pair.id, .id = id };
	const bool is_whole = s->disks.pair.whole;
	int rc;

	/* Blank disks hold nothing, and torn ones that another program has changed cannot come back. */
	if (is_whole ? ours->content == 0 : ours->condition != DISKS_KNOWN)
		return store_undo_end(s);
	for (unsigned int i = 0; i < s->config.disks; i++)
		copy.disk_bytes[i] = s->disk[i].bytes;
	/* A loss of power must not change what the log builds on. */
	rc = backing_flush(s->disks.backing);
	if (rc == 0)
		rc = undo_begin(s->disks.undo, &copy, is_whole ? ours : nullptr);
	publish(s);
	return rc;
}

/* ---- the way back ---- */

static bool fits(const struct store *s, const struct run *r)
{
	return store_has_disk(s, r->disk) && r->offset + r->bytes <= s->disk[r->disk].bytes;
}

/* So that the first write syncs the map for all. */
static int mark(void *ctx, const struct run *r)
{
	struct store *s = ctx;

	if (fits(s, r))
		changes_mark(backing_changes(s->disks.backing, r->disk), r->offset, r->bytes);
	return 0;
}

/* A disk may have left the configuration since. */
static int put_back(void *ctx, const struct run *r)
{
	struct store *s = ctx;

	return fits(s, r) ? backing_through(s->disks.backing, r) : 0;
}

/* `disks` is held.  The maps get a mark for each unit, so the pair's id stays true. */
static int write_back(struct store *s)
{
	const struct disk_summary older = *undo_older(s->disks.undo);
	struct backing *b = s->disks.backing;
	int rc;

	pthread_rwlock_wrlock(&s->epochs.lock);
	store_end_link(s);
	pthread_rwlock_unlock(&s->epochs.lock);
	s->config.say("the resync was not finished: bringing back the older disks");
	rc = undo_write_back(s->disks.undo, false, mark, s);
	if (rc == 0)
		rc = undo_write_back(s->disks.undo, true, put_back, s);
	if (rc == -EBADMSG) {
		s->config.say("the file undo is damaged, so the older disks are lost");
		rc = store_undo_end(s);
		return rc == 0 ? -EUCLEAN : rc;
	}
	if (rc == 0)
		rc = backing_flush(b);
	if (rc == 0)
		rc = guard_revert(s->guard, &older);
	if (rc != 0)
		return rc;
	backing_drop_landmarks(b);
	backing_set_progress(b, &older.progress);
	return backing_store_progress(b);
}

/* `disks` is held. */
static bool can_come_back(struct store *s, bool own)
{
	const struct disk_summary *older;
	struct disk_summary now;

	if (s->guard == nullptr || s->disks.pair.whole)
		return false;
	older = undo_older(s->disks.undo);
	guard_summary(s->guard, &now);
	return older != nullptr && now.condition == DISKS_KNOWN &&
	       (older->condition == DISKS_KNOWN) == own;
}

static int restore(struct store *s)
{
	int rc = write_back(s);

	if (rc != 0)
		return rc;
	pthread_rwlock_wrlock(&s->epochs.lock);
	rc = store_mark_whole(s);
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

int store_undo_restore(struct store *s)
{
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	if (can_come_back(s, true))
		rc = restore(s);
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

/* `disks` is held. */
static int serve_whole_volumes(struct store *s)
{
	int rc = 0;

	pthread_rwlock_wrlock(&s->epochs.lock);
	store_end_link(s);
	for (unsigned int i = 0; rc == 0 && i < s->config.disks; i++)
		if (s->disk[i].bytes < s->sizes.capacity[i])
			rc = store_resize_take(s, i, s->sizes.capacity[i], s->sizes.capacity[i]);
	pthread_rwlock_unlock(&s->epochs.lock);
	return rc;
}

int store_undo_restore_foreign(struct store *s)
{
	bool comes_back;
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	comes_back = can_come_back(s, false);
	if (comes_back)
		rc = store_forget_pairs(s);
	if (comes_back && rc == 0)
		rc = serve_whole_volumes(s);
	if (comes_back && rc == 0)
		rc = write_back(s);
	pthread_mutex_unlock(&s->disks.lock);
	return rc == 0 ? comes_back : rc;
}
