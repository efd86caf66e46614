/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster.h - the reader of Pacemaker's cluster, for the agent and for remusctl.  corosync_nodes.h
 * has the nodes' addresses.
 *
 * A tool is run when a fact first needs it.  Its answer serves until cluster_forget().
 */
#ifndef REMUS_CLUSTER_H
#define REMUS_CLUSTER_H

#include "cluster_cib.h"
#include "cluster_types.h"

enum cluster_document {
	DOC_CIB,
	DOC_STATUS,
	DOC_LOCATION,
	DOC_FENCINGS,
	DOC_STATES, /* these five are node attributes */
	DOC_WITNESSES,
	DOC_FOLLOWS,
	DOC_MET,
	DOC_START_CHECK,
	CLUSTER_DOCUMENTS
};

struct cluster {
	/* Runs a tool.  Its output, valid until the next call; NULL: it has failed.  With
	 * `all_nodes` the environment must not name a node to it.  A timeout of 0 is the usual one. */
	const char *(*query)(struct cluster *c, const char *const *argv, bool all_nodes,
			     unsigned int timeout_s);
	const char *self, *vm, *resource; /* "" where no fact needs it */

	struct cib cib; /* its pool has all texts that are returned */
	struct node_names names;
	xmlDoc *document[CLUSTER_DOCUMENTS];
	bool asked[CLUSTER_DOCUMENTS];
};

void cluster_forget(struct cluster *c);
void cluster_close(struct cluster *c);

/* `names` has blanks between them. */
node_set cluster_named(struct cluster *c, const char *names);
const char *cluster_names(struct cluster *c, node_set nodes);

node_set cluster_nodes(struct cluster *c, enum node_fact fact);
bool cluster_is(struct cluster *c, enum cluster_fact fact);
enum vm_order cluster_order(struct cluster *c);
struct schedule cluster_schedule(struct cluster *c, node_set node);
/* The nodes whose replica would resume if this node failed now: the scheduler would promote it, or stop it
 * for good (decide/leave.c).  All, if it cannot be asked. */
node_set cluster_heirs(struct cluster *c);
node_set cluster_with_work_due(struct cluster *c); /* a start or stop of any VM */
/* The other nodes would have no quorum without this one.  False also if corosync does not tell. */
bool cluster_quorum_needs_self(struct cluster *c);
/* The scheduler plans nothing for c->resource.  False also if it cannot be asked. */
bool cluster_rests(struct cluster *c);
/* The nodes that have refused an instance before that time of day. */
node_set cluster_start_failed_before(struct cluster *c, int64_t date_s);
/* The nodes that list a failure of the operation; with `recovered`, one that is over. */
node_set cluster_failed(struct cluster *c, const char *operation, int64_t ms, bool recovered);
/* Of all that the scheduler's plan depends on, but for what the agents write. */
uint64_t cluster_checksum(struct cluster *c);

/* The attribute remus-OWNER-TOPIC, by the nodes' bits.  The result is the nodes that have it. */
node_set cluster_attribute(struct cluster *c, const char *owner, const char *topic,
			   const char *value[NODES_MAX]);
/* The newest ticket that any primary has recorded.  False: it cannot be read. */
bool cluster_ticket(struct cluster *c, struct claim *ticket);
/* Reads "GENERATION TICKET".  False, and *ticket is untouched: the text is something else. */
bool cluster_parse_ticket(struct cluster *c, const char *text, struct claim *ticket);

/* ---- for who needs an element itself; a path may use $resource, $node (this one) and $word ---- */

#define PRIMITIVE CIB_CONF "/resources//primitive[@id=$resource]"
#define CLONE CIB_CONF "/resources/*[self::clone or self::master][.//primitive[@id=$resource]]"
#define NODE_STATE "/cib/status/node_state"
#define LOST_NODE NODE_STATE "[@expected='member'][@crmd='offline' or @crmd='0']"
#define HISTORY "lrm/lrm_resources/lrm_resource[@id=$resource]/lrm_rsc_op"
#define LAST_FAILURE HISTORY "[@id=concat($resource, '_last_failure_0')]"
#define EVICTIONS                                                                  \
	CIB_CONF "/constraints/rsc_location[substring-after(@id, '" EVICTION_INFIX \
		 "')=concat($resource, '-', $node)]"
#define SCORE_PAIR "transient_attributes//nvpair[@name=concat('master-', $resource)]"

xmlDoc *cluster_document(struct cluster *c, enum cluster_document which); /* or NULL */
struct cib *cluster_cib(struct cluster *c);
xmlNode *cluster_find(struct cluster *c, enum cluster_document in, const char *path,
		      const char *word);
const char *cluster_texts(struct cluster *c, enum cluster_document in, const char *path,
			  const char *word);

#endif
