/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * uplink.h - the primary's way to its backup: connect, agree by HELLO, and do
 * so again by itself whenever the connection is lost.
 *
 * Retries start at UPLINK_RETRY_MIN_MS and grow by a quarter up to UPLINK_RETRY_MAX_MS: a backup
 * that is getting ready is found soon after.  Each connection that ends without uplink_proved() doubles
 * the first delay, for it has cost a resync and a pause of the guest.
 */
#ifndef REMUS_UPLINK_H
#define REMUS_UPLINK_H

#include <stdbool.h>
#include <stdint.h>

#include "conn.h"
#include "env.h"
#include "resting_timer.h"

#define UPLINK_RETRY_MIN_MS 100
#define UPLINK_RETRY_MAX_MS 2000

struct uplink_events {
	/* Fill in our HELLO for this attempt. */
	void (*hello)(void *ctx, struct wire_hello *out);
	/* Both HELLOs agree; frames may be sent on `c`. */
	void (*ready)(void *ctx, struct conn *c, const struct wire_hello *peer);
	/* A frame after ready(); REFUSE does not come here. */
	void (*frame)(void *ctx, unsigned int type, const uint8_t *payload,
		      size_t len);
	void (*room)(void *ctx);
	/* The connection that was ready is gone. `full`: the backup found
	 * that its pages are not ours (S5): trust nothing it holds. */
	void (*down)(void *ctx, bool full, const char *why);
	/* The peer has a newer ticket: this guest is obsolete.  No attempts
	 * are made any more. */
	void (*superseded)(void *ctx, uint64_t generation, const char *why);
};

/* The members are private. */
struct uplink {
	struct env *env;
	const struct uplink_events *events;
	void *ctx;
	struct conn *conn;
	bool started, ready;
	bool leaves; /* the peer was told: no more connections */
	struct wire_hello hello; /* ours, of this attempt */
	uint32_t retry_ms;
	uint32_t first_retry_ms; /* after the next connection */
	struct loop_timer timer;
	char why[512];
};

/* Does nothing until uplink_start().  Call uplink_stop() before `u` is freed. */
void uplink_init(struct uplink *u, struct env *env, const struct uplink_events *events, void *ctx);

void uplink_start(struct uplink *u);
bool uplink_started(const struct uplink *u);
bool uplink_ready(const struct uplink *u);
/* This connection has protected the guest. */
void uplink_proved(struct uplink *u);
/* For uplink_why(), after a connection that this side has dropped. */
void uplink_explain(struct uplink *u, const char *why);
/* Drop the connection, if there is one, and connect anew after a while.  No
 * down() comes.  `refuse` (may be NULL) is told to the peer. */
void uplink_drop(struct uplink *u, const struct wire_refuse *refuse);
/* Tell the peer why this is the end of it, and make no more connections until the
 * next uplink_start().  This one ends when the peer, or uplink_stop(), closes it. */
void uplink_leave(struct uplink *u, const struct wire_refuse *why);
/* The same as uplink_drop(), but after UPLINK_RETRY_MAX_MS. */
void uplink_rest(struct uplink *u);
/* The next attempt, if one is waiting, comes after so long instead. */
void uplink_retry_in(struct uplink *u, uint32_t ms);
/* Drop the connection, if there is one, and make no new one.  No down(). */
void uplink_stop(struct uplink *u);
/* The peer is another one.  Not while ready. */
void uplink_anew(struct uplink *u);
/* NULL while there is no ready connection. */
struct conn *uplink_conn(const struct uplink *u);
/* Why the last attempt failed; "" when none did. */
const char *uplink_why(const struct uplink *u);

#endif
