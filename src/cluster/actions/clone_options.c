/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clone_options.c - a VM has one guest and one backup, and some options of a clone assume otherwise.
 *
 * What is missing, and harmless to add, is added; what somebody has chosen is told, with its reason.
 * Nothing is refused: the VM runs.  Pacemaker passes few of the options to an agent, and a recurring
 * monitor keeps those of the day on which it was scheduled, so the configuration is asked.
 */
#include "agent/agent_priv.h"

#define OPTIONS_EVERY_S 600

#define NOT_TWO "the guest and its backup are one VM, not two services"

/* Lines NAME=VALUE; the first one of a name counts. */
struct options {
	struct agent *a;
	const char *of_clone;	 /* NULL: nobody tells, for a promotable clone has at least one */
	const char *of_resource; /* those of the primitive first */
	struct text objections;
};

static const char *options_at(struct agent *a, const char *place)
{
	const struct xml_query q = { .path = ra_text(a, "%s/meta_attributes/nvpair[@value]", place),
				     .resource = a->resource };
	struct text lines = { .pool = a->pool };
	xmlNodeSet *pairs;

	if (ra_cib(a) == NULL)
		return "";
	pairs = xml_find(a->pool, a->cib, q);
	for (int i = 0; i < pairs->nodeNr; i++)
		text_add(&lines, "", "%s=%s\n", xml_word(a->pool, pairs->nodeTab[i], "name"),
			 pool_blank(a->pool, xml_word(a->pool, pairs->nodeTab[i], "value"), "\n"));
	xmlXPathFreeNodeSet(pairs);
	return text_end(&lines);
}

static struct options ask_options(struct agent *a)
{
	const char *clone = options_at(a, CLONE);
	const char *inherited =
		ra_text(a, "%s%s", clone, options_at(a, "/cib/configuration/rsc_defaults"));

	return (struct options){
		.a = a,
		.of_clone = clone[0] != '\0' ? inherited : NULL,
		.of_resource = ra_text(a, "%s%s", options_at(a, PRIMITIVE), inherited),
		.objections.pool = a->pool,
	};
}

/* These two give NULL if it is not set. */
static const char *of_clone(const struct options *o, const char *name)
{
	return definition_find(o->a->pool, o->of_clone, name);
}

static const char *of_resource(const struct options *o, const char *name)
{
	return definition_find(o->a->pool, o->of_resource, name);
}

static bool is_none_of(const char *value, const char *allowed)
{
	return value != NULL && !decide_one_of(value, allowed);
}

const char *ra_clone_id(struct agent *a)
{
	return ra_cib_texts(a, CLONE "/@id", NULL, NULL);
}

/* Of the clone itself: crm_resource would prefer the primitive, where pcs writes what stands behind
 * "promotable meta", and where these options have no effect.  False with why. */
static bool put_right(struct agent *a, const char *option, const char *value, const char *reason)
{
	const char *clone = ra_clone_id(a);

	if (!ra_do(a, WORDS("crm_resource", "--resource", clone, "--force", "--meta",
			    "--set-parameter", option, "--parameter-value", value))) {
		ra_log(a, LOG_WARNING, "cannot give the clone %s=%s: %s", option, value, a->why);
		return ra_because(a, "%s=%s is needed: %s (pcs resource meta %s %s=%s)", option,
				  value, reason, clone, option, value);
	}
	ra_log(a, LOG_WARNING, "the clone %s gets %s=%s: %s", clone, option, value, reason);
	return true;
}

/* ---- now and then ---- */

#define OBJECT(o, ...) text_add(&(o)->objections, "; ", __VA_ARGS__)

static void complete(struct options *o, const char *option, const char *value, const char *reason)
{
	if (!put_right(o->a, option, value, reason))
		OBJECT(o, "%s", o->a->why);
}

#define ONE_BACKUP "a VM has one primary and one backup"
#define NEEDS_NOTIFY "notifications tell the agent that the peer was stopped or fenced"

static void complete_clone(struct options *o)
{
	const char *limit = of_clone(o, "promoted-max") != NULL ? "promoted-max" : "master-max";

	if (ra_is_of_many(o->a) && of_clone(o, "clone-max") == NULL)
		complete(o, "clone-max", "2", ONE_BACKUP);
	if (!xml_is_true(of_clone(o, "notify")))
		complete(o, "notify", "true", NEEDS_NOTIFY);
	if (of_clone(o, "interleave") == NULL)
		complete(
			o, "interleave", "true",
			"without it, Pacemaker restarts the guest when a clone that is ordered before "
			"it starts on the other node");
	if (is_none_of(of_clone(o, limit), "0 1"))
		complete(o, limit, "1", ONE_COPY);
}

static void judge_clone(struct options *o)
{
	const char *interleave = of_clone(o, "interleave"),
		   *unique = of_clone(o, "globally-unique");
	const char *per_node = of_clone(o, "clone-node-max"), *instances = of_clone(o, "clone-max");

	if (interleave != NULL && !xml_is_true(interleave))
		OBJECT(o,
		       "interleave=%s restarts the guest when a clone that is ordered before it starts "
		       "on the other node: set it to true",
		       interleave);
	if (xml_is_true(unique))
		OBJECT(o,
		       "globally-unique=%s treats the guest and its backup as two services: set it to "
		       "false",
		       unique);
	if (is_none_of(per_node, "0 1"))
		OBJECT(o, "clone-node-max=%s: a node has only one instance of a VM: remove it",
		       per_node);
	if (instances != NULL && same(instances, "1"))
		OBJECT(o, "clone-max=1 leaves no instance for the backup: set it to 2");
	if (is_none_of(instances, "1 2") && ra_is_of_many(o->a))
		OBJECT(o,
		       "clone-max=%s: a VM has one backup, and further instances would stay empty: set "
		       "it to 2",
		       instances);
}

static void judge_resource(struct options *o)
{
	const char *migrate = of_resource(o, "allow-migrate"), *needs = of_resource(o, "requires");

	if (xml_is_true(migrate))
		OBJECT(o, "allow-migrate=%s: a VM moves by promotion: remove it", migrate);
	if (is_none_of(needs, "fencing unfencing") && !ra_has_set_requires(o->a))
		OBJECT(o,
		       "requires=%s lets the backup take over before the other node is fenced: remove it",
		       needs);
	if (is_none_of(of_resource(o, "migration-threshold"), "0 INFINITY") &&
	    of_resource(o, "failure-timeout") == NULL)
		OBJECT(o,
		       "migration-threshold: after that many failures a node gets no backup until "
		       "pcs resource cleanup: set failure-timeout too");
}

void ra_attend_options(struct agent *a)
{
	struct options o;
	const char *wrong;

	ra_notes_read(a);
	if (ra_now(a) - a->told.looked_at_options < OPTIONS_EVERY_S)
		return;
	a->told.looked_at_options = ra_now(a);
	ra_notes_write(a);
	/* A node that died in a refusal has left these. */
	ra_unblock(a);
	ra_drop_preference(a);
	if (!ra_exists(a, F_AVOIDED))
		ra_drop_bans(a);
	if (!a->s.ticket_leads) /* the VM may have lost its witnesses while it was stopped */
		(void)ra_end_following(a); /* it logs a failure */
	o = ask_options(a);
	if (o.of_clone == NULL)
		return;
	complete_clone(&o);
	judge_clone(&o);
	judge_resource(&o);
	wrong = text_end(&o.objections);
	if (!same(wrong, a->told.options) && ra_advise(a, "options", wrong)) {
		a->told.options = wrong;
		ra_notes_write(a);
	}
}

/* Before Pacemaker starts one on each node: of surplus instances it stops any, also the one that has
 * the disks.  So the probe does it, which a start waits for. */
void ra_limit_instances(struct agent *a)
{
	struct options o;

	if (same(ra_meta(a, "clone_max"), "2") || !definition_has_many(a->pool, ra_definition(a)))
		return;
	o = ask_options(a);
	if (o.of_clone == NULL || of_clone(&o, "clone-max") != NULL)
		return;
	/* By notifications the two instances find each other, which the first boot needs. */
	if (of_clone(&o, "notify") == NULL)
		put_right(a, "notify", "true", NEEDS_NOTIFY);
	put_right(a, "clone-max", "2", ONE_BACKUP);
}

/* ---- two promoted instances ---- */

static bool allows_second(struct agent *a)
{
	const char *limit = ra_meta(a, "promoted_max");

	return limit[0] != '\0' && is_none_of(limit, "0 1");
}

/* With promoted-max above 1, Pacemaker promotes the backup while the guest runs on the other node.  A
 * promotion proves nothing then. */
bool ra_may_be_second(struct agent *a)
{
	const char *peer = a->s.peer;

	if (!allows_second(a))
		return false;
	if (ra_is_member(a, peer))
		return ra_says(a, peer, "state", "primary") && !steps_down(a, peer);
	return !ra_is_fenced(a, peer);
}

/* The node that runs the guest is told of it before.  Pacemaker sees the changed option before the
 * answer to this notification, drops its transition, and thinks again. */
void ra_forbid_second(struct agent *a)
{
	if (!allows_second(a) || !decide_one_of(a->self, a->plan.promoted) ||
	    steps_down(a, a->self))
		return;
	put_right(a, "promoted-max", "1", ONE_COPY);
	ra_sleep(a, 500);
}

/*
 * ---- a clone that becomes something else ----
 *
 * With globally-unique=true Pacemaker takes VM:0 and VM:1 for new resources, and the VM that runs for
 * one that was removed: it probes those and ends this.  With promotable=false, or without the clone,
 * it ends what it had promoted.  Nobody has asked for an end of the VM in any of these cases
 * (create_fake_resource(), unpack_find_resource() and process_rsc_state() in lib/pengine/unpack.c of
 * 2.1.5 to 3.0).
 */

/* As the option is set back, Pacemaker forgets the new names; had they an instance that runs, it
 * would be ended as one too many. */
bool ra_is_of_new_name(struct agent *a)
{
	return a->probe && xml_is_true(ra_meta(a, "globally_unique")) &&
	       put_right(a, "globally-unique", "false", NOT_TWO);
}

/* The result of that probe stays in the cluster's status until the node leaves.  Once the VM is
 * stopped, crm_mon before 3.0 crashes over it, and with it `pcs resource enable` (node_history_list()
 * in lib/pengine/pe_output.c). */
void ra_forget_new_names(struct agent *a)
{
	const char *entries = ra_text(a, "//lrm_resource[starts-with(@id,'%s:')]", a->resource);

	if (!ra_do(a, WORDS("cibadmin", "--delete-all", "--force", "--xpath", entries)))
		ra_log(a, LOG_DEBUG, "cannot delete %s: %s", entries, a->why);
}

/* The option is set back where that can be.  Each action of a transition has on_node, and each
 * instance of a promotable clone has promoted_max.  An option may be right again by now: nodes act
 * side by side. */
const char *ra_misled(struct agent *a)
{
	const char *role;
	struct options o;
	xmlNode *clone;

	if (ra_meta(a, "on_node")[0] == '\0' || ra_meta(a, "promoted_max")[0] != '\0' ||
	    ra_cib_has(a, PRIMITIVE, NULL, NULL) != MAYBE_YES)
		return NULL;
	o = ask_options(a);
	role = of_resource(&o, "target-role");
	if (role != NULL && same(role, "Stopped"))
		return NULL;
	clone = ra_cib_first(a, CLONE, NULL, NULL);
	if (clone == NULL)
		return ra_text(a, "%s is not a clone: pcs resource promotable %s makes it one",
			       a->resource, a->resource);
	if (xml_is(clone, "clone") &&
	    ((xml_is_true(of_resource(&o, "globally-unique")) &&
	      !put_right(a, "globally-unique", "false", NOT_TWO)) ||
	     (!xml_is_true(of_resource(&o, "promotable")) &&
	      !put_right(a, "promotable", "true", "the guest runs on the promoted node"))))
		return NULL;
	return "the clone's options changed its resource type";
}
