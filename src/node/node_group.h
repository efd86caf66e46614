/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_group.h - all nodes of a VM, for one command, and the two-phase commit among them.
 *
 *	connect ─▶ lock, by name ─▶ read ─▶ settle ─▶ prepare ─▶ commit ─▶ reload ─▶ forget
 *
 * A change is decided as soon as one node has committed it, and no node does that before all have
 * prepared it.  So whoever holds all locks can settle a change whose caller died: it commits if any
 * node has, and discards it otherwise.  Every open does that, and remus-node(8) tries every few
 * seconds while a change is recorded.  A node keeps its record until all have installed the files.
 */
#ifndef REMUS_NODE_GROUP_H
#define REMUS_NODE_GROUP_H

#include "command/command.h"
#include "node_basics.h"
#include "node_prepare.h"
#include "node_session.h"

#define NODE_GROUP_MAX (2 * VM_NODES_MAX)

struct node_member {
	struct vm_node node;
	struct node_link *link; /* NULL: this node, or the link is lost */
	struct config_doc conf, next;
	struct config_doc new_conf, new_next; /* for node_group_install() */
	char id[40], state[16];		      /* of its recorded change; "": none */
	bool preserved;			      /* a guest or a replica waits for remusd */
	json_t *status;			      /* of its remusd; NULL: none runs */
	struct prepare_reply prepared;	      /* the last one */
	bool lacks_files;		      /* a trial checks it without them */
	bool lists_libvirt;		      /* its domains, to this caller */
};

struct node_group {
	const struct ctl *ctl;
	struct node_session session;
	struct apart *apart;
	struct node_member member[NODE_GROUP_MAX], *self;
	unsigned int members;
	unsigned int absent; /* nodes that are not among them */
	unsigned int closed; /* of those: alive, but without a remus-node that has our key */
	json_t *unreached;   /* a line for each that was tried */
	bool changed;	     /* the command has had an effect */
};

enum node_group_mode {
	GROUP_CHANGE, /* needs all nodes but those of --without */
	GROUP_SETTLE, /* takes the nodes that answer */
	GROUP_LOOK,   /* the same, and neither locks nor settles */
};

/* Is it among those of --without? */
bool node_is_left_out(const struct ctl *ctl, const char *name);

/* The nodes are those of this node's files and of `wanted`, which may be NULL; with
 * ctl->only_wanted_nodes those of the latter alone. */
enum ctl_exit node_group_open(struct node_group **out, const struct ctl *ctl,
			      enum node_group_mode mode, const struct vm_config *wanted, char *err,
			      size_t err_bytes);
void node_group_close(struct node_group *g); /* NULL is allowed */

/* One GROUP_LOOK for checks that follow each other, since each open waits for a node that is away. */
struct node_look {
	struct node_group *group; /* the owner closes it */
	bool is_tried;
};

/* Opens it at the first call.  NULL: no node can be asked. */
struct node_group *node_look(struct node_look *l, const struct ctl *ctl);

enum ctl_exit node_group_call(struct node_group *g, struct node_member *m, struct node_exchange x,
			      char *err, size_t err_bytes);
/* A request to the member's remusd.  Takes `request`.  *reply is a new reference, which fits
 * remusd_replies.h, or NULL; `reply` may be NULL. */
enum ctl_exit node_group_ask(struct node_group *g, struct node_member *m, json_t *request,
			     json_t **reply, char *err, size_t err_bytes);

/* Of one member; NULL if its remusd does not answer. */
const json_t *node_group_status(struct node_group *g, struct node_member *m);
/* Asks for each member's status again. */
enum ctl_exit node_group_refresh(struct node_group *g, char *err, size_t err_bytes);
struct node_member *node_group_primary(struct node_group *g);		       /* NULL: none */
struct node_member *node_group_member(struct node_group *g, const char *name); /* the same */

struct node_change {
	const char *own;	    /* the administrator's text; NULL: each node's own was edited */
	const struct node_key *key; /* NULL: it stays */
	json_t *create;		    /* of prepare_request; may be NULL */
	bool trial;		    /* only check */
	bool restart;		    /* no guest runs: each remusd restarts with the files */
	bool adopts;		    /* libvirt has the disks here */
	bool attaches;		    /* a trial: the last disk is new */
};

/* Installs each member's new_conf and new_next, and reloads; the results are those of
 * config_change_commit().  A node's reasons for a refusal go to stderr. */
enum ctl_exit node_group_install(struct node_group *g, const struct node_change *c, char *err,
				 size_t err_bytes);

#endif
