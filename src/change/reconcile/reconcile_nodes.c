/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_nodes.c - which nodes a VM is to have, at which addresses, and its file with them. */
#include <ifaddrs.h>
#include <netdb.h>
#include <stdlib.h>

#include "config_value.h"
#include "host_net.h"
#include "reconcile.h"
#include "util.h"

/* ---- addresses ---- */

static const uint8_t *bytes_of(const struct sockaddr *a, int family)
{
	if (family == AF_INET6)
		return ((const struct sockaddr_in6 *)(const void *)a)->sin6_addr.s6_addr;
	return (const uint8_t *)&((const struct sockaddr_in *)(const void *)a)->sin_addr;
}

static bool is_in_network(const struct ifaddrs *own, const struct sockaddr *other)
{
	int family = other->sa_family;

	if (own->ifa_addr == NULL || own->ifa_netmask == NULL || own->ifa_addr->sa_family != family)
		return false;
	for (int i = 0; i < (family == AF_INET6 ? 16 : 4); i++)
		if ((bytes_of(own->ifa_addr, family)[i] ^ bytes_of(other, family)[i]) &
		    bytes_of(own->ifa_netmask, family)[i])
			return false;
	return true;
}

static int serve_address(struct node_call *c, const struct address_request *q,
			 struct address_reply *r)
{
	char host[NI_MAXHOST] = "";
	struct ifaddrs *all, *own;
	struct vm_node n;

	if (parse_address(q->address, &n) < 0)
		return NODE_FAIL(c, -EINVAL, "'%.80s' is no address", q->address);
	if (getifaddrs(&all) < 0)
		return NODE_FAIL(c, -errno, "cannot list the host's addresses: %s",
				 strerror(errno));
	for (own = all; own != NULL && !is_in_network(own, (struct sockaddr *)&n.addr);)
		own = own->ifa_next;
	if (own != NULL && getnameinfo(own->ifa_addr, n.addr_bytes, host, sizeof(host), NULL, 0,
				       NI_NUMERICHOST) != 0)
		host[0] = '\0';
	freeifaddrs(all);
	r->has = host_has_address(&n.addr);
	r->near = message_copy_text(r, host);
	return 0;
}
NODE_DEFINE(address, "address", nullptr, NODE_CLUSTER);

static int port_of(const struct vm_node *n)
{
	return (int)strtol(strrchr(n->address, ':') + 1, NULL, 10);
}

/* 1: *out is the node's address in the network of `model`; 0: it has none there. */
static int find_near(struct reconcile *r, const struct corosync_node *n,
		     const struct vm_node *model, int port, struct vm_node *out)
{
	MESSAGE_AUTO struct address_reply reply = {};
	int rc = reconcile_call(
		r, n, op_address(&(struct address_request){ .address = model->address }, &reply),
		r->ctl.timeout_ms);
	const char *host = reply.near;

	if (rc == 0 && reply.has && same(model->name, n->name)) {
		*out = *model;
		rc = 1;
	} else if (rc == 0 && host[0] != '\0') {
		rc = parse_address(R_TEXT(r, strchr(host, ':') != NULL ? "[%s]:%d" : "%s:%d", host,
					  port),
				   out) == 0;
	}
	memcpy(out->name, n->name, sizeof(out->name));
	return rc;
}

/* The number of the link on which that node has this address; else of its last link, as adopt prefers. */
static int link_of(struct reconcile *r, const struct vm_node *model)
{
	const struct corosync_node *n = corosync_nodes_find(&r->corosync, model->name);
	struct vm_node at;
	int last = 0;

	for (int link = 0; n != NULL && link < COROSYNC_LINKS; link++) {
		if (corosync_node_resolve(n, link, port_of(model), &at, R_ERR(r)) < 0)
			continue;
		if (same(at.address, model->address))
			return link;
		last = link;
	}
	return last;
}

/* An address that the node still has stays.  Otherwise it gets the one in its former network, or in that
 * of `own`, or on the same link of corosync. */
static int choose_address(struct reconcile *r, const struct corosync_node *n,
			  const struct vm_node *former, const struct vm_node *own,
			  struct vm_node *out)
{
	int port = port_of(former), rc = find_near(r, n, former, port, out);

	if (rc == 0)
		rc = find_near(r, n, own, port, out);
	if (rc == 0)
		rc = corosync_node_resolve(n, link_of(r, own), port, out, R_ERR(r));
	return rc < 0 ? rc : 0;
}

/* ---- nodes ---- */

static int index_of(const struct vm_node *nodes, unsigned int n, const char *name)
{
	while (n > 0 && !same(nodes[n - 1].name, name))
		n--;
	return (int)n - 1;
}

/* A node that was in the cluster when the VM's nodes were chosen was left out on purpose.  Where that is
 * not recorded, the command adds it, and doctor does not ask for that. */
static bool is_to_join(struct reconcile *r, const struct corosync_node *n, bool needs_one)
{
	node_set node = cluster_named(&r->cluster, n->name),
		 known = cluster_nodes(&r->cluster, NODES_KNOWN);

	if (node == 0 || node_is_left_out(&r->ctl, n->name) ||
	    (node & cluster_nodes(&r->cluster, NODES_BANNED)))
		return false;
	return needs_one || (known != 0 ? !(node & known) : !r->surveys);
}

static int keep_node(struct reconcile *r, const struct vm_node *was, const struct vm_node *own,
		     struct vm_node *out)
{
	*out = *was;
	if (!node_is_left_out(&r->ctl, was->name) &&
	    choose_address(r, corosync_nodes_find(&r->corosync, was->name), was, own, out) < 0)
		return -EIO;
	if (!same(out->address, was->address))
		R_DIFFERS(r, "%s has moved from %s to %s", was->name, was->address, out->address);
	return 0;
}

int reconcile_plan_nodes(struct reconcile *r, const struct vm_config *cfg, struct node_plan *plan)
{
	unsigned int self = (unsigned int)index_of(cfg->listed, cfg->nodes, plan->self),
		     model = self;
	const struct corosync_node *n = corosync_nodes_find(&r->corosync, plan->self);
	struct vm_node own;
	int rc = choose_address(r, n, &cfg->listed[self], &cfg->listed[self], &own);

	for (unsigned int i = 0; rc == 0 && i < cfg->nodes; i++) {
		if (corosync_nodes_find(&r->corosync, cfg->listed[i].name) == NULL) {
			R_DIFFERS(r, "%s has left the cluster", cfg->listed[i].name);
			model = i;
			continue;
		}
		plan->former[plan->n] = i;
		rc = keep_node(r, &cfg->listed[i], &own, &plan->node[plan->n++]);
	}
	for (n = r->corosync.node; rc == 0 && n < r->corosync.node + r->corosync.n; n++) {
		if (plan->n == VM_NODES_MAX || index_of(cfg->listed, cfg->nodes, n->name) >= 0 ||
		    !is_to_join(r, n, plan->n < 2))
			continue;
		R_DIFFERS(r, "%s has joined the cluster", n->name);
		plan->former[plan->n] = model;
		rc = choose_address(r, n, &own, &own, &plan->node[plan->n++]);
	}
	return rc < 0 || plan->n >= 2 ?
		       rc :
		       R_FAIL(r, "it needs a second node: add one with 'pcs cluster node add'");
}

/* ---- the file ---- */

/* The text gets the lines of `key` that `values` has.  It is NULL once memory has run out. */
static void take(char **text, const char *values, const char *key)
{
	char *old = *text;

	*text = old != NULL && values != NULL ? config_doc_take(old, values, key) : NULL;
	free(old);
}

/* A new node has the disks where the node that it replaces had them, or else as this one. */
static void take_nodes(char **text, const struct vm_config *cfg, const struct node_plan *plan)
{
	struct vm_config next = *cfg;
	char *values = NULL;
	size_t bytes;
	FILE *f = open_memstream(&values, &bytes);

	next.nodes = plan->n;
	memcpy(next.listed, plan->node, sizeof(next.listed));
	for (unsigned int i = 0; i < plan->n; i++) {
		int was = index_of(cfg->listed, cfg->nodes, plan->node[i].name);

		for (unsigned int d = 0; d < cfg->disks; d++)
			if (cfg->disk[d].path_on[1] != NULL)
				next.disk[d].path_on[i] =
					cfg->disk[d]
						.path_on[was >= 0 ? (unsigned int)was :
								    plan->former[i] % cfg->nodes];
	}
	if (f != NULL)
		vm_config_print(&next, f);
	take(text, f != NULL && fclose(f) == 0 ? values : NULL, "node");
	if (vm_config_has_node_paths(cfg))
		take(text, values, "disk");
	free(values);
}

static bool has_nodes(const struct vm_config *cfg, const struct node_plan *plan)
{
	for (unsigned int i = 0; i < plan->n; i++)
		if (!same(cfg->listed[i].name, plan->node[i].name) ||
		    !same(cfg->listed[i].address, plan->node[i].address))
			return false;
	return cfg->nodes == plan->n;
}

int reconcile_rewrite(struct reconcile *r, const struct config_doc *from,
		      const struct node_plan *plan, struct config_doc *to)
{
	char *text = from->text != NULL ? strdup(from->text) : NULL;
	const struct vm_config *cfg = from->cfg;

	if (cfg != NULL && !has_nodes(cfg, plan)) {
		take_nodes(&text, cfg, plan);
		if (cfg->source != NULL && index_of(plan->node, plan->n, cfg->source) < 0)
			take(&text, "", "source");
		if (index_of(plan->node, plan->n, cfg->node[0].name) < 0 ||
		    index_of(plan->node, plan->n, cfg->node[1].name) < 0)
			take(&text, "", "pair");
	}
	if (cfg != NULL && cfg->source != NULL && plan->source != NULL)
		take(&text, R_TEXT(r, "source = %s", plan->source), "source");
	if (from->text != NULL && text == NULL)
		return R_FAIL(r, "out of memory");
	return config_doc_set(to, r->ctl.vm, R_TEXT(r, "%s/%s.conf", r->ctl.config_dir, r->ctl.vm),
			      text, R_ERR(r));
}
