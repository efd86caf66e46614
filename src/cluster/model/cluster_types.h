/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_types.h - what can be known of the cluster and of one VM in it.  cluster.h reads it. */
#ifndef REMUS_CLUSTER_TYPES_H
#define REMUS_CLUSTER_TYPES_H

#include <stdint.h>

#include "ticket.h"

/* Each node is one bit, so a single node is a set too.  0: none. */
typedef uint64_t node_set;
#define NODES_MAX 64

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_OF(node, set)                                                                 \
	for (node_set node##_left = (set), node; (node = node##_left & -node##_left) != 0; \
	     node##_left -= node)
/* NOLINTEND(bugprone-macro-parentheses) */

/* As Pacemaker calls them, by bit. */
struct node_names {
	unsigned int n;
	const char *name[NODES_MAX];
};

static inline const char *node_name_of(const struct node_names *names, node_set node)
{
	return node != 0 ? names->name[__builtin_ctzll(node)] : "";
}

/* Each set is empty if its source cannot be read. */
enum node_fact {
	/* From the node's own controller, which knows it before a DC does. */
	NODES_MEMBER,

	/* From the scheduler's view. */
	NODES_ONLINE,
	NODES_UNCLEAN,	     /* they wait for fencing */
	NODES_OFFLINE_CLEAN, /* fenced, or shut down in good order */
	NODES_UNAVAILABLE,   /* in standby or maintenance, joining or leaving */
	NODES_PROMOTED,	     /* and no action is pending there */
	NODES_BANNED,
	NODES_FAILED_TOO_OFTEN,
	NODES_BELIEVED_PROMOTED,
	NODES_BEING_FENCED,
	NODES_WITH_WORK_DUE, /* a start or stop of any VM */
	NODES_HEIRS,	     /* cluster_heirs() */

	/* From the CIB. */
	NODES_CONFIGURED,
	NODES_KNOWN, /* when the VM's nodes were last chosen */
	NODES_JOINED,
	NODES_IN_MAINTENANCE,
	NODES_LOST,		/* they have left without notice */
	NODES_LEAVING,		/* their Pacemaker shuts down */
	NODES_DISCOURAGED,	/* by a constraint with a negative score */
	NODES_AVOIDED,		/* by a constraint of the agent */
	NODES_LISTED_AS_BANNED, /* by the agent, for a refusal in an opt-in cluster */
	NODES_WITH_SCORE,	/* above 0 */

	/* From the history of the VM's resource. */
	NODES_PROBED,
	NODES_NOT_INSTALLED,
	NODES_STOPPED,
	NODES_STOPPING,
	NODES_BUSY,	      /* with the start or stop of any resource */
	NODES_MAYBE_PROMOTED, /* a probe has found that, or has no result yet */
	NODES_START_FAILED,
	NODES_DEMOTE_FAILED,
	NODES_STOP_FAILED,
	NODES_STOP_TIMED_OUT,
	NODES_MONITOR_FAILED,
	NODES_MONITOR_COUNTED,	 /* and that failure has a fail count */
	NODES_STOP_COUNTED_ONLY, /* a fail count has outlived its failure */
	NODES_RELISTED,		 /* a failure is over, and has no count */
	NODES_MONITOR_PENDING,	 /* a recurring monitor has yet to give its first result */
	NODES_UNMONITORED,	 /* "degraded" is listed, but not the monitor that said so */

	/* From the attributes that the agents report. */
	NODES_REPORTING,
	NODES_WITH_GUEST,
	NODES_PROTECTED,
	NODES_WITH_BACKUP,
	NODES_WITH_REPLICA, /* complete and current */
	NODES_PROTECTION_OFF,
	NODES_REPORTING_FAILURE,
	NODES_UNFIT, /* for a switchover, by a check of their own */
	NODES_REACHING_WITNESSES,
	NODES_FOLLOWING_TICKET,
	NODES_MET,	      /* they know what their peer did while they were away */
	NODES_ASKED_TO_CHECK, /* whether an instance would start there */
	NODES_PASSED_CHECK,
	NODE_FACTS
};

/* Each is false if its source cannot be read. */
enum cluster_fact {
	CLUSTER_HAS_QUORUM,	   /* by the node's own controller */
	CLUSTER_QUORUM_NEEDS_NODE, /* this one */

	CLUSTER_STATUS_READ,
	CLUSTER_DC_HAS_QUORUM,
	CLUSTER_IS_HALTED, /* maintenance-mode or stop-all-resources */
	VM_IS_BEING_MOVED, /* by `remusctl move` */
	VM_IS_SHOWN_UNMANAGED,

	CLUSTER_CIB_READ,
	CLUSTER_FENCES, /* neither this nor the next is true where rules decide */
	CLUSTER_NEVER_FENCES,
	CLUSTER_CAN_FENCE_NODE, /* this one */
	CLUSTER_IGNORES_QUORUM,
	CLUSTER_RESETS_MINORITY,    /* nodes without quorum fence themselves */
	CLUSTER_OVERRIDES_RECOVERY, /* a default on-fail does more, or less, than a restart */
	CLUSTER_IS_OPT_IN,
	VM_IS_LEFT_OUT,		    /* an opt-in cluster does not allow it on this node */
	CLUSTER_TAKES_STATUS_EDITS, /* the agent's writes into the status section are tested with it */
	CLUSTER_PINS_INSTANCES, /* no preference moves a clone's instance while another is unplaced */
	VM_IS_CONFIGURED,
	VM_IS_CLONED,
	VM_IS_OLD_MASTER, /* in the syntax of Pacemaker 1 */
	VM_IS_UNMANAGED,  /* on this node */
	CLUSTER_USES_GEO_TICKETS,
	VM_LACKS_GEO_TICKET,  /* cluster_geo.h: GEO_LOST or GEO_DEADMAN */
	VM_HAS_DEADMAN_ORDER, /* the latter */
	VM_HAS_CLONE_OPTIONS,
	VM_HAS_REQUIRES,
	VM_FOLLOWS_TICKET,	 /* the agent has set `requires` */
	VM_HAS_PREFERENCE,	 /* the agent's constraint for a previous replica */
	VM_AWAITS_PARTIAL_CLONE, /* cluster_order.h */
	VM_HAS_DEPENDENTS,	 /* likewise */
	VM_WAS_UNINTERLEAVED,	 /* by the agent */
	CLUSTER_MISORDERS_VMS,	 /* cib_misordered_vms() has any */
	VM_SHOWS_STATISTICS,	 /* of this node, in the CIB */
	VM_WAS_PROBED_AS_UNIQUE,
	VM_HAS_EVICTED,	  /* other VMs are banned from this node, to make room for it */
	VM_BLOCKS_DEMOTE, /* the agent has set on-fail=block */
	VM_BLOCKS_STOP,
	CLUSTER_FACTS
};

/* What the administrator wants of the VM. */
enum vm_order {
	ORDER_RUN,
	ORDER_STOP,	  /* it is disabled or deleted, or its site has lost a geo ticket */
	ORDER_PAUSE,	  /* target-role=Unpromoted */
	ORDER_DEPENDENCY, /* a resource that is ordered before it is being disabled */
};

/* A struct ticket, with nodes in place of names. */
struct claim {
	uint64_t generation;
	enum ticket_state state;
	node_set holder, backup;
};

/* What the scheduler would do now, on one node. */
struct schedule {
	bool readable;
	node_set lost;		/* offline and clean */
	bool promotes;		/* the VM */
	bool promotes_next;	/* and no other resource comes first */
	const char *unhindered; /* the resources whose promotion waits for nothing; for the hook */
};

/* Values of the node attribute remus-NAME-start-check. */
#define CHECK_ASKED "asked"
#define CHECK_PASSED "passed"
#define CHECK_FAILED "failed"

/* Names that the agent writes into the CIB. */
#define FOLLOWS_OPTION "remus-follows-ticket"
#define UNINTERLEAVED_OPTION "remus-ordered"
#define PREFERENCE_SUFFIX "-remus-previous"
#define AVOID_INFIX "-remus-avoid-"
#define EVICTION_INFIX AVOID_INFIX "for-" /* VICTIM, this, RESOURCE-NODE */
#define LISTING_INFIX AVOID_INFIX "opt-in-"
#define HOLD_INFIX "-remus-hold-"
#define RESTART_INFIX "-remus-restart-" /* of the set by which `remusctl restart` stops a VM */

#endif
