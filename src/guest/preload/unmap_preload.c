/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * unmap_preload.c - in libremus-track.so: QEMU's side of driver_qemu_unmap.c.
 *
 * No other process can do this for QEMU: process_madvise(2) does not take MADV_DONTNEED.  KVM drops
 * its own entries for the range, as it does when a page is swapped out, and its log of dirty pages
 * is not affected.
 */
#include "unmap_preload.h"

#include "rpc_preload.h"
#include "unmap_slice.h"

static uint8_t *main_memory;
static size_t main_bytes;

/* The main memory begins the file, and stays mapped until QEMU exits. */
void unmap_note_mapping(void *map, size_t bytes, off_t offset)
{
	if (offset != 0 || bytes < main_bytes)
		return;
	main_memory = map;
	main_bytes = bytes;
}

/* The calls follow each other so closely that a vCPU would hardly ever get the big lock between
 * two of them.  The main loop releases it in the same way while it polls (util/main-loop.c). */
static int unmap(uint64_t *value)
{
	int rc;

	if (main_memory == NULL)
		return -ENODEV;
	big_unlock();
	rc = unmap_slice(main_memory, main_bytes, value);
	big_lock();
	return rc;
}

__attribute__((constructor)) static void begin(void)
{
	if (big_lock_is_exported())
		rpc_serve(RPC_UNMAP, unmap);
}
