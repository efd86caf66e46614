/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_hotplug.h - devices that come and go while the guest runs (driver_ops.hotplug).
 *
 * The configuration lists the devices that may be there, and each checkpoint says which are.  A
 * boot has them all.  Only removable devices (vm_config_hotplug.h) and CDs can be missing.
 *
 *            plug()             the guest lets go           unplug()
 *   ABSENT ---------> PRESENT --------------------> LEFT -----------> ABSENT
 *                      |   ^
 *                      '---' unplug() asks it to
 *
 * A CD goes from PRESENT to ABSENT within unplug(), unless the guest has locked the drive.
 */
#ifndef REMUS_DRIVER_HOTPLUG_H
#define REMUS_DRIVER_HOTPLUG_H

#include <stdbool.h>
#include <stddef.h>

#include "vm_config.h"
#include "vm_config_hotplug.h"

struct driver;

/* Of the configuration.  A CD drive stands for its CD. */
struct driver_device {
	bool nic;
	unsigned int index; /* in nic[], or else in disk[] */
};

/* The NICs, then the disks: `i` is below c->nics + c->disks. */
static inline struct driver_device driver_device_nth(const struct vm_config *c, unsigned int i)
{
	return (struct driver_device){ i < c->nics, i < c->nics ? i : i - c->nics };
}

/* Its MAC address, or its path on this node. */
static inline const char *driver_device_name(const struct vm_config *c, struct driver_device dev)
{
	return dev.nic ? c->nic[dev.index].mac : c->disk[dev.index].path[c->self];
}

static inline bool driver_device_removable(const struct vm_config *c, struct driver_device dev)
{
	return dev.nic ? vm_nic_removable(c, &c->nic[dev.index]) :
			 vm_disk_removable(c, &c->disk[dev.index]);
}

enum driver_presence {
	DRIVER_ABSENT = 0,
	DRIVER_PRESENT,
	DRIVER_LEFT, /* the guest lacks it, but the hypervisor still has its disk or socket open */
};

/* Comes once, never from inside the call, and also if the guest ends. */
typedef void driver_plugged_fn(void *ctx, int rc, const char *why);

struct driver_hotplug {
	/* In the guest that runs here, or in the last committed checkpoint.  ABSENT without
	 * either. */
	enum driver_presence (*has)(struct driver *d, struct driver_device dev);

	/* The configuration's devices must not change now. */
	bool (*busy)(struct driver *d);
	/* ABSENT devices of the configuration have changed.  `net_fd` as for standby(); it is not
	 * used while a guest runs. */
	void (*changed)(struct driver *d, const int *net_fd);

	/* While a guest runs, also in a pause.  `net_fd`: the gate's guest_fd() of a NIC.
	 * 0, and `done` follows; or -errno with a line. */
	int (*plug)(struct driver *d, struct driver_device dev, int net_fd, driver_plugged_fn *done,
		    void *ctx, char *err, size_t err_bytes);
	int (*unplug)(struct driver *d, struct driver_device dev, driver_plugged_fn *done,
		      void *ctx, char *err, size_t err_bytes);
};

#endif
