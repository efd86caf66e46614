/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * race_hooks.c - for races.sh, through --wrap: the sandboxed processes keep their stderr, for
 * ThreadSanitizer's reports, and REMUS_TEST_RACE=1 takes the lock out of stage_write_many().
 * For test_catch_up.sh, REMUS_TEST_SPILL_ERRORS is a bit mask of the checks that find a write error.
 */
#include <errno.h>
#include <pthread.h>
#include <spawn.h>
#include <stdlib.h>
#include <unistd.h>

#include "stage.h"

#define WRAP(type, name, ...)            \
	type __real_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

static _Thread_local bool unlocked;

WRAP(int, posix_spawn_file_actions_addopen, posix_spawn_file_actions_t *files, int fd,
     const char *path, int flags, mode_t mode)
{
	if (fd == STDERR_FILENO)
		return 0;
	return __real_posix_spawn_file_actions_addopen(files, fd, path, flags, mode);
}

WRAP(void, stage_write_many, struct stage *s, const struct stage_page *pages, unsigned int n)
{
	unlocked = getenv("REMUS_TEST_RACE") != NULL;
	__real_stage_write_many(s, pages, n);
	unlocked = false;
}

WRAP(int, spill_file_error, int fd)
{
	static unsigned int calls;
	const char *mask = getenv("REMUS_TEST_SPILL_ERRORS");

	if (mask != NULL && (strtoul(mask, NULL, 0) >> calls++ & 1) != 0)
		return -EIO;
	return __real_spill_file_error(fd);
}

WRAP(int, pthread_mutex_lock, pthread_mutex_t *lock)
{
	return unlocked ? 0 : __real_pthread_mutex_lock(lock);
}

WRAP(int, pthread_mutex_unlock, pthread_mutex_t *lock)
{
	return unlocked ? 0 : __real_pthread_mutex_unlock(lock);
}
