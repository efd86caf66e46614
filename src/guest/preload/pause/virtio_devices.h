/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virtio_devices.h - the guest's virtio devices, while its vCPUs are paused. */
#ifndef REMUS_VIRTIO_DEVICES_H
#define REMUS_VIRTIO_DEVICES_H

#include "sink.h"

struct virtio;

#define VIRTIO_HEAD_BYTES 2048 /* of a section; virtio_update() changes no others */

/* After each change of the hardware; it voids earlier pointers.  False: they cannot be known. */
bool virtio_devices_find(void);
/* One has ioeventfds or packed rings, whose work in progress only QEMU's `stop` completes. */
bool virtio_devices_need_stop(void);
/* Every buffer that a device has taken from a queue is back in it. */
bool virtio_devices_rest(void);

/* `device`: of a section, whose bytes are `saved`.  NULL: it is none whose signature is known. */
struct virtio *virtio_with_signature(const void *device, const struct bytes *saved);
/* Brings `saved`, the section as it was after the last call, up to date.  False: QEMU has to save it. */
bool virtio_update(struct virtio *v, struct bytes *saved);

#endif
