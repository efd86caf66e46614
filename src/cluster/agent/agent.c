/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent.c - one call of the agent: its environment, its action, and the simplest of its effects. */
#include <time.h>

#include "agent_priv.h"
#include "config_value.h"
#include "util.h"

/* How long an action waits for another one on this node.  It then goes on: a lock must not be why a
 * VM cannot be stopped. */
#define QUEUE_S 2

const char *ra_env(const struct agent *a, const char *name)
{
	size_t bytes = strlen(name);

	for (char *const *e = a->call->env; *e != NULL; e++)
		if (strncmp(*e, name, bytes) == 0 && (*e)[bytes] == '=')
			return *e + bytes + 1;
	return "";
}

const char *ra_meta(struct agent *a, const char *name)
{
	return ra_env(a, ra_text(a, "OCF_RESKEY_CRM_meta_%s", name));
}

#define FORMATTED(a, text, format)                            \
	do {                                                  \
		va_list ap;                                   \
		va_start(ap, format);                         \
		(text) = pool_vformat((a)->pool, format, ap); \
		va_end(ap);                                   \
	} while (0)

const char *ra_text(struct agent *a, const char *format, ...)
{
	const char *text;

	FORMATTED(a, text, format);
	return text;
}

void ra_log(struct agent *a, int level, const char *format, ...)
{
	const char *text;

	FORMATTED(a, text, format);
	a->ops->log(a->ctx, level, ra_text(a, "%s: %s", a->name, text));
}

int ra_fail(struct agent *a, int code, const char *format, ...)
{
	const char *text;

	FORMATTED(a, text, format);
	a->ops->exit_reason(a->ctx, text);
	return code;
}

int ra_fail_until_cleanup(struct agent *a, int code, const char *why)
{
	return ra_fail(a, code, "%s (then pcs resource cleanup %s)", why, a->resource);
}

bool ra_because(struct agent *a, const char *format, ...)
{
	FORMATTED(a, a->why, format);
	return false;
}

int64_t ra_now(const struct agent *a)
{
	return (int64_t)(a->ops->uptime_ms(a->ctx) / 1000);
}

void ra_sleep(struct agent *a, unsigned int ms)
{
	ra_cib_outdated(a);
	a->ops->sleep(a->ctx, ms);
}

bool ra_wait(struct agent *a, int64_t end, unsigned int ms)
{
	if (ra_now(a) >= end)
		return false;
	ra_sleep(a, ms);
	return true;
}

const char *ra_date(struct agent *a, int64_t date_s)
{
	time_t seconds = (time_t)date_s;
	struct tm t;

	if (gmtime_r(&seconds, &t) == NULL)
		return "";
	return ra_text(a, "%04d-%02d-%02dT%02d:%02dZ", t.tm_year + 1900, t.tm_mon + 1, t.tm_mday,
		       t.tm_hour, t.tm_min);
}

int ra_run(struct agent *a, struct agent_program program, const char **output)
{
	int code = a->ops->run(a->ctx, &program, output);

	*output = pool_trim(a->pool, *output);
	return code;
}

bool ra_do(struct agent *a, const char *const *argv)
{
	const char *output;
	int code = ra_run(a, (struct agent_program){ .argv = argv, .errors = true }, &output);

	ra_cib_outdated(a);
	if (code == 0)
		return true;
	if (output[0] == '\0')
		return ra_because(a, "%s has exited with %d", argv[0], code);
	return ra_because(a, "%s", output);
}

const char *ra_query(struct agent *a, const char *const *argv)
{
	const char *output;

	return ra_run(a, (struct agent_program){ .argv = argv }, &output) == 0 ? output : NULL;
}

bool ra_lock(struct agent *a, enum agent_lock which, unsigned int wait_s)
{
	if (wait_s > 0)
		ra_cib_outdated(a);
	return a->ops->lock(a->ctx, which, ra_path(a, which == LOCK_QUEUE ? F_QUEUE : F_TAKEOVERS),
			    wait_s);
}

/* ---- the call ---- */

enum turn {
	TURN_ANY,
	TURN_OF_HOOK, /* the hook is in the queue */
	TURN_OWN,
};

static const struct action {
	const char *name;
	int (*run)(struct agent *a);
	enum turn turn;
} actions[] = {
	{ "start", ra_on_start, TURN_OWN },	    { "stop", ra_on_stop, TURN_OWN },
	{ "monitor", ra_on_monitor, TURN_OWN },	    { "promote", ra_on_promote, TURN_OWN },
	{ "demote", ra_on_demote, TURN_OWN },	    { "notify", ra_on_notify, TURN_OWN },
	{ "reload-agent", ra_on_reload, TURN_OWN }, { "validate-all", ra_on_validate, TURN_ANY },
	{ "died", ra_on_died, TURN_OF_HOOK },	    { "cut", ra_on_cut, TURN_OF_HOOK },
	{ "held", ra_on_held, TURN_OF_HOOK },	    { "changed", ra_on_changed, TURN_ANY },
	{ "taken", ra_on_taken, TURN_ANY },	    { "resume", ra_on_resume, TURN_ANY },
	{ "forgive", ra_on_forgive, TURN_ANY },
};

static const char *or_else(const char *text, const char *otherwise)
{
	return !is_blank(text) ? text : otherwise;
}

static void read_call(struct agent *a)
{
	const char *instance = or_else(ra_env(a, "OCF_RESOURCE_INSTANCE"), "default");
	uint64_t timeout_ms;

	a->action = a->call->action;
	a->resource = pool_part(a->pool, instance, strcspn(instance, ":"));
	a->self = or_else(ra_meta(a, "on_node"), a->call->host);
	a->probe = same(a->action, "monitor") && same(or_else(ra_meta(a, "interval"), "0"), "0");
	a->started_ms = a->ops->uptime_ms(a->ctx);
	a->started_s = (int64_t)(a->started_ms / 1000);
	if (parse_uint(ra_meta(a, "timeout"), 0, UINT32_MAX, &timeout_ms) < 0)
		timeout_ms = 20000;
	a->timeout_s = (int64_t)(timeout_ms / 1000);
	a->plan = (struct transition){
		.active = ra_meta(a, "notify_active_uname"),
		.promoted = or_else(ra_meta(a, "notify_promoted_uname"),
				    ra_meta(a, "notify_master_uname")),
		.starts = ra_meta(a, "notify_start_uname"),
		.stops = ra_meta(a, "notify_stop_uname"),
		.promotes = ra_meta(a, "notify_promote_uname"),
		.demotes = ra_meta(a, "notify_demote_uname"),
	};
}

static int act(struct agent *a, const struct action *action)
{
	read_call(a);
	ra_no_status(a);
	ra_put_in_force(a);
	ra_notes_read(a);
	if (action->run == ra_on_notify)
		ra_take_over_first(a);
	if (action->turn == TURN_OWN)
		ra_lock(a, LOCK_QUEUE, QUEUE_S);
	if (action->turn != TURN_ANY)
		ra_finish_restart(a);
	return action->run(a);
}

int agent_run(const struct agent_ops *ops, void *ctx, const struct agent_call *call)
{
	struct text_pool pool = { .give_up = ops->give_up, .ctx = ctx };
	struct agent a = { .ops = ops, .ctx = ctx, .call = call, .pool = &pool };
	int code = OCF_ERR_UNIMPLEMENTED;

	a.seen = a.why = a.found = "";
	for (size_t i = 0; i < ARRAY_LEN(actions); i++)
		if (same(call->action, actions[i].name))
			code = act(&a, &actions[i]);
	ra_cib_outdated(&a);
	pool_free(&pool);
	return code;
}
