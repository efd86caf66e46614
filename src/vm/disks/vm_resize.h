/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_resize.h - the command resize, on the primary:
 *
 *	measure the disk ─▶ both stores enlarge it ─▶ the guest is told ─▶ a checkpoint has that
 *
 * Nothing is remembered: the same command again does what is left.
 */
#ifndef REMUS_VM_RESIZE_H
#define REMUS_VM_RESIZE_H

#include "ipc.h"

struct vm;

/* args: "bytes"; "more": they are added to the size; "disk": a path, if there are several. */
void vm_resize(struct vm *vm, struct ipc_request *req, const json_t *args);
void vm_resize_free(struct vm *vm); /* after primary_free() */

#endif
