/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store.c - the guest's requests. */
#include "store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#include "disk_zero.h"
#include "store_blocks.h"
#include "store_faults.h"
#include "store_priv.h"
#include "util.h"
#include "verify.h"

typedef int disk_reader(struct store *s, unsigned int disk, uint64_t offset, void *buf, size_t bytes);

static int read_as_it_is(struct store *s, unsigned int disk, uint64_t offset, void *buf, size_t bytes)
{
	const struct store_file f = store_disk(s, disk);

	return store_file_read(&f, offset, buf, bytes);
}

static int read_by(disk_reader *read_disk, struct store *s, uint64_t epoch, unsigned int disk,
		   uint64_t offset, void *buf, uint64_t bytes)
{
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
			rc = read_disk(s, disk, offset, to, (size_t)n);
		if (rc != 0) {
			s->unread = rc;
			s->unread_ms = now_boot_ms();
			verify_note_unread(s, place_range(disk, offset, (uint64_t)n));
			if (verify_read_backup(s, disk, offset, to, (size_t)n))
				rc = 0;
		}
		if (n <= 0 || rc != 0)
			return rc != 0 ? rc : (int)n;
		offset += (uint64_t)n;
		to += n;
		bytes -= (uint64_t)n;
	}
	return 0;
}

int store_read_at(struct store *s, uint64_t epoch, unsigned int disk, uint64_t offset,
		  void *buf, uint64_t bytes)
{
	return read_by(read_as_it_is, s, epoch, disk, offset, buf, bytes);
}

int store_read(struct store *s, unsigned int disk, uint64_t offset, void *buf,
	       uint64_t bytes)
{
	const uint64_t epoch = store_blocks_epoch(s, disk, offset, bytes);
	int rc = read_by(s->verifier != NULL ? verify_read_for_guest : read_as_it_is, s, STORE_NEWEST,
			 disk, offset, buf, bytes);

	if (rc == 0)
		s->reads++;
	if (rc == 0 && epoch != 0)
		store_blocks_note(s, epoch, disk, offset, buf, bytes);
	return rc;
}

uint64_t store_reads(const struct store *s)
{
	return s->reads;
}

/* Past the journal; `epochs` is held for reading.  Of zeroes only a slice is written, so that
 * a pause need not wait for the rest; *r becomes that rest.  1: clear_landmarks() comes first. */
static int put_through(struct store *s, struct run *r)
{
	struct run part = *r;
	int rc;

	pthread_mutex_lock(&s->marks.lock);
	rc = backing_through_is_cleared(s->disks.backing, r) ? store_depart(s) : 1;
	if (rc == 0)
		rc = backing_through_mark(s->disks.backing, r);
	pthread_mutex_unlock(&s->marks.lock);
	if (rc == 1 || rc == -ERANGE)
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

static int clear_landmarks(struct store *s, const struct run *r)
{
	int rc = 0;

	pthread_mutex_lock(&s->disks.lock);
	pthread_rwlock_rdlock(&s->epochs.lock);
	pthread_mutex_lock(&s->marks.lock);
	if (s->epochs.mode == STORE_THROUGH)
		rc = backing_through_clear(s->disks.backing, r);
	pthread_mutex_unlock(&s->marks.lock);
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_unlock(&s->disks.lock);
	if (rc != 0)
		s->refused[r->disk] = rc;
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

int store_share_page(struct store *s, int fd)
{
	struct store_page *page;

	if (s->page != NULL)
		return -EEXIST;
	page = mmap(NULL, sizeof(*page), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (page == MAP_FAILED)
		return -errno;
	s->page = page;
	page->count++;
	return 0;
}

static int counted(const struct store *s, int rc)
{
	if (s->page != NULL)
		s->page->count++;
	return rc;
}

/* After a crash of remusd its keeper pauses the guest, and has only the valve. */
bool store_may_be_paused(struct store *s)
{
	return (s->page != NULL && s->page->paused != 0) || store_limits_valve_is_open(&s->limits);
}

/* `epochs` for writing.  The link takes the open epoch's writes when there are enough of them. */
static void offer_to_link(struct store *s)
{
	const uint64_t position = held_position(s->epochs.held);

	if (s->epochs.offer_at == 0 || position < s->epochs.offer_at)
		return;
	s->epochs.offer_at = 0;
	(void)eventfd_write(s->news, 1); /* it is full only of news */
}

/* *position: of its end, if it is held. */
static int put(struct store *s, const struct run *whole, uint64_t *position)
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
		if (rc == 1)
			rc = clear_landmarks(s, r);
		if (mode == STORE_THROUGH && (rc != 0 || r->bytes == 0))
			return rc;
		if (mode == STORE_THROUGH)
			continue;
		pthread_mutex_lock(&s->wake.lock);
		rooms = s->wake.rooms;
		pthread_mutex_unlock(&s->wake.lock);
		pthread_rwlock_wrlock(&s->epochs.lock);
		mode = s->epochs.mode; /* since then? */
		if (mode == STORE_HELD) {
			rc = put_held(s, r);
			*position = held_position(s->epochs.held);
			offer_to_link(s);
		}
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
	const uint64_t all = bytes;
	uint64_t position = 0;
	int rc = 0;

	while (rc == 0 && bytes > 0) {
		r.bytes = iov.iov_len = bytes < HELD_WRITE_MAX ? bytes :
								 HELD_WRITE_MAX;
		rc = counted(s, put(s, &r, &position));
		r.offset += r.bytes;
		iov.iov_base = (char *)iov.iov_base + r.bytes;
		bytes -= r.bytes;
	}
	if (rc == 0)
		store_limits_await_window(&s->limits, s->page, position, all);
	return rc;
}

int store_zero(struct store *s, unsigned int disk, uint64_t offset, uint64_t bytes,
	       bool trim)
{
	const struct run r = { .disk = disk, .offset = offset, .bytes = bytes,
			       .kind = trim ? EXTENT_TRIM : EXTENT_ZERO };
	uint64_t position;

	return bytes == 0 ? 0 : counted(s, put(s, &r, &position));
}

int store_flush_disk(struct store *s, unsigned int disk)
{
	const struct store_file f = store_disk(s, disk);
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
	/* QEMU flushes every disk when it pauses the guest, and `stop` ignores the result
	 * (do_vm_stop() and qmp_stop()). */
	lost = store_fault_for_flush(s, disk, mode, store_may_be_paused(s));
	return counted(s, rc != 0 ? rc : lost);
}
