/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "read_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "util.h"

#define FIRST_ROOM_BYTES 65536

ssize_t read_fully(int fd, void *data, size_t bytes)
{
	size_t have = 0;

	while (have < bytes) {
		ssize_t n = TEMP_FAILURE_RETRY(read(fd, (char *)data + have, bytes - have));

		if (n < 0)
			return -errno;
		if (n == 0)
			break;
		have += (size_t)n;
	}
	return (ssize_t)have;
}

ssize_t read_file_start(char *text, size_t text_bytes, const char *path, ...)
{
	char name[PATH_MAX + 1]; /* the kernel refuses one that was cut */
	va_list ap;
	ssize_t n;
	int fd;

	va_start(ap, path);
	vsnprintf(name, sizeof(name), path, ap);
	va_end(ap);
	fd = open(name, O_RDONLY | O_CLOEXEC);
	n = fd < 0 ? -errno : read_fully(fd, text, text_bytes - 1);
	if (fd >= 0)
		close(fd);
	text[n < 0 ? 0 : n] = '\0';
	return n;
}

int read_to_end(int fd, size_t max_bytes, char **text, size_t *bytes)
{
	size_t room = 0;
	ssize_t n = 0;

	*text = NULL;
	*bytes = 0;
	while (n >= 0 && *bytes == room && room <= max_bytes) {
		char *more;

		room = min_u64(2 * room + FIRST_ROOM_BYTES, max_bytes + 1);
		more = realloc(*text, room);
		*text = more != NULL ? more : *text;
		n = more == NULL ? -ENOMEM : read_fully(fd, more + *bytes, room - *bytes);
		*bytes += n > 0 ? (size_t)n : 0;
	}
	if (n >= 0 && *bytes < room) {
		(*text)[*bytes] = '\0';
		return 0;
	}
	free(*text);
	*text = NULL;
	return n < 0 ? (int)n : -EFBIG;
}

struct file_lines file_lines_open(const char *path, ...)
{
	char name[PATH_MAX + 1];
	va_list ap;
	FILE *file;

	va_start(ap, path);
	vsnprintf(name, sizeof(name), path, ap);
	va_end(ap);
	file = fopen(name, "re");
	return (struct file_lines){ .end = '\n', .file = file, .rc = file == NULL ? -errno : 0 };
}

bool file_lines_next(struct file_lines *l)
{
	ssize_t n = l->rc < 0 ? 0 : getdelim(&l->line, &l->room, l->end, l->file);

	if (n < 0 && !feof(l->file))
		l->rc = errno != 0 ? -errno : -EIO;
	if (n > 0 && l->line[n - 1] == l->end)
		l->line[n - 1] = '\0';
	return n > 0;
}

int file_lines_close(struct file_lines *l)
{
	if (l->file != NULL)
		(void)fclose(l->file); /* only read */
	free(l->line);
	return l->rc;
}
