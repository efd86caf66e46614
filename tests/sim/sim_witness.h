/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim_witness.h - between sim_witness.c (the witnesses) and sim_witness_net.c (the way to them). */
#ifndef REMUS_SIM_WITNESS_H
#define REMUS_SIM_WITNESS_H

#include "../../fence/witness/witness.h"
#include "sim.h"
#include "witness_client.h"

/* The nodes' hosts, by node.id, and a third one. */
constexpr unsigned int HOSTS = 3;
extern const char *const host_names[HOSTS];
extern const struct witness_key sim_key;

/* One HTTP request.  It is kept until the schedule ends, because a duplicate may come at any time. */
struct post {
	struct post *next;
	struct node *from;
	unsigned int life; /* of `from` */
	unsigned int to;
	const char *path;
	char *body;
	json_t *reply;
	struct witness_auth auth;
	witness_done done; /* nullptr: it has been called */
	void *ctx;
};

/* The request has reached its host.  post_answer() follows, unless the witness crashes first. */
void witness_receive(struct post *p);
/* Takes reply->body.  nullptr: the host refuses the connection. */
void post_answer(struct post *p, struct witness_reply *reply);
void posts_reset();

#endif
