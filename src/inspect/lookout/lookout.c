/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lookout.c - one look of remus-node at the VMs; see lookout.h. */
#include <qb/qblog.h>
#include <sys/stat.h>
#include <unistd.h>

#include "alert_raise.h"
#include "alert_send.h"
#include "config_names.h"
#include "config_value.h"
#include "guest_fate.h"
#include "inspect/overview/overview.h"
#include "lookout_priv.h"
#include "recipients.h"
#include "status_view.h"
#include "util.h"

/* Of one VM. */
struct look {
	struct lookout *l;
	struct cib *saved; /* as Pacemaker has left it on this node's disk */
	const struct vm_config *cfg;
	const char *self;
	struct outage_count count;
	char lost[FATE_CAUSE_BYTES]; /* the note of guest_fate.h; "": none */

	struct outage_facts facts;
	bool may_forget;	/* the note is not true any more */
	const char *runs_on;	/* nullptr: on no host that responds */
	const char *unheard;	/* a host that may run it unseen, or nullptr */
	const char *why, *next; /* nullptr: the overview has them */
};

#define TEXT(k, ...) LOOKOUT_TEXT((k)->l, __VA_ARGS__)
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_HOST(n, k)                                                   \
	for (const struct corosync_node *n = lookout_nodes((k)->l)->node; \
	     (n) < (k)->l->r.corosync.node + (k)->l->r.corosync.n; (n)++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* True: that host runs the guest, and it serves. */
static bool take_status(struct look *k, const json_t *status)
{
	const char *obstacle = lookout_obstacle(status);

	if (obstacle == nullptr)
		return false;
	k->runs_on = TEXT(k, "%s", vm_report_of(status).node);
	if (*obstacle == '\0')
		return true;
	k->why = TEXT(k, "the guest runs on %s, but clients get no replies: %s", k->runs_on,
		      obstacle);
	k->next = TEXT(k, "see 'remusctl status %s' on %s", k->cfg->name, k->runs_on);
	return false;
}

static void take_reply(struct look *k, const struct outage_reply *reply, bool is_earlier)
{
	k->facts.told_elsewhere |= reply->told;
	k->facts.other_is_first |= reply->counts && is_earlier;
}

/* ---- a VM without Pacemaker: only its administrator boots it, so only a loss is news ---- */

static enum outage judge_group(struct look *k, struct node_group *g)
{
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		MESSAGE_AUTO struct outage_reply reply = {};
		char ignored[8]; /* a node that is too old counts nothing */

		if (take_status(k, node_group_status(g, m))) {
			k->may_forget = m != g->self;
			return OUTAGE_NONE;
		}
		if (m != g->self &&
		    node_group_call(g, m, op_outage(&(struct outage_request){}, &reply), ignored,
				    sizeof(ignored)) == CTL_DONE)
			take_reply(k, &reply, strcmp(m->node.name, k->self) < 0);
	}
	if (k->runs_on != nullptr)
		return OUTAGE_FAULT;
	if (k->lost[0] == '\0' || g->closed > 0)
		return OUTAGE_PLANNED;
	if (g->absent > 0)
		k->unheard = "another of its nodes";
	k->why = "no host runs the guest, and no cluster starts it";
	k->next = TEXT(k, "see 'remusctl status %s' on each node", k->cfg->name);
	return OUTAGE_FAULT;
}

static enum outage judge_unmanaged(struct look *k)
{
	struct ctl ctl = k->l->r.ctl;
	struct node_group *g = nullptr;
	enum outage outage = OUTAGE_PLANNED;
	char err[1024];

	if (k->lost[0] == '\0' && !k->count.told && k->runs_on == nullptr)
		return OUTAGE_PLANNED;
	ctl.vm = k->cfg->name;
	if (node_group_open(&g, &ctl, GROUP_LOOK, nullptr, err, sizeof(err)) == CTL_DONE)
		outage = judge_group(k, g);
	else
		qb_log(LOG_WARNING, "%s: cannot find out whether it serves: %s", ctl.vm, err);
	node_group_close(g);
	return outage;
}

/* ---- a VM of the cluster ---- */

static bool serves_on_a_host(struct look *k)
{
	EACH_HOST(n, k)
	{
		const json_t *reports = lookout_reports(k->l, n);
		const json_t *status = json_object_get(reports, k->cfg->name);

		if (take_status(k, status))
			return true;
		if (*vm_report_of(status).error != '\0')
			k->unheard = TEXT(k, "remusd on %s", n->name);
	}
	return false;
}

/* A host whose remus-node is silent may have the guest.  Its agent's word counts while it is online. */
static bool serves_unheard(struct look *k, struct cluster *c)
{
	const char *state[NODES_MAX] = {};
	const node_set alive = cluster_nodes(c, NODES_ONLINE) & ~cluster_nodes(c, NODES_UNCLEAN);

	EACH_HOST(n, k)
	{
		const node_set node = cluster_named(c, n->name);

		if (lookout_reports(k->l, n) != nullptr ||
		    (node & cluster_nodes(c, NODES_OFFLINE_CLEAN)) != 0)
			continue;
		if ((node & alive) == 0) {
			k->unheard = n->name;
		} else if ((node & cluster_attribute(c, c->vm, "state", state)) != 0 &&
			   strncmp(state[__builtin_ctzll(node)], "primary", 7) == 0) {
			k->runs_on = n->name;
			return true;
		}
	}
	return false;
}

/* True: one of the other nodes has Pacemaker's answer. */
static bool ask_other_nodes(struct look *k, bool asks_cluster)
{
	bool is_earlier = true, has_cluster = false;

	EACH_HOST(n, k)
	{
		MESSAGE_AUTO struct outage_reply reply = {};

		is_earlier &= !n->is_self;
		if (n->is_self || !lookout_ask_outage(k->l, n, k->cfg->name, asks_cluster, &reply))
			continue;
		take_reply(k, &reply, is_earlier);
		has_cluster |= reply.has_cluster;
	}
	return has_cluster;
}

/* `pcs cluster stop --all` has shut the guest down, and so left no note.  A cluster that has not started
 * since the boot is no such order. */
static enum outage judge_without_pacemaker(struct look *k)
{
	if ((k->lost[0] == '\0' && k->count.has_seen_it_run) || ask_other_nodes(k, true))
		return OUTAGE_PLANNED;
	EACH_HOST(n, k)
	if (lookout_reports(k->l, n) == nullptr)
		k->unheard = n->name;
	k->why = TEXT(k, "Pacemaker does not run on %s", k->self);
	k->next = "run 'pcs cluster start --all', and 'pcs cluster enable --all' for the next boot";
	return OUTAGE_FAULT;
}

static enum outage judge_by_pacemaker(struct look *k, struct cluster *c)
{
	const bool was_lost = k->lost[0] != '\0';

	k->count.has_seen_it_run = true;
	if (serves_unheard(k, c))
		return OUTAGE_NONE;
	if (lookout_is_meant_off(c) || (!was_lost && lookout_is_held_back(c)))
		return OUTAGE_PLANNED;
	(void)ask_other_nodes(k, false);
	if (!cluster_is(c, CLUSTER_DC_HAS_QUORUM) && !cluster_is(c, CLUSTER_IGNORES_QUORUM)) {
		k->why = "the cluster has no quorum";
		k->next = "start the missing hosts; only if they are switched off for good, run "
			  "'pcs quorum unblock'";
		return OUTAGE_FAULT;
	}
	if (cib_is_unmanaged(cluster_cib(c), c->resource, "")) {
		k->why = "Pacemaker has it in maintenance or unmanaged, and does not start it";
		k->next = "end the maintenance";
	}
	if (was_lost || k->unheard != nullptr ||
	    cluster_find(c, DOC_STATUS, "//failure[starts-with(@op_key, concat($resource, '_'))]",
			 nullptr) != nullptr ||
	    cluster_rests(c))
		return OUTAGE_FAULT;
	return OUTAGE_STARTS;
}

static enum outage judge_managed(struct look *k, const char *resource)
{
	struct cluster *c = &k->l->r.cluster;

	if (k->runs_on == nullptr && cib_is_disabled(k->saved, resource)) {
		k->may_forget = true;
		return OUTAGE_PLANNED;
	}
	if (serves_on_a_host(k)) {
		k->may_forget = true;
		return OUTAGE_NONE;
	}
	if (k->runs_on != nullptr) {
		(void)ask_other_nodes(k, false);
		return OUTAGE_FAULT;
	}
	c->vm = k->cfg->name;
	c->resource = resource;
	if (!cluster_is(c, CLUSTER_STATUS_READ) || !cluster_is(c, CLUSTER_CIB_READ))
		return judge_without_pacemaker(k);
	return judge_by_pacemaker(k, c);
}

/* A connected backup leaves it to its primary's node, unless it has an alert to end. */
static enum outage judge(struct look *k)
{
	const json_t *own = json_object_get(lookout_own_reports(k->l), k->cfg->name);
	const bool is_connected = status_view(own).role == SEEN_BACKUP && status_view(own).link_up;
	const char *resource;
	enum outage outage;

	if (take_status(k, own) || (is_connected && !k->count.told))
		return OUTAGE_NONE;
	resource = cib_resource_of(k->saved, k->cfg->name);
	outage = resource != nullptr ? judge_managed(k, resource) : judge_unmanaged(k);
	k->may_forget &= !is_connected && status_view(own).role != SEEN_PRIMARY &&
			 *vm_report_of(own).error == '\0';
	return outage;
}

/* ---- telling ---- */

static json_t *overview; /* of this look, once an alert has needed it */

static int keep_overview(const json_t *shown, char *, size_t)
{
	overview = json_incref((json_t *)shown);
	return 0;
}

static void ask_overview(struct look *k)
{
	char err[1024];
	json_t *vm;
	size_t i;

	k->why = "no host runs the guest";
	k->next = "see 'pcs status'";
	if (overview == nullptr &&
	    overview_watch(&k->l->r.ctl, false, keep_overview, err, sizeof(err)) != CTL_DONE)
		qb_log(LOG_WARNING, "%s: cannot find out why it is down: %s", k->cfg->name, err);
	json_array_foreach(json_object_get(overview, "vms"), i, vm) {
		if (!same(show_str(vm, "vm"), k->cfg->name) || *show_str(vm, "why") == '\0' ||
		    *show_str(vm, "primary") != '\0')
			continue;
		k->why = show_str(vm, "why");
		if (*show_str(vm, "next") != '\0')
			k->next = show_str(vm, "next");
	}
}

static const char *text_of(struct look *k, enum alert what)
{
	const char *vm = k->cfg->name, *doubt = "";

	if (what == ALERT_UP)
		return TEXT(k, "%s serves again, on %s", vm, k->runs_on);
	if (k->why == nullptr)
		ask_overview(k);
	else if (k->unheard != nullptr && k->runs_on == nullptr)
		k->why = TEXT(k, "%s, and %s does not respond", k->why, k->unheard);
	if (k->unheard != nullptr && k->runs_on == nullptr)
		doubt = TEXT(k, ", as far as %s can tell", k->self);
	return TEXT(k, "%s is down%s: %.400s; next step: %s", vm, doubt, k->why, k->next);
}

/* A restart of remus-node has ended the senders, so each look starts those that are needed.  A reboot
 * discards the queue, and must then forget that the outage was told. */
static void tell(struct look *k, enum alert what)
{
	const struct alert_place at = { k->l->r.ctl.config_dir, k->cfg->run_dir, k->cfg->name };
	struct alert_raised raised;
	json_t *messages = nullptr;
	char err[PATH_MAX + 512];

	if (what != ALERT_NONE) {
		const char *text = text_of(k, what);

		qb_log(what == ALERT_DOWN ? LOG_ERR : LOG_NOTICE, "%s", text);
		messages = json_pack("[o]", alert_message(what, k->cfg->name, k->self, text));
	}
	if (messages != nullptr)
		k->count.told = what == ALERT_DOWN;
	if (alert_raise(at, messages, &raised, err, sizeof(err)) < 0 && what != ALERT_NONE)
		qb_log(LOG_ERR, "%s: alerts: %s", k->cfg->name, err);
	k->count.is_marked = k->count.told && (k->count.is_marked || raised.idle > 0);
	json_decref(messages);
}

static void look_at(struct look *k)
{
	const struct vm_config *cfg = k->cfg;
	const struct outage_count was = k->count = outage_count_read(cfg);
	char err[PATH_MAX + 128];

	(void)mkdir(cfg->run_dir, 0755); /* it exists unless no remusd has run since the boot */
	(void)guest_note_read(cfg->state_dir, cfg->name, k->lost);
	k->facts.outage = judge(k);
	if (k->facts.outage == OUTAGE_NONE || k->facts.outage == OUTAGE_PLANNED)
		k->count.since_ms = 0;
	else if (k->count.since_ms == 0 ||
		 k->facts.told_elsewhere) /* that node may see it end first */
		k->count.since_ms = now_boot_ms();
	k->count.has_seen_it_run |= k->facts.outage == OUTAGE_NONE;
	k->facts.lasted_ms = now_boot_ms() - k->count.since_ms;
	k->facts.told_here = k->count.told;
	tell(k, alert_outage(&k->facts));
	if (outage_count_write(cfg, &was, &k->count, err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s: alerts: %s", cfg->name, err);
	if (k->may_forget && k->lost[0] != '\0' &&
	    guest_note_write(cfg->state_dir, cfg->name, "", err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s: alerts: %s", cfg->name, err);
}

/* doctor reports an invalid configuration, and the VM's other nodes have theirs. */
static void look_at_file(struct lookout *l, struct cib *saved, const char *vm)
{
	struct vm_config *cfg;
	char ignored[8], host[HOST_NAME_MAX + 1] = "";
	int self;

	if (vm_config_load_text(&cfg, LOOKOUT_TEXT(l, "%s/%s.conf", l->r.ctl.config_dir, vm),
				ignored, sizeof(ignored)) < 0)
		return;
	self = node_self(cfg); /* the resource's parameters may name the nodes instead */
	(void)gethostname(host, sizeof(host) - 1); /* a long name is cut */
	look_at(&(struct look){ .l = l,
				.saved = saved,
				.cfg = cfg,
				.self = self >= 0 ? cfg->listed[self].name : host });
	vm_config_free(cfg);
}

void lookout_look(const char *config_dir)
{
	static struct lookout l;
	struct recipients r;
	struct cib saved;
	char ignored[8]; /* the valid recipients get their alerts; a host may have no cluster */

	(void)recipients_read(&r, config_dir, ignored, sizeof(ignored));
	if (r.n == 0)
		return;

	CONFIG_NAMES(names, config_dir);

	lookout_open(&l, config_dir);
	(void)cib_read_saved(&saved, ignored, sizeof(ignored));
	for (int i = 0; i < names.n; i++)
		if (vm_name_ok(names.of[i]->d_name))
			look_at_file(&l, &saved, names.of[i]->d_name);
	json_decref(overview);
	overview = nullptr;
	cib_free(&saved);
	lookout_close(&l);
}
