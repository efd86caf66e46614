/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_erase.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "file_erase.h"
#include "store_priv.h"
#include "undo.h"
#include "util.h"

constexpr unsigned int ROUND_MS = 30'000;
constexpr unsigned int STOP_MS = 10'000;
/* The journal's next sync waits for a slice, and output for that sync. */
constexpr uint64_t SLICE_BYTES = UINT64_C(256) << 10;
constexpr unsigned int PAUSE_MS = 25;

/* One step returns the bytes that it wrote, NOTHING_LEFT or -errno. */
constexpr int64_t NOTHING_LEFT = INT64_MAX;

/* The journal of foreign disks waits for an order, as it is. */
static bool has_journal(const struct store *s)
{
	return !s->config.shared && !s->accepting.foreign;
}

static int age_journal(struct store *s)
{
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	if (has_journal(s))
		rc = journal_age(backing_journal(s->disks.backing));
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

static int64_t erase_journal_slice(struct store *s)
{
	struct journal *j = backing_journal(s->disks.backing);
	struct journal_range stale = {};
	int64_t rc = NOTHING_LEFT;

	pthread_mutex_lock(&s->disks.lock);
	if (has_journal(s))
		stale = journal_stale(j, SLICE_BYTES);
	if (stale.bytes > 0 && (rc = file_erase(s->journal.fd, stale.at, stale.bytes)) >= 0)
		journal_note_erased(j, stale.bytes);
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

/* Its writes are synchronous. */
static int64_t erase_spill_chunk(struct store *s)
{
	struct chunks *room = held_room(s->epochs.held);
	struct chunk *c;
	int64_t rc;

	pthread_rwlock_wrlock(&s->epochs.lock);
	c = chunks_take_stale(room);
	pthread_rwlock_unlock(&s->epochs.lock);
	if (c == nullptr)
		return NOTHING_LEFT;
	rc = file_erase(s->spill.fd, c->at, CHUNK_BYTES);
	if (rc > 0) /* where this fails, the space stays taken */
		(void)fallocate(s->spill.fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
				(off_t)c->at, CHUNK_BYTES);
	pthread_rwlock_wrlock(&s->epochs.lock);
	(rc < 0 ? chunks_give : chunks_give_erased)(room, c);
	pthread_rwlock_unlock(&s->epochs.lock);
	store_room_again(s);
	return rc;
}

/* `disks` is held. */
static bool has_stale_undo(const struct store *s)
{
	return s->disks.undo != nullptr && undo_bytes(s->disks.undo) == 0 &&
	       s->undo_file.bytes > UNDO_BLOCK;
}

/* `disks` is held, and released for the sync.  A new log may begin meanwhile. */
static int cut_undo(struct store *s)
{
	int rc;

	pthread_mutex_unlock(&s->disks.lock);
	rc = fdatasync(s->erasing.undo_fd) == 0 ? 0 : -errno;
	(void)posix_fadvise(s->erasing.undo_fd, 0, 0, POSIX_FADV_DONTNEED); /* a quicker cut */
	pthread_mutex_lock(&s->disks.lock);
	if (rc == 0 && has_stale_undo(s) && s->disks.undo_erased >= s->undo_file.bytes) {
		if (ftruncate(s->undo_file.fd, UNDO_BLOCK) < 0)
			return -errno;
		s->undo_file.bytes = UNDO_BLOCK;
		undo_note_cut(s->disks.undo);
	}
	s->disks.undo_erased = 0;
	return rc;
}

static int64_t erase_undo_slice(struct store *s)
{
	int64_t rc = NOTHING_LEFT;

	pthread_mutex_lock(&s->disks.lock);
	if (has_stale_undo(s) && s->disks.undo_erased >= s->undo_file.bytes)
		rc = cut_undo(s);
	else if (has_stale_undo(s) &&
		 (rc = file_erase(s->undo_file.fd, s->disks.undo_erased, SLICE_BYTES)) >= 0)
		s->disks.undo_erased += SLICE_BYTES;
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

/* A file that fails keeps no other from being erased. */
static int64_t step(struct store *s)
{
	static int64_t (*const steps[])(struct store *) = { erase_journal_slice, erase_spill_chunk,
							    erase_undo_slice };
	int64_t rc = NOTHING_LEFT, failure = 0;

	pthread_mutex_lock(&s->erasing.lock);
	for (size_t i = 0; i < ARRAY_LEN(steps) && (rc == NOTHING_LEFT || rc < 0); i++) {
		rc = steps[i](s);
		if (rc < 0)
			failure = rc;
	}
	pthread_mutex_unlock(&s->erasing.lock);
	return rc == NOTHING_LEFT && failure < 0 ? failure : rc;
}

static void report(const struct store *s, const char *why)
{
	char text[PATH_MAX + 200];

	snprintf(text, sizeof(text),
		 "old data of the guest stay in %s for now: %s; 'remusctl remove' erases them too",
		 s->config.state, why);
	s->config.say(text);
}

static void run_eraser(void *ctx)
{
	struct store *s = ctx;
	uint64_t aged_ms = now_boot_ms();
	int64_t rc, aged = 0, reported = 0;

	do {
		if (now_boot_ms() - aged_ms >= ROUND_MS) {
			aged_ms = now_boot_ms();
			aged = age_journal(s);
		}
		do
			rc = step(s);
		while (rc == 0);
		if (rc == NOTHING_LEFT && aged < 0)
			rc = aged;
		if (rc < 0 && rc != reported)
			report(s, strerror((int)-rc));
		reported = rc;
	} while (worker_rest(&s->erasing.worker,
			     rc < 0 || rc == NOTHING_LEFT ? ROUND_MS : PAUSE_MS));
}

int store_erase_start(struct store *s)
{
	return worker_start(&s->erasing.worker, run_eraser, s);
}

/* Zeroes that read as a hole cost the next store no write.  Not every file system has them. */
static int finish_journal(struct store *s)
{
	struct journal_range unused = {};
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	if (has_journal(s))
		rc = journal_sync_erased(backing_journal(s->disks.backing), &unused);
	if (rc == 0 && unused.bytes > 0)
		(void)fallocate(s->journal.fd, FALLOC_FL_ZERO_RANGE, (off_t)unused.at,
				(off_t)unused.bytes);
	pthread_mutex_unlock(&s->disks.lock);
	return rc;
}

void store_erase_now(struct store *s)
{
	const uint64_t end_ms = now_boot_ms() + STOP_MS;
	int aged = age_journal(s);
	int64_t rc = 0;

	if (aged == 0)
		aged = age_journal(s);
	while (rc >= 0 && rc != NOTHING_LEFT && now_boot_ms() < end_ms)
		rc = step(s);
	if (rc == NOTHING_LEFT)
		rc = aged < 0 ? aged : finish_journal(s);
	else if (rc == 0)
		rc = 1;
	if (rc == 0 && s->accepting.foreign && s->accepting.journal_waits)
		report(s, "the journal waits for its disks");
	else if (rc != 0)
		report(s, rc < 0 ? strerror((int)-rc) : "the stop cannot wait for the drive");
}
