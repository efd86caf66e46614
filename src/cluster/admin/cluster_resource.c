/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_resource.c - creates and removes what Pacemaker knows of a VM. */
#include <inttypes.h>

#include "cluster_tool.h"
#include "pacemaker_tools.h"
#include "util.h"

static void add_pair(struct text_pool *p, xmlNode *set, const char *name, const char *value)
{
	xmlNode *pair =
		xml_append(p, set, "nvpair", pool_format(p, "%s-%s", xml_word(p, set, "id"), name));

	xml_set(p, pair, "name", name);
	xml_set(p, pair, "value", value);
}

/* As the agent's meta-data advise them.  False: those cannot be read. */
static bool add_operations(struct cluster *c, xmlNode *operations, const char *id)
{
	xmlDoc *meta = xml_parse(c->query(c, PCMK_AGENT_METADATA, false, 0));
	struct text_pool *p = &c->cib.pool;

	EACH_FOUND(action, p, meta, .path = "//action[@name!='meta-data'][@name!='validate-all']") {
		xmlNode *op = xml_append(p, operations, "op",
					 pool_format(p, "%s-%s%s", id, xml_word(p, action, "name"),
						     xml_word(p, action, "role")));

		xml_set(p, op, "interval", "0s");
		EACH_ITEM(name, p, "name interval timeout role", " ")
			if (xml_attribute(p, action, name) != NULL)
				xml_set(p, op, name, xml_word(p, action, name));
	}
	xmlFreeDoc(meta);
	return operations->children != NULL;
}

const char *cluster_vm_xml(struct cluster *c, const char *id, const char *config, char *err,
			   size_t err_bytes)
{
	struct text_pool *p = &c->cib.pool;
	xmlDoc *doc = pool_need(
		p,
		xml_parse(pool_format(
			p,
			"<clone id='%s-clone'><primitive id='%s' class='ocf' provider='remus' type='vm'/></clone>",
			id, id)));
	xmlNode *clone = xmlDocGetRootElement(doc), *primitive = xmlFirstElementChild(clone);
	xmlNode *parameters = xml_append(p, primitive, "instance_attributes",
					 pool_format(p, "%s-instance_attributes", id));
	const char *text = NULL;

	add_pair(p, parameters, "config", config);
	add_pair(p, parameters, "attributes", "brief");
	add_pair(p,
		 xml_append(p, clone, "meta_attributes",
			    pool_format(p, "%s-clone-meta_attributes", id)),
		 "promotable", "true");
	if (add_operations(c, xml_append(p, primitive, "operations", NULL), id))
		text = xml_text(p, clone);
	else
		set_err(err, err_bytes, -EIO,
			"Pacemaker does not find ocf:remus:vm: install remus-ha again");
	xmlFreeDoc(doc);
	return text;
}

int cluster_create_vm(struct cluster *c, const char *id, const char *config, const char *file,
		      char *err, size_t err_bytes)
{
	const char *clone = cluster_vm_xml(c, id, config, err, err_bytes);

	if (clone == NULL)
		return -EIO;
	return cluster_do_in(file, PCMK_CREATE("resources", clone), 0, err, err_bytes);
}

int cluster_note_known(struct cluster *c, node_set nodes, char *err, size_t err_bytes)
{
	return cluster_do(PCMK_SET_PROPERTY(pool_format(&c->cib.pool, "remus-%s-known", c->vm),
					    cluster_names(c, nodes)),
			  err, err_bytes);
}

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
	int rc = cluster_do(PCS_DELETE(id), err, err_bytes);

	if (rc == -ENOENT)
		rc = cluster_do(CRMSH_DELETE(id), err, err_bytes);
	if (rc != -ENOENT)
		return rc;
	return set_err(err, err_bytes, rc,
		       "neither pcs nor crm is installed: delete the resource %s, and try again",
		       id);
}

int cluster_check_remove(char *err, size_t err_bytes)
{
	if (cluster_do(PCS_VERSION, err, err_bytes) != -ENOENT ||
	    cluster_do(CRMSH_VERSION, err, err_bytes) != -ENOENT)
		return 0;
	return set_err(err, err_bytes, -ENOENT,
		       "neither pcs nor crm is installed, and the VM's resource has to be deleted: "
		       "install one of them");
}

static int delete_attributes(struct cluster *c, const char *node, const char *prefix, char *err,
			     size_t err_bytes)
{
	const struct xml_query q = { NODE_STATE "[@uname=$node]" OF_VM, c->resource, node, prefix };
	struct text_pool *p = &c->cib.pool;

	EACH_ITEM(name, p, xml_texts(p, cluster_document(c, DOC_CIB), q), " ")
		if (cluster_do(PCMK_DELETE_ATTRIBUTE_ON(node, name), err, err_bytes) < 0)
			return -EIO;
	if (c->resource[0] == '\0')
		return 0;
	return cluster_do(PCMK_DELETE_ATTRIBUTE_ON(node, pool_format(p, "%sown-ticket", prefix),
						   "--private"),
			  err, err_bytes);
}

/* In the form of agent_record_ticket(). */
int cluster_record_ticket(const char *vm, const struct ticket *t, char *why, size_t why_bytes)
{
	char name[VM_NAME_MAX + 16], text[TICKET_STR_MAX], value[TICKET_STR_MAX + 24];

	snprintf(name, sizeof(name), "remus-%s-ticket", vm);
	snprintf(value, sizeof(value), "%" PRIu64 " %s", t->generation,
		 ticket_to_str(t, text, sizeof(text)));
	return cluster_do(PCMK_SET_PROPERTY(name, value), why, why_bytes);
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
			rc = cluster_do(PCMK_DELETE_PROPERTY(name), err, err_bytes);
	return rc;
}
