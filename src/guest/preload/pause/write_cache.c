/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * write_cache.c - see write_cache.h.
 *
 * QEMU loads a virtio disk's configuration space, but applies it only when it is written to
 * (virtio_blk_set_config() in hw/block/virtio-blk.c).  It does not save a SCSI disk's setting at all
 * (scsi_disk_apply_mode_select() in hw/scsi/scsi-disk.c).
 */
#include "write_cache.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "rpc_preload.h"

#define QUEUES_MAX 1024
#define UNUSED_CONFIG_BYTE 33

IMPORTED void *object_get_root(void);
IMPORTED int object_child_foreach_recursive(void *object, int (*fn)(void *, void *), void *data);
IMPORTED void *object_dynamic_cast(void *object, const char *type);
IMPORTED const char *object_get_canonical_path_component(const void *object);
IMPORTED void *blk_all_next(void *disk);
IMPORTED void *blk_get_attached_dev(void *disk);
IMPORTED bool blk_enable_write_cache(void *disk);
IMPORTED void blk_set_enable_write_cache(void *disk, bool enabled);
IMPORTED uint64_t virtio_queue_get_desc_addr(void *device, int n);
IMPORTED void virtio_config_modern_writeb(void *device, uint32_t at, uint32_t value);
IMPORTED void *qemu_add_vm_change_state_handler_prio(void (*fn)(void *, bool, int), void *opaque,
						     int priority);

/* ---- SCSI ---- */

static void *next_disk(void *disk)
{
	bool is_exported = object_dynamic_cast && object_get_canonical_path_component &&
			   blk_all_next && blk_get_attached_dev && blk_enable_write_cache &&
			   blk_set_enable_write_cache;

	return is_exported ? blk_all_next(disk) : NULL;
}

/* 0 unless it is the SCSI disk "diskN". */
static uint32_t bit_of(void *disk)
{
	void *device = object_dynamic_cast(blk_get_attached_dev(disk), "scsi-hd");
	const char *id = device == NULL ? NULL : object_get_canonical_path_component(device);
	unsigned long n = id != NULL && strncmp(id, "disk", 4) == 0 ? strtoul(id + 4, NULL, 10) :
								      32;

	return n < 32 ? 1u << n : 0;
}

uint32_t write_caches_off(void)
{
	uint32_t off = 0;

	for (void *disk = next_disk(NULL); disk != NULL; disk = next_disk(disk))
		if (!blk_enable_write_cache(disk))
			off |= bit_of(disk);
	return off;
}

static void turn_off(uint32_t off)
{
	for (void *disk = next_disk(NULL); disk != NULL; disk = next_disk(disk))
		if ((off & bit_of(disk)) != 0)
			blk_set_enable_write_cache(disk, false);
}

/* ---- virtio ---- */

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

	if (!running || has_run)
		return;
	has_run = true;
	object_child_foreach_recursive(object_get_root(), apply_config, NULL);
	if (rpc_shared_page() != NULL)
		turn_off(rpc_shared_page()->uncached);
}

__attribute__((constructor)) static void begin(void)
{
	if (object_get_root && object_child_foreach_recursive && object_dynamic_cast &&
	    virtio_queue_get_desc_addr && virtio_config_modern_writeb &&
	    qemu_add_vm_change_state_handler_prio)
		qemu_add_vm_change_state_handler_prio(on_state, NULL, INT_MIN);
}
