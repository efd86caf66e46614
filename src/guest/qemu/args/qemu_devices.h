/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_devices.h - which removable devices and CDs a guest has (driver_hotplug.h).  Pure.
 *
 * A list means the same on every node, whichever removable devices its configuration has.  All
 * zero: no removable device, and a CD in each drive.  That is also the list of a device state which
 * carries none (qemu_stream.h).
 */
#ifndef REMUS_QEMU_DEVICES_H
#define REMUS_QEMU_DEVICES_H

#include <stdint.h>

#include "driver_hotplug.h"
#include "vm_config.h"

#define QEMU_DEVICES_MAX (VM_NICS_MAX + VM_DISKS_MAX)

struct qemu_device {
	uint16_t id;	 /* qemu_place_id() */
	uint32_t digest; /* of what both nodes must have in common */
};

struct qemu_devices {
	uint16_t empty; /* a bit for each empty CD drive, by qemu_disk_id() */
	unsigned int n;
	struct qemu_device device[QEMU_DEVICES_MAX];
};

/* Can `dev` be missing? */
bool qemu_device_optional(const struct vm_config *c, struct driver_device dev);
bool qemu_device_is_cd(const struct vm_config *c, struct driver_device dev);
/* qemu_nic_id() or qemu_disk_id() */
unsigned int qemu_device_id(const struct vm_config *c, struct driver_device dev);

/* Everything that `c` lists. */
void qemu_devices_of(const struct vm_config *c, struct qemu_devices *out);
bool qemu_devices_equal(const struct qemu_devices *a, const struct qemu_devices *b);

/* Also true for a device that cannot be missing. */
bool qemu_devices_has(const struct qemu_devices *list, const struct vm_config *c,
		      struct driver_device dev);
/* `dev` is optional. */
void qemu_devices_set(struct qemu_devices *list, const struct vm_config *c,
		      struct driver_device dev, bool present);

/* `c` without what `list` lacks.  `out` borrows the strings of `c`, has no key, and is not freed. */
void qemu_devices_view(const struct qemu_devices *list, const struct vm_config *c,
		       struct vm_config *out);

/* True, with a line: `list` has a device or CD that `c` lacks, or describes differently. */
bool qemu_devices_unknown(const struct qemu_devices *list, const struct vm_config *c, char *why,
			  size_t why_bytes);

#endif
