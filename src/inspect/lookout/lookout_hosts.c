/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lookout_hosts.c - what the hosts report; see lookout_priv.h. */
#include "cluster_key.h"
#include "inspect/overview/overview.h"
#include "lookout_priv.h"
#include "status_view.h"
#include "util.h"

constexpr int REPLY_MS = 5000;

void lookout_open(struct lookout *l, const char *config_dir)
{
	*l = (struct lookout){ .r.ctl = { .vm = RECONCILE_ANY_VM,
					  .config_dir = config_dir,
					  .cmd = "status",
					  .timeout_ms = REPLY_MS } };
	lookout_open_cluster(&l->r.cluster);
}

void lookout_close(struct lookout *l)
{
	json_decref(l->own);
	for (size_t i = 0; i < ARRAY_LEN(l->report); i++)
		json_decref(l->report[i]);
	reconcile_close(&l->r);
}

const struct corosync_nodes *lookout_nodes(struct lookout *l)
{
	struct reconcile *r = &l->r;

	if (!l->has_nodes) {
		corosync_nodes_read(&r->corosync);
		l->has_key = cluster_key(nullptr, r->key.data, &r->key.bytes, R_ERR(r)) == 0 &&
			     apart_new(&r->apart, "remus-node-tls", R_ERR(r)) == 0;
	}
	l->has_nodes = true;
	return &r->corosync;
}

static json_t *ask_reports(struct lookout *l, const struct corosync_node *n)
{
	MESSAGE_AUTO struct overview_reply reply = {};

	if (reconcile_call(&l->r, n, op_overview(&(struct overview_request){}, &reply), REPLY_MS) <
	    0)
		return nullptr;
	return json_incref(reply.vms);
}

const json_t *lookout_own_reports(struct lookout *l)
{
	static const struct corosync_node self = { .is_self = true };

	if (!l->asked_own)
		l->own = ask_reports(l, &self);
	l->asked_own = true;
	return l->own;
}

const json_t *lookout_reports(struct lookout *l, const struct corosync_node *n)
{
	const ptrdiff_t i = n - l->r.corosync.node;

	if (n->is_self)
		return lookout_own_reports(l);
	if (!l->asked[i] && l->has_key)
		l->report[i] = ask_reports(l, n);
	l->asked[i] = true;
	return l->report[i];
}

bool lookout_ask_outage(struct lookout *l, const struct corosync_node *n, const char *vm,
			bool asks_cluster, struct outage_reply *reply)
{
	const struct outage_request q = { .asks_cluster = asks_cluster };
	int rc;

	if (json_object_get(lookout_reports(l, n), vm) == nullptr)
		return false;
	l->r.ctl.vm = vm;
	rc = reconcile_call(&l->r, n, op_outage(&q, reply), 2 * REPLY_MS);
	l->r.ctl.vm = RECONCILE_ANY_VM;
	return rc == 0;
}

const char *lookout_obstacle(const json_t *status)
{
	const struct vm_report r = vm_report_of(status);

	if (!status_view(status).runs_guest || r.guest_starts)
		return nullptr;
	return *r.output_held != '\0' ? r.output_held : r.unreachable;
}
