/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lookout_plans.c - which absences the administrator has ordered; see lookout_priv.h.  The formats are
 * those of Pacemaker 2.1.5 to 3.0. */
#include <stdlib.h>
#include <time.h>

#include "lookout_priv.h"
#include "util.h"

constexpr unsigned int TOOL_S = 5;
constexpr uint64_t REBOOT_S = 3600;	 /* a host that was shut down is expected back by then */
constexpr time_t FENCING_EARLIER_S = 15; /* than remusd's notice of the loss */
constexpr unsigned int ORDER_DEPTH_MAX = 8;

#define SHOWN_NODE "/*/nodes/node[@name=$word]"
#define OURS(attribute) "[" attribute "=$resource or " attribute "=" CLONE "/@id]"

static const char *hasty_query(struct cluster *c, const char *const *argv, bool, unsigned int)
{
	return cib_ask(&c->cib, argv, TOOL_S * 1000);
}

void lookout_open_cluster(struct cluster *c)
{
	cluster_open(c);
	c->query = hasty_query;
}

/* ---- the VM ---- */

/* Is one of these disabled, or ordered after one that is? */
static bool has_disabled(struct cluster *c, const char *ids)
{
	static const char stopped[] = CIB_CONF
		"/resources//*[@id=$word]//nvpair[@name='target-role']"
		"[@value='Stopped' or @value='stopped']";
	static const char before[] = CIB_CONF "/constraints/rsc_order[@then=$word]/@first";

	for (unsigned int depth = 0; depth < ORDER_DEPTH_MAX && *ids != '\0'; depth++) {
		struct text earlier = { .pool = &c->cib.pool };

		EACH_ITEM(id, &c->cib.pool, ids, BLANKS) {
			if (cluster_find(c, DOC_CIB, stopped, id) != nullptr)
				return true;
			text_add(&earlier, " ", "%s", cluster_texts(c, DOC_CIB, before, id));
		}
		ids = text_end(&earlier);
	}
	return false;
}

/* Without its Pacemaker ticket the VM is another site's. */
bool lookout_is_meant_off(struct cluster *c)
{
	static const char needed[] = CIB_CONF "/constraints/rsc_order" OURS(
		"@then") "[not(@kind='Optional')]/@first | " CIB_CONF
			 "/constraints/rsc_colocation" OURS("@rsc") "[@score='INFINITY']/@with-rsc";
	static const char lacks_ticket[] = CIB_CONF "/constraints/rsc_ticket" OURS(
		"@rsc") "[not(@ticket=//ticket_state[@granted='true'][not(@standby='true')]/@id)]";

	return cluster_find(c, DOC_CIB, lacks_ticket, nullptr) != nullptr ||
	       has_disabled(c, cluster_texts(c, DOC_CIB, needed, nullptr)) ||
	       cluster_order(c) != ORDER_RUN;
}

/* A third node that stays in service may be unable to boot the VM, and then that is news. */
bool lookout_is_held_back(struct cluster *c)
{
	const node_set online = cluster_nodes(c, NODES_ONLINE);
	const node_set drained = cluster_named(
		c, cluster_texts(c, DOC_STATUS,
				 "/*/nodes/node[(@standby | @maintenance | @shutdown)='true']"
				 "[not(@standby_onfail='true')]/@name",
				 nullptr));

	return cib_is_unmanaged(cluster_cib(c), c->resource, "") ||
	       (online != 0 && (online & ~drained) == 0);
}

/* ---- its peer ---- */

/* "2027-01-31 12:00:00Z", or with " +01:00"; 3.0 adds microseconds (timespec_string() in
 * lib/fencing/st_output.c).  A date in another form counts as now. */
static time_t time_of(const char *date)
{
	struct tm tm = {}, zone = {};
	const char *rest = strptime(date, "%Y-%m-%d %H:%M:%S", &tm);

	if (rest == nullptr || strptime(rest + strspn(rest, ". " DIGITS), "%z", &zone) == nullptr)
		return time(nullptr);
	return timegm(&tm) - zone.tm_gmtoff;
}

/* Afterwards its state is that of a node that was shut down, so only the history tells them apart. */
static bool was_fenced_since(struct cluster *c, const char *node, time_t since)
{
	struct text_pool *p = &c->cib.pool;

	EACH_FOUND(event, p, cluster_document(c, DOC_STATUS),
		   .path = "//fence_event[@target=$word][@status!='failed']", .word = node)
		if (time_of(xml_word(p, event, "completed")) >= since)
			return true;
	return false;
}

static bool is_away_on_purpose(struct cluster *c, const struct lookout_inquiry *q)
{
	static const char drained[] = SHOWN_NODE "[@standby='true'][not(@standby_onfail='true')]";
	static const char banned[] = CIB_CONF "/constraints/rsc_location" OURS(
		"@rsc") "[@node=$word][@score='-INFINITY'][not(@role='Promoted' or @role='Master')]"
			"[not(contains(@id, '-remus-'))]";
	static const char in_service[] = SHOWN_NODE
		"[@online='true'][not((@shutdown | @pending)='true')]";
	const node_set peer = cluster_named(c, q->peer);

	if ((peer & (cluster_nodes(c, NODES_UNCLEAN) | cluster_nodes(c, NODES_LOST))) != 0 ||
	    was_fenced_since(c, q->peer, time(nullptr) - (time_t)q->lasted_s - FENCING_EARLIER_S))
		return false;
	if (cluster_find(c, DOC_STATUS, drained, q->peer) != nullptr ||
	    cluster_find(c, DOC_CIB, banned, q->peer) != nullptr ||
	    cluster_is(c, VM_IS_BEING_MOVED))
		return true;
	return cluster_find(c, DOC_STATUS, in_service, q->peer) == nullptr &&
	       q->lasted_s < REBOOT_S;
}

static bool serves_on(struct lookout *l, const char *node, const char *vm)
{
	const struct corosync_node *n = corosync_nodes_find(lookout_nodes(l), node);
	const char *obstacle =
		n != nullptr ? lookout_obstacle(json_object_get(lookout_reports(l, n), vm)) :
			       nullptr;

	return obstacle != nullptr && *obstacle == '\0';
}

static bool is_planned(struct cluster *c, const char *vm, const struct lookout_inquiry *q)
{
	const char *resource = cib_resource_of(cluster_cib(c), vm);

	if (resource == nullptr || !cluster_is(c, CLUSTER_STATUS_READ))
		return false;
	c->vm = vm;
	c->resource = resource;
	return (q->into == ALERT_LOST && is_away_on_purpose(c, q)) || lookout_is_meant_off(c);
}

bool lookout_excuses(const struct ctl *ctl, const struct lookout_inquiry *q)
{
	static struct lookout l;
	bool is_excused;

	lookout_open(&l, ctl->config_dir);
	is_excused = (q->into == ALERT_SILENT && serves_on(&l, q->peer, ctl->vm)) ||
		     is_planned(&l.r.cluster, ctl->vm, q);
	lookout_close(&l);
	return is_excused;
}
