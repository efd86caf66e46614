/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_hotplug.h - which devices of a configuration may come and go while the guest runs.
 * Pure.
 *
 * A device is removable if the configuration has spare_ports, the device has an `at` on a bus that
 * can hot-plug, and no other device would get another PCI address without it.  Adding or removing
 * one changes nothing about the others, at a takeover or at the next boot.
 */
#ifndef REMUS_VM_CONFIG_HOTPLUG_H
#define REMUS_VM_CONFIG_HOTPLUG_H

#include "vm_config.h"

/* The first spare port's number in `at`. */
#define VM_SPARE_BUS 0xf0u

bool vm_nic_removable(const struct vm_config *c, const struct vm_nic *n);
bool vm_disk_removable(const struct vm_config *c, const struct vm_disk *d);
/* A CD drive, loaded or empty. */
bool vm_disk_is_cd(const struct vm_disk *d);

/* An address for one more removable device.  0, or -ENOSPC with a line that says what to do. */
int vm_config_free_place(const struct vm_config *c, struct vm_place *out, char *err,
			 size_t err_bytes);

/* ---- two configurations of one VM ---- */

/* As devices; the gateway is only what remusd probes. */
bool vm_nic_same(const struct vm_nic *a, const struct vm_nic *b);
/* The index of the device in `c` that equals this one of another configuration; -1: none. */
int vm_config_find_nic(const struct vm_config *c, const struct vm_nic *n);
int vm_config_find_disk(const struct vm_config *c, const struct vm_disk *d);
bool vm_config_same_nics(const struct vm_config *a, const struct vm_config *b);
bool vm_config_same_disks(const struct vm_config *a, const struct vm_config *b);
/* They differ at most in removable devices and in CDs. */
bool vm_config_same_fixed(const struct vm_config *a, const struct vm_config *b);

#endif
