/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reconcile.h - `remusctl reconcile` brings the VMs in line with the cluster's nodes.
 *
 *	the witnesses' key ─▶ for each VM, on the node that runs it:
 *		node lines ─▶ key and files ─▶ configuration ─▶ probes ─▶ remusd ─▶ witnesses ─▶ votes
 *
 * Each step compares first, and nothing records the progress.  So a run completes an interrupted one,
 * and `doctor` is a run that changes nothing.
 */
#ifndef REMUS_RECONCILE_H
#define REMUS_RECONCILE_H

#include "cluster_tool.h"
#include "corosync_nodes.h"
#include "node/node_group.h"

/* A difference, or with `is_error` why something could not be compared or changed. */
typedef void reconcile_report(const void *ctx, bool is_error, const char *line);

/* With `only_witness_key`, this node fetches that if it lacks it. */
[[nodiscard]] enum ctl_exit reconcile_cluster(const struct ctl *ctl, bool only_witness_key,
					      reconcile_report *report, const void *ctx, char *err,
					      size_t err_bytes);

struct recipients;

/* All nodes get these recipients of alerts, and try them if they are new; with nullptr they try their own.
 * The array `done` gets the nodes' names. */
[[nodiscard]] enum ctl_exit alerts_install(const struct ctl *ctl, const struct recipients *to,
					   json_t *done, char *err, size_t err_bytes);
json_t *recipients_to_json(const struct recipients *r); /* nullptr: out of memory */

/* For doctor.  It leaves out the nodes that are down, and needs corosync and its secret. */
void reconcile_survey(const char *config_dir, reconcile_report *report, const void *ctx);

/* ---- operations of remus-node(8) ---- */

/* Of an address with a port: whether this host `has` it; `near` is this host's own in that network, or "". */
MESSAGE(address_request, (TEXT, address, NEEDED));
MESSAGE(address_reply, (BOOL, has, NEEDED), (TEXT, near, NEEDED));
NODE_DECLARE(address, address_request, address_reply);

/* It installs `recipients`, and with `test`, this node's name, tries them.  With `once` a node that
 * has them already tries only those whose last message has failed.  0.5.0 ignores that, and so sets only `is_set`. */
MESSAGE(alerts_request, (TEXTS, recipients, OPTIONAL), (TEXT, test, OPTIONAL),
	(BOOL, once, OPTIONAL));
MESSAGE(alerts_reply, (BOOL, is_set, OPTIONAL), (BOOL, is_unchanged, OPTIONAL),
	(BOOL, has_sent_nothing, OPTIONAL));
NODE_DECLARE(alerts, alerts_request, alerts_reply);

/* With `key` it replaces the witnesses' key.  With `start` the witness runs afterwards. */
MESSAGE(witness_key_request, (BYTES, key, OPTIONAL), (BOOL, start, NEEDED));
MESSAGE(witness_key_reply, (BYTES, key, NULLABLE));
NODE_DECLARE(witness_key, witness_key_request, witness_key_reply);

/* The reply has `differences`, unless this node has no valid configuration that lists it. */
MESSAGE(reconcile_request, (TEXT, resource, NEEDED), (TEXT, without, OPTIONAL),
	(BOOL, dry_run, NEEDED), (BOOL, survey, NEEDED));
MESSAGE(reconcile_reply, (LINES, differences, OPTIONAL));
NODE_DECLARE(reconcile, reconcile_request, reconcile_reply);

/* ---- between its files; an int is 0, or -errno with a line in r->err ---- */

struct reconcile {
	struct ctl ctl;
	bool surveys;
	struct corosync_nodes corosync;
	struct cluster cluster;
	struct node_key key;
	struct apart *apart;
	reconcile_report *report;
	const void *ctx;
	char err[1024];
};

#define RECONCILE_ANY_VM "cluster" /* a connection to remus-node names one */

#define R_ERR(r) (r)->err, sizeof((r)->err)
#define R_FAIL(r, ...) set_err(R_ERR(r), -EIO, __VA_ARGS__)
#define R_TEXT(r, ...) pool_format(&(r)->cluster.cib.pool, __VA_ARGS__)
#define R_DIFFERS(r, ...) (ctl_note_change(), (r)->report((r)->ctx, false, R_TEXT(r, __VA_ARGS__)))

/* With r->ctl set.  reconcile_close() in any case. */
int reconcile_open(struct reconcile *r);
void reconcile_close(struct reconcile *r);
/* Is it up, and not named by --without?  `n` may be NULL. */
bool reconcile_includes(const struct reconcile *r, const struct corosync_node *n);
/* As node_link_connect(), over any of corosync's links, with its line in `why`. */
int reconcile_connect(struct reconcile *r, const struct corosync_node *n, struct node_link **link,
		      char *why, size_t why_bytes);
/* A request to a node's remus-node, over any of corosync's links. */
int reconcile_call(struct reconcile *r, const struct corosync_node *n, struct node_exchange x,
		   int timeout_ms);

/* Nodes that never had recipients of alerts get this node's.  It reports its failures. */
bool reconcile_alerts(struct reconcile *r); /* false: a failure was reported */
/* All nodes get that of `model`. */
int reconcile_witness_key(struct reconcile *r, const struct corosync_node *model);
/* This node gets that of any other, if it has none. */
int reconcile_fetch_witness_key(struct reconcile *r);

/* The VM's nodes as they are to be; `former` is the index of the line that each continues. */
struct node_plan {
	unsigned int n, former[VM_NODES_MAX];
	struct vm_node node[VM_NODES_MAX];
	const char *self;
	const char *source; /* in the place of one that has lost the disks; or NULL */
};

int reconcile_plan_nodes(struct reconcile *r, const struct vm_config *cfg, struct node_plan *plan);
/* `from` with those nodes, or unchanged if it has them or is no valid configuration. */
int reconcile_rewrite(struct reconcile *r, const struct config_doc *from,
		      const struct node_plan *plan, struct config_doc *to);

#endif
