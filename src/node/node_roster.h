/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_roster.h - which nodes take part in a group, and the connections to them. */
#ifndef REMUS_NODE_ROSTER_H
#define REMUS_NODE_ROSTER_H

#include "node_group.h"

/* Fills in the members of a new group, in the order of their names. */
enum ctl_exit node_roster_connect(struct node_group *g, enum node_group_mode mode,
				  const struct vm_config *wanted, char *err, size_t err_bytes);

#endif
