/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_remove.c - the command remove.
 *
 *	look ─▶ stop idle remusd ─▶ the cluster ─▶ each node's state ─▶ each node's configuration
 *
 * This node's configuration goes last, so that the command can be repeated after a failure.
 */
#include "remusctl_remove.h"

#include <errno.h>

#include "last_holder.h"
#include "node_remove.h"
#include "util.h"
#include "witness_calls.h"
#include "witness_cluster.h"

#define PROPERTY_SET CIB_CONF "/crm_config/cluster_property_set[@id='remus']"

struct removal {
	const struct ctl *ctl;
	struct node_group *group;
	struct cluster cluster;
	json_t *left; /* [{"node", "path", "what"}] */
	struct last_holder last;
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

static enum ctl_exit step(struct removal *r, struct node_member *m, const char *name,
			  json_t **reply, char *err, size_t err_bytes)
{
	json_t *own = NULL, *what;
	enum ctl_exit x = node_group_call(r->group, m,
					  json_pack("{s:s, s:s}", "op", "remove", "step", name),
					  &own, err, err_bytes);
	char clean[PATH_MAX];
	const char *path;

	json_clean(own);
	json_object_foreach(json_object_get(own, "left"), path, what)
		json_array_append_new(
			r->left, json_pack("{s:s, s:s, s:O}", "node", m->node.name, "path",
					   text_clean(path, clean, sizeof(clean)), "what", what));
	if (reply != NULL)
		*reply = own;
	else
		json_decref(own);
	return x;
}

int ctl_find_last(struct node_group *g, struct cluster *c, struct last_holder *last, char *err,
		  size_t err_bytes)
{
	const struct vm_config *cfg = g->self->conf.cfg;
	struct last_inquiry q = {};
	int rc = 0;

	if (cfg != nullptr)
		rc = last_holder_find(&q, g->ctl, cfg, g, c->resource[0] != '\0' ? c : nullptr, err,
				      err_bytes);
	*last = q.last;
	return rc;
}

/* The journal of a node of the newest ticket may hold writes that clients saw confirmed. */
static enum ctl_exit stop_all(struct removal *r, char *err, size_t err_bytes)
{
	const struct node_member *unwritten = NULL;
	struct node_group *g = r->group;
	const unsigned int members = g->members;
	bool is_ahead[NODE_GROUP_MAX];

	for (unsigned int i = 0; i < members; i++) {
		json_t *reply = NULL;
		enum ctl_exit x = step(r, &g->member[i], "stop", &reply, err, err_bytes);

		is_ahead[i] = json_is_true(json_object_get(reply, "unwritten"));
		json_decref(reply);
		if (x != CTL_DONE)
			return x;
	}
	if (ctl_find_last(g, &r->cluster, &r->last, err, err_bytes) < 0)
		ctl_warn("%s", err); /* the ticket is about to go anyway */
	for (unsigned int i = 0; i < members; i++)
		if (is_ahead[i] && last_holder_includes(&r->last, g->member[i].node.name))
			unwritten = &g->member[i];
	if (unwritten == NULL)
		return CTL_DONE;
	set_err(err, err_bytes, -EBUSY,
		"the disks on %s lack writes that are in the journal: boot the guest and shut it "
		"down; or, to lose them, delete %s.disks in state_dir there",
		unwritten->node.name, r->ctl->vm);
	return CTL_REFUSED;
}

static enum ctl_exit step_all(struct removal *r, const char *name, char *err, size_t err_bytes)
{
	struct node_group *g = r->group;
	enum ctl_exit x = CTL_DONE;

	for (struct node_member *m = g->member; x == CTL_DONE && m < g->member + g->members; m++)
		if (m != g->self)
			x = step(r, m, name, NULL, err, err_bytes);
	return x == CTL_DONE ? step(r, g->self, name, NULL, err, err_bytes) : x;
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

static void print_result(const struct removal *r)
{
	const char *resource = r->cluster.resource;
	const bool is_known = r->last.holder[0] != '\0' && !r->last.is_tied &&
			      r->last.rival[0] == '\0' && r->last.unasked[0] == '\0';
	const char *ran_last = is_known ? r->last.holder : NULL;
	json_t *j = json_pack("{s:b, s:s, s:s, s:s?, s:O}", "ok", 1, "vm", r->ctl->vm, "resource",
			      resource, "ran_last", ran_last, "left", r->left);
	json_t *file;
	size_t i;

	if (r->ctl->json)
		ctl_print_json(j);
	json_decref(j);
	if (r->ctl->json)
		return;
	printf("%s: remove: done on", r->ctl->vm);
	for (i = 0; i < r->group->members; i++)
		printf("%s %s", i > 0 ? "," : "", r->group->member[i].node.name);
	printf("%s\n", *resource != '\0' ? ", and in the cluster" : "");
	json_array_foreach(r->left, i, file)
		printf("Left on %s: %s (%s)\n", show_str(file, "node"), show_str(file, "path"),
		       show_str(file, "what"));
	if (ran_last != NULL && json_array_size(r->left) > 0)
		printf("The guest ran last on %s, so the disks there are the newest.\n", ran_last);
	else if (r->last.rival[0] != '\0')
		printf("The guest may have run on %s since, so the disks there may be the newest.\n",
		       r->last.rival);
	if (r->group->absent > 0)
		printf("When %s is back, run 'remusctl remove %s' there, with all other nodes in "
		       "--without.\n",
		       r->ctl->without, r->ctl->vm);
}

/* In one request, so that what the agent of another VM writes meanwhile stays. */
static int drop_empty_property_set(struct cluster *c, char *err, size_t err_bytes)
{
	if (cluster_find(c, DOC_CIB, PROPERTY_SET, NULL) == NULL)
		return 0;
	return cluster_do(ARGS("cibadmin", "--delete-all", "--force", "--xpath",
			       (PROPERTY_SET "[not(*)]")),
			  err, err_bytes);
}

static enum ctl_exit remove_all(struct removal *r, char *err, size_t err_bytes)
{
	enum ctl_exit x;

	if (cluster_open_vm(&r->cluster, r->ctl->vm, err, err_bytes) < 0 ||
	    ctl_check_stopped(r->group, &r->cluster, err, err_bytes) < 0)
		return CTL_REFUSED;
	x = stop_all(r, err, err_bytes);
	if (x == CTL_DONE && (cluster_remove(&r->cluster, err, err_bytes) < 0 ||
			      drop_empty_property_set(&r->cluster, err, err_bytes) < 0 ||
			      witness_guard_release(r->ctl, err, err_bytes) < 0))
		x = CTL_REFUSED;
	if (x == CTL_DONE)
		x = step_all(r, "state", err, err_bytes);
	if (x == CTL_DONE)
		x = step_all(r, "config", err, err_bytes);
	if (x != CTL_DONE)
		return x;
	tell_witnesses(r);
	if (!r->ctl->quiet)
		print_result(r);
	return CTL_DONE;
}

enum ctl_exit ctl_remove(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct removal r = { .ctl = ctl, .left = json_array() };
	enum ctl_exit x = node_group_open(&r.group, ctl, GROUP_CHANGE, NULL, err, err_bytes);

	if (x == CTL_DONE)
		x = remove_all(&r, err, err_bytes);
	node_group_close(r.group);
	cluster_close(&r.cluster);
	json_decref(r.left);
	return x;
}
