/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_devices.h - the store's disks as block devices of this host, where the guest wants
 * them so: with driver xen. */
#ifndef REMUS_DISK_DEVICES_H
#define REMUS_DISK_DEVICES_H

#include <limits.h>
#include <stddef.h>

#include "vm_config.h"

/* run_dir/NAME.diskN, a link to the device. */
void disk_device_path(const struct vm_config *cfg, int number, char path[PATH_MAX]);

/* The store is ready, perhaps in the place of a former one.  0, or -errno with a line. */
int disk_devices_attach(const struct vm_config *cfg, char *err, size_t err_bytes);
void disk_devices_detach(const struct vm_config *cfg);

#endif
