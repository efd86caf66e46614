/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * arbiter_witness.c - witnesses decide, by majority.
 *
 * The register is theirs (ticket_register.h); ticket_proposer.c asks, and
 * renews the lease, by ticket_courier.c; here are its clock, and this node's own
 * copy of what it knows, which ARBITER_NOTE writes too.
 *
 *	request -> proposer -> POST /v1/ticket to each -> answers -> outcome
 *	        -> store -> done(permit until the lease is over)
 *
 * A cold boot over a ticket that names another takes it from him first
 * (TICKET_FOR_FENCE), if the request vouches for his end, and waits until no
 * lease of his can be used any more.  That never makes older disks the newest.
 */
#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arbiter_witness_priv.h"
#include "last_holder.h"
#include "permit_make.h"
#include "resting_timer.h"
#include "util.h"
#include "witness_message.h"

/* How long a request goes on.  Long enough for a lease of 3 s to run out, and
 * for witnesses to see that somebody is silent. */
#define GIVE_UP_MS 10000
#define END_GIVE_UP_MS 2000 /* nothing runs: nothing depends on it */
#define BRIEFLY_MS 1000
#define SLOW_DISKS_MS 3000 /* in its place while witnesses respond: a round has them sync twice */

static void pump(struct arbiter *a);

/* ---- the answer ---- */

static void finish(struct arbiter *a, int rc, const struct permit *permit,
		   const char *why)
{
	arbiter_done done = a->done;

	a->done = NULL;
	if (done != NULL)
		done(a->ctx, rc, permit, why);
}

static bool is_of_many(const struct arbiter *a)
{
	return a->cfg->nodes > 2;
}

static bool is_busy(const struct arbiter *a)
{
	return a->done != NULL || ticket_file_is_storing(a->file);
}

static void on_stored(void *ctx, int rc, const char *why)
{
	struct arbiter *a = ctx;
	bool pumps = a->pumps_then;

	a->pumps_then = false;
	a->then(a, rc, why);
	if (pumps) /* the lease may have changed meanwhile */
		pump(a);
}

static void store(struct arbiter *a, struct ticket t, ticket_stored_fn *then)
{
	t.witnessed = !a->with_operator;
	a->then = then;
	ticket_file_store(a->file, &t, on_stored, a);
	a->pumps_then = a->done != NULL && ticket_file_is_storing(a->file);
}

/* The lease is renewed while the file is written.  `then` may be called from in here. */
static void know(struct arbiter *a, const struct ticket *t, ticket_stored_fn *then)
{
	const struct ticket own_end = { .generation = a->ticket.generation,
					.state = TICKET_NONE };

	if (is_of_many(a) && t->state == TICKET_NONE)
		t = ticket_had_part(&a->ticket, a->self) ? &own_end : &a->ticket;
	if (ticket_equal(t, &a->ticket)) {
		then(a, 0, "");
		return;
	}
	store(a, *t, then);
}

static void on_marked(void *ctx, int rc, const char *why)
{
	const struct arbiter *a = ctx;

	if (rc < 0)
		qb_log(LOG_ERR, "%s: cannot store the ticket: %s", a->cfg->name, why);
}

/* The arbiter or the version has changed since the ticket last moved.  Only under protected() would
 * a node boot without asking whether its peer has gone on. */
static void correct_mark(struct arbiter *a)
{
	bool lacks_mark = !a->ticket.witnessed && a->ticket.state == TICKET_PROTECTED &&
			  arbiter_census_has_register(a);

	if (a->mark_is_tried || is_busy(a) || !(a->with_operator ? a->ticket.witnessed : lacks_mark))
		return;
	a->mark_is_tried = true;
	store(a, a->ticket, on_marked);
}

static struct permit lease_permit(const struct arbiter *a)
{
	uint64_t until = ticket_proposer_lease_ms(a->proposer);

	return permit_from_ticket(until > UINT64_MAX / NS_PER_MS
					  ? 0
					  : until * NS_PER_MS);
}

/* ---- what is asked for ---- */

static void finish_note(void *ctx, int rc, const char *why)
{
	finish(ctx, rc, NULL, why);
}

static void note(void *data)
{
	struct arbiter *a = data;
	struct ticket next;
	char why[512] = "";
	int rc;

	if (!a->local) {
		pump(a);
		return;
	}
	rc = ticket_move(&a->ticket, &a->request, a->self, a->peer, &next, why,
			 sizeof(why));
	if (rc == 0)
		know(a, &next, finish_note);
	else
		finish(a, rc, NULL, why);
}

static enum ticket_purpose purpose_of(enum arbiter_move m)
{
	switch (m) {
	case ARBITER_COLD_BOOT: return TICKET_FOR_BOOT;
	case ARBITER_ALONE: return TICKET_FOR_ALONE;
	case ARBITER_PROTECTED: return TICKET_FOR_PROTECTED;
	case ARBITER_ACTIVATE: return TICKET_FOR_TAKEOVER;
	case ARBITER_ENDED: return TICKET_FOR_END;
	case ARBITER_NOTE: break;
	}
	return TICKET_FOR_READ;
}

static uint64_t parted_at_ms(const struct arbiter *a)
{
	struct arbiter_report r = { 0 };

	if (a->events != NULL)
		a->events->report(a->events_ctx, &r);
	return r.parted_at_ms;
}

static uint32_t give_up_ms(const struct arbiter *a, enum ticket_purpose purpose)
{
	if (purpose == TICKET_FOR_END)
		return END_GIVE_UP_MS;
	if (!a->request.briefly)
		return GIVE_UP_MS;
	return arbiter_report_silent_ms(a) < BRIEFLY_MS ? SLOW_DISKS_MS : BRIEFLY_MS;
}

/* How many witnesses a founding needs.  A backup's ticket may be outdated without anybody's knowing. */
static enum ticket_founding founding(const struct arbiter *a, const struct arbiter_request *r,
				     enum ticket_purpose purpose)
{
	if (a->with_operator || (r->peer_is_dead && purpose != TICKET_FOR_TAKEOVER))
		return FOUNDS_WITH_MAJORITY;
	if (purpose == TICKET_FOR_ALONE && a->ticket.state == TICKET_ALONE)
		return FOUNDS_WITH_ALL;
	return purpose == TICKET_FOR_BOOT ? FOUNDS_WITH_ALL : FOUNDS_NEVER;
}

/* Fencing proves that the peer has no copy in memory, and nothing about its disks. */
static enum ticket_minority minority(const struct arbiter_request *r)
{
	if (r->word == WORD_ACCEPTS_LOSS)
		return MINORITY_ANY;
	return r->word == WORD_FENCED && r->move != ARBITER_COLD_BOOT ? MINORITY_HALF :
									MINORITY_NEVER;
}

struct ticket_request arbiter_round(const struct arbiter *a, const struct arbiter_request *r,
				    enum ticket_purpose purpose)
{
	struct ticket_request round = {
		.purpose = purpose,
		.above = max_u64(r->told.generation, ticket_position(&a->ticket)),
		.of_many = is_of_many(a),
		.known = a->ticket,
		.founds = founding(a, r, purpose),
		.vouched = a->with_operator || r->word >= WORD_ADMINISTRATOR || r->accepts_loss,
		.minority = minority(r),
		.any_node = r->word == WORD_ACCEPTS_LOSS,
		.needs_newest = r->needs_newest,
		.ahead = a->with_operator || a->overruled,
	};

	if (purpose == TICKET_FOR_PROTECTED || (purpose == TICKET_FOR_BOOT && r->outdoes_peer))
		strcpy(round.peer, a->peer);
	if (purpose == TICKET_FOR_TAKEOVER)
		round.generation = a->ticket.generation;
	return round;
}

static int begin_round(struct arbiter *a, enum ticket_purpose purpose, const char *target)
{
	struct ticket_request r = arbiter_round(a, &a->request, purpose);

	r.give_up_ms = give_up_ms(a, purpose);
	if (target != NULL)
		strcpy(r.target, target);
	if (purpose == TICKET_FOR_TAKEOVER)
		r.parted_at_ms = parted_at_ms(a);
	a->asked = purpose;
	return ticket_proposer_start(a->proposer, &r, now_boot_ms());
}

/* The ticket names somebody, and the cold boot may take it from him; from the
 * backup, where this node itself was the primary before it lost its guest. */
static bool could_take_away(struct arbiter *a, const struct ticket *value)
{
	struct ticket_request boot = arbiter_round(a, &a->request, TICKET_FOR_BOOT);

	return a->asked == TICKET_FOR_BOOT && a->request.move == ARBITER_COLD_BOOT && !a->fenced &&
	       value->state != TICKET_NONE &&
	       ticket_request_may_boot(&boot, value, a->self, NULL, 0) == 0;
}

static bool take_away(struct arbiter *a, const struct ticket *value)
{
	const char *whom = strcmp(value->holder, a->self) == 0 ? value->backup
							       : value->holder;

	return a->request.peer_is_dead && could_take_away(a, value) &&
	       begin_round(a, TICKET_FOR_FENCE, whom) == 0;
}

static void finish_decided(void *ctx, int rc, const char *why)
{
	struct arbiter *a = ctx;
	struct permit permit = lease_permit(a);

	finish(a, rc, rc == 0 && arbiter_grants_permit(a->request.move) ? &permit : NULL, why);
}

static void decided(struct arbiter *a, const struct ticket_outcome *o)
{
	if (a->asked == TICKET_FOR_FENCE) {
		a->fenced = a->waits_quiet = true;
		a->quiet_at_ms = o->quiet_at_ms;
		return; /* pump() goes on when it is quiet */
	}
	a->overruled = false;
	know(a, &o->value, finish_decided);
}

/* That we are the backup of a generation, only its primary can tell us, when
 * we hold its epoch: taking over one that we have nothing of would lose what
 * was seen. */
static bool is_worth_knowing(const struct arbiter *a, const struct ticket *t)
{
	/* A node that has lost its state would claim the newest disks at its next attempt. */
	if (a->ticket.generation == 0 && ticket_has_newest(t, &a->ticket, a->self))
		return false;
	/* And a leftover would pass for a node of the new VM. */
	if (generation_is_leftover(a->ticket.generation, ticket_vm_id(t)))
		return false;
	return ticket_is_later(t, &a->ticket) &&
	       !(t->state == TICKET_PROTECTED &&
		 strcmp(t->backup, a->self) == 0);
}

static void finish_overruled(void *ctx, int rc, const char *why)
{
	struct permit permit = permit_from_ticket(PERMIT_FOREVER);
	struct arbiter *a = ctx;

	a->overruled |= rc == 0;
	finish(a, rc, rc == 0 ? &permit : NULL, why);
}

/* The witnesses learn the ticket when they are back, unless they have a later one. */
static void overrule(struct arbiter *a)
{
	struct ticket next;
	char why[512] = "";
	int rc = ticket_move(&a->ticket, &a->request, a->self, a->peer, &next, why, sizeof(why));

	if (rc == 0)
		know(a, &next, finish_overruled);
	else
		finish(a, rc, NULL, why);
}

static void finish_refused(void *ctx, int rc, const char *why)
{
	struct arbiter *a = ctx;

	if (rc < 0)
		qb_log(LOG_ERR, "cannot store the newer ticket of the witnesses: %s", why);
	finish(a, a->refusal.rc, NULL, a->refusal.why);
}

static void refused(struct arbiter *a, const struct ticket_outcome *o)
{
	if ((o->rc == -EPERM || o->by_minority) && take_away(a, &o->value))
		return;
	a->refusal = *o;
	if (o->rc == -EPERM && !a->request.peer_is_dead && could_take_away(a, &o->value))
		snprintf(a->refusal.why, sizeof(a->refusal.why),
			 "%.800s; if the guest runs on no node, add --peer-is-dead", o->why);
	if (o->rc == -ETIMEDOUT && ticket_proposer_census(a->proposer).lost)
		snprintf(a->refusal.why, sizeof(a->refusal.why),
			 "%.800s; the witnesses have lost the ticket: see 'remusctl status %s'",
			 o->why, a->cfg->name);
	if (o->rc == -EPERM && a->request.cannot_write && is_worth_knowing(a, &o->value))
		a->events->lost(a->events_ctx, &a->refusal.value);
	if (o->rc == -EPERM && is_worth_knowing(a, &o->value))
		know(a, &o->value, finish_refused);
	else
		finish(a, o->rc, NULL, a->refusal.why);
}

static void round_over(struct arbiter *a, const struct ticket_outcome *o)
{
	if (a->done == NULL || ticket_file_is_storing(a->file))
		return;
	if (o->rc == 0)
		decided(a, o);
	else if (a->request.word == WORD_ACCEPTS_LOSS && arbiter_census_responding(a) == 0)
		overrule(a);
	else
		refused(a, o);
}

/* ---- time ---- */

static void tell_loss(void *ctx, int rc, const char *why)
{
	struct arbiter *a = ctx;

	if (rc < 0)
		qb_log(LOG_ERR, "%s: %s", a->cfg->name, why);
	a->events->lost(a->events_ctx, &a->refusal.value);
}

/* The lease has grown, or the ticket is gone. */
static void pass_on(struct arbiter *a)
{
	uint64_t until = ticket_proposer_lease_ms(a->proposer);
	struct permit permit;
	struct ticket t;

	if (a->events == NULL || is_busy(a))
		return;
	if (until > a->lease_ms) {
		permit = lease_permit(a);
		a->lease_ms = until;
		a->events->renewed(a->events_ctx, &permit);
		return;
	}
	if (until == 0 && a->ticket.state == TICKET_ALONE &&
	    strcmp(a->ticket.holder, a->self) == 0 &&
	    ticket_proposer_known(a->proposer, &t) &&
	    ticket_is_later(&t, &a->ticket)) {
		a->refusal.value = t;
		know(a, &t, tell_loss);
	}
}

static void on_timer(void *data)
{
	struct arbiter *a = data;

	ticket_proposer_tick(a->proposer, now_boot_ms());
	pump(a);
}

static void arm(struct arbiter *a)
{
	uint64_t at = ticket_proposer_wake_ms(a->proposer), now = now_boot_ms();

	if (a->waits_quiet && a->quiet_at_ms < at)
		at = a->quiet_at_ms;
	loop_timer_cancel(&a->timer);
	if (at != UINT64_MAX)
		loop_timer_set(&a->timer, a->loop, QB_LOOP_HIGH,
			       at <= now ? 0 : (at - now) * NS_PER_MS, a, on_timer);
}

/* True when a round was begun. */
static bool boot_after_fence(struct arbiter *a)
{
	if (!a->waits_quiet || a->done == NULL || now_boot_ms() < a->quiet_at_ms)
		return false;
	a->waits_quiet = false;
	if (begin_round(a, TICKET_FOR_BOOT, NULL) == 0)
		return true;
	finish(a, -EBUSY, NULL, "another request to the witnesses is under way");
	return false;
}

static void pump(struct arbiter *a)
{
	struct ticket_outcome o;
	bool again;

	do {
		ticket_courier_send(a->courier);
		again = ticket_proposer_outcome(a->proposer, &o);
		if (again)
			round_over(a, &o);
		else
			again = boot_after_fence(a);
	} while (again);
	pass_on(a);
	arm(a);
}

/* The primary has gone on alone, and its guest is without protection for as long as this backup
 * asks.  No round would tell: witnesses that see the guest promise nothing. */
void arbiter_moved_meanwhile(struct arbiter *a, const struct ticket *now)
{
	struct ticket_outcome o;

	if (!a->request.briefly || now->state != TICKET_ALONE || strcmp(now->holder, a->self) == 0 ||
	    ticket_file_is_storing(a->file))
		return;
	ticket_proposer_give_up(a->proposer);
	if (ticket_proposer_outcome(a->proposer, &o)) {
		snprintf(o.why, sizeof(o.why), "%s has continued without this node", now->holder);
		round_over(a, &o);
	}
	pump(a);
}

void arbiter_upkeep(struct arbiter *a)
{
	struct ticket_upkeep u = { .known = a->ticket, .ahead = a->with_operator || a->overruled };
	struct arbiter_report r = { 0 };

	correct_mark(a);
	if (a->events == NULL || is_busy(a) || strcmp(a->ticket.holder, a->self) != 0)
		return;
	a->events->report(a->events_ctx, &r);
	if (!r.has_guest)
		return;
	u.confirmed_ms = r.confirmed_ms;
	arbiter_census_attend(a, &r, &u);
	ticket_proposer_upkeep(a->proposer, &u, now_boot_ms());
	pump(a);
}

/* This host may have been paused by its hypervisor, and the clock that the lease
 * is counted by with it. */
static void on_clock_jump(void *ctx)
{
	struct arbiter *a = ctx;

	if (ticket_proposer_lease_ms(a->proposer) > 0)
		qb_log(LOG_WARNING, "%s: the wall clock jumped: output waits "
		       "for a majority of the witnesses", a->cfg->name);
	permit_void_leases();
	a->lease_ms = 0;
	ticket_proposer_doubt(a->proposer, now_boot_ms());
	pump(a);
}

/* ---- life ---- */

static int new_client(struct arbiter *a, const struct witness_key *key, char *err, size_t err_bytes)
{
	struct witness_client_config c = {
		.self = a->self,
		.witnesses = a->list.n,
		.key = key,
		.key_file = a->cfg->witness_key,
		.ca_file = a->cfg->witness_ca,
		.timeout_ms = a->cfg->witness_timeout_ms,
	};

	memcpy(c.witness, a->list.witness, sizeof(c.witness));
	return witness_client_new(&a->client, &c, a->loop, err, err_bytes);
}

static void on_answered(void *ctx)
{
	pump(ctx);
}

/* The proposer tells why, at the end of a round. */
static void on_heard(void *ctx, unsigned int witness,
		     const struct ticket_answer *answer, const char *why)
{
	(void)ctx;
	(void)witness;
	(void)answer;
	(void)why;
}

static int new_courier(struct arbiter *a, char *err, size_t err_bytes)
{
	static const struct ticket_courier_events events = {
		.answered = on_answered,
		.heard = on_heard,
	};
	struct ticket_proposer_config c = {
		.vm = a->cfg->name,
		.self = a->self,
		.witnesses = a->list.n,
		.lease_ms = a->cfg->lease_ms,
		.answer_ms = a->cfg->witness_timeout_ms,
		.shrinks = true,
	};
	int rc;

	for (unsigned int i = 0; i < c.witnesses; i++)
		c.name[i] = a->list.witness[i].name;
	rc = ticket_courier_new(&a->courier, &c, a->client, &events, a, err,
				err_bytes);
	if (rc == 0)
		a->proposer = ticket_courier_proposer(a->courier);
	return rc;
}

static void witness_destroy(struct arbiter *a)
{
	if (a == NULL)
		return;
	loop_timer_cancel(&a->timer);
	arbiter_report_end(a);
	clock_jump_free(a->clock);
	loop_soon_cancel(&a->soon);
	ticket_file_close(a->file);
	witness_client_free(a->client);
	ticket_courier_free(a->courier);
	free(a);
}

static int witness_create(struct arbiter **out, const struct vm_config *cfg,
			  int self, qb_loop_t *loop, const struct arbiter_files *files, char *err,
			  size_t err_bytes)
{
	struct arbiter *a = calloc(1, sizeof(*a));
	int rc;

	if (a == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	a->loop = loop;
	a->cfg = cfg;
	a->with_operator = cfg->arbiter != NULL && strcmp(cfg->arbiter, "both") == 0;
	loop_soon_init(&a->soon, loop, note, a);
	a->self = cfg->node[self].name;
	a->peer = cfg->node[!self].name;
	rc = ticket_file_open(&a->file, &a->ticket, files != NULL ? files->ticket : NULL, cfg, err,
			      err_bytes);
	if (files != NULL)
		a->list = *files->witnesses;
	else if (rc == 0)
		witness_list_read(&a->list, cfg, a->self);
	if (rc == 0)
		rc = new_client(a, files != NULL ? files->key : NULL, err, err_bytes);
	if (rc == 0)
		rc = new_courier(a, err, err_bytes);
	if (rc < 0) {
		witness_destroy(a);
		return rc;
	}
	if (!cfg->node_witnesses && cfg->witnesses % 2 == 0)
		qb_log(LOG_WARNING,
		       "%s: %u witnesses tolerate no more failures than %u: use an odd number",
		       cfg->name, cfg->witnesses,
		       cfg->witnesses - 1);
	rc = clock_jump_watch(&a->clock, loop, on_clock_jump, a);
	if (rc < 0)
		qb_log(LOG_WARNING, "%s: cannot detect clock jumps: %s",
		       cfg->name, strerror(-rc));
	arbiter_report_begin(a);
	*out = a;
	return 0;
}

static bool operator_refuses(const struct arbiter *a)
{
	struct ticket next;

	return a->with_operator &&
	       ticket_move(&a->ticket, &a->request, a->self, a->peer, &next, NULL, 0) < 0;
}

static int witness_request(struct arbiter *a, const struct arbiter_request *r,
			   arbiter_done done, void *ctx)
{
	int rc;

	if (ticket_file_is_storing(a->file))
		return -EBUSY;
	/* The request under way waits for witnesses that this one may do without. */
	if (a->done != NULL && !a->local && r->word > a->request.word &&
	    !arbiter_census_has_votes(a) && loop_soon(&a->soon) == 0)
		ticket_proposer_give_up(a->proposer);
	if (a->done != NULL)
		return -EBUSY;
	a->request = *r;
	a->fenced = a->waits_quiet = false;
	a->local = r->move == ARBITER_NOTE || operator_refuses(a);
	rc = a->local ? 0 : begin_round(a, purpose_of(r->move), NULL);
	/* Nothing is sent from in here: `done` never comes from in here. */
	if (rc == 0)
		rc = loop_soon(&a->soon);
	if (rc < 0)
		return rc;
	if (r->move == ARBITER_PROTECTED || r->move == ARBITER_ENDED)
		a->lease_ms = 0;
	a->done = done;
	a->ctx = ctx;
	if (r->move != ARBITER_NOTE)
		arbiter_report_hurry(a);
	return 0;
}

static const struct ticket *witness_ticket(const struct arbiter *a)
{
	return &a->ticket;
}

static const char *witness_unfit(struct arbiter *a)
{
	return ticket_file_unfit(a->file);
}

static bool is_checked_since(struct arbiter *a, uint64_t ns)
{
	return ticket_file_is_checked_since(a->file, ns);
}

static void witness_watch(struct arbiter *a,
			  const struct arbiter_events *events, void *ctx)
{
	a->events = events;
	a->events_ctx = ctx;
}

#define WITNESS_OPS \
	.leases = true, .create = witness_create, .request = witness_request, \
	.ticket = witness_ticket, .unfit = witness_unfit, .reach = arbiter_census_reach, \
	.census = arbiter_census, .retire = arbiter_census_retire, .is_busy = is_busy, \
	.outlook = arbiter_census_outlook, .watch = witness_watch, .silent_ms = arbiter_report_silent_ms, \
	.ceased = arbiter_report_ceased, .is_checked_since = is_checked_since, .destroy = witness_destroy

const struct arbiter_ops arbiter_witness_ops = { .name = "witness", .judges = true, WITNESS_OPS };
const struct arbiter_ops arbiter_both_ops = { .name = "both", WITNESS_OPS };
