/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hook.c - what the shell does with the script of src/cluster/agent/hook.c, case by case.  The
 * task's words are the script's path and its arguments. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster_world.h"

/* No value here has a quote or a line break. */
static void read_exports(struct task *t, const char *script)
{
	for (const char *at = script; (at = strstr(at, "\nexport ")) != NULL;) {
		const char *name = at + strlen("\nexport "), *value = name + strcspn(name, "=") + 2;

		at = value + strcspn(value, "'");
		words_add(&t->env, "%.*s%.*s", (int)(value - name - 1), name, (int)(at - value),
			  value);
	}
}

static bool queue(struct task *t, unsigned int wait_s)
{
	return task_lock(t, LOCK_QUEUE, state_path(t->instance, "queue"), wait_s);
}

static int agent(struct task *t, const char *action, const char *argument)
{
	return pause_ms(t, draw(1, 20)) ? call_agent(t, action, argument) : HOOK_OVER;
}

static bool has_no_remusd(const void *instance)
{
	return ((const struct instance *)instance)->d.pid == 0;
}

static void watch_cut(struct task *t)
{
	uint64_t soon_ms = strtoul(t->argv.word[2], NULL, 10) * SECOND, wait_ms = soon_ms;
	char pid[16];

	snprintf(pid, sizeof(pid), "%d\n", t->pid);
	file_write(t->node, state_path(t->instance, "cut"), pid);
	while (pause_ms(t, wait_ms)) {
		int code = HOOK_AGAIN_SOON;

		if (queue(t, 30))
			code = is(file_read(t->node, state_path(t->instance, "cut")), pid) ?
				       agent(t, "cut", "") :
				       HOOK_OVER;
		if (code == HOOK_OVER)
			return;
		wait_ms = code == HOOK_AGAIN ? strtoul(t->argv.word[3], NULL, 10) * SECOND :
					       soon_ms;
	}
}

static void watch_hold(struct task *t)
{
	while (pause_ms(t, 2 * SECOND))
		if (queue(t, 30) && agent(t, "held", "") == HOOK_OVER)
			return;
}

static bool watch(struct task *t)
{
	while (!await(t, has_no_remusd, t->instance, 15 * SECOND) && !t->killed)
		if (queue(t, 0))
			(void)agent(t, "look", "");
	return !t->killed;
}

/* These cases have the queue, or do not need it. */
static bool gets_turn(struct task *t, const char *what)
{
	if (is(what, "watch"))
		return watch(t) && queue(t, 30);
	if (is(what, "changed"))
		return queue(t, 30);
	if (is(what, "taken"))
		return task_lock(t, LOCK_HOOK, state_path(t->instance, "taken"), 10);
	if (is(what, "resume"))
		return strstr(t->argv.word[2], t->instance->vm->name) != NULL && queue(t, 2);
	if (is(what, "forgive"))
		return pause_ms(t, SECOND);
	die("the hook has no case %s", what);
}

void hook_run(struct task *t)
{
	const char *script = file_read(t->node, t->argv.word[0]), *what = t->argv.word[1];

	if (script == NULL)
		return;
	read_exports(t, script);
	if (is(what, "cut")) {
		watch_cut(t);
	} else if (is(what, "held")) {
		if (task_lock(t, LOCK_HOOK, state_path(t->instance, "holding"), 10))
			watch_hold(t);
	} else if (gets_turn(t, what)) {
		/* The script ends here, whatever the exit code. */
		(void)agent(t, is(what, "watch") ? "died" : what,
			    is(what, "resume") ? t->argv.word[3] : "");
	}
}
