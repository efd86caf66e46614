/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hand_back.h - export --to libvirt: the VM becomes a domain of this node, and is removed. */
#ifndef REMUS_HAND_BACK_H
#define REMUS_HAND_BACK_H

#include "command/command.h"
#include "export.h"
#include "import_commands.h"

/* The checks and the TPM of a plain export, for a VM that is stopped (export_stopped.c). */
enum ctl_exit export_prepare(const struct ctl *ctl, const struct vm_config *c,
			     const struct exported *e, char *err, size_t err_bytes);
void export_tell_notes(const struct ctl *ctl, const struct vm_config *c, char *notes,
		       bool is_original);

#endif
