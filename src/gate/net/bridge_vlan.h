/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bridge_vlan.h - VLANs of a Linux bridge (ip-link(8): vlan_filtering; bridge(8): vlan).
 */
#ifndef REMUS_BRIDGE_VLAN_H
#define REMUS_BRIDGE_VLAN_H

#include <stddef.h>

/* Does this bridge tell VLANs apart?  1 or 0; -errno: the kernel does not say, or
 * (-EOPNOTSUPP) this build cannot ask it. */
int bridge_vlan_filtering(const char *bridge);

/* The port belongs to `vlan` and to no other: frames of that VLAN leave by it without a
 * tag, and what comes in by it without one is of that VLAN.  0, or -errno with a line in
 * `err` that names port and bridge. */
int bridge_vlan_join(const char *port, const char *bridge, unsigned int vlan, char *err,
		     size_t err_bytes);

#endif
