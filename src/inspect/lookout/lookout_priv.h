/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lookout_priv.h - between the files of lookout.h. */
#ifndef REMUS_LOOKOUT_PRIV_H
#define REMUS_LOOKOUT_PRIV_H

#include "change/reconcile/reconcile.h"
#include "lookout.h"

/* ---- lookout_hosts.c: each host is asked at most once, for all VMs ---- */

struct lookout {
	struct reconcile r; /* its cluster's pool has all texts */
	bool has_nodes, has_key;
	json_t *own;			    /* a vm_report by each VM's name; nullptr: no answer */
	json_t *report[COROSYNC_NODES_MAX]; /* the same */
	bool asked_own, asked[COROSYNC_NODES_MAX];
};

#define LOOKOUT_TEXT(l, ...) R_TEXT(&(l)->r, __VA_ARGS__)

void lookout_open(struct lookout *l, const char *config_dir);
void lookout_close(struct lookout *l);
/* corosync's, also while it is down. */
const struct corosync_nodes *lookout_nodes(struct lookout *l);
/* By a VM's name; nullptr: that host does not respond. */
const json_t *lookout_own_reports(struct lookout *l);
const json_t *lookout_reports(struct lookout *l, const struct corosync_node *n);
/* False: it does not respond, or is too old. */
bool lookout_ask_outage(struct lookout *l, const struct corosync_node *n, const char *vm,
			bool asks_cluster, struct outage_reply *reply);
/* Of a status or a report, which may be nullptr.  nullptr: it has no guest; "": the guest serves;
 * otherwise why clients get no replies. */
const char *lookout_obstacle(const json_t *status);

/* ---- lookout_plans.c: what the administrator has told Pacemaker ---- */

/* With tools that are given up after a few seconds. */
void lookout_open_cluster(struct cluster *c);
/* Of c->resource. */
bool lookout_is_meant_off(struct cluster *c);
/* Pacemaker is told to leave the resource alone, or has no node for it that is in service. */
bool lookout_is_held_back(struct cluster *c);

/* ---- lookout_count.c: what this node remembers of an outage ---- */

struct outage_count {
	uint64_t since_ms; /* 0: there is none */
	bool told;
	bool is_marked;	      /* `told` would survive a reboot */
	bool has_seen_it_run; /* the guest or Pacemaker, since the boot */
};

struct outage_count outage_count_read(const struct vm_config *cfg);
/* 0, or -errno with a line. */
[[nodiscard]] int outage_count_write(const struct vm_config *cfg, const struct outage_count *was,
				     const struct outage_count *is, char *err, size_t err_bytes);

#endif
