/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_cluster.c - see witness_cluster.h. */
#include "witness_cluster.h"

#include <unistd.h>

#include "cluster_guard.h"
#include "cluster_types.h"
#include "pacemaker_tools.h"
#include "util.h"

static void print_changes(const struct ctl *ctl, struct cib *c, const char *changes)
{
	EACH_ITEM(line, &c->pool, changes, "\n")
		ctl_tell(NEWS_CHANGE, "%s: cluster: %s", ctl->vm, line);
}

static int push(const struct ctl *ctl, struct cib *c, const char *changes, char *err,
		size_t err_bytes)
{
	int rc = *changes == '\0' || ctl->dry_run ? 0 : cib_push(c, err, err_bytes);

	if (rc == 0)
		print_changes(ctl, c, changes);
	return rc;
}

/* Any node may be asked to run the guard, and only the VM's nodes can be checked for it. */
static const char *foreign_node(struct cib *c, const struct vm_config *cfg)
{
	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS) {
		bool listed = false;

		for (unsigned int i = 0; i < cfg->nodes; i++)
			listed |= same(cfg->listed[i].name, node);
		if (!listed)
			return pool_format(&c->pool, "%s is not among the nodes of %s", node,
					   cfg->name);
	}
	return NULL;
}

static bool is_up_to_date(struct cib *c)
{
	xmlDoc *real = c->doc;
	bool unchanged;

	c->doc = pool_need(&c->pool, xmlCopyDoc(real, 1));
	unchanged = *guard_add(c) == '\0';
	xmlFreeDoc(c->doc);
	c->doc = real;
	return unchanged;
}

enum guard_need witness_guard_need(struct cib *c, const struct vm_config *cfg, const char **why)
{
	*why = "";
	if (!cfg->node_witnesses && cfg->witnesses == 0)
		return GUARD_FINE;
	if (guard_blocks_fencing(c)) {
		*why = "fencing fails, because Pacemaker cannot run " GUARD_ID;
		return GUARD_BLOCKS;
	}
	if (guard_is_configured(c) && (guard_obstacle(c) == NULL || guard_is_in_levels(c))) {
		*why = GUARD_ID " does not match the nodes and fence devices";
		return is_up_to_date(c) ? GUARD_FINE : GUARD_OUTDATED;
	}
	if (!cfg->node_witnesses) /* remus-witness-tutorial(7) has other means */
		return GUARD_FINE;
	*why = guard_obstacle(c) != NULL ? guard_obstacle(c) : foreign_node(c, cfg);
	if (*why != NULL)
		return GUARD_IMPOSSIBLE;
	*why = "fencing may power off the guest's only copy";
	return GUARD_MISSING;
}

/* A node that lacks the guard's program would fail, and with it all fencing. */
static const char *unready_node(struct cib *c, const struct node_group *g)
{
	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS) {
		const struct node_member *m = g->member;

		while (m < g->member + g->members && !same(m->node.name, node))
			m++;
		if (m == g->member + g->members)
			return pool_format(&c->pool, "%s is left out, or not among the VM's nodes",
					   node);
	}
	return NULL;
}

static int set_up(const struct node_group *g, struct cib *c, char *err, size_t err_bytes)
{
	const char *why = guard_obstacle(c), *changes;
	bool is_new = !guard_is_configured(c);

	changes = guard_add(c);
	if (why == NULL && is_new && (why = unready_node(c, g)) != NULL)
		changes = "";
	if (why != NULL)
		ctl_warn("warning: fencing gets no guard, and may power off the guest's only "
			 "copy: %s; when that has changed, run 'remusctl witness %s on'",
			 why, g->ctl->vm);
	return push(g->ctl, c, changes, err, err_bytes);
}

int witness_guard_set_up(const struct node_group *g, bool adopts, char *err, size_t err_bytes)
{
	int rc = -EIO;

	/* Twice: the command for another VM may add the same elements at the same time. */
	for (int i = 0; i < 2 && rc < 0; i++) {
		struct cib c;

		rc = cib_read(&c, CIB_QUERY_MS, err, err_bytes);
		if (rc < 0 && rc != -ENOENT)
			ctl_warn("warning: fencing gets no guard: %s", err);
		rc = rc == 0 && (adopts || cib_resource_of(&c, g->ctl->vm) != NULL) ?
			     set_up(g, &c, err, err_bytes) :
			     0;
		cib_free(&c);
	}
	return rc;
}

/* A configuration that this node cannot read may have witnesses. */
static bool others_need_guard(struct cib *c, const char *vm)
{
	const char *own = cib_resource_of(c, vm);
	bool needed = false;

	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		struct vm_config *cfg = NULL;
		char why[256];

		if (own != NULL && same(id, own))
			continue;
		needed |= vm_config_load_text(&cfg, cib_parameter(c, id, "config"), why,
					      sizeof(why)) < 0 ||
			  cfg->node_witnesses || cfg->witnesses > 0;
		vm_config_free(cfg);
	}
	return needed;
}

/* While Pacemaker is stopped, its file tells whether a change is due; the change itself then fails. */
static int read_any(struct cib *c, char *err, size_t err_bytes)
{
	int rc = cib_read(c, CIB_QUERY_MS, err, err_bytes);

	if (rc != -ENOTCONN)
		return rc;
	if (geteuid() != 0) /* the cluster's VMs are root's */
		return -ENOENT;
	cib_free(c);
	return cib_read_saved(c, err, err_bytes);
}

/* On each node, because the CIB does not show a value whose delay still runs. */
static int remove_guard(const struct ctl *ctl, struct cib *c, char *err, size_t err_bytes)
{
	bool has_attribute = guard_is_configured(c) ||
			     cib_first(c, "//nvpair[@name='" GUARD_ATTRIBUTE "']", NULL) != NULL;
	const char *nodes = cib_texts(c, NODE_STATE "[@crmd='online' or @crmd > 0]/@uname", NULL);
	int rc = push(ctl, c, guard_remove(c), err, err_bytes);

	EACH_ITEM(node, &c->pool, nodes, BLANKS)
		if (rc == 0 && has_attribute && !ctl->dry_run)
			rc = cluster_do(PCMK_DELETE_ATTRIBUTE_ON(node, GUARD_ATTRIBUTE), err,
					err_bytes);
	return rc;
}

int witness_guard_release(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct cib c;
	int rc = read_any(&c, err, err_bytes);

	if (rc == -ENOENT)
		rc = 0;
	else if (rc == 0 && !others_need_guard(&c, ctl->vm))
		rc = remove_guard(ctl, &c, err, err_bytes);
	cib_free(&c);
	return rc;
}

int witness_require_fencing(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct cib c;
	int rc = read_any(&c, err, err_bytes);
	const char *id = rc == 0 ? cib_resource_of(&c, ctl->vm) : NULL;

	if (id != NULL && *cib_meta(&c, id, FOLLOWS_OPTION) != '\0') {
		cib_drop(&c,
			 CIB_CONF "//primitive[@id=$word]/ancestor::*/meta_attributes"
				  "/nvpair[@name='requires' or @name='" FOLLOWS_OPTION "']",
			 id);
		rc = push(ctl, &c, "remove the clone's requires and " FOLLOWS_OPTION, err,
			  err_bytes);
	} else if (rc == -ENOENT) {
		rc = 0;
	}
	cib_free(&c);
	return rc;
}
