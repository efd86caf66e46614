/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_fate.h - remusd follows the guest's fate (guest_fate.h), and a thread keeps the note up to date. */
#ifndef REMUS_VM_FATE_H
#define REMUS_VM_FATE_H

#include "guest_fate.h"

struct vm;
struct vm_fate;

struct vm_fate *vm_fate_new(const struct vm *vm); /* nullptr: out of memory */
void vm_fate_free(struct vm_fate *f);		  /* nullptr is allowed */

/* `why` is for FATE_SEES_FAILURE. */
void vm_fate_sees(struct vm_fate *f, enum fate_event e, const char *why);
/* Before FATE_SEES_GUEST.  If the guest has just booted cold after a loss, the cause; else nullptr. */
const char *vm_fate_cold_boot(const struct vm_fate *f);

#endif
