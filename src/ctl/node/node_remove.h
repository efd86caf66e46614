/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_remove.h - what `remusctl remove` does on one node. */
#ifndef REMUS_NODE_REMOVE_H
#define REMUS_NODE_REMOVE_H

#include "node_files.h"

/* Does a remusd of the VM exist here, even one that does not answer? */
bool node_has_remusd(const char *vm);
/* Does a guest or a replica wait for the next remusd?  `c` may be NULL. */
bool node_has_preserved(const struct vm_config *c);

/* The steps, each of which all nodes finish before the next:
 *
 *	"stop"	  stops a remusd that has neither the guest nor a replica; replies with
 *		  "generation", "ticket", "holder", and "unwritten": the journal is ahead of the disks
 *	"disks"	  for export: the same, but applies the journal; "disks" is their summary
 *		  (lineage.h), unless the VM has none or they are shared
 *	"state"	  removes all but the configuration and the key; "left" lists the images.  A
 *		  `next_vm_id` above 0 is left for the next VM of that name (ticket.h)
 *	"config"  removes those; "left" lists a key that stays
 *
 * `cfg` is NAME.conf and NAME.conf.next, or NULL for either.  0, or -errno with a line. */
int node_remove(const struct node_files *f, const struct vm_config *const cfg[2], const char *step,
		uint64_t next_vm_id, json_t *reply, char *err, size_t err_bytes);

/* Why the VM cannot be removed from a node with this status (which may be NULL); NULL: it can. */
const char *node_remove_obstacle(const json_t *status, bool preserved);

#endif
