/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_wait.h"

#include <stddef.h>

#include "util.h"

#define CALLS 64u

static disk_wait calls[CALLS]; /* when it began; 0: free */

disk_wait *disk_wait_begin(void)
{
	uint64_t now = now_mono_ns();

	for (size_t i = 0; i < CALLS; i++) {
		uint64_t none = 0;

		if (atomic_load_explicit(&calls[i], memory_order_relaxed) == 0 &&
		    atomic_compare_exchange_strong(&calls[i], &none, now))
			return &calls[i];
	}
	return NULL;
}

void disk_wait_end(disk_wait *w)
{
	if (w != NULL)
		atomic_store(w, 0);
}

uint64_t disk_wait_ms(void)
{
	uint64_t now = now_mono_ns(), oldest = now;

	for (size_t i = 0; i < CALLS; i++) {
		uint64_t began = atomic_load(&calls[i]);

		if (began != 0 && began < oldest)
			oldest = began;
	}
	return (now - oldest) / 1000000;
}
