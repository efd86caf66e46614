/* SPDX-License-Identifier: GPL-2.0-or-later */
/* plan_graph.h - what Pacemaker's scheduler plans for a node.  Pure. */
#ifndef REMUS_PLAN_GRAPH_H
#define REMUS_PLAN_GRAPH_H

#include "agent/text_pool.h"

/* Lists with blanks between the names. */
struct plan {
	const char *lost;     /* nodes that are offline and clean */
	const char *promoted; /* resources that are promoted on the node */
	/* Those of them that are neither stopped nor demoted anywhere, and whose promotion is
	 * ordered after no other resource. */
	const char *unhindered;
	const char *next; /* the same, and those that wait only for their own demotion or stop */
};

/* `output` is of `crm_simulate --output-as=xml --save-graph /dev/stdout`: the transition graph, and
 * the cluster's status.  What it lacks gives empty lists. */
struct plan plan_read(struct text_pool *p, const char *output, const char *node);

#endif
