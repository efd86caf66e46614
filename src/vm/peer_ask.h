/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_ask.h - before a guest is booted here: does it run at the peer?
 *
 * Asked is whoever listens at the peer's address: with the HELLO of a primary
 * that knows of no ticket, which every version of remusd refuses, by a code that
 * tells what it is, and which makes no guest step down.
 */
#ifndef REMUS_PEER_ASK_H
#define REMUS_PEER_ASK_H

#include "env.h"

enum peer_says {
	PEER_SILENT = 0, /* not reached, or its answer does not tell */
	PEER_RUNS_IT,
	PEER_STARTS_IT,	 /* it has been told to, and asks us */
	PEER_HAS_NONE,
};

struct peer_ask;

/* `done` is called once, from the loop, within link_timeout; the question is
 * freed after it.  0, or -errno: it could not be asked. */
int peer_ask(struct peer_ask **out, struct env *env,
	     void (*done)(void *ctx, enum peer_says says), void *ctx);
/* `done` is not called.  NULL: nothing. */
void peer_ask_cancel(struct peer_ask *a);

/* The first frame on a connection that is up, with `capabilities` added to ours.  `asks`: it
 * shows no ticket, as described above. */
void peer_send_hello(const struct env *env, struct conn *c, enum wire_role role,
		     uint32_t capabilities, bool asks);

/* Pure: what a refusal of such a HELLO means (enum wire_refusal). */
enum peer_says peer_says(unsigned int refusal, uint64_t generation);

#endif
