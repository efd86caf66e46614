/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_dry_run.h - would QEMU start with this configuration?
 *
 * QEMU builds the VM with the arguments of a cold boot, and exits before it runs an instruction.
 * Disks, NICs, console and display lead nowhere, and the memory is never touched.  The same VM
 * may therefore be running on this host meanwhile.
 */
#ifndef REMUS_QEMU_DRY_RUN_H
#define REMUS_QEMU_DRY_RUN_H

#include <jansson.h>
#include <stddef.h>

#include "vm_config.h"

/* After vm_config_self().  Blocks, usually for a fraction of a second and at most for a minute.
 * 0: it starts.  With a line in `err`, -EINVAL: it does not; another -errno: that is not known. */
int qemu_dry_run(const struct vm_config *c, char *err, size_t err_bytes);
/* The same, and returns the "feature-words" of its vCPU (qemu_cpu.h); NULL with a line.  Under KVM,
 * nested virtualisation is among them only if the guest `nests`. */
json_t *qemu_dry_run_features(const struct vm_config *c, bool nests, char *err, size_t err_bytes);

bool qemu_uses_kvm(const struct vm_config *c);

#endif
