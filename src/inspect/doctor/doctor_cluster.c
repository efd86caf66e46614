/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_cluster.c - corosync's token, Pacemaker's fencing, and whether the VMs fit the cluster. */
#include <stdlib.h>

#include "change/reconcile/reconcile.h"
#include "change/witness_cluster.h"
#include "cluster_guard.h"
#include "corosync_nodes.h"
#include "doctor_gather.h"
#include "pacemaker_tools.h"
#include "util.h"

static enum doctor_answer why_silent(const char *const *version)
{
	char ignored[8];

	return cluster_do(version, ignored, sizeof(ignored)) == -ENOENT ? DOCTOR_NOT_INSTALLED :
									  DOCTOR_NO_ANSWER;
}

static void check_token(const struct doctor *d, const struct corosync_nodes *corosync)
{
	const struct doctor_corosync c = { d->root,
					   corosync->answers ? DOCTOR_ANSWERS :
							       why_silent(ARGS("corosync", "-v")),
					   corosync->token_ms, corosync->consensus_ms };

	doctor_report(d, doctor_judge_token(&c));
}

/* True: the cluster waits for a node's fencing. */
static bool check_fencing_wait(const struct doctor *d, struct cluster *c)
{
	struct fencing_wait w = { 0 };

	if (cluster_cib(c)->doc != NULL)
		w = cluster_fencing_wait(c, 0);
	if (w.what != NULL)
		doctor_report(d, doctor_finding(w.has_failed ? DOCTOR_FAIL : DOCTOR_WARN, "fencing",
						w.advice, "%s", w.what));
	return w.what != NULL;
}

static void check_fencing(const struct doctor *d, struct cluster *c)
{
	struct cib *cib = cluster_cib(c);
	struct doctor_fencing f = {
		.root = d->root,
		.answer = cib->doc != NULL ? DOCTOR_ANSWERS : why_silent(PCMK_VERSION),
		.enabled = !cluster_is(c, CLUSTER_NEVER_FENCES),
		.watchdog = cib_has_watchdog(cib),
	};

	EACH_ITEM(id, &cib->pool, cib_fence_devices(cib), BLANKS)
		f.devices += strncmp(id, GUARD_ID, strlen(GUARD_ID)) != 0;
	doctor_report(d, doctor_judge_fencing(&f));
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

static void check_each_resource(const struct doctor *d, struct cib *c, struct doctor_cold_boot b)
{
	bool reported = false; /* one guard serves all VMs */
	struct doctor_vms vms;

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

static void report_difference(const void *doctor, bool is_error, const char *line)
{
	doctor_report(doctor, doctor_finding(is_error ? DOCTOR_UNKNOWN : DOCTOR_FAIL, "nodes",
					     "run 'remusctl reconcile'", "%s", line));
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
	struct corosync_nodes corosync;
	struct cluster c;
	bool awaits_fencing;

	search_sbin();
	doctor_step(d, "corosync");
	corosync_nodes_read(&corosync);
	check_token(d, &corosync);
	doctor_step(d, "cibadmin");
	cluster_open(&c);
	awaits_fencing = check_fencing_wait(d, &c);
	if (!awaits_fencing)
		check_fencing(d, &c);
	if (*cib_vm_resources(cluster_cib(&c)) != '\0') {
		check_each_resource(d, &c.cib,
				    (struct doctor_cold_boot){
					    .wait_for_all = corosync.wait_for_all,
					    .cluster_nodes = (unsigned int)__builtin_popcountll(
						    cluster_nodes(&c, NODES_CONFIGURED)) });
		doctor_step(d, "remus-node");
		if (!awaits_fencing) /* reconcile refuses while a node is offline */
			reconcile_survey(d->config_dir, report_difference, d);
	}
	cluster_close(&c);
}
