/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_status.c - all of a machine's status, as a page for people. */
#include <stdlib.h>
#include <string.h>

#include "remusctl.h"

static void row_us(FILE *f, const json_t *s, const char *title,
		   const char *key)
{
	char a[32], b[32], c[32];

	fprintf(f, "  %-10s p50 %s, p99 %s, max %s\n", title,
		show_us(show_num2(s, key, "p50"), a, sizeof(a)),
		show_us(show_num2(s, key, "p99"), b, sizeof(b)),
		show_us(show_num2(s, key, "max"), c, sizeof(c)));
}

static void rows_peer(FILE *f, const json_t *s)
{
	const struct status_view v = status_view(s);
	char rtt[32];

	fprintf(f, "  %-10s %s %s, %s", "peer", show_str(s, "peer"),
		show_str(s, "peer_address"),
		v.link_up ? "connected" : "not connected");
	if (v.link_up && show_num(s, "rtt_us") > 0)
		fprintf(f, ", round trip %s",
			show_us(show_num(s, "rtt_us"), rtt, sizeof(rtt)));
	fprintf(f, "\n  %-10s %s, generation %lld%s\n", "ticket",
		show_str(s, "ticket"), show_num(s, "generation"),
		v.witnesses == SEEN_LOST ? "; no majority of the witnesses answers" : "");
}

static void row_version(FILE *f, const json_t *s)
{
	const char *own = show_str(s, "version"), *peer = show_str(s, "peer_version");

	if (*peer == '\0')
		fprintf(f, "  %-10s %s\n", "version", own);
	else if (strcmp(own, peer) == 0)
		fprintf(f, "  %-10s %s on both nodes\n", "version", own);
	else
		fprintf(f, "  %-10s %s; %s runs %s\n", "version", own, show_str(s, "peer"), peer);
}

/* Where there are any: what a copy still has to bring over, and what is wrong. */
static void row_disks(FILE *f, const json_t *s)
{
	const struct status_view v = status_view(s);
	const char *peer = show_str(s, "peer");
	const char *condition = show_str(s, "disks_condition");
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
			show_bytes((double)show_num(s, "disks_differ_bytes"),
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
	const char *audit = show_str(s, "memory_audit");
	long long passes = show_num(s, "memory_audit_passes");
	long long age_s = show_num(s, "memory_audit_age_ms") / 1000;
	const char *limit = strcmp(audit, "partial") == 0
				    ? "; the hypervisor's dirty log is not checked" : "";

	if (strcmp(audit, "failing") == 0)
		fprintf(f, "  %-10s not checked: it cannot be read, see the log\n", "memory");
	else if ((strcmp(audit, "on") == 0 || *limit != '\0') && passes == 0)
		fprintf(f, "  %-10s first audit running for %lld s%s\n", "memory", age_s, limit);
	else if (strcmp(audit, "on") == 0 || *limit != '\0')
		fprintf(f, "  %-10s audit %lld completed %lld s ago%s\n", "memory", passes, age_s,
			limit);
	if (show_num(s, "memory_mismatches") > 0)
		fprintf(f, "  %-10s %s (%lld in all; see MEMORY AUDIT in remusctl(8))\n", "ALARM",
			show_str(s, "memory_alarm"), show_num(s, "memory_mismatches"));
}

static void row_clock(FILE *f, const json_t *s)
{
	const char *clock = show_str(s, "clock"), *why = show_str(s, "clock_reason");

	if (strcmp(clock, "kept") == 0 && why[0] != '\0')
		fprintf(f, "  %-10s kvmclock keeps time, the HPET does not: %s\n", "clock", why);
	else if (strcmp(clock, "kept") == 0)
		fprintf(f, "  %-10s the guest keeps time\n", "clock");
	else if (strcmp(clock, "loses") == 0)
		fprintf(f, "  %-10s loses time, now %.1f s a minute: %s\n", "clock",
			(double)show_num(s, "clock_loss_ppm") * 60 / 1e6, why);
}

static void rows_interval(FILE *f, const json_t *s)
{
	static const struct {
		const char *limit, *cause;
	} causes[] = {
		{ "pause", "pauses would take more than a third of the guest's time" },
		{ "link", "sending a checkpoint takes longer than the interval" },
		{ "ack", "the backup's acknowledgements come too late" },
		{ "host", "remusd is not scheduled in time on this host" },
	};
	const char *limit = show_str(s, "interval_limit");
	char actual[32];

	for (size_t i = 0; i < sizeof(causes) / sizeof(*causes); i++) {
		if (strcmp(limit, causes[i].limit) != 0)
			continue;
		fprintf(f, "  %-10s not kept: a checkpoint comes every %s (limit: %s)\n", "interval",
			show_us(show_num(s, "interval_actual_us"), actual, sizeof(actual)), limit);
		fprintf(f, "  %-10s %s: see remus-troubleshooting(7)\n", "", causes[i].cause);
	}
}

static void rows_throttle(FILE *f, const json_t *s)
{
	static const struct {
		const char *limit, *cause;
	} causes[] = {
		{ "link", "the link carries" },
		{ "cpu", "this host encodes" },
		{ "backup", "the backup can process" },
	};
	const char *limit = show_str(s, "throttle_limit");
	const char *disks = json_string_value(json_object_get(s, "disks_limit"));

	if (disks != NULL && strcmp(disks, "none") != 0)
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
			"throttled", (double)show_num(s, "throttle_ppm") / 1e4, limit);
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
		fprintf(f, "  %-10s disk%lld: within %s from byte %lld\n", i == 0 ? label : "",
			show_num(p, "disk"), show_bytes((double)show_num(p, "bytes"), n, sizeof(n)),
			show_num(p, "offset"));
}

static void rows_bad_places(FILE *f, const json_t *status)
{
	const json_t *v = json_object_get(status, "verify"), *risks = json_object_get(v, "risks");
	const char *vm = show_str(status, "vm");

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
	long long total = show_num(s, "sync_total_pages");

	fprintf(f, "  %-10s %lld committed; %lld checkpoints, one %severy "
		"%lld ms; lag %lld ms\n", "epoch",
		show_num(s, "epoch_committed"), show_num(s, "epochs"),
		json_is_true(json_object_get(s, "interval_auto")) ?
			"when output waits, else " : "",
		show_num(s, "interval_ms"), show_num(s, "lag_ms"));
	rows_interval(f, s);
	rows_throttle(f, s);
	if (status_view(s).state == SEEN_SYNCING && total > 0)
		fprintf(f, "  %-10s %lld of %lld pages\n", "sync",
			show_num(s, "sync_done_pages"), total);
	row_us(f, s, "pause", "pause_us");
	fprintf(f, "  %-10s p50 %lld, p99 %lld, max %lld pages\n", "dirty",
		show_num2(s, "dirty_pages", "p50"),
		show_num2(s, "dirty_pages", "p99"),
		show_num2(s, "dirty_pages", "max"));
	row_us(f, s, "ack", "ack_us");
	row_clock(f, s);
	rows_audit(f, s);
	row_disks(f, s);
	if (show_verified(f, "  verified   ", s))
		putc('\n', f);
	rows_bad_places(f, s);
}

static void rows_traffic(FILE *f, const json_t *s)
{
	char raw[32], sent[32], rss[32], threads[32] = "";

	if (show_num(s, "encode_threads") > 1)
		snprintf(threads, sizeof(threads), ", %lld threads",
			 show_num(s, "encode_threads"));
	fprintf(f, "  %-10s %s sent for %s of pages: ratio %.2f, compression "
		"%s, now %s%s\n", "traffic",
		show_bytes((double)show_num(s, "bytes_sent"), sent,
			   sizeof(sent)),
		show_bytes((double)show_num(s, "bytes_raw"), raw, sizeof(raw)),
		json_number_value(json_object_get(s, "ratio")),
		show_str(s, "compression_mode"), show_str(s, "codec"),
		threads);
	fprintf(f, "  %-10s %s, %s: held %lld, released %lld, dropped %lld\n",
		"gate", show_str(json_object_get(s, "gate"), "name"),
		show_str(json_object_get(s, "gate"), "state"),
		show_num2(s, "gate", "held"), show_num2(s, "gate", "released"),
		show_num2(s, "gate", "dropped"));
	if (status_view(s).role == SEEN_BACKUP) /* it counts no others */
		fprintf(f, "  %-10s %lld full\n", "resyncs", show_num(s, "resyncs_full"));
	else
		fprintf(f, "  %-10s %lld, %lld of them full\n", "resyncs", show_num(s, "resyncs"),
			show_num(s, "resyncs_full"));
	fprintf(f,
		"  %-10s driver %s, tracker %s, remusd uses %s of "
		"memory\n", "how", show_str(s, "driver"),
		show_str(s, "tracker"),
		show_bytes((double)show_num(s, "rss_bytes"), rss,
			   sizeof(rss)));
	if (show_str(s, "tracker_reason")[0] != '\0')
		fprintf(f, "  %-10s %s\n", "", show_str(s, "tracker_reason"));
	if (show_str(s, "pause_by_reason")[0] != '\0')
		fprintf(f, "  %-10s pauses %s: %s\n", "",
			strcmp(show_str(s, "pause_by"), "qmp") == 0 ? "use QMP" : "stop all devices",
			show_str(s, "pause_by_reason"));
	if (show_num(s, "pause_fallbacks") > 0)
		fprintf(f, "  %-10s %lld pauses stopped all devices, the last one for %s\n", "",
			(long long)show_num(s, "pause_fallbacks"), show_str(s, "pause_fallback_cause"));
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
		if (strcmp(show_str(s, "guest_agent"), states[i].state) == 0)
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
			i == 0 ? "half done" : "", show_str(device, "kind"),
			show_str(device, "name"),
			strcmp(show_str(device, "kind"), "cd") == 0 ? "insert or eject again" :
								      "attach or detach again");
}

static void put_rows(FILE *f, const json_t *s)
{
	const char *conflict = show_str(s, "disks_conflict");
	const char *recovery = show_str(s, "recovery");
	char summary[512], advice[256];

	show_summary(s, summary, sizeof(summary));
	fprintf(f, "%s on %s: %s\n", show_str(s, "vm"), show_str(s, "node"),
		summary);
	if (*show_advice(s, advice, sizeof(advice)) != '\0' &&
	    (*conflict == '\0' || status_view(s).output_waits))
		fprintf(f, "  %-10s %s\n", "next", advice);
	if (*conflict != '\0')
		fprintf(f, "  %-10s %s\n", "next", conflict);
	if (*show_str(s, "output_held") != '\0' && !status_view(s).output_waits)
		fprintf(f, "  %-10s held for %lld ms: %s\n", "output",
			show_num(s, "output_held_ms"), show_str(s, "output_held"));
	rows_peer(f, s);
	row_guest(f, s);
	if (*show_str(s, "vnc") != '\0')
		fprintf(f, "  %-10s VNC at %s on %s\n", "display", show_str(s, "vnc"),
			show_str(s, "node"));
	rows_epochs(f, s);
	rows_traffic(f, s);
	if (*recovery != '\0' && strcmp(recovery, "off") != 0)
		fprintf(f, "  %-10s %s\n", "recovery", recovery);
	if (*show_str(s, "sandbox_reason") != '\0')
		fprintf(f, "  %-10s not in force: %s; see remus-security(7)\n", "sandbox",
			show_str(s, "sandbox_reason"));
	if (*show_str(s, "unrestored") != '\0')
		fprintf(f, "  %-10s %s\n", "lost", show_str(s, "unrestored"));
	if (*show_str(s, "keeper_error") != '\0')
		fprintf(f, "  %-10s %s\n", "keeper", show_str(s, "keeper_error"));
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
