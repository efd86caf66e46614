/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "last_inquiry.h"

#include <libgen.h>

#include "cluster_tool.h"
#include "node/node_group.h"
#include "register_round.h"
#include "ticket_json.h"
#include "util.h"

constexpr uint32_t READ_MS = 3000;

const char *node_ticket_path(const struct vm_config *cfg, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.ticket", cfg->state_dir, cfg->name);
	return path;
}

static int serve_ticket(struct node_call *c, const struct nothing *, struct stored_ticket *r)
{
	char path[PATH_MAX];
	struct ticket t;
	int rc = ticket_load(&t, node_ticket_path(c->conf.cfg, path), NODE_ERR(c));

	if (rc < 0)
		return rc;
	r->generation = t.generation;
	r->vm_id = ticket_vm_id(&t);
	r->ticket = t.state;
	r->holder = message_copy_text(r, t.holder);
	r->backup = message_copy_text(r, t.backup);
	return 0;
}
NODE_DEFINE(ticket, "ticket", nullptr, NODE_CONFIG);

static bool ask_node(struct node_group *g, const char *node, struct ticket *t)
{
	struct node_member *m = g != nullptr ? node_group_member(g, node) : nullptr;
	MESSAGE_AUTO struct stored_ticket r = {};
	char ignored[8]; /* the verdict names the node */
	const bool answers = m != nullptr && node_group_call(g, m, op_ticket(nullptr, &r), ignored,
							     sizeof(ignored)) == CTL_DONE;

	if (answers) {
		*t = ticket_make(r.generation, (enum ticket_state)r.ticket, r.holder, r.backup);
		t->vm_id = r.vm_id;
	}
	return answers;
}

static void ask_cluster(struct holder_facts *f, struct cluster *cluster)
{
	struct claim c;

	f->has_cluster = cluster != nullptr && cluster_ticket(cluster, &c);
	if (!f->has_cluster)
		return;
	f->of_cluster = ticket_make(c.generation, c.state, cluster_names(cluster, c.holder),
				    cluster_names(cluster, c.backup));
	f->has_met =
		(cluster_nodes(cluster, NODES_MET) & cluster_named(cluster, f->node[0].name)) != 0;
}

/* Then there is no register either, and a round would wait for one in vain. */
static bool has_surely_never_run(const struct holder_facts *f)
{
	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (!n->answers || n->ticket.generation > 0)
			return false;
	return generation_count(f->of_cluster.generation) == 0;
}

static void ask_witnesses(struct last_inquiry *q, const struct ctl *ctl,
			  const struct vm_config *cfg)
{
	const struct ticket_request request = { .purpose = TICKET_FOR_READ, .give_up_ms = READ_MS };
	struct register_result r;
	size_t at = 0;

	q->facts.has_register = register_round(cfg, &request, &r) == 0;
	if (q->facts.has_register) {
		q->facts.of_register = r.outcome.value;
		return;
	}
	for (unsigned int i = 0; i < r.list.n; i++)
		if ((r.answered >> i & 1) == 0 && !node_is_left_out(ctl, r.list.witness[i].name))
			at += (size_t)snprintf(q->silent_witnesses + at,
					       sizeof(q->silent_witnesses) - at, "%s%s",
					       at > 0 ? "," : "", r.list.witness[i].name);
}

int last_holder_glance(struct last_inquiry *out, const struct ctl *ctl, const struct vm_config *cfg,
		       struct node_group *group, struct cluster *cluster, char *err,
		       size_t err_bytes)
{
	struct holder_facts *f = &out->facts;
	const int self = node_self(cfg);
	char path[PATH_MAX];
	int rc;

	*out = (struct last_inquiry){ .last.known_by = "" };
	if (self < 0)
		return set_err(err, err_bytes, -ENOENT, "%s has no line for this node", cfg->path);
	rc = ticket_load(&f->node[0].ticket, node_ticket_path(cfg, path), err, err_bytes);
	f->node[0].name = cfg->listed[self].name;
	f->node[0].answers = rc == 0;
	f->nodes = 1;
	for (const struct vm_node *n = cfg->listed; n < cfg->listed + cfg->nodes; n++) {
		struct node_ticket *other = &f->node[f->nodes];

		if (n == &cfg->listed[self])
			continue;
		other->name = n->name;
		other->is_left_out = node_is_left_out(ctl, n->name);
		other->answers = ask_node(group, n->name, &other->ticket);
		f->nodes++;
	}
	ask_cluster(f, cluster);
	f->uses_witnesses = strcmp(cfg->arbiter, "operator") != 0;
	out->last = last_holder_judge(f);
	return rc;
}

int last_holder_find(struct last_inquiry *out, const struct ctl *ctl, const struct vm_config *cfg,
		     struct node_group *group, struct cluster *cluster, char *err, size_t err_bytes)
{
	const int rc = last_holder_glance(out, ctl, cfg, group, cluster, err, err_bytes);

	if (out->facts.uses_witnesses && !has_surely_never_run(&out->facts)) {
		ask_witnesses(out, ctl, cfg);
		out->last = last_holder_judge(&out->facts);
	}
	return rc;
}

/* remusd asks only a remusd.  With one on the other node, the two compare their disks. */
static bool another_remusd_answers(const struct holder_facts *f, struct node_group *g)
{
	for (const struct node_ticket *n = f->node + 1; n < f->node + f->nodes; n++)
		if (n->answers && node_group_status(g, node_group_member(g, n->name)) != nullptr)
			return true;
	return false;
}

static int check_forgotten(const struct ctl *ctl, const struct vm_config *cfg, struct node_group *g,
			   char *err, size_t err_bytes)
{
	struct last_inquiry q;
	char ignored[8]; /* remusd reports a ticket that it cannot read */
	const struct node_ticket *self = &q.facts.node[0];

	if (last_holder_glance(&q, ctl, cfg, g, nullptr, ignored, sizeof(ignored)) < 0)
		return 0;
	if (self->ticket.generation != 0 && q.last.outdoes_holder[0] != '\0' &&
	    strcmp(q.last.holder, self->name) == 0)
		return set_err(err, err_bytes, -ESTALE,
			       "this node was rolled back, and %s has newer disks: start it there; "
			       "--accept-data-loss boots from those here",
			       q.last.outdoes_holder);
	if (self->ticket.generation == 0 && last_holder_excludes_self(&q.last, self) &&
	    q.last.known_by[0] != '\0' && !another_remusd_answers(&q.facts, g))
		return set_err(
			err, err_bytes, -ESTALE,
			"this node has no record of the guest, which has run with %s: start "
			"remusd there, so that the disks are compared; --accept-data-loss boots "
			"from those here",
			q.last.known_by);
	return 0;
}

int ctl_check_forgotten(const struct ctl *ctl, char *err, size_t err_bytes)
{
	char path[PATH_MAX], ignored[8];
	struct vm_config *cfg = nullptr;
	struct node_look look = {};
	int rc = 0;

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load_text(&cfg, path, ignored, sizeof(ignored)) == 0 && cfg->stored > 0 &&
	    !cfg->shared && strcmp(cfg->arbiter, "operator") == 0 &&
	    node_look(&look, ctl) != nullptr)
		rc = check_forgotten(ctl, cfg, look.group, err, err_bytes);
	node_group_close(look.group);
	vm_config_free(cfg);
	return rc;
}

int ctl_check_resource(const struct ctl *ctl, struct cluster *c, char *err, size_t err_bytes)
{
	const char *config, *dir;
	char copy[PATH_MAX];

	if (c->resource[0] == '\0')
		return 0;
	config = cib_parameter(cluster_cib(c), c->resource, "config");
	snprintf(copy, sizeof(copy), "%s", config);
	dir = dirname(copy);
	if (node_same_file(dir, ctl->config_dir))
		return 0;
	return set_err(err, err_bytes, -EXDEV,
		       "the cluster's resource %s is the VM of %s, not of %s/%s.conf: to act on "
		       "that VM, add --config-dir %s",
		       c->resource, config, ctl->config_dir, ctl->vm, dir);
}
