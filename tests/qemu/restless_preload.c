/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restless_preload.c - QEMU finds new work again and again, while the file $RESTLESS exists. */
#include <stdbool.h>
#include <stdlib.h>
#include <unistd.h>

#define IMPORTED extern __attribute__((weak))

IMPORTED void *qemu_get_aio_context(void);
IMPORTED void aio_bh_schedule_oneshot_full(void *context, void (*fn)(void *), void *data,
					   const char *name);
IMPORTED unsigned int g_timeout_add(unsigned int ms, int (*fn)(void *), void *data);

static bool works;

static void work(void *path)
{
	works = access(path, F_OK) == 0;
	if (works)
		aio_bh_schedule_oneshot_full(qemu_get_aio_context(), work, path, "restless");
}

static int look(void *path)
{
	if (!works)
		work(path);
	return true;
}

__attribute__((constructor)) static void begin(void)
{
	if (qemu_get_aio_context && getenv("RESTLESS") != NULL)
		g_timeout_add(20, look, getenv("RESTLESS"));
}
