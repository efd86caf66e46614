/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * eio.c - preloaded into nbdkit: a disk that fails.
 *
 * As long as there is a file $EIO_WHILE, writes to files whose name ends in .img fail with
 * EIO, and so does syncing them.  With $EIO_JOURNAL, only syncs of the journal fail.
 */
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t at);
ssize_t pwritev64(int fd, const struct iovec *iov, int n, off64_t at);
int fdatasync(int fd);

static bool fails(int fd, bool syncs)
{
	const char *when = getenv("EIO_WHILE");
	const char *end = getenv("EIO_JOURNAL") == NULL ? ".img" : syncs ? "/journal" : NULL;
	char link[64], path[4096];
	ssize_t n;

	if (when == NULL || end == NULL || access(when, F_OK) < 0)
		return false;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	n = readlink(link, path, sizeof(path));
	if (n < (ssize_t)strlen(end) || memcmp(path + n - strlen(end), end, strlen(end)) != 0)
		return false;
	errno = EIO;
	return true;
}

static void *next(const char *name)
{
	return dlsym(RTLD_NEXT, name);
}

ssize_t pwritev64(int fd, const struct iovec *iov, int n, off64_t at)
{
	ssize_t (*real)(int, const struct iovec *, int, off64_t);

	*(void **)&real = next("pwritev64");
	return fails(fd, false) ? -1 : real(fd, iov, n, at);
}

ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t at)
{
	return pwritev64(fd, iov, n, at);
}

int fdatasync(int fd)
{
	int (*real)(int);

	*(void **)&real = next("fdatasync");
	return fails(fd, true) ? -1 : real(fd);
}
