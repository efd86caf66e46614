/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_alerts.c - all nodes get the same recipients, and each tries them. */
#include <stdlib.h>
#include <unistd.h>

#include "alert_record.h"
#include "alert_send.h"
#include "child_run.h"
#include "recipients.h"
#include "reconcile.h"
#include "util.h"

#define CALL_MS (RECIPIENTS_MAX * ALERT_SEND_MS + 2 * SYSTEMD_MS + 5000)
#define SYSTEMD_MS 20000
#define SERVICE "remus-node.service"

/* ---- on each node ---- */

json_t *recipients_to_json(const struct recipients *r)
{
	json_t *all = json_array();

	for (unsigned int i = 0; all != NULL && i < r->n; i++)
		if (json_array_append_new(all, json_string(r->to[i])) < 0) {
			json_decref(all);
			return NULL;
		}
	return all;
}

static bool has_already(const char *config_dir, const struct recipients *wanted)
{
	struct recipients r;
	char ignored[8]; /* an invalid file is replaced */

	if (recipients_read(&r, config_dir, ignored, sizeof(ignored)) < 0 || r.n != wanted->n)
		return false;
	for (unsigned int i = 0; i < r.n; i++)
		if (!same(r.to[i], wanted->to[i]))
			return false;
	return true;
}

/* remus-node reports a VM that is down, also after a boot at which Pacemaker does not start.  A unit
 * that the administrator has masked stays off.  As install(). */
static int enable_service(struct node_call *c)
{
	char state[64] = "";
	int rc;

	if (!same(c->files->dir, REMUS_CONFDIR) || access("/run/systemd/system", F_OK) < 0)
		return 0;
	(void)child_run(
		&(struct child_run){ .argv = ARGS("systemctl", "is-enabled", SERVICE),
				     .in = CHILD_NULL,
				     .out = CHILD_CAPTURE,
				     .err = CHILD_NULL,
				     .text = state,
				     .text_bytes = sizeof(state),
				     .timeout_ms = SYSTEMD_MS }); /* it fails for "disabled" */
	if (!same(state, "disabled\n"))
		return 0;
	rc = child_check(
		(struct child_run){ .argv = ARGS("systemctl", "enable", "--quiet", SERVICE),
				    .in = CHILD_NULL,
				    .out = CHILD_NULL,
				    .timeout_ms = SYSTEMD_MS },
		"systemctl enable " SERVICE, c->err, sizeof(c->err));
	return rc < 0 ? rc : 1;
}

/* 1: it has changed something; 0; or -errno with a line. */
static int install(struct node_call *c, const json_t *all)
{
	struct recipients r = { 0 };
	int rc;

	for (size_t i = 0; i < json_array_size(all); i++) {
		const char *to = json_string_value(json_array_get(all, i));

		if (recipients_add(&r, to != NULL ? to : "", c->err, sizeof(c->err)) < 0)
			return -EINVAL;
	}
	if (has_already(c->files->dir, &r))
		return 0;
	rc = recipients_write(&r, c->files->dir, c->err, sizeof(c->err));
	if (rc < 0)
		return rc;
	rc = alert_records_clear(c->files->dir);
	return rc < 0 ? NODE_FAIL(c, rc, "cannot remove %s/.alerts-*: %s", c->files->dir,
				  strerror(-rc)) :
			1;
}

/* Adds its failures to c->err. */
static bool try_one(struct node_call *c, const char *to, const json_t *message)
{
	char name[RECIPIENT_BYTES];
	struct alert_failure f;
	const bool is_sent = alert_send(to, message, &f) == 0;
	const int rc = alert_record_attempt(c->files->dir, to, message, is_sent ? NULL : &f);
	const size_t used = strlen(c->err);

	if (!is_sent)
		snprintf(c->err + used, sizeof(c->err) - used, "%scannot send to %s: %s",
			 used > 0 ? "; " : "", recipient_name(to, name), f.why);
	else if (rc < 0)
		snprintf(c->err + used, sizeof(c->err) - used,
			 "%scannot record the result for %s in %s: %s", used > 0 ? "; " : "",
			 recipient_name(to, name), c->files->dir, strerror(-rc));
	return is_sent && rc == 0;
}

static void keep_failing(const char *config_dir, struct recipients *r)
{
	const unsigned int n = r->n;

	r->n = 0;
	for (unsigned int i = 0; i < n; i++) {
		struct alert_record record;

		if (alert_record_read(&record, config_dir, r->to[i]) < 0 ||
		    record.failure[0] != '\0')
			memmove(r->to[r->n++], r->to[i], sizeof(r->to[i]));
	}
}

/* One recipient's failure does not keep the message from the others. */
static int try_all(struct node_call *c, const struct recipients *r, const char *node)
{
	char text[256];
	json_t *message;
	int rc = 0;

	snprintf(text, sizeof(text), "test of remus-ha: the alerts of %.64s reach you", node);
	message = alert_message(ALERT_TEST, "", node, text);
	if (message == NULL)
		return NODE_FAIL(c, -ENOMEM, "out of memory");
	c->err[0] = '\0';
	for (unsigned int i = 0; i < r->n; i++)
		if (!try_one(c, r->to[i], message))
			rc = -EIO;
	json_decref(message);
	return rc;
}

static int serve_alerts(struct node_call *c, const struct alerts_request *q,
			struct alerts_reply *reply)
{
	struct recipients r;
	const int installed = q->recipients != NULL ? install(c, q->recipients) : 0;
	int rc, enabled;

	if (installed < 0)
		return installed;
	rc = recipients_read(&r, c->files->dir, c->err, sizeof(c->err));
	if (rc < 0 && rc != -ENOENT)
		return rc;
	reply->is_set = rc == 0;
	if (q->test[0] != '\0' && r.n == 0)
		return NODE_FAIL(c, -ENOENT, "there is no recipient: run 'remusctl alert ADDRESS'");
	if (q->once && installed == 0)
		keep_failing(c->files->dir, &r);
	reply->has_sent_nothing = q->test[0] == '\0' || r.n == 0;
	rc = reply->has_sent_nothing ? 0 : try_all(c, &r, q->test);
	if (rc < 0)
		return rc;
	enabled = json_array_size(q->recipients) > 0 ? enable_service(c) : 0;
	reply->is_unchanged = installed == 0 && enabled == 0;
	return enabled < 0 ? enabled : 0;
}
NODE_DEFINE(alerts, "alerts", nullptr, NODE_CLUSTER);

/* ---- from one node ---- */

/* `to` NULL: they stay. */
static int ask(struct reconcile *r, const struct corosync_node *n, const struct recipients *to,
	       bool test, struct alerts_reply *reply)
{
	MESSAGE_AUTO struct alerts_request q = { .test = test ? n->name : NULL,
						 .once = to != NULL };

	if (to != NULL && (q.recipients = message_own(&q, recipients_to_json(to))) == NULL)
		return R_FAIL(r, "out of memory");
	return reconcile_call(r, n, op_alerts(&q, reply), test ? CALL_MS : r->ctl.timeout_ms);
}

static int supply(struct reconcile *r, const struct corosync_node *n, const struct recipients *own)
{
	MESSAGE_AUTO struct alerts_reply found = {};
	MESSAGE_AUTO struct alerts_reply installed = {};
	const int rc = ask(r, n, NULL, false, &found);

	if (rc < 0 || found.is_set)
		return rc;
	R_DIFFERS(r, "%s lacks the recipients of alerts", n->name);
	return r->ctl.dry_run ? 0 : ask(r, n, own, false, &installed);
}

bool reconcile_alerts(struct reconcile *r)
{
	struct recipients own;
	int rc = recipients_read(&own, r->ctl.config_dir, R_ERR(r));
	bool ok = true;

	/* doctor, for which a survey is made, has its own check of this file. */
	if (rc < 0 && rc != -ENOENT && !r->surveys) {
		r->report(r->ctx, true, r->err);
		return false;
	}
	if (rc < 0 || own.n == 0)
		return true;
	for (const struct corosync_node *n = r->corosync.node; n < r->corosync.node + r->corosync.n;
	     n++) {
		if (reconcile_includes(r, n) && supply(r, n, &own) < 0) {
			r->report(r->ctx, true, r->err);
			ok = false;
		}
	}
	return ok;
}

/* A host that is in no cluster is its only node. */
static int open_nodes(struct reconcile *r)
{
	struct corosync_node *self = r->corosync.node;
	int rc = reconcile_open(r);

	if (rc == 0 || r->corosync.answers || r->corosync.n > 0)
		return rc;
	r->corosync.n = 1;
	self->is_self = self->is_member = true;
	(void)gethostname(self->name, sizeof(self->name) - 1); /* a long name is cut */
	ctl_warn("this host is in no cluster: run the command on each node");
	return 0;
}

static const char *outcome_of(const struct recipients *to, const struct alerts_reply *reply)
{
	if (to != NULL && to->n == 0)
		return "alerts are off";
	return reply->has_sent_nothing ?
		       "it has these recipients already; 'remusctl alert test' tries them" :
		       "a test message is sent";
}

static int ask_all(struct reconcile *r, const struct recipients *to, json_t *done)
{
	const bool test = to == NULL || to->n > 0;
	unsigned int failures = 0;

	for (const struct corosync_node *n = r->corosync.node; n < r->corosync.node + r->corosync.n;
	     n++) {
		MESSAGE_AUTO struct alerts_reply reply = {};

		if (node_is_left_out(&r->ctl, n->name))
			continue;
		if (!n->is_member)
			(void)R_FAIL(r, "%s is offline: start it, or add --without %s", n->name,
				     n->name);
		if (!n->is_member || ask(r, n, to, test, &reply) < 0) {
			ctl_warn("%s", r->err);
			failures++;
		} else {
			json_array_append_new(done, json_string(n->name));
			ctl_tell(NEWS_STEP, "%s: %s", n->name, outcome_of(to, &reply));
			if (to != NULL && !reply.is_unchanged)
				ctl_note_change();
		}
	}
	return failures == 0 ? 0 :
			       R_FAIL(r, "alert: %u of %u nodes failed; it is safe to run it again",
				      failures, r->corosync.n);
}

enum ctl_exit alerts_install(const struct ctl *ctl, const struct recipients *to, json_t *done,
			     char *err, size_t err_bytes)
{
	struct reconcile r = { .ctl = *ctl };
	int rc = open_nodes(&r);

	r.ctl.vm = RECONCILE_ANY_VM;
	if (rc == 0)
		rc = ask_all(&r, to, done);
	reconcile_close(&r);
	return rc == 0 ? CTL_DONE : set_err(err, err_bytes, CTL_REFUSED, "%s", r.err);
}
