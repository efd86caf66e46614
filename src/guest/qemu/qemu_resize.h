/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_resize.h - a running guest gets a disk's new size: driver_ops.resize_disk.
 *
 * QEMU learns an export's size when it connects, and cannot grow it (nbd_co_truncate() in
 * block/nbd.c).  So the disk gets a new connection, and block_resize then tells the guest.  The
 * node is changed twice, in order to keep its name:
 *
 *	add "resizing" ─▶ use it ─▶ delete the node ─▶ add it again ─▶ use it ─▶ delete "resizing"
 *
 * A device takes another node by qom-set (set_drive_helper() in hw/core/qdev-properties-system.c),
 * a qcow2 node by blockdev-reopen.  Both drain the old connection first.  Read in 7.2, 10.0 and 11.1.
 *
 * A pause waits meanwhile, since the message to the guest may be written to its memory.  Each device
 * state counts the resizes, and a waiting QEMU that was started before the last one is replaced.
 */
#ifndef REMUS_QEMU_RESIZE_H
#define REMUS_QEMU_RESIZE_H

#include "driver.h"

struct qemu_resize {
	driver_resized done; /* NULL: none is under way */
	void *ctx;
	unsigned int id; /* in QEMU's names */
	int number;	 /* of the export */
	bool qcow2;
	uint64_t bytes;
	unsigned int step;
	bool pause_waits;
};

int qemu_resize_disk(struct driver *d, unsigned int disk, uint64_t bytes, driver_resized done,
		     void *ctx);
/* For suspend().  True: the pause begins when the resize is done. */
bool qemu_resize_defers_pause(struct driver *d);

#endif
