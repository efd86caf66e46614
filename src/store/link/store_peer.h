/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_peer.h - the primary's store has the backup's change or read a disk, beside the epochs.
 *
 * One request is under way at a time.  The backup serves it in a thread of its own, so that no
 * epoch waits for it.  A request that fails does not end the link.
 */
#ifndef REMUS_STORE_PEER_H
#define REMUS_STORE_PEER_H

#include "peer_msg.h"
#include "store_link.h"

int store_peer_start(struct store *s);	/* 0 or -errno */
void store_peer_close(struct store *s); /* also without store_peer_start() */

/* From a link's thread: a frame for which peer_msg_is().  0 or -EBADMSG. */
int store_peer_hear(struct link *l, const struct store_frame *f);

/* Is the link of this number still the store's? */
bool store_peer_alive(struct store *s, uint64_t link);

/* ---- the primary; a change holds `changing` ---- */

/* The number of the link to a backup that takes requests.  0, or -errno with a line; -ENOTCONN:
 * there is no backup, or it is being synchronised. */
int store_peer_link(struct store *s, uint64_t *link, char *err, size_t err_bytes);
/* Waits for the reply.  0, or -errno with a line. */
int store_peer_ask(struct store *s, uint64_t link, struct peer_msg *m, char *err, size_t err_bytes);
/* At most PEER_MSG_DATA_MAX bytes, with all writes that the backup has got.  0 or -errno. */
[[nodiscard]] int store_peer_read(struct store *s, uint64_t link, unsigned int disk, uint64_t at,
				  void *buf, size_t bytes);

#endif
