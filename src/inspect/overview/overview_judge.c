/* SPDX-License-Identifier: GPL-2.0-or-later */
/* overview_judge.c - from the reports to the verdict; see overview.h.  It puts the
 * answers of survival.h into words. */
#include <stdlib.h>

#include "overview.h"
#include "survival.h"
#include "text_pool.h"

struct judge {
	const struct overview_facts *f;
	struct text_pool pool;
	json_t *hosts; /* as they are in the result */
};

/* What is known of one VM. */
struct evidence {
	const char *name;
	const json_t *resource; /* Pacemaker's part; NULL: it has none, or does not answer */
	const json_t *primary;	/* the status of the remusd that runs the guest, or NULL */
	const json_t *backup;	/* of its peer, or else of a node with a checkpoint; or NULL */
	const json_t *other;	/* of one that starts the guest or has failed, or NULL */
	const char *doubt;	/* why the guest may run unseen, or NULL */
};

struct finding {
	const char *state, *primary, *backup, *why, *next;
	const char *survives; /* "yes", "no", "unknown"; "": it need not */
};

#define TEXT(j, ...) pool_format(&(j)->pool, __VA_ARGS__)

static void give_up(__attribute__((unused)) void *ctx)
{
	ctl_warn("cannot make the overview: out of memory");
	abort();
}

static void append(struct judge *j, json_t *array, json_t *value)
{
	pool_need(&j->pool, json_array_append_new(array, value) == 0 ? array : NULL);
}

static bool is_said(const char *text)
{
	return *text != '\0';
}

static bool has(const json_t *object, const char *key)
{
	return *show_str(object, key) != '\0';
}

static bool flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

static const json_t *member2(const json_t *object, const char *outer, const char *key)
{
	return json_object_get(json_object_get(object, outer), key);
}

static const json_t *find(const json_t *array, const char *key, const char *value)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (same(show_str(json_array_get(array, i), key), value))
			return json_array_get(array, i);
	return NULL;
}

/* `names` is a sorted array without duplicates. */
static void add_name(struct judge *j, json_t *names, const char *name)
{
	size_t at = json_array_size(names);
	int order = 1;

	while (at > 0 &&
	       (order = strcmp(name, json_string_value(json_array_get(names, at - 1)))) < 0)
		at--;
	if (order != 0)
		pool_need(&j->pool,
			  json_array_insert_new(names, at, json_string(name)) == 0 ? names : NULL);
}

static void add_keys(struct judge *j, json_t *names, json_t *object)
{
	for (void *at = json_object_iter(object); at != NULL;
	     at = json_object_iter_next(object, at))
		add_name(j, names, json_object_iter_key(at));
}

/* ---- hosts and witnesses ---- */

static json_t *judge_host(struct judge *j, const char *name)
{
	const json_t *report = json_object_get(j->f->hosts, name);
	const char *listed = show_str(json_object_get(j->f->pacemaker, "hosts"), name);
	const bool responds = json_object_get(report, "vms") != NULL &&
			      !is_said(host_report_of(report).error);
	const char *state = *listed != '\0' ? listed : "up", *why = host_report_of(report).error;
	const char *action = "";

	if (!responds && !host_report_of(report).alive && !is_one_of(listed, "offline lost"))
		state = "unknown";
	if (same(state, "offline"))
		why = responds ? "the cluster does not run there" : "";
	if (same(state, "online"))
		action = "drain";
	else if (same(state, "standby"))
		action = "undrain";
	return json_pack("{s:s, s:s, s:b, s:s, s:s}", "host", name, "state", state, "responds",
			 responds, "why", why, "action", action);
}

static json_t *judge_hosts(struct judge *j)
{
	json_t *names = json_array(), *hosts = json_array(), *name;
	size_t i;

	add_keys(j, names, j->f->hosts);
	json_array_foreach(names, i, name)
		append(j, hosts, judge_host(j, json_string_value(name)));
	json_decref(names);
	return hosts;
}

/* Only a primary reports on witnesses, and less often than a host reports on itself. */
static json_t *judge_witness(struct judge *j, const char *name)
{
	const char *state = "unknown", *why = "", *host;
	json_t *report;

	json_object_foreach(j->f->hosts, host, report) {
		const json_t *w = member2(report, "witnesses", name);

		if (w != NULL && !witness_report_of(w).responds) {
			state = "silent";
			why = witness_report_of(w).why;
		} else if (w != NULL && same(state, "unknown")) {
			state = "responds";
		}
	}
	if (same(state, "responds") &&
	    same(show_str(find(j->hosts, "host", name), "state"), "unknown"))
		state = "unknown";
	return json_pack("{s:s, s:s, s:s}", "witness", name, "state", state, "why", why);
}

/* What a source has listed is not forgotten while any source is silent. */
static void add_names_before(struct judge *j, json_t *names, const char *list, const char *key)
{
	bool is_complete = !has(j->f->pacemaker, "error");
	json_t *entry;
	size_t i;

	json_array_foreach(j->hosts, i, entry)
		is_complete &= flag(entry, "responds") || same(show_str(entry, "state"), "offline");
	json_array_foreach(is_complete ? NULL : json_object_get(j->f->before, list), i, entry)
		add_name(j, names, show_str(entry, key));
}

static json_t *judge_witnesses(struct judge *j)
{
	json_t *names = json_array(), *all = json_array(), *one;
	const char *host;
	size_t i;

	json_object_foreach(j->f->hosts, host, one)
		add_keys(j, names, json_object_get(one, "witnesses"));
	add_names_before(j, names, "witnesses", "witness");
	json_array_foreach(names, i, one)
		append(j, all, judge_witness(j, json_string_value(one)));
	json_decref(names);
	return all;
}

/* ---- a VM ---- */

static const json_t *status_on(const struct judge *j, const char *host, const char *vm)
{
	return member2(json_object_get(j->f->hosts, host), "vms", vm);
}

static struct evidence gather(struct judge *j, const char *vm)
{
	struct evidence e = { .name = vm, .resource = member2(j->f->pacemaker, "vms", vm) };
	json_t *host;
	size_t i;

	json_array_foreach(j->hosts, i, host) {
		const char *name = show_str(host, "host");
		const json_t *s = status_on(j, name, vm);
		const struct status_view v = status_view(s), primary = status_view(e.primary);

		if (is_said(vm_report_of(s).error))
			e.doubt = TEXT(j, "on %s: %s", name, vm_report_of(s).error);
		else if (!flag(host, "responds") && !same(show_str(host, "state"), "offline"))
			e.doubt = TEXT(j, "%s does not respond", name);
		else if (vm_report_of(s).guest_starts || v.state == SEEN_FAILED)
			e.other = s;
		else if (survival_is_later_primary(&v, &primary))
			e.primary = s;
		else if (v.state == SEEN_STANDBY && !vm_report_of(e.backup).link_up)
			e.backup = s;
	}
	if (e.primary != NULL)
		e.backup = status_on(j, vm_report_of(e.primary).peer, vm);
	return e;
}

static const char *see_status(struct judge *j, const json_t *status)
{
	return TEXT(j, "see 'remusctl status %s' on %s, and remus-troubleshooting(7)",
		    vm_report_of(status).vm, vm_report_of(status).node);
}

/* The repair of the cluster, if it needs one; else NULL. */
static const char *cluster_advice(struct judge *j)
{
	json_t *host;
	size_t i;

	if (has(j->f->pacemaker, "fencing_advice"))
		return show_str(j->f->pacemaker, "fencing_advice");
	json_array_foreach(j->hosts, i, host) {
		const char *name = show_str(host, "host"), *state = show_str(host, "state");

		if (is_one_of(state, "unknown lost"))
			return TEXT(j, "check the power and the network of %s", name);
		if (same(state, "offline"))
			return TEXT(j, "start %s, and run 'pcs cluster start' there", name);
	}
	return NULL;
}

static const char *advice_for(struct judge *j, const json_t *primary)
{
	const struct status_view v = status_view(primary);
	const json_t *peer = find(j->hosts, "host", vm_report_of(primary).peer);
	char own[512];

	show_advice(primary, own, sizeof(own));
	if (v.protection_off)
		return pool_copy(&j->pool, own);
	if (cluster_advice(j) != NULL)
		return cluster_advice(j);
	if (is_said(vm_report_of(primary).disks_conflict))
		return TEXT(j, "move it to a third host, or %s", see_status(j, primary));
	if (!v.link_up && same(show_str(peer, "state"), "standby"))
		return TEXT(j, "end the drain of %s, unless another host becomes the backup",
			    show_str(peer, "host"));
	return v.output_waits ? pool_copy(&j->pool, own) : see_status(j, primary);
}

static const char *why_unprotected(struct judge *j, const json_t *primary)
{
	const struct status_view v = status_view(primary);

	if (v.protection_off)
		return "an administrator has switched protection off";
	if (v.output_waits)
		return TEXT(j, "its backup %s is not connected, and clients get no replies",
			    vm_report_of(primary).peer);
	if (v.unfit)
		return vm_report_of(primary).unfit;
	if (!v.link_up && is_said(vm_report_of(primary).reason))
		return TEXT(j, "it has no backup (%s)", vm_report_of(primary).reason);
	if (!v.link_up)
		return "it has no backup";
	if (is_said(vm_report_of(primary).waits_for))
		return TEXT(j, "the sync to %s waits for %s", vm_report_of(primary).peer,
			    vm_report_of(primary).waits_for);
	if (is_said(vm_report_of(primary).reason))
		return vm_report_of(primary).reason;
	return TEXT(j, "%s has no complete replica yet", vm_report_of(primary).peer);
}

static bool fencing_needs_power(const struct judge *j, const char *host, const json_t *status)
{
	const char *when = show_str(json_object_get(j->f->pacemaker, "needs_power"), host);

	return same(when, "always") ||
	       (is_said(when) && status_view(status).witnesses != SEEN_REACHED);
}

/* Who would start the takeover?  `status` is that of either node. */
static void judge_failover(struct judge *j, const struct evidence *e, const json_t *status,
			   struct finding *f)
{
	const json_t *pacemaker = j->f->pacemaker, *hosts = json_object_get(pacemaker, "hosts");
	const struct failover_facts facts = {
		.node = status_view(status),
		.witnesses_start_it = vm_report_of(status).ticket_leads,
		.cluster_is_silent = has(pacemaker, "error"),
		.has_resource = e->resource != NULL,
		.is_unmanaged = flag(e->resource, "unmanaged") ||
				same(show_str(hosts, f->primary), "maintenance") ||
				same(show_str(hosts, f->backup), "maintenance"),
		.cluster_has_obstacle = has(pacemaker, "obstacle"),
		.fencing_needs_power = fencing_needs_power(j, f->primary, status) ||
				       fencing_needs_power(j, f->backup, status),
	};

	f->state = "protected";
	f->survives = "no";
	f->next = "see 'pcs status' and 'remusctl doctor'";
	switch (survival_failover(&facts)) {
	case FAILOVER_BY_WITNESSES:
	case FAILOVER_BY_CLUSTER:
		f->survives = "yes";
		f->next = "";
		break;
	case FAILOVER_UNKNOWN:
		f->survives = "unknown";
		f->why = "its failover needs Pacemaker, which does not answer";
		break;
	case FAILOVER_LACKS_WITNESSES:
		f->why = "no majority of the witnesses responds";
		f->next = TEXT(j, "see 'remusctl witness %s'", e->name);
		break;
	case FAILOVER_LACKS_RESOURCE:
		f->why = "nothing starts a failover: it has no resource in Pacemaker";
		f->next = TEXT(j, "run 'remusctl adopt %s'", e->name);
		break;
	case FAILOVER_IS_UNMANAGED:
		f->why = "its failover needs Pacemaker, which has it in maintenance or unmanaged";
		f->next = "end the maintenance";
		break;
	case FAILOVER_IS_OBSTRUCTED:
		f->why = TEXT(j, "its failover needs Pacemaker, but %s",
			      show_str(pacemaker, "obstacle"));
		if (cluster_advice(j) != NULL)
			f->next = cluster_advice(j);
		break;
	case FAILOVER_NEEDS_POWER:
		f->why = "a pulled cord would leave it down: its failover waits for fencing, and a "
			 "BMC loses power with its host";
		f->next = TEXT(j, "let witnesses decide its failover: see 'remusctl witness %s'",
			       e->name);
		break;
	}
}

static void judge_unknown(struct judge *j, const char *why, struct finding *f)
{
	f->state = f->survives = "unknown";
	f->why = why;
	f->next = cluster_advice(j) != NULL ? cluster_advice(j) : "see 'remusctl doctor'";
}

static void judge_running(struct judge *j, const struct evidence *e, struct finding *f)
{
	const struct status_view v = status_view(e->primary), b = status_view(e->backup);
	const char *peer = vm_report_of(e->primary).peer;

	f->primary = vm_report_of(e->primary).node;
	f->backup = v.link_up ? peer : "";
	switch (survival_protection(
		&v, e->backup != NULL && !is_said(vm_report_of(e->backup).error) ? &b : NULL)) {
	case PROTECTION_HOLDS:
		judge_failover(j, e, e->primary, f);
		return;
	case PROTECTION_DOUBTED:
		judge_unknown(j, TEXT(j, "%s does not confirm its replica", peer), f);
		return;
	case PROTECTION_NONE:
		break;
	}
	f->survives = "no";
	f->why = why_unprotected(j, e->primary);
	if (v.state == SEEN_SYNCING && v.link_up && !v.unfit && !v.protection_off) {
		f->state = "syncing";
		f->next = "wait for the sync to end";
	} else {
		f->state = v.protection_off ? "off" : "unprotected";
		f->next = advice_for(j, e->primary);
	}
}

static void judge_down(struct judge *j, const struct evidence *e, struct finding *f)
{
	f->state = "down";
	f->survives = "no";
	f->next = cluster_advice(j) != NULL ?
			  cluster_advice(j) :
			  "see 'pcs status', 'pcs constraint' and 'pcs resource config'";
	if (vm_report_of(e->other).guest_starts) {
		f->state = "starting";
		f->why = TEXT(j, "the guest starts on %s", vm_report_of(e->other).node);
		f->next = "wait";
	} else if (e->other != NULL) {
		f->why = TEXT(j, "the guest has failed on %s: %s", vm_report_of(e->other).node,
			      vm_report_of(e->other).reason);
		f->next = see_status(j, e->other);
	} else if (flag(j->f->pacemaker, "stops_all")) {
		f->why = "the cluster has the property stop-all-resources";
		f->next = "run 'pcs property set stop-all-resources=false'";
	} else if (has(e->resource, "disks")) {
		f->why = show_str(e->resource, "disks");
	} else if (has(e->resource, "failure")) {
		f->why = TEXT(j, "its start has failed: %s", show_str(e->resource, "failure"));
		f->next = TEXT(j, "mend that, and run 'pcs resource cleanup %s'",
			       show_str(e->resource, "resource"));
	} else if (e->backup != NULL) {
		f->why = TEXT(j, "no host runs the guest; %s has a checkpoint",
			      vm_report_of(e->backup).node);
	} else if (e->resource != NULL) {
		f->why = "Pacemaker has not started it: it may wait for another resource";
	} else {
		f->why = "no host runs the guest, and Pacemaker does not answer";
	}
}

static struct finding judge_evidence(struct judge *j, const struct evidence *e)
{
	struct finding f = { "stopped", "", "", "", "", "" };
	const struct status_view b = status_view(e->backup);
	const char *peer = vm_report_of(e->backup).peer;

	if (e->primary != NULL) {
		judge_running(j, e, &f);
		return f;
	}
	f.backup = vm_report_of(e->backup).node;
	if (survival_protection(NULL, &b) == PROTECTION_HOLDS &&
	    !flag(find(j->hosts, "host", peer), "responds")) {
		f.primary = peer; /* whose remusd is connected, while its remus-node is not */
		judge_failover(j, e, e->backup, &f);
	} else if (flag(e->resource, "disabled") && !has(e->resource, "primary")) {
		f.backup = "";
	} else if (e->doubt != NULL) {
		judge_unknown(j, TEXT(j, "no host reports the guest; %s", e->doubt), &f);
	} else if (e->resource == NULL && !has(j->f->pacemaker, "error")) {
		f.why = "it has no resource in Pacemaker";
	} else if (!flag(e->resource, "disabled")) {
		judge_down(j, e, &f);
	}
	return f;
}

/* 0: it was so before the first overview. */
static json_int_t since_of(const struct judge *j, const struct evidence *e, const struct finding *f)
{
	const json_t *before = find(json_object_get(j->f->before, "vms"), "vm", e->name);

	if (!is_one_of(f->survives, "no unknown"))
		return 0;
	if ((json_int_t)vm_report_of(e->primary).since > 0)
		return (json_int_t)vm_report_of(e->primary).since;
	if (before == NULL)
		return 0;
	return is_one_of(show_str(before, "survives"), "no unknown") ? show_num(before, "since") :
								       j->f->now;
}

static json_t *actions_of(struct judge *j, const struct evidence *e, const struct finding *f)
{
	const bool is_managed = e->resource != NULL && !flag(e->resource, "unmanaged");
	const bool is_disabled = flag(e->resource, "disabled");
	json_t *actions = json_array();

	if (is_managed)
		append(j, actions, json_string(is_disabled ? "start" : "shutdown"));
	if (is_managed && !is_disabled && e->primary != NULL)
		append(j, actions, json_string("restart"));
	if (is_managed && !is_disabled &&
	    (same(f->state, "protected") || is_said(vm_report_of(e->primary).disks_conflict)))
		append(j, actions, json_string("move"));
	if (!same(f->state, "unknown"))
		append(j, actions, json_string("archive"));
	return actions;
}

static json_t *targets_of(struct judge *j, const struct finding *f)
{
	json_t *targets = json_array(), *host;
	size_t i;

	json_array_foreach(j->hosts, i, host)
		if (same(show_str(host, "state"), "online") &&
		    !same(show_str(host, "host"), f->primary))
			append(j, targets, json_string(show_str(host, "host")));
	return targets;
}

static json_t *notes_of(struct judge *j, const struct evidence *e)
{
	json_t *notes = json_array();

	if (e->primary != NULL && flag(e->resource, "disabled"))
		append(j, notes, json_string("it is being shut down"));
	if (flag(e->resource, "unmanaged"))
		append(j, notes, json_string("Pacemaker has it in maintenance or unmanaged"));
	if (vm_report_of(e->primary).guest_sleeps)
		append(j, notes,
		       json_string(TEXT(
			       j,
			       "the guest is suspended to RAM: 'remusctl wake %s' on %s wakes it",
			       e->name, vm_report_of(e->primary).node)));
	if (is_said(vm_report_of(e->primary).unreachable))
		append(j, notes, json_string(vm_report_of(e->primary).unreachable));
	if (has(e->resource, "waits"))
		append(j, notes, json_string(show_str(e->resource, "waits")));
	if (has(e->resource, "forced_off"))
		append(j, notes, json_string(show_str(e->resource, "forced_off")));
	return notes;
}

static json_t *judge_vm(struct judge *j, const char *name)
{
	const struct evidence e = gather(j, name);
	const struct finding f = judge_evidence(j, &e);

	return json_pack(
		"{s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:I, s:I, s:I, s:s, s:o, s:o, s:o}", "vm",
		name, "state", f.state, "survives", f.survives, "primary", f.primary, "backup",
		f.backup, "why", f.why, "next", f.next, "since", since_of(j, &e, &f), "percent",
		(json_int_t)(same(f.state, "syncing") ? vm_report_of(e.primary).percent : -1),
		"pending", (json_int_t)json_array_size(vm_report_of(e.primary).config_next_boot),
		"resource", show_str(e.resource, "resource"), "notes", notes_of(j, &e), "actions",
		actions_of(j, &e, &f), "targets", targets_of(j, &f));
}

static json_t *judge_vms(struct judge *j)
{
	json_t *names = json_array(), *vms = json_array(), *one;
	const char *host;
	size_t i;

	json_object_foreach(j->f->hosts, host, one)
		add_keys(j, names, json_object_get(one, "vms"));
	add_keys(j, names, json_object_get(j->f->pacemaker, "vms"));
	add_names_before(j, names, "vms", "vm");
	json_array_foreach(names, i, one)
		append(j, vms, judge_vm(j, json_string_value(one)));
	json_decref(names);
	return vms;
}

/* ---- the verdict ---- */

static unsigned int count(const json_t *array, const char *key, const char *value)
{
	unsigned int n = 0;

	for (size_t i = 0; i < json_array_size(array); i++)
		n += same(show_str(json_array_get(array, i), key), value);
	return n;
}

/* "web", or "2 of 5 VMs". */
static const char *subject(struct judge *j, const json_t *vms, const char *survives)
{
	const unsigned int n = count(vms, "survives", survives);

	if (n == 1)
		return show_str(find(vms, "survives", survives), "vm");
	return TEXT(j, "%u of %zu VMs", n, json_array_size(vms) - count(vms, "survives", ""));
}

static const char *verdict_of(struct judge *j, const json_t *vms, const char **text)
{
	const unsigned int safe = count(vms, "survives", "yes");
	bool hides_vms = false;
	json_t *host;
	size_t i;

	if (count(vms, "survives", "no") > 0) {
		*text = TEXT(j, "%s would not survive the loss of a host", subject(j, vms, "no"));
		return "no";
	}
	if (count(vms, "survives", "unknown") > 0) {
		*text = TEXT(j, "It is unknown whether %s would survive the loss of a host",
			     subject(j, vms, "unknown"));
		return "unknown";
	}
	json_array_foreach(j->hosts, i, host)
		hides_vms |= !flag(host, "responds") && has(j->f->pacemaker, "error");
	if (hides_vms) {
		*text = "It is unknown which VMs the cluster has";
		return "unknown";
	}
	if (safe == 0)
		*text = "No VM runs";
	else if (safe == 1)
		*text = TEXT(j, "%s would survive the loss of any one host",
			     subject(j, vms, "yes"));
	else
		*text = TEXT(j, "All %u running VMs would survive the loss of any one host", safe);
	return safe > 0 ? "yes" : "";
}

static json_t *problems_of(struct judge *j)
{
	const json_t *pacemaker = j->f->pacemaker;
	json_t *problems = json_array();

	if (has(pacemaker, "error"))
		append(j, problems, json_string(show_str(pacemaker, "error")));
	if (has(pacemaker, "fencing"))
		append(j, problems,
		       json_string(TEXT(j, "%s: %s", show_str(pacemaker, "fencing"),
					show_str(pacemaker, "fencing_advice"))));
	return problems;
}

json_t *overview_judge(const struct overview_facts *f)
{
	struct judge j = { .f = f, .pool.give_up = give_up };
	const char *survives, *text;
	json_t *vms, *all;

	j.hosts = judge_hosts(&j);
	vms = judge_vms(&j);
	survives = verdict_of(&j, vms, &text);
	all = json_pack("{s:b, s:s, s:s, s:s, s:o, s:O, s:o, s:o}", "ok", 1, "node", f->self,
			"survives", survives, "text", text, "problems", problems_of(&j), "hosts",
			j.hosts, "witnesses", judge_witnesses(&j), "vms", vms);
	pool_need(&j.pool, all);
	json_decref(j.hosts);
	pool_free(&j.pool);
	return all;
}
