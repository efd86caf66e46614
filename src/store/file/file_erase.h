/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file_erase.h - overwrites a file's data with zeroes, in place.  Truncating it or punching a hole
 * would leave them in the file system's free blocks.
 */
#ifndef REMUS_FILE_ERASE_H
#define REMUS_FILE_ERASE_H

#include <stdint.h>

/* Holes stay.  Returns the bytes that it wrote, or -errno.  Sync them before the blocks are freed. */
[[nodiscard]] int64_t file_erase(int fd, uint64_t at, uint64_t bytes);

/* All of a file, durably.  0, also for one that has another name or is no regular file; or -errno. */
[[nodiscard]] int file_erase_path(const char *path);

#endif
