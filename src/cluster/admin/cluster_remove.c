/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_remove.c - removes what Pacemaker knows of a VM. */
#include "cluster_tool.h"
#include "util.h"

/* With $word "remus-web-": "remus-web-state" is web's, and "remus-web-2-state" is not. */
#define TOPIC "substring-after(@name, $word)"
#define OF_VM                                                                                   \
	"//nvpair[@name=concat('master-', $resource) or starts-with(@name, $word) and "         \
	"(not(contains(" TOPIC ", '-')) or translate(" TOPIC ", '" DIGITS "', '')='alert-' or " \
	"contains(' own-ticket forced-off in-force ', concat(' ', " TOPIC ", ' ')))]/@name"

/* Both shells also delete the clone, and the references in constraints, sets and tags, without
 * which the CIB would not validate. */
static int delete_resource(const char *id, char *err, size_t err_bytes)
{
	int rc = cluster_do(ARGS("pcs", "resource", "delete", id), err, err_bytes);

	if (rc == -ENOENT)
		rc = cluster_do(ARGS("crm", "configure", "delete", id), err, err_bytes);
	if (rc != -ENOENT)
		return rc;
	return set_err(err, err_bytes, rc,
		       "neither pcs nor crm is installed: delete the resource %s, and try again",
		       id);
}

static int delete_attributes(struct cluster *c, const char *node, const char *prefix, char *err,
			     size_t err_bytes)
{
	const struct xml_query q = { NODE_STATE "[@uname=$node]" OF_VM, c->resource, node, prefix };
	struct text_pool *p = &c->cib.pool;

	EACH_ITEM(name, p, xml_texts(p, cluster_document(c, DOC_CIB), q), " ")
		if (cluster_do(ARGS("attrd_updater", "--delete", "--node", node, "--name", name),
			       err, err_bytes) < 0)
			return -EIO;
	if (c->resource[0] == '\0')
		return 0;
	return cluster_do(ARGS("attrd_updater", "--delete", "--node", node, "--name",
			       pool_format(p, "%sown-ticket", prefix), "--private"),
			  err, err_bytes);
}

int cluster_remove(struct cluster *c, char *err, size_t err_bytes)
{
	struct text_pool *p = &c->cib.pool;
	const char *prefix = pool_format(p, "remus-%s-", c->vm);
	int rc = c->resource[0] == '\0' ? 0 : delete_resource(c->resource, err, err_bytes);

	EACH_ITEM(node, p, cluster_texts(c, DOC_CIB, NODE_STATE "/@uname", NULL), " ")
		if (rc == 0)
			rc = delete_attributes(c, node, prefix, err, err_bytes);
	EACH_ITEM(name, p, cluster_texts(c, DOC_CIB, CIB_CONF "/crm_config" OF_VM, prefix), " ")
		if (rc == 0)
			rc = cluster_do(ARGS("crm_attribute", "--type", "crm_config", "--set-name",
					     "remus", "--delete", "--name", name),
					err, err_bytes);
	return rc;
}
