/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_qmp.c - see view_qmp.h.
 *
 * The commands are those of qemuProcessLaunch(), qemuProcessRefreshState(), qemuProcessReconnect()
 * and the statistics, in libvirt's src/qemu, for a domain as view_xml.c writes it.  They suffice
 * for libvirt 9.0, 11.3 and 12.8.
 */
#include "view_qmp.h"

#include <stdio.h>

#include "util.h"

#define POLLING "guest-stats-polling-interval"

static const struct {
	const char *command, *result;
	bool only_at_start; /* later it would pretend a change */
} fixed[] = {
	{ "qmp_capabilities", "{}", false },
	{ "migrate-set-capabilities", "{}", false },
	{ "closefd", "{}", false },
	{ "qom-list", "[]", false },
	{ "qom-list-get", "[{\"properties\": []}]", false },
	{ "query-block", "[]", false },
	{ "query-blockstats", "[]", false },
	{ "query-fdsets", "[]", false },
	{ "query-iothreads", "[]", false },
	{ "query-jobs", "[]", false },
	{ "query-machines", "[]", false },
	{ "query-migrate", "{}", false },
	{ "query-migrate-capabilities", "[]", false },
	{ "query-migrate-parameters", "{}", false },
	{ "query-named-block-nodes", "[]", false },
	{ "query-stats", "[]", false },
	{ "query-stats-schemas", "[]", false },
	{ "query-target", "{\"arch\": \"x86_64\"}", false },
	{ "query-dirty-rate",
	  "{\"status\": \"unstarted\", \"start-time\": 0, \"calc-time\": 0, "
	  "\"mode\": \"page-sampling\"}",
	  false },
	{ "qom-get", "[]", true }, /* the CPU's unavailable-features */
	{ "balloon", "{}", true },
	{ "set-action", "{}", true },
	{ "set_password", "{}", true }, /* the domain's, or vnc_password in qemu.conf */
	{ "expire_password", "{}", true },
};

json_t *view_qmp_greeting(void)
{
	return json_pack("{s:{s:{}, s:[]}}", "QMP", "version", "capabilities");
}

json_t *view_qmp_event(const char *name)
{
	return json_pack("{s:s, s:{}}", "event", name, "data");
}

/* With the members of both query-cpus-fast and query-hotpluggable-cpus.  libvirt pins these
 * threads and moves them into its control groups, so they must never be the guest's. */
static json_t *cpus(const struct view_qmp *q)
{
	json_t *all = json_array();

	for (unsigned int i = 0; i < q->guest->cpus; i++) {
		char path[48];

		snprintf(path, sizeof(path), "/machine/unattached/device[%u]", i);
		json_array_append_new(all,
				      json_pack("{s:i, s:i, s:s, s:s, s:s, s:i, s:{s:i, s:i, s:i}}",
						"cpu-index", (int)i, "thread-id", (int)q->thread[i],
						"qom-path", path, "target", "x86_64", "type",
						"max-x86_64-cpu", "vcpus-count", 1, "props",
						"socket-id", (int)i, "core-id", 0, "thread-id", 0));
	}
	return all;
}

static json_t *chardevs(const struct view_qmp *q)
{
	if (q->pty[0] == '\0')
		return json_array();
	return json_pack("[{s:s, s:s+, s:b}]", "label", "charserial0", "filename", "pty:", q->pty,
			 "frontend-open", true);
}

/* virt-manager takes the memory use only from a balloon's statistics, so the domain has a balloon
 * that reports what is not resident as unused.  NULL: the request is for something else. */
static json_t *balloon(const struct view_qmp *q, const char *command, json_t *arguments)
{
	json_int_t total = (json_int_t)q->guest->memory_bytes;
	json_int_t used = (json_int_t)min_u64(q->resident_bytes, q->guest->memory_bytes);
	const char *path, *property = "";

	if (strcmp(command, "query-balloon") == 0)
		return json_pack("{s:I}", "actual", total);
	if (json_unpack(arguments, "{s:s, s?s}", "path", &path, "property", &property) < 0)
		return NULL;
	if (strcmp(command, "qom-list") == 0 && strcmp(path, "/machine/peripheral") == 0)
		return json_pack("[{s:s, s:s}]", "name", "balloon0", "type",
				 "child<virtio-balloon-pci>");
	if (strcmp(path, "/machine/peripheral/balloon0") != 0)
		return NULL;
	if (strcmp(command, "qom-list") == 0)
		return json_pack("[{s:s, s:s}]", "name", POLLING, "type", "int");
	if (strcmp(command, "qom-set") == 0 && strcmp(property, POLLING) == 0)
		return json_object();
	if (strcmp(command, "qom-get") == 0 && strcmp(property, "guest-stats") == 0)
		return json_pack("{s:I, s:{s:I, s:I}}", "last-update", (json_int_t)q->measured,
				 "stats", "stat-total-memory", total, "stat-free-memory",
				 total - used);
	return NULL;
}

/* NULL: refused. */
static json_t *result_of(struct view_qmp *q, const char *command, enum view_qmp_action *action)
{
	for (size_t i = 0; i < ARRAY_LEN(fixed); i++)
		if (strcmp(command, fixed[i].command) == 0 &&
		    !(fixed[i].only_at_start && q->started))
			return json_loads(fixed[i].result, 0, NULL);
	if (strcmp(command, "query-cpus-fast") == 0 ||
	    strcmp(command, "query-hotpluggable-cpus") == 0)
		return cpus(q);
	if (strcmp(command, "query-chardev") == 0)
		return chardevs(q);
	if (strcmp(command, "query-status") == 0)
		return json_pack("{s:b, s:s}", "running", q->started, "status",
				 q->started ? "running" : "prelaunch");
	if (strcmp(command, "cont") == 0) {
		*action = q->started ? VIEW_QMP_NOTHING : VIEW_QMP_START;
		q->started = true;
		return json_object();
	}
	if (strcmp(command, "getfd") == 0) {
		*action = VIEW_QMP_KEEP_FD;
		return json_object();
	}
	if (strcmp(command, "add_client") == 0 && q->guest->vnc_port != 0) {
		*action = VIEW_QMP_DISPLAY;
		return json_object();
	}
	return NULL;
}

static json_t *refusal(const struct view_guest *g, const char *command)
{
	bool cluster = g->resource[0] != '\0';
	char advice[256];

	if (strcmp(command, "system_powerdown") == 0) /* `virsh reboot` sends this too */
		snprintf(advice, sizeof(advice),
			 "shut it down with '%s %s', or reboot it from inside",
			 cluster ? "pcs resource disable" : "remusctl shutdown",
			 cluster ? g->resource : g->name);
	else if (strcmp(command, "system_reset") == 0)
		snprintf(advice, sizeof(advice), "use 'remusctl reset %s'", g->name);
	else if (strcmp(command, "stop") == 0)
		snprintf(advice, sizeof(advice),
			 "it cannot be paused or saved; 'remusctl snapshot' saves its disks");
	else if (strcmp(command, "send-key") == 0 || strcmp(command, "screendump") == 0)
		snprintf(advice, sizeof(advice), "use a VNC viewer");
	else
		snprintf(advice, sizeof(advice),
			 "remus-tasks(7) has the commands to change or move it");
	return json_pack("{s:s, s:s+}", "class", "GenericError", "desc",
			 "remus-ha runs this VM: ", advice);
}

json_t *view_qmp_reply(struct view_qmp *q, const json_t *request, enum view_qmp_action *action)
{
	const char *command = json_string_value(json_object_get(request, "execute"));
	json_t *id = json_object_get(request, "id"), *result, *reply;

	*action = VIEW_QMP_NOTHING;
	if (command == NULL)
		command = "";
	result = balloon(q, command, json_object_get(request, "arguments"));
	if (result == NULL)
		result = result_of(q, command, action);
	reply = result != NULL ? json_pack("{s:o}", "return", result) :
				 json_pack("{s:o}", "error", refusal(q->guest, command));
	if (id != NULL)
		json_object_set(reply, "id", id);
	return reply;
}
