/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_cluster.c - corosync's token and Pacemaker's fencing, from their own tools. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "child_run.h"
#include "cluster_guard.h"
#include "doctor_gather.h"
#include "util.h"
#include "witness_cluster.h"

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

static int count_devices(const struct doctor *d, unsigned int *n)
{
	static const char *const argv[] = {
		"cibadmin",
		"--query",
		"--no-children",
		"--xpath",
		("//primitive[@class='stonith'][not(starts-with(@id,'" GUARD_ID "'))]"),
		NULL
	};
	char out[32768];
	int status = run(d, argv, out, sizeof(out));

	for (const char *at = out; (at = strstr(at, "<primitive ")) != NULL; at++)
		++*n;
	return status == CRM_EX_NOSUCH ? 0 : status;
}

/* False: Pacemaker does not answer. */
static bool check_fencing(const struct doctor *d)
{
	char enabled[VALUE_BYTES] = "true", watchdog[VALUE_BYTES] = "0";
	struct doctor_fencing f = { .root = d->root };

	f.answer = answer_of(fencing_option(d, "enabled", enabled));
	if (f.answer == DOCTOR_ANSWERS && (fencing_option(d, "watchdog-timeout", watchdog) != 0 ||
					   count_devices(d, &f.devices) != 0))
		f.answer = DOCTOR_NO_ANSWER;
	f.enabled = xml_is_true(enabled);
	f.watchdog = strtol(watchdog, NULL, 10) != 0;
	doctor_report(d, doctor_judge_fencing(&f));
	return f.answer == DOCTOR_ANSWERS;
}

/* True: there was something to report. */
static bool check_guard(const struct doctor *d, struct cib *c, const struct vm_config *cfg)
{
	const char *why, *advice = pool_format(&c->pool, "run 'remusctl witness %s on'", cfg->name);
	enum guard_need need = witness_guard_need(c, cfg, &why);

	if (need == GUARD_IMPOSSIBLE)
		doctor_report(
			d,
			doctor_finding(
				DOCTOR_WARN, "guard", "see THE GUARD in fence_clientprobe(8)",
				"%s: fencing may power off the guest's only copy, and can have no guard: %s",
				cfg->name, why));
	else if (need != GUARD_FINE)
		doctor_report(d, doctor_finding(need == GUARD_BLOCKS ? DOCTOR_FAIL : DOCTOR_WARN,
						"guard", advice, "%s: %s", cfg->name, why));
	return need != GUARD_FINE;
}

static void check_cold_boot(const struct doctor *d, struct doctor_cold_boot b,
			    const struct vm_config *cfg)
{
	struct doctor_finding f;

	b.vm = cfg->name;
	for (unsigned int i = 0; i < cfg->disks; i++) {
		b.replicated_disks |= !cfg->disk[i].readonly && !cfg->disk[i].shared;
		b.shared_disks |= cfg->disk[i].shared;
	}
	f = doctor_judge_cold_boot(&b);
	if (f.level != DOCTOR_OK)
		doctor_report(d, f);
}

static void check_each_resource(const struct doctor *d, struct cib *c)
{
	struct doctor_cold_boot b = { 0 };
	bool reported = false; /* one guard serves all VMs */
	struct doctor_vms vms;
	char out[128];

	b.wait_for_all = run(d, ARGS("corosync-cmapctl", "-g", "quorum.wait_for_all"), out,
			     sizeof(out)) == 0 &&
			 strstr(out, "= 1") != NULL;
	EACH_ITEM(node, &c->pool, cib_nodes(c), BLANKS)
		b.cluster_nodes += *node != '\0';
	doctor_vms_load(d, &vms);
	for (size_t i = 0; i < vms.n; i++) {
		const struct vm_config *cfg = vms.vm[i];
		const char *id = cib_resource_of(c, cfg->name);

		if (id == NULL)
			continue;
		reported = reported || check_guard(d, c, cfg);
		b.witnesses = !same(cfg->arbiter, "operator") ||
			      *cib_parameter(c, id, "witnesses") != '\0';
		check_cold_boot(d, b, cfg);
	}
	doctor_vms_free(&vms);
}

static void check_resources(const struct doctor *d)
{
	struct cib c;
	char err[256];

	doctor_step(d, "cibadmin");
	if (cib_read(&c, CIB_QUERY_MS, err, sizeof(err)) == 0)
		check_each_resource(d, &c);
	else
		doctor_report(d, doctor_finding(DOCTOR_UNKNOWN, "guard",
						"run remusctl doctor again", "%s", err));
	cib_free(&c);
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
	if (check_fencing(d))
		check_resources(d);
}
