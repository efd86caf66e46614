/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_facts.c - whether anything of the VM is on this node, whatever remusd says. */
#include "agent/agent_priv.h"

/* The store counts where another node has the same disk: its requests may still reach one that
 * hangs. */
int ra_processes(struct agent *a, struct agent_process found[PROCESSES_MAX])
{
	bool store = definition_shares_disks(a->pool, ra_definition(a));

	return a->ops->processes(a->ctx, a->name, store, found, PROCESSES_MAX);
}

static bool is_locked(struct agent *a)
{
	return a->ops->is_locked(a->ctx, ra_in_run_dir(a, "lock"));
}

/* MAYBE_YES if there is a remusd; with `running`, one that is not stopped. */
static enum maybe find_remusd(struct agent *a, bool running)
{
	struct agent_process found[PROCESSES_MAX];
	int n = a->ops->processes(a->ctx, a->name, false, found, PROCESSES_MAX);

	for (int i = 0; i < n; i++)
		if (found[i].is_remusd && (found[i].runs || !running))
			return MAYBE_YES;
	return n < 0 ? MAYBE_UNKNOWN : MAYBE_NO;
}

bool ra_has_remusd(struct agent *a)
{
	return is_locked(a) || find_remusd(a, false) != MAYBE_NO;
}

bool ra_nothing_here(struct agent *a)
{
	struct agent_process found[PROCESSES_MAX];
	struct text pids = { .pool = a->pool };
	int n;

	if (is_locked(a)) {
		const char *lock = ra_in_run_dir(a, "lock");

		a->found = ra_text(a, "%s is locked by process %s", lock, ra_read_path(a, lock));
		return false;
	}
	n = ra_processes(a, found);
	for (int i = 0; i < n; i++)
		text_add(&pids, " ", "%d", found[i].pid);
	a->found = n < 0 ? ra_text(a, "cannot list the processes: %s", strerror(-n)) :
			   ra_text(a, "process %s", text_end(&pids));
	return n == 0;
}

bool ra_until_nothing(struct agent *a, int64_t seconds)
{
	int64_t end = ra_now(a) + seconds;

	while (!ra_nothing_here(a))
		if (!ra_wait(a, end, POLL_MS / 4))
			return ra_because(a, "%s has not ended: %s", a->name, a->found);
	return true;
}

int ra_no_answer(struct agent *a)
{
	if (ra_nothing_here(a))
		return OCF_NOT_RUNNING;
	return ra_fail(
		a, OCF_ERR_GENERIC,
		"%s: remusd of %s does not answer, but is not gone: %s (see remusctl status %s)",
		a->action, a->name, a->found, a->name);
}

/* Without descriptors the processes cannot be listed either. */
bool ra_cannot_ask(struct agent *a)
{
	return a->asked == REPLY_CANNOT_ASK && find_remusd(a, true) != MAYBE_NO;
}

bool ra_may_be_last_copy(struct agent *a)
{
	ra_notes_read(a);
	return same(a->told.state, SEEN_STANDBY) ||
	       (is_primary(a->told.state) && !same(a->told.state, SEEN_PROTECTED));
}

bool ra_is_left_here(struct agent *a)
{
	return ra_path_exists(a, ra_in_run_dir(a, "kept"));
}

static bool is_recent(struct agent *a, const char *suffix)
{
	int64_t age_s = a->ops->age_s(a->ctx, ra_in_run_dir(a, suffix));

	return age_s >= 0 && age_s < 60;
}

/* The remusd that exits for `remusctl keep`, and the next one at first, call themselves an empty
 * backup; Pacemaker would move or stop the guest for that.  A guest that has not resumed within a
 * minute is reported. */
bool ra_is_guest_preserved(struct agent *a)
{
	if (a->s.role != ROLE_IS_BACKUP || a->s.link_up || a->s.failed)
		return false;
	ra_notes_read(a);
	return is_primary(a->told.state) && (is_recent(a, "kept") || is_recent(a, "resumed"));
}

bool ra_is_kept(struct agent *a)
{
	return !a->probe && ra_stamped_within(a, F_KEPT, KEPT_S) != NULL;
}

bool ra_awaits_promotion(struct agent *a)
{
	const char *rest = a->probe ? NULL : ra_stamped_within(a, F_KEPT, KEPT_S);

	return rest != NULL && same(rest, "resumed");
}
