/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ram_file.h - a guest's memory as a file that may outlive remusd (driver.h, keep()). */
#ifndef REMUS_RAM_FILE_H
#define REMUS_RAM_FILE_H

#include <stdbool.h>

/* A blank one in `dir`, without a name.  The descriptor, or -errno. */
int ram_file_open(const char *dir, const char *name);
/* It has one in `dir` now, which goes into `path` of PATH_MAX bytes: kept_clean() knows it
 * by that.  0 or -errno. */
int ram_file_name(int fd, const char *dir, const char *name, char *path);
/* False: it has no such name yet. */
bool ram_file_find(int fd, const char *dir, const char *name, char *path);

#endif
