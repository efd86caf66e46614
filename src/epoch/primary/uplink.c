/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "uplink.h"

#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "handshake.h"
#include "resting_timer.h"
#include "util.h"

static void attempt(void *data);

void uplink_init(struct uplink *u, struct env *env, const struct uplink_events *events, void *ctx)
{
	*u = (struct uplink){ .env = env, .events = events, .ctx = ctx };
}

static void arm(struct uplink *u)
{
	loop_timer_cancel(&u->timer);
	if (u->leaves)
		return;
	loop_timer_set(&u->timer, u->env->loop, QB_LOOP_MED, (uint64_t)u->retry_ms * 1000000u, u,
		       attempt);
	u->retry_ms += u->retry_ms / 4;
	if (u->retry_ms > UPLINK_RETRY_MAX_MS)
		u->retry_ms = UPLINK_RETRY_MAX_MS;
}

/* Say it once, not at every attempt. */
static void note_why(struct uplink *u, const char *why)
{
	if (strcmp(u->why, why) == 0)
		return;
	snprintf(u->why, sizeof(u->why), "%s", why);
	qb_log(LOG_WARNING, "%s: backup not connected: %s", u->env->cfg->name,
	       why);
}

static void lost(struct uplink *u, bool full, const char *why)
{
	bool was_ready = u->ready;

	u->conn = NULL;
	u->ready = false;
	note_why(u, why);
	arm(u);
	if (was_ready)
		u->events->down(u->ctx, full, why);
}

static void stop_for_good(struct uplink *u, uint64_t generation,
			  const char *why)
{
	bool was_ready = u->ready;

	u->conn = NULL;
	u->ready = u->started = false;
	snprintf(u->why, sizeof(u->why), "%s", why);
	/* First of all the gate is shut: a link that is down may open it. */
	u->events->superseded(u->ctx, generation, why);
	if (was_ready)
		u->events->down(u->ctx, false, why);
}

static void send_refuse(struct conn *c, const struct wire_refuse *refuse)
{
	uint8_t frame[WIRE_SMALL_MAX];

	if (refuse != NULL)
		conn_send(c, frame, wire_put_refuse(frame, refuse));
}

static void got_refuse(struct uplink *u, struct conn *c,
		       const uint8_t *payload, size_t len)
{
	struct wire_refuse r;
	char why[512];

	conn_close(c);
	if (wire_get_refuse(payload, len, &r) < 0) {
		lost(u, false, "malformed refusal");
		return;
	}
	snprintf(why, sizeof(why), "refused by %s: %s", env_peer(u->env)->name,
		 r.text);
	if (handshake_refusal_is_final(&r, &u->hello))
		stop_for_good(u, r.generation, why);
	else
		lost(u, r.code == WIRE_REFUSE_DIGEST, why);
}

static void got_hello(struct uplink *u, struct conn *c,
		      const uint8_t *payload, size_t len)
{
	enum handshake_verdict v = HANDSHAKE_REFUSE;
	struct wire_refuse r = { .code = WIRE_REFUSE_PROTOCOL,
				 .text = "malformed HELLO" };
	struct wire_hello peer;

	if (wire_get_hello(payload, len, &peer) == 0)
		v = handshake_judge(&u->hello, &peer,
				    env_peer(u->env)->name, &r);
	if (v == HANDSHAKE_OK) {
		u->ready = true;
		u->retry_ms = u->first_retry_ms;
		u->first_retry_ms = (uint32_t)min_u64(UINT64_C(2) * u->retry_ms, UPLINK_RETRY_MAX_MS);
		u->why[0] = '\0';
		u->events->ready(u->ctx, c, &peer);
		return;
	}
	send_refuse(c, &r);
	conn_close(c);
	if (v == HANDSHAKE_STEP_DOWN)
		stop_for_good(u, peer.generation, r.text);
	else
		lost(u, false, r.text);
}

static void on_up(void *ctx, struct conn *c)
{
	struct uplink *u = ctx;
	uint8_t frame[WIRE_SMALL_MAX];

	u->events->hello(u->ctx, &u->hello);
	conn_send(c, frame, wire_put_hello(frame, &u->hello));
}

static void on_frame(void *ctx, struct conn *c, unsigned int type,
		     const uint8_t *payload, size_t len)
{
	struct uplink *u = ctx;

	if (type == WIRE_REFUSE) {
		got_refuse(u, c, payload, len);
	} else if (u->ready && conn_overslept(c)) {
		/* It may be an acknowledgement from before the backup was
		 * activated.  What that covers is in the backup's state, but
		 * nobody may see it come from here any more.  A backup that
		 * still is one says in its HELLO what it has. */
		conn_close(c);
		lost(u, false, "this process stalled for too long");
	} else if (u->ready) {
		u->events->frame(u->ctx, type, payload, len);
	} else if (type == WIRE_HELLO) {
		got_hello(u, c, payload, len);
	} else {
		conn_close(c);
		lost(u, false, "a message arrived before HELLO");
	}
}

static void on_room(void *ctx, struct conn *c)
{
	struct uplink *u = ctx;

	(void)c;
	if (u->ready)
		u->events->room(u->ctx);
}

static void on_down(void *ctx, struct conn *c, int rc, const char *why)
{
	(void)c;
	(void)rc;
	lost(ctx, false, why);
}

static const struct conn_ops ops = {
	.up = on_up,
	.frame = on_frame,
	.room = on_room,
	.down = on_down,
};

static void attempt(void *data)
{
	struct uplink *u = data;
	const struct vm_node *peer = env_peer(u->env);
	struct conn_params p = env_conn(u->env, &ops, u);
	char err[256];
	int rc;

	rc = conn_connect(&u->conn, &p, (const struct sockaddr *)&peer->addr,
			  peer->addr_bytes, err, sizeof(err));
	if (rc < 0) {
		u->conn = NULL;
		note_why(u, err);
		arm(u);
	}
}

void uplink_start(struct uplink *u)
{
	if (u->started)
		return;
	u->started = true;
	u->leaves = false;
	u->retry_ms = u->first_retry_ms = UPLINK_RETRY_MIN_MS;
	attempt(u);
}

bool uplink_started(const struct uplink *u)
{
	return u->started;
}

bool uplink_ready(const struct uplink *u)
{
	return u->ready;
}

void uplink_proved(struct uplink *u)
{
	u->retry_ms = u->first_retry_ms = UPLINK_RETRY_MIN_MS;
}

void uplink_explain(struct uplink *u, const char *why)
{
	snprintf(u->why, sizeof(u->why), "%s", why);
}

void uplink_drop(struct uplink *u, const struct wire_refuse *refuse)
{
	if (u->conn == NULL)
		return;
	send_refuse(u->conn, refuse);
	conn_close(u->conn);
	u->conn = NULL;
	u->ready = false;
	arm(u);
}

void uplink_leave(struct uplink *u, const struct wire_refuse *why)
{
	if (!u->ready || u->leaves)
		return;
	u->leaves = true;
	send_refuse(u->conn, why);
}

void uplink_rest(struct uplink *u)
{
	u->retry_ms = UPLINK_RETRY_MAX_MS;
	uplink_drop(u, NULL);
}

void uplink_retry_in(struct uplink *u, uint32_t ms)
{
	if (loop_timer_armed(&u->timer))
		loop_timer_set(&u->timer, u->env->loop, QB_LOOP_MED, ms * NS_PER_MS, u, attempt);
}

void uplink_stop(struct uplink *u)
{
	uplink_drop(u, NULL);
	loop_timer_cancel(&u->timer);
	u->started = false;
}

void uplink_anew(struct uplink *u)
{
	u->why[0] = '\0';
	if (!u->started)
		return;
	uplink_stop(u);
	uplink_start(u);
}

struct conn *uplink_conn(const struct uplink *u)
{
	return u->ready ? u->conn : NULL;
}

const char *uplink_why(const struct uplink *u)
{
	return u->why;
}
