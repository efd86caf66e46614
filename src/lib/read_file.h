/* SPDX-License-Identifier: GPL-2.0-or-later */
/* read_file.h - reading files, those of /proc and /sys too.  All of it blocks. */
#ifndef REMUS_READ_FILE_H
#define REMUS_READ_FILE_H

#include <dirent.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/types.h>

/* Returns `bytes`, or fewer at the end of the file; or -errno. */
ssize_t read_fully(int fd, void *data, size_t bytes);

/* As much of the file as fits, and a NUL, without an allocation.  Returns the bytes before that
 * NUL; or -errno, and the text is empty.  `path` is a format. */
ssize_t read_file_start(char *text, size_t text_bytes, const char *path, ...)
	__attribute__((format(printf, 3, 4)));

/* The rest of the file and a NUL, to be freed.  0; or -errno, and *text is NULL.  -EFBIG: it has
 * more than `max_bytes`. */
int read_to_end(int fd, size_t max_bytes, char **text, size_t *bytes);

/* For a DIR * that is closed at the end of its scope; it may be NULL. */
#define DIR_AUTO [[gnu::cleanup(dir_close)]]
static inline void dir_close(DIR **dir)
{
	if (*dir != nullptr)
		closedir(*dir);
}

/* A file of any length, line by line.  Only file_lines_close() reports an error. */
struct file_lines {
	char *line; /* without its end; the caller may write to it */
	char end;   /* a newline; the caller may set another one, such as NUL for cmdline */
	size_t room;
	FILE *file;
	int rc;
};

struct file_lines file_lines_open(const char *path, ...) __attribute__((format(printf, 1, 2)));
/* False at the end, and after an error. */
bool file_lines_next(struct file_lines *l);
/* 0 or -errno. */
int file_lines_close(struct file_lines *l);

#endif
