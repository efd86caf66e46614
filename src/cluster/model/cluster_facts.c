/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_facts.c - where each fact of cluster_types.h stands in what Pacemaker's tools print.  The
 * formats and the functions that are named are those of Pacemaker 2.1.5 to 3.0. */
#include <inttypes.h>
#include <string.h>

#include "cluster.h"
#include "cluster_fencing.h"
#include "cluster_geo.h"
#include "cluster_order.h"
#include "cluster_placement.h"
#include "pacemaker_tools.h"
#include "unfit_kind.h"

/* A fact is a path in a document, or has a function. */
struct place {
	enum cluster_document in;
	const char *path;
	uint64_t (*read)(struct cluster *c);
};

/* "" if the tool fails. */
static const char *ask(struct cluster *c, const char *const *argv)
{
	const char *output = c->query(c, argv, false, 0);

	return output != NULL ? pool_trim(&c->cib.pool, output) : "";
}

/* ---- nodes ---- */

#define SHOWN(condition) { DOC_STATUS, "//node[not(@type='remote')][" condition "]/@name", NULL }
#define STATE(condition) \
	{ DOC_CIB, NODE_STATE "[not(@remote_node='true')][" condition "]/@uname", NULL }
#define REPORT(in, begin) { in, "/*/*[starts-with(@value, '" begin "')]/@name", NULL }
#define SHOWN_CLONE "//clone[.//resource/@id=$resource]"
#define PROPERTY CIB_CONF "/crm_config/*/nvpair"
#define LOCATION CIB_CONF "/constraints/rsc_location"
#define LATEST HISTORY "[@id=concat($resource, '_last_0')]"
#define FAILED(action) HISTORY "[@operation='" action "'][@rc-code!='0']"
#define FAIL_COUNT(of)                                                                           \
	"transient_attributes//nvpair[starts-with(@name, concat('fail-count-', $resource, '#" of \
	"'))]"
/* A one-time action has followed the failure. */
#define IS_RECOVERED "@call-id < ../*[@id=concat($resource, '_last_0')]/@call-id"

static node_set members(struct cluster *c)
{
	return cluster_named(c, ask(c, PCMK_PARTITION));
}

static node_set unfit(struct cluster *c)
{
	const char *line[NODES_MAX] = { NULL }, *kind[NODES_MAX] = { NULL };
	node_set reporting = cluster_attribute(c, c->vm, "unfit", line), found = 0;
	node_set with_kind = reporting != 0 ? cluster_attribute(c, c->vm, "unfit_kind", kind) : 0;

	EACH_OF(node, reporting & with_kind)
		if (unfit_for_switchover(unfit_kind_from_str(kind[__builtin_ctzll(node)])))
			found |= node;
	return found;
}

static node_set in_maintenance(struct cluster *c)
{
	node_set found = 0;

	EACH_ITEM(node, &c->cib.pool, cib_nodes(cluster_cib(c)), BLANKS)
		if (cib_in_maintenance(&c->cib, node))
			found |= cluster_named(c, node);
	return found;
}

static const struct place node_places[NODE_FACTS] = {
	[NODES_MEMBER] = { .read = members },
	[NODES_ONLINE] = SHOWN("@online='true'"),
	[NODES_UNCLEAN] = SHOWN("@unclean='true'"),
	[NODES_OFFLINE_CLEAN] = SHOWN("@online='false' and @unclean='false'"),
	[NODES_UNAVAILABLE] = SHOWN("(@standby | @maintenance | @pending | @shutdown)='true'"),
	[NODES_PROMOTED] = SHOWN(
		"parent::resource[@id=$resource][@role='Promoted' or @role='Master'][not(@pending)]"),
	[NODES_BANNED] = SHOWN("@name=//ban[@resource=" SHOWN_CLONE
			       "/@id][@weight<=-1000000 or @weight='-INFINITY']/@node"),
	[NODES_FAILED_TOO_OFTEN] = SHOWN(
		"resource_history[@id=$resource][@fail-count>=@migration-threshold or @fail-count='INFINITY']"),
	[NODES_BELIEVED_PROMOTED] = { DOC_LOCATION, "//node[@state='promoted']", NULL },
	[NODES_BEING_FENCED] = { DOC_FENCINGS, "//fence_event[@status='pending']/@target", NULL },
	[NODES_WITH_WORK_DUE] = { .read = cluster_with_work_due },
	[NODES_HEIRS] = { .read = cluster_heirs },
	[NODES_IN_MAINTENANCE] = { .read = in_maintenance },
	[NODES_CONFIGURED] = { DOC_CIB, CIB_NODES "/@uname", NULL },
	[NODES_KNOWN] = { DOC_CIB, PROPERTY "[@name=concat('remus-', $word, '-known')]/@value",
			  NULL },
	[NODES_JOINED] = STATE("@join='member'"),
	[NODES_LOST] = { DOC_CIB, LOST_NODE "/@uname", NULL },
	/* pe__shutdown_requested() */
	[NODES_LEAVING] = STATE("transient_attributes//nvpair[@name='shutdown']/@value!='0'"),
	[NODES_DISCOURAGED] = STATE(
		"@uname=" LOCATION "[@rsc=$resource or @rsc=" CLONE
		"/@id][starts-with(@score, '-')][not(@role='Promoted' or @role='Master')]/@node"),
	[NODES_AVOIDED] = { DOC_CIB,
			    LOCATION "[@id=concat($resource, '" AVOID_INFIX "', @node)]/@node",
			    NULL },
	[NODES_LISTED_AS_BANNED] = { DOC_CIB,
				     LOCATION "[@id=concat($resource, '" LISTING_INFIX
					      "', @node)]/@node",
				     NULL },
	[NODES_WITH_SCORE] = STATE(SCORE_PAIR "/@value > 0"),
	[NODES_PROBED] = STATE(HISTORY),
	[NODES_NOT_INSTALLED] = STATE(HISTORY "/@rc-code='5'"),
	[NODES_STOPPED] = STATE("@join='member' and " LATEST
				"[@operation='stop' and @rc-code='0' or @rc-code='7']"),
	/* An action is recorded with the status -1 and the code 193 before it runs, unless
	 * record-pending is false (controld_record_pending_op()). */
	[NODES_STOPPING] = STATE(LATEST "[@operation='stop'][@op-status='-1']"),
	[NODES_BUSY] =
		STATE("lrm//lrm_rsc_op[@op-status='-1'][@operation='start' or @operation='stop']"),
	[NODES_MAYBE_PROMOTED] =
		STATE("@join='member' and not(" LATEST
		      "[@operation!='monitor' or @rc-code!='193' and @rc-code!='8'])"),
	[NODES_START_FAILED] = STATE(FAILED("start")),
	[NODES_DEMOTE_FAILED] = STATE(FAILED("demote")),
	[NODES_STOP_FAILED] = STATE(FAILED("stop")),
	[NODES_STOP_TIMED_OUT] = STATE(FAILED("stop") "[@op-status='2']"),
	[NODES_MONITOR_FAILED] = STATE(LAST_FAILURE "[@operation='monitor'][@interval!='0']"),
	[NODES_MONITOR_COUNTED] =
		STATE(LAST_FAILURE
		      "[concat('fail-count-', $resource, '#', @operation, '_', @interval)="
		      "ancestor::node_state/transient_attributes//@name][@operation='monitor']"),
	[NODES_STOP_COUNTED_ONLY] =
		STATE(FAIL_COUNT("stop_0") " and not(" FAILED("stop") "[@rc-code='1'])"),
	/* A failure that nobody has removed has a count, except for "degraded". */
	[NODES_RELISTED] =
		STATE(LAST_FAILURE
		      "[@operation='asyncmon' or @interval!='0'][@rc-code='191' or " IS_RECOVERED
		      "] and not(" FAIL_COUNT("") ")"),
	[NODES_MONITOR_PENDING] = STATE(HISTORY "[@interval!='0'][@op-status='-1']"),
	/* After an election the failure may be all that tells of the guest. */
	[NODES_UNMONITORED] = STATE(LAST_FAILURE
				    "[@interval!='0'][@rc-code='191'] and " LATEST
				    "[@operation='promote' or @rc-code='8'] and not(" HISTORY
				    "[starts-with(@id, concat($resource, '_monitor_'))])"),
	[NODES_REPORTING] = REPORT(DOC_STATES, ""),
	[NODES_WITH_GUEST] = REPORT(DOC_STATES, "primary"),
	[NODES_PROTECTED] = REPORT(DOC_STATES, "primary protected"),
	[NODES_WITH_BACKUP] = REPORT(DOC_STATES, "backup"),
	[NODES_WITH_REPLICA] = REPORT(DOC_STATES, "backup standby"),
	[NODES_PROTECTION_OFF] = REPORT(DOC_STATES, "primary protection-off"),
	[NODES_REPORTING_FAILURE] = REPORT(DOC_STATES, "failed"),
	[NODES_UNFIT] = { .read = unfit },
	[NODES_REACHING_WITNESSES] = REPORT(DOC_WITNESSES, "reached"),
	[NODES_FOLLOWING_TICKET] = REPORT(DOC_FOLLOWS, "true"),
	[NODES_MET] = REPORT(DOC_MET, "true"),
	[NODES_ASKED_TO_CHECK] = REPORT(DOC_START_CHECK, CHECK_ASKED),
	[NODES_PASSED_CHECK] = REPORT(DOC_START_CHECK, CHECK_PASSED),
};

static node_set nodes_at(struct cluster *c, struct place at, const char *word)
{
	return at.read != NULL ? at.read(c) :
				 cluster_named(c, cluster_texts(c, at.in, at.path, word));
}

node_set cluster_nodes(struct cluster *c, enum node_fact fact)
{
	return nodes_at(c, node_places[fact], c->vm);
}

node_set cluster_start_failed_before(struct cluster *c, int64_t date_s)
{
	return nodes_at(c, (struct place)STATE(FAILED("start") "[@last-rc-change < $word]"),
			pool_format(&c->cib.pool, "%" PRId64, date_s));
}

node_set cluster_failed(struct cluster *c, const char *operation, int64_t ms, bool recovered)
{
	static const struct place shown = { DOC_STATUS, "//failure[@op_key=$word]/@node", NULL };
	static const struct place over =
		STATE(LAST_FAILURE "[@operation_key=$word][@interval!='0' or " IS_RECOVERED "]");

	return nodes_at(c, recovered ? over : shown,
			pool_format(&c->cib.pool, "%s_%s_%" PRId64, c->resource, operation, ms));
}

/* ---- the cluster, and the VM's resource ---- */

#define HOLDS(action) \
	PRIMITIVE "/operations/op/*/nvpair[@id=concat($resource, '" HOLD_INFIX action "-former')]"

enum { SET_FALSE = 1, SET_TRUE = 2 }; /* both: sets disagree, and their rules would decide */

static unsigned int property(struct cluster *c, const char *name, unsigned int otherwise)
{
	unsigned int found = 0;

	EACH_ITEM(value, &c->cib.pool,
		  cluster_texts(c, DOC_CIB, PROPERTY "[@name=$word]/@value", name), " ")
		found |= xml_is_true(value) ? SET_TRUE : SET_FALSE;
	return found != 0 || c->document[DOC_CIB] == NULL ? found : otherwise;
}

/* Pacemaker 3.0.2 reads stonith-enabled only where fencing-enabled is not set (lib/common/options.c). */
static uint64_t fences(struct cluster *c)
{
	return property(c, "fencing-enabled", property(c, "stonith-enabled", SET_TRUE)) == SET_TRUE;
}

static uint64_t never_fences(struct cluster *c)
{
	return property(c, "fencing-enabled", property(c, "stonith-enabled", 0)) == SET_FALSE;
}

static const char *feature_set(struct cluster *c)
{
	return cluster_texts(c, DOC_CIB, "/cib/@crm_feature_set", NULL);
}

/* From Pacemaker 2.1.7, the scheduler reserves a preferred node for another instance
 * (assign_instance_early() in pcmk_sched_instances.c). */
static uint64_t pins_instances(struct cluster *c)
{
	return strverscmp(feature_set(c), "3.19") >= 0;
}

/* The feature sets of Pacemaker 2.1.5 and 3.0.  The third number makes no difference to a cluster
 * (CRM_FEATURE_SET in include/crm/crm.h). */
static uint64_t takes_status_edits(struct cluster *c)
{
	return strncmp(feature_set(c), "3.16.", 5) == 0 || strncmp(feature_set(c), "3.20.", 5) == 0;
}

static uint64_t shows_statistics(struct cluster *c)
{
	return cluster_find(
		       c, DOC_CIB,
		       NODE_STATE
		       "[@uname=$node]/transient_attributes//nvpair[@name=concat('remus-', $word, '-epoch')]",
		       c->vm) != NULL;
}

static uint64_t awaits_partial_clone(struct cluster *c)
{
	return cib_awaits_partial_clone(cluster_cib(c), c->resource);
}

static uint64_t has_dependents(struct cluster *c)
{
	return cib_has_dependents(cluster_cib(c), c->resource);
}

static uint64_t misorders_vms(struct cluster *c)
{
	return *cib_misordered_vms(cluster_cib(c)) != '\0';
}

static uint64_t is_opt_in(struct cluster *c)
{
	return property(c, "symmetric-cluster", 0) == SET_FALSE;
}

static uint64_t is_left_out(struct cluster *c)
{
	return is_opt_in(c) &&
	       !is_one_of(c->self, cib_placement(cluster_cib(c), c->resource).nodes);
}

static uint64_t has_quorum(struct cluster *c)
{
	return xml_is_true(ask(c, PCMK_QUORUM));
}

static uint64_t quorum_needs_node(struct cluster *c)
{
	return cluster_quorum_needs_self(c);
}

static uint64_t can_fence_node(struct cluster *c)
{
	return cib_can_fence(cluster_cib(c), c->self);
}

/* The policy suicide is called fence from Pacemaker 2.1.9. */
static uint64_t resets_minority(struct cluster *c)
{
	return cib_has_watchdog(cluster_cib(c)) ||
	       is_one_of(cib_property(&c->cib, "no-quorum-policy"), "suicide fence");
}

static enum geo_ticket geo_ticket(struct cluster *c)
{
	return cib_geo_ticket(cluster_cib(c), c->resource);
}

static uint64_t lacks_geo_ticket(struct cluster *c)
{
	return geo_ticket(c) >= GEO_LOST;
}

static uint64_t has_deadman_order(struct cluster *c)
{
	return geo_ticket(c) == GEO_DEADMAN;
}

/* crm_resource applies rules and defaults, as the scheduler does. */
static const char *meta_option(struct cluster *c, const char *name)
{
	return ask(c, PCMK_GET_META(c->resource, name));
}

static uint64_t is_unmanaged(struct cluster *c)
{
	return property(c, "maintenance-mode", 0) == SET_TRUE ||
	       cib_in_maintenance(cluster_cib(c), c->self) || geo_ticket(c) == GEO_FROZEN ||
	       xml_is_true(meta_option(c, "maintenance")) ||
	       xml_is_false(meta_option(c, "is-managed"));
}

static const struct place places[CLUSTER_FACTS] = {
	[CLUSTER_HAS_QUORUM] = { .read = has_quorum },
	[CLUSTER_QUORUM_NEEDS_NODE] = { .read = quorum_needs_node },
	[CLUSTER_STATUS_READ] = { DOC_STATUS, "/*", NULL },
	[CLUSTER_DC_HAS_QUORUM] = { DOC_STATUS, "//current_dc[@with_quorum='true']", NULL },
	[CLUSTER_IS_HALTED] = { DOC_STATUS,
				"//cluster_options[(@maintenance-mode | @stop-all-resources)='true']",
				NULL },
	[CLUSTER_IS_OPT_IN] = { .read = is_opt_in },
	[VM_IS_BEING_MOVED] = { DOC_STATUS,
				"//ban[@resource=" SHOWN_CLONE
				"/@id][starts-with(@id, 'remus-move-')]",
				NULL },
	[VM_IS_SHOWN_UNMANAGED] = { DOC_STATUS, SHOWN_CLONE "//@managed[.='false']", NULL },
	[CLUSTER_CIB_READ] = { DOC_CIB, "/*", NULL },
	[CLUSTER_FENCES] = { .read = fences },
	[CLUSTER_NEVER_FENCES] = { .read = never_fences },
	[CLUSTER_CAN_FENCE_NODE] = { .read = can_fence_node },
	[CLUSTER_RESETS_MINORITY] = { .read = resets_minority },
	[CLUSTER_IGNORES_QUORUM] = { DOC_CIB,
				     PROPERTY "[@name='no-quorum-policy'][@value='ignore']", NULL },
	[CLUSTER_OVERRIDES_RECOVERY] = { DOC_CIB,
					 CIB_CONF "/op_defaults//nvpair[@name='on-fail']"
						  "[@value!='restart' and @value!='demote']",
					 NULL },
	[CLUSTER_TAKES_STATUS_EDITS] = { .read = takes_status_edits },
	[CLUSTER_PINS_INSTANCES] = { .read = pins_instances },
	[VM_IS_LEFT_OUT] = { .read = is_left_out },
	[VM_IS_CONFIGURED] = { DOC_CIB, PRIMITIVE, NULL },
	[VM_IS_CLONED] = { DOC_CIB, CLONE, NULL },
	[VM_IS_OLD_MASTER] = { DOC_CIB, CLONE "[self::master]", NULL },
	[VM_IS_UNMANAGED] = { .read = is_unmanaged },
	[CLUSTER_USES_GEO_TICKETS] = { DOC_CIB, CIB_CONF "/constraints/rsc_ticket", NULL },
	[VM_LACKS_GEO_TICKET] = { .read = lacks_geo_ticket },
	[VM_HAS_DEADMAN_ORDER] = { .read = has_deadman_order },
	[VM_HAS_CLONE_OPTIONS] = { DOC_CIB, CLONE "/meta_attributes/nvpair[@value]", NULL },
	[VM_HAS_REQUIRES] = { DOC_CIB, CLONE "//nvpair[@name='requires']", NULL },
	[VM_FOLLOWS_TICKET] = { DOC_CIB, CLONE "/*/nvpair[@name='" FOLLOWS_OPTION "']", NULL },
	[VM_HAS_PREFERENCE] = { DOC_CIB,
				LOCATION "[@id=concat($resource, '" PREFERENCE_SUFFIX "')]", NULL },
	[VM_AWAITS_PARTIAL_CLONE] = { .read = awaits_partial_clone },
	[VM_HAS_DEPENDENTS] = { .read = has_dependents },
	[VM_WAS_UNINTERLEAVED] = { DOC_CIB, CLONE "/*/nvpair[@name='" UNINTERLEAVED_OPTION "']",
				   NULL },
	[CLUSTER_MISORDERS_VMS] = { .read = misorders_vms },
	[VM_SHOWS_STATISTICS] = { .read = shows_statistics },
	[VM_WAS_PROBED_AS_UNIQUE] = { DOC_CIB,
				      "//lrm_resource[starts-with(@id, concat($resource, ':'))]",
				      NULL },
	[VM_HAS_EVICTED] = { DOC_CIB, EVICTIONS, NULL },
	[VM_BLOCKS_DEMOTE] = { DOC_CIB, HOLDS("demote"), NULL },
	[VM_BLOCKS_STOP] = { DOC_CIB, HOLDS("stop"), NULL },
};

bool cluster_is(struct cluster *c, enum cluster_fact fact)
{
	const struct place *at = &places[fact];

	return at->read != NULL ? at->read(c) != 0 :
				  cluster_find(c, at->in, at->path, NULL) != NULL;
}

/* The VM is ordered after something, and a disabled resource has not stopped yet.  That covers
 * chains and sets of constraints. */
static bool holds_up_a_disable(struct cluster *c)
{
	static const char ordered[] = CIB_CONF
		"/constraints/rsc_order[@then=$resource or (@then | .//resource_ref/@id)=" CLONE
		"/@id]";
	static const char waits[] =
		"//resource[@target_role='Stopped' or @target_role='stopped'][@active='true']";

	return cluster_find(c, DOC_CIB, ordered, NULL) != NULL &&
	       cluster_find(c, DOC_STATUS, waits, NULL) != NULL;
}

enum vm_order cluster_order(struct cluster *c)
{
	const char *role;

	if (cluster_is(c, CLUSTER_CIB_READ) && !cluster_is(c, VM_IS_CONFIGURED))
		return ORDER_STOP;
	role = pool_lower(&c->cib.pool, meta_option(c, "target-role"));
	if (same(role, "stopped") || same(meta_option(c, "clone-max"), "0") ||
	    property(c, "stop-all-resources", 0) == SET_TRUE || lacks_geo_ticket(c))
		return ORDER_STOP;
	if (is_one_of(role, "unpromoted slave"))
		return ORDER_PAUSE;
	return holds_up_a_disable(c) ? ORDER_DEPENDENCY : ORDER_RUN;
}

uint64_t cluster_checksum(struct cluster *c)
{
	static const char relevant[] =
		"/descendant::*[starts-with(name(), 'rsc_') or contains(' fencing-level resource_ref rule "
		"expression nvpair node_state clone primitive ', concat(' ', name(), ' '))]"
		"[not(@name[starts-with(., 'remus-') or starts-with(., 'master-') or "
		"starts-with(., 'fail-count-') or starts-with(., 'last-failure-') or .='last-lrm-refresh'])]"
		"[not(contains(@id, '" PREFERENCE_SUFFIX "'))]/@*[name()!='crm-debug-origin']"
		"|/cib/status/tickets/*/@*[name()='granted' or name()='standby']";

	return text_checksum(cluster_texts(c, DOC_CIB, relevant, NULL));
}
