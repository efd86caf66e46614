/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_session.h - what a node does for one command that concerns one VM.  remus-node(8) runs this
 * for other nodes, and remusctl for its own.
 *
 * A request has the members of request_head and of its operation's request.  So it is with the reply,
 * which after a failure may lack any of its operation's.
 */
#ifndef REMUS_NODE_SESSION_H
#define REMUS_NODE_SESSION_H

#include "config_doc.h"
#include "command/message.h"
#include "node_files.h"
#include "remusd_ask.h"

MESSAGE(request_head, (TEXT, op, NEEDED), (TEXT, step, OPTIONAL),
	(COUNT, wait_ms, OPTIONAL, INT_MAX));
MESSAGE(reply_head, (BOOL, ok, NEEDED), (LINE, error, OPTIONAL),
	(COUNT, exit, OPTIONAL, CTL_CANNOT_ASK));

struct node_session {
	struct node_files files;
	bool owner;		 /* the caller is this node's administrator, and not another node */
	bool of_cluster;	 /* it is root on a node of the cluster, and so may do the same */
	struct config_doc first; /* NAME.conf as the first request under the lock found it */
	int held[VM_DISKS_MAX];	 /* descriptors from one request to the next; 0: none */
};

/* One request.  An operation returns 0, or -errno with a line in `err`. */
struct node_call {
	struct node_session *session;
	struct node_files *files;
	struct config_doc conf, next; /* as they are now */
	struct ctl ctl;		      /* for this node's remusd */
	enum ctl_exit exit;	      /* of a failure */
	char err[1024];
};

#define NODE_ERR(c) (c)->err, sizeof((c)->err)
#define NODE_FAIL(c, ...) set_err(NODE_ERR(c), __VA_ARGS__)

/* `x` as the result of an operation. */
int node_result(struct node_call *c, enum ctl_exit x);

/* ---- operations ---- */

enum {
	NODE_LOCK = 1,
	NODE_CONFIG = 2,
	NODE_CLUSTER = 4
}; /* the lock, a valid NAME.conf, that key */

struct node_messages {
	const struct message_type *request, *reply;
};

struct node_operation {
	const char *name;
	const char *step; /* nullptr: it is the only one of that name */
	unsigned int needs;
	const struct node_messages *messages;
	/* Each member of `reply` is absent at first.  It may point into the request and into `c`. */
	int (*serve)(struct node_call *c, const void *request, void *reply);
};

/* What a caller wants done.  `reply` is nullptr, or begins as zeroes and is the caller's to free.  It is
 * filled after a failure too, so that no text in it is nullptr. */
struct node_exchange {
	const struct node_operation *operation;
	const void *request;
	void *reply;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names to declare */
/* In a header: op_ID(&request, &reply) makes an exchange. */
#define NODE_DECLARE(id, request_of, reply_of)                                      \
	extern const struct node_operation node_op_##id;                            \
	[[maybe_unused]] static const struct node_messages node_messages_##id = {   \
		&request_of##_type, &reply_of##_type                                \
	};                                                                          \
	[[maybe_unused]] static inline struct node_exchange op_##id(                \
		const struct request_of *request, struct reply_of *reply)           \
	{                                                                           \
		return (struct node_exchange){ &node_op_##id, request, reply };     \
	}                                                                           \
	typedef int node_server_##id(struct node_call *, const struct request_of *, \
				     struct reply_of *)

/* After the function serve_ID(). */
#define NODE_DEFINE(id, name, step, needs)                                                   \
	static int call_##id(struct node_call *c, const void *request, void *reply)          \
	{                                                                                    \
		node_server_##id *const serve = serve_##id;                                  \
                                                                                             \
		return serve(c, request, reply);                                             \
	}                                                                                    \
	const struct node_operation node_op_##id = { name, step, needs, &node_messages_##id, \
						     call_##id }
/* NOLINTEND(bugprone-macro-parentheses) */

/* Answers any request; `operations` ends with nullptr.  A new reference; nullptr: out of memory. */
json_t *node_session_do(struct node_session *s, const struct node_operation *const *operations,
			json_t *request);
/* Closes held[]. */
void node_session_release(struct node_session *s);
void node_session_end(struct node_session *s);

/* ---- the caller's end ---- */

struct node_link;

struct node_route {
	struct node_session *own; /* this node; or else */
	struct node_link *link;
	int wait_ms;	/* how long the node may wait for a lock or for remusd */
	int timeout_ms; /* of the link, as for node_link_receive() */
};

/* 0 with the node's result in *outcome, and a line unless that is CTL_DONE.  -errno with a line: the
 * link is lost, or nullptr. */
[[nodiscard]] int node_exchange(struct node_route route, struct node_exchange x,
				enum ctl_exit *outcome, char *err, size_t err_bytes);
/* For an exchange that cannot begin. */
void node_exchange_cancel(struct node_exchange x);

#endif
