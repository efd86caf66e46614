/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_virtio.h - what all virtio devices of a guest get on QEMU's command line.  Pure. */
#ifndef REMUS_QEMU_VIRTIO_H
#define REMUS_QEMU_VIRTIO_H

#include "qemu_cmdline.h"
#include "qemu_words.h"

/* Turns ioeventfds off.  Call it before the arguments of qemu_arg are written: QEMU
 * applies each -global in order and a device's own properties last, so the user's choice wins. */
void qemu_virtio_words(struct qemu_words *w, uint32_t version);

#endif
