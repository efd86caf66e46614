/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_remove.h - what `remusctl remove` does on one node. */
#ifndef REMUS_NODE_REMOVE_H
#define REMUS_NODE_REMOVE_H

#include "node/node_copies.h"
#include "node/node_files.h"
#include "node/node_session.h"
#include "ticket.h"

/* The steps, each of which all nodes finish before the next:
 *
 *	"stop"	  stops a remusd that has neither the guest nor a replica; replies with
 *		  "generation", "ticket", "holder", and "unwritten": the journal is ahead of the disks
 *	"disks"	  for export: the same, but applies the journal; "disks" is their summary
 *		  (lineage.h), unless the VM has none or they are shared
 *	"state"	  removes all but the configuration and the key; "left" lists the images.  A
 *		  `next_vm_id` above 0 is left for the next VM of that name (ticket.h)
 *	"config"  removes those; "left" lists a key that stays
 */
MESSAGE(remove_request, (WORD, step, NEEDED, "stop disks state config"),
	(COUNT, next_vm_id, OPTIONAL, INT64_MAX / GENERATIONS_PER_VM));
MESSAGE(remove_reply, (LINE_MAP, left, NEEDED), (COUNT, generation, OPTIONAL, INT64_MAX),
	(COUNT, ticket, OPTIONAL, TICKET_ALONE), (LINE, holder, OPTIONAL),
	(BOOL, unwritten, OPTIONAL), (TEXT, disks, OPTIONAL));
NODE_DECLARE(remove, remove_request, remove_reply);

#endif
