/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_resize.h - a disk grows while the store serves it.
 *
 *	the backup's disk ─▶ the primary's ─▶ remusd tells the guest
 *
 * A backup's disk may always be the larger one, so whichever node fails in between, the other has
 * all that the guest can reach.  The next resync enlarges a file that was left behind.
 *
 * The new part of a replicated disk is zeroed on both nodes: two volumes that were extended have
 * different leftovers there.
 */
#ifndef REMUS_STORE_RESIZE_H
#define REMUS_STORE_RESIZE_H

#include "peer_msg.h"
#include "store.h"

/* On the node that runs the guest: the disk gets this size, which a device must have already.  An
 * NBD connection that is opened afterwards sees it.  It may be repeated.  0, or -errno with a line. */
int store_resize(struct store *s, unsigned int disk, uint64_t bytes, char *err, size_t err_bytes);

/* The store serves so many bytes from now on, of a volume with this capacity.  `disks` is held, and
 * `epochs` for writing, and neither a snapshot nor a copy is under way.  0 or -errno. */
[[nodiscard]] int store_resize_take(struct store *s, unsigned int disk, uint64_t capacity,
				    uint64_t bytes);

/* PEER_GROW, which came on this link.  `changing` is held. */
int store_resize_serve(struct store *s, uint64_t link, const struct peer_msg *m, char *err,
		       size_t err_bytes);

#endif
