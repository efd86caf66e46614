/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overview.h - `remusctl list --overview`: would the VMs survive the loss of a host now?
 *
 *	each host's remus-node ─▶ a process ─┐
 *	                                     ├─▶ facts ─▶ overview_judge() ─▶ text or JSON
 *	Pacemaker's tools ──────▶ a process ─┘
 *
 * Each source has a process of its own, so one that hangs delays no other.  A report that is not
 * renewed in time is replaced by an error: no verdict rests on a source that has gone silent.
 */
#ifndef REMUS_OVERVIEW_H
#define REMUS_OVERVIEW_H

#include "command/command.h"
#include "node/node_session.h"
#include "command/remusd_replies.h"

#define OVERVIEW_HOST_MS 1000	   /* between two reports of a host */
#define OVERVIEW_PACEMAKER_MS 2000 /* between two of Pacemaker */

/* A VM's status on one host.  It is empty if no remusd runs, or has only an `error`.  No counter is in it,
 * so a report changes only when there is news. */
MESSAGE(vm_report, STATUS_FACTS, (RECORD, gate, OPTIONAL, gate_report),
	(INT, percent, OPTIONAL, -1, 100), (COUNT, since, OPTIONAL, INT64_MAX),
	(LINE, error, OPTIONAL));
MESSAGE(witness_report, (BOOL, responds, NEEDED), (LINE, why, NEEDED));

/* `brief`: only whether the host responds. */
MESSAGE(overview_request, (BOOL, witnesses, OPTIONAL), (BOOL, brief, OPTIONAL));
MESSAGE(overview_reply, (MAP, vms, NEEDED, vm_report), (MAP, witnesses, OPTIONAL, witness_report));
NODE_DECLARE(overview, overview_request, overview_reply);

/* That reply, or an `error`; with `alive` if the host has refused the connection or the request. */
MESSAGE(host_report, (MAP, vms, OPTIONAL, vm_report), (MAP, witnesses, OPTIONAL, witness_report),
	(LINE, error, OPTIONAL), (BOOL, alive, OPTIONAL));

/* ---- overview_judge.c: pure ---- */

/* Every report may be {"error": LINE} instead. */
struct overview_facts {
	json_t *hosts; /* a host_report by name */
	/* {"hosts": {NAME: STATE}, "vms": {NAME: {"resource", "disabled", "unmanaged", "primary",
	 * "waits", "forced_off", "disks", "failure"}}, "stops_all", "obstacle", "fencing", "fencing_advice"}.
	 * "obstacle" is why Pacemaker would not recover from a host's loss.  "needs_power" has the hosts
	 * that cannot be fenced once their cord is pulled: {NAME: "always" or "without witnesses"}. */
	json_t *pacemaker;
	const json_t *before; /* the previous overview, or NULL */
	const char *self;
	int64_t now;
};

/* A new object with the members in remus-cockpit(7).  The program aborts if memory is short. */
json_t *overview_judge(const struct overview_facts *f);

/* ---- overview_host.c, overview_pacemaker.c: each reports to `fd` until a write fails ---- */

void overview_watch_host(const struct ctl *ctl, const char *host, bool is_self, int fd);
void overview_watch_pacemaker(int fd);

/* ---- overview.c ---- */

/* Gets the overview and each change of it, and NULL each second while it follows without news.  0, or -errno
 * with a line. */
typedef int overview_show_fn(const json_t *overview, char *err, size_t err_bytes);

/* With `follows` it ends only by an error. */
[[nodiscard]] enum ctl_exit overview_watch(const struct ctl *ctl, bool follows,
					   overview_show_fn *show, char *err, size_t err_bytes);

/* Writes `report` as one line, or an empty line if it equals *last.  It takes `report`, which becomes
 * *last.  1: it was news; 0; or -errno. */
int overview_send(int fd, json_t *report, json_t **last);
/* {"error": `why`} */
json_t *overview_error(const char *why);

#endif
