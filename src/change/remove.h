/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remove.h - what export shares with remove. */
#ifndef REMUS_REMOVE_H
#define REMUS_REMOVE_H

#include "cluster_tool.h"
#include "export_choice.h"
#include "node/node_group.h"

/* 0 if no node has the guest or a replica, and Pacemaker will not start it; else -EBUSY with a
 * line. */
int ctl_check_stopped(struct node_group *g, struct cluster *c, char *err, size_t err_bytes);

struct last_holder;

/* last_holder_find() for a VM that ctl_check_stopped() has passed. */
[[nodiscard]] int ctl_find_last(struct node_group *g, struct cluster *c, struct last_holder *last,
				char *err, size_t err_bytes);

/* Stops that node's idle remusd, applies its journal, and gets the summary of its disks. */
[[nodiscard]] enum ctl_exit ctl_ask_disks(struct node_group *g, struct node_member *m,
					  struct export_node *n, char *err, size_t err_bytes);

#endif
