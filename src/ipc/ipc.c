/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc.c - the daemon's side of ipc.h: who may connect, requests and replies.
 * The two doors are ipc_qb.c and ipc_socket.c; ipc_client.c is the other side.
 *
 * A request lives from ipc_got() until its reply.  Its client may go away
 * before that: ipc_gone() then takes the connection out of the request, and the
 * reply goes nowhere.
 */
#include "ipc.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <qb/qblog.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ipc_name.h"
#include "ipc_priv.h"
#include "util.h"

#define OUTSTANDING_MAX 64
#define GROUPS_MAX 256

struct ipc_request {
	struct ipc_request *next;
	struct ipc_server *server;
	const struct ipc_door *door;
	void *conn; /* NULL: the client is gone */
	int32_t id;
};

struct ipc_server {
	struct ipc_qb *qb;
	struct ipc_socket *socket; /* NULL: somebody has its name */
	gid_t group;
	ipc_handler handler;
	void *ctx;
	struct ipc_request *requests;
	unsigned int outstanding;
};

/* ---- who may connect ---- */

/* The kernel tells only the client's primary group.  The user database is asked
 * only for users who are not root, and only where a group is configured. */
static bool has_group(uid_t uid, gid_t gid, gid_t wanted)
{
	const struct passwd *pw;
	gid_t groups[GROUPS_MAX];
	int n = GROUPS_MAX;

	if (gid == wanted)
		return true;
	pw = getpwuid(uid);
	if (pw == NULL)
		return false;
	if (getgrouplist(pw->pw_name, gid, groups, &n) < 0)
		n = GROUPS_MAX;
	while (n-- > 0) {
		if (groups[n] == wanted)
			return true;
	}
	return false;
}

bool ipc_may_connect(const struct ipc_server *s, uid_t uid, gid_t gid)
{
	if (uid == 0 || uid == geteuid())
		return true;
	if (s->group != 0 && has_group(uid, gid, s->group))
		return true;
	qb_log(LOG_NOTICE, "ipc: user %u may not connect", (unsigned int)uid);
	return false;
}

gid_t ipc_group(const struct ipc_server *s)
{
	return s->group;
}

/* ---- replies ---- */

static void send_text(struct ipc_request *req, const char *text, size_t len)
{
	struct qb_ipc_response_header h;
	struct iovec iov[2] = { { .iov_base = &h, .iov_len = sizeof(h) },
				{ .iov_base = (void *)(uintptr_t)text,
				  .iov_len = len } };

	if (req->conn == NULL)
		return;
	memset(&h, 0, sizeof(h)); /* it has padding, and that is sent too */
	h.id = req->id;
	h.size = (int32_t)(sizeof(h) + len);
	req->door->send(req->conn, iov);
}

static void forget(struct ipc_request *req)
{
	struct ipc_request **at = &req->server->requests;

	while (*at != req)
		at = &(*at)->next;
	*at = req->next;
	req->server->outstanding--;
	if (req->conn != NULL)
		req->door->release(req->conn);
	free(req);
}

/* Takes `reply` (NULL: there was no memory for it) and ends the request. */
static void finish(struct ipc_request *req, json_t *reply)
{
	static const char no_memory[] =
		"{\"ok\": false, \"error\": \"out of memory\"}";
	static const char too_long[] =
		"{\"ok\": false, \"error\": \"the reply is too long\"}";
	char *text = reply == NULL ? NULL : json_dumps(reply, JSON_COMPACT);

	if (text == NULL)
		send_text(req, no_memory, sizeof(no_memory) - 1);
	else if (strlen(text) > IPC_REPLY_MAX)
		send_text(req, too_long, sizeof(too_long) - 1);
	else
		send_text(req, text, strlen(text));
	free(text);
	json_decref(reply);
	forget(req);
}

void ipc_reply_ok(struct ipc_request *req, json_t *more)
{
	json_t *reply = json_pack("{s:b}", "ok", 1);

	if (more != NULL && reply != NULL &&
	    json_object_update_missing(reply, more) < 0) {
		json_decref(reply);
		reply = NULL;
	}
	json_decref(more);
	finish(req, reply);
}

void ipc_reply_unknown(struct ipc_request *req, const char *cmd)
{
	finish(req, json_pack("{s:b, s:b, s:s++}", "ok", 0, "unknown_command", 1, "error",
			      "unknown command \"", strlen(cmd) < 256 ? cmd : "...",
			      "\": is remusctl newer than this remusd?"));
}

void ipc_reply_error(struct ipc_request *req, const char *fmt, ...)
{
	char text[1024];
	va_list ap;
	json_t *j;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	j = json_string(text);
	if (j == NULL) /* not UTF-8, perhaps cut in a character */
		j = json_string("failed, for a reason that cannot be shown");
	finish(req, json_pack("{s:b, s:o}", "ok", 0, "error", j));
}

/* ---- requests ---- */

static void dispatch(struct ipc_request *req, const char *body, size_t len)
{
	json_t *args = json_loadb(body, len, JSON_REJECT_DUPLICATES, NULL);
	const char *cmd = json_string_value(json_object_get(args, "cmd"));

	if (cmd == NULL)
		ipc_reply_error(req, "a request is a JSON object with \"cmd\"");
	else
		req->server->handler(req->server->ctx, req, cmd, args);
	json_decref(args);
}

int ipc_got(struct ipc_server *s, const struct ipc_door *door, void *conn,
	    const void *data, size_t bytes)
{
	const struct qb_ipc_request_header *h = data;
	struct ipc_request *req = calloc(1, sizeof(*req));

	if (req == NULL)
		return -ENOMEM;
	req->server = s;
	req->door = door;
	req->conn = conn;
	req->id = h->id;
	req->next = s->requests;
	s->requests = req;
	s->outstanding++;
	if (bytes < sizeof(*h) || bytes - sizeof(*h) > IPC_REQUEST_MAX)
		ipc_reply_error(req, "the request is too long");
	else if (s->outstanding > OUTSTANDING_MAX)
		ipc_reply_error(req, "too many requests are waiting");
	else
		dispatch(req, (const char *)(h + 1), bytes - sizeof(*h));
	return 0;
}

void ipc_gone(struct ipc_server *s, const void *conn)
{
	for (struct ipc_request *r = s->requests; r != NULL; r = r->next) {
		if (r->conn != conn)
			continue;
		r->door->release(r->conn);
		r->conn = NULL;
	}
}

/* ---- the server ---- */

int ipc_server_start(struct ipc_server **out, qb_loop_t *loop, const char *vm,
		     gid_t group, ipc_handler handler, void *ctx, char *err,
		     size_t err_bytes)
{
	struct ipc_server *s = calloc(1, sizeof(*s));
	int rc;

	*out = NULL;
	if (s == NULL)
		return set_err(err, err_bytes, -ENOMEM, "ipc: out of memory");
	s->group = group;
	s->handler = handler;
	s->ctx = ctx;
	rc = ipc_qb_open(&s->qb, s, loop, vm);
	if (rc < 0) {
		free(s);
		if (rc == -EADDRINUSE)
			return set_err(err, err_bytes, rc,
				       "a remusd for %s is already running here", vm);
		return set_err(err, err_bytes, rc,
			       "ipc: cannot listen for %s: %s", vm,
			       strerror(-rc));
	}
	rc = ipc_socket_open(&s->socket, s, loop, vm);
	if (rc < 0 && rc != -EADDRINUSE) { /* any user can take the name, and must not stop us */
		ipc_server_stop(s);
		return set_err(err, err_bytes, rc, "ipc: cannot create the control socket: %s",
			       strerror(-rc));
	}
	if (rc < 0)
		qb_log(LOG_WARNING,
		       "%s: ipc: cannot create the control socket: %s; remusctl cannot connect "
		       "while /dev/shm is full", vm, strerror(-rc));
	*out = s;
	return 0;
}

void ipc_server_stop(struct ipc_server *s)
{
	if (s == NULL)
		return;
	while (s->requests != NULL)
		ipc_reply_error(s->requests, "remusd is exiting");
	ipc_socket_close(s->socket);
	ipc_qb_close(s->qb);
	free(s);
}
