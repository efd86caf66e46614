/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ipc_name.h - what both sides of ipc.h must agree on. */
#ifndef REMUS_IPC_NAME_H
#define REMUS_IPC_NAME_H

#include <qb/qbipc_common.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "ipc.h"

#define IPC_NAME_BYTES 128
#define IPC_BUFFER_BYTES \
	(IPC_REPLY_MAX + sizeof(struct qb_ipc_response_header))

static inline void ipc_service_name(char name[IPC_NAME_BYTES], const char *vm)
{
	snprintf(name, IPC_NAME_BYTES, "remus-%.100s", vm);
}

/* The socket's name is an abstract one (unix(7)).  The server speaks first: a
 * header whose `error` is 0, or -errno for a client that may not stay.  Returns
 * the length of the address. */
static inline socklen_t ipc_socket_address(struct sockaddr_un *a,
					   const char *vm)
{
	memset(a, 0, sizeof(*a));
	a->sun_family = AF_UNIX;
	snprintf(a->sun_path + 1, sizeof(a->sun_path) - 1, "remus-ha/%.90s",
		 vm);
	return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 +
			   strlen(a->sun_path + 1));
}

#endif
