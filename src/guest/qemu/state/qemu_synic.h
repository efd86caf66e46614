/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_synic.h - the pages of Hyper-V's synthetic interrupt controller go with each device state.
 *
 * QEMU has a message page and an event page for each vCPU, as RAM blocks of their own
 * (synic_realize() in hw/hyperv/hyperv.c, 7.2 and 10.0).  No tracker sees them.  KVM writes to them
 * only in a vCPU's thread, so they are read whole in each pause.
 */
#ifndef REMUS_QEMU_SYNIC_H
#define REMUS_QEMU_SYNIC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "rpc.h"

struct qemu_synic;

/* Asks the library in QEMU where the pages of so many vCPUs are.  `rpc` outlives the result.  0 or
 * -errno. */
int qemu_synic_find(struct qemu_synic **out, struct rpc *rpc, pid_t qemu, unsigned int cpus);

/* The same for a caller that asks by itself, and adds the pages in their order.  The last one reads them. */
int qemu_synic_new(struct qemu_synic **out, pid_t qemu, unsigned int cpus);
void qemu_synic_add_page(struct qemu_synic *s, uint64_t address);

/* The others take NULL for a guest without SynIC. */
unsigned int qemu_synic_cpus(const struct qemu_synic *s); /* 0 after a failure */
void qemu_synic_free(struct qemu_synic *s);
/* 0: the pages can be read; -EINPROGRESS; or another -errno. */
int qemu_synic_status(const struct qemu_synic *s);

/* In a pause, before the guest may run again.  A failure lasts: the status has it. */
void qemu_synic_read(struct qemu_synic *s);
/* Puts what was read into a device state, which has qemu_synic_room() after its `bytes`.  Returns
 * the new length. */
size_t qemu_synic_room(const struct qemu_synic *s);
size_t qemu_synic_put(const struct qemu_synic *s, uint8_t *state, size_t bytes);

#endif
