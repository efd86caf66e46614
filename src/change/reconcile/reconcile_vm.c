/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_vm.c - one VM, on a node whose files count. */
#include "change/change.h"
#include "change/witness_calls.h"
#include "key_file.h"
#include "node/node_key.h"
#include "node/remote/remote.h"
#include "pacemaker_tools.h"
#include "reconcile.h"
#include "util.h"

#define POLL_MS 500

struct job {
	struct reconcile *r;
	struct node_plan plan;
	struct config_doc conf; /* as it is to be */
	struct node_group *group;
	struct witness_list witnesses;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_MEMBER(m, g) \
	for (struct node_member *m = (g)->member; m < (g)->member + (g)->members; m++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* ---- files ---- */

static void announce_copy(const struct provision *p, const char *path)
{
	R_DIFFERS((struct reconcile *)p->ctx, "%s lacks %s", p->to->node.name, path);
}

/* A node keeps the other lines of its own file; `remusctl check` shows where those differ. */
static int prepare_member(struct job *j, struct node_member *m)
{
	struct reconcile *r = j->r;
	const struct provision p = { j->group, m, announce_copy, r, R_ERR(r) };
	const struct node_member *from = m->conf.text != NULL ? m : j->group->self;
	struct vm_config checked;

	if (reconcile_rewrite(r, &from->conf, &j->plan, &m->new_conf) < 0 ||
	    reconcile_rewrite(r, &from->next, &j->plan, &m->new_next) < 0)
		return R_FAIL(r, "%s", R_TEXT(r, "on %s: %s", m->node.name, r->err));
	if (m->new_conf.cfg == NULL)
		return R_FAIL(r, "its configuration has just been removed");
	if (m->conf.text == NULL)
		R_DIFFERS(r, "%s lacks the configuration", m->node.name);
	else if (config_doc_same(j->conf.text, j->group->self->conf.text) &&
		 !config_doc_same(m->conf.text, m->new_conf.text))
		R_DIFFERS(r, "%s has other node lines", m->node.name);
	if (m == j->group->self)
		return 0;
	/* A former source may still have its images.  remusd does not overwrite those unasked. */
	checked = *m->new_conf.cfg;
	if (j->plan.source != NULL && from->conf.cfg != NULL)
		checked.source = from->conf.cfg->source;
	if (remote_provide_file(&p, m->new_conf.cfg->key_file) < 0 ||
	    remote_provide_file(&p, m->new_conf.cfg->witness_key) < 0 ||
	    remote_provide_file(&p, m->new_conf.cfg->witness_ca) < 0 ||
	    remote_provide(&p, &checked, m->conf.text == NULL) < 0)
		return -EIO;
	return m->new_next.cfg != NULL && !m->lacks_files ?
		       remote_provide(&p, m->new_next.cfg, false) :
		       0;
}

static bool are_installed(struct node_group *g)
{
	EACH_MEMBER(m, g)
		if (!config_doc_same(m->conf.text, m->new_conf.text) ||
		    !config_doc_same(m->next.text, m->new_next.text))
			return false;
	return true;
}

/* A remusd that does not know the new nodes yet may refuse the reload. */
static int install(struct job *j)
{
	EACH_MEMBER(m, j->group)
		if (prepare_member(j, m) < 0)
			return -EIO;
	if (j->r->ctl.dry_run || are_installed(j->group))
		return 0;
	return node_group_install(j->group, &(struct node_change){ 0 }, R_ERR(j->r)) == CTL_DONE ||
			       are_installed(j->group) ?
		       0 :
		       -EIO;
}

/* 1: the node had this node's key before. */
static int key_step(struct job *j, struct node_member *m, const char *step)
{
	MESSAGE_AUTO struct key_reply reply = {};
	struct key_request q = { .step = step };
	struct node_key key;
	int rc = key_file_read(j->conf.cfg->key_file, key.data, &key.bytes, R_ERR(j->r));

	q.key = (struct bytes){ key.data, key.bytes };
	if (rc == 0 && node_group_call(j->group, m, op_key(&q, &reply), R_ERR(j->r)) != CTL_DONE)
		rc = -EIO;
	explicit_bzero(&key, sizeof(key));
	return rc < 0 ? rc : reply.has_it;
}

/* As on a node that was down during `remusctl rekey`, or was restored from a backup. */
static int correct_key(struct job *j, struct node_member *m)
{
	int rc = key_step(j, m, "look");

	if (rc != 0)
		return rc < 0 ? rc : 0;
	/* Only a running guest shows that this node's key is not the one that a rekey has retired. */
	if (node_group_primary(j->group) != j->group->self)
		return R_FAIL(j->r,
			      "%s has another key: start the VM, or copy the right %s to all nodes",
			      m->node.name, j->conf.cfg->key_file);
	R_DIFFERS(j->r, "%s has another key", m->node.name);
	if (key_step(j, m, "offer") < 0 || key_step(j, m, "use") < 0 ||
	    key_step(j, m, "forget") < 0)
		return -EIO;
	return m->status == NULL || node_group_ask(j->group, m, json_pack("{s:s}", "cmd", "reload"),
						   NULL, R_ERR(j->r)) == CTL_DONE ?
		       0 :
		       -EIO;
}

/* ---- Pacemaker ---- */

/* A node whose probe has found no configuration gets no instance until another probe. */
static int tell_pacemaker(struct job *j)
{
	struct reconcile *r = j->r;
	struct cluster *c = &r->cluster;
	node_set nodes = 0, known;

	cluster_forget(c);
	EACH_MEMBER(m, j->group) {
		node_set node = cluster_named(c, m->node.name);

		nodes |= node;
		if (m->status != NULL || m->conf.text == NULL ||
		    !(node & cluster_nodes(c, NODES_NOT_INSTALLED)))
			continue;
		R_DIFFERS(r, "Pacemaker has found it not installed on %s", m->node.name);
		if (!r->ctl.dry_run &&
		    cluster_do(PCMK_REFRESH(c->resource, m->node.name), R_ERR(r)) < 0)
			return -EIO;
	}
	known = nodes | (cluster_nodes(c, NODES_KNOWN) & cluster_nodes(c, NODES_CONFIGURED));
	return r->ctl.dry_run || known == cluster_nodes(c, NODES_KNOWN) ?
		       0 :
		       cluster_note_known(c, known, R_ERR(r));
}

/* ---- remusd; each of these gives NULL, or what is not yet so ---- */

static bool is_address(const json_t *text, const struct vm_node *of)
{
	return text != NULL && same(json_string_value(text), of->address);
}

static const char *check_nodes(struct job *j, const char *node, const json_t *census)
{
	const json_t *nodes = remusd_census_of(census).nodes;
	bool fits = json_object_size(nodes) == j->plan.n;

	for (unsigned int i = 0; i < j->plan.n; i++)
		fits &= is_address(json_object_get(nodes, j->plan.node[i].name), &j->plan.node[i]);
	return fits ? NULL : R_TEXT(j->r, "remusd on %s runs with the former nodes", node);
}

/* A backup knows only whether a witness responds. */
static const char *check_witnesses(struct job *j, const char *node, const json_t *census,
				   bool votes)
{
	const json_t *all = remusd_census_of(census).witnesses;
	const char *former = R_TEXT(j->r, "remusd on %s runs with the former witnesses", node);
	json_t *w;
	size_t i;

	json_array_foreach(all, i, w) {
		const char *name = census_witness_of(w).name;
		int at = witness_list_find(&j->witnesses, name);

		if (at < 0 || (!same(name, node) &&
			       !same(census_witness_of(w).url, j->witnesses.witness[at].url)))
			return former;
		if (votes &&
		    !(remusd_census_of(census).primary ? census_witness_of(w).votes :
							 census_witness_of(w).responds) &&
		    !node_is_left_out(&j->r->ctl, name))
			return R_TEXT(j->r, "for %s, the witness %s %s%s", node, name,
				      census_witness_of(w).responds ? "has no vote" :
								      "does not respond: ",
				      census_witness_of(w).why);
	}
	return json_array_size(all) == j->witnesses.n ? NULL : former;
}

/* The agent restarts a remusd whose own pair has changed.  Others take the files as they run. */
static const char *check_remusd(struct job *j, struct node_member *m, bool take, bool votes)
{
	json_t *census = NULL;
	const char *why;

	if (node_group_ask(j->group, m, json_pack("{s:s, s:b}", "cmd", "witnesses", "take", take),
			   &census, R_ERR(j->r)) != CTL_DONE)
		why = R_TEXT(j->r, "%s", j->r->err);
	else if ((why = check_nodes(j, m->node.name, census)) == NULL &&
		 !remusd_census_of(census).overridden)
		why = check_witnesses(j, m->node.name, census, votes);
	json_decref(census);
	return why;
}

static const char *check_all(struct job *j, bool votes)
{
	const char *first = NULL, *why;

	EACH_MEMBER(m, j->group) {
		if (node_group_status(j->group, m) == NULL ||
		    (why = check_remusd(j, m, false, votes)) == NULL)
			continue;
		if (!votes && !j->r->ctl.dry_run)
			why = check_remusd(j, m, true, false);
		first = first != NULL ? first : why;
	}
	return first;
}

static const char *check_backup(struct job *j)
{
	const struct node_member *primary = node_group_primary(j->group);
	struct status_view v = status_view(primary != NULL ? primary->status : NULL);

	if (primary == NULL)
		return "no node reports the guest";
	return v.link_up || v.protection_off ? NULL :
					       R_TEXT(j->r, "it has no backup: %s",
						      remusd_status_of(primary->status).reason);
}

/* Only an administrator ends that. */
static bool disks_conflict(struct job *j)
{
	const struct node_member *primary = node_group_primary(j->group);

	return primary != NULL && *remusd_status_of(primary->status).disks_conflict != '\0';
}

static int await_remusd(struct job *j, bool runs, bool votes)
{
	uint64_t end_ms = now_boot_ms() + (uint64_t)j->r->ctl.timeout_ms;
	const char *why, *lack = NULL;

	while ((why = check_all(j, votes)) != NULL ||
	       (runs && (why = lack = check_backup(j)) != NULL))
		if ((why == lack && disks_conflict(j)) || !ctl_pause(end_ms, POLL_MS))
			return R_FAIL(j->r, "%s: see 'remusctl status %s'", why, j->r->ctl.vm);
	return 0;
}

/* ---- all steps ---- */

static int open_group(struct job *j, enum node_group_mode mode)
{
	node_group_close(j->group);
	if (node_group_open(&j->group, &j->r->ctl, mode, j->conf.cfg, R_ERR(j->r)) != CTL_DONE ||
	    node_group_refresh(j->group, R_ERR(j->r)) != CTL_DONE)
		return -EIO;
	return json_array_size(j->group->unreached) == 0 ?
		       0 :
		       R_FAIL(j->r, "%s",
			      json_string_value(json_array_get(j->group->unreached, 0)));
}

/* That command reads the witnesses' key again, and gives a new node its fencing guard. */
static int seat_witnesses(struct job *j)
{
	const struct ctl *ctl = &j->r->ctl;
	struct witness_errors e;

	witnesses_greet(j->conf.cfg, &j->witnesses, &e);
	for (unsigned int i = 0; i < j->witnesses.n; i++)
		if (e.why[i][0] != '\0' && !node_is_left_out(ctl, j->witnesses.witness[i].name))
			return R_FAIL(j->r, "the witness %s does not respond: %s",
				      j->witnesses.witness[i].name, e.why[i]);
	return witnesses_switch_on(ctl, R_ERR(j->r)) == CTL_DONE ? 0 : -EIO;
}

static int put_in_force(struct job *j)
{
	/* A guest outlives its remusd, and then only Pacemaker knows of it. */
	bool runs = node_group_primary(j->group) != NULL ||
		    cluster_nodes(&j->r->cluster, NODES_PROMOTED) != 0;

	EACH_MEMBER(m, j->group)
		if (correct_key(j, m) < 0)
			return -EIO;
	/* A boot by the agent, and the command for the witnesses, need the locks. */
	if (tell_pacemaker(j) < 0 || open_group(j, GROUP_LOOK) < 0 ||
	    await_remusd(j, runs, false) < 0)
		return -EIO;
	if (j->witnesses.n > 0 &&
	    *cib_parameter(cluster_cib(&j->r->cluster), j->r->cluster.resource, "witnesses") ==
		    '\0' &&
	    seat_witnesses(j) < 0)
		return -EIO;
	return await_remusd(j, runs, true);
}

/* While one is away, other witnesses may rightly lack their vote. */
static bool are_all_members(const struct corosync_nodes *c)
{
	for (unsigned int i = 0; i < c->n; i++)
		if (!c->node[i].is_member)
			return false;
	return true;
}

static bool has_files(struct job *j, const char *node)
{
	EACH_MEMBER(m, j->group)
		if (same(m->node.name, node))
			return m->conf.text != NULL;
	return node_is_left_out(&j->r->ctl, node) &&
	       corosync_nodes_find(&j->r->corosync, node) != NULL;
}

/* Only the nodes other than the source create their disks.  So if that node is new, or gone, one that has run
 * the guest since takes its place. */
static int replace_source(struct job *j, const struct config_doc *conf)
{
	struct cluster *c = &j->r->cluster;
	struct claim ticket = {};

	if (conf->cfg->source == NULL || has_files(j, conf->cfg->source) ||
	    !cluster_ticket(c, &ticket))
		return 0;
	EACH_ITEM(node, &c->cib.pool,
		  R_TEXT(j->r, "%s %s", cluster_names(c, ticket.holder),
			 cluster_names(c, ticket.backup)),
		  BLANKS)
		if (j->plan.source == NULL && has_files(j, node))
			j->plan.source = node;
	return reconcile_rewrite(j->r, conf, &j->plan, &j->conf);
}

static int reconcile_vm(struct job *j, const struct config_doc *conf)
{
	struct reconcile *r = j->r;
	const char *why;

	if (reconcile_plan_nodes(r, conf->cfg, &j->plan) < 0 ||
	    reconcile_rewrite(r, conf, &j->plan, &j->conf) < 0 ||
	    open_group(j, r->ctl.dry_run ? GROUP_LOOK : GROUP_CHANGE) < 0 ||
	    replace_source(j, conf) < 0 || install(j) < 0)
		return -EIO;
	witness_list_make(&j->witnesses, j->conf.cfg, &r->corosync, NULL);
	if (!r->ctl.dry_run)
		return put_in_force(j);
	if (config_doc_same(conf->text, j->conf.text) &&
	    (why = check_all(j, are_all_members(&r->corosync))) != NULL)
		R_DIFFERS(r, "%s", why);
	return tell_pacemaker(j);
}

static void add_difference(const void *reply, bool, const char *line)
{
	char clean[1024];

	json_array_append_new(((const struct reconcile_reply *)reply)->differences,
			      json_string(text_clean(line, clean, sizeof(clean))));
}

/* NULL: this node cannot speak for the VM. */
static const char *own_name(const struct reconcile *r, const struct vm_config *cfg)
{
	for (unsigned int i = 0; cfg != NULL && i < cfg->nodes; i++) {
		const struct corosync_node *n =
			corosync_nodes_find(&r->corosync, cfg->listed[i].name);

		if (n != NULL && n->is_self)
			return n->name;
	}
	return NULL;
}

static int serve_reconcile(struct node_call *c, const struct reconcile_request *q,
			   struct reconcile_reply *reply)
{
	struct reconcile r = {
		.ctl = c->ctl, .surveys = q->survey, .report = add_difference, .ctx = reply
	};
	struct job j = { .r = &r };
	int rc = reconcile_open(&r);

	r.ctl.dry_run = q->dry_run;
	r.ctl.without = q->without;
	r.ctl.only_wanted_nodes = true;
	r.cluster.vm = r.ctl.vm;
	r.cluster.resource = q->resource;
	if (rc == 0 && (!cluster_is(&r.cluster, CLUSTER_CIB_READ) ||
			!cluster_is(&r.cluster, CLUSTER_STATUS_READ)))
		rc = R_FAIL(&r, "Pacemaker does not answer: see 'pcs status'");
	j.plan.self = own_name(&r, c->conf.cfg);
	if (rc == 0 && j.plan.self != NULL)
		reply->differences = message_own(reply, json_array());
	if (reply->differences != NULL)
		rc = reconcile_vm(&j, &c->conf);
	node_group_close(j.group);
	config_doc_free(&j.conf);
	reconcile_close(&r);
	return rc < 0 ? NODE_FAIL(c, rc, "%s", r.err) : 0;
}
NODE_DEFINE(reconcile, "reconcile", nullptr, NODE_CLUSTER);
