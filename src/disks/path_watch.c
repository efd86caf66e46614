/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "path_watch.h"

#include <errno.h>
#include <pthread.h>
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
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool stop, looking; /* the thread frees all of this if it is stopped while it looks */
	pthread_t thread;
};

/* Other errors prove nothing: the store meets them too. */
static int first_moved(const struct path_watch *w, bool *missing)
{
	struct stat st;

	for (int i = 0; w->path[i] != NULL; i++) {
		int r = stat(w->path[i], &st);

		*missing = r != 0 && (errno == ENOENT || errno == ENOTDIR);
		if (*missing || (r == 0 && path_watch_key(&st) != w->key[i]))
			return i;
	}
	return -1;
}

static void destroy(struct path_watch *w)
{
	for (unsigned int i = 0; w->path[i] != NULL; i++)
		free(w->path[i]);
	pthread_cond_destroy(&w->wake);
	pthread_mutex_destroy(&w->lock);
	free(w);
}

static void *watch(void *ctx)
{
	struct path_watch *w = ctx;
	unsigned int missed = 0;
	bool missing = false, orphan = false;

	pthread_mutex_lock(&w->lock);
	while (!w->stop) {
		int moved;

		w->looking = true;
		pthread_mutex_unlock(&w->lock);
		moved = first_moved(w, &missing);
		missed = moved >= 0 && missing ? missed + 1 : 0;
		w->moved = missed > 0 && missed < MISSING_LOOKS ? -1 : moved;
		pthread_mutex_lock(&w->lock);
		w->looking = false;
		orphan = w->stop;
		if (!w->stop)
			thread_wait_until(&w->wake, &w->lock, now_mono_ns() + LOOK_MS * NS_PER_MS);
	}
	pthread_mutex_unlock(&w->lock);
	if (orphan)
		destroy(w);
	return NULL;
}

int path_watch_new(struct path_watch **out, const char *const *paths, const uint32_t *keys,
		   unsigned int n)
{
	struct path_watch *w = calloc(1, sizeof(*w));
	int rc = n <= PATH_WATCH_MAX ? 0 : -EINVAL;

	if (w == NULL)
		return -ENOMEM;
	pthread_mutex_init(&w->lock, NULL);
	pthread_cond_init(&w->wake, NULL);
	w->moved = -1;
	for (unsigned int i = 0; rc == 0 && i < n; i++) {
		w->key[i] = keys[i];
		w->path[i] = strdup(paths[i]);
		rc = w->path[i] == NULL ? -ENOMEM : 0;
	}
	if (rc == 0)
		rc = thread_start(&w->thread, watch, w);
	if (rc != 0)
		destroy(w);
	else
		*out = w;
	return rc;
}

void path_watch_free(struct path_watch *w)
{
	pthread_t thread;
	bool looking;

	if (w == NULL)
		return;
	thread = w->thread;
	pthread_mutex_lock(&w->lock);
	w->stop = true;
	looking = w->looking;
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
	if (looking) {
		pthread_detach(thread);
		return;
	}
	pthread_join(thread, NULL);
	destroy(w);
}

int path_watch_moved(struct path_watch *w, bool now)
{
	bool missing;

	if (w == NULL)
		return -1;
	return now ? first_moved(w, &missing) : w->moved;
}
