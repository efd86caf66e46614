/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_call.c - reaches the cluster's nodes, whatever a VM's node lines say. */
#include "cluster_key.h"
#include "reconcile.h"
#include "util.h"

#define CONNECT_MS 3000

int reconcile_open(struct reconcile *r)
{
	cluster_open(&r->cluster);
	corosync_nodes_read(&r->corosync);
	if (!r->corosync.answers)
		return R_FAIL(
			r,
			"corosync does not answer: run this as root, on a node where the cluster runs");
	if (cluster_key(NULL, r->key.data, &r->key.bytes, R_ERR(r)) < 0)
		return -ENOKEY;
	return apart_new(&r->apart, "remus-node-tls", R_ERR(r));
}

void reconcile_close(struct reconcile *r)
{
	apart_free(r->apart);
	cluster_close(&r->cluster);
	explicit_bzero(&r->key, sizeof(r->key));
}

bool reconcile_includes(const struct reconcile *r, const struct corosync_node *n)
{
	return n != NULL && n->is_member && !node_is_left_out(&r->ctl, n->name);
}

int reconcile_connect(struct reconcile *r, const struct corosync_node *n, struct node_link **link,
		      char *why, size_t why_bytes)
{
	struct node_greeting greeting = { .key = NODE_KEY_CLUSTER };
	struct vm_node address;
	int rc = -ENXIO;

	snprintf(greeting.vm, sizeof(greeting.vm), "%s", r->ctl.vm);
	for (int i = 0; i < COROSYNC_LINKS && rc < 0 && rc != -EACCES; i++)
		if (n->link[i][0] != '\0' &&
		    (rc = corosync_node_resolve(n, i, NODE_PORT, &address, why, why_bytes)) == 0)
			rc = node_link_connect(link, r->apart, &address, &greeting, &r->key,
					       CONNECT_MS, why, why_bytes);
	return rc;
}

int reconcile_call(struct reconcile *r, const struct corosync_node *n, struct node_exchange x,
		   int timeout_ms)
{
	struct node_route route = { .wait_ms = r->ctl.timeout_ms, .timeout_ms = timeout_ms };
	struct node_session own = { .owner = true };
	enum ctl_exit outcome = CTL_DONE;
	char why[1024] = "";
	int rc = 0;

	node_exchange_cancel(x);
	node_files_init(&own.files, r->ctl.config_dir, r->ctl.vm);
	if (n->is_self)
		route.own = &own;
	else
		rc = reconcile_connect(r, n, &route.link, why, sizeof(why));
	if (rc == 0)
		rc = node_exchange(route, x, &outcome, why, sizeof(why));
	node_link_close(route.link);
	node_session_end(&own);
	if (rc == -EACCES)
		return R_FAIL(
			r, "%s has another secret than this node: compare corosync's key on both",
			n->name);
	if (rc < 0)
		return R_FAIL(
			r,
			"cannot reach remus-node on %s (%s): install remus-ha there, run 'systemctl start remus-node', and open TCP port %d",
			n->name, why, NODE_PORT);
	return outcome == CTL_DONE ? 0 : R_FAIL(r, "%s (says %s)", why, n->name);
}
