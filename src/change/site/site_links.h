/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_links.h - which of the hosts' networks become corosync's links.  Pure. */
#ifndef REMUS_SITE_LINKS_H
#define REMUS_SITE_LINKS_H

#include <jansson.h>

#include "corosync_nodes.h"

/* A host is what `ip -json -details address` prints there.  The texts belong to it. */

/* The host's address in the network of `other`, which may be its own; NULL: it has none. */
const char *site_address_near(const json_t *host, const char *other);
/* The first host's address in each network where every host has one of its own.  Bridges, which lead to the
 * clients, come first.  IPv6 counts only without any such IPv4 network.  The result is their number. */
unsigned int site_links_choose(json_t *const *host, unsigned int hosts,
			       const char *link[COROSYNC_LINKS]);

#endif
