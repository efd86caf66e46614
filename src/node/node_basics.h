/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_basics.h - the operations of node_group.h, and the way to a node's remusd. */
#ifndef REMUS_NODE_BASICS_H
#define REMUS_NODE_BASICS_H

#include "node_session.h"
#include "command/remusd_replies.h"

NODE_DECLARE(lock, nothing, nothing);

/* `id` and `state` are those of the recorded change, or "".  `libvirt`: this caller may ask for that.
 * Version 0.5.0 uses an operation only if its flag here is true, and no older node sets all of them. */
MESSAGE(read_reply, (PACKED, conf, NULLABLE), (PACKED, next, NULLABLE), (TEXT, id, NEEDED),
	(TEXT, state, NEEDED), (BOOL, preserved, NEEDED), (BOOL, libvirt, OPTIONAL),
	(BOOL, attaches, OPTIONAL), (BOOL, lacks_files, OPTIONAL), (BOOL, guard, OPTIONAL),
	(BOOL, domains, OPTIONAL), (BOOL, host, OPTIONAL), (BOOL, serves_disks, OPTIONAL),
	(BOOL, creates_disks, OPTIONAL));
NODE_DECLARE(read, nothing, read_reply);

MESSAGE(commit_request, (TEXT, id, NEEDED));
NODE_DECLARE(commit, commit_request, nothing);
NODE_DECLARE(forget, nothing, nothing);

/* Refuses if the node cannot follow a change of the witnesses.  With `start`, its own witness runs. */
MESSAGE(witness_request, (BOOL, start, NEEDED));
NODE_DECLARE(witness, witness_request, nothing);

/* `absent`: no remusd runs; one that is silent without this counts as hung. */
MESSAGE(forward_request, (OBJECT, request, NEEDED));
MESSAGE(forward_reply, (OBJECT, reply, OPTIONAL), (BOOL, absent, OPTIONAL));
NODE_DECLARE(remusd, forward_request, forward_reply);

/* Cleans remusd's reply to `request`, and checks it by remusd_replies.h.  0, or -EBADMSG with a line. */
[[nodiscard]] int node_check_forwarded(const json_t *request, json_t *reply, char *err,
				       size_t err_bytes);

#endif
