/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * copy_queue.c - see copy_queue.h.  The lock is a POSIX record lock: children do not inherit it,
 * and others can test it without taking it.
 */
#include "copy_queue.h"
#include "read_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ENDING ".copy"

/* The file's content, for processes of one host. */
struct record {
	uint64_t state, bytes, until_ns;
};

static bool is_smaller(const struct copy_entry *a, const struct copy_entry *b)
{
	if (a->bytes != b->bytes)
		return a->bytes < b->bytes;
	return a->state == COPY_WAITING && strcmp(a->name, b->name) < 0;
}

void copy_ahead_add(struct copy_ahead *ahead, const struct copy_entry *own,
		    const struct copy_entry *other, uint64_t now_ns)
{
	if (other->until_ns <= now_ns)
		return;
	if (other->state == COPY_RUNNING)
		ahead->running++;
	else if (is_smaller(other, own))
		ahead->smaller++;
	else
		return;
	if (other->state == COPY_RUNNING || ahead->running == 0)
		memcpy(ahead->name, other->name, sizeof(ahead->name));
}

void copy_queue_init(struct copy_queue *q, const char *dir, const char *name)
{
	*q = (struct copy_queue){ .dir = dir, .fd = -1 };
	snprintf(q->own.name, sizeof(q->own.name), "%s", name);
}

static int own_path(const struct copy_queue *q, char path[PATH_MAX])
{
	int n = snprintf(path, PATH_MAX, "%s/%s" ENDING, q->dir, q->own.name);

	return n < PATH_MAX ? 0 : -ENAMETOOLONG;
}

static int create(struct copy_queue *q)
{
	struct flock lock = { .l_type = F_WRLCK };
	char path[PATH_MAX];
	int rc = own_path(q, path);

	if (rc < 0)
		return rc;
	q->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
		     0600);
	if (q->fd < 0)
		return -errno;
	if (fcntl(q->fd, F_SETLK, &lock) == 0)
		return 0;
	rc = -errno;
	close(q->fd);
	q->fd = -1;
	return rc;
}

int copy_queue_put(struct copy_queue *q, enum copy_state state, uint64_t bytes, uint64_t until_ns)
{
	struct record r = { state, bytes, until_ns };
	int rc = q->fd < 0 ? create(q) : 0;
	ssize_t n;

	q->own.state = state;
	q->own.bytes = bytes;
	q->own.until_ns = until_ns;
	if (rc < 0)
		return rc;
	n = pwrite(q->fd, &r, sizeof(r), 0);
	if (n < 0)
		return -errno;
	return n == sizeof(r) ? 0 : -ENOSPC;
}

static bool read_entry(int dir, const char *file, struct copy_entry *out)
{
	int fd = openat(dir, file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct flock lock = { .l_type = F_RDLCK };
	struct record r;
	bool valid;

	if (fd < 0)
		return false;
	valid = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK &&
		pread(fd, &r, sizeof(r), 0) == sizeof(r) && r.state >= COPY_EXPECTED &&
		r.state <= COPY_RUNNING;
	close(fd);
	if (!valid)
		return false;
	out->state = (enum copy_state)r.state;
	out->bytes = r.bytes;
	out->until_ns = r.until_ns;
	return true;
}

int copy_queue_ahead(const struct copy_queue *q, uint64_t now_ns, struct copy_ahead *out)
{
	DIR_AUTO DIR *dir = opendir(q->dir);
	const struct dirent *d;

	*out = (struct copy_ahead){ 0 };
	if (dir == NULL)
		return -errno;
	while ((d = readdir(dir)) != NULL) {
		const char *ending = strrchr(d->d_name, '.');
		struct copy_entry other = { 0 };

		if (ending == NULL || strcmp(ending, ENDING) != 0)
			continue;
		memcpy(other.name, d->d_name, (size_t)(ending - d->d_name));
		/* Closing the own file would release its lock. */
		if (strcmp(other.name, q->own.name) != 0 &&
		    read_entry(dirfd(dir), d->d_name, &other))
			copy_ahead_add(out, &q->own, &other, now_ns);
	}
	return 0;
}

void copy_queue_leave(struct copy_queue *q)
{
	char path[PATH_MAX];

	q->own.state = COPY_NONE;
	if (q->fd < 0)
		return;
	if (own_path(q, path) == 0)
		unlink(path); /* one that stays has no lock, and does not count */
	close(q->fd);
	q->fd = -1;
}
