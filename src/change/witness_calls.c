/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_calls.c - see witness_calls.h. */
#include "witness_calls.h"

#include <errno.h>
#include <stdio.h>

#include "node/node_files.h"
#include "resting_timer.h"
#include "util.h"
#include "witness_client.h"

/* For a witness that is starting, has another route or clock, or has just seen the guest. */
#define PATIENCE_MS 2500
#define AGAIN_MS 100

struct calls {
	qb_loop_t *loop;
	struct witness_client *client;
	const char *path;
	const json_t *body;
	unsigned int open, posted; /* a bit for each witness */
	uint64_t end_ms;
	struct loop_timer timer;
	struct witness_errors *out;
};

static void on_answer(void *ctx, unsigned int witness, int rc, const json_t *body, const char *why)
{
	struct calls *c = ctx;

	(void)body;
	snprintf(c->out->why[witness], TICKET_WHY_MAX, "%s", rc == 0 ? "" : why);
	replace_unprintable(c->out->why[witness], strlen(c->out->why[witness]));
	c->posted &= ~(1u << witness);
	if (rc == 0 || now_boot_ms() >= c->end_ms)
		c->open &= ~(1u << witness);
	if (c->open == 0)
		qb_loop_stop(c->loop);
}

static void post_open(void *data)
{
	struct calls *c = data;

	for (unsigned int i = 0; i < WITNESSES_MAX; i++) {
		int rc;

		if (((c->open & ~c->posted) >> i & 1) == 0)
			continue;
		c->posted |= 1u << i;
		rc = witness_client_post(c->client, i, c->path, c->body, on_answer, c);
		if (rc < 0)
			on_answer(c, i, rc, NULL, strerror(-rc));
	}
	if (loop_timer_set(&c->timer, c->loop, QB_LOOP_MED, AGAIN_MS * NS_PER_MS, c, post_open) < 0)
		qb_loop_stop(c->loop);
}

/* Takes `body`. */
static void call_all(const struct vm_config *cfg, const struct witness_list *list, const char *path,
		     json_t *body, struct witness_errors *out)
{
	int self = node_self(cfg), rc = -ENOMEM;
	struct witness_client_config config = { .self = cfg->listed[self < 0 ? 0 : self].name,
						.witnesses = list->n,
						.key_file = cfg->witness_key,
						.ca_file = cfg->witness_ca,
						.timeout_ms = cfg->witness_timeout_ms };
	struct calls c = { .loop = list->n > 0 ? qb_loop_create() : NULL,
			   .path = path,
			   .body = body,
			   .open = (1u << list->n) - 1,
			   .end_ms = now_boot_ms() + PATIENCE_MS,
			   .out = out };
	char why[TICKET_WHY_MAX] = "out of memory";

	memcpy(config.witness, list->witness, sizeof(config.witness));
	if (c.loop != NULL && body != NULL)
		rc = witness_client_new(&c.client, &config, c.loop, why, sizeof(why));
	for (unsigned int i = 0; i < list->n; i++)
		memcpy(out->why[i], why, sizeof(why));
	if (rc == 0 && loop_timer_set(&c.timer, c.loop, QB_LOOP_MED, 0, &c, post_open) == 0)
		qb_loop_run(c.loop);
	loop_timer_cancel(&c.timer);
	witness_client_free(c.client);
	if (c.loop != NULL)
		qb_loop_destroy(c.loop);
	json_decref(body);
}

void witnesses_greet(const struct vm_config *cfg, const struct witness_list *list,
		     struct witness_errors *out)
{
	call_all(cfg, list, "/v1/evidence", json_object(), out);
}

void witnesses_forget(const struct vm_config *cfg, const struct witness_list *list,
		      struct witness_errors *out)
{
	call_all(cfg, list, "/v1/forget", json_pack("{s:s}", "vm", cfg->name), out);
}
