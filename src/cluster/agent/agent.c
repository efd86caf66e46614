/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent.c - the loop of one call: decide, then read a fact or cause an effect. */
#include "agent_priv.h"

void agent_log(struct agent *a, int level, const char *text)
{
	a->ops->log(a->ctx, level, FORMAT(a, "%s: %s", a->cluster.vm, text));
}

void agent_forget_some(struct agent *a, enum source first, enum source end)
{
	memset(&a->facts.known[first], 0, end - first);
	a->record_is_current = false;
}

void agent_forget(struct agent *a)
{
	a->facts.known[SOURCE_STATUS] = false;
	agent_forget_some(a, SOURCE_FILES, SOURCES);
	cluster_forget(&a->cluster);
}

static const char *query(struct cluster *c, const char *const *argv, bool all_nodes,
			 unsigned int timeout_s)
{
	const struct agent_program tool = { .argv = argv,
					    .timeout_s = timeout_s,
					    .all_nodes = all_nodes };
	struct agent *a = (struct agent *)c;
	const char *output;

	agent_forget_some(a, SOURCE_FILES, SOURCE_NODES); /* a query takes time */
	return a->ops->run(a->ctx, &tool, &output) == 0 ? output : NULL;
}

int agent_exec(struct agent *a, struct agent_program program, const char **output)
{
	int code;

	program.errors = true;
	code = a->ops->run(a->ctx, &program, output);
	*output = pool_trim(a->pool, *output);
	if (**output == '\0')
		*output = FORMAT(a, "%s has exited with %d", program.argv[0], code);
	agent_forget(a);
	return code;
}

const char *agent_unnamed(const char *message, const char *name)
{
	size_t bytes = strlen(name);

	return strncmp(message, name, bytes) == 0 && message[bytes] == ':' &&
			       message[bytes + 1] == ' ' ?
		       message + bytes + 2 :
		       message;
}

struct outcome agent_do(struct agent *a, const char *const *argv)
{
	const char *output;

	return agent_exec(a, (struct agent_program){ .argv = argv }, &output) == 0 ?
		       DONE :
		       REFUSED(a, "%s", agent_unnamed(output, "remusctl"));
}

static struct outcome lock(struct agent *a, enum agent_lock which, int64_t wait_s)
{
	const char *path = agent_path(a, which == LOCK_QUEUE ? FILE_QUEUE : FILE_TAKEOVERS);

	if (wait_s > 0) { /* its holder may change anything */
		agent_forget(a);
		agent_forget_some(a, SOURCE_CONFIGS, SOURCE_FILES);
	}
	return a->ops->lock(a->ctx, which, path, (unsigned int)wait_s) ?
		       DONE :
		       REFUSED(a, "%s is locked", path);
}

static struct outcome cause_effect(struct agent *a, const struct step *s)
{
	static const struct {
		enum step_kind first;
		agent_effect *effect;
	} parts[] = {
		{ STEP_TELL, agent_pacemaker_step },	  { STEP_OPEN_UNIT, agent_service_step },
		{ STEP_WRITE_HOOK, agent_hook_step },	  { STEP_SET_PARAMETER, agent_config_step },
		{ STEP_USE_GIVEN, agent_parameter_step }, { STEP_DESTROY, agent_destroy },
		{ STEP_REQUEST, agent_request },
	};

	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		if (s->kind >= parts[i].first)
			return parts[i].effect(a, s);
	if (s->kind == STEP_LOCK)
		return lock(a, s->what, s->number);
	if (s->kind == STEP_STORE_RECORD)
		return agent_store_record(a) ? DONE :
					       REFUSED(a, "the state record cannot be written");
	agent_remove(a, s->what);
	return DONE;
}

void agent_carry_out(struct agent *a, const struct step *s)
{
	if (s->kind == STEP_READ) {
		agent_read(a, s->what, s->number);
	} else if (s->kind == STEP_WAIT) {
		if (s->number > 0)
			a->ops->sleep(a->ctx, (unsigned int)s->number);
		agent_forget(a);
	} else if (s->kind == STEP_LOG) {
		agent_log(a, s->what, s->text);
	} else if (s->kind == STEP_EXPLAIN) {
		a->ops->exit_reason(a->ctx, s->text);
	} else if (s->kind == STEP_UNLOCK) {
		a->ops->unlock(a->ctx, s->what);
	} else if (s->kind != STEP_RETURN) {
		a->progress.last = cause_effect(a, s);
		if (a->progress.last.reply != REPLY_DONE && s->complaint != NULL)
			agent_log(a, LOG_WARNING,
				  FORMAT(a, "%s: %s", s->complaint, a->progress.last.why));
	}
}

void agent_open(struct agent *a, const struct agent_ops *ops, void *ctx,
		const struct agent_call *call)
{
	*a = (struct agent){
		.cluster = { .query = query, .cib.pool = { .give_up = ops->give_up, .ctx = ctx } },
		.ops = ops,
		.ctx = ctx,
		.call = call,
		.pool = &a->cluster.cib.pool,
		.facts = { .names = &a->cluster.names, .pool = &a->cluster.cib.pool },
	};
	agent_read_call(a);
}

int agent_run(const struct agent_ops *ops, void *ctx, const struct agent_call *call)
{
	struct step step;
	struct agent a;

	agent_open(&a, ops, ctx, call);
	do {
		agent_load_record(&a);
		a.facts.now_s = (int64_t)(ops->uptime_ms(ctx) / 1000);
		step = next_step(&a.facts, &a.record, &a.progress);
		agent_store_record(&a);
		agent_carry_out(&a, &step);
		agent_store_record(&a);
	} while (step.kind != STEP_RETURN);
	cluster_close(&a.cluster);
	return step.what;
}
