/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unix_connect.h - Unix sockets: connecting by a path, and passing descriptors. */
#ifndef REMUS_UNIX_CONNECT_H
#define REMUS_UNIX_CONNECT_H

#include <stdbool.h>
#include <sys/types.h>

/* A descriptor that does not block, of type SOCK_STREAM or another one; or -errno:
 * -EAGAIN when others wait too and nobody accepts. */
int unix_connect(const char *path, int type);

/* As send() with MSG_NOSIGNAL, and `fds` descriptors go along.  The bytes sent, or -errno. */
ssize_t unix_send(int socket, const void *data, size_t bytes, int flags, const int *fd, size_t fds);
/* As recv(), but not ended by a signal: the bytes, or -errno.  fd[] gets the descriptors that came
 * along, close-on-exec, and -1 in its other places.  *lost, unless NULL: more were sent, and there
 * was no room for them here or in the process. */
ssize_t unix_receive(int socket, void *data, size_t bytes, int flags, int *fd, size_t fds,
		     bool *lost);

#endif
