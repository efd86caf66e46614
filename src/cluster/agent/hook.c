/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hook.c - the script by which events reach the cluster without waiting for a monitor.
 *
 *	NAME.hook changed	remusd runs it when anything has changed (on_change)
 *	NAME.hook watch		waits for the end of remusd, by its lock; stop ends it
 *	NAME.hook cut		runs while a primary waits for a backup out of reach
 *	NAME.hook taken		a guest was taken away from here: Pacemaker is to look
 *	NAME.hook resume	the peer is fenced (actions/takeover.c)
 *	NAME.hook forgive	takes back, in Pacemaker's list of failures, what is over
 *	NAME.hook held		runs while the agent refuses to let go of the last copy
 *
 * It has the resource's parameters, gets into the queue of the actions, and calls the agent.  It is
 * a script because it outlives upgrades and downgrades: each call gets the agent of that day.
 */
#include <stdlib.h>

#include "agent_priv.h"

static const char body[] =
	"queue() { exec 9>\"$STATE.queue\" && flock -w 30 9; }\n"
	"case $1 in\n"
	"watch) flock -s \"$LOCK\" true && queue && agent died ;;\n"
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

/* What belongs to one action is not, and the parameters are written as they are in force. */
static bool is_passed_on(struct agent *a, const char *name)
{
	if (name[strspn(name, LETTERS DIGITS "_")] != '\0')
		return false;
	EACH_ITEM(begin, a->pool, "OCF_RESKEY_CRM_meta_notify_ OCF_TRACE_", " ")
		if (decide_begins(name, begin))
			return false;
	if (decide_one_of(name, "OCF_RESKEY_CRM_meta_timeout OCF_RESKEY_CRM_meta_interval"))
		return false;
	for (enum parameter p = 0; p < PARAMETERS; p++)
		if (same(name, ra_text(a, "OCF_RESKEY_%s", ra_parameter_name[p])))
			return false;
	EACH_ITEM(begin, a->pool, "OCF_ HA_ PCMK_ REMUS_", " ")
		if (decide_begins(name, begin))
			return true;
	return same(name, "PATH");
}

bool ra_make_hook(struct agent *a)
{
	struct text script = { .pool = a->pool };

	text_add(&script, "", "# made by ocf:remus:vm; see ocf_remus_vm(7)\nSTATE=%s LOCK=%s",
		 quoted(a, ra_text(a, AGENT_STATE_DIR "/%s", a->name)),
		 quoted(a, ra_in_run_dir(a, "lock")));
	for (char *const *e = a->call->env; *e != NULL; e++) {
		const char *name = pool_part(a->pool, *e, strcspn(*e, "="));

		if (is_passed_on(a, name))
			text_add(&script, "\n", "export %s=%s", name, quoted(a, ra_env(a, name)));
	}
	for (enum parameter p = 0; p < PARAMETERS; p++)
		text_add(&script, "\n", "export OCF_RESKEY_%s=%s", ra_parameter_name[p],
			 quoted(a, a->value[p]));
	text_add(&script, "\n", "agent() { %s \"$@\"; }\n%s", quoted(a, a->call->script), body);
	return ra_write(a, F_HOOK, text_end(&script));
}

bool ra_renew_hook(struct agent *a)
{
	return strstr(ra_read(a, F_HOOK), "agent held") != NULL || ra_make_hook(a);
}

/* Its process; negative if there is none. */
static pid_t start_hook(struct agent *a, const char *const *words)
{
	const char *argv[10] = { "sh", "-c", in_scope,
				 ra_text(a, "remus-hook-%s-%s", a->name, words[0]) };
	size_t n = ra_has_systemd(a) ? 4 : 0;
	pid_t pid;

	if (!ra_exists(a, F_HOOK))
		return -1;
	argv[n++] = "sh";
	argv[n++] = ra_path(a, F_HOOK);
	for (size_t i = 0; words[i] != NULL; i++)
		argv[n++] = words[i];
	argv[n] = NULL;
	pid = a->ops->spawn(a->ctx, argv, SPAWN_DETACHED);
	if (pid < 0)
		ra_log(a, LOG_WARNING, "cannot start the hook %s: %s", words[0], strerror(-pid));
	return pid;
}

void ra_run_hook(struct agent *a, const char *const *words)
{
	(void)start_hook(a, words); /* it logs a failure */
}

/* 0: there is none. */
static pid_t watcher(struct agent *a)
{
	pid_t pid = (pid_t)strtol(ra_read(a, F_WATCHER), NULL, 10);

	return pid > 1 && a->ops->is_hook(a->ctx, pid, ra_path(a, F_HOOK)) ? pid : 0;
}

void ra_watch_remusd(struct agent *a)
{
	pid_t pid;

	if (watcher(a) != 0)
		return;
	pid = start_hook(a, WORDS("watch"));
	/* Nobody could end it, and each monitor would start one more. */
	if (pid > 0 && !ra_mark(a, F_WATCHER, ra_text(a, "%d", pid)))
		a->ops->end_hook(a->ctx, pid);
}

void ra_end_watcher(struct agent *a)
{
	pid_t pid = watcher(a);

	if (pid != 0)
		a->ops->end_hook(a->ctx, pid);
	ra_remove(a, F_WATCHER);
}
