/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lookout.h - the alerts that need more than one remusd knows; alert.h decides.
 *
 *	remus-node, every ten seconds:   does each VM serve?  ─no─▶  should it?  ─yes─▶  has a node told?
 *	remusd, before an alert:         is that planned work, or only a cable?
 *
 * The first source that suffices is the last one asked: this node's remusd, the other hosts, Pacemaker.
 * No step needs quorum.  Nodes that cannot reach each other each tell for themselves.
 */
#ifndef REMUS_LOOKOUT_H
#define REMUS_LOOKOUT_H

#include "alert.h"
#include "node/node_session.h"

constexpr unsigned int LOOKOUT_EVERY_MS = 10'000;

/* One look at all VMs of this node, in a process of its own.  It logs. */
void lookout_look(const char *config_dir);

struct lookout_inquiry {
	enum alert into; /* ALERT_LOST or ALERT_SILENT */
	const char *peer;
	uint64_t lasted_s;
};

/* True: remusd's alert for ctl->vm would be a false alarm. */
[[nodiscard]] bool lookout_excuses(const struct ctl *ctl, const struct lookout_inquiry *q);

/* `counts`: this node finds the VM down; `told`: it has sent that.  `has_cluster` is an answer to
 * `asks_cluster`: Pacemaker answers there, and the node has recipients. */
MESSAGE(outage_request, (BOOL, asks_cluster, NEEDED));
MESSAGE(outage_reply, (BOOL, counts, NEEDED), (BOOL, told, NEEDED), (BOOL, has_cluster, NEEDED));
NODE_DECLARE(outage, outage_request, outage_reply);

#endif
