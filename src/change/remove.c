/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remove.c - the command remove.
 *
 *	look ─▶ stop idle remusd ─▶ the cluster ─▶ each node's state ─▶ each node's configuration
 *
 * This node's configuration goes last, so that the command can be repeated after a failure.
 *
 * A node that is left out, or a witness, may keep a ticket.  Then the others and the cluster keep a mark
 * that gives the next VM of this name another ID (ticket.h).
 */
#include "remove.h"

#include <errno.h>

#include "archive/last_inquiry.h"
#include "archive/schedule/schedule.h"
#include "change.h"
#include "node_remove.h"
#include "pacemaker_tools.h"
#include "site/site.h"
#include "util.h"
#include "witness_calls.h"
#include "witness_cluster.h"

#define PROPERTY_SET CIB_CONF "/crm_config/cluster_property_set[@id='remus']"

struct removal {
	const struct ctl *ctl;
	struct removal_result *result; /* nullptr: nobody asks */
	struct node_group *group;
	struct cluster cluster;
	json_t *left; /* [{"node", "path", "what"}] */
	struct last_holder last;
	uint64_t next_vm_id;
	const char *newest; /* the node with those disks; NULL: not known */
};

int ctl_check_stopped(struct node_group *g, struct cluster *c, char *err, size_t err_bytes)
{
	const char *resource = c->resource, *vm = g->ctl->vm;
	const struct node_member *primary = node_group_primary(g);
	bool busy = *resource != '\0' && !cib_is_disabled(cluster_cib(c), resource);

	if (ctl_check_resource(g->ctl, c, err, err_bytes) < 0)
		return -EXDEV;
	if (primary != NULL && node_remove_obstacle(primary->status, false) == NULL)
		primary = NULL; /* its guest has powered itself off, or crashed */
	for (const struct node_member *m = g->member; m < g->member + g->members; m++) {
		const char *obstacle = node_remove_obstacle(m->status, m->preserved);

		busy |= m->status != NULL;
		if (obstacle == NULL || (primary != NULL && m != primary))
			continue;
		if (*resource != '\0')
			return set_err(
				err, err_bytes, -EBUSY,
				"%s on %s: shut it down with 'pcs resource disable %s --wait'",
				obstacle, m->node.name, resource);
		if (m->status == NULL || m == primary)
			return set_err(err, err_bytes, -EBUSY,
				       "%s on %s: %s 'remusctl shutdown %s' there", obstacle,
				       m->node.name, m == primary ? "run" : "start remusd, and run",
				       vm);
		return set_err(
			err, err_bytes, -EBUSY,
			"%s on %s: if the guest was shut down, run 'remusctl stop %s' there; "
			"otherwise that discards what may be its last copy, so resume it and "
			"shut it down first",
			obstacle, m->node.name, vm);
	}
	if (*resource != '\0' && busy)
		return set_err(err, err_bytes, -EBUSY,
			       "Pacemaker may start it: run 'pcs resource disable %s --wait' first",
			       resource);
	return 0;
}

/* `is_ahead` may be NULL. */
static enum ctl_exit step(struct removal *r, struct node_member *m, const char *name,
			  bool *is_ahead, char *err, size_t err_bytes)
{
	const struct remove_request q = { .step = name, .next_vm_id = r->next_vm_id };
	MESSAGE_AUTO struct remove_reply reply = {};
	enum ctl_exit x = node_group_call(r->group, m, op_remove(&q, &reply), err, err_bytes);
	char clean[PATH_MAX];
	const char *path;
	json_t *what;

	json_object_foreach(reply.left, path, what)
		json_array_append_new(
			r->left, json_pack("{s:s, s:s, s:O}", "node", m->node.name, "path",
					   text_clean(path, clean, sizeof(clean)), "what", what));
	if (is_ahead != NULL)
		*is_ahead = reply.unwritten;
	return x;
}

static struct cluster *if_it_has_vm(struct cluster *c)
{
	return c->resource[0] != '\0' ? c : nullptr;
}

int ctl_find_last(struct node_group *g, struct cluster *c, struct last_holder *last, char *err,
		  size_t err_bytes)
{
	const struct vm_config *cfg = g->self->conf.cfg;
	struct last_inquiry q = {};
	int rc = 0;

	if (cfg != nullptr)
		rc = last_holder_find(&q, g->ctl, cfg, g, if_it_has_vm(c), err, err_bytes);
	*last = q.last;
	return rc;
}

/* A ticket that cannot be read is reported later. */
static void glance(struct removal *r)
{
	const struct vm_config *cfg = r->group->self->conf.cfg;
	struct last_inquiry q;
	char ignored[8];

	if (cfg != nullptr &&
	    last_holder_glance(&q, r->ctl, cfg, r->group, if_it_has_vm(&r->cluster), ignored,
			       sizeof(ignored)) == 0)
		r->last = q.last;
}

static enum ctl_exit refuse_unwritten(const struct removal *r, const struct node_member *m,
				      char *err, size_t err_bytes)
{
	set_err(err, err_bytes, -EBUSY,
		"the disks on %s lack writes that are in the journal: boot the guest and shut it "
		"down; or, to lose them, delete %s.disks in state_dir there",
		m->node.name, r->ctl->vm);
	return CTL_REFUSED;
}

/* The journal of a node of the newest ticket may hold writes that clients saw confirmed. */
static enum ctl_exit stop_all(struct removal *r, char *err, size_t err_bytes)
{
	const struct node_member *unwritten = NULL;
	struct node_group *g = r->group;
	const unsigned int members = g->members;
	bool is_ahead[NODE_GROUP_MAX];

	for (unsigned int i = 0; i < members; i++) {
		enum ctl_exit x = step(r, &g->member[i], "stop", &is_ahead[i], err, err_bytes);

		if (x != CTL_DONE)
			return x;
	}
	if (ctl_find_last(g, &r->cluster, &r->last, err, err_bytes) < 0)
		ctl_warn("%s", err); /* the ticket is about to go anyway */
	for (unsigned int i = 0; i < members; i++)
		if (is_ahead[i] && last_holder_includes(&r->last, g->member[i].node.name))
			unwritten = &g->member[i];
	return unwritten == NULL ? CTL_DONE : refuse_unwritten(r, unwritten, err, err_bytes);
}

enum ctl_exit ctl_ask_disks(struct node_group *g, struct node_member *m, struct export_node *n,
			    char *err, size_t err_bytes)
{
	MESSAGE_AUTO struct remove_reply r = {};
	enum ctl_exit x = node_group_call(
		g, m, op_remove(&(struct remove_request){ .step = "disks" }, &r), err, err_bytes);

	*n = (struct export_node){
		.name = m->node.name,
		.unwritten = r.unwritten,
		.disks.condition = DISKS_NEW,
	};
	if (x == CTL_DONE && r.disks[0] != '\0' && disk_summary_from_hex(r.disks, &n->disks) < 0) {
		set_err(err, err_bytes, -EBADMSG, "%s sent an invalid summary of its disks",
			n->name);
		x = CTL_REFUSED;
	}
	return x;
}

/* The tickets do not tell of a replaced drive or a restore, and what does is about to go.  A node that
 * cannot open its disks leaves the question open. */
static void find_newest(struct removal *r)
{
	struct node_group *g = r->group;
	struct export_node node[NODE_GROUP_MAX];
	char ignored[8];

	for (unsigned int i = 0; i < g->members; i++)
		if (ctl_ask_disks(g, &g->member[i], &node[i], ignored, sizeof(ignored)) != CTL_DONE)
			return;
	if (g->self->conf.cfg != nullptr)
		r->newest = export_find_newest(g->self->conf.cfg, node, g->members, &r->last);
	/* Nothing that answers is better than the holder's. */
	if (r->last.holder[0] != '\0' && node_group_member(g, r->last.holder) == nullptr)
		r->newest = r->last.holder;
}

static enum ctl_exit step_others(struct removal *r, const char *name, char *err, size_t err_bytes)
{
	struct node_group *g = r->group;
	enum ctl_exit x = CTL_DONE;

	for (struct node_member *m = g->member; x == CTL_DONE && m < g->member + g->members; m++)
		if (m != g->self)
			x = step(r, m, name, NULL, err, err_bytes);
	return x;
}

/* One with a `vm` line does.  The nodes' own witnesses are not asked: they go with their nodes. */
static bool a_witness_keeps_register(const struct removal *r)
{
	const struct vm_config *c = r->group->self->conf.cfg;
	struct witness_errors e;
	struct witness_list list;
	bool keeps = false;

	if (c == NULL || c->witnesses == 0)
		return false;
	witness_list_read(&list, c, NULL);
	list.n = c->witnesses;
	witnesses_forget(c, &list, &e);
	for (unsigned int i = 0; i < list.n; i++)
		keeps |= e.why[i][0] != '\0';
	return keeps;
}

/* Or the schedule of the next VM of this name would take these archives for its own, and delete them. */
static void retire_schedule(struct removal *r)
{
	const struct node_member *self = r->group->self;
	const struct vm_config *c = self->conf.cfg;
	char path[PATH_MAX], clean[PATH_MAX], why[1024];

	if (c == nullptr || c->archive_dir == nullptr ||
	    schedule_dir_retire(r->ctl, c, why, sizeof(why)) == CTL_DONE)
		return;
	ctl_warn("%s", why);
	snprintf(path, sizeof(path), ARCHIVE_MARKER, c->archive_dir, c->name);
	json_array_append_new(
		r->left, json_pack("{s:s, s:s, s:s}", "node", self->node.name, "path",
				   text_clean(path, clean, sizeof(clean)), "what",
				   "delete it, or another VM of this name deletes these archives"));
}

/* A register that stays is listed. */
static void tell_witnesses(struct removal *r)
{
	const struct vm_config *c = r->group->self->conf.cfg;
	struct witness_errors e;
	struct witness_list all;
	char path[128];

	if (c == NULL)
		return;
	witness_list_read(&all, c, NULL);
	witnesses_forget(c, &all, &e);
	for (unsigned int i = 0; i < all.n; i++) {
		snprintf(path, sizeof(path), "%s/%s.register",
			 i < c->witnesses ? "/var/lib/remus-witness" : NODE_WITNESS_DIR,
			 r->ctl->vm);
		if (e.why[i][0] != '\0')
			json_array_append_new(r->left, json_pack("{s:s, s:s, s:s}", "node",
								 all.witness[i].name, "path", path,
								 "what", "the witness's ticket"));
	}
}

static void describe(const struct removal *r)
{
	const bool is_leftover = r->last.self_is_leftover;
	const bool is_known = !is_leftover && r->last.holder[0] != '\0' && !r->last.is_tied &&
			      r->last.rival[0] == '\0' && r->last.unasked[0] == '\0';
	const struct node_group *g = r->group;

	r->result->summary =
		json_pack("{s:b, s:s, s:s, s:s?, s:s?, s:O, s:b}", "ok", 1, "vm", r->ctl->vm,
			  "resource", is_leftover ? "" : r->cluster.resource, "ran_last",
			  is_known ? r->last.holder : NULL, "newest",
			  is_known ? r->newest : nullptr, "left", r->left, "leftover", is_leftover);
	r->result->nodes = json_array();
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (!is_leftover || m == g->self)
			json_array_append_new(r->result->nodes, json_string(m->node.name));
	snprintf(r->result->rival, sizeof(r->result->rival), "%s", r->last.rival);
	r->result->some_were_absent = g->absent > 0;
}

/* In one request, so that what the agent of another VM writes meanwhile stays. */
static int drop_empty_property_set(struct cluster *c, char *err, size_t err_bytes)
{
	if (cluster_find(c, DOC_CIB, PROPERTY_SET, NULL) == NULL)
		return 0;
	return cluster_do(PCMK_DELETE_ALL(PROPERTY_SET "[not(*)]"), err, err_bytes);
}

static int remove_from_cluster(struct removal *r, char *err, size_t err_bytes)
{
	const struct ticket mark = { .generation = r->next_vm_id * GENERATIONS_PER_VM };
	const bool marks = r->next_vm_id != 0 && r->cluster.resource[0] != '\0';
	int rc = cluster_remove(&r->cluster, err, err_bytes);

	if (rc == 0 && marks)
		rc = cluster_record_ticket(r->ctl->vm, &mark, err, err_bytes);
	if (rc == 0)
		rc = site_review_race(r->ctl, r->ctl->vm, err, err_bytes);
	if (rc == 0)
		rc = drop_empty_property_set(&r->cluster, err, err_bytes);
	return rc < 0 ? rc : witness_guard_release(r->ctl, err, err_bytes);
}

/* The resource, the register and the other nodes are the new VM's.  So is the configuration here, if
 * another node accepts its key. */
static enum ctl_exit remove_leftover(struct removal *r, char *err, size_t err_bytes)
{
	struct node_member *self = r->group->self;
	bool is_ahead;
	enum ctl_exit x = step(r, self, "stop", &is_ahead, err, err_bytes);

	if (x == CTL_DONE && is_ahead)
		x = refuse_unwritten(r, self, err, err_bytes);
	r->next_vm_id = r->last.vm_id;
	if (x == CTL_DONE)
		x = step(r, self, "state", nullptr, err, err_bytes);
	if (x == CTL_DONE && r->group->members == 1)
		x = step(r, self, "config", nullptr, err, err_bytes);
	return x;
}

static enum ctl_exit remove_everywhere(struct removal *r, char *err, size_t err_bytes)
{
	struct node_member *self = r->group->self;
	enum ctl_exit x;

	if (r->result != nullptr && r->last.generation > 0)
		find_newest(r);
	if (a_witness_keeps_register(r) || r->group->absent > 0 || r->last.vm_id != 0)
		r->next_vm_id = r->last.vm_id + 1;
	if (remove_from_cluster(r, err, err_bytes) < 0)
		return CTL_REFUSED;
	retire_schedule(r);
	/* This node first: the others' marks would make a repeated command take it for a leftover. */
	x = step(r, self, "state", nullptr, err, err_bytes);
	if (x == CTL_DONE)
		x = step_others(r, "state", err, err_bytes);
	if (x == CTL_DONE)
		x = step_others(r, "config", err, err_bytes);
	if (x == CTL_DONE)
		x = step(r, self, "config", nullptr, err, err_bytes);
	if (x == CTL_DONE)
		tell_witnesses(r);
	return x;
}

/* The witnesses are asked only when no guest is known to run. */
static enum ctl_exit remove_all(struct removal *r, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;

	if (cluster_open_vm(&r->cluster, r->ctl->vm, err, err_bytes) < 0 ||
	    ctl_check_resource(r->ctl, &r->cluster, err, err_bytes) < 0)
		return CTL_REFUSED;
	glance(r);
	if (!r->last.self_is_leftover) {
		if (ctl_check_stopped(r->group, &r->cluster, err, err_bytes) < 0)
			return CTL_REFUSED;
		x = stop_all(r, err, err_bytes);
	}
	if (x == CTL_DONE && r->last.self_is_leftover)
		x = remove_leftover(r, err, err_bytes);
	else if (x == CTL_DONE)
		x = remove_everywhere(r, err, err_bytes);
	if (x == CTL_DONE && r->result != nullptr)
		describe(r);
	return x;
}

enum ctl_exit vm_remove(const struct ctl *ctl, struct removal_result *result, char *err,
			size_t err_bytes)
{
	struct removal r = { .ctl = ctl, .result = result, .left = json_array() };
	enum ctl_exit x = node_group_open(&r.group, ctl, GROUP_CHANGE, NULL, err, err_bytes);

	if (x == CTL_DONE)
		x = remove_all(&r, err, err_bytes);
	node_group_close(r.group);
	cluster_close(&r.cluster);
	json_decref(r.left);
	return x;
}
