/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store.c - the thread that writes epochs, and the guest's requests. */
#include "store.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "disk_zero.h"
#include "pairing.h"

#include "store_faults.h"
#include "store_peer.h"
#include "store_priv.h"
#include "util.h"
#include "verify.h"

/* As many times `tell_ms`: a region that leaves a map's file is marked there again before
 * its next write. */
#define TIDY_TIMES 15u
#define RETRY_MS 1000

/* ---- the thread that writes ---- */
void store_wake(struct store *s)
{
	const uint64_t one = 1;
	ssize_t n;

	worker_wake(&s->writer);
	n = write(s->news, &one, sizeof(one));
	(void)n; /* it is full only of news */
}

/* An epoch went on: for links and store_await(). */
static void tell_news(struct store *s)
{
	const uint64_t one = 1;
	ssize_t n = write(s->news, &one, sizeof(one));

	(void)n;
	pthread_mutex_lock(&s->wake.lock);
	s->wake.events++;
	pthread_cond_broadcast(&s->wake.done);
	pthread_mutex_unlock(&s->wake.lock);
}

void store_room_again(struct store *s)
{
	pthread_mutex_lock(&s->wake.lock);
	s->wake.rooms++;
	pthread_cond_broadcast(&s->wake.room);
	s->wake.events++;
	pthread_cond_broadcast(&s->wake.done);
	pthread_mutex_unlock(&s->wake.lock);
}

static int add(void *ctx, const struct run *r)
{
	return backing_add(ctx, r);
}

int store_journal(struct store *s, const struct held_epoch *e)
{
	int rc = 0;

	if (e->epoch == s->epochs.restart) {
		/* What went through is part of it. */
		rc = backing_restart(s->disks.backing, e->epoch - 1);
		if (rc != 0)
			return rc;
		s->epochs.restart = 0;
	}
	if (s->config.shared)
		return 0; /* held alone: see store_settle() */
	rc = backing_begin(s->disks.backing, e->epoch, e->flushed);
	/* Without a lock: a sealed epoch changes no more, and only we drop it. */
	if (rc == 0)
		rc = held_walk(s->epochs.held, e->epoch, add, s->disks.backing);
	return rc == 0 ? backing_end(s->disks.backing) : rc;
}

void store_drop_settled(struct store *s)
{
	struct held_epoch e;

	while (held_next(s->epochs.held, 0, &e) && e.epoch <= s->epochs.at.settled)
		held_drop(s->epochs.held, e.epoch);
}

/* All sealed epochs, to the journal.  `disks` is held. */
static int journal_sealed(struct store *s)
{
	for (;;) {
		struct held_epoch e;
		bool more;
		int rc;

		pthread_rwlock_rdlock(&s->epochs.lock);
		more = held_next(s->epochs.held, s->epochs.at.journalled, &e);
		pthread_rwlock_unlock(&s->epochs.lock);
		if (!more)
			return 0;
		rc = store_journal(s, &e);
		if (rc != 0)
			return rc;
		pthread_rwlock_wrlock(&s->epochs.lock);
		s->epochs.at.journalled = e.epoch;
		pthread_rwlock_unlock(&s->epochs.lock);
		tell_news(s);
	}
}

struct settling {
	struct store *store;
	uint64_t sync_failures; /* before the first write */
	bool journals;		/* newer epochs meanwhile; `epochs` is not held */
	run_fn *write;
	void *ctx;
};

/* Zeroing gigabytes can take minutes, and the guest's output waits for the journal.  After an
 * error there the thread's next round tries again, and reports it. */
static int write_or_journal(void *ctx, const struct run *r)
{
	struct settling *x = ctx;
	struct run slice = *r;
	int rc = 0;

	if (r->kind != EXTENT_TRIM && r->kind != EXTENT_ZERO)
		return x->write(x->ctx, r);
	for (uint64_t left = r->bytes; rc == 0 && left > 0; left -= slice.bytes) {
		slice.offset = r->offset + r->bytes - left;
		slice.bytes = disk_zero_slice(slice.offset, left);
		rc = x->write(x->ctx, &slice);
		x->journals = x->journals && journal_sealed(x->store) == 0;
	}
	return rc;
}

/* All that the journal has is held still: store_drop_settled() comes after it. */
static int walk_held(void *from, uint64_t until, bool data, run_fn *fn, void *ctx)
{
	struct settling *x = from;
	const struct store *s = x->store;

	if (!data || !x->journals)
		return held_walk_many(s->epochs.held, s->epochs.at.settled, until, data, fn, ctx);
	x->write = fn;
	x->ctx = ctx;
	return held_walk_many(s->epochs.held, s->epochs.at.settled, until, true, write_or_journal,
			      x);
}

static int check_synced(void *from)
{
	const struct settling *x = from;

	return store_sync_error(x->store, x->sync_failures);
}

static int write_epochs(struct store *s, uint64_t until, bool journals)
{
	struct settling x = { .store = s, .sync_failures = store_sync_failures(s),
			      .journals = journals };
	int rc;

	if (s->accepting.foreign)
		return -ESTALE;
	if (s->config.shared) {
		if (until > s->epochs.at.journalled)
			until = s->epochs.at.journalled;
		if (until <= s->epochs.at.settled)
			return 0;
	}
	s->disks.half = true;
	rc = backing_settle_checked(s->disks.backing, until, walk_held, check_synced, &x);
	s->disks.half = rc != 0;
	return rc;
}

int store_settle(struct store *s, uint64_t until)
{
	return write_epochs(s, until, false);
}

void store_follow(struct store *s, uint64_t until)
{
	uint64_t to = s->epochs.heard < until ? s->epochs.heard : until;

	if (to <= s->epochs.at.settled)
		return;
	s->epochs.at.settled = to;
	store_drop_settled(s);
}

static int tidy(struct store *s)
{
	int rc = backing_tidy(s->disks.backing);

	s->disks.tidied_ms = now_boot_ms();
	return rc;
}

/* The backup has acknowledged the first epoch: both nodes' disks are equal but for what
 * is held. */
static int pair_up(struct store *s, uint64_t first)
{
	int rc = pairing_acknowledged(s->disks.backing, &s->disks.pair);

	if (rc == 0)
		rc = tidy(s);
	if (rc == 0)
		s->disks.paired = first;
	return rc;
}

static int confirm(struct store *s, uint64_t heard)
{
	uint64_t now = now_boot_ms();
	/* That does not wait: until then a failure costs the whole copy. */
	bool ends_copy = s->disks.copied != 0 && heard >= s->disks.copied;

	if (heard == s->disks.confirmed ||
	    (!ends_copy && now - s->disks.confirmed_ms < s->config.tell_ms))
		return 0;
	s->disks.confirmed = heard;
	s->disks.confirmed_ms = now;
	backing_confirmed(s->disks.backing, heard);
	if (ends_copy) {
		s->disks.copied = 0;
		return tidy(s);
	}
	return now - s->disks.tidied_ms < TIDY_TIMES * s->config.tell_ms ? 0 : tidy(s);
}

/* What was committed and is in the journal, to the disks. */
static int settle(struct store *s)
{
	uint64_t until, settled, first, heard;
	enum store_mode mode;
	int rc = 0;

	pthread_rwlock_rdlock(&s->epochs.lock);
	until = s->epochs.at.committed < s->epochs.at.journalled ? s->epochs.at.committed :
								   s->epochs.at.journalled;
	/* with `until`: store_seal() may renumber both without `disks` */
	settled = s->epochs.at.settled;
	first = s->epochs.first;
	heard = s->epochs.heard;
	mode = s->epochs.mode;
	pthread_rwlock_unlock(&s->epochs.lock);
	if (mode == STORE_THROUGH)
		return 0;
	if (mode == STORE_BACKUP && s->config.shared) {
		pthread_rwlock_wrlock(&s->epochs.lock);
		if (s->epochs.mode == STORE_BACKUP)
			store_follow(s, until);
		pthread_rwlock_unlock(&s->epochs.lock);
		store_room_again(s);
		return 0;
	}
	if (first != 0 && s->disks.paired != first && until >= first)
		rc = pair_up(s, first);
	if (rc == 0)
		rc = confirm(s, heard);
	if (rc != 0 || until <= settled)
		return rc;
	rc = write_epochs(s, until, true);
	if (rc != 0)
		return rc;
	pthread_rwlock_wrlock(&s->epochs.lock);
	s->epochs.at.settled = until;
	store_drop_settled(s);
	pthread_rwlock_unlock(&s->epochs.lock);
	store_room_again(s);
	return 0;
}

static uint64_t settled_epoch(struct store *s)
{
	uint64_t epoch;

	pthread_rwlock_rdlock(&s->epochs.lock);
	epoch = s->epochs.at.settled;
	pthread_rwlock_unlock(&s->epochs.lock);
	return epoch;
}

static int work(struct store *s)
{
	int rc;

	pthread_mutex_lock(&s->disks.lock);
	rc = journal_sealed(s);
	/* A full journal is what settling is for; the next commit goes on. */
	if (rc == 0 || rc == -ENOSPC) {
		uint64_t before = settled_epoch(s);
		int settled = settle(s);

		if (rc == -ENOSPC && settled_epoch(s) != before)
			store_wake(s);
		if (settled != 0 || rc == 0)
			rc = settled;
		else
			rc = STORE_JOURNAL_FULL;
	}
	pthread_mutex_unlock(&s->disks.lock);
	tell_news(s);
	return rc;
}

static void report(struct store *s, int rc)
{
	char text[STORE_FAULT_TEXT_BYTES + 120], why[STORE_FAULT_TEXT_BYTES];

	if (rc == s->wake.failed)
		return;
	if (rc != 0)
		snprintf(text, sizeof(text),
			 "epochs cannot be written to the journal or the disks: %s; retaining "
			 "them, and retrying each second",
			 store_fault_text(s, rc, why));
	else
		snprintf(text, sizeof(text), "epochs are written again");
	s->config.say(text);
	pthread_mutex_lock(&s->wake.lock);
	s->wake.failed = rc;
	s->wake.events++;
	pthread_cond_broadcast(&s->wake.done);
	pthread_mutex_unlock(&s->wake.lock);
}

static void run_writer(void *ctx)
{
	struct store *s = ctx;

	while (worker_rest(&s->writer, s->wake.failed == 0 ? WORKER_FOREVER : RETRY_MS))
		report(s, work(s));
}

int store_start(struct store *s)
{
	int rc = worker_start(&s->writer, run_writer, s);

	if (rc == 0)
		rc = store_guard_start(s);
	if (rc == 0)
		rc = store_peer_start(s);
	return rc == 0 ? verify_start(s) : rc;
}

/* ---- the guest's requests ---- */
int store_read_at(struct store *s, uint64_t epoch, unsigned int disk, uint64_t offset,
		  void *buf, uint64_t bytes)
{
	const struct store_file f = store_disk(s, disk);
	char *to = buf;

	while (bytes > 0) {
		bool here;
		int64_t n;
		int rc = 0;

		pthread_rwlock_rdlock(&s->epochs.lock);
		n = epoch == STORE_NEWEST ?
			    held_read(s->epochs.held, disk, offset, to, bytes, &here) :
			    held_read_at(s->epochs.held, epoch, disk, offset, to, bytes, &here);
		pthread_rwlock_unlock(&s->epochs.lock);
		/* What is not held is on the disk, and stays as new there: an epoch is
		 * dropped after it was written. */
		if (n > 0 && !here)
			rc = store_file_read(&f, offset, to, (size_t)n);
		if (rc != 0) {
			s->unread = rc;
			s->unread_ms = now_boot_ms();
		}
		if (n <= 0 || rc != 0)
			return rc != 0 ? rc : (int)n;
		offset += (uint64_t)n;
		to += n;
		bytes -= (uint64_t)n;
	}
	return 0;
}

int store_read(struct store *s, unsigned int disk, uint64_t offset, void *buf,
	       uint64_t bytes)
{
	return store_read_at(s, STORE_NEWEST, disk, offset, buf, bytes);
}

/* Past the journal; `epochs` is held for reading.  Of zeroes only a slice is written, so that
 * a pause need not wait for the rest; *r becomes that rest. */
static int put_through(struct store *s, struct run *r)
{
	struct run part = *r;
	int rc;

	pthread_mutex_lock(&s->marks.lock);
	rc = store_depart(s);
	if (rc == 0)
		rc = backing_through_mark(s->disks.backing, r);
	pthread_mutex_unlock(&s->marks.lock);
	if (rc == -ERANGE)
		return rc;
	if (r->kind != EXTENT_DATA)
		part.bytes = disk_zero_slice(r->offset, r->bytes);
	if (rc == 0) {
		struct writeback *w = &s->disk[r->disk].writeback;

		s->epochs.exact = false;
		writeback_expose_begin(w);
		rc = backing_through_write(s->disks.backing, &part);
		writeback_expose_end(w);
	}
	s->refused[r->disk] = rc;
	/* After it, and whatever became of it: todo.h. */
	if (s->epochs.copying)
		todo_mark(s->epochs.todo[r->disk], part.offset, part.bytes);
	r->offset += part.bytes;
	r->bytes -= part.bytes;
	return rc;
}

static int put_held(struct store *s, const struct run *r)
{
	if (r->offset + r->bytes > s->disk[r->disk].bytes) /* it has been dropped */
		return -ERANGE;
	if (s->epochs.copying)
		todo_mark(s->epochs.todo[r->disk], r->offset, r->bytes);
	if (r->kind == EXTENT_DATA)
		return held_write(s->epochs.held, r->disk, r->offset, r->iov->iov_base, r->bytes);
	return held_zero(s->epochs.held, r->disk, r->offset, r->bytes, r->kind == EXTENT_TRIM);
}

static void wait_for_room(struct store *s, uint64_t rooms)
{
	pthread_mutex_lock(&s->wake.lock);
	s->wake.waiting++;
	while (s->wake.rooms == rooms)
		pthread_cond_wait(&s->wake.room, &s->wake.lock);
	s->wake.waiting--;
	pthread_mutex_unlock(&s->wake.lock);
}

int store_count_in(struct store *s, int fd)
{
	_Atomic uint64_t *count;

	if (s->count != NULL)
		return -EEXIST;
	count = mmap(NULL, sizeof(*count), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (count == MAP_FAILED)
		return -errno;
	s->count = count;
	++*count;
	return 0;
}

static int counted(const struct store *s, int rc)
{
	if (s->count != NULL)
		++*s->count;
	return rc;
}

static int put(struct store *s, const struct run *whole)
{
	struct run rest = *whole, *r = &rest;

	counted(s, 0);
	for (;;) {
		enum store_mode mode;
		uint64_t rooms;
		int rc = 0;

		pthread_rwlock_rdlock(&s->epochs.lock);
		mode = s->epochs.mode;
		if (mode == STORE_THROUGH)
			rc = put_through(s, r);
		pthread_rwlock_unlock(&s->epochs.lock);
		if (mode == STORE_THROUGH && (rc != 0 || r->bytes == 0))
			return rc;
		if (mode == STORE_THROUGH)
			continue;
		pthread_mutex_lock(&s->wake.lock);
		rooms = s->wake.rooms;
		pthread_mutex_unlock(&s->wake.lock);
		pthread_rwlock_wrlock(&s->epochs.lock);
		mode = s->epochs.mode; /* since then? */
		if (mode == STORE_HELD)
			rc = put_held(s, r);
		pthread_rwlock_unlock(&s->epochs.lock);
		if (mode == STORE_BACKUP)
			return -EROFS; /* its guest runs elsewhere */
		if (mode == STORE_THROUGH)
			continue;
		if (rc != -EAGAIN)
			return rc;
		wait_for_room(s, rooms);
	}
}

int store_write(struct store *s, unsigned int disk, uint64_t offset, const void *buf,
		uint64_t bytes)
{
	struct iovec iov = { .iov_base = (void *)(uintptr_t)buf };
	struct run r = { .disk = disk, .kind = EXTENT_DATA, .offset = offset,
			 .iov = &iov, .iovs = 1 };
	int rc = 0;

	while (rc == 0 && bytes > 0) {
		r.bytes = iov.iov_len = bytes < HELD_WRITE_MAX ? bytes :
								 HELD_WRITE_MAX;
		rc = counted(s, put(s, &r));
		r.offset += r.bytes;
		iov.iov_base = (char *)iov.iov_base + r.bytes;
		bytes -= r.bytes;
	}
	return rc;
}

int store_zero(struct store *s, unsigned int disk, uint64_t offset, uint64_t bytes,
	       bool trim)
{
	const struct run r = { .disk = disk, .offset = offset, .bytes = bytes,
			       .kind = trim ? EXTENT_TRIM : EXTENT_ZERO };

	return bytes == 0 ? 0 : counted(s, put(s, &r));
}

int store_flush_disk(struct store *s, unsigned int disk)
{
	const struct store_file f = store_disk(s, disk);
	struct chunks_use use;
	enum store_mode mode;
	int rc = 0, lost;

	pthread_rwlock_rdlock(&s->epochs.lock);
	mode = s->epochs.mode;
	pthread_rwlock_unlock(&s->epochs.lock);
	if (mode == STORE_BACKUP)
		return 0;
	if (mode == STORE_HELD) {
		pthread_rwlock_wrlock(&s->epochs.lock);
		if (s->epochs.mode == STORE_HELD) /* else all that was held is durable by now */
			rc = held_flush(s->epochs.held);
		pthread_rwlock_unlock(&s->epochs.lock);
	}
	/* Also while writes are held: no epoch has what went through before. */
	if (rc == 0 && writeback_exposed(&s->disk[disk].writeback))
		rc = store_file_sync(&f);
	pthread_rwlock_rdlock(&s->epochs.lock);
	held_use(s->epochs.held, &use);
	pthread_rwlock_unlock(&s->epochs.lock);
	/* QEMU flushes every disk when it pauses the guest, and `stop` ignores the result
	 * (do_vm_stop() and qmp_stop()). */
	lost = store_fault_for_flush(s, disk, mode, use.valve);
	return counted(s, rc != 0 ? rc : lost);
}

int store_flush(struct store *s)
{
	int first = 0;

	for (unsigned int i = 0; i < s->config.disks; i++) {
		int rc = store_flush_disk(s, i);

		if (first == 0)
			first = rc;
	}
	return first;
}
