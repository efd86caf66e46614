/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer.c - the connection changes under a running guest: another peer, address or key.
 *
 * Pacemaker decides where the two instances are, and remusd knows one other node.  Where it cannot take
 * a change by itself, `keep` ends it and leaves the guest, or a backup's epoch, for the next remusd.
 * The rest of the definition is that of the running VM, whatever the administrator has written since.
 */
#include "agent/agent_priv.h"

#define PEER_KEYS "node pair"
#define CONNECTION_KEYS "node pair key_file alone"

/* The peer may take over, or this node may from it: nobody else comes into question. */
static bool has_bond(const struct agent *a)
{
	return a->s.role == ROLE_IS_PRIMARY ? !ra_is_alone(a) : a->s.standby && ra_is_current(a);
}

bool ra_is_holder_cut_off(struct agent *a)
{
	const char *holder = a->s.ticket_holder;

	return a->s.ticket_leads && holder[0] != '\0' && !same(holder, a->self) &&
	       !ra_is_member(a, holder) && !ra_is_fenced(a, holder);
}

/* A guest that corosync has lost is fenced in the end, so it needs a backup on the other side, and
 * neither side sees the other's instances.  An empty one waits for the ticket's holder, and the holder
 * tries one node after the other.  NULL: there is no such cut. */
static const char *peer_across_cut(struct agent *a, const char *nodes, bool sees_instance)
{
	const char *holder = a->s.ticket_holder, *rest = nodes, *node;

	if (!a->s.ticket_leads || a->s.link_up)
		return NULL;
	if (!runs_guest(a))
		return decide_one_of(holder, nodes) && ra_is_holder_cut_off(a) ? holder : NULL;
	if (sees_instance || !same(a->action, "monitor") || ra_has_quorum(a))
		return NULL;
	while ((node = pool_next(a->pool, &rest, BLANKS)) != NULL && !same(node, a->s.peer))
		continue;
	return pool_next(a->pool, is_blank(rest) ? &nodes : &rest, BLANKS);
}

const char *ra_choose_peer(struct agent *a, const char *nodes)
{
	const char *peer = a->s.peer, *running = NULL, *rest, *there;
	struct text found = { .pool = a->pool };
	struct node_line line;

	if (has_bond(a) && decide_one_of(peer, nodes))
		return peer;
	for (rest = ra_reports(a, "state"); decide_next_line(&rest, &line);) {
		/* After a cleanup no stop comes that would take "failed" back. */
		if (!decide_one_of(line.node, nodes) || same(line.value, SEEN_FAILED))
			continue;
		text_add(&found, " ", "%s", line.node);
		if (is_primary(line.value))
			running = pool_copy(a->pool, line.node);
	}
	EACH_ITEM(node, a->pool, ra_told_instances(a), BLANKS)
		if (decide_one_of(node, nodes))
			text_add(&found, " ", "%s", node);
	there = text_end(&found);
	if (running == NULL)
		running = peer_across_cut(a, nodes, there[0] != '\0');
	if (running != NULL)
		return running;
	if (there[0] == '\0')
		there = nodes;
	return decide_one_of(peer, there) ? peer : pool_part(a->pool, there, strcspn(there, " "));
}

/* ---- lines; NULL with why ---- */

static const char *lines_of(struct agent *a, enum agent_file file, const char *keys)
{
	const char *text = ra_checked(a, ra_path(a, file));

	return text != NULL ? definition_only(a->pool, text, keys) : NULL;
}

/* As the definition and the parameters have them by now. */
static const char *wanted(struct agent *a, const char *keys)
{
	return ra_make_effective(a, ra_path(a, F_NEXT)) ? lines_of(a, F_NEXT, keys) : NULL;
}

/* Of the pair, or of two node lines; "" unless this node is the other one. */
static const char *other_node(struct agent *a, const char *lines)
{
	const char *nodes = definition_find(a->pool, lines, "pair"), *one, *two;

	if (nodes == NULL)
		nodes = definition_nodes(a->pool, lines, "");
	one = pool_next(a->pool, &nodes, BLANKS);
	two = pool_next(a->pool, &nodes, BLANKS);
	if (one == NULL || two == NULL || !is_blank(nodes))
		return "";
	if (same(one, a->self))
		return two;
	return same(two, a->self) ? one : "";
}

/* ---- another remusd ---- */

static void restore_former(struct agent *a)
{
	const char *why = a->why;

	if (!ra_rename(a, F_FORMER, F_EFFECTIVE))
		ra_log(a, LOG_ERR, "%s", a->why);
	a->why = why;
}

/* The next remusd, for what `keep` has left.  One that refuses other lines leaves that to the
 * definition that it had, and its reason in *refused. */
static bool start_kept(struct agent *a, const char **refused)
{
	*refused = NULL;
	if (!ra_exists(a, F_FORMER))
		return ra_start_remusd(a);
	if (ra_run_remusd(a)) {
		ra_remove(a, F_FORMER);
		ra_remove(a, F_UNFIT);
		return ra_await_remusd(a, ra_now(a) + 10);
	}
	*refused = a->why;
	ra_log(a, LOG_WARNING, "continues with the previous configuration: %s", a->why);
	restore_former(a);
	return ra_start_remusd(a);
}

/* The next remusd has `lines` in the place of all lines of these keys.  False with why: it goes on as
 * before. */
static bool renew(struct agent *a, const char *keys, const char *lines)
{
	const char *effective = ra_read(a, F_EFFECTIVE), *refused;
	enum remusd_role was = a->s.role;

	if (!ra_write(a, F_NEXT,
		      ra_text(a, "%s\n%s", definition_without(a->pool, effective, keys), lines)) ||
	    ra_checked(a, ra_path(a, F_NEXT)) == NULL || !ra_write(a, F_FORMER, effective) ||
	    !ra_request(a, DO_KEEP)) {
		ra_remove(a, F_UNFIT); /* that has cost no pause, and its cause may pass */
		ra_remove(a, F_FORMER);
		return false;
	}
	if (!ra_until_nothing(a, 5) || !ra_rename(a, F_NEXT, F_EFFECTIVE))
		ra_log(a, LOG_WARNING, "%s", a->why);
	/* On its way to a preserved guest remusd is a backup, which would look like its loss. */
	if (start_kept(a, &refused))
		ra_until_role(a, was, 5);
	if (a->s.role == ROLE_IS_PRIMARY)
		ra_seek_protection(a);
	return refused == NULL || ra_because(a, "%s", refused);
}

/* Holds the queue until a preserved guest has resumed. */
static bool start_again(struct agent *a)
{
	const char *refused;

	if (!start_kept(a, &refused))
		return false;
	ra_notes_read(a);
	if (is_primary(a->told.state))
		ra_until_role(a, ROLE_IS_PRIMARY, 10);
	return true;
}

/* That is no failure, of which Pacemaker would make an end. */
bool ra_resume_kept(struct agent *a)
{
	if ((!ra_is_left_here(a) && !ra_exists(a, F_AGAIN)) || !ra_exists(a, F_EFFECTIVE) ||
	    !ra_nothing_here(a))
		return false;
	ra_log(a, LOG_INFO, "remusd exited for remusctl keep, or crashed: starting it again");
	if (!start_again(a))
		return false;
	ra_watch_remusd(a);
	return true;
}

/* Each action first waits for the remusd that follows `systemctl restart`, `systemctl stop` or a crash.
 * Otherwise it would report the gap between the two as a failure. */
bool ra_finish_restart(struct agent *a)
{
	bool runs;

	if (!ra_exists(a, F_RESTARTING))
		return false;
	/* A keeper that finds nothing to preserve removes the file. */
	if (!ra_until_answers(a, a->timeout_s / 3) &&
	    (!ra_nothing_here(a) || !ra_exists(a, F_RESTARTING)))
		return false;
	runs = start_again(a);
	ra_remove(a, F_RESTARTING);
	return runs;
}

/* ---- another host takes the place of the lost one ---- */

static bool write_pair(struct agent *a, enum agent_file file, const char *effective,
		       const char *peer)
{
	return ra_write(a, file,
			definition_with(a->pool, effective, "pair",
					ra_text(a, "%s %s", a->self, peer)));
}

/* A remusd that knows all nodes of `lines` takes another of them while the guest runs.  REPLY_REFUSED:
 * it does not, or is too old for that.  Until the outcome is certain the next remusd finds both
 * definitions, and takes the one that fits the ticket. */
static enum agent_reply set_peer(struct agent *a, const char *lines, const char *peer)
{
	const char *effective = ra_read(a, F_EFFECTIVE), *nodes;
	enum agent_reply reply = REPLY_REFUSED;

	if (a->s.role != ROLE_IS_PRIMARY || (nodes = lines_of(a, F_EFFECTIVE, "node")) == NULL ||
	    !same(nodes, definition_only(a->pool, lines, "node")) ||
	    !write_pair(a, F_FORMER, effective, a->s.peer))
		return REPLY_REFUSED;
	if (write_pair(a, F_EFFECTIVE, effective, peer))
		reply = ra_set(a, "peer", peer);
	if (reply != REPLY_DONE && reply != REPLY_LATE) {
		restore_former(a);
		return REPLY_REFUSED;
	}
	ra_remove(a, F_UNFIT);
	if (reply == REPLY_DONE) {
		ra_remove(a, F_FORMER);
		if (!ra_status(a))
			a->s.peer = peer;
	}
	return reply;
}

/* By the values of peers and port that were given last. */
static const char *wanted_nodes(struct agent *a)
{
	const char *peers = a->value[P_PEERS], *port = a->value[P_PORT], *lines;

	if ((a->changed & 1u << P_PEERS) != 0)
		a->value[P_PEERS] = a->given[P_PEERS];
	if ((a->changed & 1u << P_PORT) != 0)
		a->value[P_PORT] = a->given[P_PORT];
	lines = wanted(a, PEER_KEYS);
	a->value[P_PEERS] = peers;
	a->value[P_PORT] = port;
	return lines;
}

static void finish_replacement(struct agent *a)
{
	ra_stamp(a, F_REPLACED, "");
	ra_remove(a, F_PEER_GONE); /* it told of the old one */
	if (a->s.role == ROLE_IS_PRIMARY)
		ra_tell(a, "peer", a->s.peer, 5);
	if (a->changed != 0)
		ra_apply_changes(a);
}

/* The definition, the parameters or the cluster have another peer than remusd.  While the ticket is
 * alone(SELF) the old one can never take over, and a backup that holds nothing is free. */
bool ra_replace_peer(struct agent *a)
{
	const char *old = a->s.peer, *lines, *peer;
	enum agent_reply reply;

	if (a->probe || a->s.link_up || has_bond(a) || a->s.failed || !ra_lock(a, LOCK_QUEUE, 0) ||
	    ra_stays_unprotected(a) || (lines = wanted_nodes(a)) == NULL)
		return false;
	peer = other_node(a, lines);
	/* Each trial is a pause for the guest: one for the same lines. */
	if (peer[0] == '\0' || same(peer, old) || same(lines, ra_read(a, F_UNFIT)) ||
	    !ra_mark(a, F_UNFIT, lines))
		return false;
	ra_log(a, LOG_INFO, "%s takes the place of %s", peer, old);
	reply = set_peer(a, lines, peer);
	/* Another remusd may take long, and a late promotion ends the guest. */
	if (reply == REPLY_REFUSED && a->promoting)
		ra_remove(a, F_UNFIT);
	else if (reply == REPLY_DONE || (reply == REPLY_REFUSED && renew(a, PEER_KEYS, lines)))
		finish_replacement(a);
	else
		ra_log(a, LOG_WARNING,
		       "%s cannot take the place of %s: %s (pcs resource refresh %s tries again)",
		       peer, old, a->why, a->resource);
	return true;
}

bool ra_renew_connection(struct agent *a)
{
	const char *now, *lines;

	if (!ra_lock(a, LOCK_QUEUE, 0)) {
		ra_mark(a, F_TO_RELOAD, "");
		return ra_because(a, "another action is under way");
	}
	now = lines_of(a, F_EFFECTIVE, CONNECTION_KEYS);
	if (now == NULL || (lines = wanted(a, CONNECTION_KEYS)) == NULL)
		return false;
	if (same(lines, now))
		return true;
	if (!same(other_node(a, lines), a->s.peer))
		return ra_because(a, "%s may still take over", a->s.peer);
	if (a->s.failed)
		return ra_because(a, "it has failed here");
	return renew(a, CONNECTION_KEYS, lines);
}
