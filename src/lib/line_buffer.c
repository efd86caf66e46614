/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "line_buffer.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "util.h"

char *line_buffer_next(struct line_buffer *b)
{
	size_t rest = b->bytes - b->next;
	char *line = rest == 0 ? NULL : b->data + b->next;
	char *end = line == NULL ? NULL : memchr(line, '\n', rest);

	if (end == NULL) {
		if (line != NULL && b->next > 0)
			memmove(b->data, line, rest);
		b->bytes = rest;
		b->next = 0;
		return NULL;
	}
	*end = '\0';
	b->length = (size_t)(end - line);
	b->next += b->length + 1;
	return line;
}

void line_buffer_put_back(struct line_buffer *b)
{
	b->data[b->next - 1] = '\n';
	b->next -= b->length + 1;
}

ssize_t line_buffer_read(struct line_buffer *b, int fd)
{
	ssize_t n;

	if (b->bytes == b->room)
		return -EMSGSIZE;
	n = read(fd, b->data + b->bytes, b->room - b->bytes);
	if (n < 0)
		return -errno;
	b->bytes += (size_t)n;
	return n;
}

int line_buffer_await(struct line_buffer *b, int fd, uint64_t deadline_ns, char **line)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };

	while ((*line = line_buffer_next(b)) == NULL) {
		uint64_t now = now_mono_ns(), left_ns = deadline_ns - min_u64(now, deadline_ns);
		int ms = left_ns == 0 ? 0 : (int)min_u64(left_ns / NS_PER_MS + 1, INT_MAX);
		bool readable = b->bytes == b->room || poll(&p, 1, ms) > 0;
		ssize_t n = readable ? line_buffer_read(b, fd) : -EAGAIN;

		if (n == -EAGAIN && ms == 0)
			return -ETIMEDOUT;
		if (n <= 0 && n != -EAGAIN && n != -EINTR)
			return n == 0 ? -ECONNRESET : (int)n;
	}
	return 0;
}
