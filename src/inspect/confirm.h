/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * confirm.h - checks the word "protected" of cluster_view.h with the VM's remusd.
 *
 * A lost node keeps its attributes until corosync has noticed the loss, which can take half a minute.
 */
#ifndef REMUS_CONFIRM_H
#define REMUS_CONFIRM_H

#include "node/node_group.h"

/* Begin with zeroes, and use one for all VMs of a listing: a node is waited for only once. */
struct confirmation {
	char silent[NODE_GROUP_MAX * (VM_NAME_MAX + 1)]; /* as ctl.without */
};

/* Corrects `vm`, an object of cluster_view(), if it says "protected" and no longer is.  Its state
 * becomes the primary's, or "unknown" if the nodes fail to confirm the word.  It stays if none of
 * them can be asked.  In both cases the member "unconfirmed" has the cause. */
void confirm_protected(struct confirmation *c, const struct ctl *ctl, json_t *vm);

#endif
