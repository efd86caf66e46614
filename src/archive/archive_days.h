/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_days.h - the archives VM-YYYY-MM-DD that a schedule has left in a directory. */
#ifndef REMUS_ARCHIVE_DAYS_H
#define REMUS_ARCHIVE_DAYS_H

#include <jansson.h>

/* Sets a member of `newest` for each VM: the path of its last complete archive.  It looks into `dir` and
 * the directories in it.  0, or -errno with a line. */
[[nodiscard]] int archive_find_newest(const char *dir, json_t *newest, char *err, size_t err_bytes);
/* Its schedule has been retired or begun anew, as `remove` does it. */
bool archive_is_retired(const char *archive, const char *vm);

#endif
