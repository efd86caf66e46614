/* SPDX-License-Identifier: GPL-2.0-or-later */
/* private_file.h - writes a file that only root may read, and its directories. */
#ifndef REMUS_PRIVATE_FILE_H
#define REMUS_PRIVATE_FILE_H

#include <stddef.h>

/* Durably, and complete or not at all.  0, or -errno with a line. */
int private_file_write(const char *path, const void *data, size_t bytes, char *err,
		       size_t err_bytes);

#endif
