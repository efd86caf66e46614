/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_facts.c - what Pacemaker knows.
 *
 * Most of it is in the CIB.  Membership and quorum come from crm_node, because the CIB has them only
 * once a DC has written them.  Node attributes come from attrd, because the CIB gets them late, and
 * the private ones never.
 */
#include <strings.h>

#include "agent/agent_priv.h"
#include "decide_ticket.h"

#define NODE_STATE "/cib/status/node_state"
#define LATEST HISTORY "[@id=concat($resource, '_last_0')]"
#define CRM_MON WORDS("crm_mon", "--one-shot", "--output-as=xml")

/* ---- XML ---- */

static xmlDoc *ask_xml(struct agent *a, const char *const *argv)
{
	const struct agent_program tool = { .argv = argv };
	const char *output;

	return a->ops->run(a->ctx, &tool, &output) == 0 ? xml_parse(output, strlen(output)) : NULL;
}

xmlDoc *ra_cib(struct agent *a)
{
	if (!a->cib_asked)
		a->cib = ask_xml(a, WORDS("cibadmin", "--query"));
	a->cib_asked = true;
	return a->cib;
}

void ra_cib_outdated(struct agent *a)
{
	xmlFreeDoc(a->cib);
	a->cib = NULL;
	a->cib_asked = false;
}

static enum maybe has(struct agent *a, xmlDoc *doc, const char *path, const char *node,
		      const char *word)
{
	const struct xml_query q = { path, a->resource, node, word };

	if (doc == NULL)
		return MAYBE_UNKNOWN;
	return xml_first(a->pool, doc, q) != NULL ? MAYBE_YES : MAYBE_NO;
}

xmlNode *ra_cib_first(struct agent *a, const char *path, const char *node, const char *word)
{
	const struct xml_query q = { path, a->resource, node, word };

	return ra_cib(a) != NULL ? xml_first(a->pool, a->cib, q) : NULL;
}

enum maybe ra_cib_has(struct agent *a, const char *path, const char *node, const char *word)
{
	return has(a, ra_cib(a), path, node, word);
}

const char *ra_cib_texts(struct agent *a, const char *path, const char *node, const char *word)
{
	const struct xml_query q = { path, a->resource, node, word };

	return ra_cib(a) != NULL ? xml_texts(a->pool, a->cib, q) : "";
}

static enum maybe prints(struct agent *a, const char *const *argv, const char *path,
			 const char *node, const char *word)
{
	xmlDoc *doc = ask_xml(a, argv);
	enum maybe found = has(a, doc, path, node, word);

	xmlFreeDoc(doc);
	return found;
}

enum maybe ra_is_shown(struct agent *a, const char *path, const char *node, const char *word)
{
	return prints(a, CRM_MON, path, node, word);
}

const char *ra_shown_texts(struct agent *a, const char *path, const char *node, const char *word)
{
	const struct xml_query q = { path, a->resource, node, word };
	xmlDoc *doc = ask_xml(a, CRM_MON);
	const char *texts = doc != NULL ? xml_texts(a->pool, doc, q) : NULL;

	xmlFreeDoc(doc);
	return texts;
}

/* ---- node attributes ---- */

const char *ra_attribute_name(struct agent *a, const char *topic)
{
	return ra_text(a, "remus-%s-%s", a->name, topic);
}

/* Lines `name="NAME" host="NODE" value="VALUE"`; the value is not escaped, and one that was deleted
 * is empty (attribute_default() in lib/pacemaker/pcmk_output.c, 2.1.5 to 3.0). */
const char *ra_attribute_everywhere(struct agent *a, const char *name)
{
	const struct agent_program query = { .argv = WORDS("attrd_updater", "-Q", "-A", "-n", name),
					     .all_nodes = true };
	static const char before_host[] = "host=\"", before_value[] = "\" value=\"";
	struct text lines = { .pool = a->pool };
	const char *output;

	(void)ra_run(a, query, &output); /* it fails where no node has the attribute */
	EACH_ITEM(line, a->pool, output, "\n") {
		const char *host = strstr(line, before_host), *end = strrchr(line, '"');
		const char *host_end = host != NULL ? strstr(host, before_value) : NULL, *value;

		if (host_end == NULL)
			continue;
		host += strlen(before_host);
		value = host_end + strlen(before_value);
		if (host < host_end && value < end)
			text_add(&lines, "\n", "%.*s %.*s", (int)(host_end - host), host,
				 (int)(end - value), value);
	}
	return text_end(&lines);
}

const char *ra_reports(struct agent *a, const char *topic)
{
	return ra_attribute_everywhere(a, ra_attribute_name(a, topic));
}

const char *ra_nodes_with_state(struct agent *a)
{
	struct text nodes = { .pool = a->pool };
	struct node_line line;

	for (const char *rest = ra_reports(a, "state"); decide_next_line(&rest, &line);)
		text_add(&nodes, " ", "%s", line.node);
	return text_end(&nodes);
}

bool ra_has_primary(struct agent *a)
{
	struct node_line line;

	for (const char *rest = ra_reports(a, "state"); decide_next_line(&rest, &line);)
		if (is_primary(line.value))
			return true;
	return false;
}

bool ra_says(struct agent *a, const char *node, const char *topic, const char *begin)
{
	return decide_says(ra_reports(a, topic), node, begin);
}

/* ---- the configuration ---- */

/* A loss of power may lose its latest change. */
bool ra_cluster_ticket(struct agent *a, struct ticket *t)
{
	const char *text = ra_cib_texts(a,
					"/cib/configuration/crm_config/cluster_property_set"
					"[@id='remus']/nvpair[@name=$word]/@value",
					NULL, ra_attribute_name(a, "ticket"));

	*t = (struct ticket){ 0 };
	return ra_cib(a) != NULL && (text[0] == '\0' || decide_read_ticket(text, t));
}

/* Unknown, too, where sets disagree: their rules would decide. */
static enum maybe property(struct agent *a, const char *name, enum maybe otherwise)
{
	const char *values = ra_cib_texts(
		a, "/cib/configuration/crm_config/cluster_property_set/nvpair[@name=$word]/@value",
		NULL, name);
	bool yes = false, no = false;

	EACH_ITEM(value, a->pool, values, " ")
		*(xml_is_true(value) ? &yes : &no) = true;
	if (ra_cib(a) == NULL || (yes && no))
		return MAYBE_UNKNOWN;
	if (yes || no)
		return yes ? MAYBE_YES : MAYBE_NO;
	return otherwise;
}

/* Pacemaker 3.0.2 calls it fencing-enabled, and reads stonith-enabled where that is not set; older
 * ones know the latter alone (lib/common/options.c). */
enum maybe ra_can_fence(struct agent *a)
{
	return property(a, "fencing-enabled", property(a, "stonith-enabled", MAYBE_YES));
}

/* crm_resource applies rules and defaults, as the scheduler does.  "": it is not set. */
static const char *meta_option(struct agent *a, const char *name)
{
	const char *value = ra_query(a, WORDS("crm_resource", "--resource", a->resource, "--meta",
					      "--get-parameter", name));

	return value != NULL ? value : "";
}

bool ra_is_unmanaged(struct agent *a)
{
	const char *managed;

	if (property(a, "maintenance-mode", MAYBE_NO) == MAYBE_YES ||
	    xml_is_true(
		    ra_cib_texts(a,
				 "/cib/configuration/nodes/node[@uname=$node]/instance_attributes"
				 "/nvpair[@name='maintenance']/@value",
				 a->self, NULL)) ||
	    xml_is_true(meta_option(a, "maintenance")))
		return true;
	managed = meta_option(a, "is-managed");
	return managed[0] != '\0' && !xml_is_true(managed);
}

/* The VM is ordered after something, and a disabled resource has not stopped yet.  That covers
 * chains and sets of constraints. */
static bool holds_up_a_disable(struct agent *a)
{
	return ra_cib_has(a,
			  "/cib/configuration/constraints/rsc_order[@then=$resource or @then=" CLONE
			  "/@id or .//resource_ref/@id=" CLONE "/@id]",
			  NULL, NULL) == MAYBE_YES &&
	       ra_is_shown(a,
			   "//resource[@target_role='Stopped' or @target_role='stopped']"
			   "[@active='true']",
			   NULL, NULL) == MAYBE_YES;
}

const char *ra_order(struct agent *a)
{
	const char *role;

	/* An action without on_node is not Pacemaker's: an administrator has typed it. */
	if (ra_meta(a, "on_node")[0] == '\0' || ra_cib_has(a, PRIMITIVE, NULL, NULL) == MAYBE_NO)
		return "stop";
	role = meta_option(a, "target-role");
	if (strncasecmp(role, "stop", 4) == 0 || same(meta_option(a, "clone-max"), "0") ||
	    property(a, "stop-all-resources", MAYBE_NO) == MAYBE_YES)
		return "stop";
	if (strncasecmp(role, "unpro", 5) == 0 || strncasecmp(role, "sla", 3) == 0)
		return "pause";
	return holds_up_a_disable(a) ? "dependency" : "";
}

bool ra_is_ordered_to_stop(struct agent *a)
{
	return same(ra_order(a), "stop");
}

/* ---- nodes ---- */

/* Without quorum crm_node also fails, with CRM_EX_QUORUM (tools/crm_node.c of 2.1.5). */
bool ra_has_quorum(struct agent *a)
{
	const char *quorum = ra_query(a, WORDS("crm_node", "--quorum"));

	return quorum != NULL && same(quorum, "1");
}

/* Until the partition has a DC, the CIB still shows such a node as online. */
static bool misses_a_node(struct agent *a)
{
	const char *nodes = ra_shown_texts(
		a, "//node[not(@type='remote')][@online='true' or @unclean='true']/@name", NULL,
		NULL);
	const char *members = ra_query(a, WORDS("crm_node", "--partition"));

	if (nodes == NULL || members == NULL)
		return true;
	EACH_ITEM(node, a->pool, nodes, BLANKS)
		if (!decide_one_of(node, members))
			return true;
	return false;
}

/* A change of the CIB waits while corosync forms a new membership, and then succeeds in the smaller
 * partition too.  When the partitions merge, the other one's configuration may win. */
bool ra_is_outvoted(struct agent *a)
{
	if (ra_has_quorum(a) || !misses_a_node(a) ||
	    ra_cib_has(
		    a,
		    "/cib/configuration/crm_config//nvpair[@name='no-quorum-policy'][@value='ignore']",
		    NULL, NULL) == MAYBE_YES)
		return false;
	return !ra_because(a, "%s has lost quorum, so the other nodes may not have its ticket",
			   a->self);
}

bool ra_is_member(struct agent *a, const char *node)
{
	const char *members = ra_query(a, WORDS("crm_node", "--partition"));

	return members != NULL && decide_one_of(node, members);
}

/* A node that is just out of sight was fenced only if there is fencing, and by a partition with
 * quorum.  (With no-quorum-policy=freeze the others tell of stops, too, that nobody made.) */
static bool fences(struct agent *a)
{
	return ra_can_fence(a) == MAYBE_YES && ra_has_quorum(a);
}

bool ra_is_gone_for_sure(struct agent *a, const char *node)
{
	/* With requires=nothing, Pacemaker tells of a stop before the fencing. */
	return ra_is_member(a, node) ||
	       (fences(a) && (!a->s.ticket_leads || ra_is_offline_and_clean(a, node)));
}

/* A node that has left is unclean until it is fenced. */
bool ra_is_offline_and_clean(struct agent *a, const char *node)
{
	return ra_is_shown(a, "//node[@name=$node][@online='false'][@unclean='false']", node,
			   NULL) == MAYBE_YES;
}

bool ra_is_fenced(struct agent *a, const char *node)
{
	return !ra_is_member(a, node) && fences(a) && ra_is_offline_and_clean(a, node);
}

/* A node that rejoins without a restart does not learn of the others' orders by itself.  With
 * --broadcast it does, though after this query (stonith_fence_history() in
 * daemons/fenced/fenced_history.c of 2.1.5 to 3.0). */
bool ra_has_pending_fencing(struct agent *a, const char *node)
{
	return prints(a,
		      WORDS("stonith_admin", "--history", node, "--broadcast", "--output-as=xml"),
		      "//fence_event[@target=$node][@status='pending']", node, NULL) == MAYBE_YES;
}

/* The controller requests a shutdown by this node attribute, whose value is a time or 0
 * (pe__shutdown_requested() in lib/pengine/utils.c of 2.1.5 to 3.0). */
const char *ra_leaving(struct agent *a)
{
	return ra_cib_texts(a,
			    NODE_STATE
			    "[transient_attributes//nvpair[@name='shutdown'][@value!='0']]/@uname",
			    NULL, NULL);
}

/* ---- the resource's history ---- */

/* Of a stop or of a probe. */
bool ra_has_stopped(struct agent *a, const char *node)
{
	return ra_cib_has(a,
			  NODE_STATE "[@uname=$node][@join='member']" LATEST
				     "[@operation='stop' and @rc-code='0' or @rc-code='7']",
			  node, NULL) == MAYBE_YES;
}

/* The controller records an action as pending before it runs it, unless record-pending is false
 * (controld_record_pending_op() in daemons/controld, 2.1.5 to 3.0). */
enum maybe ra_is_stopping(struct agent *a, const char *node)
{
	return ra_cib_has(a,
			  NODE_STATE "[@uname=$node]" LATEST "[@operation='stop'][@op-status='-1']",
			  node, NULL);
}

/* 193 is the code of a pending action. */
enum maybe ra_may_be_found_promoted(struct agent *a, const char *node)
{
	return ra_cib_has(a,
			  NODE_STATE
			  "[@uname=$node][@join='member'][not(." LATEST
			  "[@operation!='monitor' or @rc-code!='193' and @rc-code!='8'])]",
			  node, NULL);
}

enum maybe ra_is_listed(struct agent *a, const char *action, const char *node)
{
	return ra_cib_has(a,
			  NODE_STATE "[$node='' or @uname=$node]" HISTORY
				     "[@operation=$word][@rc-code!='0']",
			  node, action);
}

bool ra_is_counted_unlisted(struct agent *a, const char *action)
{
	return ra_cib_has(a,
			  NODE_STATE "[@uname=$node][transient_attributes//nvpair"
				     "[@name=concat('fail-count-', $resource, '#', $word, '_0')]]"
				     "[not(." HISTORY "[@operation=$word][@rc-code='1'])]",
			  a->self, action) == MAYBE_YES;
}

/* "resource-search-list" in tools/crm_resource_print.c, 2.1.5 to 3.0. */
bool ra_believed_promoted(struct agent *a, const char *node)
{
	return prints(a,
		      WORDS("crm_resource", "--locate", "--resource", a->resource,
			    "--output-as=xml"),
		      "//node[.=$node][@state='promoted']", node, NULL) == MAYBE_YES;
}
