/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ovs.h - bridges of Open vSwitch, by its ovs-vsctl(8).
 *
 * It remembers its ports in a database, also when their interface is gone.  So a port
 * that a killed remusd left there is replaced by the next one.
 *
 * Each call waits for ovs-vsctl, OVS_S seconds at most.
 */
#ifndef REMUS_OVS_H
#define REMUS_OVS_H

#include <stddef.h>
#include <stdio.h>

#define OVS_S 10

/* Is there such a bridge?  1 or 0; -errno: nobody can tell, since there is no ovs-vsctl
 * (-ENOENT), or Open vSwitch does not answer. */
int ovs_has_bridge(const char *bridge);

/* Runs ovs-vsctl with these arguments, which end with NULL.  0 and its output in *out, which the
 * caller closes; or -errno as above. */
int ovs_query(const char *const *words, FILE **out);

/* Make the interface `port` a port of `bridge`; `vlan`: it belongs to that VLAN, untagged;
 * 0: to none.  0, or -errno with a line in `err`. */
int ovs_add_port(const char *bridge, const char *port, unsigned int vlan, char *err,
		 size_t err_bytes);
/* Nothing when it is none. */
void ovs_del_port(const char *bridge, const char *port);

#endif
