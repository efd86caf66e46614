/* SPDX-License-Identifier: GPL-2.0-or-later */
/* line_buffer.h - splits what arrives in pieces, from a socket or a pipe, into lines. */
#ifndef REMUS_LINE_BUFFER_H
#define REMUS_LINE_BUFFER_H

#include <stdint.h>
#include <sys/types.h>

/* After a NULL of line_buffer_next(), the owner may also append at data + bytes by itself, enlarge
 * the buffer, or discard the incomplete line with bytes = 0.  If bytes == room then, that line is
 * too long. */
struct line_buffer {
	char *data;
	size_t room, bytes;
	size_t next;   /* the offset of the first line that has not been returned */
	size_t length; /* of the line returned last, which may contain NULs */
};

#define LINE_BUFFER_OF(array) ((struct line_buffer){ .data = (array), .room = sizeof(array) })

/* The next complete line, with a NUL for its newline, or NULL.  It lasts until the next call. */
char *line_buffer_next(struct line_buffer *b);
/* Undoes the last line_buffer_next(), which has returned a line. */
void line_buffer_put_back(struct line_buffer *b);
/* One read(), after a NULL.  The bytes, 0 at the end, or -errno; -EMSGSIZE if there is no room. */
ssize_t line_buffer_read(struct line_buffer *b, int fd);
/* Blocks for the next line, until now_mono_ns() reaches `deadline_ns` (UINT64_MAX: for ever).
 * 0, -ETIMEDOUT, -ECONNRESET at the end, or an error of line_buffer_read(). */
int line_buffer_await(struct line_buffer *b, int fd, uint64_t deadline_ns, char **line);

#endif
