/* SPDX-License-Identifier: GPL-2.0-or-later */
/* spill_file.c - see spill_file.h. */
#include "spill_file.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "file_erase.h"
#include "thread.h"
#include "unix_connect.h"
#include "util.h"

/* A write to a mapped hole would get SIGBUS on a full disk (mmap(2)). */
static int allocate(int fd, size_t *bytes)
{
	struct statfs fs;

	if (fstatfs(fd, &fs) < 0)
		return -errno;
	if (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC)
		return -EMEDIUMTYPE;
	*bytes = min_u64(*bytes, (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize / 2);
	*bytes -= *bytes % REMUS_PAGE_SIZE;
	if (*bytes == 0)
		return -ENOSPC;
	return fallocate(fd, 0, 0, (off_t)*bytes) < 0 ? -errno : 0;
}

int spill_file_open(const char *dir, size_t *bytes)
{
	int fd = open(dir, O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
	int rc = fd < 0 ? -errno : allocate(fd, bytes);

	if (rc < 0 && fd >= 0)
		close(fd);
	return rc < 0 ? rc : fd;
}

/* sync_file_range(2): with this flag alone it starts no write, but waits for those under way and
 * returns their errors.  Any other error is the call's own, and says nothing of the data. */
int spill_file_error(int fd)
{
	if (sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) == 0)
		return 0;
	return errno == EIO || errno == ENOSPC || errno == EDQUOT ? -errno : 0;
}

int spill_file_receive(int socket, size_t *bytes)
{
	size_t size;
	int fd;

	if (unix_receive(socket, &size, sizeof(size), 0, &fd, 1, NULL) != sizeof(size) || fd < 0)
		return -EIO;
	*bytes = size;
	return fd;
}

struct closing {
	int fd;
	bool idle;
};

/* Truncated if possible, or the process that unmaps it last would stall while it is freed. */
static void *release(void *ctx)
{
	struct closing *c = ctx;

	if (c->idle) {
		const int64_t erased = file_erase(c->fd, 0, INT64_MAX);

		if (erased < 0 || (erased > 0 && fdatasync(c->fd) < 0))
			qb_log(LOG_WARNING,
			       "cannot erase a staged checkpoint: check the disk of state_dir");
		(void)!ftruncate(c->fd, 0); /* the last close frees it too */
	}
	close(c->fd);
	free(c);
	return NULL;
}

void spill_file_close(int fd, bool idle)
{
	struct closing *c = malloc(sizeof(*c));
	pthread_t thread;

	if (c != NULL) {
		*c = (struct closing){ fd, idle };
		if (thread_start(&thread, release, c) == 0) {
			pthread_detach(thread);
			return;
		}
	}
	free(c);
	close(fd);
}
