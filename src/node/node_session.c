/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster_key.h"
#include "node_link.h"
#include "util.h"

#define WAIT_MS_MAX 604800000 /* a week */

int node_result(struct node_call *c, enum ctl_exit x)
{
	if (x == CTL_DONE)
		return 0;
	c->exit = x;
	return -EIO;
}

/* ---- the node's end ---- */

static const struct node_operation *find(const struct node_operation *const *operations,
					 const struct request_head *head)
{
	for (; *operations != nullptr; operations++)
		if (strcmp((*operations)->name, head->op) == 0 &&
		    ((*operations)->step == nullptr ||
		     strcmp((*operations)->step, head->step) == 0))
			break;
	return *operations;
}

static int admit(struct node_call *c, const struct node_operation *o)
{
	int rc;

	if ((o->needs & NODE_CLUSTER) != 0 && !c->session->owner && !c->session->of_cluster)
		return NODE_FAIL(c, -EPERM,
				 "%s needs the cluster's key: compare " COROSYNC_KEY
				 " on the nodes",
				 o->name);
	if ((o->needs & NODE_LOCK) != 0 && c->files->lock_fd < 0)
		return NODE_FAIL(c, -ENOLCK, "%s needs the lock", o->name);
	rc = node_files_read(c->files, &c->conf, &c->next, NODE_ERR(c));
	if (rc == 0 && (o->needs & NODE_CONFIG) != 0 && c->conf.cfg == nullptr)
		rc = NODE_FAIL(c, -ENOENT, "%s is missing or invalid", c->files->conf);
	return rc;
}

/* `request` and `reply` are zeroes. */
static int run(struct node_call *c, const struct node_operation *o, json_t *in, void *request,
	       void *reply, json_t *out)
{
	char why[512];
	int rc;

	if (message_unpack(o->messages->request, in, MESSAGE_WHOLE, request, why, sizeof(why)) < 0)
		return NODE_FAIL(c, -EBADMSG, "the request %s is invalid: %s", o->name, why);
	message_init(o->messages->reply, reply);
	rc = o->serve(c, request, reply);
	if (message_pack(o->messages->reply, reply, rc < 0 ? MESSAGE_PARTIAL : MESSAGE_WHOLE, out,
			 why, sizeof(why)) == 0 ||
	    rc < 0)
		return rc;
	c->exit = CTL_OUTCOME_UNKNOWN;
	return NODE_FAIL(c, -EINVAL, "%s", why);
}

static int serve(struct node_call *c, const struct node_operation *o, json_t *in, json_t *out)
{
	void *request = calloc(1, o->messages->request->bytes);
	void *reply = calloc(1, o->messages->reply->bytes);
	int rc;

	if (request == nullptr || reply == nullptr) {
		rc = NODE_FAIL(c, -ENOMEM, "out of memory");
	} else {
		rc = run(c, o, in, request, reply, out);
		message_free(request);
		message_free(reply);
	}
	free(request);
	free(reply);
	return rc;
}

static int dispatch(struct node_call *c, const struct node_operation *const *operations, json_t *in,
		    json_t *out)
{
	MESSAGE_AUTO struct request_head head = {};
	const struct node_operation *o;
	char why[512];
	int rc;

	if (message_unpack(&request_head_type, in, MESSAGE_WHOLE, &head, why, sizeof(why)) < 0)
		return NODE_FAIL(c, -EBADMSG, "the request is invalid: %s", why);
	o = find(operations, &head);
	if (o == nullptr)
		return NODE_FAIL(c, -ENOSYS,
				 "remus-node does not know '%.40s%s%.40s': upgrade the older node",
				 head.op, head.step[0] != '\0' ? " " : "", head.step);
	c->ctl = (struct ctl){ .vm = c->files->vm,
			       .config_dir = c->files->dir,
			       .cmd = o->name,
			       .timeout_ms = (int)min_u64(head.wait_ms, WAIT_MS_MAX) };
	rc = admit(c, o);
	return rc < 0 ? rc : serve(c, o, in, out);
}

json_t *node_session_do(struct node_session *s, const struct node_operation *const *operations,
			json_t *request)
{
	struct node_call c = { .session = s, .files = &s->files, .exit = CTL_REFUSED };
	const bool locked = s->files.lock_fd >= 0;
	struct reply_head head = { .ok = true };
	json_t *reply = json_object();
	char ignored[8]; /* out of memory */

	if (reply == nullptr)
		return nullptr;
	if (dispatch(&c, operations, request, reply) < 0)
		head = (struct reply_head){ .error = c.err, .exit = c.exit };
	if (locked && s->first.text == nullptr)
		s->first = c.conf;
	else
		config_doc_free(&c.conf);
	config_doc_free(&c.next);
	if (message_pack(&reply_head_type, &head, MESSAGE_WHOLE, reply, ignored, sizeof(ignored)) ==
	    0)
		return reply;
	json_decref(reply);
	return nullptr;
}

void node_session_release(struct node_session *s)
{
	for (size_t i = 0; i < ARRAY_LEN(s->held); i++)
		if (s->held[i] > 0)
			close(s->held[i]);
	memset(s->held, 0, sizeof(s->held));
}

void node_session_end(struct node_session *s)
{
	node_session_release(s);
	config_doc_free(&s->first);
	node_files_unlock(&s->files);
}

/* ---- the caller's end ---- */

void node_exchange_cancel(struct node_exchange x)
{
	if (x.reply == nullptr)
		return;
	message_free(x.reply);
	message_init(x.operation->messages->reply, x.reply);
}

static json_t *pack_request(struct node_exchange x, int wait_ms, char *err, size_t err_bytes)
{
	const struct node_operation *o = x.operation;
	json_t *request = request_head_json(&(struct request_head){
		.op = o->name, .step = o->step, .wait_ms = wait_ms > 0 ? (uint64_t)wait_ms : 0 });

	if (request == nullptr)
		set_err(err, err_bytes, -ENOMEM, "out of memory");
	else if (message_pack(o->messages->request, x.request, MESSAGE_WHOLE, request, err,
			      err_bytes) == 0)
		return request;
	json_decref(request);
	return nullptr;
}

static enum ctl_exit unpack_reply(struct node_exchange x, json_t *reply, char *err,
				  size_t err_bytes)
{
	MESSAGE_AUTO struct reply_head head = {};
	char why[512];
	int rc = message_unpack(&reply_head_type, reply, MESSAGE_WHOLE, &head, why, sizeof(why));

	if (rc == 0 && x.reply != nullptr)
		rc = message_unpack(x.operation->messages->reply, reply,
				    head.ok ? MESSAGE_WHOLE : MESSAGE_PARTIAL, x.reply, why,
				    sizeof(why));
	if (rc < 0)
		return set_err(err, err_bytes, CTL_OUTCOME_UNKNOWN,
			       "the reply to %s is invalid: %s", x.operation->name, why);
	if (head.ok)
		return CTL_DONE;
	return set_err(err, err_bytes, head.exit != CTL_DONE ? (int)head.exit : CTL_REFUSED, "%s",
		       head.error);
}

int node_exchange(struct node_route route, struct node_exchange x, enum ctl_exit *outcome,
		  char *err, size_t err_bytes)
{
	json_t *request = pack_request(x, route.wait_ms, err, err_bytes), *reply = nullptr;
	int rc = 0;

	node_exchange_cancel(x);
	*outcome = CTL_REFUSED;
	if (request == nullptr)
		return 0;
	if (route.own != nullptr)
		reply = node_session_do(route.own,
					(const struct node_operation *[]){ x.operation, nullptr },
					request);
	else if (route.link == nullptr)
		rc = set_err(err, err_bytes, -ENOTCONN, "the connection was lost");
	else if ((rc = node_link_send(route.link, request, route.timeout_ms, err, err_bytes)) == 0)
		rc = node_link_receive(route.link, &reply, route.timeout_ms, err, err_bytes);
	*outcome = rc == 0 ? unpack_reply(x, reply, err, err_bytes) : CTL_OUTCOME_UNKNOWN;
	json_decref(request);
	json_decref(reply);
	return rc;
}
