/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proxmox.h - a machine of Proxmox VE: what `qm config ID` prints, which is its file
 * /etc/pve/qemu-server/ID.conf but for snapshots.  Pure.
 *
 * Keys are explained in qm.conf(5) of Proxmox; places and defaults are those that its
 * qemu-server gives to QEMU (PCI.pm, DriveDevice.pm, CPUConfig.pm, and src/test/cfg2cmd).
 */
#ifndef REMUS_IMPORT_PROXMOX_H
#define REMUS_IMPORT_PROXMOX_H

#include <stdbool.h>
#include <stddef.h>

#include "machine.h"

/* Blanks a forum's [CODE] and [/CODE] out, which look like the heads of snapshots. */
void proxmox_remove_tags(char *text);

/* Does `text` look like one? */
bool proxmox_is(const char *text);

/* `text` is cut up.  0: `m` has the machine, or why it is refused.  -EINVAL, with a line in
 * `err`: it is none. */
int import_proxmox(struct import_machine *m, char *text, char *err, size_t err_bytes);

#endif
