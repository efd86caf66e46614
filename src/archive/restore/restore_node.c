/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_node.c - would the guest boot from this node's disks?  See restore.h.
 *
 * Two nodes compare their disks before a boot, and the restored ones win.  With more nodes, Pacemaker
 * chooses by the tickets which two start a remusd (ra_may_offer()), and the others' disks are never
 * looked at.  So the restore must be on a node that had the guest last.
 */
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "node/node_copies.h"
#include "cluster_tool.h"
#include "cluster_view.h"
#include "node/node_group.h"
#include "restore.h"
#include "util.h"

#define CONNECT_S 3

struct survey {
	struct restore *r;
	const char *self;
	const char *peer;	  /* of the remusd here, for the command source */
	struct node_group *group; /* NULL: no node could be asked */
	struct cluster cluster;
	enum cluster_presence presence;
	struct last_inquiry inquiry; /* after find_last() */
};

static bool of_pacemaker(const struct survey *s)
{
	return s->presence == CLUSTER_ANSWERS;
}

static struct node_member *member(const struct survey *s, const char *name)
{
	return s->group != NULL ? node_group_member(s->group, name) : NULL;
}

static bool is_other(const struct survey *s, const char *name)
{
	return strcmp(name, s->self) != 0 && !node_is_left_out(s->r->ctl, name);
}

static void point_to(const struct survey *s, const char *node)
{
	snprintf(s->r->elsewhere, sizeof(s->r->elsewhere), "%.*s", VM_NAME_MAX, node);
}

/* ---- a guest, or a replica that can become one ---- */

static int check_member(struct survey *s, struct node_member *m)
{
	const char *obstacle = node_remove_obstacle(m->status, m->preserved);

	if (obstacle != NULL)
		return set_err(ERR(s->r), -EBUSY,
			       "on %s, %s, with the disks as they are there: see 'remusctl status "
			       "%s' there, and shut the guest down first",
			       m->node.name, obstacle, s->r->ctl->vm);
	return 0;
}

/* The cluster's attribute follows a monitor, so a node's own answer comes first. */
static int check_reported(struct survey *s)
{
	json_t *all = cluster_view(&s->cluster, (int64_t)time(NULL));
	const char *node = show_str(cluster_view_find(all, s->r->ctl->vm), "primary");
	const bool is_online =
		(cluster_nodes(&s->cluster, NODES_ONLINE) & cluster_named(&s->cluster, node)) != 0;
	int rc = 0;

	/* --without is for a node that is down. */
	if (node[0] != '\0' && strcmp(node, s->self) != 0 && member(s, node) == NULL &&
	    (is_online || is_other(s, node)))
		rc = set_err(ERR(s->r), -EBUSY, "the guest runs on %s: shut it down first", node);
	json_decref(all);
	return rc;
}

static const char *guest_elsewhere(struct survey *s)
{
	for (unsigned int i = 0; s->group != NULL && i < s->group->members; i++) {
		struct node_member *m = &s->group->member[i];

		if (m != s->group->self && status_view(node_group_status(s->group, m)).runs_guest)
			return m->node.name;
	}
	return NULL;
}

/* The guest's node is the more useful one to name, so it is looked for first. */
static int check_down(struct survey *s)
{
	int rc = of_pacemaker(s) ? check_reported(s) : 0;
	const char *runs = rc == 0 ? guest_elsewhere(s) : NULL;

	if (runs != NULL)
		rc = set_err(ERR(s->r), -EBUSY, "the guest runs on %s: shut it down first", runs);
	for (unsigned int i = 0; rc == 0 && s->group != NULL && i < s->group->members; i++)
		if (&s->group->member[i] != s->group->self)
			rc = check_member(s, &s->group->member[i]);
	return rc;
}

/* ---- which node had the guest last ---- */

static int find_last(struct survey *s)
{
	return last_holder_find(&s->inquiry, s->r->ctl, s->r->cfg, s->group,
				of_pacemaker(s) ? &s->cluster : nullptr, ERR(s->r));
}

static int check_first_boot(struct survey *s)
{
	const struct vm_config *c = s->r->cfg;

	if (c->source != NULL && is_other(s, c->source)) {
		point_to(s, c->source);
		return set_err(ERR(s->r), -EREMOTE,
			       "the guest has never run, and will boot from the disks of %s",
			       c->source);
	}
	if (c->source == NULL && !c->paired && of_pacemaker(s))
		return set_err(ERR(s->r), -EREMOTE,
			       "the guest has never run, and may boot on any node: first add "
			       "'source = %s' with 'remusctl edit %s'",
			       s->self, c->name);
	return 0;
}

static int check_last(struct survey *s)
{
	const struct last_holder *last = &s->inquiry.last;

	if (last->holder[0] != '\0' && is_other(s, last->holder)) {
		point_to(s, last->holder);
		return set_err(ERR(s->r), -EREMOTE,
			       "the guest would boot from the disks of %s, which ran it last",
			       last->holder);
	}
	if (last->unasked[0] != '\0')
		return set_err(ERR(s->r), -EHOSTUNREACH,
			       "%s may have run the guest last, and its remus-node does not say: "
			       "restore it on the node that did; if %s is lost, add --without %s",
			       last->unasked, last->unasked, last->unasked);
	return last->generation == 0 ? check_first_boot(s) : 0;
}

/* New disks have no lineage that a node could note as older, and those of the `source` boot alone. */
static bool would_boot_new_peer(const struct survey *s)
{
	const char *source = s->r->cfg->source;

	return s->inquiry.last.generation == 0 && source != nullptr && member(s, source) != nullptr;
}

/* ---- a peer that cannot be asked ---- */

/* SO_SNDTIMEO limits connect() too: socket(7). */
static bool listens(const struct vm_node *n)
{
	const struct timeval limit = { .tv_sec = CONNECT_S };
	int fd = socket(n->addr.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool accepts;

	if (fd < 0)
		return false;
	accepts = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) == 0 &&
		  connect(fd, (const struct sockaddr *)&n->addr, n->addr_bytes) == 0;
	close(fd);
	return accepts;
}

/* The ticket here leaves open that the peer runs the guest, and there is a remusd that could. */
static int check_unasked_peer(struct survey *s)
{
	const struct vm_node *peer = &s->r->cfg->node[!s->r->cfg->self];
	const struct ticket *own = &s->inquiry.facts.node[0].ticket;

	if (!is_other(s, peer->name) || member(s, peer->name) != NULL)
		return 0;
	if (own->state == TICKET_NONE ||
	    (own->state == TICKET_ALONE && strcmp(own->holder, s->self) == 0))
		return 0;
	if (!listens(peer))
		return 0;
	return set_err(
		ERR(s->r), -EBUSY,
		"remusd on %s may run the guest, and cannot be asked from here: restore it on "
		"%s, or start remusd here first",
		peer->name, peer->name);
}

/* ---- where Pacemaker would start it ---- */

static int check_placement(struct survey *s)
{
	struct cluster *cl = &s->cluster;
	const struct vm_config *c = s->r->cfg;
	const node_set usable = cluster_nodes(cl, NODES_ONLINE) &
				~cluster_nodes(cl, NODES_UNAVAILABLE) &
				~cluster_nodes(cl, NODES_BANNED);

	if ((usable & cluster_named(cl, s->self)) != 0)
		return 0;
	for (const struct vm_node *n = c->listed; n < c->listed + c->nodes; n++)
		if (is_other(s, n->name) && (usable & cluster_named(cl, n->name)) != 0) {
			if (c->paired)
				point_to(s, n->name);
			return set_err(
				ERR(s->r), -EREMOTE,
				"%s is in standby or maintenance, or banned, so the guest would "
				"boot from other disks, such as those of %s%s",
				s->self, n->name,
				c->paired ? "" : ": put it back in service first");
		}
	return 0;
}

static enum cluster_presence open_cluster(struct cluster *c, const struct ctl *ctl)
{
	char ignored[8]; /* most restores work while the cluster is stopped */

	if (cluster_open_vm(c, ctl->vm, ignored, sizeof(ignored)) < 0)
		return CLUSTER_IS_STOPPED;
	if (c->resource[0] == '\0' || ctl_check_resource(ctl, c, ignored, sizeof(ignored)) < 0)
		return CLUSTER_LACKS_VM;
	return CLUSTER_ANSWERS;
}

/* The caller sets `r` and `self`. */
static int run_survey(struct survey *s, struct node_look *look, int (*check)(struct survey *s))
{
	struct node_look anew = { 0 };
	int rc;

	s->presence = open_cluster(&s->cluster, s->r->ctl);
	s->group = node_look(look != NULL ? look : &anew, s->r->ctl);
	rc = check(s);
	node_group_close(anew.group);
	cluster_close(&s->cluster);
	return rc;
}

static int check_restore(struct survey *s)
{
	const struct restore *r = s->r;
	int rc = check_down(s);

	if (rc == 0)
		rc = find_last(s);
	if (rc == 0 && !r->cfg->paired)
		rc = check_last(s);
	else if (rc == 0 && would_boot_new_peer(s))
		rc = check_first_boot(s);
	if (rc == 0 && r->cfg->paired && !r->has_remusd && !of_pacemaker(s))
		rc = check_unasked_peer(s);
	if (rc == 0 && of_pacemaker(s))
		rc = check_placement(s);
	return rc < 0 ? rc : order_check(s->r, s->group, &s->inquiry, s->presence);
}

int restore_check_node(struct restore *r, struct node_look *look)
{
	struct survey s = { .r = r, .self = r->cfg->node[r->cfg->self].name };

	return run_survey(&s, look, check_restore);
}

/* ---- a VM that is off ---- */

static int check_rest(struct survey *s)
{
	const struct vm_config *c = s->r->cfg;
	const struct last_holder *last = &s->inquiry.last;
	const char *runs = guest_elsewhere(s), *newest, *doubt;
	int rc;

	if (runs != NULL) {
		point_to(s, runs);
		return set_err(ERR(s->r), -EBUSY, "the guest runs on %s", runs);
	}
	rc = find_last(s);
	if (rc < 0)
		return rc;
	newest = last->generation == 0 && c->source != NULL ? c->source : last->holder;
	if (last->outdoes_holder[0] != '\0')
		newest = last->outdoes_holder;
	if (!c->shared && newest[0] != '\0' && strcmp(newest, s->self) != 0) {
		point_to(s, newest);
		return set_err(ERR(s->r), -EREMOTE, "%s has the guest's newest disks", newest);
	}
	doubt = c->shared || last->rival[0] == '\0' ? last->unasked : last->rival;
	if (doubt[0] != '\0')
		return set_err(ERR(s->r), -EHOSTUNREACH,
			       "%s cannot be asked whether the guest has run there since", doubt);
	if (!c->shared && newest[0] == '\0' && last->generation > 0)
		return set_err(ERR(s->r), -EREMOTE, "another node ran the guest last");
	return 0;
}

int disks_rest_here(const struct ctl *ctl, struct vm_config *cfg, struct node_look *look,
		    struct disks_rest *found, char *why, size_t why_bytes)
{
	const int self = node_self(cfg);
	struct restore r = { .ctl = ctl, .cfg = cfg, .err = why, .err_bytes = why_bytes };
	struct survey s = { .r = &r, .self = self < 0 ? NULL : cfg->listed[self].name };
	int rc = self < 0 ? set_err(why, why_bytes, -ENOENT, "only other nodes have the VM") :
			    run_survey(&s, look, check_rest);

	found->generation = s.inquiry.last.generation;
	memcpy(found->elsewhere, r.elsewhere, sizeof(found->elsewhere));
	return rc;
}

/* ---- the command source ---- */

/* Two remusd compare their disks, so the peer of the one here is no obstacle. */
static int check_source_is_looked_at(struct survey *s)
{
	const struct vm_config *c = s->r->cfg;
	const struct last_holder *last = &s->inquiry.last;

	if (last->generation == 0 && c->source != NULL && is_other(s, c->source) &&
	    strcmp(c->source, s->peer) != 0)
		return set_err(ERR(s->r), -EREMOTE,
			       "the guest has never run, and will boot from the disks of %s: write "
			       "'source = %s' with 'remusctl edit %s'",
			       c->source, s->self, c->name);
	if (is_other(s, last->holder) && member(s, last->holder) != NULL &&
	    strcmp(last->holder, s->peer) != 0)
		return set_err(
			ERR(s->r), -EREMOTE,
			"%s ran the guest last, and would boot it without a look at the disks here: "
			"save them with 'remusctl snapshot %s DIR --full --stale', and restore that",
			last->holder, c->name);
	return 0;
}

static int check_source(struct survey *s)
{
	const char *runs = guest_elsewhere(s);
	int rc;

	if (runs != NULL)
		return set_err(
			ERR(s->r), -EBUSY,
			"the guest runs on %s, and its disks are newer: shut it down first, or "
			"run this there",
			runs);
	rc = check_down(s);
	if (rc == 0)
		rc = find_last(s);
	if (rc == 0 && !s->r->cfg->paired)
		rc = check_source_is_looked_at(s);
	return rc < 0 ? rc : order_check(s->r, s->group, &s->inquiry, s->presence);
}

int source_check_node(struct restore *r, struct node_look *look, const char *peer)
{
	struct survey s = { .r = r, .self = r->cfg->node[r->cfg->self].name, .peer = peer };

	return run_survey(&s, look, check_source);
}

int restore_check_new(struct restore *r)
{
	struct cluster cluster;
	char ignored[8]; /* a restore must work while the cluster is stopped */
	int rc = 0;

	if (cluster_open_vm(&cluster, r->ctl->vm, ignored, sizeof(ignored)) == 0 &&
	    cluster.resource[0] != '\0')
		rc = set_err(
			ERR(r), -EREMOTE,
			"the cluster has this VM, but this node lacks %s/%s.conf: restore it on "
			"the node that ran the guest last, or install that file first",
			r->ctl->config_dir, r->ctl->vm);
	cluster_close(&cluster);
	return rc;
}
