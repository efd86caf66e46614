/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_cluster.c - corosync's token and Pacemaker's fencing, from their own tools. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "child_run.h"
#include "doctor_gather.h"
#include "util.h"

#define TOKEN_KEY "runtime.config.totem.token"
#define CONSENSUS_KEY "runtime.config.totem.consensus"
#define CRM_EX_NOSUCH 105 /* crm_error --list --exit, Pacemaker 2.1 and 3.0 */
#define VALUE_BYTES 64

static int die_with_parent(void *ctx)
{
	(void)ctx;
	return prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ? CHILD_CANNOT_RUN : 0;
}

/* Its exit status; -1: it has none. */
static int run(const struct doctor *d, const char *const *argv, char *out, size_t out_bytes)
{
	int rc;

	doctor_step(d, argv[0]);
	rc = child_run(&(struct child_run){ .argv = argv,
					    .prepare = die_with_parent,
					    .out = CHILD_CAPTURE,
					    .text = out,
					    .text_bytes = out_bytes });
	return rc >= 0 && WIFEXITED(rc) ? WEXITSTATUS(rc) : -1;
}

static enum doctor_answer answer_of(int status)
{
	if (status == CHILD_NOT_FOUND)
		return DOCTOR_NOT_INSTALLED;
	return status == 0 ? DOCTOR_ANSWERS : DOCTOR_NO_ANSWER;
}

/* From a line "KEY (u32) = 3000"; 0: there is none. */
static uint32_t cmap_value(const char *text, const char *key)
{
	char head[64];
	int n = snprintf(head, sizeof(head), "%s (u32) = ", key);
	const char *at = strstr(text, head);

	return at == NULL ? 0 : (uint32_t)strtoul(at + n, NULL, 10);
}

/* The runtime value, which has token_coefficient in it: cmap_keys(7). */
static void check_token(const struct doctor *d)
{
	static const char *const argv[] = { "corosync-cmapctl", "-g", TOKEN_KEY, CONSENSUS_KEY,
					    NULL };
	struct doctor_corosync c = { .root = d->root };
	char out[512];

	c.answer = answer_of(run(d, argv, out, sizeof(out)));
	c.token_ms = cmap_value(out, TOKEN_KEY);
	c.consensus_ms = cmap_value(out, CONSENSUS_KEY);
	if (c.answer == DOCTOR_ANSWERS && c.token_ms == 0)
		c.answer = DOCTOR_NO_ANSWER;
	doctor_report(d, doctor_judge_token(&c));
}

/* `value` holds the default at first.  Pacemaker 3.0.2 reads fencing-NAME, and stonith-NAME where
 * that is not set; older ones know the latter alone (lib/common/options.c). */
static int fencing_option(const struct doctor *d, const char *name, char value[VALUE_BYTES])
{
	static const char *const prefixes[] = { "stonith", "fencing" };
	char option[64], fallback[VALUE_BYTES];
	const char *const argv[] = { "crm_attribute", "-q",   "--type",	 "crm_config",
				     "--name",	      option, "--query", "--default",
				     fallback,	      NULL };
	int status = 0;

	for (size_t i = 0; i < ARRAY_LEN(prefixes) && status == 0; i++) {
		snprintf(option, sizeof(option), "%s-%s", prefixes[i], name);
		snprintf(fallback, sizeof(fallback), "%s", value);
		status = run(d, argv, value, VALUE_BYTES);
		value[strcspn(value, "\n")] = '\0';
	}
	return status;
}

/* crm_str_to_boolean() */
static bool is_true(const char *value)
{
	static const char *const words[] = { "true", "on", "yes", "y", "1" };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (strcasecmp(value, words[i]) == 0)
			return true;
	return false;
}

static int count_devices(const struct doctor *d, unsigned int *n)
{
	static const char *const argv[] = {
		"cibadmin", "--query", "--no-children", "--xpath", "//primitive[@class='stonith']",
		NULL
	};
	char out[32768];
	int status = run(d, argv, out, sizeof(out));

	for (const char *at = out; (at = strstr(at, "<primitive ")) != NULL; at++)
		++*n;
	return status == CRM_EX_NOSUCH ? 0 : status;
}

static void check_fencing(const struct doctor *d)
{
	char enabled[VALUE_BYTES] = "true", watchdog[VALUE_BYTES] = "0";
	struct doctor_fencing f = { .root = d->root };

	f.answer = answer_of(fencing_option(d, "enabled", enabled));
	if (f.answer == DOCTOR_ANSWERS && (fencing_option(d, "watchdog-timeout", watchdog) != 0 ||
					   count_devices(d, &f.devices) != 0))
		f.answer = DOCTOR_NO_ANSWER;
	f.enabled = is_true(enabled);
	f.watchdog = strtol(watchdog, NULL, 10) != 0;
	doctor_report(d, doctor_judge_fencing(&f));
}

/* The tools are in sbin, which is not in every PATH. */
static void search_sbin(void)
{
	const char *path = getenv("PATH");
	char *longer;

	if (asprintf(&longer, "%s:/usr/sbin:/sbin", path == NULL ? "/usr/bin:/bin" : path) < 0 ||
	    setenv("PATH", longer, 1) < 0)
		abort(); /* remusctl reports that this part has died */
	free(longer);
}

void doctor_check_cluster(const struct doctor *d)
{
	search_sbin();
	check_token(d);
	check_fencing(d);
}
