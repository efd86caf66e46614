/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move_to.c - move --to NODE.
 *
 *	check NODE ─▶ it becomes the backup ─▶ protected ─▶ it is promoted ─▶ protected
 *
 * Pacemaker does both steps, for one location constraint each.  A guardian removes them if this command
 * dies, and they expire if its host does.  If NODE does not become the backup, the former one does again.
 */
#include <stdlib.h>
#include <time.h>

#include "change.h"
#include "cluster_tool.h"
#include "command/guardian.h"
#include "config_value.h"
#include "node/remote/remote.h"
#include "pacemaker_tools.h"
#include "status_replica.h"
#include "util.h"

#define LIFETIME_S 600
#define PATIENCE_MS 120000 /* without any progress */
#define POLL_MS 300
#define ID "remus-move-%s"

struct move {
	struct ctl ctl;
	struct cluster cluster;
	const char *to, *clone;
	char from[VM_NAME_MAX + 1], former[VM_NAME_MAX + 1]; /* the backup at first, or "" */
	bool to_backup, promotes;
	time_t renew_at;
	char *err;
	size_t err_bytes;
};

#define REFUSE(m, ...) ((enum ctl_exit)set_err((m)->err, (m)->err_bytes, CTL_REFUSED, __VA_ARGS__))

/* ---- the constraints ---- */

/* With `promoted`, the guest belongs on the target.  Else no instance belongs on a third node. */
static int put_constraint(struct move *m, bool promoted, const char *until)
{
	char id[VM_NAME_MAX + 32], other[256] = "", xml[2048];

	snprintf(id, sizeof(id), ID ".%d", m->ctl.vm, promoted);
	if (!promoted)
		snprintf(other, sizeof(other),
			 "<expression id='%s.from' attribute='#uname' operation='ne' value='%s'/>",
			 id, m->from);
	snprintf(xml, sizeof(xml),
		 "<rsc_location id='%s' rsc='%s'><rule id='%s.rule' %s>%s"
		 "<expression id='%s.to' attribute='#uname' operation='%s' value='%s'/>"
		 "<date_expression id='%s.end' operation='lt' end='%s'/></rule></rsc_location>",
		 id, m->clone, id,
		 promoted ? "role='Promoted' score='INFINITY'" : "score='-INFINITY'", other, id,
		 promoted ? "eq" : "ne", m->to, id, until);
	return cluster_do(PCMK_MODIFY_OR_CREATE("constraints", xml), m->err, m->err_bytes);
}

static int renew_constraints(struct move *m)
{
	time_t now = time(NULL), end = now + LIFETIME_S;
	char until[32];
	struct tm tm;
	int rc = 0;

	if (now < m->renew_at)
		return 0;
	m->renew_at = now + LIFETIME_S / 2;
	(void)strftime(until, sizeof(until), "%Y-%m-%d %H:%M:%S Z",
		       gmtime_r(&end, &tm)); /* it fits */
	if (!m->to_backup)
		rc = put_constraint(m, false, until);
	return rc < 0 || !m->promotes ? rc : put_constraint(m, true, until);
}

static int remove_constraints(const struct move *m, char *err, size_t err_bytes)
{
	char path[256];

	snprintf(path, sizeof(path), "//rsc_location[@id='" ID ".0' or @id='" ID ".1']", m->ctl.vm,
		 m->ctl.vm);
	return cluster_do(PCMK_DELETE_ALL(path), err, err_bytes);
}

static void clean_up(void *ctx)
{
	char err[600];

	if (remove_constraints(ctx, err, sizeof(err)) < 0)
		ctl_warn("the constraints remus-move-* stay until they expire: %s", err);
}

/* ---- before the backup is given up ---- */

static bool target_is(struct move *m, enum node_fact fact)
{
	return cluster_nodes(&m->cluster, fact) & cluster_named(&m->cluster, m->to);
}

static enum ctl_exit check_failures(struct move *m)
{
	if (!target_is(m, NODES_FAILED_TOO_OFTEN))
		return CTL_DONE;
	return REFUSE(m, "it has failed on %s: see 'pcs status', then 'pcs resource cleanup'",
		      m->to);
}

/* The move's own constraint would only tie with it, and a tie moves nothing. */
static const char *pinning_constraint(struct move *m)
{
	const char *path = pool_format(
		&m->cluster.cib.pool,
		"(//rsc_location[@rsc='%s'][@node=$word][@score='INFINITY' or @score='+INFINITY']/@id)[1]",
		m->clone);

	return cluster_texts(&m->cluster, DOC_CIB, path, m->from);
}

static enum ctl_exit check_cluster(struct move *m)
{
	const char *pin;

	if (cluster_check_node(&m->cluster, m->to, m->err, m->err_bytes) < 0)
		return CTL_REFUSED;
	if (cluster_is(&m->cluster, VM_IS_BEING_MOVED))
		return REFUSE(
			m,
			"another move is under way: wait for it, or see 'pcs constraint --full'");
	if (target_is(m, NODES_BANNED))
		return REFUSE(m, "a constraint keeps it from %s: see 'pcs constraint --full'",
			      m->to);
	pin = pinning_constraint(m);
	if (*pin != '\0')
		return REFUSE(m,
			      "the constraint %s keeps it on %s: delete that, or lower its score",
			      pin, m->from);
	if (cluster_is(&m->cluster, VM_IS_SHOWN_UNMANAGED))
		return REFUSE(m, "Pacemaker does not manage it now: see 'pcs status'");
	return check_failures(m);
}

static enum ctl_exit check_target(struct move *m)
{
	struct node_group *g;
	enum ctl_exit x = node_group_open(&g, &m->ctl, GROUP_LOOK, NULL, m->err, m->err_bytes);
	struct node_member *to = x == CTL_DONE ? node_group_member(g, m->to) : NULL;
	MESSAGE_AUTO struct check_reply r = {};
	json_t *problem;

	if (to != NULL && !m->to_backup)
		x = node_group_call(g, to, op_check(&(struct check_request){}, &r), m->err,
				    m->err_bytes);
	else if (x == CTL_DONE && to == NULL)
		x = REFUSE(
			m,
			"%s is not one of its nodes, or does not answer: see 'remusctl check %s'",
			m->to, m->ctl.vm);
	problem = json_array_get(r.problems, 0);
	if (json_is_string(problem))
		x = REFUSE(m, "%s cannot run it: %s", m->to, json_string_value(problem));
	node_group_close(g);
	return x;
}

/* ---- the steps ---- */

static enum ctl_exit ask(struct move *m, json_t **status)
{
	json_decref(*status);
	*status = NULL;
	return ctl_request(&m->ctl, json_pack("{s:s}", "cmd", "status"), status, m->err,
			   m->err_bytes);
}

static bool step_is_done(struct move *m, const json_t *s)
{
	if (strcmp(remusd_status_of(s).node, m->to) != 0)
		return !m->promotes && status_is_replicated(s) &&
		       strcmp(remusd_status_of(s).peer, m->to) == 0;
	return target_is(m, NODES_PROMOTED);
}

static bool is_disabled(struct move *m)
{
	return cib_is_disabled(cluster_cib(&m->cluster), m->cluster.resource);
}

/* Only an administrator can end that. */
static bool disks_conflict(const struct move *m, const json_t *s)
{
	return !m->promotes && strcmp(remusd_status_of(s).peer, m->to) == 0 &&
	       *remusd_status_of(s).disks_conflict != '\0';
}

/* No node reports the guest in the middle of a switchover. */
static enum ctl_exit await_step(struct move *m)
{
	uint64_t end_ms = 0;
	long long before = -1, left;
	char summary[256];
	json_t *s = NULL;
	bool done = false;
	int rc;

	m->renew_at = 0;
	do {
		cluster_forget(&m->cluster);
		rc = renew_constraints(m);
		done = rc == 0 && ask(m, &s) == CTL_DONE && step_is_done(m, s);
		/* The constraint keeps every other backup away. */
		if (!done && !status_view(s).link_up && check_failures(m) != CTL_DONE)
			rc = -EIO;
		if (!done && !status_view(s).link_up && is_disabled(m))
			rc = set_err(m->err, m->err_bytes, -ECANCELED,
				     "it was disabled meanwhile, and is not moved");
		ctl_tell_sync(s);
		left = (long long)remusd_status_of(s).sync_done_pages +
		       (long long)remusd_status_of(s).disks_differ_bytes;
		if (end_ms == 0 || (left != before && status_view(s).link_up &&
				    status_view(s).state == SEEN_SYNCING && !status_view(s).unfit))
			end_ms = now_boot_ms() + (uint64_t)m->ctl.timeout_ms;
		before = left;
	} while (rc == 0 && !done && !disks_conflict(m, s) && ctl_pause(end_ms, POLL_MS));
	ctl_end_progress();
	show_summary(s, summary, sizeof(summary));
	if (rc == 0 && !done && s != NULL)
		(void)REFUSE(m, "%s has not become its %s; on %s it is %s: see 'pcs status'", m->to,
			     m->promotes ? "primary" : "backup", remusd_status_of(s).node, summary);
	json_decref(s);
	return done ? CTL_DONE : CTL_REFUSED;
}

/* Pacemaker would leave the instance on a node that is no backup.  The move's error stays. */
static void restore_backup(struct move *m)
{
	char why[1024] = "", *const err = m->err;
	const size_t err_bytes = m->err_bytes;

	m->to = m->former;
	m->err = why;
	m->err_bytes = sizeof(why);
	if (await_step(m) == CTL_DONE)
		ctl_warn("%s: %s is the backup again", m->ctl.vm, m->former);
	else
		ctl_warn("%s: the VM has no backup: %s", m->ctl.vm, why);
	m->err = err;
	m->err_bytes = err_bytes;
}

static enum ctl_exit by_pacemaker(struct move *m)
{
	enum ctl_exit x = check_target(m);
	struct guardian guardian;

	if (x == CTL_DONE)
		x = check_cluster(m);
	if (x != CTL_DONE || remove_constraints(m, m->err, m->err_bytes) < 0)
		return CTL_REFUSED;
	if (!m->to_backup)
		ctl_tell(NEWS_STEP,
			 "%s: move: %s becomes the backup; no protection until it is in sync",
			 m->ctl.vm, m->to);
	if (guardian_start(&guardian, clean_up, m, m->err, m->err_bytes) < 0)
		return CTL_CANNOT_ASK;
	x = await_step(m);
	if (x != CTL_DONE && !m->to_backup && m->former[0] != '\0' && !is_disabled(m))
		restore_backup(m);
	m->promotes = true;
	if (x == CTL_DONE)
		x = await_step(m);
	if (x != CTL_DONE)
		clean_up(m);
	else if (remove_constraints(m, m->err, m->err_bytes) < 0)
		x = CTL_REFUSED;
	guardian_dismiss(&guardian);
	return x;
}

static enum ctl_exit move_from(struct move *m, const json_t *status, json_t **result)
{
	enum ctl_exit x = CTL_DONE;

	snprintf(m->from, sizeof(m->from), "%s", remusd_status_of(status).node);
	if (status_view(status).link_up)
		snprintf(m->former, sizeof(m->former), "%s", remusd_status_of(status).peer);
	m->to_backup = strcmp(remusd_status_of(status).peer, m->to) == 0 &&
		       status_view(status).link_up;
	if (status_view(status).protection_off)
		return REFUSE(m, "protection is switched off: run 'remusctl protect %s --on' first",
			      m->ctl.vm);
	if (!vm_name_ok(m->from) || !status_view(status).runs_guest)
		return REFUSE(m, "the guest does not run: see 'remusctl status %s'", m->ctl.vm);
	if (strcmp(m->from, m->to) != 0)
		ctl_note_change();
	if (m->clone[0] == '\0' && strcmp(remusd_status_of(status).peer, m->to) == 0)
		return vm_switch_over(&m->ctl, true, result, m->err, m->err_bytes);
	if (strcmp(m->from, m->to) != 0)
		x = m->clone[0] != '\0' ?
			    by_pacemaker(m) :
			    REFUSE(m,
				   "without Pacemaker it can move only to its backup, %s: see pair in remus.conf(5)",
				   remusd_status_of(status).peer);
	if (x != CTL_DONE)
		return x;
	ctl_tell(NEWS_STEP, "%s: move: runs on %s", m->ctl.vm, m->to);
	return protection_await(&m->ctl, result, m->err, m->err_bytes);
}

enum ctl_exit vm_move_to(const struct ctl *ctl, const char *node, json_t **result, char *err,
			 size_t err_bytes)
{
	struct move m = { .ctl = *ctl, .to = node, .err = err, .err_bytes = err_bytes };
	json_t *status = NULL;
	enum ctl_exit x = CTL_REFUSED;

	if (!vm_name_ok(m.to))
		return set_err(err, err_bytes, CTL_USAGE, "--to takes the name of a node, not '%s'",
			       m.to);
	if (!ctl->timeout_given)
		m.ctl.timeout_ms = PATIENCE_MS;
	if (cluster_open_vm(&m.cluster, ctl->vm, err, err_bytes) == 0)
		x = remote_open(&m.ctl.remote, ctl, err, err_bytes);
	m.clone = cib_clone_of(&m.cluster.cib, m.cluster.resource);
	if (x == CTL_DONE)
		x = ask(&m, &status);
	if (x == CTL_DONE)
		x = move_from(&m, status, result);
	remote_close(m.ctl.remote);
	json_decref(status);
	cluster_close(&m.cluster);
	return x;
}
