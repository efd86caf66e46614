/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host.c - a node without systemd, as the agent sees it.  The context of each op is the task. */
#include <errno.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster_world.h"
#include "config_value.h"

#define RAM_BYTES (UINT64_C(64) << 20) /* of a guest */

/* ---- files ---- */

static struct file *find(struct node *n, const char *path)
{
	for (size_t k = 0; k < n->files; k++)
		if (strcmp(n->file[k].path, path) == 0)
			return &n->file[k];
	return NULL;
}

const char *file_read(struct node *n, const char *path)
{
	const struct file *f = find(n, path);

	return f == NULL ? NULL : f->text;
}

void file_write(struct node *n, const char *path, const char *text)
{
	char *copy = must(strdup(text));
	struct file *f = find(n, path);

	if (f == NULL) {
		if (n->files == FILES_MAX || strlen(path) >= PATH_BYTES)
			die("there is no room for %s", path);
		f = &n->file[n->files++];
		snprintf(f->path, sizeof(f->path), "%s", path);
	} else {
		free(f->text);
	}
	f->text = copy;
	f->changed_ms = world.now_ms;
}

void file_remove(struct node *n, const char *path)
{
	struct file *f = find(n, path);

	if (f == NULL)
		return;
	free(f->text);
	*f = n->file[--n->files];
}

const char *state_path(const struct instance *i, const char *ending)
{
	static char path[PATH_BYTES];

	snprintf(path, sizeof(path), AGENT_STATE_DIR "/%s.%s", i->vm->name, ending);
	return path;
}

static const char *op_read(void *ctx, const char *path)
{
	struct task *t = ctx;

	return t->killed ? NULL : file_read(t->node, path);
}

static int op_read_config(void *ctx, struct config_lines *lines, const char *path, char *err,
			  size_t err_bytes)
{
	char *text = op_read(ctx, path) != NULL ? must(strdup(op_read(ctx, path))) : NULL;
	char *rest = text, *line, *key, *value;
	int rc = set_err(err, err_bytes, text == NULL ? -ENOENT : 0, "it is missing");

	for (unsigned int n = 1; rc == 0 && (line = strsep(&rest, "\n")) != NULL; n++)
		if (config_line(line, strlen(line), &key, &value, err, err_bytes) == 1)
			rc = config_lines_add(lines, key, value, n);
	free(text);
	return rc;
}

static int op_write(void *ctx, const char *path, const char *text, enum agent_write how)
{
	struct task *t = ctx;

	(void)how;
	if (t->killed)
		return -EIO;
	file_write(t->node, path, text);
	return 0;
}

static int op_rename(void *ctx, const char *from, const char *to)
{
	struct task *t = ctx;

	if (op_read(ctx, from) == NULL)
		return -ENOENT;
	file_write(t->node, to, op_read(ctx, from));
	file_remove(t->node, from);
	return 0;
}

static struct instance *instance_of_path(const struct task *t, const char *path)
{
	return instance_of(strstr(path, "vm"), t->node);
}

static int op_remove(void *ctx, const char *path)
{
	struct task *t = ctx;

	if (op_read(ctx, path) == NULL)
		return 0;
	file_remove(t->node, path);
	if (fnmatch("*.kept", path, 0) == 0)
		oracle_copy_ended(instance_of_path(t, path), BY_CLUSTER);
	return 0;
}

static int64_t op_age_s(void *ctx, const char *path)
{
	const struct task *t = ctx;
	const struct file *f = t->killed ? NULL : find(t->node, path);

	return f == NULL ? -1 : (int64_t)((world.now_ms - f->changed_ms) / SECOND);
}

static const char *op_find(void *ctx, const char *glob)
{
	struct task *t = ctx;

	clear(&t->returned);
	for (size_t k = 0; k < t->node->files && !t->killed; k++)
		if (fnmatch(glob, t->node->file[k].path, FNM_PATHNAME) == 0)
			add(&t->returned, "%s\n", t->node->file[k].path);
	return t->returned.s;
}

static uint64_t op_free_bytes(void *ctx, const char *dir)
{
	const struct node *n = ((struct task *)ctx)->node;

	(void)dir;
	if (n->full)
		return 0;
	if (n->ram_slots == 0)
		return UINT64_MAX;
	return (n->ram_slots - ram_slots_used(n)) * RAM_BYTES + RAM_BYTES / 2;
}

static const char *op_scratch(void *ctx)
{
	(void)ctx;
	return "/tmp";
}

static bool op_ticket(void *ctx, const char *path, struct ticket *ticket)
{
	*ticket = instance_of_path(ctx, path)->ticket;
	return state_dir_works(((struct task *)ctx)->node);
}

/* ---- time and words ---- */

static uint64_t op_uptime_ms(void *ctx)
{
	const struct task *t = ctx;

	return 30 * SECOND + world.now_ms - t->node->booted_ms + t->late_ms;
}

static int64_t op_date_s(void *ctx)
{
	(void)ctx;
	return DATE_S + (int64_t)(world.now_ms / SECOND);
}

static void op_sleep(void *ctx, unsigned int ms)
{
	pause_ms(ctx, ms);
}

static void op_exit_reason(void *ctx, const char *line)
{
	const struct task *t = ctx;

	if (!t->killed)
		tell("%s:     \"%s\"", t->node->name, line);
}

static void op_log(void *ctx, int syslog_level, const char *line)
{
	(void)syslog_level;
	op_exit_reason(ctx, line);
}

static void op_give_up(void *ctx)
{
	(void)ctx;
	die("out of memory");
}

/* ---- locks ---- */

struct wish {
	const struct task *task;
	const char *path;
	bool shared;
};

static bool is_free(const void *wish)
{
	const struct wish *w = wish;

	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		for (size_t k = 0; t != w->task && t->node == w->task->node && k < LOCKS; k++)
			if (is(t->lock[k].path, w->path) && !(w->shared && t->lock[k].shared))
				return false;
	return true;
}

bool task_lock(struct task *t, int which, const char *path, unsigned int wait_s)
{
	char own[PATH_BYTES];
	const struct wish w = { t, own, which == LOCK_TAKEOVERS_SHARED };

	snprintf(own, sizeof(own), "%s", path);
	if (!await(t, is_free, &w, wait_s * SECOND))
		return false;
	memcpy(t->lock[which].path, own, sizeof(own));
	t->lock[which].shared = w.shared;
	return true;
}

static bool op_lock(void *ctx, enum agent_lock which, const char *path, unsigned int wait_s)
{
	return task_lock(ctx, (int)which, path, wait_s);
}

static void op_unlock(void *ctx, enum agent_lock which)
{
	((struct task *)ctx)->lock[which].path[0] = '\0';
}

static bool op_is_locked(void *ctx, const char *path)
{
	const struct task *t = ctx;

	return !t->killed && instance_of_path(t, path)->d.pid != 0;
}

/* ---- processes ---- */

/* The guest ends with its remusd, so that is the only one. */
static int op_processes(void *ctx, const char *vm, bool store, struct agent_process *found,
			size_t max)
{
	const struct task *t = ctx;
	const struct instance *i = instance_of(vm, t->node);

	(void)store;
	if (t->killed || i->d.pid == 0 || max == 0)
		return 0;
	*found = (struct agent_process){ .pid = i->d.pid, .is_remusd = true, .runs = !is_hung(i) };
	return 1;
}

static int op_kill(void *ctx, pid_t pid, int signal)
{
	const struct task *t = ctx;

	EACH_VM(v) {
		struct instance *i = instance_of(v->name, t->node);

		if (!t->killed && i->d.pid == pid && (signal == SIGKILL || !is_hung(i)))
			remusd_end(i, BY_CLUSTER);
	}
	return 0;
}

static bool op_is_installed(void *ctx, const char *program)
{
	(void)ctx;
	(void)program;
	return true;
}

static int op_run(void *ctx, const struct agent_program *program, const char **output)
{
	struct task *t = ctx;
	int code = tool_run(t, program->argv, program->timeout_s);

	*output = t->returned.s;
	return code;
}

static void run_tool(struct task *t)
{
	(void)tool_run(t, (const char *const *)t->argv.word, 0); /* nobody gets its exit code */
}

static pid_t op_spawn(void *ctx, const char *const *argv, enum agent_spawn how)
{
	bool is_script = is(argv[0], "sh") || is(argv[0], "/bin/sh");
	struct task *t = ctx, *child;

	if (t->killed)
		return -EIO;
	child = is_script ? task_new(hook_run, t->node, instance_of_path(t, argv[1])) :
			    task_new(run_tool, t->node, t->instance);
	for (argv += is_script; *argv != NULL; argv++)
		words_add(&child->argv, "%s", *argv);
	if (how != SPAWN_DETACHED)
		child->parent = t->pid;
	return child->pid;
}

static bool has_no_children(const void *task)
{
	for (struct task *t = task_next(NULL); t != NULL; t = task_next(t))
		if (t->parent == ((const struct task *)task)->pid)
			return false;
	return true;
}

static void op_join(void *ctx)
{
	await(ctx, has_no_children, ctx, FOREVER);
}

static bool op_is_hook(void *ctx, pid_t pid, const char *hook)
{
	const struct task *t = task_find(pid);

	return t != NULL && !((struct task *)ctx)->killed && t->run == hook_run &&
	       is(t->argv.word[0], hook);
}

static void op_end_hook(void *ctx, pid_t pid)
{
	if (!((struct task *)ctx)->killed)
		task_kill(pid);
}

static enum agent_reply op_ask(void *ctx, const char *vm, const json_t *request,
			       unsigned int timeout_s, json_t **reply, char *err, size_t err_bytes)
{
	struct task *t = ctx;

	snprintf(err, err_bytes, "remusd does not answer");
	return remusd_ask(t, instance_of(vm, t->node), request, timeout_s * SECOND, reply);
}

int call_agent(struct task *t, const char *action, const char *argument)
{
	static const struct agent_ops ops = {
		.uptime_ms = op_uptime_ms,
		.date_s = op_date_s,
		.sleep = op_sleep,
		.log = op_log,
		.exit_reason = op_exit_reason,
		.give_up = op_give_up,
		.read = op_read,
		.read_config = op_read_config,
		.write = op_write,
		.rename = op_rename,
		.remove = op_remove,
		.age_s = op_age_s,
		.find = op_find,
		.free_bytes = op_free_bytes,
		.scratch = op_scratch,
		.ticket = op_ticket,
		.lock = op_lock,
		.unlock = op_unlock,
		.is_locked = op_is_locked,
		.processes = op_processes,
		.kill = op_kill,
		.is_installed = op_is_installed,
		.run = op_run,
		.spawn = op_spawn,
		.join = op_join,
		.is_hook = op_is_hook,
		.end_hook = op_end_hook,
		.ask = op_ask,
	};
	struct agent_call call = {
		.action = action,
		.argument = argument,
		.env = t->env.word,
		.script = "/usr/lib/ocf/resource.d/remus/vm",
		.host = t->node->name,
	};
	struct words env = { 0 };
	int code;

	if (t->instance->vm->boots_always) {
		words_copy(&env, &t->env);
		words_add(&env, "OCF_RESKEY_cold_boot=always");
		call.env = env.word;
	}
	code = agent_run(&ops, t, &call);
	words_free(&env);
	counts->calls++;
	for (enum agent_lock which = 0; which < AGENT_LOCKS; which++)
		op_unlock(t, which);
	return code;
}
