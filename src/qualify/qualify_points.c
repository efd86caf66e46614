/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qualify_points.c - see qualify.h, and QUALIFY in remusctl(8). */
#include <errno.h>
#include <stdarg.h>

#include "qualify.h"
#include "util.h"

#define CPU "cpu = qemu64,tsc-deadline=on"
#define HYPERV ",hv-relaxed=on,hv-time=on,hv-vpindex=on,hv-synic=on,hv-stimer=on"
#define WINDOW_MS 2200
/* A host that is busy for a moment delays interrupts; a timer that is broken stays so. */
#define WINDOWS 3
/* Those of remus-checkpoints(7). */
#define CLOCK_MS 50
#define CLOCK_AFTER_MS 250
#define LINE_BYTES 512

static void report(struct qualify *q, enum verdict v, const char *point, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

static void report(struct qualify *q, enum verdict v, const char *point, const char *fmt, ...)
{
	char text[2048];
	va_list ap;

	q->passed += v == PASSED;
	q->failed += v == FAILED;
	q->skipped += v == SKIPPED;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	q->on_point(v, point, text);
}

/* True if `rc` is a success. */
static bool went_well(struct qualify *q, const char *point, int rc)
{
	if (rc < 0)
		report(q, FAILED, point, "%s", q->err);
	return rc == 0;
}

/* ---- timers and clocks ---- */

struct timers {
	bool good[QUALIFY_TIMERS];
	char line[QUALIFY_TIMERS][48];
	struct reading last;
};

static int watch_timers(struct qualify *q, struct timers *t)
{
	bool all = false;
	int rc;

	*t = (struct timers){ 0 };
	rc = qualify_read(q, 0, &t->last);
	for (int window = 0; rc == 0 && !all && window < WINDOWS; window++) {
		const struct reading from = t->last;

		rc = qualify_read(q, WINDOW_MS, &t->last);
		all = true;
		for (size_t i = 0; rc == 0 && i < QUALIFY_TIMERS; i++) {
			const struct guest_timer *g = &qualify_timers[i];

			t->good[i] = t->good[i] || !qualify_has(&from, g->feature) ||
				     qualify_judge_timer(g, &from, &t->last, t->line[i],
							 sizeof(t->line[i]));
			all = all && t->good[i];
		}
	}
	return rc;
}

static int set_interval(struct qualify *q, const char *interval)
{
	return qualify_ask(q, q->primary,
			   json_pack("{s:s, s:s}", "cmd", "set", "interval", interval), NULL);
}

/* Reports Hyper-V's timer, or all others. */
static bool try_timers(struct qualify *q, bool hyperv)
{
	struct timers fixed, automatic;
	int rc = watch_timers(q, &fixed);

	if (rc == 0)
		rc = set_interval(q, "auto");
	if (rc == 0)
		rc = watch_timers(q, &automatic);
	if (rc == 0)
		rc = set_interval(q, "25ms");
	for (size_t i = 0; rc == 0 && i < QUALIFY_TIMERS; i++) {
		const struct guest_timer *g = &qualify_timers[i];

		if ((g->feature == HAS_SYNIC) != hyperv)
			continue;
		if (!qualify_has(&fixed.last, g->feature))
			report(q, SKIPPED, g->name, "the guest's CPU has none");
		else
			report(q, fixed.good[i] && automatic.good[i] ? PASSED : FAILED, g->name,
			       "interrupts: %s at 25 ms, %s with auto", fixed.line[i],
			       automatic.line[i]);
	}
	return went_well(q, "timers", rc);
}

static bool try_clock(struct qualify *q, const struct reading *from)
{
	char line[LINE_BYTES];
	struct reading to;
	bool good;

	if (!went_well(q, "clock", qualify_read(q, WINDOW_MS, &to)))
		return false;
	good = qualify_judge_clock(from, &to, CLOCK_MS, line, sizeof(line));
	report(q, good ? PASSED : FAILED, "clock", "%s", line);
	return true;
}

/* ---- the guest changes hosts ---- */

static int move(struct qualify *q, json_t **reply)
{
	int rc = qualify_command(q, q->primary, "move", reply);

	q->primary = !q->primary;
	return rc < 0 ? rc : qualify_await_protection(q);
}

static int take_over(struct qualify *q, json_t **reply)
{
	int rc = qualify_call(q, q->primary, json_pack("{s:s}", "op", "kill"), NULL);

	q->primary = !q->primary;
	return rc < 0 ? rc :
			qualify_ask(q, q->primary,
				    json_pack("{s:s, s:b}", "cmd", "activate", "peer_is_dead", 1),
				    reply);
}

/* What is wrong with the guest on its new host; "": nothing. */
static void judge_arrival(const struct reading *before, const struct timers *after, char *line,
			  size_t bytes)
{
	if (!qualify_judge_memory(before, &after->last, line, bytes) ||
	    !qualify_judge_clock(before, &after->last, CLOCK_AFTER_MS, line, bytes))
		return;
	line[0] = '\0';
	for (size_t i = 0; i < QUALIFY_TIMERS; i++)
		if (!after->good[i])
			snprintf(line, bytes, "the %s has had %s interrupts",
				 qualify_timers[i].name, after->line[i]);
}

static int await_a_round(struct qualify *q, const struct reading *from, struct reading *last)
{
	int rc = 0;

	while (rc == 0 && last->word[BOARD_STEPS] - from->word[BOARD_STEPS] < RING_STEPS)
		rc = qualify_read(q, 100, last);
	return rc;
}

static bool try_change(struct qualify *q, const char *point,
		       int (*change)(struct qualify *q, json_t **reply))
{
	char fault[LINE_BYTES], took[32];
	struct reading before, arrived;
	struct timers after;
	json_t *reply = NULL;
	int rc = qualify_read(q, 0, &before);

	if (rc == 0)
		rc = qualify_command(q, q->primary, "checkpoint", NULL);
	if (rc == 0)
		rc = change(q, &reply);
	if (rc == 0)
		rc = qualify_read(q, 0, &arrived);
	if (rc == 0)
		rc = watch_timers(q, &after);
	if (rc == 0)
		rc = await_a_round(q, &arrived, &after.last);
	show_us((long long)site_reply_of(reply).took_us, took, sizeof(took));
	json_decref(reply);
	if (!went_well(q, point, rc))
		return false;
	if (qualify_judge_memory(&before, &arrived, fault, sizeof(fault)))
		judge_arrival(&before, &after, fault, sizeof(fault));
	report(q, fault[0] == '\0' ? PASSED : FAILED, point, "to %s in %s: %s",
	       qualify_host(q, q->primary), took,
	       fault[0] == '\0' ? "memory, clocks and timers are right" : fault);
	return true;
}

/* ---- the guests ---- */

static bool report_cost(struct qualify *q)
{
	char a[32], b[32], c[32], d[32];
	long long ack, interval_us;
	json_t *s;

	if (!went_well(q, "checkpoints", qualify_command(q, q->primary, "status", &s)))
		return false;
	ack = site_reply_of(s).ack_us.p50;
	interval_us = (long long)site_reply_of(s).interval_ms * 1000;
	report(q, status_view(s).is_protected ? PASSED : FAILED, "checkpoints",
	       "%s, tracker %s; pause %s, p99 %s; a reply waits %s, or %s with auto%s%s",
	       site_reply_of(s).state, site_reply_of(s).tracker,
	       show_us(site_reply_of(s).pause_us.p50, a, sizeof(a)),
	       show_us(site_reply_of(s).pause_us.p99, b, sizeof(b)),
	       show_us(interval_us / 2 + ack, c, sizeof(c)),
	       show_us(site_reply_of(s).pause_us.p50 + ack, d, sizeof(d)),
	       *site_reply_of(s).unfit != '\0' ? "; " : "", site_reply_of(s).unfit);
	json_decref(s);
	return true;
}

/* False: no guest can be protected, so the other points would only repeat that. */
static bool try_plain_guest(struct qualify *q)
{
	struct reading first;
	int rc;

	q->primary = HERE;
	rc = qualify_boot(q, CPU "\n", QUALIFY_PLAIN);
	if (rc == 0)
		rc = qualify_read(q, 0, &first);
	if (!went_well(q, "protection", rc))
		return false;
	report(q, PASSED, "protection", "from %s to %s", q->site[HERE].address,
	       q->site[THERE].address);
	if (try_timers(q, false) && try_clock(q, &first) && report_cost(q) &&
	    try_change(q, "move", move))
		(void)try_change(q, "takeover", take_over);
	return true;
}

static void try_hyperv_guest(struct qualify *q)
{
	int rc;

	q->primary = THERE;
	if (strcmp(q->accel, "kvm") != 0) {
		report(q, SKIPPED, "Hyper-V", "it needs KVM");
		return;
	}
	rc = qualify_boot(q, CPU HYPERV "\n", QUALIFY_PLAIN);
	if (rc == -ENOTSUP)
		report(q, SKIPPED, "Hyper-V", "%s", q->err);
	else if (went_well(q, "Hyper-V", rc) && try_timers(q, true) &&
		 try_change(q, "Hyper-V move", move))
		(void)try_change(q, "Hyper-V takeover", take_over);
}

/* Until so many pauses are audited, or one has missed a page. */
static int await_audit(struct qualify *q, long long pauses, json_t **sums)
{
	uint64_t patience = 1000 * NS_PER_MS * q->timeout_s, end = now_mono_ns() + patience;
	struct reading r;
	long long before = 0;
	int rc;

	while ((rc = qualify_read(q, 200, &r)) == 0 &&
	       (rc = qualify_call(q, q->primary, json_pack("{s:s}", "op", "audit"), sums)) == 0) {
		long long now = (long long)site_reply_of(*sums).pauses;

		if (now >= pauses || (long long)site_reply_of(*sums).missed > 0)
			break;
		json_decref(*sums);
		if (now > before)
			end = now_mono_ns() + patience;
		before = now;
		if (now_mono_ns() >= end)
			return set_err(q->err, sizeof(q->err), -ETIMEDOUT,
				       "the checkpoints have stopped");
	}
	return rc;
}

static void try_tracker(struct qualify *q, const char *tracker)
{
	char lines[128], point[32];
	json_t *sums = NULL;
	int rc;

	snprintf(point, sizeof(point), "tracker %s", tracker);
	snprintf(lines, sizeof(lines), CPU "\ninterval = 10ms\ntracker = %s\n", tracker);
	rc = qualify_boot(q, lines, QUALIFY_AUDITED);
	if (rc == -ENOTSUP) {
		report(q, SKIPPED, point, "%s", q->err);
		return;
	}
	if (rc == 0)
		rc = await_audit(q, (q->pauses + 1) / SITES, &sums);
	if (!went_well(q, point, rc))
		return;
	report(q,
	       (long long)site_reply_of(sums).missed == 0 &&
			       (long long)site_reply_of(sums).changed > 0 ?
		       PASSED :
		       FAILED,
	       point, "%s: missed %lld of %lld changed pages in %lld pauses",
	       qualify_host(q, q->primary), (long long)site_reply_of(sums).missed,
	       (long long)site_reply_of(sums).changed, (long long)site_reply_of(sums).pauses);
	json_decref(sums);
}

/* ---- the admission of a QEMU ---- */

static int devices_work(struct qualify *q)
{
	return qualify_call(q, q->primary, json_pack("{s:s}", "op", "devices"), NULL);
}

/* Otherwise a takeover would prove nothing about them. */
static int pauses_are_short(struct qualify *q)
{
	json_t *s;
	int rc = qualify_command(q, q->primary, "checkpoint", NULL);

	if (rc == 0)
		rc = qualify_command(q, q->primary, "status", &s);
	if (rc != 0)
		return rc;
	if (site_reply_of(s).pause_by_reason[0] != '\0')
		rc = set_err(q->err, sizeof(q->err), -ENOTSUP, "%s has no short pauses: %s",
			     qualify_host(q, q->primary), site_reply_of(s).pause_by_reason);
	json_decref(s);
	return rc;
}

static int take_devices_over(struct qualify *q)
{
	int rc = devices_work(q);

	if (rc == 0)
		rc = pauses_are_short(q);
	if (rc == 0)
		rc = take_over(q, NULL);
	if (rc == 0)
		rc = qualify_rejoin(q);
	return rc < 0 ? rc : devices_work(q);
}

static void try_devices(struct qualify *q)
{
	int rc;

	q->primary = HERE;
	rc = qualify_boot(q, CPU "\n", QUALIFY_DEVICES);
	for (unsigned int i = 0; rc == 0 && i < q->takeovers; i++)
		rc = take_devices_over(q);
	if (went_well(q, "devices", rc))
		report(q, PASSED, "devices", "all are right after %u takeovers", q->takeovers);
}

static void admit(struct qualify *q)
{
	if (q->failed == 0)
		try_devices(q);
	if (q->failed > 0) {
		report(q, SKIPPED, "admission", "a point has failed");
		return;
	}
	for (int i = 0; i < SITES; i++)
		if (went_well(q, "admission",
			      qualify_call(q, i, json_pack("{s:s}", "op", "admit"), NULL)))
			report(q, PASSED, "admission",
			       "%s: QEMU %s has short pauses from each remusd's next start",
			       qualify_host(q, i), site_reply_of(q->site[i].hello).series);
}

void qualify_points(struct qualify *q)
{
	static const char *const trackers[] = { "ring", "log", "pagemap", "soft-dirty", "compare" };

	if (!try_plain_guest(q) || q->lost)
		return;
	try_hyperv_guest(q);
	for (size_t i = 0; i < ARRAY_LEN(trackers); i++)
		for (q->primary = HERE; q->primary < SITES && !q->lost; q->primary++)
			try_tracker(q, trackers[i]);
	if (q->admits)
		admit(q);
}
