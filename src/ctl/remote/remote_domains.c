/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remote_domains.c - the domains that a node's Xen has. */
#include "remote.h"
#include "util.h"
#include "xen_needs.h"

int node_op_domains(struct node_call *c)
{
	json_t *all = json_array();
	int rc = node_put(c, "domains", all);

	return rc < 0 || !xen_is_here() ? rc : xen_domains_read(all, c->err, sizeof(c->err));
}

int remote_domains(struct node_group *g, struct node_member *m, json_t **domains, char *err,
		   size_t err_bytes)
{
	json_t *r = NULL;
	int rc = 0;

	*domains = NULL;
	if (!m->lists_domains)
		return set_err(err, err_bytes, -ENOSYS,
			       "%s is too old to list its domains: see 'xl list' there",
			       m->node.name);
	if (node_group_call(g, m, json_pack("{s:s}", "op", "domains"), &r, err, err_bytes) !=
	    CTL_DONE)
		rc = -EIO;
	else
		*domains = json_incref(json_object_get(r, "domains"));
	json_decref(r);
	return rc;
}
