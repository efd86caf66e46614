/* SPDX-License-Identifier: GPL-2.0-or-later */
/* overview_host.c - a host's report: the operation of remus-node(8), and the process that asks for it. */
#include <time.h>
#include <unistd.h>

#include "config_names.h"
#include "inspect/standing.h"
#include "node/node_files.h"
#include "change/reconcile/reconcile.h"
#include "cluster_key.h"
#include "config_value.h"
#include "node/remote/remote.h"
#include "overview.h"
#include "util.h"

#define REMUSD_MS 500 /* a remusd that hangs must not silence its host */
#define REPLY_MS 5000
#define CENSUS_ROUNDS 5
#define MANY_VMS 20 /* then every other round only asks whether the host responds */

/* ---- on the host ---- */

static json_t *digest_of(const json_t *status)
{
	const int64_t unprotected_ms = (int64_t)remusd_status_of(status).unprotected_ms;
	struct vm_report digest = vm_report_of(status);

	digest.percent = show_percent(status);
	digest.since =
		unprotected_ms > 0 ?
			(uint64_t)((int64_t)(now_wall_ns() / NS_PER_MS) - unprotected_ms) / 1000 :
			0;
	return vm_report_json(&digest);
}

/* A witness responds if it does so for every VM.  -EIO: remusd has not answered. */
static int add_witnesses(const struct ctl *ctl, json_t *all)
{
	json_t *census = NULL, *w;
	char ignored[8]; /* the next status shows what is wrong with that remusd */
	int rc = 0;
	size_t i;

	if (ctl_request(ctl, json_pack("{s:s, s:b}", "cmd", "witnesses", "take", 0), &census,
			ignored, sizeof(ignored)) != CTL_DONE)
		rc = -EIO;
	json_array_foreach(remusd_census_of(census).witnesses, i, w) {
		const struct census_witness seen = census_witness_of(w);
		const struct witness_report report = { .responds = seen.responds, .why = seen.why };

		if (seen.responds && json_object_get(all, seen.name) != NULL)
			continue;
		if (json_object_set_new(all, seen.name, witness_report_json(&report)) < 0)
			rc = -ENOMEM;
	}
	json_decref(census);
	return rc;
}

/* `witnesses` may be NULL. */
static int add_vm(const struct ctl *ctl, json_t *vms, json_t *witnesses)
{
	json_t *status = NULL, *entry;
	char why[512] = "";
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, why, sizeof(why));
	const struct status_view v = status_view(status);

	if (x == CTL_DONE)
		entry = digest_of(status);
	else if (x == CTL_NO_ANSWER && !node_has_remusd(ctl->vm))
		entry = json_object();
	else
		entry = overview_error(why);
	json_decref(status);
	if (json_object_set_new(vms, ctl->vm, entry) < 0)
		return -ENOMEM;
	if (witnesses == NULL || !v.runs_guest || v.witnesses == SEEN_NO_WITNESSES)
		return 0;
	return add_witnesses(ctl, witnesses) == -ENOMEM ? -ENOMEM : 0;
}

static int serve_overview(struct node_call *c, const struct overview_request *q,
			  struct overview_reply *r)
{
	struct ctl ctl = { .config_dir = c->ctl.config_dir,
			   .cmd = "status",
			   .timeout_ms = REMUSD_MS };
	int rc = 0;

	r->vms = message_own(r, json_object());
	if (q->witnesses)
		r->witnesses = message_own(r, json_object());
	if (q->brief)
		return 0;

	CONFIG_NAMES(names, ctl.config_dir);

	if (names.n < 0 && names.n != -ENOENT)
		return NODE_FAIL(c, names.n, "cannot read %s: %s", ctl.config_dir,
				 strerror(-names.n));
	for (int i = 0; rc == 0 && i < names.n; i++) {
		ctl.vm = names.of[i]->d_name;
		if (vm_name_ok(ctl.vm) && !standing_is_witness_file(ctl.config_dir, ctl.vm))
			rc = add_vm(&ctl, r->vms, r->witnesses);
	}
	return rc < 0 ? NODE_FAIL(c, rc, "out of memory") : 0;
}
NODE_DEFINE(overview, "overview", nullptr, NODE_CLUSTER);

/* ---- the process that asks ---- */

struct asker {
	struct reconcile r;
	const char *host;
	bool is_self;
	struct node_link *link;
};

/* The addresses and the key are read each time, so that a repair takes effect. */
static int connect_host(struct asker *a, char *why, size_t why_bytes)
{
	struct reconcile *r = &a->r;
	const struct corosync_node *n;
	int rc;

	corosync_nodes_read(&r->corosync);
	n = corosync_nodes_find(&r->corosync, a->host);
	if (n == NULL)
		return set_err(why, why_bytes, -ENXIO, "corosync does not list it");
	rc = cluster_key(NULL, r->key.data, &r->key.bytes, why, why_bytes);
	if (rc == 0 && r->apart == NULL)
		rc = apart_new(&r->apart, "remus-node-tls", why, why_bytes);
	if (rc < 0)
		return -ENOKEY;
	return reconcile_connect(r, n, &a->link, why, why_bytes);
}

static json_t *report_lost(struct asker *a, int rc, const char *why)
{
	char line[1100];

	node_link_close(a->link);
	a->link = NULL;
	if (rc == -ECONNREFUSED)
		snprintf(line, sizeof(line),
			 "remus-node does not run there: run 'systemctl start remus-node' on %s",
			 a->host);
	else if (rc == -EACCES)
		snprintf(line, sizeof(line),
			 "it does not accept the cluster's key: compare " COROSYNC_KEY);
	else
		snprintf(line, sizeof(line), "cannot reach its remus-node: %s", why);
	return host_report_json(&(struct host_report){
		.error = line, .alive = rc == -ECONNREFUSED || rc == -EACCES });
}

static json_t *ask(struct asker *a, struct overview_request q)
{
	struct node_session own = { .owner = true };
	MESSAGE_AUTO struct overview_reply r = {};
	enum ctl_exit x = CTL_REFUSED;
	char why[1024] = "";
	int rc = a->is_self || a->link != NULL ? 0 : connect_host(a, why, sizeof(why));
	const struct node_route route = { .own = a->is_self ? &own : NULL,
					  .link = a->link,
					  .timeout_ms = REPLY_MS };

	node_files_init(&own.files, a->r.ctl.config_dir, a->r.ctl.vm);
	if (rc == 0)
		rc = node_exchange(route, op_overview(&q, &r), &x, why, sizeof(why));
	node_session_end(&own);
	if (rc < 0)
		return report_lost(a, rc, why);
	if (x != CTL_DONE)
		return host_report_json(&(struct host_report){ .error = why, .alive = true });
	return host_report_json(&(struct host_report){ .vms = r.vms, .witnesses = r.witnesses });
}

/* The last report again, unless the host fails. */
static json_t *confirm(struct asker *a, json_t *last)
{
	json_t *reply = ask(a, (struct overview_request){ .brief = true });

	if (host_report_of(reply).vms == NULL)
		return reply;
	json_decref(reply);
	return json_incref(last);
}

/* The witnesses cost a second request to each remusd, so they are asked for only now and then, and
 * after news. */
static json_t *next_report(struct asker *a, json_t *last, unsigned int round, bool had_news)
{
	json_t *known = json_object_get(last, "witnesses"), *report;

	if (!had_news && round % 2 != 0 &&
	    json_object_size(json_object_get(last, "vms")) > MANY_VMS)
		return confirm(a, last);
	report = ask(a, (struct overview_request){ .witnesses = had_news ||
								round % CENSUS_ROUNDS == 0 });
	if (known == NULL || json_object_get(report, "vms") == NULL ||
	    json_object_get(report, "witnesses") != NULL ||
	    json_object_set(report, "witnesses", known) == 0)
		return report;
	json_decref(report);
	return overview_error("out of memory");
}

void overview_watch_host(const struct ctl *ctl, const char *host, bool is_self, int fd)
{
	struct asker a = { .r.ctl = *ctl, .host = host, .is_self = is_self };
	json_t *last = NULL;
	int rc = 0;

	a.r.ctl.vm = RECONCILE_ANY_VM;
	for (unsigned int round = 0; rc >= 0; round++) {
		const uint64_t next_ms = now_boot_ms() + OVERVIEW_HOST_MS;
		uint64_t now_ms;

		rc = overview_send(fd, next_report(&a, last, round, rc > 0), &last);
		now_ms = now_boot_ms();
		if (now_ms < next_ms)
			usleep((useconds_t)(next_ms - now_ms) * 1000);
	}
	json_decref(last);
	node_link_close(a.link);
	apart_free(a.r.apart);
	explicit_bzero(&a.r.key, sizeof(a.r.key));
}
