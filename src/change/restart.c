/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restart.c - restart: Pacemaker shuts the guest down, and boots it with the pending changes.
 *
 *	check ─▶ target-role=Stopped ─▶ no instance is left ─▶ that order goes ─▶ the guest runs
 *
 * `crm_resource --restart` takes the same steps, so Pacemaker stops and starts the VM's dependents.  The
 * order is a set of meta attributes of this command's own, and leaves the administrator's target-role
 * alone.  A guardian removes it if this command dies, and it expires if the host does.
 */
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "change.h"
#include "cluster_tool.h"
#include "command/guardian.h"
#include "new_disks.h"
#include "node/config_plan.h"
#include "pacemaker_tools.h"
#include "util.h"

#define LIFETIME_S 180
#define RENEW_S 60
#define PATIENCE_MS 60000 /* while Pacemaker plans nothing for the VM */
#define LIMIT_MS 3600000  /* of a step, however busy Pacemaker is */
#define LOOK_MS 3000	  /* a node that hangs must not hide the others */
#define POLL_MS 300

#define ORDERS PRIMITIVE "/meta_attributes[contains(@id, '" RESTART_INFIX "')]"
#define FORCED_OFF "//attribute[@name=concat('remus-', $word, '-forced-off')]"

struct restart {
	struct ctl ctl, look;
	struct cluster cluster;
	const char *resource, *order;
	char node[VM_NAME_MAX + 1]; /* that runs the guest */
	char seen[512];		    /* why the guest does not run */
	bool had_changes, has_changes, is_preserved, is_forced;
	time_t renew_at; /* 0: the order does not stand */
	char *err;
	size_t err_bytes;
};

#define REFUSE(r, ...) set_err((r)->err, (r)->err_bytes, -EIO, __VA_ARGS__)

/* ---- the order to stop ---- */

static const char *date_text(struct restart *r, time_t at)
{
	char text[32];
	struct tm tm;

	(void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S Z", gmtime_r(&at, &tm)); /* it fits */
	return pool_copy(&r->cluster.cib.pool, text);
}

/* `pcs resource disable` writes into a resource's first set, which must not be the order. */
static const char *first_set(struct restart *r)
{
	struct cluster *c = &r->cluster;
	const char *id = pool_format(&c->cib.pool, "%s-meta_attributes", r->resource);

	if (cluster_find(c, DOC_CIB, PRIMITIVE "/meta_attributes | //*[@id=$word]", id) != NULL)
		return "";
	return pool_format(&c->cib.pool, "<meta_attributes id='%s'/>", id);
}

static int put_order(struct restart *r)
{
	const time_t now = time(NULL);
	const char *xml = pool_format(
		&r->cluster.cib.pool,
		"<primitive id='%s'>%s<meta_attributes id='%s' score='INFINITY'>"
		"<rule id='%s.rule' score='0'><date_expression id='%s.end' operation='lt' end='%s'/>"
		"</rule><nvpair id='%s.role' name='target-role' value='Stopped'/>"
		"</meta_attributes></primitive>",
		r->resource, first_set(r), r->order, r->order, r->order,
		date_text(r, now + LIFETIME_S), r->order);

	r->renew_at = now + RENEW_S;
	return cluster_do(PCMK_MODIFY("resources", xml), r->err, r->err_bytes);
}

static int delete_order(struct restart *r, const char *id, char *err, size_t err_bytes)
{
	const char *path = pool_format(&r->cluster.cib.pool, "//meta_attributes[@id='%s']", id);

	return cluster_do(PCMK_DELETE_ALL(path), err, err_bytes);
}

/* The boot follows in any case, at the latest when the order has expired. */
static void withdraw_order(void *ctx)
{
	struct restart *r = ctx;
	char why[600];

	r->renew_at = 0;
	if (delete_order(r, r->order, why, sizeof(why)) < 0)
		ctl_warn("%s: the order to stop stays for up to %d s: %s", r->ctl.vm, LIFETIME_S,
			 why);
}

/* An order that has expired was left by a host that failed. */
static int check_other_orders(struct restart *r)
{
	struct cluster *c = &r->cluster;
	const char *now = date_text(r, time(NULL));

	if (cluster_find(c, DOC_CIB,
			 ORDERS "//*[translate(@end, '-: Z', '') > translate($word, '-: Z', '')]",
			 now) != NULL)
		return REFUSE(
			r,
			"another restart is under way: wait for it; if its host has failed, the guest boots within %d s",
			LIFETIME_S);
	EACH_ITEM(id, &c->cib.pool, cluster_texts(c, DOC_CIB, ORDERS "/@id", NULL), " ")
		if (delete_order(r, id, r->err, r->err_bytes) < 0)
			return -EIO;
	return 0;
}

/* ---- what the nodes report ---- */

static void note_members(struct restart *r, struct node_group *g)
{
	const struct node_member *primary;

	r->has_changes = r->is_preserved = false;
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		const char *why = remusd_status_of(node_group_status(g, m)).disks_boot_why;

		r->has_changes |= m->next.text != NULL;
		r->is_preserved |= m->preserved;
		if (*why != '\0')
			(void)set_err(r->seen, sizeof(r->seen), 0, "on %s: %s", m->node.name, why);
	}
	primary = node_group_primary(g);
	if (primary != NULL && status_view(primary->status).runs_guest)
		snprintf(r->node, sizeof(r->node), "%s", primary->node.name);
}

/* The caller closes the result.  NULL, with the reason in r->seen: no node can be asked. */
static struct node_group *look(struct restart *r)
{
	struct node_group *g;

	r->node[0] = '\0';
	if (node_group_open(&g, &r->look, GROUP_LOOK, NULL, r->seen, sizeof(r->seen)) != CTL_DONE)
		return NULL;
	snprintf(r->seen, sizeof(r->seen), "%s",
		 json_array_size(g->unreached) > 0 ?
			 json_string_value(json_array_get(g->unreached, 0)) :
			 "no node reports the guest");
	note_members(r, g);
	return g;
}

/* ---- before the guest is shut down ---- */

static int check_resource(struct restart *r)
{
	struct cluster *c = &r->cluster;
	const char *vm = r->ctl.vm;

	if (r->resource[0] == '\0')
		return REFUSE(
			r,
			"Pacemaker has no such VM: see 'remusctl list'; without Pacemaker, run 'remusctl shutdown %s' and 'remusctl start %s' on the primary",
			vm, vm);
	if (cib_is_disabled(cluster_cib(c), r->resource))
		return REFUSE(
			r,
			"it is disabled: 'pcs resource enable %s' boots it, with the pending changes",
			r->resource);
	if (cluster_is(c, VM_IS_SHOWN_UNMANAGED))
		return REFUSE(r, "Pacemaker does not manage it now: see 'pcs status'");
	if (cluster_is(c, VM_IS_BEING_MOVED))
		return REFUSE(r, "a move is under way: wait for it");
	if (same(cib_parameter(cluster_cib(c), r->resource, "cold_boot"), "never"))
		return REFUSE(
			r,
			"with cold_boot=never, Pacemaker would not boot it again: see ocf_remus_vm(7)");
	return check_other_orders(r);
}

/* A boot takes the pending changes on all nodes or on none (config_next.h). */
static int check_changes(struct restart *r, struct node_group *g)
{
	if (g->absent > 0)
		return REFUSE(
			r,
			"its pending changes need all its nodes, and one does not answer: see 'remusctl check %s'",
			r->ctl.vm);
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (config_at_next_boot(m) == NULL || config_at_next_boot(g->self) == NULL ||
		    config_boot_differences(config_at_next_boot(m), config_at_next_boot(g->self)) !=
			    0)
			return REFUSE(
				r,
				"the configuration on %s is invalid or differs: see 'remusctl check %s'",
				m->node.name, r->ctl.vm);
	return new_disks_check_boot(g, r->err, r->err_bytes);
}

/* A running guest does without a CD, a kernel or a firmware whose file has gone. */
static int check_boot(struct restart *r, struct node_group *g)
{
	MESSAGE_AUTO struct check_reply reply = {};
	const char *problem;

	if (node_group_call(g, node_group_primary(g),
			    op_check(&(struct check_request){ .next_boot = true }, &reply), r->err,
			    r->err_bytes) != CTL_DONE)
		return -EIO;
	problem = json_string_value(json_array_get(reply.problems, 0));
	if (problem != NULL)
		return REFUSE(r, "the guest would not boot again on %s: %s", r->node, problem);
	return 0;
}

static int check_nodes(struct restart *r)
{
	struct node_group *g = look(r);
	int rc = 0;

	r->had_changes = r->has_changes;
	r->look.timeout_ms = r->ctl.timeout_ms; /* a disk may have to be read, and QEMU is tried */
	if (r->node[0] == '\0')
		rc = REFUSE(r, "cannot find the running guest (%s): see 'pcs status'", r->seen);
	else if (r->has_changes)
		rc = check_changes(r, g);
	if (rc == 0)
		rc = check_boot(r, g);
	r->look.timeout_ms = LOOK_MS;
	node_group_close(g);
	return rc;
}

/* Only the primary's disks are sure to be the newest, so the guest must be able to boot there. */
static int check_primary(struct restart *r)
{
	struct cluster *c = &r->cluster;

	if (cluster_check_node(c, r->node, r->err, r->err_bytes) < 0)
		return -EIO;
	if (cluster_named(c, r->node) &
	    (cluster_nodes(c, NODES_BANNED) | cluster_nodes(c, NODES_FAILED_TOO_OFTEN)))
		return REFUSE(
			r,
			"a constraint or a failure keeps it from booting on %s: see 'pcs status' and 'pcs constraint --full'",
			r->node);
	return 0;
}

/* ---- the steps ---- */

static bool has_stopped(struct restart *r)
{
	struct cluster *c = &r->cluster;

	return cluster_is(c, CLUSTER_STATUS_READ) &&
	       cluster_find(c, DOC_STATUS, "//resource[@id=$resource][@active='true' or @pending]",
			    NULL) == NULL;
}

static bool has_booted(struct restart *r)
{
	struct cluster *c = &r->cluster;

	if (cluster_nodes(c, NODES_PROMOTED) == 0)
		return false;
	node_group_close(look(r));
	return r->node[0] != '\0' && (cluster_named(c, r->node) & cluster_nodes(c, NODES_PROMOTED));
}

/* -ETIMEDOUT, without a line: Pacemaker does nothing more for it. */
static int await(struct restart *r, bool (*is_done)(struct restart *r))
{
	const uint64_t limit_ms = now_boot_ms() + LIMIT_MS;
	uint64_t end_ms = now_boot_ms() + (uint64_t)r->ctl.timeout_ms;

	do {
		cluster_forget(&r->cluster);
		if (is_done(r))
			return 0;
		if (r->renew_at != 0 && time(NULL) >= r->renew_at && put_order(r) < 0)
			return -EIO;
		if (cluster_is(&r->cluster, CLUSTER_STATUS_READ) && !cluster_rests(&r->cluster))
			end_ms = now_boot_ms() + (uint64_t)r->ctl.timeout_ms;
	} while (ctl_pause(min_u64(end_ms, limit_ms), POLL_MS));
	return -ETIMEDOUT;
}

static void report_step(const struct restart *r, const char *step)
{
	ctl_tell(NEWS_STEP, "%s: restart: %s", r->ctl.vm, step);
}

/* The agent's attribute has the date of the last such end on each node. */
static bool was_forced_off(struct restart *r, const char *before)
{
	struct cluster *c = &r->cluster;

	EACH_FOUND(attribute, &c->cib.pool, cluster_document(c, DOC_STATUS), .path = FORCED_OFF,
		   .word = r->ctl.vm)
		if (strstr(before, xml_word(&c->cib.pool, attribute, "value")) == NULL)
			return true;
	return false;
}

static enum ctl_exit shut_down(struct restart *r)
{
	const char *forced_before =
		cluster_texts(&r->cluster, DOC_STATUS, FORCED_OFF "/@value", r->ctl.vm);
	struct guardian guardian;
	int rc;

	if (guardian_start(&guardian, withdraw_order, r, r->err, r->err_bytes) < 0)
		return CTL_CANNOT_ASK;
	report_step(r, "shutting the guest down");
	rc = put_order(r);
	if (rc == 0)
		rc = await(r, has_stopped);
	if (rc == 0) {
		r->is_forced = was_forced_off(r, forced_before);
		node_group_close(look(r));
	}
	withdraw_order(r);
	guardian_dismiss(&guardian);
	if (rc == -ETIMEDOUT)
		(void)REFUSE(
			r,
			"Pacemaker has not stopped it, so the restart is called off: see 'pcs status'");
	else if (rc == 0 && r->is_preserved)
		rc = REFUSE(
			r,
			"the guest was only suspended, and resumes without a boot: see 'pcs status'");
	return rc == 0 ? CTL_DONE : CTL_OUTCOME_UNKNOWN;
}

static bool has_booted_or_is_disabled(struct restart *r)
{
	return cib_is_disabled(cluster_cib(&r->cluster), r->resource) || has_booted(r);
}

static enum ctl_exit boot(struct restart *r)
{
	report_step(r, "booting");
	if (await(r, has_booted_or_is_disabled) < 0) {
		node_group_close(look(r));
		(void)REFUSE(
			r,
			"the guest is shut down, and Pacemaker has not booted it (%s): see 'pcs status'",
			r->seen);
		return CTL_OUTCOME_UNKNOWN;
	}
	if (cib_is_disabled(cluster_cib(&r->cluster), r->resource)) {
		(void)REFUSE(
			r,
			"the guest is shut down, and was disabled meanwhile: 'pcs resource enable %s' boots it",
			r->resource);
		return CTL_OUTCOME_UNKNOWN;
	}
	if (r->had_changes && r->has_changes) {
		(void)REFUSE(
			r,
			"the guest has booted on %s, but changes are still pending: see 'remusctl check %s', and restart it again",
			r->node, r->ctl.vm);
		return CTL_OUTCOME_UNKNOWN;
	}
	return CTL_DONE;
}

static enum ctl_exit restart(struct restart *r)
{
	enum ctl_exit x;

	r->resource = r->cluster.resource;
	r->order = pool_format(&r->cluster.cib.pool, "%s" RESTART_INFIX "%lld-%d", r->resource,
			       (long long)time(NULL), getpid());
	if (check_resource(r) < 0 || check_nodes(r) < 0 || check_primary(r) < 0)
		return CTL_REFUSED;
	x = shut_down(r);
	if (r->is_forced)
		ctl_warn(
			"%s: the guest did not power down in time, and was killed: make it obey its power button, or raise shutdown_timeout",
			r->ctl.vm);
	if (x == CTL_DONE)
		x = boot(r);
	return x;
}

enum ctl_exit vm_restart(const struct ctl *ctl, struct restart_result *result, char *err,
			 size_t err_bytes)
{
	struct restart r = { .ctl = *ctl, .look = *ctl, .err = err, .err_bytes = err_bytes };
	enum ctl_exit x = CTL_REFUSED;

	r.look.timeout_ms = LOOK_MS;
	if (!ctl->timeout_given)
		r.ctl.timeout_ms = PATIENCE_MS;
	if (cluster_open_vm(&r.cluster, ctl->vm, err, err_bytes) == 0)
		x = restart(&r);
	cluster_close(&r.cluster);
	*result =
		(struct restart_result){ .had_changes = r.had_changes, .was_forced = r.is_forced };
	memcpy(result->node, r.node, sizeof(result->node));
	return x;
}
