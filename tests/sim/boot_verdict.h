/* SPDX-License-Identifier: GPL-2.0-or-later */
/* boot_verdict.h - the resource agent's verdicts of src/cluster/decide/boot.c, for a simulation that has
 * no agent.  No node reports a copy, and Pacemaker has made sure that none runs the guest. */
#ifndef REMUS_BOOT_VERDICT_H
#define REMUS_BOOT_VERDICT_H

#include "boot_choice.h"
#include "cluster_types.h"

enum boot_question { COULD_BOOT, MAY_BOOT, MAY_ACTIVATE, MAY_OFFER };

struct boot_situation {
	node_set self, peer, nodes, instances;
	struct claim own, cluster, probed[NODES_MAX];
	enum boot_choice disks;
	bool boots_always, disks_are_new;
};

/* After MAY_BOOT, *generation is the newest that is known; it may be NULL. */
bool boot_verdict(enum boot_question q, const struct boot_situation *s, uint64_t *generation);

#endif
