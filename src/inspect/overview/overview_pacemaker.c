/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overview_pacemaker.c - Pacemaker's report, as in overview.h.
 *
 * Reading the whole CIB is expensive, and its version is cheap.  So a report is made only after a
 * change.  The status section of a large cluster changes all the time; such changes get a budget
 * of CPU time, which saves up for a failover.
 */
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "cluster_fencing.h"
#include "cluster_tool.h"
#include "cluster_view.h"
#include "overview.h"
#include "overview_fencing.h"
#include "pacemaker_tools.h"
#include "util.h"

#define TOOL_S 5
#define BUDGET_SHARE 200 /* one part in so many of a CPU */
#define BUDGET_MAX_MS 3000
#define REREAD_MS 30000 /* a quorum device's vote is not in the CIB */

typedef const char *cluster_query(struct cluster *c, const char *const *argv, bool all_nodes,
				  unsigned int timeout_s);

static cluster_query *patient_query;

static const char *hasty_query(struct cluster *c, const char *const *argv, bool all_nodes,
			       __attribute__((unused)) unsigned int timeout_s)
{
	return patient_query(c, argv, all_nodes, TOOL_S);
}

static void open_hastily(struct cluster *c)
{
	cluster_open(c);
	patient_query = c->query;
	c->query = hasty_query;
}

static void put(struct text_pool *p, json_t *object, const char *key, json_t *value)
{
	pool_need(p, json_object_set_new(object, key, value) == 0 ? object : NULL);
}

static const char *host_state(struct text_pool *p, const xmlNode *node)
{
	static const char *const states[][2] = {
		{ "unclean", "lost" },
		{ "pending", "joining" },
		{ "maintenance", "maintenance" },
		{ "standby", "standby" },
		{ "shutdown", "leaving" },
	};
	const bool is_online = xml_is_true(xml_attribute(p, node, "online"));

	/* A node keeps its standby and its maintenance while it is off. */
	for (size_t i = 0; i < (is_online ? ARRAY_LEN(states) : 2); i++)
		if (xml_is_true(xml_attribute(p, node, states[i][0])))
			return states[i][1];
	return is_online ? "online" : "offline";
}

static json_t *hosts_of(struct cluster *c)
{
	struct text_pool *p = &c->cib.pool;
	json_t *hosts = json_object();

	EACH_FOUND(node, p, cluster_document(c, DOC_STATUS),
		   .path = "/*/nodes/node[not(@type='remote')]")
		put(p, hosts, xml_word(p, node, "name"), json_string(host_state(p, node)));
	return hosts;
}

static json_t *vms_of(struct cluster *c)
{
	struct cib *cib = cluster_cib(c);
	struct text_pool *p = &cib->pool;
	json_t *vms = json_object(), *view = cluster_view(c, (int64_t)time(NULL));

	EACH_ITEM(id, p, cib_vm_resources(cib), BLANKS) {
		const char *name = vm_of_config(p, cib_parameter(cib, id, "config"));
		const json_t *told = cluster_view_find(view, name);
		const char *disks = "", *failure = "";

		if (*name == '\0' || same(id, CLUSTER_PROBE_ID))
			continue;
		if (*show_str(told, "primary") == '\0')
			disks = cluster_texts(
				c, DOC_STATUS,
				"(/*/node_attributes/node/attribute[@name=concat('remus-', $word, '-disks')]/@value[.!=''])[1]",
				name);
		if (*show_str(told, "primary") == '\0')
			failure = cluster_texts(
				c, DOC_STATUS,
				"(/*/failures/failure[@op_key=concat($word, '_start_0') or @op_key=concat($word, '_promote_0')]/@exitreason[.!=''])[1]",
				id);
		put(p, vms, name,
		    json_pack("{s:s, s:b, s:b, s:s, s:s, s:s, s:s, s:s}", "resource", id,
			      "disabled", cib_is_disabled(cib, id), "unmanaged",
			      cib_is_unmanaged(cib, id, ""), "primary", show_str(told, "primary"),
			      "waits", show_str(told, "waits"), "forced_off",
			      show_str(told, "forced_off"), "disks", disks, "failure", failure));
	}
	json_decref(view);
	return vms;
}

/* Of corosync-quorumtool's line "TITLE   NUMBER"; -1: there is none. */
static long votes_in(const char *output, const char *title)
{
	const char *line = output != NULL ? strstr(output, title) : NULL;

	return line != NULL ? strtol(line + strlen(title), NULL, 10) : -1;
}

/* Each host is taken to have one vote. */
static const char *quorum_obstacle(struct cluster *c)
{
	const char *output;
	long total, needed;

	if (cluster_is(c, CLUSTER_IGNORES_QUORUM))
		return "";
	if (!cluster_is(c, CLUSTER_DC_HAS_QUORUM))
		return "the cluster has no quorum";
	output = c->query(c, ARGS("corosync-quorumtool", "-s"), false, 0);
	total = votes_in(output, "\nTotal votes:");
	needed = votes_in(output, "\nQuorum:");
	if (total < 0 || needed < 0)
		return "corosync-quorumtool does not confirm the quorum";
	return total > needed ? "" : "the cluster would lose its quorum with another host";
}

static const char *obstacle_of(struct cluster *c)
{
	if (cluster_is(c, CLUSTER_NEVER_FENCES))
		return "the cluster does not fence";
	if (cluster_nodes(c, NODES_UNCLEAN) != 0)
		return "the cluster waits for fencing";
	return quorum_obstacle(c);
}

static json_t *needs_power_of(struct cluster *c)
{
	struct cib *cib = cluster_cib(c);
	struct text_pool *p = &cib->pool;
	json_t *hosts = json_object();

	EACH_FOUND(node, p, cluster_document(c, DOC_STATUS),
		   .path = "/*/nodes/node[not(@type='remote')]") {
		const char *name = xml_word(p, node, "name");

		if (!overview_fences_unpowered(cib, name, true))
			put(p, hosts, name, json_string("always"));
		else if (!overview_fences_unpowered(cib, name, false))
			put(p, hosts, name, json_string("without witnesses"));
	}
	return hosts;
}

static json_t *read_report(struct cluster *c)
{
	struct fencing_wait w = { 0 };

	if (!cluster_is(c, CLUSTER_STATUS_READ) || !cluster_is(c, CLUSTER_CIB_READ))
		return NULL;
	if (cluster_nodes(c, NODES_UNCLEAN) != 0)
		w = cluster_fencing_wait(c, TOOL_S);
	return json_pack("{s:b, s:o, s:o, s:o, s:s, s:s*, s:s*}", "stops_all",
			 cluster_find(c, DOC_STATUS,
				      "//cluster_options[@stop-all-resources='true']",
				      NULL) != NULL,
			 "hosts", hosts_of(c), "vms", vms_of(c), "needs_power", needs_power_of(c),
			 "obstacle", obstacle_of(c), "fencing", w.what, "fencing_advice", w.advice);
}

/* ---- when to read ---- */

struct version {
	long long epoch, updates; /* -1: Pacemaker does not answer */
};

struct pace {
	struct version read; /* of the last report */
	uint64_t read_ms;
	int64_t budget_ms;
};

static struct version ask_version(struct cluster *c)
{
	xmlDoc *doc = xml_parse(c->query(c, PCMK_CIB_ROOT, false, 0));
	const xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL;
	struct version v = { -1, -1 };

	if (root != NULL) {
		v.epoch = strtoll(xml_word(&c->cib.pool, root, "epoch"), NULL, 10);
		v.updates = strtoll(xml_word(&c->cib.pool, root, "num_updates"), NULL, 10);
	}
	xmlFreeDoc(doc);
	return v;
}

static int64_t cpu_ms(void)
{
	struct rusage tools = { 0 };

	getrusage(RUSAGE_CHILDREN, &tools); /* fails only for a bad argument */
	return (int64_t)(now_thread_ns() / NS_PER_MS) +
	       (tools.ru_utime.tv_sec + tools.ru_stime.tv_sec) * 1000 +
	       (tools.ru_utime.tv_usec + tools.ru_stime.tv_usec) / 1000;
}

static bool is_due(const struct pace *p, struct version now)
{
	return now.epoch != p->read.epoch ||
	       (p->budget_ms > 0 &&
		(now.updates != p->read.updates || now_boot_ms() - p->read_ms > REREAD_MS));
}

static json_t *next_report(struct pace *p, json_t *last)
{
	json_t *report = NULL;
	struct version now;
	struct cluster c;

	open_hastily(&c);
	now = ask_version(&c);
	if (now.epoch >= 0 && !is_due(p, now)) {
		report = json_incref(last);
	} else if (now.epoch >= 0) {
		const int64_t before_ms = cpu_ms();

		report = read_report(&c);
		if (now.epoch == p->read.epoch)
			p->budget_ms -= cpu_ms() - before_ms;
		p->read = now;
		p->read_ms = now_boot_ms();
	}
	cluster_close(&c);
	if (report != NULL)
		return report;
	p->read.epoch = -1;
	return overview_error("Pacemaker does not answer on this node: see 'pcs status'");
}

void overview_watch_pacemaker(int fd)
{
	struct pace pace = { .read.epoch = -1, .budget_ms = BUDGET_MAX_MS };
	json_t *last = NULL;

	while (overview_send(fd, next_report(&pace, last), &last) >= 0) {
		usleep(OVERVIEW_PACEMAKER_MS * 1000);
		if (pace.budget_ms < BUDGET_MAX_MS)
			pace.budget_ms += OVERVIEW_PACEMAKER_MS / BUDGET_SHARE;
	}
	json_decref(last);
}
