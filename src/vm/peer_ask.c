/* SPDX-License-Identifier: GPL-2.0-or-later */
/* peer_ask.c - see peer_ask.h. */
#include "peer_ask.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>

#include "conn.h"

struct peer_ask {
	struct env *env;
	struct conn *conn;
	void (*done)(void *ctx, enum peer_says says);
	void *ctx;
};

/* handshake.c: a node that is primary refuses another one that is with an older
 * ticket as superseded, and one of its own generation, which is none, for its
 * role; a backup refuses it as stale, or agrees when it knows of no ticket
 * either. */
enum peer_says peer_says(unsigned int refusal, uint64_t generation)
{
	switch (refusal) {
	case WIRE_REFUSE_SUPERSEDED: return PEER_RUNS_IT;
	case WIRE_REFUSE_ROLE:
		return generation_count(generation) == 0 ? PEER_STARTS_IT : PEER_SILENT;
	case WIRE_REFUSE_STALE:
	case WIRE_REFUSE_BUSY: return PEER_HAS_NONE;
	}
	return PEER_SILENT;
}

static void finish(struct peer_ask *a, enum peer_says says)
{
	void (*done)(void *ctx, enum peer_says says) = a->done;
	void *ctx = a->ctx;

	free(a);
	done(ctx, says);
}

void peer_send_hello(const struct env *env, struct conn *c, enum wire_role role,
		     uint32_t capabilities, bool asks)
{
	struct wire_hello h;
	uint8_t frame[WIRE_SMALL_MAX];

	env_hello(env, role, &h);
	h.capabilities |= capabilities;
	if (asks) {
		h.generation = 0;
		h.ticket_state = WIRE_TICKET_NONE;
	}
	conn_send(c, frame, wire_put_hello(frame, &h));
}

static void on_up(void *ctx, struct conn *c)
{
	struct peer_ask *a = ctx;

	peer_send_hello(a->env, c, WIRE_ROLE_PRIMARY, 0, true);
}

static void on_frame(void *ctx, struct conn *c, unsigned int type,
		     const uint8_t *payload, size_t len)
{
	enum peer_says says = PEER_SILENT;
	struct peer_ask *a = ctx;
	struct wire_refuse r;

	if (type == WIRE_REFUSE && wire_get_refuse(payload, len, &r) == 0) {
		says = peer_says(r.code, r.generation);
		qb_log(LOG_INFO, "%s: the peer's reply before the start: %s",
		       a->env->cfg->name, r.text);
	} else if (type == WIRE_HELLO) {
		says = PEER_HAS_NONE;
	}
	conn_close(c);
	finish(a, says);
}

static void on_room(void *ctx, struct conn *c)
{
	(void)ctx;
	(void)c;
}

static void on_down(void *ctx, struct conn *c, int rc, const char *why)
{
	struct peer_ask *a = ctx;

	(void)c;
	(void)rc;
	qb_log(LOG_NOTICE, "%s: cannot query the peer before the start: %s",
	       a->env->cfg->name, why);
	finish(a, PEER_SILENT);
}

int peer_ask(struct peer_ask **out, struct env *env,
	     void (*done)(void *ctx, enum peer_says says), void *ctx)
{
	static const struct conn_ops ops = {
		.up = on_up,
		.frame = on_frame,
		.room = on_room,
		.down = on_down,
	};
	const struct vm_config *cfg = env->cfg;
	const struct vm_node *peer = env_peer(env);
	struct peer_ask *a = calloc(1, sizeof(*a));
	struct conn_params p = env_conn(env, &ops, a);
	char err[256];
	int rc;

	*out = NULL;
	if (a == NULL)
		return -ENOMEM;
	a->env = env;
	a->done = done;
	a->ctx = ctx;
	rc = conn_connect(&a->conn, &p, (const struct sockaddr *)&peer->addr,
			  peer->addr_bytes, err, sizeof(err));
	if (rc < 0) {
		qb_log(LOG_NOTICE, "%s: cannot query the peer before the start: %s",
		       cfg->name, err);
		free(a);
		return rc;
	}
	*out = a;
	return 0;
}

void peer_ask_cancel(struct peer_ask *a)
{
	if (a == NULL)
		return;
	conn_close(a->conn);
	free(a);
}
