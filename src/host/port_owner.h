/* SPDX-License-Identifier: GPL-2.0-or-later */
/* port_owner.h - which process listens at an address, as /proc tells. */
#ifndef REMUS_PORT_OWNER_H
#define REMUS_PORT_OWNER_H

#include <stddef.h>
#include <sys/socket.h>
#include <sys/types.h>

/* Does somebody listen at this address and port, or at the port of all of this
 * host's addresses?  0: nobody, or /proc does not say.  1: yes; *pid and `name`
 * are the process, or 0 and "" when it is hidden from the caller. */
int port_owner(const struct sockaddr_storage *addr, pid_t *pid, char *name,
	       size_t name_bytes);

#endif
