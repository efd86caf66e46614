/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * discard_step.c - the agent's only way to destroy a guest, a replica or preserved state (S10).
 *
 * ra_discard() looks at the node again, and asks decide_discard().  A timeout is not among the facts.
 * tests/source/test_one_door_agent.sh checks that no other file has such a step.
 */
#include <inttypes.h>
#include <signal.h>

#include "agent/agent_priv.h"
#include "decide_discard.h"

/* False with why.  *if_backup: only for as long as the guest stays on the peer. */
static bool is_permitted(struct agent *a, enum discard_step step, bool *if_backup)
{
	struct leave_facts f;
	struct answer answer;

	ra_cib_outdated(a);
	if (step == STEP_PRESERVED) {
		f = ra_copy_by_ticket(a);
		f.preserved = true;
	} else if (step == STEP_BOOT && ra_is_left_here(a)) {
		return ra_because(a, "state of %s is preserved on %s, and a boot would discard it",
				  a->name, a->self);
	} else if (!ra_has_remusd(a)) {
		f = ra_no_copy(a); /* QEMU cannot continue without remusd or its keeper */
	} else if (ra_status_within(a,
				    step == STEP_KILL ? 1 : STATUS_S)) { /* the caller has waited */
		f = ra_copy_by_status(a);
	} else {
		f = ra_copy_by_ticket(a);
		f.silent = true;
	}
	answer = ra_decide_copy(a, &question_discard, &f);
	if (!same(answer.code, "yes"))
		return ra_because(a, "%s", answer.why);
	ra_log(a, LOG_DEBUG, "a copy may end: %s", answer.value);
	/* The order is asked for only after the peer's copy has failed as a proof. */
	*if_backup = !f.guest && f.replica && !a->s.handed_over && f.order == NULL;
	return true;
}

static struct discarded ask(struct agent *a, const char *cmd, bool end, bool if_backup,
			    int64_t timeout_s)
{
	json_t *request =
		json_pack("{s:s, s:b, s:b}", "cmd", cmd, "end", end, "if_backup", if_backup);
	json_t *reply;
	struct discarded d = { .reply = ra_send(a, request, timeout_s, &reply) };
	const json_t *forced = json_object_get(reply, "forced");

	/* A remusd before 0.3.0 lacks the member, and has a message for nothing else. */
	d.forced = forced != NULL ? json_is_true(forced) :
				    json_object_get(reply, "message") != NULL;
	d.older = json_is_true(json_object_get(reply, "older"));
	json_decref(reply);
	return d;
}

/* remusctl also puts the changes in force that wait for a boot. */
static enum agent_reply boot(struct agent *a, int64_t above)
{
	const struct agent_program start = {
		.argv = WORDS("remusctl", "start", a->name, "--peer-is-dead", "--unattended",
			      "--generation-above", ra_text(a, "%" PRId64, above),
			      ra_judged(a) && same(a->value[P_COLD_BOOT], "always") ?
				      "--accept-data-loss" :
				      NULL),
		.errors = true,
	};
	const char *output;
	int code = ra_run(a, start, &output);

	a->why = ra_without_name(output, "remusctl");
	if (code <= REPLY_CANNOT_ASK)
		return (enum agent_reply)code;
	/* remusctl or a library is being replaced; or it was killed, at any point. */
	return code == 126 || code == 127 ? REPLY_CANNOT_ASK : REPLY_LATE;
}

enum victims { KEEPER, REMUSD, EVERY_PROCESS };

static bool is_victim(const struct agent_process *p, enum victims victims)
{
	return victims == EVERY_PROCESS || (victims == KEEPER ? p->is_keeper : p->is_remusd);
}

static bool signal_all(struct agent *a, enum victims victims, int signal)
{
	struct agent_process found[PROCESSES_MAX];
	int n = ra_processes(a, found), rc = n;

	for (int i = 0; i < n; i++) {
		int sent = is_victim(&found[i], victims) ?
				   a->ops->kill(a->ctx, found[i].pid, signal) :
				   0;

		if (sent < 0)
			rc = sent;
	}
	return rc >= 0 ||
	       ra_because(a, "cannot signal the processes of %s: %s", a->name, strerror(-rc));
}

/* The keeper first, which would preserve the copy.  Then remusd, without which no frame passes. */
static bool kill_all(struct agent *a)
{
	ra_log(a, LOG_WARNING, "killing the remaining processes: %s", a->found);
	if (ra_has_remusd(a) && signal_all(a, KEEPER, SIGKILL) && signal_all(a, REMUSD, SIGKILL))
		ra_sleep(a, POLL_MS);
	ra_remove(a, F_RESTARTING);
	return signal_all(a, EVERY_PROCESS, SIGKILL);
}

static bool remove_preserved(struct agent *a)
{
	const char *dir = ra_conf(a, "ram_dir");
	const char *memory = pool_copy(
		a->pool, a->ops->find(a->ctx, ra_text(a, "%s/remus-%s.kept.*",
						      dir[0] != '\0' ? dir : "/dev/shm", a->name)));
	const char *files = ra_text(a, "%s\n%s\n%s", ra_in_run_dir(a, "kept"),
				    ra_in_run_dir(a, "retained"), memory);
	bool done = true;

	EACH_ITEM(path, a->pool, files, "\n") {
		int rc = a->ops->remove(a->ctx, path);

		if (rc < 0)
			done = ra_because(a, "cannot remove %s: %s", path, strerror(-rc));
	}
	return done;
}

static struct discarded result(bool done)
{
	return (struct discarded){ .reply = done ? REPLY_DONE : REPLY_REFUSED };
}

static struct discarded take_step(struct agent *a, enum discard_step step, bool if_backup,
				  int64_t number)
{
	switch (step) {
	case STEP_STOP:
	case STEP_OFF:
		return ask(a, "stop", step == STEP_OFF, if_backup, number);
	case STEP_END:
		return ask(a, "demote", true, false, number);
	case STEP_BOOT:
		return (struct discarded){ .reply = boot(a, number) };
	case STEP_TERMINATE:
		return result(signal_all(a, REMUSD, SIGTERM));
	case STEP_KILL:
		return result(kill_all(a));
	default:
		return result(remove_preserved(a));
	}
}

struct discarded ra_discard(struct agent *a, enum discard_step step, int64_t number)
{
	struct discarded d = { .reply = REPLY_NO_PERMIT };
	bool if_backup = false;

	if (is_permitted(a, step, &if_backup))
		d = take_step(a, step, if_backup, number);
	ra_cib_outdated(a);
	return d;
}
