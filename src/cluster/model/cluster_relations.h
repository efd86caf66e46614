/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_relations.h - a resource's order and colocation constraints as pairs, with resource sets,
 * tags and templates expanded.  Pure. */
#ifndef REMUS_CLUSTER_RELATIONS_H
#define REMUS_CLUSTER_RELATIONS_H

#include "cluster_cib.h"

struct party {
	const char *id;	  /* the clone, for anything inside one */
	const char *verb; /* an order's action; a colocation's "Promoted", "Unpromoted" or "" */
	bool is_vm, is_clone;
};

struct relation {
	const xmlNode *constraint;
	bool is_order;
	bool is_expanded;      /* the constraint may stand for further pairs */
	int score;	       /* of an order: CIB_INFINITY if it is mandatory, else 0 */
	struct party leader;   /* first, or with-rsc */
	struct party follower; /* then, or rsc */
};

struct relations {
	struct relation *at; /* for free() */
	size_t n;
};

/* Those with `resource`, its group or its clone on one side.  It omits orders of the kind Serialize,
 * and colocations by a node attribute, which need not mean one node. */
struct relations cib_relations(struct cib *c, const char *resource);

#endif
