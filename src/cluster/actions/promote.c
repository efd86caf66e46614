/* SPDX-License-Identifier: GPL-2.0-or-later */
/* promote.c - the guest resumes from its checkpoint, or boots.  decide_boot.h says whether it may. */
#include <stdio.h>
#include <stdlib.h>

#include "agent/agent_priv.h"

/* How long an activation waits for a CIB that cannot be read. */
#define CIB_PATIENCE_S 3

static bool refuse(struct agent *a, const char *why)
{
	a->ops->join(a->ctx); /* the announced score must not come last */
	ra_set_score(a, SCORE_NEVER);
	(void)ra_fail(a, OCF_ERR_GENERIC, "not promoted: %s",
		      why); /* the caller returns the code */
	return false;
}

/* Before Pacemaker hears of the promotion, and beside it: a node that was fenced by its witnesses may
 * come back any moment, with the score that it had. */
void ra_announce_promotion(struct agent *a)
{
	struct ticket alone = { .generation = 1, .state = TICKET_ALONE };

	snprintf(alone.holder, sizeof(alone.holder), "%s", a->self);
	if (ra_judged(a))
		ra_begin_score(a, ra_score_of(a, "primary", alone));
}

/* Without the CIB, the peer's own report decides in the end. */
static const char *peer_probe(struct agent *a, int64_t patient_until)
{
	enum maybe open = ra_judged(a) ? MAYBE_NO : ra_may_be_found_promoted(a, a->s.peer);

	if (open == MAYBE_UNKNOWN && ra_now(a) < patient_until)
		return "unknown";
	return open == MAYBE_NO ? "" : "open";
}

/* Until half of the action's time is over. */
static struct answer await_answer(struct agent *a, const struct question *q, struct node_facts *f)
{
	int64_t end = ra_now(a) + a->timeout_s / 2;
	int64_t patient_until =
		ra_now(a) + (a->timeout_s / 4 < CIB_PATIENCE_S ? 0 : CIB_PATIENCE_S);

	for (;; ra_status(a)) {
		struct answer answer;

		*f = ra_node_facts(a);
		f->others = ra_other_nodes(a);
		f->peer_probe = peer_probe(a, patient_until);
		answer = ra_decide_here(a, q, f);
		if (!same(answer.code, "wait") || !ra_wait(a, end, 500))
			return answer;
	}
}

static enum agent_reply try_to_run(struct agent *a, bool boot, uint64_t generation)
{
	if (boot)
		return ra_discard(a, STEP_BOOT, (int64_t)generation - 1).reply;
	if (same(a->s.ticket_allows, "if-fenced") && ra_is_fenced(a, a->s.peer))
		return ra_request_within(a, DO_ACTIVATE_FENCED, 0);
	return ra_request_within(a, DO_ACTIVATE, 0);
}

/* After a loss of power of all nodes the cluster's ticket says who may boot, so it is there before
 * anything is seen of the guest.  (Witnesses keep it themselves.)  `known` is the former one. */
static bool become_primary(struct agent *a, bool boot, uint64_t generation, const char *known)
{
	enum agent_reply reply;
	const char *why;

	if (!ra_judged(a))
		ra_remember_alone(a, generation);
	reply = !ra_judged(a) && ra_is_outvoted(a) ? REPLY_REFUSED :
						     try_to_run(a, boot, generation);
	if (reply == REPLY_CANNOT_ASK && ra_until_answers(a, a->timeout_s / 4))
		reply = try_to_run(a, boot, generation);
	why = a->why;
	/* An answer that is late is no refusal (S6), and Pacemaker would end what is about to run. */
	if (reply == REPLY_DONE || (reply == REPLY_LATE && ra_until_role(a, ROLE_IS_PRIMARY, 10)))
		return true;
	/* What the cluster knew before still holds. */
	if (!ra_judged(a) && reply != REPLY_LATE && known != NULL && known[0] != '\0')
		ra_remember_ticket(a, known);
	return refuse(a, why);
}

static bool run_guest(struct agent *a, bool boot)
{
	const char *unfenced = ra_may_be_unfenced(a);
	struct answer answer;
	struct node_facts f;

	if (unfenced != NULL)
		return refuse(a, unfenced);
	answer = await_answer(a, boot ? &question_boot : &question_activate, &f);
	if (!same(answer.code, "yes"))
		return refuse(a, answer.why);
	return become_primary(a, boot,
			      boot ? strtoull(answer.value, NULL, 10) + 1 : a->s.ticket.generation,
			      f.cluster);
}

bool ra_activate(struct agent *a)
{
	if (ra_may_be_second(a))
		return refuse(a, ra_text(a,
					 "%s may run %s, and " ONE_COPY
					 " (pcs resource meta %s-clone promoted-max=1)",
					 a->s.peer, a->name, a->resource));
	return run_guest(a, false);
}

/* A former DC's order strikes even a node that has rejoined, and the guard had seen no guest here.  The
 * wait is bounded, for an order can stay pending after its sender's death. */
static void await_power_device(struct agent *a)
{
	int64_t end =
		ra_now(a) + (a->timeout_s / 4 < POWER_DEVICE_S ? a->timeout_s / 4 : POWER_DEVICE_S);

	while (ra_has_pending_fencing(a, a->self) && ra_wait(a, end, 500))
		continue;
}

static bool promote(struct agent *a)
{
	struct answer answer = { 0 };
	struct node_facts f;

	ra_look(a);
	f = ra_node_facts(a);
	switch (decide_promotion(&f, a->s.reason, &answer)) {
	case PROMOTION_DONE:
		return true;
	case PROMOTION_RESUMES:
		ra_announce_promotion(a);
		return ra_activate(a);
	case PROMOTION_BOOTS:
		await_power_device(a);
		return run_guest(a, true);
	default:
		return refuse(a, answer.why);
	}
}

int ra_on_promote(struct agent *a)
{
	a->promoting = true;
	if (!ra_status(a) && !ra_until_answers(a, a->timeout_s * 3 / 4))
		return ra_fail(a, OCF_ERR_GENERIC,
			       "promote: remusd of %s does not answer (see remusctl status %s)",
			       a->name, a->name);
	if (!ra_await_restored(a))
		return ra_fail(
			a, OCF_ERR_GENERIC,
			"promote: remusd has not restored the preserved state of %s (see remusctl "
			"status %s)",
			a->name, a->name);
	if (!promote(a)) {
		/* Pacemaker learns of a failure by this exit code, and once. */
		if (ra_status(a) && a->s.failed)
			ra_publish(a);
		return OCF_ERR_GENERIC;
	}
	ra_remove(a, F_KEPT);
	/* The next copy's instance has been started: it need not wait until all is told. */
	if (ra_is_of_many(a) && a->changed == 0 && ra_status(a))
		ra_replace_peer(a);
	ra_seek_protection(a);
	if (ra_status(a))
		ra_publish(a);
	return OCF_SUCCESS;
}
