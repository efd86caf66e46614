/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_socket.h - the socket at which a VM's view waits for its stand-in. */
#ifndef REMUS_VIEW_SOCKET_H
#define REMUS_VIEW_SOCKET_H

#include "view_marker.h"

/* Each returns a descriptor that does not block, or -errno. */
int view_socket_listen(const char *name);
int view_socket_connect(const char *name);
void view_socket_remove(const char *name);

#endif
