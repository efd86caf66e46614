/* SPDX-License-Identifier: GPL-2.0-or-later */
/* start.c - the actions start and validate-all. */
#include <inttypes.h>

#include "agent/agent_priv.h"

/* How long a start waits for remusd to compare the nodes' disks. */
#define COMPARE_S 8

static int not_installed(struct agent *a, const char *why)
{
	return ra_fail_until_cleanup(a, OCF_ERR_INSTALLED, why);
}

/* remusd judges, by the checks of `remusctl check`.  Its 3 is a problem that may pass: start tries
 * again until its timeout.  Its 2 is a node outside the pair, which start reports. */
static int fits_here(struct agent *a, const char *effective)
{
	const struct agent_program check = {
		.argv = WORDS("remusd", "--check", "-c", effective, "--node", a->self, a->name),
		.errors = true,
	};
	const char *prefix = ra_text(a, "remusd: %s", a->name), *problems;
	int code = ra_run(a, check, &problems);

	if (code != 1 && (code != 3 || same(a->action, "start")))
		return OCF_SUCCESS;
	EACH_ITEM(line, a->pool, problems, "\n")
		if (ra_without_name(line, prefix) != line)
			return not_installed(a, ra_without_name(line, prefix));
	return not_installed(a, problems);
}

/* Writes the definition to `effective`; *checked is what remusctl reads there. */
static int validate(struct agent *a, const char *effective, const char **checked)
{
	int code = ra_check_parameters(a);

	if (code != OCF_SUCCESS)
		return code;
	EACH_ITEM(program, a->pool, "remusd remusctl flock", " ")
		if (!a->ops->is_installed(a->ctx, program))
			return not_installed(
				a, ra_text(a, "%s is not installed on %s: install remus-ha there",
					   program, a->self));
	if (a->ops->read(a->ctx, a->value[P_CONFIG]) == NULL)
		return not_installed(a,
				     ra_text(a, "%s is missing on %s: copy it from the other node",
					     a->value[P_CONFIG], a->self));
	if (!ra_make_effective(a, effective))
		return ra_fail(a, OCF_ERR_GENERIC, "%s", a->why);
	*checked = ra_checked(a, effective);
	if (*checked == NULL)
		return not_installed(a, a->why);
	if (!ra_belongs_here(a))
		return not_installed(a,
				     ra_text(a,
					     "%s: %s is not one of the nodes of %s: its node lines "
					     "need the names that crm_node -l shows",
					     effective, a->self, a->name));
	return fits_here(a, effective);
}

/* Of parameters that may never be used: nothing of a running VM's is written over. */
int ra_on_validate(struct agent *a)
{
	const char *dir = a->ops->scratch(a->ctx), *checked;

	if (dir == NULL)
		return ra_fail(a, OCF_ERR_GENERIC, "cannot make a temporary directory: see TMPDIR");
	return validate(a, ra_text(a, "%s/%s.conf", dir, a->name), &checked);
}

/* `remusctl check --print` shows a default as a comment. */
static const char *value_in_effect(struct agent *a, const char *checked, const char *key)
{
	const char *value = definition_find(a->pool, checked, key);

	return value != NULL ? value : definition_value(a->pool, checked, ra_text(a, "#%s", key));
}

static int may_start(struct agent *a)
{
	const char *checked = "", *ram_dir;
	int code = validate(a, ra_path(a, F_EFFECTIVE), &checked);
	struct start_facts f;

	if (code != OCF_SUCCESS)
		return code;
	ram_dir = value_in_effect(a, checked, "ram_dir");
	f = (struct start_facts){
		.preserved = ra_is_left_here(a),
		.spare_nodes = ra_is_of_many(a),
		.driver = value_in_effect(a, checked, "driver"),
		.memory = value_in_effect(a, checked, "memory"),
		.free_bytes = a->ops->free_bytes(a->ctx, ram_dir),
	};
	if (ra_path_exists(a, ra_in_run_dir(a, "incoming"))) /* qemu_arrival.h: it has its memory */
		f.free_bytes = UINT64_MAX;
	if (!f.preserved && definition_shares_disks(a->pool, ra_definition(a)))
		f.unfenced = ra_fencing_objection(a);
	switch (decide_start(&f)) {
	case START_UNFENCED: /* for OCF_ERR_CONFIGURED Pacemaker would end the guest on the peer */
		return not_installed(a, ra_text(a, "its disks are shared, and %s", f.unfenced));
	case START_NO_ROOM:
		return ra_fail_until_cleanup(
			a, OCF_ERR_GENERIC,
			ra_text(a,
				"%s has %" PRIu64 " MiB free, less than the guest's memory "
				"of %s: enlarge it (mount -o remount,size=...)",
				ram_dir, f.free_bytes >> 20, f.memory));
	default:
		return OCF_SUCCESS;
	}
}

static void make_hook(struct agent *a)
{
	if (!ra_make_hook(a))
		ra_log(a, LOG_WARNING, "%s: only monitors will report changes", a->why);
}

static int start_remusd(struct agent *a)
{
	int code;

	if (ra_no_answer(a) != OCF_NOT_RUNNING)
		return OCF_ERR_GENERIC;
	ra_judge_preserved(a);
	code = may_start(a);
	if (code != OCF_SUCCESS)
		return code;
	ra_remove(a, F_PEER_GONE);
	ra_remove(a, F_MOVING);
	ra_remove(a, F_CUT);
	ra_remove(a, F_FORMER);
	if (!ra_is_left_here(a))
		ra_remove(a, F_KEPT);
	make_hook(a);
	ra_limit_instances(a);
	ra_start_witness(a);
	if (!ra_start_remusd(a))
		return OCF_ERR_GENERIC;
	ra_keep_in_force(a);
	if (a->changed != 0)
		ra_tell_in_force(a, a->changed);
	ra_await_restored(a);
	/* A guest that stop has left; promote comes next, here or there. */
	if (ra_exists(a, F_KEPT) && ra_until_role(a, ROLE_IS_PRIMARY, 10))
		ra_stamp(a, F_KEPT, "");
	return OCF_SUCCESS;
}

/* The guest boots where its data is (disks_boot in remus-status(7)).  After this wait both nodes know
 * that when Pacemaker notifies them of the start, before it promotes. */
static void await_comparison(struct agent *a)
{
	int64_t end = ra_now(a) + COMPARE_S;

	if (!same(a->s.disks_boot, "wait") || ra_has_primary(a))
		return;
	while (same(a->s.disks_boot, "wait") && ra_wait(a, end, 100) && ra_status(a))
		continue;
}

int ra_on_start(struct agent *a)
{
	if (!ra_status(a) && !ra_until_answers(a, a->timeout_s / 2)) {
		int code = start_remusd(a);

		if (code != OCF_SUCCESS)
			return code;
	} else if (a->changed != 0) {
		ra_apply_changes(a);
	}
	if (!ra_exists(a, F_HOOK))
		make_hook(a);
	ra_watch_remusd(a);
	/* Pacemaker 3.0 begins no monitor before that node is fenced. */
	if (!same(a->s.ticket_holder, a->s.peer) && ra_is_holder_cut_off(a) && ra_replace_peer(a))
		ra_status(a);
	await_comparison(a);
	ra_forget_preserved(a);
	ra_notes_forget(a);
	ra_publish(a);
	return OCF_SUCCESS;
}
