/* SPDX-License-Identifier: GPL-2.0-or-later */
/* status_cluster.c - the rows of `remusctl status` that come from Pacemaker's CIB. */
#include "change/witness_cluster.h"
#include "cluster.h"
#include "cluster_fencing.h"
#include "cluster_tool.h"
#include "command/remusd_replies.h"
#include "remusctl.h"
#include "survival.h"
#include "util.h"

#define PATIENCE_MS 1000
#define CRM_MON_S 3 /* Pacemaker has just answered, but may be busy with a lost node */

static void row(FILE *f, const char *title, const char *text)
{
	fprintf(f, "  %-10s %s\n", title, text);
}

/* The resource's parameter overrides the file. */
static bool witnesses_decide(struct cib *c, const char *id, const struct vm_config *cfg)
{
	return cfg->takeover_clients && same(cfg->arbiter, "witness") &&
	       !same(cib_parameter(c, id, "alone"), "freeze");
}

static const char *failover(bool by_witnesses, const json_t *status)
{
	const struct failover_facts f = { .node = status_view(status),
					  .witnesses_start_it = by_witnesses,
					  .has_resource = true,
					  .is_unmanaged = true };
	const enum protection protection = f.node.role == SEEN_PRIMARY ?
						   survival_protection(&f.node, nullptr) :
						   survival_protection(nullptr, &f.node);

	if (!by_witnesses)
		return "no: it needs Pacemaker";
	if (survival_failover(&f) != FAILOVER_BY_WITNESSES)
		return "no: no majority of the witnesses responds";
	if (protection != PROTECTION_HOLDS)
		return "no: the VM is not protected";
	return "yes: the witnesses decide it without Pacemaker";
}

/* Why the agent does not boot the guest, where remusd cannot know. */
static void row_of_agent(FILE *f, struct cib *c, const json_t *status)
{
	const struct remusd_status st = remusd_status_of(status);
	const char *path = pool_format(
		&c->pool,
		NODE_STATE
		"[@uname=$word]/transient_attributes//nvpair[@name='remus-%s-disks']/@value",
		st.vm);
	const char *advice = cib_texts(c, path, st.node);
	char clean[1024];

	if (*advice != '\0' && *st.disks_conflict == '\0' && !status_view(status).runs_guest)
		row(f, "cluster", text_clean(advice, clean, sizeof(clean)));
}

static void rows_of_fencing(FILE *f)
{
	struct fencing_wait w;
	struct cluster c;

	cluster_open(&c);
	w = cluster_fencing_wait(&c, CRM_MON_S);
	if (w.what != NULL) {
		row(f, "fencing", w.what);
		row(f, "", w.advice);
	}
	cluster_close(&c);
}

/* Without witnesses, only fencing proves that a lost backup will not take over (decide/maintenance.c). */
static void row_of_held_output(FILE *f, struct cib *c, const json_t *status)
{
	const struct status_view v = status_view(status);

	if (v.role != SEEN_PRIMARY || json_is_true(json_object_get(status, "protection_off")))
		return;
	if (v.link_up)
		row(f, "output",
		    pool_format(
			    &c->pool,
			    "if the backup's host were lost now, it would wait until that is fenced; "
			    "before work on it, run 'remusctl protect %s --off'",
			    remusd_status_of(status).vm));
	else if (v.ticket == SEEN_TICKET_PROTECTED)
		row(f, "output", "waits until the backup is back, excluded or fenced");
}

static void rows(FILE *f, struct cib *c, const char *id, const json_t *status)
{
	const struct remusd_status st = remusd_status_of(status);
	struct vm_config *cfg = NULL;
	enum guard_need need;
	const char *why;
	char err[512];

	if (vm_config_load_text(&cfg, cib_parameter(c, id, "config"), err, sizeof(err)) < 0) {
		row(f, "cluster", err);
		return;
	}
	if (cib_is_unmanaged(c, id, st.node) || cib_is_unmanaged(c, id, st.peer)) {
		row(f, "cluster", "the VM is in maintenance, or unmanaged");
		row(f, "failover", failover(witnesses_decide(c, id, cfg), status));
		if (same(cfg->arbiter, "operator"))
			row_of_held_output(f, c, status);
	}
	row_of_agent(f, c, status);
	rows_of_fencing(f);
	need = witness_guard_need(c, cfg, &why);
	if (need != GUARD_FINE && need != GUARD_IMPOSSIBLE) {
		row(f, "guard", why);
		row(f, "", pool_format(&c->pool, "run 'remusctl witness %s on'", cfg->name));
	}
	vm_config_free(cfg);
}

void show_cluster_rows(FILE *f, const json_t *status)
{
	const char *id;
	struct cib c;
	char err[128];
	int rc;

	(void)fflush(f); /* main() reports an error */
	rc = cib_read(&c, PATIENCE_MS, err, sizeof(err));
	id = rc == 0 ? cib_resource_of(&c, remusd_status_of(status).vm) : NULL;
	if (id != NULL)
		rows(f, &c, id, status);
	else if (rc == -ETIMEDOUT) /* a VM can do without Pacemaker, so its absence is no news */
		row(f, "cluster", "Pacemaker has not responded in 1 s: see 'pcs status'");
	cib_free(&c);
}
