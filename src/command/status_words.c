/* SPDX-License-Identifier: GPL-2.0-or-later */
/* status_words.c - a status, as its JSON came from remusd, for people. */
#include <inttypes.h>

#include "command.h"
#include "remusd_replies.h"

long long show_num(const json_t *j, const char *key)
{
	return json_integer_value(json_object_get(j, key));
}

const char *show_str(const json_t *j, const char *key)
{
	const char *s = json_string_value(json_object_get(j, key));

	return s == NULL ? "" : s;
}

const char *show_us(uint64_t us, char *buf, size_t bytes)
{
	if (us < 1000)
		snprintf(buf, bytes, "%" PRIu64 " us", us);
	else if (us < 1000000)
		snprintf(buf, bytes, "%.1f ms", (double)us / 1e3);
	else
		snprintf(buf, bytes, "%.1f s", (double)us / 1e6);
	return buf;
}

const char *show_bytes(double n, char *buf, size_t bytes)
{
	static const char *const units[] = { "B", "kB", "MB", "GB", "TB" };
	unsigned int u = 0;

	for (; n >= 1000.0 && u < 4; u++)
		n /= 1000.0;
	snprintf(buf, bytes, u == 0 ? "%.0f %s" : "%.1f %s", n, units[u]);
	return buf;
}

int show_percent(const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const struct status_view v = status_view(s);
	uint64_t total = st.sync_total_pages, done = st.sync_done_pages;

	if (v.state != SEEN_SYNCING || total == 0 || v.output_waits)
		return -1;
	return (int)((done > total ? total : done) * 100 / total);
}

void show_summary(const json_t *s, char *buf, size_t bytes)
{
	const struct remusd_status st = remusd_status_of(s);
	const char *reason = st.reason;
	int n;

	if (*st.disks_conflict != '\0') /* which is too long for a line */
		reason = "the nodes' disks differ, and the source has to be named";
	if (status_view(s).output_waits) {
		n = snprintf(buf, bytes, "primary, its output waits for %s, "
			     "which is not connected; %" PRIu64 " frames held",
			     st.peer, st.gate.held);
		if (n > 0 && (size_t)n < bytes &&
		    st.output_held_ms >= 1000)
			n += snprintf(buf + n, bytes - (size_t)n, " for %" PRIu64 " s",
				      st.output_held_ms / 1000);
	} else if (status_view(s).is_stale) {
		n = snprintf(buf, bytes, "backup, stale");
	} else {
		n = snprintf(buf, bytes, "%s, %s", st.role,
			     st.state);
	}
	if (n < 0 || (size_t)n >= bytes)
		return;
	if (show_percent(s) >= 0 && *st.waits_for != '\0')
		snprintf(buf + n, bytes - (size_t)n, " %d %% (waits for %s)", show_percent(s),
			 st.waits_for);
	else if (show_percent(s) >= 0 && *reason != '\0')
		snprintf(buf + n, bytes - (size_t)n, " %d %% (%s)", show_percent(s), reason);
	else if (show_percent(s) >= 0)
		snprintf(buf + n, bytes - (size_t)n, " %d %%", show_percent(s));
	else if (*reason != '\0')
		snprintf(buf + n, bytes - (size_t)n, " (%s)", reason);
}

/* Without witnesses, no status of a backup proves that the primary has stopped. */
static void advise_standby(const json_t *s, char *buf, size_t bytes)
{
	const struct remusd_status st = remusd_status_of(s);
	const struct status_view v = status_view(s);
	const char *vm = st.vm, *peer = st.peer;

	if (v.is_stale)
		snprintf(buf, bytes, "this checkpoint is outdated: see remusctl status %s on %s", vm,
			 peer);
	else if (v.witnesses == SEEN_REACHED || v.witnesses == SEEN_LOST)
		snprintf(buf, bytes, "to run it here, if the witnesses agree: remusctl activate %s",
			 vm);
	else if (*st.away != '\0')
		snprintf(buf, bytes,
			 "%s may have run the guest alone while this node was away (%s): see "
			 "remusctl status %s there",
			 peer, st.away, vm);
	else
		snprintf(buf, bytes,
			 "only if %s is certainly off or has handed over, and has not run the guest "
			 "alone: remusctl activate %s --peer-is-dead",
			 peer, vm);
}

const char *show_advice(const json_t *s, char *buf, size_t bytes)
{
	const struct remusd_status st = remusd_status_of(s);
	const struct status_view v = status_view(s);
	const char *vm = st.vm, *peer = st.peer;

	buf[0] = '\0';
	if ((v.output_waits && v.witnesses == SEEN_NO_WITNESSES) || v.last_writes_held)
		snprintf(buf, bytes,
			 "if %s is certainly off: remusctl alone %s "
			 "--peer-is-dead", peer, vm);
	else if (v.output_waits)
		snprintf(buf, bytes,
			 "output resumes when %s is back, or a majority of the witnesses "
			 "agrees", peer);
	else if (*st.disks_conflict != '\0')
		snprintf(buf, bytes, "compare both in remusctl status %s; remusctl source %s on one "
			 "node discards the other's data", vm, vm);
	else if (v.protection_off && v.state != SEEN_FAILED && v.disks != SEEN_FAILING)
		snprintf(buf, bytes, "to replicate it to %s again: remusctl protect %s --on", peer, vm);
	else if (v.state == SEEN_STANDBY && !v.link_up)
		advise_standby(s, buf, bytes);
	else if (v.role == SEEN_PRIMARY && !v.link_up && *st.reason == '\0' &&
		 v.runs_alone)
		snprintf(buf, bytes, "to replicate it to %s: remusctl protect "
			 "%s", peer, vm);
	else if (v.state == SEEN_FAILED)
		snprintf(buf, bytes,
			 "check whether %s can take over: remusctl status %s there; to boot it "
			 "again: remusctl start %s",
			 peer, vm, vm);
	else if (v.guest_sleeps)
		snprintf(buf, bytes, "the guest sleeps (suspend to RAM): remusctl wake %s", vm);
	return buf;
}
