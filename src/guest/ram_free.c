/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ram_free.h"

#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include "thread.h"
#include "unmap_slice.h"

#define LARGE_BYTES ((size_t)512 << 20)

static struct {
	pthread_mutex_t lock;
	pthread_cond_t freed;
	_Atomic bool runs;
	/* The thread's, while it runs: */
	uint8_t *map;
	size_t bytes;
	int fd;
} freeing = { .lock = PTHREAD_MUTEX_INITIALIZER, .freed = PTHREAD_COND_INITIALIZER };

static void free_now(uint8_t *map, size_t bytes, int fd)
{
	if (map != NULL)
		munmap(map, bytes);
	if (fd >= 0)
		close(fd);
}

/* munmap() alone would keep every other thread's mmap() waiting.  It does what the slices fail to. */
static void *free_slowly(__attribute__((unused)) void *ctx)
{
	uint64_t at = 0;

	while (at < freeing.bytes && unmap_slice(freeing.map, freeing.bytes, &at) == 0)
		continue;
	free_now(freeing.map, freeing.bytes, freeing.fd);
	pthread_mutex_lock(&freeing.lock);
	freeing.runs = false;
	pthread_cond_broadcast(&freeing.freed);
	pthread_mutex_unlock(&freeing.lock);
	return NULL;
}

void ram_free_beside(uint8_t *map, size_t bytes, int fd)
{
	bool handed = false;
	pthread_t thread;

	pthread_mutex_lock(&freeing.lock);
	if (map != NULL && bytes >= LARGE_BYTES && !freeing.runs) {
		freeing.map = map;
		freeing.bytes = bytes;
		freeing.fd = fd;
		freeing.runs = handed = thread_start(&thread, free_slowly, NULL) == 0;
	}
	pthread_mutex_unlock(&freeing.lock);
	if (handed)
		pthread_detach(thread);
	else
		free_now(map, bytes, fd);
}

bool ram_is_being_freed(void)
{
	return freeing.runs;
}

void ram_await_freed(void)
{
	pthread_mutex_lock(&freeing.lock);
	while (freeing.runs)
		pthread_cond_wait(&freeing.freed, &freeing.lock);
	pthread_mutex_unlock(&freeing.lock);
}
