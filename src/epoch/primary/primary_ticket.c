/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_ticket.c - the primary's ticket: the arbiter is asked to move it, the
 * backup is told, and what it permits is known.
 */
#include <qb/qblog.h>

#include "primary_priv.h"
#include "env_calls.h"
#include "util.h"

uint64_t primary_generation(const struct primary *p)
{
	return arbiter_ticket(p->env)->generation;
}

static void on_arbiter(void *ctx, int rc, const struct permit *permit,
		       const char *why)
{
	struct epoch_event ev = {
		.type = rc < 0 ? EV_TICKET_REFUSED : EV_TICKET_MOVED,
	};
	struct env *env = ctx;
	struct primary *p = env->asker;

	env->asker = NULL;
	if (p == NULL)
		return; /* it was freed meanwhile */
	if (rc < 0)
		qb_log(LOG_ERR, "%s: not protected: %s",
		       primary_vm_name(p), why);
	if (permit != NULL)
		ev.permit = *permit;
	primary_feed_event(p, &ev);
	if (rc < 0 && !uplink_ready(&p->uplink))
		uplink_explain(&p->uplink, why);
}

void primary_move_ticket(struct primary *p)
{
	struct arbiter_request r = { .move = ARBITER_PROTECTED };
	struct env *env = p->env;

	struct epoch_event busy = { .type = EV_TICKET_REFUSED,
				    .permit = p->engine.permit };

	if (arbiter_ask(env, &r, on_arbiter, env) < 0)
		primary_feed_event(p, &busy);
	else
		env->asker = p;
}

void primary_tell_ticket(struct primary *p)
{
	struct wire_ticket t = { .generation = primary_generation(p),
				 .state = WIRE_TICKET_PROTECTED };
	uint8_t frame[WIRE_SMALL_MAX];

	primary_send_frame(p, frame, wire_put_ticket(frame, WIRE_TICKET, &t));
}

static void log_if_protected(const struct primary *p)
{
	if (!p->fitness.untried && fitness_unfit(p->env, ROLE_PRIMARY, &p->fitness)[0] == '\0')
		qb_log(LOG_NOTICE, "%s: protected by %s in generation %llu", primary_vm_name(p),
		       env_peer(p->env)->name, (unsigned long long)primary_generation(p));
}

void primary_got_trial(struct primary *p, const uint8_t *payload, size_t len)
{
	if (len != 1 || payload[0] > 1) {
		primary_drop_link(p, "malformed TRIAL");
		return;
	}
	p->fitness.untried = payload[0] == 0;
	if (p->engine.ticket == EPOCH_TICKET_PROTECTED)
		log_if_protected(p);
}

void primary_got_ticket_ack(struct primary *p, const uint8_t *payload,
			    size_t len)
{
	struct wire_ticket t;

	if (wire_get_ticket(payload, len, &t) < 0 ||
	    t.generation != primary_generation(p) ||
	    t.state != WIRE_TICKET_PROTECTED) {
		primary_drop_link(p, "TICKET_ACK does not match the ticket that was sent");
		return;
	}
	if (p->engine.ticket != EPOCH_TICKET_PROTECTED)
		log_if_protected(p);
	uplink_proved(&p->uplink);
	primary_feed(p, EV_TICKET_TOLD);
}

void primary_alone(struct primary *p, const struct permit *permit)
{
	struct epoch_event ev = { .type = EV_TICKET_ALONE, .permit = *permit };

	primary_feed_event(p, &ev);
	primary_queue_expect(p);
	if (p->health.patience.truce_ms > 0) /* it has stayed away for this */
		uplink_retry_in(&p->uplink, UPLINK_RETRY_MIN_MS);
}

void primary_renewed(struct primary *p, const struct permit *permit)
{
	struct epoch_event ev = { .type = EV_TICKET_RENEWED,
				  .permit = *permit };

	primary_feed_event(p, &ev);
}

bool primary_wants_alone(const struct primary *p)
{
	const struct epoch *e = &p->engine;

	if (e->guest == GUEST_NONE || e->link != EPOCH_LINK_DOWN)
		return false;
	return e->ticket != EPOCH_TICKET_ALONE ||
	       !permit_live(&e->permit, now_boot_ns());
}

/* A move of the ticket whose end is unknown leaves no live permit. */
bool primary_is_free(const struct primary *p)
{
	const struct epoch *e = &p->engine;

	return !uplink_ready(&p->uplink) && e->link == EPOCH_LINK_DOWN &&
	       e->ticket == EPOCH_TICKET_ALONE && permit_live(&e->permit, now_boot_ns()) &&
	       arbiter_ticket(p->env)->state == TICKET_ALONE;
}

bool primary_serves(const struct primary *p)
{
	const struct epoch *e = &p->engine;

	if (e->guest == GUEST_NONE || e->handover == HANDOVER_TOLD)
		return false;
	return e->ticket == EPOCH_TICKET_ALONE
		       ? permit_live(&e->permit, now_boot_ns())
		       : e->link != EPOCH_LINK_DOWN;
}

bool primary_is_alone(const struct primary *p)
{
	return p->engine.ticket == EPOCH_TICKET_ALONE;
}

/* CLOCK_MONOTONIC is CLOCK_BOOTTIME without the host's sleep. */
uint64_t primary_confirmed_ms(const struct primary *p)
{
	return p->engine.ticket == EPOCH_TICKET_PROTECTED ? p->acked_capture_ns / NS_PER_MS : 0;
}
