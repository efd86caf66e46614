/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_protect.h - `remusctl protect`, with --off and --on.
 *
 * "Off" belongs to the running guest: it survives `keep`, by the file run_dir/NAME.protection-off,
 * and ends with the guest.  primary_off.c has the steps by which the backup is left.
 */
#ifndef REMUS_VM_PROTECT_H
#define REMUS_VM_PROTECT_H

#include <stdbool.h>

#include "ipc.h"

struct vm;

/* These two need the phase PRIMARY, and answer at once; the status shows the progress. */
void vm_protect(struct vm *vm, struct ipc_request *req, bool switch_on);
void vm_protect_off(struct vm *vm, struct ipc_request *req);

/* A guest has begun to run here.  `kept`: the previous remusd ran it. */
void vm_protect_guest_runs(struct vm *vm, bool kept);

/* Of primary_events. */
void vm_protect_backup_empty(void *ctx, bool knows);

#endif
