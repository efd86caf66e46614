/* SPDX-License-Identifier: GPL-2.0-or-later */
/* metrics_text.c - see metrics_text.h. */
#include "metrics_text.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "status_view.h"
#include "util.h"
#include "version.h"

enum kind { GAUGE = 0, COUNTER, SUMMARY, STATES, INFO };

enum only { ALWAYS = 0, PRIMARY, COPYING, NOT_EMPTY, VERIFIABLE, SCHEDULED };

struct family {
	const char *name; /* without _total and _info */
	enum kind kind;
	const char *unit; /* "", or the end of the name */
	const char *help;
	const char *key;   /* of the status; "outer.inner" */
	double factor;	   /* 0: 1 */
	enum only only;	   /* has it a meaning? */
	const char *states; /* STATES: all that there are */
};

#define US 1e-6
#define MS 1e-3
#define PAGE 4096.0

static const struct family families[] = {
	{ "remus_up", GAUGE, "",
	  "Whether the VM's remusd answers on this node; absent on a spare node.",
	  .key = "" },
	{ "remus_spare", GAUGE, "",
	  "Whether this node is a spare: it could run a remusd of the VM, but is not meant to now.",
	  .key = "" },
	{ "remus_protected", GAUGE, "",
	  "Whether the VM runs on this node and the backup could take over.",
	  .key = "" },
	{ "remus_unprotected_seconds", GAUGE, "seconds",
	  "How long the guest has run unprotected; 0 while protected.",
	  .key = "unprotected_ms", .factor = MS, .only = PRIMARY },
	{ "remus_protection_off", GAUGE, "",
	  "Whether protection is switched off by remusctl protect --off.",
	  .key = "protection_off", .only = PRIMARY },
	{ "remus_unfit", INFO, "",
	  "The failed check that withholds protection; absent while there is none.",
	  .key = "unfit", .only = NOT_EMPTY },
	{ "remus_peer", INFO, "",
	  "The VM's peer node.",
	  .key = "peer" },
	{ "remus_version", INFO, "",
	  "Version of the VM's remusd on this node.",
	  .key = "version", .only = NOT_EMPTY },
	{ "remus_peer_version", INFO, "",
	  "Version of the VM's remusd on the other node; absent without a connection.",
	  .key = "peer_version", .only = NOT_EMPTY },
	{ "remus_role", STATES, "",
	  "Role of this node for the VM.",
	  .key = "role", .states = "primary backup" },
	{ "remus_state", STATES, "",
	  "State of the VM on this node, as in remus-status(7).",
	  .key = "state", .states = "syncing protected alone standby active failed" },
	{ "remus_link_up", GAUGE, "",
	  "Whether the other node is connected.",
	  .key = "link_up" },
	{ "remus_link_round_trip_seconds", GAUGE, "seconds",
	  "Round-trip time of a heartbeat to the peer.",
	  .key = "rtt_us", .factor = US, .only = PRIMARY },
	{ "remus_lag_seconds", GAUGE, "seconds",
	  "Age of the oldest state that the other node has not acknowledged.",
	  .key = "lag_ms", .factor = MS, .only = PRIMARY },
	{ "remus_output_held_seconds", GAUGE, "seconds",
	  "How long output has been held, as after the loss of the backup; otherwise 0.",
	  .key = "output_held_ms", .factor = MS, .only = PRIMARY },
	{ "remus_held_bytes", GAUGE, "bytes",
	  "Size of the Ethernet frames that wait for an acknowledgement.",
	  .key = "gate.held_bytes", .only = PRIMARY },
	{ "remus_frames_released", COUNTER, "",
	  "Ethernet frames of the guest that were released.",
	  .key = "gate.released", .only = PRIMARY },
	{ "remus_frames_dropped", COUNTER, "",
	  "Ethernet frames of the guest that were dropped.",
	  .key = "gate.dropped", .only = PRIMARY },
	{ "remus_checkpoints", COUNTER, "",
	  "Checkpoints since the guest started or resumed on this node.",
	  .key = "epochs", .only = PRIMARY },
	{ "remus_checkpoint_interval_seconds", GAUGE, "seconds",
	  "Recent mean time from one checkpoint to the next; 0 without checkpoints.",
	  .key = "interval_actual_us", .factor = US, .only = PRIMARY },
	{ "remus_interval_limit", STATES, "",
	  "The bottleneck that delays checkpoints beyond the configured interval.",
	  .key = "interval_limit", .only = PRIMARY, .states = "none pause link ack host" },
	{ "remus_throttled_seconds", COUNTER, "seconds",
	  "Time for which the vCPUs were stopped because the guest wrote too fast.",
	  .key = "throttle_us", .factor = US, .only = PRIMARY },
	{ "remus_throttle_limit", STATES, "",
	  "The bottleneck for which the guest is throttled.",
	  .key = "throttle_limit", .only = PRIMARY, .states = "none cpu link backup" },
	{ "remus_checkpoint_pause_seconds", SUMMARY, "seconds",
	  "Duration of the guest's pause, over the last 1024 checkpoints.",
	  .key = "pause_us", .factor = US, .only = PRIMARY },
	{ "remus_checkpoint_pause_max_seconds", GAUGE, "seconds",
	  "Longest pause since the guest started or resumed on this node.",
	  .key = "pause_us.max", .factor = US, .only = PRIMARY },
	{ "remus_checkpoint_ack_seconds", SUMMARY, "seconds",
	  "Time from the end of a pause to the acknowledgement, over the last 1024 checkpoints.",
	  .key = "ack_us", .factor = US, .only = PRIMARY },
	{ "remus_checkpoint_dirty_bytes", SUMMARY, "bytes",
	  "Dirty memory per checkpoint, over the last 1024 checkpoints.",
	  .key = "dirty_pages", .factor = PAGE, .only = PRIMARY },
	{ "remus_checkpoint_raw_bytes", COUNTER, "bytes",
	  "Memory in checkpoints before compression, excluding initial syncs and resyncs.",
	  .key = "bytes_raw", .only = PRIMARY },
	{ "remus_checkpoint_sent_bytes", COUNTER, "bytes",
	  "Bytes sent for checkpoints, after compression.",
	  .key = "bytes_sent", .only = PRIMARY },
	{ "remus_copy_raw_bytes", COUNTER, "bytes",
	  "Memory in initial syncs and resyncs, before compression.",
	  .key = "sync_bytes_raw", .only = PRIMARY },
	{ "remus_copy_sent_bytes", COUNTER, "bytes",
	  "Bytes sent for initial syncs and resyncs, after compression.",
	  .key = "sync_bytes_sent", .only = PRIMARY },
	{ "remus_copy_done_ratio", GAUGE, "ratio",
	  "Progress of the initial sync or resync; absent while none runs.",
	  .key = "", .only = COPYING },
	{ "remus_resyncs", COUNTER, "",
	  "Syncs after the first one.",
	  .key = "resyncs", .only = PRIMARY },
	{ "remus_resyncs_full", COUNTER, "",
	  "Resyncs that had to compare or send all memory.",
	  .key = "resyncs_full", .only = PRIMARY },
	{ "remus_memory_audit", STATES, "",
	  "Whether the guest's memory is being compared with the backup's, as in remus-status(7).",
	  .key = "memory_audit", .only = PRIMARY, .states = "off on partial unsupported failing" },
	{ "remus_memory_audit_age_seconds", GAUGE, "seconds",
	  "Time since the audit last completed a pass over all memory; 0 while it is off.",
	  .key = "memory_audit_age_ms", .factor = MS, .only = PRIMARY },
	{ "remus_memory_mismatches", COUNTER, "",
	  "How often the audit found that the backup's memory differed.",
	  .key = "memory_mismatches", .only = PRIMARY },
	{ "remus_disks", STATES, "",
	  "State of the disks on this node, as in remus-status(7).",
	  .key = "disks", .states = "none good failing torn" },
	{ "remus_disks_differ_bytes", GAUGE, "bytes",
	  "Disk data that the peer may lack.",
	  .key = "disks_differ_bytes" },
	{ "remus_verify", STATES, "",
	  "Verification of the disks against the other node's, as in remus-status(7).",
	  .key = "verify.state", .only = VERIFIABLE, .states = "idle waiting running" },
	{ "remus_verify_completed_timestamp_seconds", GAUGE, "seconds",
	  "When verification of the disks last completed; 0: never.",
	  .key = "verify.completed_at", .only = VERIFIABLE },
	{ "remus_verify_due_timestamp_seconds", GAUGE, "seconds",
	  "When the next scheduled verification is due; 0 without a schedule.",
	  .key = "verify.due_at", .only = VERIFIABLE },
	{ "remus_verify_done_bytes", GAUGE, "bytes",
	  "Progress of the latest verification.",
	  .key = "verify.done_bytes", .only = VERIFIABLE },
	{ "remus_verify_size_bytes", GAUGE, "bytes",
	  "The size of all disks that verification compares.",
	  .key = "verify.total_bytes", .only = VERIFIABLE },
	{ "remus_verify_differed_bytes", GAUGE, "bytes",
	  "Data that the latest verification found to differ, repaired or not.",
	  .key = "verify.differed_bytes", .only = VERIFIABLE },
	{ "remus_verify_unrepaired_bytes", GAUGE, "bytes",
	  "Data currently known to differ between the two nodes' disks.",
	  .key = "verify.unrepaired_bytes", .only = VERIFIABLE },
	{ "remus_verify_unreadable_bytes", GAUGE, "bytes",
	  "Data that the latest verification could not read on the primary.",
	  .key = "verify.unreadable_bytes", .only = VERIFIABLE },
	{ "remus_verify_repaired_bytes", COUNTER, "bytes",
	  "Data repaired on either node by all verifications.",
	  .key = "verify.repaired_bytes", .only = VERIFIABLE },
	{ "remus_witnesses", STATES, "",
	  "Whether a majority of the witnesses answers this node.",
	  .key = "witnesses", .states = "none reached lost" },
	{ "remus_recoveries", COUNTER, "",
	  "Crashes that programs in the guest have survived on this node.",
	  .key = "recoveries", .only = PRIMARY },
	{ "remus_generation", GAUGE, "",
	  "Generation of the ticket, the record of which node may run the VM.",
	  .key = "generation" },
	{ "remus_memory_bytes", GAUGE, "bytes",
	  "Memory of the guest.",
	  .key = "memory_bytes" },
	{ "remus_resident_memory_bytes", GAUGE, "bytes",
	  "Memory of remusd itself.",
	  .key = "rss_bytes" },
	{ "remus_archive_failing", GAUGE, "",
	  "Whether the scheduled archive has failed on this node, or is overdue.",
	  .key = "failing", .only = SCHEDULED },
	{ "remus_archive_timestamp_seconds", GAUGE, "seconds",
	  "The moment of the newest scheduled archive; 0: none is known.",
	  .key = "time", .only = SCHEDULED },
};

/* ---- values ---- */

static bool is(const json_t *status, const char *key, const char *value)
{
	const char *s = json_string_value(json_object_get(status, key));

	return s != NULL && strcmp(s, value) == 0;
}

static double num(const json_t *status, const char *key)
{
	return json_number_value(json_object_get(status, key));
}

/* "outer.inner" */
static const json_t *member(const json_t *status, const char *key)
{
	const char *dot = strchr(key, '.');
	char outer[32];

	if (dot == NULL)
		return json_object_get(status, key);
	snprintf(outer, sizeof(outer), "%.*s", (int)(dot - key), key);
	return json_object_get(json_object_get(status, outer), dot + 1);
}

static bool has_meaning(const struct family *m, const struct metrics_vm *vm)
{
	const json_t *status = vm->status;

	if (m->only == SCHEDULED)
		return vm->schedule != NULL;
	if (status == NULL)
		return strcmp(m->name, "remus_spare") == 0 ||
		       (strcmp(m->name, "remus_up") == 0 && !vm->spare);
	switch (m->only) {
	case ALWAYS:
	case SCHEDULED: return true;
	case PRIMARY: return status_view(status).role == SEEN_PRIMARY;
	case VERIFIABLE:
		return member(status, "verify") != NULL &&
		       !is(member(status, "verify"), "state", "none");
	case COPYING: return num(status, "sync_total_pages") > 0;
	case NOT_EMPTY: return json_string_length(member(status, m->key)) > 0;
	}
	return false;
}

/* ---- text ---- */

static void put_text(FILE *f, const char *s)
{
	for (; s != NULL && *s != '\0'; s++) {
		if (*s == '\n')
			fputs("\\n", f);
		else if (*s == '"' || *s == '\\')
			fprintf(f, "\\%c", *s);
		else
			putc(*s, f);
	}
}

/* One sample; `label` may be "". */
static void put_sample(FILE *f, const char *name, const char *end, const struct metrics_vm *vm,
		       const char *label, const char *value, double v)
{
	fprintf(f, "%s%s{vm=\"", name, end);
	put_text(f, vm->vm);
	fputs("\",node=\"", f);
	put_text(f, vm->node);
	if (*label != '\0')
		fprintf(f, "\",%s=\"", label);
	put_text(f, value);
	fprintf(f, "\"} %.15g\n", v);
}

static void put_states(FILE *f, const struct family *m, const struct metrics_vm *vm)
{
	const char *now = json_string_value(member(vm->status, m->key));
	char all[80], *save = NULL;

	if (now == NULL)
		return;
	snprintf(all, sizeof(all), "%s", m->states);
	for (char *s = strtok_r(all, " ", &save); s != NULL; s = strtok_r(NULL, " ", &save))
		put_sample(f, m->name, "", vm, m->name, s, strcmp(now, s) == 0);
}

static void put_value(FILE *f, const struct family *m, const struct metrics_vm *vm)
{
	const json_t *v = member(m->only == SCHEDULED ? vm->schedule : vm->status, m->key);
	double factor = m->factor == 0 ? 1 : m->factor;
	const char *end = m->kind == COUNTER ? "_total" : "";

	if (strcmp(m->name, "remus_up") == 0)
		put_sample(f, m->name, "", vm, "", "", vm->status != NULL);
	else if (strcmp(m->name, "remus_spare") == 0)
		put_sample(f, m->name, "", vm, "", "", vm->spare);
	else if (strcmp(m->name, "remus_protected") == 0)
		put_sample(f, m->name, "", vm, "", "",
			   status_view(vm->status).is_protected);
	else if (m->only == COPYING)
		put_sample(f, m->name, "", vm, "", "", num(vm->status, "sync_done_pages") /
			   num(vm->status, "sync_total_pages"));
	else if (json_is_boolean(v))
		put_sample(f, m->name, "", vm, "", "", json_is_true(v));
	else if (json_is_number(v))
		put_sample(f, m->name, end, vm, "", "", json_number_value(v) * factor);
}

static void put_vm(FILE *f, const struct family *m, const struct metrics_vm *vm)
{
	const json_t *v = member(vm->status, m->key);

	if (m->kind == STATES) {
		put_states(f, m, vm);
	} else if (m->kind == SUMMARY) {
		if (!json_is_object(v))
			return;
		put_sample(f, m->name, "", vm, "quantile", "0.5", num(v, "p50") * m->factor);
		put_sample(f, m->name, "", vm, "quantile", "0.99", num(v, "p99") * m->factor);
	} else if (m->kind == INFO) {
		if (json_is_string(v))
			put_sample(f, m->name, "_info", vm, m->key, json_string_value(v), 1);
	} else {
		put_value(f, m, vm);
	}
}

/* The older format has neither units nor sets of states, and calls a counter by the name of
 * its samples. */
static void put_head(FILE *f, const struct family *m, enum metrics_format format)
{
	static const char *const types[] = {
		[GAUGE] = "gauge",     [COUNTER] = "counter", [SUMMARY] = "summary",
		[STATES] = "stateset", [INFO] = "info",
	};
	bool old = format == METRICS_PROMETHEUS;
	const char *end = "";

	if (old && m->kind == COUNTER)
		end = "_total";
	else if (old && m->kind == INFO)
		end = "_info";
	fprintf(f, "# HELP %s%s %s\n", m->name, end, m->help);
	fprintf(f, "# TYPE %s%s %s\n", m->name, end, old && m->kind >= STATES ? "gauge"
									      : types[m->kind]);
	if (!old && *m->unit != '\0')
		fprintf(f, "# UNIT %s %s\n", m->name, m->unit);
}

static void put_family(FILE *f, const struct family *m, const struct metrics_vm *vms, size_t n,
		       enum metrics_format format)
{
	bool begun = false;

	for (size_t i = 0; i < n; i++) {
		if (!has_meaning(m, &vms[i]))
			continue;
		if (!begun)
			put_head(f, m, format);
		begun = true;
		put_vm(f, m, &vms[i]);
	}
}

void metrics_write(FILE *f, const struct metrics_vm *vms, size_t n, enum metrics_format format)
{
	static const struct family build = {
		"remus_build", INFO, "", "Version of the remusctl that exports these metrics.",
		.key = "",
	};

	put_head(f, &build, format);
	fprintf(f, "remus_build_info{version=\"%s\"} 1\n", remus_version);
	for (size_t i = 0; i < ARRAY_LEN(families); i++)
		put_family(f, &families[i], vms, n, format);
	if (format == METRICS_OPENMETRICS)
		fputs("# EOF\n", f);
}

const char *metrics_content_type(enum metrics_format format)
{
	return format == METRICS_OPENMETRICS
		       ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
		       : "text/plain; version=0.0.4; charset=utf-8";
}
