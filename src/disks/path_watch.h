/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * path_watch.h - do the configuration's paths still lead to the disks that the store has open?
 *
 * A file that was renamed over, or a link that points elsewhere now, leaves the store with a disk
 * that the next store will not find.  The confined store cannot follow paths, so remusd does: in a
 * thread, since a path on a network file system may hang.
 */
#ifndef REMUS_PATH_WATCH_H
#define REMUS_PATH_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "disk_identity.h"

#define PATH_WATCH_MAX 16u

struct path_watch;

/* The paths are copied.  0 or -errno. */
int path_watch_new(struct path_watch **out, const char *const *paths, const uint32_t *keys,
		   unsigned int n);
void path_watch_free(struct path_watch *w); /* does not wait; NULL is allowed */

/* The index of a path that leads elsewhere, or has been missing for three seconds; -1: none.
 * As of about a second ago. */
int path_watch_moved(const struct path_watch *w);

/* Blocks.  Whether the path is missing or leads elsewhere at this moment. */
bool path_has_moved(const char *path, uint32_t key, bool *missing);

#endif
