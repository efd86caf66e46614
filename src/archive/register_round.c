/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "register_round.h"

#include <errno.h>

#include "node/node_files.h"
#include "resting_timer.h"
#include "ticket_courier.h"
#include "util.h"

constexpr uint64_t TICK_NS = 20 * NS_PER_MS;

struct round {
	qb_loop_t *loop;
	struct witness_client *client;
	struct ticket_courier *courier;
	struct loop_timer timer;
	struct register_result *out;
	bool is_over;
};

#define WHY(r) (r)->out->outcome.why, sizeof((r)->out->outcome.why)

/* The outcome repeats what each witness has said. */
static void on_heard(void *ctx, unsigned int witness, const struct ticket_answer *answer,
		     [[maybe_unused]] const char *why)
{
	const struct round *r = ctx;

	if (answer != nullptr)
		r->out->answered |= 1u << witness;
}

static void pump(void *ctx)
{
	struct round *r = ctx;

	if (r->is_over)
		return;
	(void)ticket_courier_send(r->courier);
	r->is_over = ticket_proposer_outcome(ticket_courier_proposer(r->courier), &r->out->outcome);
	if (r->is_over)
		qb_loop_stop(r->loop);
}

static void on_tick(void *ctx)
{
	struct round *r = ctx;

	ticket_proposer_tick(ticket_courier_proposer(r->courier), now_boot_ms());
	pump(r);
	if (loop_timer_set(&r->timer, r->loop, QB_LOOP_MED, TICK_NS, r, on_tick) < 0)
		qb_loop_stop(r->loop);
}

static int connect_witnesses(struct round *r, const struct vm_config *cfg, const char *self)
{
	static const struct ticket_courier_events events = { .heard = on_heard, .answered = pump };
	const struct witness_list *list = &r->out->list;
	struct witness_client_config client = { .self = self,
						.witnesses = list->n,
						.key_file = cfg->witness_key,
						.ca_file = cfg->witness_ca,
						.timeout_ms = cfg->witness_timeout_ms };
	struct ticket_proposer_config proposer = { .vm = cfg->name,
						   .self = self,
						   .witnesses = list->n,
						   .answer_ms = cfg->witness_timeout_ms,
						   .shrinks = true };
	int rc;

	memcpy(client.witness, list->witness, sizeof(client.witness));
	for (unsigned int i = 0; i < list->n; i++)
		proposer.name[i] = list->witness[i].name;
	rc = witness_client_new(&r->client, &client, r->loop, WHY(r));
	if (rc < 0)
		return rc;
	return ticket_courier_new(&r->courier, &proposer, r->client, &events, r, WHY(r));
}

static int run(struct round *r, const struct ticket_request *request)
{
	int rc = ticket_proposer_start(ticket_courier_proposer(r->courier), request, now_boot_ms());

	if (rc == 0)
		rc = loop_timer_set(&r->timer, r->loop, QB_LOOP_MED, 0, r, on_tick);
	if (rc < 0)
		return set_err(WHY(r), rc, "cannot ask the witnesses: %s", strerror(-rc));
	qb_loop_run(r->loop);
	return r->is_over ? r->out->outcome.rc : set_err(WHY(r), -ENOMEM, "out of memory");
}

int register_round(const struct vm_config *cfg, const struct ticket_request *request,
		   struct register_result *out)
{
	const char *self = cfg->listed[node_self(cfg)].name;
	struct round r = { .loop = qb_loop_create(), .out = out };
	int rc;

	*out = (struct register_result){};
	witness_list_read(&out->list, cfg, self);
	if (r.loop == nullptr)
		return set_err(WHY(&r), -ENOMEM, "out of memory");
	rc = connect_witnesses(&r, cfg, self);
	if (rc == 0)
		rc = run(&r, request);
	replace_unprintable(out->outcome.why, strlen(out->outcome.why));
	loop_timer_cancel(&r.timer);
	witness_client_free(r.client);
	ticket_courier_free(r.courier);
	qb_loop_destroy(r.loop);
	return rc;
}
