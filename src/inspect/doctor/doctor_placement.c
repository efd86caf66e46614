/* SPDX-License-Identifier: GPL-2.0-or-later */
/* doctor_placement.c - where Pacemaker can put the VMs: the constraints, and the room on the hosts. */
#include <inttypes.h>
#include <stdlib.h>

#include "capacity.h"
#include "change/reconcile/reconcile.h"
#include "cluster_constraints.h"
#include "cluster_placement.h"
#include "config_value.h"
#include "doctor_gather.h"
#include "node/remote/remote.h"
#include "util.h"

#define ASK_MS 5000

_Static_assert(COROSYNC_NODES_MAX <= CAPACITY_HOSTS_MAX, "each node is a host");

static const char *vm_of(struct cib *c, const char *resource)
{
	return vm_of_config(&c->pool, cib_parameter(c, resource, "config"));
}

/* ---- constraints ---- */

static void report_objection(const struct doctor *d, const char *line)
{
	const char *remedy = strstr(line, OBJECTION_REMEDY);

	doctor_report(d,
		      doctor_finding(DOCTOR_WARN, "constraint", remedy + strlen(OBJECTION_REMEDY),
				     "%.*s", (int)(remedy - line), line));
}

/* Several VMs can have the same objection. */
static void check_constraints(const struct doctor *d, struct cib *c)
{
	const char *seen = "\n";

	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		EACH_ITEM(line, &c->pool, cib_constraint_objections(c, id), "\n") {
			if (strstr(seen, pool_format(&c->pool, "\n%s\n", line)) != NULL)
				continue;
			report_objection(d, line);
			seen = pool_format(&c->pool, "%s%s\n", seen, line);
		}
	}
	if (same(seen, "\n"))
		doctor_report(d, doctor_finding(DOCTOR_OK, "constraint", "",
						"no constraint or default is known to harm a VM"));
}

/* The agent sets that mark while witnesses decide. */
static void check_maintenance(const struct doctor *d, struct cib *c)
{
	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		const char *vm = vm_of(c, id);
		bool is_unmanaged = false;

		EACH_ITEM(node, &c->pool, cib_placement(c, id).nodes, BLANKS)
			is_unmanaged |= cib_is_unmanaged(c, id, node);
		if (is_unmanaged && !cib_is_disabled(c, id) &&
		    !xml_is_true(cib_meta(c, id, FOLLOWS_OPTION)))
			doctor_report(
				d,
				doctor_finding(
					DOCTOR_NOTE, "maintenance",
					pool_format(
						&c->pool,
						"before work on the backup's host, run 'remusctl protect %s --off'",
						vm),
					"%s is in maintenance without witnesses: it does not fail over, and "
					"its backup's node is fenced if it is lost",
					vm));
	}
}

/* ---- capacity; an int is 0, or -errno with a line in r->err ---- */

struct survey {
	struct reconcile *r;
	struct cib *cib;
	struct capacity capacity;
	struct memory_reply memory[CAPACITY_HOSTS_MAX];		  /* each host's reply */
	const char *key[CAPACITY_HOSTS_MAX][CAPACITY_LIMITS_MAX]; /* identifies a limit */
};

static int ask_hosts(const struct doctor *d, struct survey *s)
{
	json_t *vms = pool_need(&s->cib->pool, json_array());
	int rc = 0;

	EACH_ITEM(id, &s->cib->pool, cib_vm_resources(s->cib), BLANKS)
		if (vm_name_ok(vm_of(s->cib, id)))
			json_array_append_new(vms, json_string(vm_of(s->cib, id)));
	for (unsigned int i = 0; rc == 0 && i < s->r->corosync.n; i++) {
		const struct corosync_node *n = &s->r->corosync.node[i];

		if (!n->is_member) {
			doctor_report(d, doctor_finding(DOCTOR_NOTE, "capacity",
							"run remusctl doctor again when it is back",
							"%s is down, and does not count", n->name));
			continue;
		}
		doctor_step(d, R_TEXT(s->r, "the memory of %s", n->name));
		s->capacity.host[s->capacity.hosts].name = n->name;
		rc = reconcile_call(s->r, n,
				    op_memory(&(struct memory_request){ .vms = vms },
					      &s->memory[s->capacity.hosts++]),
				    ASK_MS);
	}
	json_decref(vms);
	return rc;
}

static int add_need(struct survey *s, unsigned int h, const char *key, struct capacity_limit limit,
		    uint64_t need)
{
	struct capacity_host *host = &s->capacity.host[h];
	unsigned int l = 0;

	while (l < host->limits && !same(s->key[h][l], key))
		l++;
	if (l == CAPACITY_LIMITS_MAX)
		return R_FAIL(s->r, "%s has more than %d ram_dirs and utilization attributes",
			      host->name, CAPACITY_LIMITS_MAX);
	if (l == host->limits) {
		s->key[h][l] = key;
		host->limit[host->limits++] = limit;
	}
	s->capacity.resource[s->capacity.resources].need[h][l] = need;
	return 0;
}

/* Other files count too: corosync and Pacemaker have some 30 to 50 MiB of buffers in /dev/shm. */
static uint64_t room_for_vms(json_t *vms, const json_t *vm)
{
	uint64_t bytes = instance_memory_of(vm).free;
	const char *name;
	json_t *other;

	json_object_foreach(vms, name, other)
		if (instance_memory_of(other).allocated &&
		    same(instance_memory_of(other).device, instance_memory_of(vm).device))
			bytes += instance_memory_of(other).bytes;
	return min_u64(bytes, instance_memory_of(vm).size);
}

static int add_memory(struct survey *s, unsigned int h, const json_t *vm)
{
	const struct capacity_limit memory = { "memory", s->memory[h].bytes };
	struct capacity_limit dir = { .size = room_for_vms(s->memory[h].vms, vm) };
	int rc = add_need(s, h, "memory", memory, instance_memory_of(vm).bytes);

	if (rc < 0 || instance_memory_of(vm).size == 0)
		return rc;
	dir.name = R_TEXT(s->r, "%s (%" PRIu64 " MiB for VMs)", instance_memory_of(vm).ram_dir,
			  dir.size >> 20);
	return add_need(s, h, R_TEXT(s->r, "device %s", instance_memory_of(vm).device), dir,
			instance_memory_of(vm).bytes);
}

static int add_utilization(struct survey *s, unsigned int h, const char *id)
{
	int rc = 0;

	EACH_ITEM(name, &s->cib->pool, cib_utilization_names(s->cib), BLANKS) {
		const struct capacity_limit limit = { R_TEXT(s->r, "utilization %s", name),
						      cib_capacity(s->cib, s->capacity.host[h].name,
								   name) };

		if (rc == 0)
			rc = add_need(s, h, limit.name, limit, cib_utilization(s->cib, id, name));
	}
	return rc;
}

/* A VM's hosts are those that its constraints allow, and whose own configuration lists them. */
static int add_resource(const struct doctor *d, struct survey *s, const char *id)
{
	struct capacity_resource *new = &s->capacity.resource[s->capacity.resources];
	const char *allowed = cib_placement(s->cib, id).nodes;
	bool is_counted = true;
	int rc = 0;

	new->is_vm = is_one_of(id, cib_vm_resources(s->cib));
	new->name = new->is_vm ? vm_of(s->cib, id) : id;
	new->priority = cib_score(cib_meta(s->cib, id, "priority"));
	new->instances = cib_instances(s->cib, id);
	for (unsigned int h = 0; rc == 0 && h < s->capacity.hosts; h++) {
		const json_t *vm = json_object_get(s->memory[h].vms, new->name);

		if (!is_one_of(s->capacity.host[h].name, allowed) || (new->is_vm && vm == NULL))
			continue;
		new->hosts |= UINT32_C(1) << h;
		rc = add_utilization(s, h, id);
		if (rc == 0 && new->is_vm) {
			rc = add_memory(s, h, vm);
			is_counted &= instance_memory_of(vm).bytes != 0;
		}
	}
	if (!is_counted)
		doctor_report(d, doctor_finding(DOCTOR_UNKNOWN, "capacity",
						"compare 'xl info' on the hosts",
						"%s: memory under Xen is not counted", new->name));
	s->capacity.resources++;
	return rc;
}

static int add_resources(const struct doctor *d, struct survey *s)
{
	struct text_pool *p = &s->cib->pool;
	const char *ids = cib_texts(
		s->cib, CIB_CONF "//primitive[@provider='remus' and @type='vm' or utilization]/@id",
		NULL);
	int rc = 0;

	s->capacity.resource =
		pool_need(p, calloc(count_words(p, ids), sizeof(s->capacity.resource[0])));
	EACH_ITEM(id, p, ids, BLANKS)
		if (rc == 0 && !cib_is_disabled(s->cib, id) && !same(id, CLUSTER_PROBE_ID))
			rc = add_resource(d, s, id);
	return rc;
}

static int check_capacity(const struct doctor *d, struct reconcile *r)
{
	struct survey s = { r, .cib = cluster_cib(&r->cluster) };
	struct doctor_finding findings[CAPACITY_HOSTS_MAX];
	unsigned int n = 0;
	int rc = ask_hosts(d, &s);

	if (rc == 0)
		rc = add_resources(d, &s);
	if (rc == 0)
		n = capacity_judge(&s.cib->pool, &s.capacity, findings);
	for (unsigned int i = 0; i < n; i++)
		doctor_report(d, findings[i]);
	for (unsigned int h = 0; h < s.capacity.hosts; h++)
		message_free(&s.memory[h]);
	free(s.capacity.resource);
	return rc;
}

void doctor_check_placement(const struct doctor *d)
{
	struct reconcile r = { .ctl = { .vm = RECONCILE_ANY_VM, .config_dir = d->config_dir } };
	int rc;

	doctor_step(d, "the constraints");
	rc = reconcile_open(&r);
	if (*cib_vm_resources(cluster_cib(&r.cluster)) != '\0') {
		check_constraints(d, &r.cluster.cib);
		check_maintenance(d, &r.cluster.cib);
		if (rc == 0)
			rc = check_capacity(d, &r);
		if (rc < 0)
			doctor_report(d, doctor_finding(DOCTOR_UNKNOWN, "capacity",
							"fix that, and run remusctl doctor again",
							"%s", r.err));
	}
	reconcile_close(&r);
}
