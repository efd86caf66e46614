/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster.c - asks Pacemaker's tools, and turns names into nodes.  cluster_facts.c has the facts. */
#include "cluster.h"

#include <stdio.h>

#include "config_value.h"
#include "pacemaker_tools.h"

void cluster_forget(struct cluster *c)
{
	for (enum cluster_document d = 0; d < CLUSTER_DOCUMENTS; d++) {
		xmlFreeDoc(c->document[d]);
		c->document[d] = NULL;
		c->asked[d] = false;
	}
	c->cib.doc = NULL;
}

void cluster_close(struct cluster *c)
{
	cluster_forget(c);
	cib_free(&c->cib);
}

/* Pacemaker supports 32 nodes, and remote ones are left out by the queries. */
node_set cluster_named(struct cluster *c, const char *names)
{
	node_set nodes = 0;

	EACH_ITEM(name, &c->cib.pool, names, BLANKS) {
		unsigned int i = 0;

		while (i < c->names.n && !same(c->names.name[i], name))
			i++;
		if (i == NODES_MAX)
			c->cib.pool.give_up(c->cib.pool.ctx);
		else if (i == c->names.n)
			c->names.name[c->names.n++] = name;
		nodes |= (node_set)1 << i % NODES_MAX;
	}
	return nodes;
}

const char *cluster_names(struct cluster *c, node_set nodes)
{
	struct text names = { .pool = &c->cib.pool };

	EACH_OF(node, nodes)
		text_add(&names, " ", "%s", node_name_of(&c->names, node));
	return text_end(&names);
}

/* From attrd, because the CIB gets attributes late, and private ones never.  It prints lines
 * `name="NAME" host="NODE" value="VALUE"`; the value is not escaped, and one that was deleted is
 * empty (attribute_default() in lib/pacemaker/pcmk_output.c, 2.1.5 to 3.0). */
node_set cluster_attribute(struct cluster *c, const char *owner, const char *topic,
			   const char *value[NODES_MAX])
{
	struct text_pool *p = &c->cib.pool;
	const char *name = pool_format(p, "remus-%s-%s", owner, topic);
	const char *output = c->query(c, PCMK_QUERY_ATTRIBUTE(name), true, 0);
	node_set nodes = 0, node;

	EACH_ITEM(line, p, output != NULL ? output : "", "\n") {
		char host[256];
		int at = 0;

		if (sscanf(line, "name=\"%*[^\"]\" host=\"%255[^\" \t]\" value=\"%n", host, &at) !=
			    1 ||
		    at == 0 || strlen(line + at) < 2)
			continue;
		node = cluster_named(c, host);
		value[__builtin_ctzll(node)] = pool_part(p, line + at, strlen(line + at) - 1);
		nodes |= node;
	}
	return nodes;
}

/* <nodes><node name="NODE" value="VALUE"/>, so that all facts are found in one way. */
static xmlDoc *attribute_document(struct cluster *c, const char *topic)
{
	struct text_pool *p = &c->cib.pool;
	xmlDoc *doc = pool_need(p, xml_parse("<nodes/>"));
	const char *value[NODES_MAX] = { NULL };

	EACH_OF(node, cluster_attribute(c, c->vm, topic, value)) {
		xmlNode *e = xml_append(p, xmlDocGetRootElement(doc), "node", NULL);

		xml_set(p, e, "name", node_name_of(&c->names, node));
		xml_set(p, e, "value", value[__builtin_ctzll(node)]);
	}
	return doc;
}

/* A node that rejoins without a restart does not learn of the others' fencing orders by itself.  They
 * arrive when another node runs --broadcast, which lists nothing; the answers to its own are dropped
 * (stonith_fence_history()).  Only --verbose lists pending ones (pcmk__fence_history(); 2.1.5 to 3.0). */
xmlDoc *cluster_document(struct cluster *c, enum cluster_document which)
{
	static const char *const topic[CLUSTER_DOCUMENTS] = {
		[DOC_STATES] = "state",
		[DOC_WITNESSES] = "witnesses",
		[DOC_FOLLOWS] = "follows",
		[DOC_MET] = "met",
		[DOC_START_CHECK] = "start-check",
	};
	const char *const *const tool[CLUSTER_DOCUMENTS] = {
		[DOC_CIB] = PCMK_CIB,
		[DOC_STATUS] = PCMK_STATUS,
		[DOC_LOCATION] = PCMK_LOCATE(c->resource),
		[DOC_FENCINGS] = PCMK_FENCINGS,
	};

	if (!c->asked[which] && which == DOC_FENCINGS)
		c->query(c, PCMK_GATHER_FENCINGS, false, 0);
	if (!c->asked[which])
		c->document[which] = tool[which] != NULL ?
					     xml_parse(c->query(c, tool[which], false, 0)) :
					     attribute_document(c, topic[which]);
	c->asked[which] = true;
	return c->document[which];
}

struct cib *cluster_cib(struct cluster *c)
{
	c->cib.doc = cluster_document(c, DOC_CIB);
	return &c->cib;
}

xmlNode *cluster_find(struct cluster *c, enum cluster_document in, const char *path,
		      const char *word)
{
	return xml_first(&c->cib.pool, cluster_document(c, in),
			 (struct xml_query){ path, c->resource, c->self, word });
}

const char *cluster_texts(struct cluster *c, enum cluster_document in, const char *path,
			  const char *word)
{
	return xml_texts(&c->cib.pool, cluster_document(c, in),
			 (struct xml_query){ path, c->resource, c->self, word });
}

bool cluster_parse_ticket(struct cluster *c, const char *text, struct claim *ticket)
{
	char number[24] = "", again[TICKET_STR_MAX];
	struct ticket t = { 0 };
	int fields = sscanf(text, "%23[0-9] %*[a-z](%64[^,)],%64[^)]", number, t.holder, t.backup);

	_Static_assert(VM_NAME_MAX == 64, "the format has the length of a name");
	if (fields > 1)
		t.state = fields == 3 ? TICKET_PROTECTED : TICKET_ALONE;
	if (parse_uint(number, 0, TICKET_GENERATION_MAX, &t.generation) < 0 ||
	    (fields > 1 && !vm_name_ok(t.holder)) || (fields > 2 && !vm_name_ok(t.backup)) ||
	    !same(text, pool_format(&c->cib.pool, "%s %s", number,
				    ticket_to_str(&t, again, sizeof(again)))))
		return false;
	*ticket = (struct claim){ t.generation, t.state, cluster_named(c, t.holder),
				  cluster_named(c, t.backup) };
	return true;
}

/* A loss of power may lose its latest change. */
bool cluster_ticket(struct cluster *c, struct claim *ticket)
{
	const char *text = cluster_texts(
		c, DOC_CIB,
		CIB_CONF
		"/crm_config/*[@id='remus']/nvpair[@name=concat('remus-', $word, '-ticket')]/@value",
		c->vm);

	*ticket = (struct claim){ 0 };
	return c->document[DOC_CIB] != NULL &&
	       (text[0] == '\0' || cluster_parse_ticket(c, text, ticket));
}
