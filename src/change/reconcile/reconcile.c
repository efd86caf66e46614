/* SPDX-License-Identifier: GPL-2.0-or-later */
/* reconcile.c - all VMs of the cluster; see reconcile.h. */
#include "config_value.h"
#include "reconcile.h"
#include "util.h"

#define PATIENCE_MS 120000 /* for monitors, and the start of a backup */
#define SURVEY_MS 5000

struct vm {
	const char *name, *resource;
	const struct corosync_node *primary; /* or NULL */
};

static struct vm vm_of(struct reconcile *r, const char *resource)
{
	struct cluster *c = &r->cluster;
	struct vm vm = { vm_of_config(&c->cib.pool,
				      cib_parameter(cluster_cib(c), resource, "config")),
			 resource, NULL };
	node_set promoted;

	c->resource = resource;
	promoted = cluster_nodes(c, NODES_PROMOTED);
	if (promoted != 0)
		vm.primary = corosync_nodes_find(&r->corosync, node_name_of(&c->names, promoted));
	return vm;
}

/* 1: that node has seen to the VM; 0: it cannot. */
static int delegate(struct reconcile *r, const struct vm *vm, const struct corosync_node *n)
{
	const struct reconcile_request q = { .resource = vm->resource,
					     .without = r->ctl.without,
					     .dry_run = r->ctl.dry_run,
					     .survey = r->surveys };
	MESSAGE_AUTO struct reconcile_reply reply = {};
	const int rc = reconcile_call(r, n, op_reconcile(&q, &reply), -1);
	json_t *line;
	size_t i;

	json_array_foreach(reply.differences, i, line)
		R_DIFFERS(r, "%s: %s", vm->name, json_string_value(line));
	return rc < 0 ? rc : reply.differences != NULL;
}

static int reconcile_resource(struct reconcile *r, const struct vm *vm)
{
	struct cib *cib = cluster_cib(&r->cluster);
	int rc;

	if (!vm_name_ok(vm->name) || !same(cib_parameter(cib, vm->resource, "config"),
					   R_TEXT(r, "%s/%s.conf", r->ctl.config_dir, vm->name)))
		return r->surveys ?
			       0 :
			       R_FAIL(r,
				      "its configuration is not in %s: change its nodes by hand, as in remus-tasks(7)",
				      r->ctl.config_dir);
	EACH_ITEM(name, &cib->pool, "peers port authkey", " ")
		if (*cib_parameter(cib, vm->resource, name) != '\0')
			return r->surveys ?
				       0 :
				       R_FAIL(r,
					      "the parameter %s overrides its configuration: move the value there, and run 'pcs resource update %s %s='",
					      name, vm->resource, name);
	r->ctl.vm = vm->name;
	rc = reconcile_includes(r, vm->primary) ? delegate(r, vm, vm->primary) : 0;
	for (unsigned int i = 0; rc == 0 && i < r->corosync.n; i++)
		if (reconcile_includes(r, &r->corosync.node[i]))
			rc = delegate(r, vm, &r->corosync.node[i]);
	return rc != 0 ?
		       rc :
		       R_FAIL(r,
			      "no node has a valid configuration that lists it: see 'remusctl check %s'",
			      vm->name);
}

/* Does that node's file of the VM have `witness = nodes`? */
static bool has_node_witnesses(struct reconcile *r, const struct vm *vm,
			       const struct corosync_node *n)
{
	struct config_doc d = { 0 };
	MESSAGE_AUTO struct read_reply reply = {};
	bool has;

	r->ctl.vm = vm->name;
	has = vm_name_ok(vm->name) && reconcile_includes(r, n) &&
	      reconcile_call(r, n, op_read(NULL, &reply), r->ctl.timeout_ms) == 0 &&
	      config_doc_copy(&d, vm->name, "", reply.conf, R_ERR(r)) == 0 && d.cfg != NULL &&
	      d.cfg->node_witnesses;
	config_doc_free(&d);
	r->ctl.vm = RECONCILE_ANY_VM;
	return has;
}

/* A guest that runs has the consent of a majority of the witnesses, so its node has the right key. */
static const struct corosync_node *model_for_key(struct reconcile *r, const char *resources)
{
	const struct corosync_node *other = NULL;

	EACH_ITEM(id, &r->cluster.cib.pool, resources, BLANKS) {
		struct vm vm = vm_of(r, id);

		if (has_node_witnesses(r, &vm, vm.primary))
			return vm.primary;
		for (unsigned int i = 0; vm.primary == NULL && other == NULL && i < r->corosync.n;
		     i++)
			if (has_node_witnesses(r, &vm, &r->corosync.node[i]))
				other = &r->corosync.node[i];
	}
	return other;
}

/* A node without a name may be one of a VM's, which must not be taken for one that has left. */
static int check_cluster(struct reconcile *r)
{
	if (cluster_check_answers(&r->cluster, R_ERR(r)) < 0)
		return -EIO;
	if (!cluster_is(&r->cluster, CLUSTER_CIB_READ) ||
	    !cluster_is(&r->cluster, CLUSTER_DC_HAS_QUORUM))
		return R_FAIL(r, "the cluster has no quorum: see 'pcs status'");
	for (const struct corosync_node *n = r->corosync.node; n < r->corosync.node + r->corosync.n;
	     n++) {
		if (n->name[0] == '\0')
			return R_FAIL(
				r,
				"Pacemaker has no name for corosync's node %u: start the cluster there",
				n->id);
		if ((cluster_nodes(&r->cluster, NODES_ONLINE) &
		     cluster_named(&r->cluster, n->name)) ||
		    node_is_left_out(&r->ctl, n->name))
			continue;
		if (!r->surveys)
			return R_FAIL(
				r,
				"%s is offline: start it, remove it from the cluster, or add --without %s",
				n->name, n->name);
		r->ctl.without =
			R_TEXT(r, "%s,%s", n->name, r->ctl.without != NULL ? r->ctl.without : "");
	}
	return 0;
}

/* One VM's failure does not hold up the others. */
static int reconcile_all(struct reconcile *r)
{
	const char *resources = cib_vm_resources(cluster_cib(&r->cluster));
	const struct corosync_node *model;
	unsigned int failures = 0;
	bool has_alerts;

	if (check_cluster(r) < 0)
		return -EIO;
	has_alerts = reconcile_alerts(r);
	model = model_for_key(r, resources);
	if (model != NULL && reconcile_witness_key(r, model) < 0)
		return -EIO;
	EACH_ITEM(id, &r->cluster.cib.pool, resources, BLANKS) {
		struct vm vm = vm_of(r, id);

		if (reconcile_resource(r, &vm) < 0) {
			r->report(r->ctx, true, R_TEXT(r, "%s: %s", id, r->err));
			failures++;
		}
	}
	if (r->surveys || (failures == 0 && has_alerts))
		return 0;
	if (failures == 0)
		return R_FAIL(r, "a node may lack the recipients of alerts; it is safe to run the "
				 "command again");
	return R_FAIL(r, "%u of the VMs %s not in line yet; it is safe to run the command again",
		      failures, failures == 1 ? "is" : "are");
}

void reconcile_survey(const char *config_dir, reconcile_report *report, const void *ctx)
{
	struct reconcile r = { .ctl = { .vm = RECONCILE_ANY_VM,
					.config_dir = config_dir,
					.timeout_ms = SURVEY_MS,
					.dry_run = true },
			       .surveys = true,
			       .report = report,
			       .ctx = ctx };
	int rc = reconcile_open(&r);

	if (rc == 0)
		rc = reconcile_all(&r);
	if (rc < 0 && rc != -ENOKEY && r.corosync.answers)
		report(ctx, true, r.err);
	reconcile_close(&r);
}

enum ctl_exit reconcile_cluster(const struct ctl *ctl, bool only_witness_key,
				reconcile_report *report, const void *ctx, char *err,
				size_t err_bytes)
{
	struct reconcile r = { .ctl = *ctl, .report = report, .ctx = ctx };
	int rc = reconcile_open(&r);

	r.ctl.vm = RECONCILE_ANY_VM;
	if (!ctl->timeout_given)
		r.ctl.timeout_ms = PATIENCE_MS;
	if (rc == 0)
		rc = only_witness_key && !ctl->dry_run ? reconcile_fetch_witness_key(&r) :
							 reconcile_all(&r);
	reconcile_close(&r);
	return rc == 0 ? CTL_DONE : set_err(err, err_bytes, CTL_REFUSED, "%s", r.err);
}
