/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * failures.c - Pacemaker's list of failures: the agent adds to it, and removes what is over.
 *
 * A cleanup erases all of an instance's history, and until the next probe Pacemaker takes a running
 * guest for stopped.  So the agent deletes just the failure's entry and its count.  The node's
 * controller still remembers the entry, and lists it again for a new DC (build_active_RAs() in
 * daemons/controld/controld_execd.c of 2.1.5 to 3.0).  By then a later result has cleared it.
 */
#include <string.h>

#include "agent/agent_priv.h"

#define LAST_FAILURE HISTORY "[@id=concat($resource, '_last_failure_0')]"
#define FAILURE "/cib/status/node_state[@uname=$node]" LAST_FAILURE
/* A one-time action has followed it. */
#define IS_RECOVERED "@call-id < ../*[@id=concat($resource, '_last_0')]/@call-id"
/* A failure that nobody has forgiven has a count, except for "degraded". */
#define WAS_FORGIVEN                                                                    \
	"[@operation='asyncmon' or @interval!='0'][@rc-code='191' or " IS_RECOVERED "]" \
	"[not(ancestor::node_state//nvpair[starts-with(@name, concat('fail-count-', $resource, '#'))])]"

void ra_tell_failure(struct agent *a, const char *node)
{
	if (!ra_do(a, WORDS("crm_resource", "--fail", "--resource", a->resource, "--node", node)))
		ra_log(a, LOG_WARNING, "cannot report the failure on %s: %s", node, a->why);
}

/* Without --interval, a recurring operation's failure would stay, and crm_resource succeed
 * (clear_rsc_failures() in tools/crm_resource_runtime.c, 2.1.5 to 3.0). */
bool ra_cleanup(struct agent *a, const char *node, const char *operation, const char *ms)
{
	if (ra_do(a, WORDS("crm_resource", "--cleanup", "--resource", a->resource, "--node", node,
			   "--operation", operation, "--interval", ra_text(a, "%sms", ms))))
		return true;
	ra_log(a, LOG_WARNING, "cannot clean up %s on %s: %s", operation, node, a->why);
	return false;
}

/*
 * No later result clears a refusal, so the controller must forget it: a new DC would fence the node for
 * a failed stop.  Only the scheduler can order that without a cleanup.  It does so when the last
 * failure is a probe with other parameters (should_clear_for_param_change() in lib/pengine/unpack.c),
 * and restarts nothing if that probe precedes the start (process_rsc_history() in
 * lib/pacemaker/pcmk_sched_actions.c; both 2.1.5 to 3.0).  So the failure's entry becomes such a probe,
 * and the latest action becomes the one that has given the instance its role.
 */
#define WITHDRAWN "remus-withdrawn"
/* Of no DC, so that the entry begins a new transition. */
#define FOREIGN_KEY "0:0:%d:00000000-0000-0000-0000-000000000000"

static const char *result(struct agent *a, const char *operation, int code)
{
	return ra_text(a,
		       "operation='%s' operation_key='%s_%s_0' interval='0' op-status='0' "
		       "rc-code='%d' exit-reason='' transition-key='" FOREIGN_KEY "' "
		       "transition-magic='0:%d;" FOREIGN_KEY "'",
		       operation, a->resource, operation, code, code, code, code);
}

bool ra_withdraw_refusal(struct agent *a, const char *action, bool promoted)
{
	const char *place = ra_text(a,
				    "//node_state[@uname='%s']//lrm_resource[@id='%s']"
				    "[lrm_rsc_op[@operation='%s'][@rc-code!='0']]"
				    "[not(lrm_rsc_op[@interval='0'][@op-status='-1'])]",
				    a->self, a->resource, action);
	const char *entries = ra_text(
		a,
		"<lrm_resource id='%s'><lrm_rsc_op id='%s_last_0' %s/><lrm_rsc_op "
		"id='%s_last_failure_0' %s call-id='0' op-digest='" WITHDRAWN "'/></lrm_resource>",
		a->resource, a->resource, result(a, promoted ? "promote" : "start", OCF_SUCCESS),
		a->resource, result(a, "monitor", OCF_NOT_RUNNING));

	if (ra_do(a, WORDS("cibadmin", "--modify", "--xpath", place, "--xml-text", entries)))
		return true;
	ra_log(a, LOG_WARNING, "cannot withdraw the refusal of %s: %s", action, a->why);
	return false;
}

bool ra_is_withdrawing(struct agent *a, const char *node)
{
	return ra_cib_has(a,
			  "/cib/status/node_state[$node='' or @uname=$node]" HISTORY
			  "[@op-digest='" WITHDRAWN "']",
			  node, NULL) != MAYBE_NO;
}

/* Apart from the notes, which a probe and a stop forget, and Pacemaker's list does not. */
void ra_passes(struct agent *a, const char *node, const char *operation, const char *ms)
{
	const char *failure = ra_text(a, "%s %s %s", node, operation, ms);

	EACH_ITEM(line, a->pool, ra_read(a, F_PASSING), "\n")
		if (same(line, failure))
			return;
	if (!ra_append(a, F_PASSING, failure))
		ra_log(a, LOG_WARNING, "%s", a->why);
}

/* There are two copies. */
static bool is_covered(const struct agent *a)
{
	return a->s.link_up && (same(a->seen, SEEN_PROTECTED) || same(a->seen, SEEN_STANDBY));
}

/* In the background, for it may have to wait until the failure is listed. */
void ra_forgive_later(struct agent *a)
{
	if (is_covered(a) && ra_exists(a, F_PASSING))
		ra_run_hook(a, WORDS("forgive"));
}

/* By its call, so that a newer failure in its place stays.  The deletion aborts the transition
 * (process_op_deletion() in daemons/controld/controld_te_callbacks.c). */
static bool unlist(struct agent *a, const char *node, const xmlNode *entry)
{
	const char *suffix = ra_text(a, "%s#%s_%s", a->resource,
				     xml_word(a->pool, entry, "operation"),
				     xml_word(a->pool, entry, "interval"));
	const char *place = ra_text(
		a, "//node_state[@uname='%s']//lrm_rsc_op[@id='%s_last_failure_0'][@call-id='%s']",
		node, a->resource, xml_word(a->pool, entry, "call-id"));
	bool done = ra_do(a, WORDS("cibadmin", "--delete", "--xpath", place));

	EACH_ITEM(kind, a->pool, "fail-count last-failure", " ")
		done = done && ra_do(a, WORDS("attrd_updater", "-n",
					      ra_text(a, "%s-%s", kind, suffix), "-N", node, "-D"));
	if (!done)
		ra_log(a, LOG_WARNING, "cannot remove the failure %s on %s: %s", suffix, node,
		       a->why);
	return done;
}

/* False: it is to be tried again, as when Pacemaker has yet to recover the instance. */
static bool forgive(struct agent *a, const char *node, const char *operation, const char *ms)
{
	const char *key = ra_text(a, "%s_%s_%s", a->resource, operation, ms);
	int64_t end = ra_now(a) + LISTED_S;
	enum maybe listed;
	const xmlNode *entry;

	while ((listed = ra_is_shown(a, "//failure[@op_key=$word][@node=$node]", node, key)) ==
	       MAYBE_NO)
		if (!ra_wait(a, end, 1000))
			return true; /* somebody else has removed it */
	ra_cib_outdated(a);
	entry = ra_cib_first(
		a, FAILURE "[@operation_key=$word][@interval!='0' or " IS_RECOVERED "]", node, key);
	return listed == MAYBE_YES && entry != NULL && unlist(a, node, entry);
}

/* Of the noted operations alone: a failure of another kind stays until somebody has seen it. */
int ra_on_forgive(struct agent *a)
{
	if (!ra_status(a))
		return OCF_SUCCESS;
	ra_look(a);
	/* What comes meanwhile begins a new file. */
	if (!is_covered(a) || !ra_rename(a, F_PASSING, F_FORGIVING))
		return OCF_SUCCESS;
	EACH_ITEM(line, a->pool, ra_read(a, F_FORGIVING), "\n") {
		const char *rest = line, *node = pool_next(a->pool, &rest, " ");
		const char *operation = pool_next(a->pool, &rest, " ");
		const char *ms = pool_next(a->pool, &rest, " ");

		if (node != NULL && operation != NULL && ms != NULL &&
		    !forgive(a, node, operation, ms))
			ra_passes(a, node, operation, ms);
	}
	ra_remove(a, F_FORGIVING);
	return OCF_SUCCESS;
}

bool ra_forgive_monitors(struct agent *a)
{
	const xmlNode *entry =
		ra_cib_first(a, FAILURE "[@operation='monitor'][@interval!='0']", a->self, NULL);

	return entry != NULL ? unlist(a, a->self, entry) : ra_cib(a) != NULL;
}

void ra_forgive_again(struct agent *a)
{
	ra_look(a);
	if (!is_covered(a))
		return;
	EACH_ITEM(node, a->pool,
		  ra_cib_texts(a, "/cib/status/node_state[." LAST_FAILURE WAS_FORGIVEN "]/@uname",
			       NULL, NULL),
		  " ") {
		const xmlNode *entry = ra_cib_first(a, FAILURE WAS_FORGIVEN, node, NULL);

		if (entry != NULL)
			(void)unlist(a, node, entry); /* it logs a failure */
	}
}
