/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parameters.c - reads the call: its action, its transition and the resource's parameters.
 *
 * A new value may have to wait until the VM has stopped (decide/reload.c), so the values in force are in a
 * file.  An instance that starts meanwhile gets them from its peer, by a node attribute.
 */
#include "agent_priv.h"
#include "cluster_tool.h"
#include "config_value.h"
#include "pacemaker_tools.h"
#include "util.h"

static const char *const actions[] = {
	[ACTION_START] = "start",	  [ACTION_STOP] = "stop",
	[ACTION_PROMOTE] = "promote",	  [ACTION_DEMOTE] = "demote",
	[ACTION_MONITOR] = "monitor",	  [ACTION_NOTIFY] = "notify",
	[ACTION_RELOAD] = "reload-agent", [ACTION_VALIDATE] = "validate-all",
	[ACTION_DIED] = "died",		  [ACTION_CUT] = "cut",
	[ACTION_HELD] = "held",		  [ACTION_CHANGED] = "changed",
	[ACTION_TAKEN] = "taken",	  [ACTION_RESUME] = "resume",
	[ACTION_FORGIVE] = "forgive",	  [ACTION_LOOK] = "look",
};

static const struct {
	const char *name, *fallback, *choices;
} known[PARAMETERS] = {
	[P_CONFIG] = { "config", "", NULL },
	[P_PEERS] = { "peers", "", NULL },
	[P_PORT] = { "port", "", NULL },
	[P_AUTHKEY] = { "authkey", "", NULL },
	[P_GATE] = { "gate", "", NULL },
	[P_WITNESSES] = { "witnesses", "", NULL },
	[P_WITNESS_KEY] = { "witness_key", "", NULL },
	[P_ALONE] = { "alone", "run", "run freeze" },
	[P_INTERVAL] = { "interval", "", NULL },
	[P_COMPRESSION] = { "compression", "", "on off fast tight auto" },
	[P_COLD_BOOT] = { "cold_boot", "when-no-state", "never when-no-state always" },
	[P_RECONNECT_WAIT] = { "reconnect_wait", "5", NULL },
	[P_ATTRIBUTES] = { "attributes", "all", "all brief" },
};

const char *agent_env(const struct agent *a, const char *name)
{
	size_t bytes = strlen(name);

	for (char *const *e = a->call->env; *e != NULL; e++)
		if (strncmp(*e, name, bytes) == 0 && (*e)[bytes] == '=')
			return *e + bytes + 1;
	return "";
}

const char *agent_meta(struct agent *a, const char *name)
{
	return agent_env(a, FORMAT(a, "OCF_RESKEY_CRM_meta_%s", name));
}

static const char *or_else(const char *text, const char *otherwise)
{
	return text[0] != '\0' ? text : otherwise;
}

/* ---- parameters ---- */

static const char *error_in(struct agent *a, enum parameter p, const char *value)
{
	const char *vm = p == P_CONFIG ? vm_of_config(a->pool, value) : "", *advice = NULL;
	bool is_number = value[strspn(value, DIGITS)] == '\0';

	if (p == P_CONFIG && (value[0] != '/' || vm[0] == '\0'))
		advice =
			"write the absolute path of the configuration file, which ends in NAME.conf";
	else if (p == P_CONFIG &&
		 (strspn(vm, LETTERS DIGITS) == 0 || vm[strspn(vm, LETTERS DIGITS "._-")] != '\0'))
		advice = FORMAT(
			a, "a VM name may contain only letters, digits, '.', '_' and '-', not '%s'",
			vm);
	else if (known[p].choices != NULL && value[0] != '\0' &&
		 !is_one_of(value, known[p].choices))
		advice = FORMAT(a, "write one of: %s", known[p].choices);
	else if (p == P_PORT && !is_number)
		advice = "write a number, such as 7070";
	else if (p == P_RECONNECT_WAIT && (!is_number || value[0] < '1' || strlen(value) > 4))
		advice = "write a number of seconds, 1 to 9999";
	return advice != NULL ? FORMAT(a, "%s=%s: %s", known[p].name, value, advice) : NULL;
}

static void put_in_force(struct agent *a, unsigned int pending)
{
	struct parameters *all = &a->facts.call.parameters;

	all->pending = pending;
	all->any_error = NULL;
	for (enum parameter p = 0; p < PARAMETERS; p++) {
		a->value[p] = pending & 1u << p ? all->of[p].former : all->of[p].given;
		if (all->any_error == NULL)
			all->any_error = error_in(a, p, a->value[p]);
	}
	all->config_error = error_in(a, P_CONFIG, a->value[P_CONFIG]);
	all->cold_boot = WHICH(
		a->value[P_COLD_BOOT], [COLD_BOOT_NEVER] = "never", [COLD_BOOT_ALWAYS] = "always");
	all->runs_alone = same(a->value[P_ALONE], "run");
	all->shows_statistics = same(a->value[P_ATTRIBUTES], "all");
	all->reconnect_wait_s = strtol(a->value[P_RECONNECT_WAIT], NULL, 10);
	a->facts.call.vm = a->cluster.vm = vm_of_config(a->pool, a->value[P_CONFIG]);
	agent_forget_some(a, SOURCE_CONFIGS, SOURCE_NODES);
}

/* Of items NAME=VALUE. */
static void take_former(struct agent *a, const char *items, const char *separator)
{
	struct parameters *all = &a->facts.call.parameters;

	EACH_ITEM(item, a->pool, items, separator) {
		const char *value = strchr(item, '='),
			   *name = pool_part(a->pool, item, strcspn(item, "="));

		for (enum parameter p = 0; value != NULL && p < PARAMETERS; p++)
			if (same(name, known[p].name) && !same(value + 1, all->of[p].given)) {
				all->of[p].former = value + 1;
				all->pending |= 1u << p;
			}
	}
	put_in_force(a, all->pending);
}

static const char *list(struct agent *a, unsigned int parameters, const char *separator)
{
	struct text items = { .pool = a->pool };

	for (enum parameter p = 0; p < PARAMETERS; p++)
		if (parameters & 1u << p)
			text_add(&items, separator, "%s=%s", known[p].name, a->value[p]);
	return text_end(&items);
}

void agent_set_pending(struct agent *a, unsigned int parameters, bool are_pending)
{
	unsigned int pending = a->facts.call.parameters.pending;

	put_in_force(a, are_pending ? pending | parameters : pending & ~parameters);
}

void agent_follow_parameters(struct agent *a)
{
	const char *of_peer[NODES_MAX] = { NULL };

	EACH_OF(node, cluster_attribute(&a->cluster, a->cluster.resource, "in-force", of_peer) &
			      ~a->facts.call.self)
		take_former(a, of_peer[__builtin_ctzll(node)], "|");
}

static struct outcome log_failure(struct agent *a, struct outcome o)
{
	if (o.reply != REPLY_DONE)
		agent_log(a, LOG_WARNING,
			  FORMAT(a, "cannot note the parameters in force: %s", o.why));
	return o;
}

struct outcome agent_store_parameters(struct agent *a)
{
	return log_failure(a, agent_write(a, FILE_PARAMETERS, list(a, ~0u, "\n")));
}

struct outcome agent_tell_parameters(struct agent *a, unsigned int parameters)
{
	const char *name = FORMAT(a, "remus-%s-in-force", a->cluster.resource);
	const char *value = parameters != 0 ? list(a, parameters, "|") : NULL;

	return log_failure(a, agent_do(a, PCMK_SET_ATTRIBUTE(name, value, "0")));
}

/* ---- the call ---- */

static node_set notified(struct agent *a, const char *what)
{
	return cluster_named(&a->cluster, agent_meta(a, FORMAT(a, "notify_%s_uname", what)));
}

static int64_t meta_number(struct agent *a, const char *name, int64_t otherwise)
{
	uint64_t n;

	return parse_uint(agent_meta(a, name), 0, UINT32_MAX, &n) == 0 ? (int64_t)n : otherwise;
}

/* Pacemaker stops a deleted resource whose probe has failed, and then passes no parameters (seen with
 * 2.1.5).  It fences the node if that stop fails. */
static const char *fallback_of(const struct agent *a, enum parameter p)
{
	return p == P_CONFIG && same(a->cluster.resource, CLUSTER_PROBE_ID) ? CLUSTER_PROBE_CONFIG :
									      known[p].fallback;
}

void agent_read_call(struct agent *a)
{
	const char *instance = or_else(agent_env(a, "OCF_RESOURCE_INSTANCE"), "default");
	struct call *c = &a->facts.call;

	a->cluster.resource = c->resource = pool_part(a->pool, instance, strcspn(instance, ":"));
	a->cluster.self = or_else(agent_meta(a, "on_node"), a->call->host);
	c->self = cluster_named(&a->cluster, a->cluster.self);
	c->lost = cluster_named(&a->cluster, a->call->argument);
	c->cleanup_advice = agent_env(a, "ADOPTING")[0] != '\0' ?
				    "" :
				    FORMAT(a, " (then pcs resource cleanup %s)", c->resource);
	c->action_name = a->call->action;
	c->action = word_index(c->action_name, actions, ARRAY_LEN(actions));
	c->notified = word_index(agent_meta(a, "notify_operation"), actions, ARRAY_LEN(actions));
	c->is_post = same(agent_meta(a, "notify_type"), "post");
	c->started_s = (int64_t)(a->ops->uptime_ms(a->ctx) / 1000);
	c->timeout_s = meta_number(a, "timeout", 20000) / 1000;
	c->interval_ms = meta_number(a, "interval", 0);
	c->is_probe = c->action == ACTION_MONITOR && c->interval_ms == 0;
	c->by_pacemaker = agent_meta(a, "on_node")[0] != '\0';
	c->is_promotable = agent_meta(a, "promoted_max")[0] != '\0';
	c->allows_two_guests = c->is_promotable && meta_number(a, "promoted_max", 2) > 1;
	c->has_two_instances = meta_number(a, "clone_max", 0) == 2;
	c->is_unique = xml_is_true(agent_meta(a, "globally_unique"));
	if (c->action != ACTION_HELD) /* that hook has inherited the transition of the refusal */
		c->plan = (struct transition){
			.active = notified(a, "active"),
			.promoted = notified(a, "promoted") | notified(a, "master"),
			.starts = notified(a, "start"),
			.stops = notified(a, "stop"),
			.promotes = notified(a, "promote"),
			.demotes = notified(a, "demote"),
		};
	/* Each value becomes one line of a file, so a line break is read as a blank. */
	for (enum parameter p = 0; p < PARAMETERS; p++) {
		const char *given = or_else(agent_env(a, FORMAT(a, "OCF_RESKEY_%s", known[p].name)),
					    fallback_of(a, p));

		c->parameters.of[p].name = known[p].name;
		c->parameters.of[p].given = pool_blank(a->pool, given, "\n\r");
		c->parameters.of[p].error = error_in(a, p, c->parameters.of[p].given);
	}
	take_former(a, c->action == ACTION_VALIDATE ? "" : agent_text(a, FILE_PARAMETERS), "\n");
	a->facts.status = agent_parse_status(&a->cluster, NULL);
}
