/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile_alerts.c - all nodes get the same recipients, and each tries them. */
#include <stdlib.h>
#include <unistd.h>

#include "alert_record.h"
#include "alert_send.h"
#include "recipients.h"
#include "reconcile.h"
#include "util.h"

#define CALL_MS (RECIPIENTS_MAX * ALERT_SEND_MS + 5000)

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

static int install(struct node_call *c, const json_t *all)
{
	struct recipients r = { 0 };
	int rc;

	for (size_t i = 0; i < json_array_size(all); i++) {
		const char *to = json_string_value(json_array_get(all, i));

		if (recipients_add(&r, to != NULL ? to : "", c->err, sizeof(c->err)) < 0)
			return -EINVAL;
	}
	rc = recipients_write(&r, c->files->dir, c->err, sizeof(c->err));
	if (rc < 0)
		return rc;
	rc = alert_records_clear(c->files->dir);
	return rc < 0 ? NODE_FAIL(c, rc, "cannot remove %s/.alerts-*: %s", c->files->dir,
				  strerror(-rc)) :
			0;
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
	int rc = q->recipients != NULL ? install(c, q->recipients) : 0;

	if (rc < 0)
		return rc;
	rc = recipients_read(&r, c->files->dir, c->err, sizeof(c->err));
	if (rc < 0 && rc != -ENOENT)
		return rc;
	reply->is_set = rc == 0;
	if (q->test[0] == '\0')
		return 0;
	return r.n > 0 ?
		       try_all(c, &r, q->test) :
		       NODE_FAIL(c, -ENOENT, "there is no recipient: run 'remusctl alert ADDRESS'");
}
NODE_DEFINE(alerts, "alerts", nullptr, NODE_CLUSTER);

/* ---- from one node ---- */

/* `to` NULL: they stay.  1: that node has the file; 0; -errno. */
static int ask(struct reconcile *r, const struct corosync_node *n, const struct recipients *to,
	       bool test)
{
	MESSAGE_AUTO struct alerts_request q = { .test = test ? n->name : NULL };
	MESSAGE_AUTO struct alerts_reply reply = {};
	int rc;

	if (to != NULL && (q.recipients = message_own(&q, recipients_to_json(to))) == NULL)
		return R_FAIL(r, "out of memory");
	rc = reconcile_call(r, n, op_alerts(&q, &reply), test ? CALL_MS : r->ctl.timeout_ms);
	return rc < 0 ? rc : reply.is_set;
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
		rc = reconcile_includes(r, n) ? ask(r, n, NULL, false) : 1;
		if (rc == 0)
			R_DIFFERS(r, "%s lacks the recipients of alerts", n->name);
		if (rc < 0 || (rc == 0 && !r->ctl.dry_run && ask(r, n, &own, false) < 0)) {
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

static int ask_all(struct reconcile *r, const struct recipients *to, json_t *done)
{
	const bool test = to == NULL || to->n > 0;
	unsigned int failures = 0;

	for (const struct corosync_node *n = r->corosync.node; n < r->corosync.node + r->corosync.n;
	     n++) {
		if (node_is_left_out(&r->ctl, n->name))
			continue;
		if (!n->is_member)
			(void)R_FAIL(r, "%s is offline: start it, or add --without %s", n->name,
				     n->name);
		if (!n->is_member || ask(r, n, to, test) < 0) {
			ctl_warn("%s", r->err);
			failures++;
		} else {
			json_array_append_new(done, json_string(n->name));
			ctl_tell(NEWS_STEP, "%s: %s", n->name,
				 test ? "a test message is sent" : "alerts are off");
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
