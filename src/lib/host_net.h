/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_net.h - what this host has of a network, asked of the kernel. */
#ifndef REMUS_HOST_NET_H
#define REMUS_HOST_NET_H

#include <stdbool.h>
#include <sys/socket.h>

/* Whether both are the same IPv4 or IPv6 address, whatever their ports.  `a` may be NULL. */
bool same_host(const struct sockaddr *a, const struct sockaddr_storage *b);

/* Is it an address of one of this host's interfaces?  Its port does not count.
 * False as well when the kernel does not say. */
bool host_has_address(const struct sockaddr_storage *addr);

/* 1: an interface that is up and has a carrier has this address; 0: none; or -errno. */
int host_has_carrier(const struct sockaddr_storage *addr);

/* Is the interface `name` a bridge of the kernel?  True as well when the kernel
 * does not say. */
bool host_has_bridge(const char *name);

#endif
