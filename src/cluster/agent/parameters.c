/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parameters.c - the resource's parameters: what they may be, and which values are in force.
 *
 * Pacemaker passes a new value with every action, also one that must wait until the VM has stopped
 * (actions/reload.c).  What is in force is therefore in a file, and takes its place.  An instance that
 * starts meanwhile has to fit the one that runs, and gets its values by a node attribute.
 */
#include "agent_priv.h"

const char *const ra_parameter_name[PARAMETERS] = {
	"config",      "peers", "port",	    "authkey",	   "gate",	"witnesses",
	"witness_key", "alone", "interval", "compression", "cold_boot", "reconnect_wait",
};

static const char *const defaults[PARAMETERS] = {
	[P_ALONE] = "run",
	[P_COLD_BOOT] = "when-no-state",
	[P_RECONNECT_WAIT] = "5",
};

static const char *const choices[PARAMETERS] = {
	[P_ALONE] = "run freeze",
	[P_COMPRESSION] = "on off fast tight auto",
	[P_COLD_BOOT] = "never when-no-state always",
};

/* ---- what they may be ---- */

static bool is_made_of(const char *text, const char *characters)
{
	return text[strspn(text, characters)] == '\0';
}

bool ra_may_be(struct agent *a, enum parameter p)
{
	const char *name = ra_parameter_name[p], *value = a->value[p];

	if (choices[p] != NULL && value[0] != '\0' && !decide_one_of(value, choices[p]))
		return ra_because(a, "%s=%s: write one of: %s", name, value, choices[p]);
	if (p == P_PORT && !is_made_of(value, DIGITS))
		return ra_because(a, "%s=%s: write a number, such as 7070", name, value);
	if (p == P_RECONNECT_WAIT &&
	    (!is_made_of(value, DIGITS) || value[0] < '1' || strlen(value) > 4))
		return ra_because(a, "%s=%s: write a number of seconds, 1 to 9999", name, value);
	return true;
}

static bool may_be_name(struct agent *a)
{
	const char *config = a->value[P_CONFIG];

	if (config[0] != '/' || !same(strrchr(config, '/') + 1, ra_text(a, "%s.conf", a->name)))
		return ra_because(a,
				  "config=%s: write the absolute path of the configuration file, "
				  "which ends in NAME.conf",
				  config);
	if (strspn(a->name, LETTERS DIGITS) == 0 || !is_made_of(a->name, LETTERS DIGITS "._-"))
		return ra_because(a,
				  "config=%s: a VM name may contain only letters, digits, '.', '_' "
				  "and '-', not '%s'",
				  config, a->name);
	return true;
}

/* Code 6 is fatal on every node: Pacemaker would stop a guest that runs well on the other one.  5
 * concerns this node alone. */
static int wrong_parameter(struct agent *a)
{
	if (same(a->action, "start"))
		return ra_fail(a, OCF_ERR_INSTALLED, "%s; then pcs resource cleanup %s", a->why,
			       a->resource);
	return ra_fail(a, same(a->action, "validate-all") ? OCF_ERR_CONFIGURED : OCF_ERR_INSTALLED,
		       "%s", a->why);
}

int ra_check_name(struct agent *a)
{
	return may_be_name(a) ? OCF_SUCCESS : wrong_parameter(a);
}

int ra_check_parameters(struct agent *a)
{
	if (!may_be_name(a))
		return wrong_parameter(a);
	for (enum parameter p = 0; p < PARAMETERS; p++)
		if (!ra_may_be(a, p))
			return wrong_parameter(a);
	return OCF_SUCCESS;
}

/* ---- which values are in force ---- */

static void name_machine(struct agent *a)
{
	const char *slash = strrchr(a->value[P_CONFIG], '/');
	const char *file = slash != NULL ? slash + 1 : a->value[P_CONFIG];
	const char *dot = strrchr(file, '.');

	a->name = dot != NULL && same(dot, ".conf") ?
			  pool_part(a->pool, file, (size_t)(dot - file)) :
			  file;
	a->definition = NULL;
}

static void take_given(struct agent *a)
{
	memcpy(a->value, a->given, sizeof(a->value));
	a->changed = 0;
	name_machine(a);
}

/* Items NAME=VALUE. */
static void take_former(struct agent *a, const char *items, const char *separators)
{
	EACH_ITEM(item, a->pool, items, separators)
		for (enum parameter p = 0; p < PARAMETERS; p++) {
			const char *begin = ra_text(a, "%s=", ra_parameter_name[p]);

			if (!decide_begins(item, begin) || same(item + strlen(begin), a->given[p]))
				continue;
			a->value[p] = item + strlen(begin);
			a->changed |= 1u << p;
		}
	name_machine(a);
}

static const char *attribute(struct agent *a)
{
	return ra_text(a, "remus-%s-in-force", a->resource);
}

/* With other witnesses than its peer's, or another port, this instance would be no backup. */
static void follow_peer(struct agent *a)
{
	EACH_ITEM(line, a->pool, ra_attribute_everywhere(a, attribute(a)), "\n") {
		const char *items = line;

		if (!same(pool_next(a->pool, &items, " "), a->self))
			take_former(a, items + strspn(items, " "), "|");
	}
}

void ra_put_in_force(struct agent *a)
{
	/* Each value becomes one line of a file, where a second line would be read as another key.
	 * A line break is therefore a blank: it separates the items of a list, and makes other values
	 * invalid. */
	for (enum parameter p = 0; p < PARAMETERS; p++) {
		const char *given = ra_env(a, ra_text(a, "OCF_RESKEY_%s", ra_parameter_name[p]));

		if (given[0] == '\0' && defaults[p] != NULL)
			given = defaults[p];
		a->given[p] = pool_blank(a->pool, given, "\n\r");
	}
	take_given(a);
	if (same(a->action, "validate-all"))
		return;
	take_former(a, ra_read(a, F_IN_FORCE), "\n");
	/* Of a VM that is not here nothing is in force. */
	if (a->changed != 0 && ra_nothing_here(a) && !ra_is_left_here(a)) {
		take_given(a);
		ra_remove(a, F_IN_FORCE);
	}
	if (same(a->action, "start") && a->changed == 0)
		follow_peer(a);
}

static const char *list(struct agent *a, unsigned int parameters, const char *separator)
{
	struct text items = { .pool = a->pool };

	for (enum parameter p = 0; p < PARAMETERS; p++)
		if ((parameters & 1u << p) != 0)
			text_add(&items, separator, "%s=%s", ra_parameter_name[p], a->value[p]);
	return text_end(&items);
}

void ra_keep_in_force(struct agent *a)
{
	if (!ra_write(a, F_IN_FORCE, list(a, ~0u, "\n")))
		ra_log(a, LOG_WARNING, "%s", a->why);
}

/* Those that still have another value than was given. */
void ra_tell_in_force(struct agent *a, unsigned int parameters)
{
	const char *name = attribute(a), *items = list(a, parameters, "|");

	if (!ra_do(a, parameters != 0 ? WORDS("attrd_updater", "-n", name, "-B", items, "-d", "0") :
					WORDS("attrd_updater", "-n", name, "-D")))
		ra_log(a, LOG_WARNING, "cannot change the attribute %s: %s", name, a->why);
}
