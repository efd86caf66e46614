/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_record.c - after `restore` and `source`, no other disks may boot; see restore.h.
 *
 *	order_check() ─▶ the disks become the source ─▶ the ticket, if need be ─▶ each other node
 *
 * A node that answers notes that its disks are older (vm_older.h).  One that is left out cannot, so this node
 * takes a new ticket, as a boot would: in the register, in its own file, and in the cluster.  The command is
 * refused if order_check() foresees that one of these steps cannot be done, and fails if one is not.
 */
#include "archive/register_round.h"
#include "node/node_files.h"
#include "cluster_tool.h"
#include "node/node_group.h"
#include "pacemaker_tools.h"
#include "restore.h"
#include "ticket_json.h"
#include "util.h"

/* Without the register, nobody knows how far a lost node has counted.  Its ticket must not be the newer one
 * when it returns, or the restored guest would end.  A boot or a resync takes one generation. */
constexpr uint64_t GENERATION_LEAP = 1000000;
constexpr uint32_t ROUND_MS = 10000; /* a lease may have to run out */

bool order_reaches_nodes(const struct ctl *ctl)
{
	return node_same_file(ctl->config_dir, REMUS_CONFDIR) || ctl_is_served(ctl->config_dir);
}

/* With `than` nullptr it only finds out whether the node could note it. */
static int tell_node(struct node_group *g, const char *node, const char *than, char *why,
		     size_t why_bytes)
{
	struct node_member *m = g != nullptr ? node_group_member(g, node) : nullptr;

	if (m == nullptr)
		return set_err(why, why_bytes, -EHOSTUNREACH, "its remus-node does not answer");
	if (node_group_call(g, m,
			    op_disks_at_rest(&(struct at_rest_request){ .older_than = than,
									.with_remusd = true },
					     nullptr),
			    why, why_bytes) != CTL_DONE)
		return -EIO;
	return 0;
}

/* ---- before ---- */

static bool leaves_out_a_node(const struct holder_facts *f)
{
	for (const struct node_ticket *n = f->node; n < f->node + f->nodes; n++)
		if (n->is_left_out)
			return true;
	return false;
}

/* Two nodes compare their disks before a boot.  Of more, the ticket chooses those that do. */
static bool needs_ticket(const struct restore *r, const struct last_inquiry *q)
{
	const struct node_ticket *self = &q->facts.node[0];
	const bool had_it_last = strcmp(q->last.holder, self->name) == 0 &&
				 self->ticket.generation > 0;

	if (leaves_out_a_node(&q->facts))
		return !had_it_last || !q->last.is_recorded;
	/* source_check_node() lets a remusd pass only if it compares its disks with the holder's. */
	return !r->cfg->paired && q->last.generation > 0 && !had_it_last &&
	       !(r->has_remusd && q->last.holder[0] != '\0' &&
		 strcmp(q->last.holder, self->name) != 0);
}

static int check_nodes(const struct restore *r, struct node_group *g, const struct holder_facts *f)
{
	char why[600];

	for (const struct node_ticket *n = f->node + 1; n < f->node + f->nodes; n++) {
		const bool is_member = g != nullptr && node_group_member(g, n->name) != nullptr;

		/* The trial opens that node's disks, and may apply its journal. */
		if (n->is_left_out || (is_member && r->ctl->dry_run) ||
		    tell_node(g, n->name, nullptr, why, sizeof(why)) == 0)
			continue;
		return set_err(ERR(r), -EHOSTUNREACH,
			       "%s cannot be told, and could boot its own disks (%s): %s; if %s is "
			       "lost, add --without %s",
			       n->name, why,
			       is_member ? "correct that, or stop its remusd" :
					   "run 'systemctl enable --now remus-node' there",
			       n->name, n->name);
	}
	return 0;
}

static int check_ticket(const struct restore *r, const struct last_inquiry *q,
			enum cluster_presence cluster)
{
	if (node_has_remusd(r->ctl->vm))
		return set_err(ERR(r), -EBUSY,
			       "this node has to take the ticket, and its remusd is in the way: "
			       "first run '%s %s'",
			       cluster == CLUSTER_ANSWERS ? "pcs resource disable --wait" :
							    "remusctl stop",
			       r->ctl->vm);
	if (q->silent_witnesses[0] != '\0')
		return set_err(
			ERR(r), -EHOSTUNREACH,
			"the witnesses have to record which disks boot, and no majority of "
			"them answers: start remus-witness on %s; add those that are lost to "
			"--without",
			q->silent_witnesses);
	if (cluster == CLUSTER_IS_STOPPED && !q->facts.uses_witnesses)
		return set_err(ERR(r), -ENOTCONN,
			       "the cluster has to record which disks boot, and does not answer: "
			       "start it on this node");
	return 0;
}

int order_check(struct restore *r, struct node_group *g, const struct last_inquiry *q,
		enum cluster_presence cluster)
{
	const bool has_authority = q->facts.uses_witnesses || cluster != CLUSTER_LACKS_VM;
	const bool is_uncertain = leaves_out_a_node(&q->facts) && !q->facts.has_register;
	int rc;

	if (q->last.self_is_leftover)
		return set_err(ERR(r), -ESTALE, LEFTOVER_ADVICE, q->facts.node[0].name);
	rc = order_reaches_nodes(r->ctl) ? check_nodes(r, g, &q->facts) : 0;
	r->order = (struct disks_order){
		.takes_ticket = has_authority && needs_ticket(r, q),
		.above = max_u64(q->last.generation, q->last.vm_id * GENERATIONS_PER_VM) +
			 (is_uncertain ? GENERATION_LEAP : 0),
		.by_minority = !q->facts.has_register,
		.in_cluster = cluster == CLUSTER_ANSWERS,
	};
	if (rc == 0 && r->order.takes_ticket)
		rc = check_ticket(r, q, cluster);
	return rc;
}

/* ---- afterwards ---- */

/* The round is that of `start --accept-data-loss`.  It begins from `none`, as if the lost nodes had ended
 * the guest.  Witnesses that still see a guest, or count a lease, refuse it. */
static int take_in_register(const struct restore *r, struct ticket *t, char *why, size_t why_bytes)
{
	const struct ticket_request boot = {
		.purpose = TICKET_FOR_BOOT,
		.above = r->order.above,
		.known = { .generation = r->order.above, .state = TICKET_NONE },
		.ahead = true,
		.any_node = true,
		.vouched = true,
		.founds = FOUNDS_WITH_MAJORITY,
		.minority = r->order.by_minority ? MINORITY_ANY : MINORITY_NEVER,
		.give_up_ms = ROUND_MS,
	};
	struct register_result result;
	const int rc = register_round(r->cfg, &boot, &result);

	if (rc < 0)
		return set_err(why, why_bytes, rc, "the witnesses have not recorded it (%s)",
			       result.outcome.why);
	*t = result.outcome.value;
	t->witnessed = strcmp(r->cfg->arbiter, "witness") == 0;
	return 0;
}

static int take_ticket(const struct restore *r, const char *self, char *why, size_t why_bytes)
{
	struct ticket t = { .generation = r->order.above + 1, .state = TICKET_ALONE };
	char path[PATH_MAX];
	int rc = 0;

	snprintf(t.holder, sizeof(t.holder), "%s", self);
	if (node_has_remusd(r->ctl->vm))
		return set_err(why, why_bytes, -EBUSY, "a remusd has started here meanwhile");
	if (strcmp(r->cfg->arbiter, "operator") != 0)
		rc = take_in_register(r, &t, why, why_bytes);
	if (rc == 0)
		rc = ticket_store(&t, node_ticket_path(r->cfg, path), why, why_bytes);
	if (rc == 0 && r->order.in_cluster)
		rc = cluster_record_ticket(r->ctl->vm, &t, why, why_bytes);
	return rc;
}

/* One node's failure keeps no other from being told. */
static int tell_nodes(const struct restore *r, const char *self, char *why, size_t why_bytes)
{
	struct node_look look = {};
	struct node_group *g = node_look(&look, r->ctl);
	char cause[600];
	int rc = 0;

	for (const struct vm_node *n = r->cfg->listed; n < r->cfg->listed + r->cfg->nodes; n++)
		if (strcmp(n->name, self) != 0 && !node_is_left_out(r->ctl, n->name) &&
		    tell_node(g, n->name, self, cause, sizeof(cause)) < 0 && rc == 0)
			rc = set_err(why, why_bytes, -EIO, "%s could not be told (%s)", n->name,
				     cause);
	node_group_close(g);
	return rc;
}

/* The agent asks for an instance when it is probed (ra_offer()).  It does not at a stop in which the backup
 * still reports its replica. */
static int have_node_offered(const char *vm, const char *self, char *why, size_t why_bytes)
{
	struct cluster cluster;
	int rc = cluster_open_vm(&cluster, vm, why, why_bytes);

	if (rc == 0 && cluster.resource[0] != '\0')
		rc = cluster_do(PCMK_REFRESH(cluster.resource, self), why, why_bytes);
	cluster_close(&cluster);
	return rc;
}

int order_record(struct restore *r)
{
	const char *vm = r->ctl->vm, *self = r->cfg->node[r->cfg->self].name;
	const char *without = r->ctl->without;
	char why[800];
	int rc = 0;

	if (r->order.takes_ticket)
		rc = take_ticket(r, self, why, sizeof(why));
	if (rc == 0 && order_reaches_nodes(r->ctl))
		rc = tell_nodes(r, self, why, sizeof(why));
	if (rc == 0 && r->order.in_cluster && !r->cfg->paired && !node_has_remusd(vm))
		rc = have_node_offered(vm, self, why, sizeof(why));
	if (rc == 0)
		return 0;
	return set_err(ERR(r), rc,
		       "not finished, and other disks than those of %s may still boot: %s; correct "
		       "that, and run 'remusctl source %s%s%s' on %s",
		       self, why, vm, without != nullptr ? " --without " : "",
		       without != nullptr ? without : "", self);
}
