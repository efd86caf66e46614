/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_basics.c - see node_basics.h. */
#include "node_basics.h"

#include <errno.h>
#include <string.h>

#include "node_witness.h"
#include "text_pool.h"
#include "util.h"

/* The commands of remusd that another node may send. */
static const char forwarded[] = "status config reload resize disks plug unplug rekey witnesses "
				"recoveries protect protect-off checkpoint move";

MESSAGE(remusd_request, (TEXT, cmd, NEEDED));

static int serve_lock(struct node_call *c, const struct nothing *, struct nothing *)
{
	return node_files_lock(c->files, c->ctl.timeout_ms, NODE_ERR(c));
}
NODE_DEFINE(lock, "lock", nullptr, 0);

static int serve_read(struct node_call *c, const struct nothing *, struct read_reply *r)
{
	const json_t *change = message_own(r, node_files_change(c->files));

	r->conf = c->conf.text;
	r->next = c->next.text;
	r->id = show_str(change, "id");
	r->state = show_str(change, "state");
	r->preserved = node_has_preserved(c->conf.cfg);
	r->libvirt = c->session->owner || c->session->of_cluster;
	r->attaches = r->lacks_files = r->guard = r->domains = r->host = true;
	r->serves_disks = r->creates_disks = true;
	return 0;
}
NODE_DEFINE(read, "read", nullptr, 0);

static int serve_commit(struct node_call *c, const struct commit_request *q, struct nothing *)
{
	int rc = node_files_commit(c->files, q->id, NODE_ERR(c));

	if (rc == 0)
		node_witness_start_for(c->files->dir);
	return rc;
}
NODE_DEFINE(commit, "commit", nullptr, NODE_LOCK);

static int serve_forget(struct node_call *c, const struct nothing *, struct nothing *)
{
	return node_files_forget(c->files, NODE_ERR(c));
}
NODE_DEFINE(forget, "forget", nullptr, NODE_LOCK);

static int serve_witness(struct node_call *c, const struct witness_request *q, struct nothing *)
{
	if (node_has_preserved(c->conf.cfg))
		return NODE_FAIL(c, -EBUSY,
				 "a guest or replica is preserved here: start its remusd first");
	return q->start ? node_witness_start(NODE_ERR(c)) : 0;
}
NODE_DEFINE(witness, "witness", nullptr, NODE_LOCK);

static int serve_remusd(struct node_call *c, const struct forward_request *q,
			struct forward_reply *r)
{
	struct ctl ctl = c->ctl;
	json_t *reply = nullptr;

	if (message_check(&remusd_request_type, q->request, NODE_ERR(c)) < 0)
		return -EBADMSG;
	ctl.cmd = remusd_request_of(q->request).cmd;
	if (!is_one_of(ctl.cmd, forwarded))
		return NODE_FAIL(
			c, -EPERM,
			"remus-node does not forward '%.40s': is it older than this remusctl?",
			ctl.cmd);
	c->exit = ctl_request(&ctl, json_incref(q->request), &reply, NODE_ERR(c));
	r->reply = message_own(r, reply);
	if (r->reply != reply)
		c->exit = set_err(NODE_ERR(c), CTL_OUTCOME_UNKNOWN, "out of memory");
	r->absent = c->exit == CTL_NO_ANSWER && !node_has_remusd(c->files->vm);
	return c->exit == CTL_DONE ? 0 : -EIO;
}
NODE_DEFINE(remusd, "remusd", nullptr, 0);

int node_check_forwarded(const json_t *request, json_t *reply, char *err, size_t err_bytes)
{
	const char *cmd = remusd_request_of(request).cmd;
	int rc;

	json_clean(reply);
	rc = message_check(&remusd_reply_type, reply, err, err_bytes);
	if (rc < 0 || !remusd_reply_of(reply).ok)
		return rc;
	if (strcmp(cmd, "status") == 0)
		return message_check(&remusd_status_type, reply, err, err_bytes);
	if (strcmp(cmd, "witnesses") == 0)
		return message_check(&remusd_census_type, reply, err, err_bytes);
	return 0;
}
