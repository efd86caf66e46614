/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_vms.c - the definitions: the checks of `remusctl check` for each, and its bridges. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/utsname.h>

#include "command/command.h"
#include "config_names.h"
#include "doctor_gather.h"
#include "host_fit.h"
#include "inspect/standing.h"
#include "ipc.h"
#include "net_filter.h"
#include "node/remote/libvirt_domains.h"
#include "ovs_links.h"

#define AS_ROOT "run remusctl doctor as root"
#define STATUS_MS 200

typedef void visit_fn(const struct doctor *d, const char *path, void *ctx);

/* Their number, or -errno. */
static int each_definition(const struct doctor *d, visit_fn *visit, void *ctx)
{
	char path[PATH_MAX];

	doctor_step(d, d->config_dir);

	CONFIG_NAMES(names, d->config_dir);

	for (int i = 0; i < names.n; i++) {
		snprintf(path, sizeof(path), "%s/%s.conf", d->config_dir, names.of[i]->d_name);
		doctor_step(d, path);
		if (!standing_is_witness_file(d->config_dir, names.of[i]->d_name))
			visit(d, path, ctx);
	}
	return names.n;
}

bool doctor_is_self(const struct vm_node *n)
{
	struct utsname u;

	return uname(&u) == 0 && strcmp(n->name, u.nodename) == 0;
}

static bool lists_self(const struct vm_config *c)
{
	for (unsigned int i = 0; i < c->nodes; i++)
		if (doctor_is_self(&c->listed[i]))
			return true;
	return false;
}

/* doctor_check_vms() reports the definitions that are left out. */
static void load_one(const struct doctor *d, const char *path, void *ctx)
{
	struct doctor_vms *v = ctx;
	struct vm_config *c, **more;
	char err[16];

	(void)d;
	if (vm_config_load_text(&c, path, err, sizeof(err)) < 0 || !lists_self(c)) {
		vm_config_free(c);
		return;
	}
	more = reallocarray(v->vm, v->n + 1, sizeof(struct vm_config *));
	if (more == NULL)
		abort(); /* remusctl reports that this part has died */
	v->vm = more;
	v->vm[v->n++] = c;
}

void doctor_vms_load(const struct doctor *d, struct doctor_vms *out)
{
	*out = (struct doctor_vms){ 0 };
	(void)each_definition(d, load_one, out);
}

void doctor_vms_free(struct doctor_vms *v)
{
	for (size_t i = 0; i < v->n; i++)
		vm_config_free(v->vm[i]);
	free(v->vm);
}

/* ---- bridges ---- */

/* Adds the bridge to `l` if Open vSwitch has it.  1; 0: it is no bridge of either kind; -errno. */
static int find_bridge(struct links *l, const char *name)
{
	const struct link *br = links_find(l, name);
	struct ovs_db *db;
	int rc;

	if (br != NULL && br->kind == LINK_BRIDGE)
		return 1;
	rc = ovs_db_read(&db);
	if (rc == 0)
		rc = ovs_db_links(db, name, l);
	ovs_db_free(db);
	return rc == -ENOENT ? 0 : rc;
}

/* As remusd judges the way to the clients, before the guest has an interface. */
static struct doctor_finding judge_bridge(const char *vm, const struct vm_nic *n,
					  const struct links *l)
{
	struct net_path path = { .vlan = n->vlan, .joins = true, .vif = true };
	struct net_filter filter = { 0 };
	char why[256];
	int rc;

	snprintf(path.bridge, sizeof(path.bridge), "%s", n->bridge);
	if (net_judge(&path, l, why, sizeof(why)) != NET_GOOD)
		return doctor_finding(DOCTOR_FAIL, "bridge",
				      "the VM is not protected until this is fixed", "%s: %s", vm,
				      why);
	rc = net_filter_check(&filter, &path, l);
	if (filter.why[0] != '\0')
		return doctor_finding(DOCTOR_FAIL, "bridge",
				      "the VM is not protected until this is fixed", "%s: %s", vm,
				      filter.why);
	if (rc < 0 && rc != -EPERM) /* only root may read it */
		return doctor_finding(DOCTOR_WARN, "bridge", "see 'nft list ruleset'",
				      "%s: cannot read the packet filter: %s", vm, strerror(-rc));
	if (path.uplink[0] == '\0')
		return doctor_finding(
			DOCTOR_WARN, "bridge",
			"add the NIC that leads to the clients, unless this host routes",
			"%s: bridge %s has no uplink", vm, n->bridge);
	return doctor_finding(DOCTOR_OK, "bridge", "", "%s: bridge %s has the uplink %s", vm,
			      n->bridge, path.uplink);
}

/* host_fit() reports a bridge that is missing. */
static void check_bridge(const struct doctor *d, const char *vm, const struct vm_nic *n)
{
	struct links l = { 0 };
	int rc = links_read(&l);

	if (rc == 0)
		rc = find_bridge(&l, n->bridge);
	if (rc > 0)
		doctor_report(d, judge_bridge(vm, n, &l));
	else if (rc < 0)
		doctor_report(
			d, doctor_finding(DOCTOR_UNKNOWN, "bridge",
					  d->root ? "if it is Open vSwitch's, check that it runs" :
						    AS_ROOT,
					  "%s: cannot examine bridge %s: %s", vm, n->bridge,
					  strerror(-rc)));
	links_free(&l);
}

/* ---- one VM ---- */

struct fit {
	const struct doctor *d;
	const char *vm;
	unsigned int problems;
};

/* Without root, host_fit() takes an unreadable disk or the VM's own port for a problem. */
static void on_fit(void *ctx, enum host_fit_kind kind, const char *line)
{
	struct fit *f = ctx;
	enum doctor_level level = f->d->root ? DOCTOR_FAIL : DOCTOR_UNKNOWN;
	char advice[VM_NAME_MAX + 128] = AS_ROOT " to be sure";

	if (kind == HOST_FIT_NOTE) {
		level = DOCTOR_NOTE;
		snprintf(advice, sizeof(advice),
			 "if you do not expect this, fix it, then run remusctl check %s", f->vm);
	} else if (f->d->root) {
		snprintf(advice, sizeof(advice), "fix it, then run remusctl check %s", f->vm);
	}
	f->problems += kind != HOST_FIT_NOTE;
	doctor_report(f->d, doctor_finding(level, "vm", advice, "%s: %s", f->vm, line));
}

/* A spare has a replica too, or will get one. */
static void check_twins(const struct doctor *d, const struct vm_config *c)
{
	json_t *all = json_array();
	char line[PATH_MAX + 256];
	int self = node_self(c);

	if (d->root && self >= 0 && libvirt_domains_read(all, line, sizeof(line)) < 0)
		doctor_report(d, doctor_finding(DOCTOR_UNKNOWN, "vm", "see 'virsh list --all'",
						"%s", line));
	for (size_t i = 0; i < json_array_size(all); i++)
		if (libvirt_twin(c, (unsigned int)self, json_array_get(all, i), true, line,
				 sizeof(line)))
			doctor_report(d, doctor_finding(DOCTOR_FAIL, "vm",
							"shut it down if it runs, and undefine it",
							"%s: %s", c->name, line));
	json_decref(all);
}

/* -ENOENT: no remusd runs, which ctl_ask() does not tell from one that hangs. */
static int ask_status(const char *vm, json_t **status, char *err, size_t err_bytes)
{
	struct ipc_client *c;
	json_t *request;
	int rc = ipc_connect(&c, vm, STATUS_MS, err, err_bytes);

	if (rc < 0)
		return rc;
	request = json_pack("{s:s}", "cmd", "status");
	rc = ipc_call(c, request, STATUS_MS, status, err, err_bytes);
	ipc_disconnect(c);
	json_decref(request);
	return rc;
}

static void check_interval(const struct doctor *d, const char *vm)
{
	char why[512], advice[VM_NAME_MAX + 128];
	json_t *status = NULL;
	const int rc = ask_status(vm, &status, why, sizeof(why));

	if (rc < 0 && rc != -ENOENT) {
		snprintf(advice, sizeof(advice), "see 'remusctl status %s', and run doctor again",
			 vm);
		doctor_report(d,
			      doctor_finding(
				      DOCTOR_UNKNOWN, "vm", advice,
				      "%s: cannot tell whether its interval limits its clients: %s",
				      vm, why));
	} else if (json_is_true(json_object_get(status, "interval_limits_clients"))) {
		snprintf(
			advice, sizeof(advice),
			"try 'remusctl set %s interval=auto', and remove the interval from its file or resource",
			vm);
		doctor_report(
			d,
			doctor_finding(
				DOCTOR_NOTE, "vm", advice,
				"%s: its clients wait for the fixed interval: each gets one reply in %lld ms",
				vm, show_num(status, "interval_ms")));
	}
	json_decref(status);
}

static void check_loaded(const struct doctor *d, struct vm_config *c, bool whole)
{
	struct fit f = { d, c->name, 0 };
	char why[512];
	int self = vm_config_self(c, NULL, why, sizeof(why));

	if (self >= 0)
		host_fit(c, self, d->config_dir, on_fit, &f);
	else if (lists_self(c))
		doctor_report(
			d, doctor_finding(DOCTOR_NOTE, "vm",
					  "run remusctl doctor again when this node is in the pair",
					  "%s", why));
	else
		doctor_report(d, doctor_finding(DOCTOR_WARN, "vm",
						"correct its node lines, or remove the file here",
						"%s", why));
	if (self >= 0 && whole && f.problems == 0)
		doctor_report(d, doctor_finding(DOCTOR_OK, "vm", "",
						"%s: this node has what it needs", c->name));
	check_twins(d, c);
	if (d->root && self >= 0)
		check_interval(d, c->name);
	for (unsigned int i = 0; lists_self(c) && i < c->nics; i++)
		if (c->nic[i].bridge[0] != '\0')
			check_bridge(d, c->name, &c->nic[i]);
}

static void report_standing(const struct doctor *d, struct standings *cluster, const char *vm)
{
	json_t *s = standing_of(cluster, d->config_dir, vm);

	if (s != NULL)
		doctor_report(d, doctor_finding(strcmp(show_str(s, "here"), "spare") == 0 ?
							DOCTOR_OK :
							DOCTOR_NOTE,
						"vm",
						strcmp(show_str(s, "here"), "spare") == 0 ?
							"" :
							"see 'remusctl list --cluster'",
						"%s: %s", vm, show_str(s, "text")));
	json_decref(s);
}

/* The key is for root alone, so others get the checks that do not need it. */
static void check_one(const struct doctor *d, const char *path, void *ctx)
{
	char err[768], text_err[768];
	struct vm_config *c;
	bool whole = vm_config_load(&c, path, err, sizeof(err)) == 0;
	int rc = whole ? 0 : vm_config_load_text(&c, path, text_err, sizeof(text_err));

	if (rc == 0)
		report_standing(d, ctx, c->name);
	if (!whole && !d->root && (rc == 0 || rc == -EACCES))
		doctor_report(d, doctor_finding(DOCTOR_UNKNOWN, "vm", AS_ROOT, "%s", err));
	else if (!whole)
		doctor_report(d, doctor_finding(DOCTOR_FAIL, "vm", "correct it; see remus.conf(5)",
						"%s", err));
	if (rc == 0)
		check_loaded(d, c, whole);
	vm_config_free(c);
}

void doctor_check_vms(const struct doctor *d)
{
	struct standings cluster = { 0 };
	int n = each_definition(d, check_one, &cluster);

	standings_free(&cluster);
	if (n == 0 || n == -ENOENT)
		doctor_report(d, doctor_finding(
					 DOCTOR_NOTE, "vm",
					 "write one (remus.conf(5)), and run remusctl doctor again",
					 "%s has no VM configuration: bridges and peers are not "
					 "checked",
					 d->config_dir));
	else if (n < 0)
		doctor_report(
			d,
			doctor_finding(n == -EACCES ? DOCTOR_UNKNOWN : DOCTOR_FAIL, "vm",
				       n == -EACCES ? AS_ROOT : "correct --config-dir",
				       "cannot read %s: %s: VMs, bridges and peers are not checked",
				       d->config_dir, strerror(-n)));
}
