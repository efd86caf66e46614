/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_status.c - all of a machine's status, as a page for people. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "command/remusd_replies.h"
#include "remusctl.h"

static void row_us(FILE *f, const char *title, struct spread us)
{
	char a[32], b[32], c[32];

	fprintf(f, "  %-10s p50 %s, p99 %s, max %s\n", title, show_us(us.p50, a, sizeof(a)),
		show_us(us.p99, b, sizeof(b)), show_us(us.max, c, sizeof(c)));
}

static void rows_peer(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const struct status_view v = status_view(s);
	char rtt[32];

	fprintf(f, "  %-10s %s %s, %s", "peer", st.peer,
		st.peer_address,
		v.link_up ? "connected" : "not connected");
	if (v.link_up && st.rtt_us > 0)
		fprintf(f, ", round trip %s",
			show_us(st.rtt_us, rtt, sizeof(rtt)));
	fprintf(f, "\n  %-10s %s, generation %" PRIu64 "%s\n", "ticket",
		st.ticket, st.generation,
		v.witnesses == SEEN_LOST ? "; no majority of the witnesses answers" : "");
}

static void row_version(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const char *own = st.version, *peer = st.peer_version;

	if (*peer == '\0')
		fprintf(f, "  %-10s %s\n", "version", own);
	else if (strcmp(own, peer) == 0)
		fprintf(f, "  %-10s %s on both nodes\n", "version", own);
	else
		fprintf(f, "  %-10s %s; %s runs %s\n", "version", own, st.peer, peer);
}

/* Where there are any: what a copy still has to bring over, and what is wrong. */
static void row_disks(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const struct status_view v = status_view(s);
	const char *peer = st.peer;
	const char *condition = st.disks_condition;
	char differ[32];

	if (strcmp(condition, "changed") == 0 || strcmp(condition, "replaced") == 0)
		fprintf(f, "  %-10s %s by another program: see remus-disks(7)\n", "disks", condition);
	else if (v.disks == SEEN_GOOD && v.shared == SEEN_PROVEN)
		fprintf(f, "  %-10s shared with %s: proven\n", "disks", peer);
	else if (v.disks == SEEN_GOOD && v.shared == SEEN_UNPROVEN)
		fprintf(f, "  %-10s shared with %s: not proven; that needs a connection, and "
			"this version on both nodes\n", "disks", peer);
	else if (v.disks == SEEN_GOOD)
		fprintf(f, "  %-10s %s may differ from %s's\n", "disks",
			show_bytes((double)st.disks_differ_bytes,
				   differ, sizeof(differ)), peer);
	else if (v.disks == SEEN_TORN)
		fprintf(f,
			"  %-10s inconsistent: the VM cannot boot from them until a sync "
			"completes\n", "disks");
	else if (v.disks == SEEN_FAILING)
		fprintf(f,
			"  %-10s a disk was changed or replaced, or the disk store has failed: "
			"see the log\n", "disks");
}

static void rows_audit(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const char *audit = st.memory_audit;
	uint64_t passes = st.memory_audit_passes;
	uint64_t age_s = st.memory_audit_age_ms / 1000;
	const char *limit = strcmp(audit, "partial") == 0
				    ? "; the hypervisor's dirty log is not checked" : "";

	if (strcmp(audit, "failing") == 0)
		fprintf(f, "  %-10s not checked: it cannot be read, see the log\n", "memory");
	else if ((strcmp(audit, "on") == 0 || *limit != '\0') && passes == 0)
		fprintf(f, "  %-10s first audit running for %" PRIu64 " s%s\n", "memory", age_s, limit);
	else if (strcmp(audit, "on") == 0 || *limit != '\0')
		fprintf(f, "  %-10s audit %" PRIu64 " completed %" PRIu64 " s ago%s\n", "memory", passes, age_s,
			limit);
	if (st.memory_mismatches > 0)
		fprintf(f, "  %-10s %s (%" PRIu64 " in all; see MEMORY AUDIT in remusctl(8))\n", "ALARM",
			st.memory_alarm, st.memory_mismatches);
}

static void row_clock(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const char *clock = st.clock, *why = st.clock_reason;

	if (strcmp(clock, "kept") == 0 && why[0] != '\0')
		fprintf(f, "  %-10s kvmclock keeps time, the HPET does not: %s\n", "clock", why);
	else if (strcmp(clock, "kept") == 0)
		fprintf(f, "  %-10s the guest keeps time\n", "clock");
	else if (strcmp(clock, "loses") == 0)
		fprintf(f, "  %-10s loses time, now %.1f s a minute: %s\n", "clock",
			(double)st.clock_loss_ppm * 60 / 1e6, why);
}

static void rows_interval(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	static const struct {
		const char *limit, *cause;
	} causes[] = {
		{ "pause", "pauses would take more than a third of the guest's time" },
		{ "link", "sending a checkpoint takes longer than the interval" },
		{ "ack", "the backup's acknowledgements come too late" },
		{ "host", "remusd is not scheduled in time on this host" },
	};
	const char *limit = st.interval_limit;
	char actual[32];

	for (size_t i = 0; i < sizeof(causes) / sizeof(*causes); i++) {
		if (strcmp(limit, causes[i].limit) != 0)
			continue;
		fprintf(f, "  %-10s not kept: a checkpoint comes every %s (limit: %s)\n", "interval",
			show_us(st.interval_actual_us, actual, sizeof(actual)), limit);
		fprintf(f, "  %-10s %s: see remus-troubleshooting(7)\n", "", causes[i].cause);
	}
}

static void rows_throttle(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	static const struct {
		const char *limit, *cause;
	} causes[] = {
		{ "link", "the link carries" },
		{ "cpu", "this host encodes" },
		{ "backup", "the backup can process" },
	};
	const char *limit = st.throttle_limit;
	const char *disks = st.disks_limit;

	if (*disks != '\0' && strcmp(disks, "none") != 0)
		fprintf(f, "  %-10s disk requests wait (limit: %s): see remus-troubleshooting(7)\n",
			"throttled", disks);
	if (json_is_true(json_object_get(s, "throttle_refused")))
		fprintf(f,
			"  %-10s the guest cannot be throttled, so pauses may be long: see "
			"remus-troubleshooting(7)\n", "throttle");
	for (size_t i = 0; i < sizeof(causes) / sizeof(*causes); i++) {
		if (strcmp(limit, causes[i].limit) != 0)
			continue;
		fprintf(f, "  %-10s the vCPUs are stopped %.1f %% of the time (limit: %s)\n",
			"throttled", (double)st.throttle_ppm / 1e4, limit);
		fprintf(f, "  %-10s the guest writes more than %s: see remus-troubleshooting(7)\n",
			"", causes[i].cause);
	}
}

static void rows_places(FILE *f, const char *label, const json_t *places)
{
	const json_t *p;
	char n[32];
	size_t i;

	json_array_foreach(places, i, p)
		fprintf(f, "  %-10s disk%" PRIu64 ": within %s from byte %" PRIu64 "\n", i == 0 ? label : "",
			disk_place_of(p).disk, show_bytes((double)disk_place_of(p).bytes, n, sizeof(n)),
			disk_place_of(p).offset);
}

static void rows_bad_places(FILE *f, const json_t *status)
{
	const json_t *v = json_object_get(status, "verify"), *risks = json_object_get(v, "risks");
	const char *vm = remusd_status_of(status).vm;

	for (size_t i = 0; i < json_array_size(risks); i++)
		fprintf(f, "  %-10s %s\n", "risk", json_string_value(json_array_get(risks, i)));
	rows_places(f, "unreadable", json_object_get(v, "unread"));
	rows_places(f, "differing", json_object_get(v, "disputed"));
	if (!json_is_true(json_object_get(v, "awaits_order")))
		return;
	fprintf(f, "  %-10s the cause is unknown, so neither node's data are overwritten\n", "");
	fprintf(f, "  %-10s if the primary's are right: run 'remusctl source %s' there\n", "", vm);
	fprintf(f, "  %-10s if the backup's are right: shut the guest down, run 'remusctl source %s' "
		"there, and boot it\n", "", vm);
	fprintf(f, "  %-10s if the primary fails first, the backup takes over with its own data\n",
		"");
}

static void rows_epochs(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	uint64_t total = st.sync_total_pages;

	fprintf(f, "  %-10s %" PRIu64 " committed; %" PRIu64 " checkpoints, one %severy "
		"%" PRIu64 " ms; lag %" PRIu64 " ms\n", "epoch",
		st.epoch_committed, st.epochs,
		json_is_true(json_object_get(s, "interval_auto")) ?
			"when output waits, else " : "",
		st.interval_ms, st.lag_ms);
	rows_interval(f, s);
	rows_throttle(f, s);
	if (status_view(s).state == SEEN_SYNCING && total > 0)
		fprintf(f, "  %-10s %" PRIu64 " of %" PRIu64 " pages\n", "sync",
			st.sync_done_pages, total);
	row_us(f, "pause", st.pause_us);
	fprintf(f, "  %-10s p50 %" PRIu64 ", p99 %" PRIu64 ", max %" PRIu64 " pages\n", "dirty",
		st.dirty_pages.p50,
		st.dirty_pages.p99,
		st.dirty_pages.max);
	row_us(f, "ack", st.ack_us);
	row_clock(f, s);
	rows_audit(f, s);
	row_disks(f, s);
	if (show_verified(f, "  verified   ", s))
		putc('\n', f);
	rows_bad_places(f, s);
}

static void rows_traffic(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	char raw[32], sent[32], rss[32], threads[32] = "";

	if (st.encode_threads > 1)
		snprintf(threads, sizeof(threads), ", %" PRIu64 " threads",
			 st.encode_threads);
	fprintf(f, "  %-10s %s sent for %s of pages: ratio %.2f, compression "
		"%s, now %s%s\n", "traffic",
		show_bytes((double)st.bytes_sent, sent,
			   sizeof(sent)),
		show_bytes((double)st.bytes_raw, raw, sizeof(raw)),
		json_number_value(json_object_get(s, "ratio")),
		st.compression_mode, st.codec,
		threads);
	fprintf(f, "  %-10s %s, %s: held %" PRIu64 ", released %" PRIu64 ", dropped %" PRIu64 "\n",
		"gate", st.gate.name,
		st.gate.state,
		st.gate.held, st.gate.released,
		st.gate.dropped);
	if (status_view(s).role == SEEN_BACKUP) /* it counts no others */
		fprintf(f, "  %-10s %" PRIu64 " full\n", "resyncs", st.resyncs_full);
	else
		fprintf(f, "  %-10s %" PRIu64 ", %" PRIu64 " of them full\n", "resyncs", st.resyncs,
			st.resyncs_full);
	fprintf(f,
		"  %-10s driver %s, tracker %s, remusd uses %s of "
		"memory\n", "how", st.driver,
		st.tracker,
		show_bytes((double)st.rss_bytes, rss,
			   sizeof(rss)));
	if (st.tracker_reason[0] != '\0')
		fprintf(f, "  %-10s %s\n", "", st.tracker_reason);
	if (st.pause_by_reason[0] != '\0')
		fprintf(f, "  %-10s pauses %s: %s\n", "",
			strcmp(st.pause_by, "qmp") == 0 ? "use QMP" : "stop all devices",
			st.pause_by_reason);
	if (st.pause_fallbacks > 0)
		fprintf(f, "  %-10s %" PRIu64 " pauses stopped all devices, the last one for %s\n", "",
			st.pause_fallbacks, st.pause_fallback_cause);
}

static void row_guest(FILE *f, const json_t *s)
{
	static const struct {
		const char *state, *text;
	} states[] = {
		{ "responding", "its agent responds" },
		{ "silent", "its agent does not respond: is qemu-ga running in the guest?" },
		{ "frozen", "its file systems are frozen for a snapshot" },
		{ "thawing", "its file systems may be frozen until its agent responds" },
	};
	const json_t *addresses = json_object_get(s, "guest_addresses");

	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(remusd_status_of(s).guest_agent, states[i].state) == 0)
			fprintf(f, "  %-10s %s\n", "guest", states[i].text);
	for (size_t i = 0; i < json_array_size(addresses); i++)
		if (json_is_string(json_array_get(addresses, i)))
			fprintf(f, "  %-10s %s\n", i == 0 ? "addresses" : "",
				json_string_value(json_array_get(addresses, i)));
}

static void rows_absent(FILE *f, const json_t *s)
{
	const json_t *device;
	size_t i;

	json_array_foreach(json_object_get(s, "devices_absent"), i, device)
		fprintf(f, "  %-10s %s %s is configured but not in the guest: run %s\n",
			i == 0 ? "half done" : "", absent_device_of(device).kind,
			absent_device_of(device).name,
			strcmp(absent_device_of(device).kind, "cd") == 0 ? "insert or eject again" :
								      "attach or detach again");
}

static void put_rows(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const char *conflict = st.disks_conflict;
	const char *recovery = st.recovery;
	char summary[512], advice[256];

	show_summary(s, summary, sizeof(summary));
	fprintf(f, "%s on %s: %s\n", st.vm, st.node,
		summary);
	if (*show_advice(s, advice, sizeof(advice)) != '\0' &&
	    (*conflict == '\0' || status_view(s).output_waits))
		fprintf(f, "  %-10s %s\n", "next", advice);
	if (*conflict != '\0')
		fprintf(f, "  %-10s %s\n", "next", conflict);
	if (*st.output_held != '\0' && !status_view(s).output_waits)
		fprintf(f, "  %-10s held for %" PRIu64 " ms: %s\n", "output",
			st.output_held_ms, st.output_held);
	rows_peer(f, s);
	row_guest(f, s);
	if (*st.vnc != '\0')
		fprintf(f, "  %-10s VNC at %s on %s\n", "display", st.vnc,
			st.node);
	rows_epochs(f, s);
	rows_traffic(f, s);
	if (*recovery != '\0' && strcmp(recovery, "off") != 0)
		fprintf(f, "  %-10s %s\n", "recovery", recovery);
	if (*st.sandbox_reason != '\0')
		fprintf(f, "  %-10s not in force: %s; see remus-security(7)\n", "sandbox",
			st.sandbox_reason);
	if (*st.unrestored != '\0')
		fprintf(f, "  %-10s %s\n", "lost", st.unrestored);
	if (*st.keeper_error != '\0')
		fprintf(f, "  %-10s %s\n", "keeper", st.keeper_error);
	rows_absent(f, s);
	show_config_rows(f, s);
	row_version(f, s);
}

void show_status(FILE *f, const json_t *s)
{
	char *rows = NULL;
	size_t bytes;
	FILE *draft = open_memstream(&rows, &bytes);

	if (draft != NULL)
		put_rows(draft, s);
	if (draft != NULL && fclose(draft) == 0)
		screen_put_rows(f, rows);
	else
		put_rows(f, s);
	free(rows);
}
