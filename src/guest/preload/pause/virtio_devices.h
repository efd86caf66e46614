/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virtio_devices.h - the guest's virtio devices, while its vCPUs are paused. */
#ifndef REMUS_VIRTIO_DEVICES_H
#define REMUS_VIRTIO_DEVICES_H

#include "sink.h"

struct virtio;

/* virtio_update() changes only the first so many bytes of a section.  `v` may be NULL. */
size_t virtio_head_bytes(const struct virtio *v);

/* After each change of the hardware; it voids earlier pointers.  False: they cannot be known. */
bool virtio_devices_find(void);
/* One has ioeventfds or packed rings, whose work in progress only QEMU's `stop` completes. */
bool virtio_devices_need_stop(void);
/* Names a device that has not returned a buffer to its queue, until the next call.  NULL: all rest. */
const char *virtio_devices_busy(void);

/* `device`: of a section, whose bytes are `saved`.  NULL: it is none whose signature is known. */
struct virtio *virtio_with_signature(const void *device, const struct bytes *saved);
/* Brings `saved`, the section as it was after the last call, up to date.  False: QEMU has to save it. */
bool virtio_update(struct virtio *v, struct bytes *saved);
/* Its section holds every pixel, and virtio_update() changes nothing in it.  `v` may be NULL. */
bool virtio_is_display(const struct virtio *v);

#endif
