/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nbd_device.h - an export of the store as a block device of this host, by the kernel's
 * own client (nbd.ko): for a domain of Xen, whose back end wants a device.
 *
 * When the store ends, what is asked of the device waits until the next one is there.
 */
#ifndef REMUS_NBD_DEVICE_H
#define REMUS_NBD_DEVICE_H

#include <stddef.h>

/* `link` becomes a symbolic link to the device.  One that it points to already, and that
 * has lost its store, gets this one.  Blocks for as long as a store that listens takes to
 * answer.  0, or -errno with a line. */
int nbd_device_attach(const char *socket, const char *export, const char *link, char *err,
		      size_t err_bytes);
/* The device and the link go; whoever uses it gets errors.  0, or -errno, and both stay. */
[[nodiscard]] int nbd_device_detach(const char *link);

#endif
