/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file_erase.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util.h"

/* lseek(2): ENXIO means that no data follow, and a file ends with a hole. */
int64_t file_erase(int fd, uint64_t at, uint64_t bytes)
{
	static uint8_t
		zeroes[256 << 10]; /* not const, which would put it into the program's file */
	const uint64_t end = at + bytes;
	int64_t written = 0;

	while (at < end) {
		const off_t data = lseek(fd, (off_t)at, SEEK_DATA);
		ssize_t n;
		off_t hole;

		if (data < 0)
			return errno == ENXIO ? written : -errno;
		if ((uint64_t)data >= end)
			break;
		hole = lseek(fd, data, SEEK_HOLE);
		if (hole < 0)
			return -errno;
		n = pwrite(fd, zeroes, min_u64(min_u64(end, hole) - data, sizeof(zeroes)), data);
		if (n < 0)
			return -errno;
		at = data + n;
		written += n;
	}
	return written;
}

int file_erase_path(const char *path)
{
	struct stat st;
	int64_t rc;
	int fd;

	if (lstat(path, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode) || st.st_nlink > 1)
		return 0;
	fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	rc = file_erase(fd, 0, st.st_size);
	if (rc > 0)
		rc = fdatasync(fd) == 0 ? 0 : -errno;
	close(fd);
	return (int)rc;
}
