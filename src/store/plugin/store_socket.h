/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_socket.h - the store's sockets for remusd, with a thread for each connection. */
#ifndef REMUS_STORE_SOCKET_H
#define REMUS_STORE_SOCKET_H

#include "store.h"

/* The socket, mode 0600, in the place of one that nobody listens at.  type: SOCK_STREAM or
 * SOCK_SEQPACKET.  Or -errno: -EADDRINUSE, -EEXIST where something else than a socket is. */
int store_listen(const char *path, int type);

/* Serves one connection and closes it. */
typedef void store_serve_fn(struct store *s, int fd);
/* A thread that accepts until the process ends. */
int store_serve(struct store *s, int fd, store_serve_fn *fn);

#endif
