/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt_nodes.c - every node gets what the new VM needs, and nothing that it has is overwritten. */
#include <stdlib.h>

#include "adopt.h"
#include "change/witness_calls.h"
#include "change/witness_cluster.h"
#include "cluster_key.h"
#include "cluster_tool.h"
#include "node/remote/libvirt_domains.h"
#include "node/remote/remote.h"
#include "pacemaker_tools.h"

#define PROBE_ID CLUSTER_PROBE_ID
#define POLL_MS 500

/* ---- remus-node ---- */

/* The number of nodes that do not answer, with a line for the first; or -errno. */
static int count_silent(struct adopt *a)
{
	struct node_group *g;
	int rc;

	if (node_group_open(&g, &a->ctl, GROUP_LOOK, a->conf.cfg, ERR(a)) != CTL_DONE)
		return -EIO;
	rc = (int)json_array_size(g->unreached);
	if (rc > 0)
		(void)ADOPT_FAIL(a, 0, "%s", json_string_value(json_array_get(g->unreached, 0)));
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (m->conf.text != NULL && !config_doc_same(m->conf.text, g->self->conf.text))
			rc = ADOPT_FAIL(
				a, -EEXIST,
				"%s has another %s: rename one of the VMs, or remove that file",
				m->node.name, a->files.conf);
	node_group_close(g);
	return rc;
}

#define PROBE_HISTORY "//lrm_resource[@id='" PROBE_ID "']"

/* Pacemaker 3 may have cleaned up after the deleted resource already, and then does not know it. */
static int forget_probe(char *err, size_t err_bytes)
{
	int rc = cluster_do(PCMK_REFRESH_EVERYWHERE(PROBE_ID), err, err_bytes);
	char ignored[8]; /* the first error says more */
	struct cib c;

	if (rc == 0)
		return 0;
	if (cib_read(&c, CIB_QUERY_MS, ignored, sizeof(ignored)) == 0 &&
	    cib_first(&c, PROBE_HISTORY, NULL) == NULL)
		rc = 0;
	cib_free(&c);
	return rc;
}

/* After a failed probe, Pacemaker would stop the deleted resource, and fence the node if that fails too.
 * It takes "not installed" (5) for "not running" (7), and 193 is pending (pcmk_xe_mask_probe_failure()).
 * Without the refresh, the history would spare the next such resource its probes. */
static int delete_probe(char *err, size_t err_bytes)
{
	static const char failed[] = NODE_STATE
		"[.//lrm_resource[@id='" PROBE_ID
		"']/lrm_rsc_op[@rc-code!=5 and @rc-code!=7 and @rc-code!=193]]/@uname";
	struct cib c;
	int rc = cib_read(&c, CIB_QUERY_MS, err, err_bytes);

	if (rc == 0 && cib_first(&c, failed, NULL) != NULL)
		rc = set_err(err, err_bytes, -EBUSY,
			     "its probe has failed on %s; repair that, then run: "
			     "pcs resource cleanup " PROBE_ID " && pcs resource delete " PROBE_ID,
			     cib_texts(&c, failed, NULL));
	if (rc == 0)
		rc = cluster_do(PCMK_DELETE("//primitive[@id='" PROBE_ID "']"), err, err_bytes);
	if (rc == 0 && cib_first(&c, PROBE_HISTORY, NULL) != NULL)
		rc = forget_probe(err, err_bytes);
	cib_free(&c);
	return rc;
}

/* Pacemaker probes a new resource on every node, even a stopped one, and the agent's probe starts the
 * service. */
static int start_by_probe(struct adopt *a)
{
	static const char xml[] = "<primitive id='" PROBE_ID
				  "' class='ocf' provider='remus' type='vm'>"
				  "<instance_attributes id='" PROBE_ID "-p'><nvpair id='" PROBE_ID
				  "-config' name='config' "
				  "value='" CLUSTER_PROBE_CONFIG "'/></instance_attributes>"
				  "<meta_attributes id='" PROBE_ID "-m'><nvpair id='" PROBE_ID
				  "-role' name='target-role' "
				  "value='Stopped'/><nvpair id='" PROBE_ID
				  "-managed' name='is-managed' value='false'/>"
				  "</meta_attributes></primitive>";
	uint64_t end_ms = now_boot_ms() + (uint64_t)a->ctl.timeout_ms;
	char why[600];
	int rc;

	adopt_say(a, "starting remus-node on all nodes");
	rc = cluster_do(PCMK_MODIFY_OR_CREATE("resources", xml), ERR(a));
	if (rc < 0)
		return rc;
	do
		rc = count_silent(a);
	while (rc > 0 && ctl_pause(end_ms, POLL_MS));
	if (delete_probe(why, sizeof(why)) < 0)
		ctl_warn("cannot delete the resource " PROBE_ID ": %s", why);
	return rc > 0 ? -EHOSTUNREACH : rc;
}

int adopt_reach_nodes(struct adopt *a)
{
	struct node_key key;
	int rc = a->new_key ? cluster_key(NULL, key.data, &key.bytes, ERR(a)) : 0;

	explicit_bzero(&key, sizeof(key));
	if (rc == 0)
		rc = count_silent(a);
	return rc > 0 ? start_by_probe(a) : rc;
}

/* ---- the configuration ---- */

static int give(struct adopt *a, struct config_doc *to, const char *text)
{
	char *copy = text == NULL ? NULL : strdup(text);

	if (text != NULL && copy == NULL)
		return ADOPT_FAIL(a, -ENOMEM, "out of memory");
	return config_doc_set(to, a->ctl.vm, a->files.conf, copy, ERR(a));
}

static void announce_copy(const struct provision *p, const char *path)
{
	const struct adopt *a = p->ctx;
	const bool in_part =
		a->way == ADOPT_FILE || a->way == ADOPT_XL ||
		strcmp(path, a->conf.cfg->firmware != NULL ? a->conf.cfg->firmware : "") == 0;

	adopt_say(a, "%s gets a copy of %s%s", p->to->node.name, path,
		  p->to->lacks_files && in_part ? ", and is checked in full only then" : "");
}

static int prepare_member(struct adopt *a, struct node_group *g, struct node_member *m)
{
	const struct provision p = { g, m, announce_copy, a, ERR(a) };
	int rc = give(a, &m->new_conf, a->conf.text);

	if (rc == 0)
		rc = give(a, &m->new_next, a->new_key ? a->next.text : m->next.text);
	if (rc < 0 || m == g->self || !a->new_key)
		return rc;
	rc = remote_provide(&p, a->conf.cfg, true);
	for (unsigned int i = 0; rc == 0 && i < a->xen.files.n; i++)
		rc = remote_provide_file(&p, a->xen.files.path[i]);
	return rc < 0 || a->next.cfg == NULL || m->lacks_files ?
		       rc :
		       remote_provide(&p, a->next.cfg, true);
}

static void check_twins_on(struct adopt *a, struct node_group *g, struct node_member *m,
			   const json_t *domains)
{
	const struct vm_config *c = a->conf.cfg;
	char line[sizeof(a->err) - 80];
	unsigned int node = 0;

	while (node + 1 < c->nodes && strcmp(c->listed[node].name, m->node.name) != 0)
		node++;
	for (size_t i = 0; i < json_array_size(domains); i++) {
		const json_t *d = json_array_get(domains, i);

		if ((m != g->self || strcmp(host_domain_of(d).uuid, a->domain.uuid) != 0) &&
		    libvirt_twin(c, node, d, m == g->self, line, sizeof(line)))
			(void)adopt_note_obstacle(a, ADOPT_FAIL(a, -EEXIST, "on %s, %s",
								m->node.name, line));
	}
}

/* True: another domain of libvirt, on some member, could run the guest, or that is not known. */
static bool has_twins(struct adopt *a, struct node_group *g)
{
	const unsigned int before = a->obstacles;

	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		MESSAGE_AUTO struct domains_reply r = {};

		if (!m->lists_libvirt)
			ctl_warn(
				"warning: %s does not list its domains: see 'virsh list --all' there",
				m->node.name);
		else if (node_group_call(g, m, op_libvirt(NULL, &r), ERR(a)) != CTL_DONE)
			(void)adopt_note_obstacle(a, -EIO);
		check_twins_on(a, g, m, r.domains);
	}
	return a->obstacles > before;
}

void adopt_share_original(struct adopt *a)
{
	struct node_group *g;
	char why[sizeof(a->err)];

	if (a->domain.uuid[0] == '\0')
		return;
	if (node_group_open(&g, &a->ctl, GROUP_SETTLE, NULL, why, sizeof(why)) != CTL_DONE) {
		ctl_warn("warning: only this node has %s: %s", a->domain.saved, why);
		return;
	}
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		if (m != g->self &&
		    remote_copy(g, m, a->domain.saved, why, sizeof(why)) != CTL_DONE)
			ctl_warn("warning: %s lacks %s: %s", m->node.name, a->domain.saved, why);
	node_group_close(g);
}

static int install(struct adopt *a, struct node_group *g)
{
	struct node_key key;
	struct node_change change = { .key = a->new_key ? &key : NULL,
				      .trial = a->ctl.dry_run,
				      .adopts = a->way != ADOPT_FILE };
	int rc = adopt_xen_check_twins(a, g);
	const unsigned int known = a->obstacles;
	const bool twins = rc == 0 && a->conf.cfg->xl == NULL && has_twins(a, g);

	if (rc == 0 && a->new_key)
		adopt_check_peers(a, g);
	/* A trial goes on, to find the other obstacles. */
	change.trial |= a->obstacles > known;
	if (rc == 0 && a->new_nodes)
		rc = remote_free_port(g, ERR(a));
	if (rc > 0)
		rc = adopt_set_port(a, rc);
	for (unsigned int i = 0; rc == 0 && i < g->members; i++)
		rc = prepare_member(a, g, &g->member[i]);
	if (rc == 0 && a->new_key)
		rc = cluster_key(a->ctl.vm, key.data, &key.bytes, ERR(a));
	if (rc == 0 && node_group_install(g, &change, ERR(a)) != CTL_DONE)
		rc = -EIO;
	explicit_bzero(&key, sizeof(key));
	if (rc < 0 || a->obstacles == known)
		return rc;
	return twins ? ADOPT_FAIL(a, -EEXIST, "the guest could run twice") :
		       ADOPT_FAIL(a, -EXDEV, "not every node can take the guest");
}

/* The installation of the files starts them otherwise. */
static int start_witnesses(struct adopt *a, struct node_group *g)
{
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		if (node_group_call(g, m,
				    op_witness(&(struct witness_request){ .start = true }, NULL),
				    ERR(a)) != CTL_DONE)
			return -EIO;
	return 0;
}

/* Else the guest would wait for them while it is paused. */
static int check_witnesses(struct adopt *a)
{
	struct witness_errors e;
	struct witness_list all;
	int rc = 0;

	witness_list_read(&all, a->conf.cfg, NULL);
	witnesses_greet(a->conf.cfg, &all, &e);
	for (unsigned int i = 0; rc == 0 && i < all.n; i++)
		if (e.why[i][0] != '\0' && !node_is_left_out(&a->ctl, all.witness[i].name))
			rc = ADOPT_FAIL(
				a, -EHOSTUNREACH,
				"the witness on %s does not respond (%s): see 'systemctl status remus-node-witness' there, and the ports in remus-security(7)",
				all.witness[i].name, e.why[i]);
	return rc;
}

static int set_up_guard(struct adopt *a, const struct node_group *g, const struct vm_config *c)
{
	if (c == NULL || (!c->node_witnesses && c->witnesses == 0))
		return 0;
	return witness_guard_set_up(g, true, ERR(a));
}

int adopt_guard(struct adopt *a)
{
	struct node_group *g;
	int rc = -EIO;

	if (node_group_open(&g, &a->ctl, GROUP_LOOK, NULL, ERR(a)) == CTL_DONE)
		rc = set_up_guard(a, g, g->self->conf.cfg);
	node_group_close(g);
	return rc;
}

int adopt_install(struct adopt *a)
{
	struct node_group *g;
	int rc = -EIO;

	if (node_group_open(&g, &a->ctl, a->ctl.dry_run ? GROUP_SETTLE : GROUP_CHANGE, a->conf.cfg,
			    ERR(a)) == CTL_DONE)
		rc = install(a, g);
	if (rc == 0 && a->ctl.dry_run && a->conf.cfg->node_witnesses)
		rc = start_witnesses(a, g);
	if (rc == 0)
		rc = check_witnesses(a);
	if (rc == 0 && a->obstacles == 0 && (a->way != ADOPT_FILE || a->ctl.dry_run))
		rc = set_up_guard(a, g, a->conf.cfg);
	node_group_close(g);
	return rc;
}
