/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * config_text.h - what editors make of a text file: byte-order marks, UTF-16,
 * and the line ends of Windows and of old Macs.
 */
#ifndef REMUS_CONFIG_TEXT_H
#define REMUS_CONFIG_TEXT_H

#include <stddef.h>

/* Where a file without a byte-order mark may have bytes that are not UTF-8.  They stay as they are. */
enum text_kind {
	TEXT_PLAIN,	/* nowhere */
	TEXT_COMMENTED, /* behind a #: a comment must not keep a VM down */
	TEXT_ARCHIVED,	/* anywhere, for an archive cannot be corrected */
};

/* `*text`: `*bytes` bytes from malloc(), as the file has them.  Becomes UTF-8 without a byte-order
 * mark, and with a NUL after it.  0, or -errno with the cause and its line.  After -EINVAL the text
 * can still be used, and has the invalid bytes unchanged. */
int config_text_decode(char **text, size_t *bytes, enum text_kind kind, unsigned int *line,
		       char *why, size_t why_bytes);

struct text_file {
	const char *path;
	size_t max_bytes;
	enum text_kind kind;
};

/* All of the file, decoded, from malloc().  0, or -errno with path, line and cause.
 * *text is NULL if the file could not be read, and is to be freed in any case. */
int config_text_read(const struct text_file *f, char **text, size_t *bytes, char *err,
		     size_t err_bytes);
int config_text_read_fd(const struct text_file *f, int fd, char **text, size_t *bytes, char *err,
			size_t err_bytes);

/* Cuts the first line, which ends in LF, CR LF or CR, off [*at, end); the byte
 * behind it becomes NUL, for which *end has to be writable.  *len: without the
 * line's end.  NULL: no line is left. */
char *config_text_line(char **at, char *end, size_t *len);

#endif
