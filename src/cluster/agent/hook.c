/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hook.c - the script by which events reach the cluster without waiting for a monitor.
 *
 *	NAME.hook changed	remusd runs it when anything has changed (on_change)
 *	NAME.hook watch		waits for the end of remusd, by its lock, and has the agent look now and then;
 *				stop ends it
 *	NAME.hook cut		runs while a primary waits for a backup out of reach
 *	NAME.hook taken		a guest was taken away from here: Pacemaker is to look
 *	NAME.hook resume	the peer is fenced (decide/takeover.c)
 *	NAME.hook forgive	takes back, in Pacemaker's list of failures, what is over
 *	NAME.hook held		runs while the agent refuses to let go of the last copy, or waits for memory
 *
 * It has the resource's parameters, gets into the queue of the actions, and calls the agent.  It is
 * a script because it outlives upgrades and downgrades: each call gets the agent of that day.
 */
#include <fnmatch.h>

#include "agent_priv.h"

/* How often a backup that stays out of reach is given up anew. */
#define CUT_AGAIN_S "30"
#define LOOK_EVERY_S "15"

static const char body[] =
	"queue() { exec 9>\"$STATE.queue\" && flock -w 30 9; }\n"
	"case $1 in\n"
	"watch)\n"
	"	while flock -s -w " LOOK_EVERY_S
	" -E 75 \"$LOCK\" true; code=$?; [ $code = 75 ]; do\n"
	"		(exec 9>\"$STATE.queue\" && flock -n 9 && agent look)\n"
	"	done\n"
	"	[ $code = 0 ] && queue && agent died\n"
	"	;;\n"
	"changed) queue && agent changed ;;\n"
	/* The latest cut counts: the watcher of an earlier one may be in a long pause. */
	"cut)\n"
	"	echo $$ >\"$STATE.cut\"\n"
	"	latest() { [ \"$(cat \"$STATE.cut\")\" = $$ ]; }\n"
	"	pause=$2\n"
	"	while sleep \"$pause\"; do\n"
	"		(queue || exit 2; latest && agent cut)\n"
	"		case $? in\n"
	"		0) pause=$3 ;;\n"
	"		2) pause=$2 ;;\n"
	"		*) break ;;\n"
	"		esac\n"
	"	done\n"
	"	;;\n"
	/* One that is at it already may be about to end. */
	"taken)\n"
	"	exec 8>\"$STATE.taken\"\n"
	"	flock -w 10 8 || exit 0\n"
	"	agent taken\n"
	"	;;\n"
	"held)\n"
	"	exec 8>\"$STATE.holding\"\n"
	"	flock -w 10 8 || exit 0\n"
	"	while sleep 2; do\n"
	"		(queue || exit 0; agent held 8>&-)\n"
	"		[ $? -ne 1 ] || break\n"
	"	done\n"
	"	;;\n"
	/* No long wait: the proof holds only while its notification lasts. */
	"resume)\n"
	"	case \" $2 \" in *\" ${OCF_RESOURCE_INSTANCE%%:*} \"*)\n"
	"		exec 9>\"$STATE.queue\" && flock -w 2 9 && agent resume \"$3\"\n"
	"	esac\n"
	"	;;\n"
	"forgive) sleep 1 && agent forgive ;;\n"
	"esac";

/* A hook must survive remusd and Pacemaker, so each gets a scope of its own.  That has no default
 * dependencies, or it would be the first to stop at a shutdown.  systemd-run fails without running
 * its command, hence the trial. */
static const char in_scope[] =
	"scope=\"systemd-run --quiet --scope --collect --property=DefaultDependencies=no\"\n"
	"! timeout 2 $scope true || exec $scope --unit=\"$0-$$\" \"$@\"\n"
	"exec \"$@\"";

static const char *quoted(struct agent *a, const char *text)
{
	struct text parts = { .pool = a->pool };

	for (const char *end;; text = end + 1) {
		end = strchrnul(text, '\'');
		text_add(&parts, "\\'", "'%.*s'", (int)(end - text), text);
		if (*end == '\0')
			return text_end(&parts);
	}
}

/* Not what belongs to one action.  The parameters are written as they are in force. */
static bool is_passed_on(struct agent *a, const char *name)
{
	for (enum parameter p = 0; p < PARAMETERS; p++)
		if (same(name, FORMAT(a, "OCF_RESKEY_%s", a->facts.call.parameters.of[p].name)))
			return false;
	return name[strspn(name, LETTERS DIGITS "_")] == '\0' &&
	       fnmatch("@(PATH|OCF_*|HA_*|PCMK_*|REMUS_*)", name, FNM_EXTMATCH) == 0 &&
	       fnmatch("OCF_@(TRACE_*|RESKEY_CRM_meta_@(notify_*|timeout|interval))", name,
		       FNM_EXTMATCH) != 0;
}

struct outcome agent_write_hook(struct agent *a)
{
	struct text script = { .pool = a->pool };

	text_add(&script, "", "# made by ocf:remus:vm; see ocf_remus_vm(7)\nSTATE=%s LOCK=%s",
		 quoted(a, FORMAT(a, AGENT_STATE_DIR "/%s", a->cluster.vm)),
		 quoted(a, agent_path(a, FILE_LOCK)));
	for (char *const *e = a->call->env; *e != NULL; e++) {
		const char *name = pool_part(a->pool, *e, strcspn(*e, "="));

		if (is_passed_on(a, name))
			text_add(&script, "\n", "export %s=%s", name,
				 quoted(a, agent_env(a, name)));
	}
	for (enum parameter p = 0; p < PARAMETERS; p++)
		text_add(&script, "\n", "export OCF_RESKEY_%s=%s",
			 a->facts.call.parameters.of[p].name, quoted(a, a->value[p]));
	text_add(&script, "\n", "agent() { %s \"$@\"; }\n%s", quoted(a, a->call->script), body);
	return agent_write(a, FILE_HOOK, text_end(&script));
}

/* Its process; 0 if there is none. */
static pid_t spawn(struct agent *a, const char *const *argv, enum agent_spawn how)
{
	pid_t pid = a->ops->spawn(a->ctx, argv, how);

	if (pid < 0)
		agent_log(a, LOG_WARNING, FORMAT(a, "cannot start a hook: %s", strerror(-pid)));
	return pid < 0 ? 0 : pid;
}

pid_t agent_start_hook(struct agent *a, const char *action, int64_t pause_s)
{
	const char *const *argv =
		ARGS("sh", "-c", in_scope, FORMAT(a, "remus-hook-%s-%s", a->cluster.vm, action),
		     "sh", agent_path(a, FILE_HOOK), action,
		     pause_s != 0 ? FORMAT(a, "%" PRId64, pause_s) : NULL, CUT_AGAIN_S);

	if (!agent_has(a, FILE_HOOK))
		return 0;
	return spawn(a, agent_has(a, FILE_SYSTEMD) ? argv : argv + 4, SPAWN_DETACHED);
}

static bool has_watcher(struct agent *a)
{
	return a->record.watcher > 1 &&
	       a->ops->is_hook(a->ctx, (pid_t)a->record.watcher, agent_path(a, FILE_HOOK));
}

/* Nobody could end a watcher that is not in the record, and each monitor would start one more. */
void agent_watch(struct agent *a)
{
	pid_t pid;

	if (has_watcher(a))
		return;
	pid = agent_start_hook(a, "watch", 0);
	a->record.watcher = pid;
	if (!agent_store_record(a) && pid != 0)
		a->ops->end_hook(a->ctx, pid);
}

/* Each VM's hook has its own parameters. */
void agent_resume(struct agent *a, bool all_vms, const char *resources, const char *lost)
{
	const char *hooks = agent_path(a, FILE_HOOK);

	if (all_vms) {
		const char *served = FORMAT(a, "%" PRId64 " %s\n", a->facts.now_s, lost);

		if (a->ops->write(a->ctx, agent_path(a, FILE_TAKEOVERS), served, WRITE_IN_PLACE) <
		    0)
			agent_log(a, LOG_WARNING,
				  "cannot note the takeovers, so each VM plans its own");
		hooks = pool_copy(a->pool, a->ops->find(a->ctx, AGENT_STATE_DIR "/*.hook"));
	}
	EACH_ITEM(hook, a->pool, hooks, "\n")
		spawn(a, ARGS("/bin/sh", hook, "resume", resources, lost),
		      all_vms ? SPAWN_BESIDE_CLEAN : SPAWN_BESIDE);
	a->ops->join(a->ctx);
	agent_forget(a);
	if (all_vms && resources[0] != '\0')
		a->ops->log(a->ctx, LOG_INFO,
			    FORMAT(a, "%s lost: takeover ahead of promotion for %s", lost,
				   resources));
}

struct outcome agent_renew_hook(struct agent *a)
{
	return strstr(agent_text(a, FILE_HOOK), "agent held") == NULL ? agent_write_hook(a) : DONE;
}

void agent_end_watcher(struct agent *a)
{
	if (has_watcher(a))
		a->ops->end_hook(a->ctx, (pid_t)a->record.watcher);
	a->record.watcher = 0;
}
