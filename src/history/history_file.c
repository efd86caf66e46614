/* SPDX-License-Identifier: GPL-2.0-or-later */
/* history_file.c - see history_file.h. */
#include "history_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "thread.h"
#include "util.h"

#define FORMAT 3 /* the seed of the checksums */

/* A slot is this and a row.  An unused one is all zeroes. */
struct slot_head {
	uint64_t checksum; /* of the rest of the slot */
	uint64_t serial;   /* the row's number, from 1 */
};

#define SLOT_BYTES(row_bytes) (sizeof(struct slot_head) + (row_bytes))
#define MINUTES_BYTES (HISTORY_MINUTES * SLOT_BYTES(sizeof(struct minute)))
#define FILE_BYTES (MINUTES_BYTES + HISTORY_EVENTS * SLOT_BYTES(sizeof(struct event)))

_Static_assert(sizeof(struct minute) == 104 && sizeof(struct event) == 184, "a file format");

struct ring {
	size_t file_at, slots, row_bytes;
	size_t rows_at, count_at; /* in struct days */
};

static const struct ring rings[] = {
	{ 0, HISTORY_MINUTES, sizeof(struct minute), offsetof(struct days, minute),
	  offsetof(struct days, minutes) },
	{ MINUTES_BYTES, HISTORY_EVENTS, sizeof(struct event), offsetof(struct days, event),
	  offsetof(struct days, events) },
};

struct history_file {
	char path[PATH_MAX];
	struct worker writer;
	struct days next; /* from here to `rc`: under the writer's lock */
	bool due, sync;
	int rc;
	struct days writing; /* the thread's own */
	uint8_t on_disk[FILE_BYTES];
};

static int path_of(char path[PATH_MAX], const char *dir, const char *vm)
{
	return snprintf(path, PATH_MAX, "%s/%s.history", dir, vm) < PATH_MAX ? 0 : -ENAMETOOLONG;
}

static uint64_t checksum(const uint8_t *slot, size_t bytes)
{
	return XXH3_64bits_withSeed(slot + sizeof(uint64_t), bytes - sizeof(uint64_t), FORMAT);
}

/* ---- reading ---- */

static bool is_valid(const struct days *d)
{
	for (int i = 0; i < HISTORY_MINUTES; i++) {
		const struct minute *m = &d->minute[i];

		if (m->role > ROLE_PRIMARY || m->state > STATE_FAILED || m->kind >= HISTORY_KINDS)
			return false;
	}
	for (int i = 0; i < HISTORY_EVENTS; i++) {
		const struct event *e = &d->event[i];

		if (e->role > ROLE_PRIMARY || e->state > STATE_FAILED || e->kind >= HISTORY_KINDS ||
		    e->what >= HISTORY_WHATS || e->reason[HISTORY_REASON_MAX - 1] != '\0')
			return false;
	}
	return true;
}

/* A short file reads as if zeroes followed. */
static int read_slots(int fd, uint8_t *file)
{
	ssize_t n = pread(fd, file, FILE_BYTES, 0);

	if (n < 0)
		return -errno;
	memset(file + n, 0, FILE_BYTES - (size_t)n);
	return 0;
}

/* 0: the slot is unused or damaged. */
static uint64_t serial_of(const struct ring *r, const uint8_t *file, size_t i)
{
	const uint8_t *slot = file + r->file_at + i * SLOT_BYTES(r->row_bytes);
	struct slot_head head;

	memcpy(&head, slot, sizeof(head));
	if (head.checksum != checksum(slot, SLOT_BYTES(r->row_bytes)))
		return 0;
	return head.serial <= INT64_MAX && (head.serial - 1) % r->slots == i ? head.serial : 0;
}

static int take_ring(struct days *d, const struct ring *r, const uint8_t *file)
{
	size_t bytes = SLOT_BYTES(r->row_bytes);
	uint64_t count = 0;
	int damaged = 0;

	for (size_t i = 0; i < r->slots; i++)
		count = max_u64(count, serial_of(r, file, i));
	for (size_t i = 0; i < r->slots; i++) {
		const uint8_t *slot = file + r->file_at + i * bytes;
		uint64_t serial = serial_of(r, file, i);

		/* A write that a power failure has lost leaves the row of the ring's last turn. */
		if (serial != 0 && count - serial < r->slots)
			memcpy((uint8_t *)d + r->rows_at + i * r->row_bytes,
			       slot + sizeof(struct slot_head), r->row_bytes);
		else
			damaged += !is_all_zero(slot, bytes);
	}
	memcpy((uint8_t *)d + r->count_at, &count, sizeof(count));
	return damaged;
}

static int open_to_read(const char *dir, const char *vm)
{
	char path[PATH_MAX];
	int fd = path_of(path, dir, vm);

	if (fd < 0)
		return fd;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	return fd < 0 ? -errno : fd;
}

int history_file_read(struct days *d, const char *state_dir, const char *vm)
{
	int rc, fd = open_to_read(state_dir, vm);
	uint8_t *file;

	memset(d, 0, sizeof(*d));
	if (fd < 0)
		return fd;
	file = malloc(FILE_BYTES);
	rc = file == NULL ? -ENOMEM : read_slots(fd, file);
	close(fd);
	for (size_t i = 0; rc >= 0 && i < ARRAY_LEN(rings); i++)
		rc += take_ring(d, &rings[i], file);
	free(file);
	if (is_valid(d))
		return rc;
	memset(d, 0, sizeof(*d));
	return -EBADMSG;
}

int history_file_read_run_dir(struct days *d, int64_t *exited, const char *run_dir, const char *vm)
{
	static const struct {
		char magic[8];
		uint32_t minute_bytes, event_bytes;
	} head = { { 'r', 'e', 'm', 'h', 'i', 's', 't', '2' },
		   sizeof(struct minute),
		   sizeof(struct event) };
	int fd = open_to_read(run_dir, vm);
	char found[sizeof(head)];
	struct stat st;
	bool good;

	if (fd < 0)
		return fd;
	good = fstat(fd, &st) == 0 && st.st_size == (off_t)(sizeof(head) + sizeof(*d)) &&
	       read(fd, found, sizeof(found)) == (ssize_t)sizeof(found) &&
	       memcmp(found, &head, sizeof(head)) == 0 &&
	       read(fd, d, sizeof(*d)) == (ssize_t)sizeof(*d) && is_valid(d);
	close(fd);
	if (!good)
		return -EBADMSG;
	*exited = st.st_mtime;
	return 0;
}

/* ---- writing ---- */

static void fill_slot(uint8_t *slot, const struct days *d, const struct ring *r, size_t i)
{
	size_t bytes = SLOT_BYTES(r->row_bytes);
	struct slot_head head = { 0 };
	uint64_t count;

	memcpy(&count, (const uint8_t *)d + r->count_at, sizeof(count));
	memset(slot, 0, bytes);
	if (i >= count)
		return;
	head.serial = count - (count - 1 - i) % r->slots;
	memcpy(slot, &head, sizeof(head));
	memcpy(slot + sizeof(head), (const uint8_t *)d + r->rows_at + i * r->row_bytes,
	       r->row_bytes);
	head.checksum = checksum(slot, bytes);
	memcpy(slot, &head, sizeof(head));
}

static int write_ring(struct history_file *f, int fd, const struct ring *r)
{
	uint8_t slot[SLOT_BYTES(sizeof(struct event))];
	size_t bytes = SLOT_BYTES(r->row_bytes);

	for (size_t i = 0; i < r->slots; i++) {
		size_t at = r->file_at + i * bytes;
		ssize_t n;

		fill_slot(slot, &f->writing, r, i);
		if (memcmp(slot, f->on_disk + at, bytes) == 0)
			continue;
		n = pwrite(fd, slot, bytes, (off_t)at);
		if (n != (ssize_t)bytes)
			return n < 0 ? -errno : -ENOSPC;
	}
	return 0;
}

/* It is opened and read each time, so a file that was deleted or damaged is restored.  ext4, XFS
 * and btrfs commit a new file's name with its first fsync(). */
static int write_file(struct history_file *f, bool sync)
{
	int rc, fd = open(f->path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);

	if (fd < 0)
		return -errno;
	rc = read_slots(fd, f->on_disk);
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(rings); i++)
		rc = write_ring(f, fd, &rings[i]);
	if (rc == 0 && sync && fsync(fd) < 0)
		rc = -errno;
	if (close(fd) < 0 && rc == 0)
		rc = -errno;
	return rc;
}

static void write_when_due(void *ctx)
{
	struct history_file *f = ctx;

	while (worker_rest(&f->writer, WORKER_FOREVER)) {
		bool due, sync;
		int rc;

		pthread_mutex_lock(&f->writer.lock);
		f->writing = f->next;
		due = f->due;
		/* A preserved guest is paused until remusd has exited. */
		sync = f->sync && !f->writer.stop;
		f->due = f->sync = false;
		pthread_mutex_unlock(&f->writer.lock);
		rc = due ? write_file(f, sync) : f->rc;
		pthread_mutex_lock(&f->writer.lock);
		f->rc = rc;
		pthread_mutex_unlock(&f->writer.lock);
	}
}

int history_file_new(struct history_file **out, const char *state_dir, const char *vm)
{
	struct history_file *f = calloc(1, sizeof(*f));
	int rc = f == NULL ? -ENOMEM : path_of(f->path, state_dir, vm);

	if (rc == 0)
		rc = worker_start(&f->writer, write_when_due, f);
	if (rc != 0)
		free(f);
	*out = rc == 0 ? f : NULL;
	return rc;
}

int history_file_save(struct history_file *f, const struct days *d, bool sync)
{
	int rc;

	pthread_mutex_lock(&f->writer.lock);
	f->next = *d;
	f->due = true;
	f->sync = f->sync || sync;
	rc = f->rc;
	pthread_mutex_unlock(&f->writer.lock);
	worker_wake(&f->writer);
	return rc;
}

int history_file_free(struct history_file *f, unsigned int wait_ms)
{
	int rc;

	if (f == NULL)
		return 0;
	if (!worker_stop(&f->writer, wait_ms))
		return -ETIMEDOUT;
	rc = f->rc;
	free(f);
	return rc;
}
