/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "path_watch.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "thread.h"
#include "util.h"

#define LOOK_MS 1000
/* udev removes and recreates a device's links when it handles an event. */
#define MISSING_LOOKS 3u

struct path_watch {
	char *path[PATH_WATCH_MAX + 1];
	uint32_t key[PATH_WATCH_MAX];
	_Atomic int moved;
	struct worker worker;
};

/* Other errors prove nothing: the store meets them too. */
bool path_has_moved(const char *path, uint32_t key, bool *missing)
{
	struct stat st;
	int r = stat(path, &st);

	*missing = r != 0 && (errno == ENOENT || errno == ENOTDIR);
	return *missing || (r == 0 && path_watch_key(&st) != key);
}

static int first_moved(const struct path_watch *w, bool *missing)
{
	for (int i = 0; w->path[i] != NULL; i++)
		if (path_has_moved(w->path[i], w->key[i], missing))
			return i;
	return -1;
}

static void destroy(void *ctx)
{
	struct path_watch *w = ctx;

	for (unsigned int i = 0; w->path[i] != NULL; i++)
		free(w->path[i]);
	free(w);
}

static void watch(void *ctx)
{
	struct path_watch *w = ctx;
	unsigned int missed = 0;
	bool missing = false;

	for (unsigned int ms = 0; worker_rest(&w->worker, ms); ms = LOOK_MS) {
		int moved = first_moved(w, &missing);

		missed = moved >= 0 && missing ? missed + 1 : 0;
		w->moved = missed > 0 && missed < MISSING_LOOKS ? -1 : moved;
	}
}

int path_watch_new(struct path_watch **out, const char *const *paths, const uint32_t *keys,
		   unsigned int n)
{
	struct path_watch *w = calloc(1, sizeof(*w));
	int rc = n <= PATH_WATCH_MAX ? 0 : -EINVAL;

	if (w == NULL)
		return -ENOMEM;
	w->moved = -1;
	for (unsigned int i = 0; rc == 0 && i < n; i++) {
		w->key[i] = keys[i];
		w->path[i] = strdup(paths[i]);
		rc = w->path[i] == NULL ? -ENOMEM : 0;
	}
	if (rc == 0)
		rc = worker_start(&w->worker, watch, w);
	if (rc != 0)
		destroy(w);
	else
		*out = w;
	return rc;
}

void path_watch_free(struct path_watch *w)
{
	if (w != NULL)
		worker_leave(&w->worker, destroy);
}

int path_watch_moved(const struct path_watch *w)
{
	return w == NULL ? -1 : w->moved;
}
