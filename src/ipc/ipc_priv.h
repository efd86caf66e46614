/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_priv.h - what the daemon's side of ipc.h has in common, whichever door a
 * client came through:
 *
 *   ipc_qb.c      libqb's IPC; it makes a file in /dev/shm for each client
 *   ipc_socket.c  a socket that needs no file system at all, so that a full
 *                 /dev/shm or /run shuts nobody out
 *
 * Messages are the same bytes on both: libqb's header, then the JSON text.
 */
#ifndef REMUS_IPC_PRIV_H
#define REMUS_IPC_PRIV_H

#include <stdbool.h>
#include <sys/uio.h>

#include "ipc.h"

/* What a door does for a connection of its own. */
struct ipc_door {
	/* Header and text, to a client that is still there.  Must not block,
	 * and must not end the connection. */
	void (*send)(void *conn, const struct iovec iov[2]);
	/* Once for each ipc_got(): the request has ended, or the connection
	 * has, and nobody keeps `conn` for it any more. */
	void (*release)(void *conn);
};

/* May this user connect?  A refusal is logged. */
bool ipc_may_connect(const struct ipc_server *s, uid_t uid, gid_t gid);
gid_t ipc_group(const struct ipc_server *s);
/* A message came; its header claims nothing that counts: `bytes` is what there
 * is.  -ENOMEM: it was not taken, and `conn` is not released. */
int ipc_got(struct ipc_server *s, const struct ipc_door *door, void *conn,
	    const void *data, size_t bytes);
/* The client is gone: its requests go on, and their replies go nowhere. */
void ipc_gone(struct ipc_server *s, const void *conn);

/* ---- the doors: 0 or -errno; -EADDRINUSE ---- */

struct ipc_qb;
int ipc_qb_open(struct ipc_qb **out, struct ipc_server *s, qb_loop_t *loop,
		const char *vm);
void ipc_qb_close(struct ipc_qb *q); /* NULL: nothing */

struct ipc_socket;
int ipc_socket_open(struct ipc_socket **out, struct ipc_server *s,
		    qb_loop_t *loop, const char *vm);
void ipc_socket_close(struct ipc_socket *k); /* NULL: nothing */

#endif
