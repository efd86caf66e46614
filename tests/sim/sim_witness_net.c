/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_witness_net.c - witness_client.h, as a network in memory beside the replication link.
 *
 * Requests are signed text, and overtake each other.  Requests and replies are lost, late and
 * duplicated.  A partition works in one direction, and never separates a node from its own witness.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_witness.h"

struct witness_client {
	struct node *node;
	uint32_t timeout_ms;
};

static struct {
	struct post *posts;
	uint64_t cut_until[HOSTS][HOSTS]; /* from, to */
} net;

/* ---- the way of a message ---- */

static bool is_lost(unsigned int from, unsigned int to)
{
	return world.faults && from != to &&
	       (world.now < net.cut_until[from][to] || one_in(world.k.witness_mishaps));
}

static uint64_t transit_ns()
{
	if (world.faults && one_in(world.k.witness_mishaps))
		return rnd(one_in(4) ? 5 * SEC : 600 * MS);
	return rnd_delay(world.k.latency_ns);
}

static void finish(struct post *p, int rc, const json_t *body)
{
	witness_done done = p->done;

	p->done = nullptr;
	if (done != nullptr)
		done(p->ctx, p->to, rc, body, rc == 0 ? "" : strerror(-rc));
}

static void on_error(void *post, uint64_t error)
{
	finish(post, -(int)error, nullptr);
}

static void on_reply(void *post, uint64_t)
{
	struct post *p = post;

	finish(p, 0, p->reply);
}

void post_answer(struct post *p, struct witness_reply *reply)
{
	uint64_t error = ECONNREFUSED;

	if (reply != nullptr) {
		world_digest(reply->body, strlen(reply->body));
		error = reply->status == 200 ? 0 : EBUSY;
		if (error == 0 && p->reply == nullptr)
			p->reply = json_loads(reply->body, 0, nullptr);
		free(reply->body);
	}
	if (p->from->life == p->life && !is_lost(p->to, p->from->id))
		world_at(transit_ns(), p->from, error == 0 ? on_reply : on_error, p, error);
}

static void on_arrival(void *post, uint64_t)
{
	witness_receive(post);
}

/* ---- witness_client.h ---- */

int witness_client_new(struct witness_client **out, const struct witness_client_config *c,
		       qb_loop_t *loop, char *, size_t)
{
	*out = malloc(sizeof(**out));
	if (*out == nullptr)
		abort();
	**out = (struct witness_client){ .node = node_of_loop(loop), .timeout_ms = c->timeout_ms };
	return 0;
}

/* Only a node's end frees its client, and that ends its events too. */
void witness_client_free(struct witness_client *c)
{
	free(c);
}

static void sign(struct post *p)
{
	uint64_t nonce = rnd(UINT64_MAX);

	p->auth.time_ms = host_wall_ms();
	snprintf(p->auth.node, sizeof(p->auth.node), "%s", p->from->name);
	snprintf(p->auth.witness, sizeof(p->auth.witness), "%s", host_names[p->to]);
	snprintf(p->auth.nonce, sizeof(p->auth.nonce), "%016" PRIx64 "%016" PRIx64, nonce, nonce);
	if (witness_auth_sign(&p->auth, &sim_key, "POST", p->path, p->body, strlen(p->body)) < 0)
		abort();
}

int witness_client_post(struct witness_client *c, unsigned int witness, const char *path,
			const json_t *body, witness_done done, void *ctx)
{
	struct post *p;

	if (!effect(c->node))
		return 0;
	p = malloc(sizeof(*p));
	if (p == nullptr)
		abort();
	*p = (struct post){ .next = net.posts,
			    .from = c->node,
			    .life = c->node->life,
			    .to = witness,
			    .path = path,
			    .body = json_dumps(body, JSON_COMPACT),
			    .done = done,
			    .ctx = ctx };
	net.posts = p;
	sign(p);
	world_digest(p->body, strlen(p->body));
	world_at(c->timeout_ms * MS, c->node, on_error, p, ETIMEDOUT);
	do {
		if (!is_lost(c->node->id, witness))
			world_at(transit_ns(), nullptr, on_arrival, p, 0);
	} while (world.faults && one_in(world.k.witness_mishaps));
	return 0;
}

/* ---- what the world does to it ---- */

static void cut(unsigned int from, unsigned int to, uint64_t ns)
{
	say("network: no witness's message from %s to %s for %" PRIu64 " ms", host_names[from],
	    host_names[to], ns / MS);
	net.cut_until[from][to] = world.now + ns;
}

void witnesses_isolate(unsigned int host, uint64_t ns)
{
	for (unsigned int i = 1; i < HOSTS; i++) {
		cut(host, (host + i) % HOSTS, ns);
		cut((host + i) % HOSTS, host, ns);
	}
}

void witnesses_trouble()
{
	unsigned int host = rnd(HOSTS);
	uint64_t ns = rnd(one_in(2) ? 6 * SEC : 500 * MS);

	if (one_in(2))
		witness_crash(host, world.now + ns);
	else if (one_in(3))
		witnesses_isolate(host, ns);
	else
		cut(host, (host + rnd_in(1, HOSTS - 1)) % HOSTS, ns);
}

void posts_reset()
{
	while (net.posts != nullptr) {
		struct post *p = net.posts;

		net.posts = p->next;
		json_decref(p->reply);
		free(p->body);
		free(p);
	}
	net = (typeof(net)){};
}
