/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pacemaker.c - the agent's effects on the cluster.  The functions that are named are those of Pacemaker
 * 2.1.5 to 3.0.  Its schema allows no character in an id that XML would have to escape. */
#include "agent_priv.h"
#include "cluster_order.h"
#include "pacemaker_tools.h"

static struct outcome delete_at(struct agent *a, const char *path)
{
	return agent_do(a, PCMK_DELETE(path));
}

/* ---- node attributes ---- */

/* One without a delay is private: it stays out of the CIB, and aborts no transition. */
static const struct {
	const char *name, *delay_s;
} topics[TOPICS] = {
	[TOPIC_WITNESSES] = { "witnesses", "0" },
	[TOPIC_UNFIT_KIND] = { "unfit_kind", NULL },
	[TOPIC_UNFIT] = { "unfit", "0" },
	[TOPIC_UNREACHABLE] = { "unreachable", "0" },
	[TOPIC_DISKS] = { "disks", "0" },
	[TOPIC_VERIFIED] = { "verified", "5" },
	[TOPIC_OPTIONS] = { "options", "0" },
	[TOPIC_MET] = { "met", NULL },
	[TOPIC_STATE] = { "state", "0" },
	[TOPIC_PARAMETERS] = { "parameters", "0" },
	[TOPIC_WAITS] = { "waits", "0" },
	[TOPIC_FORCED_OFF] = { "forced-off", "0" },
	[TOPIC_RETRY] = { "retry", "0" },
	[TOPIC_OWN_TICKET] = { "own-ticket", NULL },
	[TOPIC_FOLLOWS] = { "follows", NULL },
	[TOPIC_START_CHECK] = { "start-check", NULL },
	[TOPIC_UNPROTECTED_SINCE] = { "unprotected_since", "2" },
	[TOPIC_PEER] = { "peer", "5" },
	[TOPIC_STATS] = { "stats", "5" },
	[TOPIC_RECOVERIES] = { "recoveries", "5" },
	[TOPIC_UNPROTECTED] = { "unprotected", "2" },
	[TOPIC_EPOCH] = { "epoch", "5" },
	[TOPIC_LAG] = { "lag_ms", "5" },
	[TOPIC_RATIO] = { "ratio", "5" },
	[TOPIC_PAUSE] = { "pause_p99_us", "5" },
	[TOPIC_DISKS_DIFFER] = { "disks_differ_mb", "5" },
};

/* For a statistic that is to stay out of the CIB, but that attrd has as a public one already. */
#define HIDING_DELAY_S "3600"

static const char *attribute_name(struct agent *a, enum topic topic)
{
	return FORMAT(a, "remus-%s-%s", a->cluster.vm, topics[topic].name);
}

/* An objection to the options may be left from before a probe. */
static bool is_news(const struct agent *a, enum topic topic, const char *value)
{
	const char *told = a->record.told.text[topic];

	return told != NULL ? !same(told, value) : value[0] != '\0' || topic == TOPIC_OPTIONS;
}

static struct outcome update_attribute(struct agent *a, enum topic topic, const char *text)
{
	const char *name = attribute_name(a, topic), *delay_s = topics[topic].delay_s;

	if (topic >= TOPIC_UNPROTECTED && !a->facts.call.parameters.shows_statistics)
		return agent_do(a, PCMK_SET_HIDDEN(name, text, HIDING_DELAY_S));
	return agent_do(a, delay_s == NULL ? PCMK_SET_PRIVATE(name, text) :
					     PCMK_SET_ATTRIBUTE(name, text, delay_s));
}

struct outcome agent_tell(struct agent *a, const struct step *s)
{
	bool deletes = s->text == NULL || s->text[0] == '\0';
	struct outcome o;

	if (s->nodes != 0 && topics[s->topic].delay_s != NULL)
		return agent_do(a, PCMK_SET_ATTRIBUTE_ON(NODE(a, s->nodes),
							 attribute_name(a, s->topic), s->text));
	if (s->nodes != 0)
		return agent_do(a, PCMK_SET_PRIVATE_ON(NODE(a, s->nodes),
						       attribute_name(a, s->topic), s->text));
	if (s->topic < NOTED_TOPICS && s->text != NULL && !is_news(a, s->topic, s->text))
		return DONE;
	if (!deletes && s->warning != NULL)
		agent_log(a, LOG_WARNING, s->warning);
	o = update_attribute(a, s->topic, deletes ? NULL : s->text);
	if (s->topic < NOTED_TOPICS && o.reply == REPLY_DONE)
		a->record.told.text[s->topic] = s->text;
	a->statistic[s->topic] = deletes ? "" : s->text;
	return o;
}

/* A change of the delay makes attrd write at once (attrd_update_dampening()). */
struct outcome agent_hide_statistics(struct agent *a, __attribute__((unused)) const struct step *s)
{
	struct outcome o = DONE;

	for (enum topic topic = TOPIC_UNPROTECTED; topic < TOPICS && o.reply == REPLY_DONE;
	     topic++) {
		o = update_attribute(a, topic, NULL);
		if (o.reply == REPLY_DONE)
			o = agent_do(a, PCMK_SET_DELAY(attribute_name(a, topic), "0"));
	}
	return o;
}

struct outcome agent_refresh_attributes(struct agent *a,
					__attribute__((unused)) const struct step *s)
{
	return agent_do(a, PCMK_WRITE_ATTRIBUTES);
}

/* With the ids that attrd would use. */
struct outcome agent_write_statistics(struct agent *a, __attribute__((unused)) const struct step *s)
{
	const char *set = FORMAT(a, "status-%s", agent_meta(a, "on_node_uuid")), *shown = "",
		   *hidden = "";
	bool shows = a->facts.call.parameters.shows_statistics;
	struct outcome o = DONE;

	if (!a->record.writes_statistics)
		return DONE;
	for (enum topic topic = TOPIC_UNPROTECTED; topic < TOPICS; topic++) {
		const char *name = attribute_name(a, topic),
			   *value = shows ? a->statistic[topic] : "";

		if (value != NULL && value[0] != '\0')
			shown = FORMAT(a, "%s<nvpair id='%s-%s' name='%s' value='%s'/>", shown, set,
				       name, name, value);
		else if (value != NULL)
			hidden = FORMAT(a, "%s or @id='%s-%s'", hidden, set, name);
		a->statistic[topic] = NULL;
	}
	if (hidden[0] != '\0')
		o = agent_do(a,
			     PCMK_DELETE_ALL(FORMAT(a, "/cib/status//nvpair[false()%s]", hidden)));
	if (o.reply == REPLY_DONE)
		a->record.writes_statistics = shows && is_guest(a->record.told.state);
	if (shown[0] == '\0' || o.reply != REPLY_DONE)
		return o;
	return agent_do(
		a, PCMK_MODIFY("status",
			       FORMAT(a, "<instance_attributes id='%s'>%s</instance_attributes>",
				      set, shown)));
}

struct outcome agent_set_score(struct agent *a, const struct step *s)
{
	const char *change = s->score != SCORE_NONE ?
				     FORMAT(a, "--update=%s", agent_score_text(a->pool, s->score)) :
				     "-D";
	const char *const *own = PCMK_OWN_SCORE(change);

	if (s->nodes != 0)
		return agent_do(a,
				PCMK_SCORE_ON(NODE(a, s->nodes),
					      FORMAT(a, "master-%s", a->cluster.resource), change));
	a->ops->join(a->ctx); /* a score that was begun must not come last */
	return s->kind == STEP_BEGIN_SCORE && a->ops->spawn(a->ctx, own, SPAWN_BESIDE) > 0 ?
		       DONE :
		       agent_do(a, own);
}

/*
 * ---- on-fail=block ----
 *
 * An attribute of the op outranks every other source of on-fail.  The former value is stored beside it, so
 * that any node can restore it: that value, or "default", or "absent" if there was no op.  agents/vm
 * writes the same while this program is missing.
 */

struct outcome agent_block(struct agent *a, const struct step *s)
{
	const char *action = s->name;
	const xmlNode *op =
		cluster_find(&a->cluster, DOC_CIB, PRIMITIVE "/operations/op[@name=$word]", action);
	const char *own = FORMAT(a, "%s" HOLD_INFIX "%s", a->cluster.resource, action);
	const char *former = op != NULL ? xml_word(a->pool, op, "on-fail") : "absent";
	const char *identity = op != NULL ?
				       FORMAT(a, "id='%s'", xml_word(a->pool, op, "id")) :
				       FORMAT(a, "id='%s' name='%s' interval='0s'", own, action);

	if (!cluster_is(&a->cluster, CLUSTER_CIB_READ))
		return REFUSED(a, "cibadmin --query fails");
	if (same(former, "block"))
		return DONE;
	return agent_do(
		a,
		PCMK_MODIFY(
			"resources",
			FORMAT(a,
			       "<primitive id='%s'><operations><op %s on-fail='block'><meta_attributes id='%s-meta'>"
			       "<nvpair id='%s-former' name='remus-on-fail' value='%s'/></meta_attributes></op></operations></primitive>",
			       a->cluster.resource, identity, own, own,
			       former[0] != '\0' ? former : "default")));
}

struct outcome agent_unblock(struct agent *a, const struct step *s)
{
	const char *id = FORMAT(a, "%s" HOLD_INFIX "%s-meta", a->cluster.resource, s->name);
	const char *place = FORMAT(a,
				   "//primitive[@id='%s']/operations/op[meta_attributes/@id='%s']",
				   a->cluster.resource, id);
	const char *former =
		cluster_texts(&a->cluster, DOC_CIB, "//op/*[@id=$word]/nvpair/@value", id);
	xmlNode *op = cluster_find(&a->cluster, DOC_CIB, place, NULL);

	if (op == NULL || same(former, "absent"))
		return op == NULL ? DONE : delete_at(a, place);
	cib_drop(cluster_cib(&a->cluster), "//op/*[@id=$word]", id);
	xmlUnsetProp(op, BAD_CAST "on-fail");
	if (!same(former, "default"))
		xml_set(a->pool, op, "on-fail", former);
	return agent_do(a, PCMK_REPLACE(place, xml_text(a->pool, op)));
}

/* ---- the resource's history ---- */

/* It erases the instance's whole history, but only if that failure is listed (clear_rsc_failures() in
 * tools/crm_resource_runtime.c). */
struct outcome agent_clean_up(struct agent *a, const struct step *s)
{
	const char *node = NODE(a, s->nodes), *operation = s->name, *interval = "0";

	if (operation == NULL) {
		const xmlNode *entry = cluster_find(
			&a->cluster, DOC_CIB, NODE_STATE "[@uname=$word]/" LAST_FAILURE, node);

		if (entry == NULL)
			return DONE;
		operation = xml_word(a->pool, entry, "operation");
		interval = xml_word(a->pool, entry, "interval");
	}
	return agent_do(a, PCMK_CLEAN_UP(a->cluster.resource, node, operation,
					 FORMAT(a, "%sms", interval)));
}

struct outcome agent_report_failure(struct agent *a, const struct step *s)
{
	return agent_do(a, PCMK_FAIL(a->cluster.resource, NODE(a, s->nodes)));
}

/* For an offline node it only deletes the resource's history from the CIB (send_lrm_rsc_op() in
 * tools/crm_resource_runtime.c, 2.1.5 to 3.0).  A member is probed again. */
struct outcome agent_refresh_node(struct agent *a, const struct step *s)
{
	return agent_do(a, PCMK_REFRESH(a->cluster.resource, NODE(a, s->nodes)));
}

/* The DC records a fencing that it has not asked for, too (handle_fence_notification() in
 * daemons/controld/controld_fencing.c). */
struct outcome agent_fence(struct agent *a, const struct step *s)
{
	const char *action = cib_fencing_property(cluster_cib(&a->cluster), "action");

	return agent_do(a, PCMK_FENCE(NODE(a, s->nodes), !is_one_of(action, "off poweroff")));
}

struct outcome agent_delete_unique_history(struct agent *a,
					   __attribute__((unused)) const struct step *s)
{
	return agent_do(a, PCMK_DELETE_ALL(FORMAT(a, "//lrm_resource[starts-with(@id,'%s:')]",
						  a->cluster.resource)));
}

/* ---- the configuration ---- */

static const char *clone_id(struct agent *a, const char *resource)
{
	return cib_clone_of(cluster_cib(&a->cluster), resource);
}

struct outcome agent_record_ticket(struct agent *a, const struct step *s)
{
	return agent_do(a, PCMK_SET_PROPERTY(FORMAT(a, "remus-%s-ticket", a->cluster.vm), s->text));
}

static struct outcome set_option(struct agent *a, const char *clone, const char *name,
				 const char *value)
{
	return agent_do(a, PCMK_SET_META(clone, name, value));
}

struct outcome agent_set_option(struct agent *a, const struct step *s)
{
	return set_option(a, clone_id(a, a->cluster.resource), s->name, s->text);
}

struct outcome agent_uninterleave(struct agent *a, __attribute__((unused)) const struct step *s)
{
	EACH_ITEM(clone, a->pool, cib_misordered_vms(cluster_cib(&a->cluster)), BLANKS) {
		struct outcome o = set_option(a, clone, UNINTERLEAVED_OPTION, "true");

		if (o.reply == REPLY_DONE)
			o = set_option(a, clone, "interleave", "false");
		if (o.reply != REPLY_DONE)
			return o;
		agent_log(
			a, LOG_WARNING,
			FORMAT(a,
			       "the clone %s gets interleave=false: it is ordered after a clone that does not run on every node",
			       clone));
	}
	return DONE;
}

struct outcome agent_constrain(struct agent *a, const struct step *s)
{
	const char *resource = s->resource != NULL ? s->resource : a->cluster.resource;
	const char *id = FORMAT(a, "%s%s", resource, s->name);

	if (s->text == NULL)
		return delete_at(a, FORMAT(a, "//rsc_location[@id='%s']", id));
	return agent_do(
		a, PCMK_CREATE("constraints",
			       FORMAT(a, "<rsc_location id='%s' rsc='%s' node='%s' score='%s'/>",
				      id, clone_id(a, resource), NODE(a, s->nodes), s->text)));
}

struct outcome agent_end_evictions(struct agent *a, __attribute__((unused)) const struct step *s)
{
	struct outcome o = DONE;

	EACH_ITEM(id, a->pool, cluster_texts(&a->cluster, DOC_CIB, EVICTIONS "/@id", NULL), BLANKS)
		if (o.reply == REPLY_DONE)
			o = delete_at(a, FORMAT(a, "//rsc_location[@id='%s']", id));
	return o;
}

/* ---- all of them ---- */

struct outcome agent_pacemaker_step(struct agent *a, const struct step *s, agent_effect *effect,
				    const char *purpose)
{
	const char *name = s->kind == STEP_TELL ? topics[s->topic].name : s->name;
	struct outcome o = effect(a, s);

	if (o.reply != REPLY_DONE)
		agent_log(a, LOG_WARNING,
			  FORMAT(a, "cannot %s%s%s%s: %s", purpose, name != NULL ? name : "",
				 s->nodes != 0 ? " on " : "", NODE(a, s->nodes), o.why));
	return o;
}
