/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nbd_export.h - a connection to an export of the store, after the NBD handshake. */
#ifndef REMUS_NBD_EXPORT_H
#define REMUS_NBD_EXPORT_H

#include <stdint.h>

struct nbd_export {
	int fd; /* it blocks */
	uint64_t bytes, flags;
};

/* Waits up to `timeout_s` for each of the store's two replies.  0 or -errno. */
int nbd_export_open(const char *socket, const char *name, int timeout_s, struct nbd_export *out);

#endif
