/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * race_hooks.c - for races.sh, through --wrap: the sandboxed processes keep their stderr, for
 * ThreadSanitizer's reports, and REMUS_TEST_RACE=1 takes the lock out of stage_write_many().
 */
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "jail.h"
#include "stage.h"

#define WRAP(type, name, ...)            \
	type __real_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

static bool race, entering_jail;
static _Thread_local bool unlocked;

__attribute__((constructor)) static void read_environment(void)
{
	race = getenv("REMUS_TEST_RACE") != NULL;
}

WRAP(int, jail_begin, const char *name, int fd)
{
	int rc;

	entering_jail = true;
	rc = __real_jail_begin(name, fd);
	entering_jail = false;
	return rc;
}

WRAP(int, dup2, int from, int to)
{
	return entering_jail && to == STDERR_FILENO ? to : __real_dup2(from, to);
}

WRAP(void, stage_write_many, struct stage *s, const struct stage_page *pages, unsigned int n)
{
	unlocked = race;
	__real_stage_write_many(s, pages, n);
	unlocked = false;
}

WRAP(int, pthread_mutex_lock, pthread_mutex_t *lock)
{
	return unlocked ? 0 : __real_pthread_mutex_lock(lock);
}

WRAP(int, pthread_mutex_unlock, pthread_mutex_t *lock)
{
	return unlocked ? 0 : __real_pthread_mutex_unlock(lock);
}
