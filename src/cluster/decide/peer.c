/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer.c - the connection changes under a running guest: another peer, address or key.
 *
 * Pacemaker decides where the two instances are, and remusd knows one other node.  Where remusd cannot
 * take a change by itself, `keep` ends it and preserves its copy for the next one.  The rest of the
 * configuration stays that of the running VM, whatever the administrator has written since.
 */
#include "phases.h"

/* ---- which node is the peer ---- */

/* The peer may take over, or this node may from the peer. */
static bool is_bound(const struct turn *t)
{
	return t->s->is_primary ? !ra_is_alone(t) : t->s->state == BACKUP_STANDBY;
}

/* Another node has the ticket; it has left this partition, and is not fenced. */
bool ra_is_holder_cut_off(struct turn *t)
{
	node_set holder = t->s->ticket_holder & ~t->self;

	return t->s->ticket_leads && holder != 0 && !ra_is_member(t, holder) &&
	       !ra_is_fenced(t, holder);
}

/* The one of `nodes` that follows `after` in the configuration; else the first. */
static node_set next_of(const struct config_facts *c, node_set nodes, node_set after)
{
	node_set first = 0, passed = 0;

	for (const node_set *node = c->in_order; node < c->in_order + VM_NODES_MAX;
	     passed |= *node++) {
		if ((*node & nodes) && (passed & after))
			return *node;
		if (first == 0)
			first = *node & nodes;
	}
	return first;
}

static node_set choose_peer(struct turn *t, const struct config_facts *c, node_set others)
{
	node_set guest = ra_nodes(t, NODES_WITH_GUEST) & others;
	/* After a cleanup no stop comes that would take "failed" back. */
	node_set instances =
		others & ((ra_nodes(t, NODES_REPORTING) & ~ra_nodes(t, NODES_REPORTING_FAILURE)) |
			  ra_read(t, SOURCE_INSTANCES)->instances);

	if (guest != 0)
		return next_of(c, guest, 0);
	/* A guest that corosync has lost is fenced in the end, so it needs a backup in the other partition.
	 * An empty instance there waits for the holder, and the holder tries one node after the other. */
	if (t->s->ticket_leads && !t->s->link_up) {
		if (!is_guest(t->s->state) && (t->s->ticket_holder & others) &&
		    ra_is_holder_cut_off(t))
			return t->s->ticket_holder;
		if (is_guest(t->s->state) && instances == 0 && t->call->action == ACTION_MONITOR &&
		    !ra_is(t, CLUSTER_HAS_QUORUM))
			return next_of(c, others, t->peer);
	}
	if (instances == 0)
		instances = others;
	return instances & t->peer ? t->peer : next_of(c, instances, 0);
}

/* 0: this node is not one of the pair. */
node_set ra_wanted_peer(struct turn *t, enum config_version version)
{
	const struct config_facts *c = ra_config(t, version);
	node_set pair = c->pair != 0 ? c->pair : c->nodes, others = pair & ~t->self;

	if (!(pair & t->self))
		return 0;
	if (c->pair != 0 || !c->has_spare_nodes)
		return others;
	if (ra_exists(t, FILE_KEPT) && (ra_peer_by_ticket(t) & others))
		return ra_peer_by_ticket(t);
	/* With any other peer a preserved checkpoint would be stale, and keep the guest from a boot. */
	if (ra_exists(t, FILE_KEPT) && ra_read(t, SOURCE_STORED_TICKET)->stored_ticket == nullptr &&
	    (ra_config(t, CONFIG_RUNNING)->pair & others))
		return ra_config(t, CONFIG_RUNNING)->pair & others;
	return is_bound(t) && (t->peer & others) ? t->peer : choose_peer(t, c, others);
}

/* ---- another remusd, with FILE_NEXT ---- */

static void after_restart(struct turn *t)
{
	if (t->s->is_primary)
		REQUEST(t, DO_PROTECT);
	if (t->m.refusal_of_next != NULL)
		DECLINE(t, t->m.refusal_of_next);
	else
		SUCCEED(t);
}

/* On its way to a preserved guest remusd is a backup, which would look like the guest's loss. */
static void start_next(struct turn *t)
{
	THEN(t, ra_await_absence, .timeout_s = 5);
	AND_STEP(t, STEP_SWITCH_CONFIG, .file = FILE_NEXT);
	THEN(t, ra_start_next_remusd);
	AND_THEN(t, ra_await_role, .as_primary = t->s->is_primary, .timeout_s = 5);
	THEN(t, after_restart);
}

/* This attempt has cost no pause, and its obstacle may pass. */
static void cancel_restart(struct turn *t)
{
	t->r.told.tried_peer = 0;
	STEP(t, STEP_REMOVE, .file = FILE_FORMER);
	DECLINE(t, t->last.why);
}

static void restart_remusd(struct turn *t)
{
	STEP(t, STEP_SAVE_FORMER);
	AND_STEP(t, STEP_REQUEST, .request = DO_KEEP);
	EITHER(t, start_next, cancel_restart);
}

static void renew_in_queue(struct turn *t)
{
	if (!is_done(t)) {
		t->r.notes.reload_waits = true;
		t->r.told.tried_peer = 0;
		DECLINE(t, "another action is under way");
	} else if (ra_wanted_peer(t, CONFIG_FILE) != t->peer) {
		DECLINE(t, TEXT(t, "%s may still take over", NAME(t, t->peer)));
	} else if (ra_config(t, CONFIG_FILE)->connection_sum ==
		   ra_config(t, CONFIG_RUNNING)->connection_sum) {
		SUCCEED(t);
	} else if (t->s->state == INSTANCE_FAILED) {
		DECLINE(t, "it has failed here");
	} else {
		THEN(t, restart_remusd);
	}
}

static void lock_and_renew(struct turn *t)
{
	STEP(t, STEP_LOCK, .lock = LOCK_QUEUE);
	THEN(t, renew_in_queue);
}

/* With new values of the parameters.  Succeeds. */
void ra_renew_connection(struct turn *t)
{
	STEP(t, STEP_WRITE_NEXT, .version = CONFIG_FILE, .nodes = ra_wanted_peer(t, CONFIG_FILE));
	AND_THEN(t, lock_and_renew);
}

static uint64_t addresses_of(const struct config_facts *c, node_set nodes)
{
	uint64_t sum = 0;

	for (int i = 0; i < VM_NODES_MAX; i++)
		sum ^= c->in_order[i] & nodes ? c->address_sum[i] : 0;
	return sum;
}

static void report_renewal(struct turn *t)
{
	if (is_done(t))
		LOG(t, LOG_INFO, "the new node lines are in force");
	else
		LOG(t, LOG_WARNING,
		    "the new node lines are not in force: %s (pcs resource refresh %s tries again)",
		    t->last.why, t->call->resource);
}

/* For monitor: `remusctl reconcile` has changed node lines that remusd cannot take while it runs.  A
 * pair that still has its link keeps its addresses.  Succeeds if a restart was tried. */
void ra_follow_node_lines(struct turn *t)
{
	const struct config_facts *running = ra_config(t, CONFIG_RUNNING);
	const struct config_facts *file =
		t->s->link_up && !running->has_node_paths ? running : ra_config(t, CONFIG_FILE);
	node_set pair = t->self | t->peer;
	bool is_due = t->s->link_up ? file->nodes != running->nodes :
				      addresses_of(file, pair) != addresses_of(running, pair);

	if (!is_due || t->call->is_probe || (pair & ~file->nodes) ||
	    t->r.told.tried_peer == (int64_t)file->nodes_sum) {
		DECLINE(t, "the node lines stay");
		return;
	}
	t->r.told.tried_peer = (int64_t)file->nodes_sum;
	THEN(t, ra_renew_connection);
	THEN(t, report_renewal);
	SUCCEED(t);
}

/* ---- another host takes the place of the lost one; `nodes` is that host ---- */

static void finish_replacement(struct turn *t)
{
	if (!is_done(t)) {
		LOG(t, LOG_WARNING,
		    "%s cannot take the place of %s: %s (pcs resource refresh %s tries again)",
		    NAME(t, t->arg.nodes), NAME(t, t->peer), t->last.why, t->call->resource);
		return;
	}
	t->r.notes.peer_replaced_s = t->now_s;
	t->r.notes.peer_is_gone = false;
	THEN(t, ra_ask);
	if (t->s->is_primary)
		TELL(t, TOPIC_PEER, NAME(t, t->arg.nodes));
	if (t->call->parameters.pending != 0)
		THEN(t, ra_apply_parameters);
}

/* Another remusd may take long, and a late promotion ends the guest. */
static void restart_if_refused(struct turn *t)
{
	bool refused = t->last.reply == REPLY_REFUSED;

	if (refused && !t->m.is_promoting)
		THEN(t, restart_remusd);
	else
		t->r.told.tried_peer = 0;
	if (!refused || !t->m.is_promoting)
		THEN(t, finish_replacement, .nodes = t->arg.nodes);
}

/* A primary's remusd that knows the node takes it as its peer while the guest runs. */
static void begin_replacement(struct turn *t)
{
	t->r.told.tried_peer = t->arg.attempt;
	LOG(t, LOG_INFO, "%s takes the place of %s", NAME(t, t->arg.nodes), NAME(t, t->peer));
	if (t->s->is_primary &&
	    ra_config(t, CONFIG_GIVEN)->nodes_sum == ra_config(t, CONFIG_RUNNING)->nodes_sum)
		STEP(t, STEP_SET_PEER, .nodes = t->arg.nodes);
	else
		DECLINE(t, "remusd does not know that node");
	THEN(t, restart_if_refused, .nodes = t->arg.nodes);
	SUCCEED(t);
}

/* Each attempt is a pause for the guest, so the same one is made only once.  What a backup has
 * tried in vain does not bind a guest that boots here later. */
static void replace_if_wanted(struct turn *t)
{
	node_set peer = ra_wanted_peer(t, CONFIG_GIVEN);
	int64_t attempt = (int64_t)(ra_config(t, CONFIG_GIVEN)->nodes_sum ^
				    text_checksum(NAME(t, peer)) ^ t->s->is_primary);

	if (peer == 0 || peer == t->peer || attempt == t->r.told.tried_peer)
		DECLINE(t, "no other peer is wanted");
	else
		STEP(t, STEP_WRITE_NEXT, .version = CONFIG_GIVEN, .nodes = peer,
		     .complaint = "the peer cannot change");
	AND_THEN(t, begin_replacement, .nodes = peer, .attempt = attempt);
}

/* Succeeds if a replacement was tried; the status may be out of date then. */
void ra_replace_peer(struct turn *t)
{
	if (t->call->is_probe || t->s->link_up || is_bound(t) || t->s->state == INSTANCE_FAILED)
		DECLINE(t, "the peer stays");
	else
		STEP(t, STEP_LOCK, .lock = LOCK_QUEUE);
	AND_THEN(t, ra_want_protection);
	AND_THEN(t, replace_if_wanted);
}
