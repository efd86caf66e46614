/* SPDX-License-Identifier: GPL-2.0-or-later */
/* promote.c - the guest resumes from its checkpoint, or boots.  A promotion score is only a wish, so
 * boot.c is asked again. */
#include "phases.h"

/* How long an activation waits for a CIB that cannot be read. */
#define CIB_PATIENCE_S 3

static void refuse(struct turn *t, const char *why)
{
	THEN(t, ra_set_score, .score = SCORE_NEVER);
	STEP(t, STEP_EXPLAIN, .text = TEXT(t, "not promoted: %s", why));
	DECLINE(t, why);
}

static void run_guest(struct turn *t)
{
	if (t->arg.is_boot)
		ra_destroy_by_boot(t, t->arg.generation);
	else
		REQUEST(t, t->s->ticket_allows == ALLOWS_IF_FENCED && ra_is_fenced(t, t->peer) ?
				   DO_ACTIVATE_FENCED :
				   DO_ACTIVATE);
}

static void outlast_shortage(struct turn *t)
{
	if (t->last.reply != REPLY_CANNOT_ASK)
		return;
	THEN(t, ra_await_answer, .timeout_s = t->m.timeout_s / 4);
	AND_THEN(t, run_guest, .is_boot = t->arg.is_boot, .generation = t->arg.generation);
}

static void refuse_for_delay(struct turn *t)
{
	refuse(t, t->arg.text);
}

/* restores_ticket: the cluster had `ticket` before. */
static void after_failed_run(struct turn *t)
{
	/* A late answer is no refusal (S6), and Pacemaker would end a guest that is about to run. */
	if (t->last.reply == REPLY_LATE) {
		THEN(t, ra_await_role, .as_primary = true, .timeout_s = 10);
		OR_ELSE(t, refuse_for_delay, .text = t->last.why);
		return;
	}
	if (t->arg.restores_ticket)
		THEN(t, ra_record_ticket, .ticket = t->arg.ticket);
	refuse(t, t->last.why);
}

/* After a power failure of all nodes the cluster's ticket says who may boot, so it is recorded before
 * anything is seen of the guest.  Witnesses keep it themselves. */
static void become_primary(struct turn *t, uint64_t generation)
{
	const struct claim *before = ra_uses_witnesses(t) ? NULL : t->facts->cluster_ticket;

	SUCCEED(t);
	if (!ra_uses_witnesses(t)) {
		THEN(t, ra_record_ticket, .ticket = { generation, TICKET_ALONE, t->self, 0 });
		THEN(t, ra_check_record, .nodes = ra_rivals(t));
	}
	AND_THEN(t, run_guest, .is_boot = t->arg.is_boot, .generation = generation);
	OR_ELSE(t, outlast_shortage, .is_boot = t->arg.is_boot, .generation = generation);
	OR_ELSE(t, after_failed_run, .restores_ticket = before != NULL,
		.ticket = before != NULL ? *before : t->s->ticket);
}

static void await_verdict(struct turn *t)
{
	bool waits_for_cib = t->m.timeout_s / 4 >= CIB_PATIENCE_S &&
			     is_within(t, t->arg.began_s, CIB_PATIENCE_S);
	struct verdict v;

	(void)ra_still_answers(t); /* without an answer the former status serves */
	v = t->arg.is_boot ? ra_may_boot(t) : ra_may_activate(t, waits_for_cib);
	if (v.answer == VERDICT_YES)
		become_primary(t, t->arg.is_boot ? v.generation + 1 : t->s->ticket.generation);
	else if (v.answer == VERDICT_NO || !ra_wait(t, t->m.timeout_s / 2, 500))
		refuse(t, v.why);
}

static void check_shared_disks(struct turn *t)
{
	const struct facts *f = ra_peer_may_write(t) ? ra_read(t, SOURCE_FENCING) : NULL;
	const char *why = f == NULL		       ? NULL :
			  f->fencing_objection != NULL ? f->fencing_objection :
							 f->noted_objection;

	if (why == NULL) {
		THEN(t, await_verdict, .is_boot = t->arg.is_boot);
		return;
	}
	STEP(t, STEP_NOTE_UNFENCED, .text = why);
	refuse(t,
	       TEXT(t,
		    "%s may still write to the shared disks, because its fencing did not suffice "
		    "(%s): see SHARED DISKS in ocf_remus_vm(7)",
		    NAME(t, t->peer), why));
}

/* With promoted-max above 1 a promotion does not prove that the peer's guest has ended. */
static bool may_be_second_guest(struct turn *t)
{
	if (!t->call->allows_two_guests)
		return false;
	if (ra_is_member(t, t->peer))
		return (ra_nodes(t, NODES_WITH_GUEST) & t->peer) && !ra_steps_down(t, t->peer);
	return !ra_is_fenced(t, t->peer);
}

/* A node that its witnesses have fenced may return at any moment, with the score that it had. */
void ra_activate(struct turn *t)
{
	if (t->call->action != ACTION_STOP && ra_uses_witnesses(t))
		STEP(t, STEP_BEGIN_SCORE, .score = SCORE_ONLY_COPY);
	if (may_be_second_guest(t))
		refuse(t, TEXT(t,
			       "%s may run %s, and " ONE_COPY
			       " (pcs resource meta %s-clone promoted-max=1)",
			       NAME(t, t->peer), t->call->vm, t->call->resource));
	else
		THEN(t, check_shared_disks);
}

/* A former DC's fencing order strikes even a node that has rejoined, and the guard had seen no guest
 * here.  The first round gives the orders time to arrive: see notify.c.  The wait is bounded, because an
 * order can stay pending after its sender's death. */
static void boot(struct turn *t)
{
	if ((!(ra_nodes(t, NODES_BEING_FENCED) & t->self) && t->arg.round > 0) ||
	    !ra_wait(t, at_most(t->m.timeout_s / 4, POWER_DEVICE_S), 500))
		THEN(t, check_shared_disks, .is_boot = true);
}

static void promote_by_state(struct turn *t)
{
	const char *self = NAME(t, t->self), *vm = t->call->vm;

	if (t->s->state == BACKUP_STANDBY)
		THEN(t, ra_activate);
	else if (t->s->state == BACKUP_EMPTY)
		THEN(t, boot);
	else if (t->s->state == BACKUP_STALE)
		refuse(t, TEXT(t,
			       "the checkpoint here is stale: %s knows %s of generation %" PRIu64
			       "; start the node that ran the VM last",
			       self, ra_ticket_name(t, &t->s->ticket), t->s->ticket.generation));
	else if (t->s->state == BACKUP_SYNCING)
		refuse(t,
		       TEXT(t,
			    "%s is still syncing %s: wait until crm_mon -1A shows backup standby",
			    self, vm));
	else if (!is_guest(t->s->state))
		refuse(t, TEXT(t, "%s failed here: %s; then pcs resource cleanup %s", vm,
			       ra_reason(t), t->call->resource));
}

static void seek_backup(struct turn *t)
{
	ra_set_promotion(t, AS_BELIEVED);
	/* The next backup's instance has been started, and need not wait until all is told. */
	if (ra_has_spare_nodes(t) && t->call->parameters.pending == 0 && ra_answers(t, STATUS_S))
		THEN(t, ra_replace_peer);
	REQUEST(t, DO_PROTECT);
	THEN(t, ra_ask);
	AND_THEN(t, ra_publish);
	THEN(t, ra_judge_failover);
}

/* With the state published, the hook does not report this failure a second time. */
static void report_refusal(struct turn *t)
{
	if (ra_answers(t, STATUS_S) && t->s->state == INSTANCE_FAILED)
		THEN(t, ra_publish);
	EXIT(t, OCF_ERR_GENERIC);
}

static void report_unready(struct turn *t)
{
	FAIL(t, OCF_ERR_GENERIC, "promote: %s (see remusctl status %s)", t->last.why, t->call->vm);
}

void ra_promote(struct turn *t)
{
	t->m.is_promoting = true;
	THEN(t, ra_ask);
	OR_ELSE(t, ra_await_answer, .timeout_s = t->m.timeout_s * 3 / 4);
	AND_THEN(t, ra_await_restored);
	EITHER(t, promote_by_state, report_unready);
	EITHER(t, seek_backup, report_refusal);
}
