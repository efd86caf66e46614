/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ovs_links.h - a bridge of Open vSwitch and its ports, in the terms of links.h. */
#ifndef REMUS_OVS_LINKS_H
#define REMUS_OVS_LINKS_H

#include "links.h"

struct ovs_db;

/* A snapshot of the database; blocks as ovs.h says.  0, or -errno and *out is NULL. */
int ovs_db_read(struct ovs_db **out);
/* NULL is allowed. */
void ovs_db_free(struct ovs_db *db);

/* Completes the kernel's links by `bridge` and its ports.  For a fake bridge, which is one VLAN of
 * another, the ports are those of that other, and the bridge's pvid is the VLAN.
 * 1; 0: there is no such bridge; -ESRCH: ovs-vswitchd does not serve it; -ENOMEM. */
int ovs_db_links(const struct ovs_db *db, const char *bridge, struct links *l);

#endif
