/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_nics.h - a guest's network cards as words for QEMU.  Pure.
 *
 * Each card has a way to the gate of its own: a datagram socket that QEMU inherits, or a
 * TAP interface of the host whose frames the kernel holds (gate plug).  A trial has the same
 * cards, and they reach nobody.
 */
#ifndef REMUS_QEMU_NICS_H
#define REMUS_QEMU_NICS_H

#include <stdbool.h>
#include <stddef.h>

#include "qemu_cmdline.h"
#include "qemu_words.h"

/* The numbers at which QEMU inherits the NICs' sockets.  `given` begins as zeroes, and each NIC that
 * QEMU gets is added in its order. */
struct qemu_nic_fds {
	unsigned int cards, queues;
};
void qemu_nic_pass(struct qemu_nic_fds *given, const struct vm_nic *n, int socket, int fd[QEMU_FD_END]);

/* The number in QEMU's names of a card, "nicN" and "netN", as qemu_disk_id() is for a disk. */
unsigned int qemu_nic_id(const struct vm_config *c, unsigned int card);

/* Has this guest any card?  Without descriptors there are none with gate relay. */
bool qemu_nics_there(const struct qemu_start *s);

void qemu_nic_words(struct qemu_words *w, const struct qemu_start *s, unsigned int card);
void qemu_nics_words(struct qemu_words *w, const struct qemu_start *s);

/* What both nodes must have in common of card `card`, as text.  "": nothing more than its
 * being there, as with the one virtio card, at the place that QEMU gives it, that every
 * guest had once. */
void qemu_nic_in_common(const struct vm_config *c, unsigned int card, char *out, size_t bytes);

#endif
