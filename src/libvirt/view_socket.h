/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_socket.h - the socket at which a VM's view waits for its stand-in. */
#ifndef REMUS_VIEW_SOCKET_H
#define REMUS_VIEW_SOCKET_H

#include <sys/types.h>

#include "view_marker.h"

/* Each returns a descriptor that does not block, or -errno. */
int view_socket_listen(const char *name);
int view_socket_connect(const char *name);
void view_socket_remove(const char *name);

/* One byte with a copy of `fd`.  0 or -errno. */
int view_socket_pass(int socket, int fd);
/* As recv(), but returns -errno.  A descriptor that comes along replaces *fd, which is closed
 * unless it is -1. */
ssize_t view_socket_receive(int socket, void *buf, size_t bytes, int *fd);

#endif
