/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_vms.c - a witness's VMs: those of its configuration, and those that nodes report. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <qb/qblog.h>

#include "config_value.h"
#include "util.h"
#include "witness_message.h"
#include "witness_priv.h"

struct watched *witness_find_vm(struct witness *w, const char *name)
{
	for (unsigned int i = 0; i < WITNESS_VMS_MAX; i++)
		if (strcmp(w->vm[i].name, name) == 0)
			return &w->vm[i];
	return NULL;
}

struct evidence *witness_evidence(struct witness *w, unsigned int i)
{
	struct watched *v = witness_find_vm(w, w->c->vm[i].name);

	return v != NULL ? &v->evidence : NULL;
}

/* Without nodes, and without evidence. */
static void look_anew(const struct witness *w, struct watched *v, uint64_t now_ms)
{
	const char *none = NULL;

	evidence_init(&v->evidence, &none, 0, w->c->probe_interval_ms, w->c->probe_timeout_ms,
		      now_ms);
	memset(v->receipt, 0, sizeof(v->receipt));
}

static void add_node(struct watched *v, const char *name)
{
	int i = v->evidence.nodes;

	if (evidence_node(&v->evidence, name) >= 0)
		return;
	snprintf(v->node[i], sizeof(v->node[i]), "%s", name);
	v->evidence.node[v->evidence.nodes++] = v->node[i];
}

static int find_or_add(struct witness *w, const char *name, uint64_t now_ms, struct watched **out,
		       char *err, size_t err_bytes)
{
	struct watched *v = *out = witness_find_vm(w, name);
	int rc;

	if (v != NULL)
		return 0;
	v = *out = witness_find_vm(w, "");
	if (v == NULL) {
		set_err(err, err_bytes, 0, "cannot add %s: this witness has %d VMs already", name,
			WITNESS_VMS_MAX);
		return -ENOSPC;
	}
	memset(v, 0, sizeof(*v));
	rc = w->disk.load(w->disk.ctx, name, &v->acceptor, err, err_bytes);
	if (rc < 0)
		return rc;
	ticket_acceptor_restart(&v->acceptor, now_ms, w->c->lease_max_ms);
	snprintf(v->name, sizeof(v->name), "%s", name);
	look_anew(w, v, now_ms);
	return 0;
}

/* ---- by the configuration ---- */

static bool is_as_configured(const struct witness_config *c, const struct witness_vm *vm,
			     const struct evidence *e)
{
	bool same = e->nodes == (int)vm->nodes && e->probes == vm->probes &&
		    e->probe_ms == c->probe_interval_ms + c->probe_timeout_ms;

	for (unsigned int i = 0; same && i < vm->nodes; i++)
		same = evidence_node(e, c->node[vm->node[i]].name) >= 0;
	return same;
}

static int configure(struct witness *w, const struct witness_vm *vm, uint64_t now_ms, char *err,
		     size_t err_bytes)
{
	struct watched *v;
	int rc = find_or_add(w, vm->name, now_ms, &v, err, err_bytes);

	if (rc < 0)
		return rc;
	v->configured = true;
	if (!is_as_configured(w->c, vm, &v->evidence))
		look_anew(w, v, now_ms);
	for (unsigned int i = 0; i < vm->nodes; i++)
		add_node(v, w->c->node[vm->node[i]].name);
	v->evidence.probes = vm->probes;
	for (unsigned int i = 0; i < vm->probes; i++)
		v->evidence.probe[i].text = vm->probe[i].text;
	return 0;
}

static bool has_line(const struct witness_config *c, const char *name)
{
	for (unsigned int i = 0; i < c->vms; i++)
		if (strcmp(c->vm[i].name, name) == 0)
			return true;
	return false;
}

int witness_reconfigure(struct witness *w, const struct witness_config *c, uint64_t now_ms,
			char *err, size_t err_bytes)
{
	int rc = 0;

	w->c = c;
	/* Its register stays, for the case that nodes still report it. */
	EACH_VM(v, w) {
		if (v->configured && !has_line(c, v->name))
			v->name[0] = '\0';
	}
	for (unsigned int i = 0; i < c->vms; i++) {
		int r = configure(w, &c->vm[i], now_ms, err, rc == 0 ? err_bytes : 0);

		rc = rc < 0 ? rc : r;
	}
	return rc;
}

/* ---- by reports ---- */

/* How many of these names are new to `v`, which may be NULL; or -EBADMSG with a line. */
static int count_new(const struct watched *v, const json_t *nodes, char *err, size_t err_bytes)
{
	size_t n = json_array_size(nodes);
	bool good = n >= 2 && n <= VM_NODES_MAX;
	int fresh = 0;

	for (size_t i = 0; good && i < n; i++) {
		const char *name = json_string_value(json_array_get(nodes, i));

		good = name != NULL && vm_name_ok(name);
		fresh += good && (v == NULL || evidence_node(&v->evidence, name) < 0);
	}
	if (!good)
		return set_err(err, err_bytes, -EBADMSG, "nodes: expected 2 to %d names",
			       VM_NODES_MAX);
	return v != NULL && v->configured ? 0 : fresh;
}

/* Previous nodes stay while there is room: the ticket may still name one. */
int witness_recall(struct witness *w, const char *vm, const json_t *nodes, uint64_t now_ms,
		   char *err, size_t err_bytes)
{
	struct watched *v = witness_find_vm(w, vm);
	int fresh = count_new(v, nodes, err, err_bytes), rc;

	if (fresh <= 0)
		return fresh;
	rc = find_or_add(w, vm, now_ms, &v, err, err_bytes);
	if (rc < 0)
		return rc;
	if (v->evidence.nodes + fresh > VM_NODES_MAX)
		look_anew(w, v, now_ms);
	for (size_t i = 0; i < json_array_size(nodes); i++)
		add_node(v, json_string_value(json_array_get(nodes, i)));
	return 0;
}

int witness_learn(struct witness_call *call, const char *vm, const json_t *nodes)
{
	struct witness *w = call->w;
	const struct watched *v = witness_find_vm(w, vm);
	int rc = count_new(v, nodes, call->why, sizeof(call->why));

	if (rc < 0)
		return rc;
	if (v != NULL && v->write.of != WRITE_NOTHING)
		return 0; /* the next report names them again */
	if (v != NULL && rc == 0 && !v->unnoted)
		return 0;
	rc = witness_recall(w, vm, nodes, call->now_ms, call->why, sizeof(call->why));
	if (rc == 0)
		witness_note(w, witness_find_vm(w, vm));
	return rc;
}

json_t *witness_on_forget(struct witness_call *call, unsigned int *status)
{
	char name[VM_NAME_MAX + 1], why[EVIDENCE_WHY_MAX];
	struct witness *w = call->w;
	struct watched *v;
	int where;

	if (member_name(call->body, "vm", false, name, call->why, sizeof(call->why)) < 0)
		return witness_refuse(call, status, 400, NULL);
	v = witness_find_vm(w, name);
	if (v != NULL && v->configured)
		return witness_refuse(
			call, status, 400,
			"its configuration names the VM: remove that line, and reload it");
	if (v != NULL && evidence_seen(&v->evidence, watched_ticket(v), call->now_ms, &where, why))
		return witness_refuse(call, status, 503, why);
	if (v != NULL && v->write.of != WRITE_NOTHING)
		return witness_refuse(call, status, WITNESS_QUEUED, NULL);
	if (w->disk.note(w->disk.ctx, name, NULL, call->why, sizeof(call->why)) < 0)
		return witness_refuse(call, status, 503, NULL);
	if (v != NULL)
		v->name[0] = '\0';
	qb_log(LOG_NOTICE, "%s: removed by %s", name, call->auth->node);
	return json_object();
}
