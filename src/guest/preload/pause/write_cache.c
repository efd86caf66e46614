/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * write_cache.c - keeps a virtio disk's write cache off after a takeover, if the guest had turned it
 * off.  Such a guest sends no flushes.
 *
 * QEMU loads the disk's configuration space, but applies it only when it is written to
 * (virtio_blk_set_config() in hw/block/virtio-blk.c).
 */
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "rpc_preload.h"

#define QUEUES_MAX 1024
#define UNUSED_CONFIG_BYTE 33

IMPORTED void *object_get_root(void);
IMPORTED int object_child_foreach_recursive(void *object, int (*fn)(void *, void *), void *data);
IMPORTED void *object_dynamic_cast(void *object, const char *type);
IMPORTED uint64_t virtio_queue_get_desc_addr(void *device, int n);
IMPORTED void virtio_config_modern_writeb(void *device, uint32_t at, uint32_t value);
IMPORTED void *qemu_add_vm_change_state_handler_prio(void (*fn)(void *, bool, int), void *opaque,
						     int priority);

/* Until a driver has read it, the configuration space is all zeroes. */
static bool has_driver(void *disk)
{
	for (int q = 0; q < QUEUES_MAX; q++)
		if (virtio_queue_get_desc_addr(disk, q) != 0)
			return true;
	return false;
}

static int apply_config(void *object, __attribute__((unused)) void *data)
{
	if (object_dynamic_cast(object, "virtio-blk-device") != NULL && has_driver(object))
		virtio_config_modern_writeb(object, UNUSED_CONFIG_BYTE, 0);
	return 0;
}

/* This runs before the disk's own handler, which sets the cache for a driver that cannot switch it
 * (virtio_blk_set_status()). */
static void on_state(__attribute__((unused)) void *data, bool running,
		     __attribute__((unused)) int state)
{
	static bool has_run;

	if (running && !has_run)
		object_child_foreach_recursive(object_get_root(), apply_config, NULL);
	has_run |= running;
}

__attribute__((constructor)) static void begin(void)
{
	if (object_get_root && object_child_foreach_recursive && object_dynamic_cast &&
	    virtio_queue_get_desc_addr && virtio_config_modern_writeb &&
	    qemu_add_vm_change_state_handler_prio)
		qemu_add_vm_change_state_handler_prio(on_state, NULL, INT_MIN);
}
