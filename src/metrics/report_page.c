/* SPDX-License-Identifier: GPL-2.0-or-later */
/* report_page.c - the page around the charts; see report.h. */
#include <math.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "report.h"
#include "status_view.h"

/* Text and lines keep a contrast of 4.5 to 1 in both schemes.  Lines also differ by their
 * dashes, and states by their height, for who sees no colours. */
static const char style[] =
	":root{color-scheme:light dark;--page:#fff;--ink:#1a1d21;--soft:#59616b;--rule:#d9dde2;"
	"--card:#f5f6f8;--good:#1f66c1;--bare:#b65c00;--failed:#c3202f;--none:#eceef1}"
	"@media screen and (prefers-color-scheme:dark){:root{--page:#15181c;--ink:#e8eaed;"
	"--soft:#a5adb7;--rule:#363c44;--card:#1e2227;--good:#7fb2f5;--bare:#f0a04b;"
	"--failed:#ff8088;--none:#262b31}}"
	"*{box-sizing:border-box}"
	"body{margin:0 auto;padding:1.5rem 1rem 3rem;max-width:64rem;background:var(--page);"
	"color:var(--ink);font:1rem/1.5 system-ui,sans-serif}"
	"h1{font-size:1.75rem;line-height:1.2;margin:0;overflow-wrap:anywhere}"
	"h2{font-size:1.25rem;margin:2.5rem 0 .5rem}h3{font-size:1rem;margin:0}p{margin:0}"
	"small,.soft,figcaption p,th{color:var(--soft)}small{font-size:.875rem}"
	".now{margin:.75rem 0;padding:.75rem 1rem;background:var(--card);border-left:.4rem solid;"
	"overflow-wrap:anywhere}.now strong{color:var(--ink)}"
	".c0{fill:var(--good);border-color:var(--good)}"
	".c1{fill:var(--bare);border-color:var(--bare)}"
	".c2{fill:var(--failed);border-color:var(--failed)}.none{fill:var(--none)}"
	".c3{fill:var(--soft);border-color:var(--soft)}"
	"dl{display:grid;grid-template-columns:repeat(auto-fit,minmax(9.5rem,1fr));gap:.75rem;"
	"margin:1.5rem 0 0}dl div{background:var(--card);padding:.75rem 1rem;max-width:18rem}"
	"dt{color:var(--soft);font-size:.875rem}dd{margin:0;font-size:1.375rem;font-weight:600}"
	"dd small{display:block;font-weight:400}"
	"figure{margin:2rem 0 0}figcaption{margin-bottom:.9rem}figcaption p{font-size:.875rem}"
	".legend{margin-bottom:.5rem}.legend span{display:inline-block;margin-right:1.25rem;"
	"color:var(--ink)}"
	".key{width:1.5rem;height:.5rem;margin-right:.4rem;vertical-align:middle}"
	".plot{position:relative;margin-left:3.75rem;padding-bottom:1.5rem}"
	".plot>svg{display:block;width:100%;height:9rem;overflow:visible}"
	".band>svg{height:2.5rem}"
	"path{fill:none;vector-effect:non-scaling-stroke}.grid{stroke:var(--rule)}"
	".l0{stroke:var(--good);stroke-width:2}"
	".l1{stroke:var(--bare);stroke-width:1.75;stroke-dasharray:5 3}"
	".x span,.y span{position:absolute;font-size:.8125rem;color:var(--soft);"
	"font-variant-numeric:tabular-nums}"
	".x{position:absolute;left:0;right:0;bottom:0;height:1.25rem}"
	".x span{transform:translateX(-50%)}"
	".y{position:absolute;right:100%;top:0;height:9rem;"
	"width:3.75rem}.y span{right:.5rem;transform:translateY(-50%);white-space:nowrap}"
	".wide{overflow-x:auto}table{border-collapse:collapse;width:100%;font-size:.9375rem}"
	"th,td{padding:.35rem .75rem .35rem 0;text-align:left;vertical-align:top;"
	"border-bottom:1px solid var(--rule)}td{font-variant-numeric:tabular-nums}"
	"th{font-weight:500}td:first-child{white-space:nowrap}.n td+td,.n th+th{text-align:right}"
	"summary{cursor:pointer;margin:2rem 0 .5rem;font-weight:600}"
	"@media print{body{max-width:none;padding:0;font-size:10pt}figure,tr,.now,dl div{"
	"break-inside:avoid}*{print-color-adjust:exact;-webkit-print-color-adjust:exact}}";

static const char *text_of(const json_t *j, const char *key)
{
	const char *s = json_string_value(json_object_get(j, key));

	return s == NULL ? "" : s;
}

enum time_form { HOUR_OF_DAY, SECOND_OF_DAY, DATE };

static void put_time(FILE *f, int64_t at, enum time_form form)
{
	time_t t = (time_t)at;
	char text[64] = "";
	struct tm tm;

	localtime_r(&t, &tm);
	switch (form) {
	case HOUR_OF_DAY: strftime(text, sizeof(text), "%a %H:00", &tm); break;
	case SECOND_OF_DAY: strftime(text, sizeof(text), "%a %H:%M:%S", &tm); break;
	case DATE: strftime(text, sizeof(text), "%A, %e %B %Y, %H:%M %Z", &tm); break;
	}
	report_html(f, text);
}

/* 3 209 536, with blanks that do not break. */
static void put_count(FILE *f, double n)
{
	char digits[32];
	int len = snprintf(digits, sizeof(digits), "%.0f", n);

	for (int i = 0; i < len; i++)
		fprintf(f, i > 0 && (len - i) % 3 == 0 ? "&#8239;%c" : "%c", digits[i]);
}

static void put_bytes(FILE *f, double n)
{
	static const char *const units[] = { "B", "kB", "MB", "GB", "TB" };
	size_t i = 0;

	for (; n >= 1000 && i + 1 < sizeof(units) / sizeof(*units); i++)
		n /= 1000;
	fprintf(f, i == 0 || n >= 100 ? "%.0f %s" : "%.1f %s", n, units[i]);
}

/* ---- now ---- */

/* Status knows of protect --off; only the history knows why no guest runs. */
static const char *kind_now(const struct report *r)
{
	const struct report_event *last = r->events > 0 ? &r->event[r->events - 1] : NULL;

	if (status_view(r->status).protection_off)
		return "protection-off";
	if (last == NULL || status_view(r->status).link_up ||
	    status_view(r->status).role != SEEN_BACKUP ||
	    strcmp(last->kind, "protection-off") == 0)
		return "";
	return last->kind;
}

static void put_now(FILE *f, const struct report *r)
{
	const struct report_event now = {
		.role = text_of(r->status, "role"),
		.state = text_of(r->status, "state"),
		.link_up = json_is_true(json_object_get(r->status, "link_up")),
		.kind = kind_now(r),
	};
	const char *reason = text_of(r->status, "reason");
	const char *held = text_of(r->status, "output_held");
	size_t at = 0;
	char words[300];

	if (*now.role == '\0')
		snprintf(words, sizeof(words), "None of these nodes runs the guest");
	else if (r->nodes != NULL)
		at = (size_t)snprintf(words, sizeof(words), "%.64s: ", text_of(r->status, "node"));
	if (*now.role != '\0')
		report_words(&now, text_of(r->status, "peer"), words + at, sizeof(words) - at);
	fprintf(f, "<p class=\"now c%d\"><strong>",
		(int)(report_counts(now.kind) ? report_care(now.state, now.link_up) : CARE_UNCOUNTED));
	report_html(f, words);
	fputs("</strong>", f);
	if (*held != '\0')
		reason = held;
	if (*reason != '\0') {
		fputs("<br>", f);
		report_html(f, reason);
	}
	fputs("</p>\n", f);
}

static void put_found(FILE *f, const json_t *verify, const char *key, const char *what)
{
	double bytes = json_number_value(json_object_get(verify, key));

	if (bytes <= 0)
		return;
	putc(' ', f);
	put_bytes(f, bytes);
	fprintf(f, " %s.", what);
}

static void put_verified(FILE *f, const struct report *r)
{
	const json_t *v = json_object_get(r->status, "verify");
	const char *state = text_of(v, "state");
	int64_t at = json_integer_value(json_object_get(v, "completed_at"));
	double total = json_number_value(json_object_get(v, "total_bytes"));

	if (*state == '\0' || strcmp(state, "none") == 0)
		return;
	fputs(at == 0 ? "<p>The disks were never verified" : "<p>The disks were last verified ", f);
	if (at != 0)
		put_time(f, at, DATE);
	fputs(strcmp(state, "idle") == 0 && strcmp(text_of(v, "result"), "equal") == 0 ?
		      ", and were equal." : ".", f);
	if (strcmp(state, "idle") != 0 && total > 0)
		fprintf(f, " A verification is %s at %.0f %%.",
			strcmp(state, "running") == 0 ? "running" : "waiting",
			floor(json_number_value(json_object_get(v, "done_bytes")) * 100 / total));
	put_found(f, v, "differed_bytes", "differed");
	put_found(f, v, "unrepaired_bytes", "are not repaired");
	put_found(f, v, "unreadable_bytes", "could not be read on the primary");
	put_found(f, v, "repaired_bytes", "were repaired by all verifications");
	fputs("</p>\n", f);
}

static void put_head(FILE *f, const struct report *r)
{
	const char *vm = text_of(r->status, "vm");

	fputs("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
	      "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\"><title>", f);
	report_html(f, vm);
	fprintf(f, ": the last day</title><style>%s</style></head>\n<body><header><h1>", style);
	report_html(f, vm);
	fputs("</h1><p class=\"soft\">As seen by ", f);
	report_html(f, r->nodes != NULL ? r->nodes : text_of(r->status, "node"));
	fputs(", ", f);
	put_time(f, r->now, DATE);
	fputs("</p></header><main>\n", f);
}

/* ---- the day in figures ---- */

struct sums {
	size_t primary;
	double seconds, safe_s, held_s, primary_s;
	double no_remusd_s, uncounted_s;
	double epochs, pause_p50_us, pause_p99_us, ack_p99_us, sent, copied, dropped;
};

static double larger(double a, double b)
{
	return a > b ? a : b;
}

static struct sums sum_up(const struct report_minute *m, size_t n)
{
	struct sums s = { 0 };

	for (size_t i = 0; i < n; i++) {
		bool counts = report_counts(m[i].kind);

		s.seconds += counts ? m[i].seconds : 0;
		s.safe_s += counts ? m[i].safe_s : 0;
		s.uncounted_s += counts ? 0 : m[i].seconds;
		s.no_remusd_s += strcmp(m[i].kind, "no-remusd") == 0 ? m[i].seconds : 0;
		if (strcmp(m[i].role, "primary") == 0)
			s.primary_s += (double)report_minute_s(&m[i]);
		s.held_s += m[i].held_s;
		s.primary += strcmp(m[i].role, "primary") == 0;
		s.epochs += m[i].epochs;
		s.pause_p50_us = larger(s.pause_p50_us, m[i].pause_p50_us);
		s.pause_p99_us = larger(s.pause_p99_us, m[i].pause_p99_us);
		s.ack_p99_us = larger(s.ack_p99_us, m[i].ack_p99_us);
		s.sent += m[i].bytes_sent;
		s.copied += m[i].sync_bytes_sent;
		s.dropped += m[i].dropped;
	}
	return s;
}

/* Rounded down: 100 means all of it. */
static double safe_percent(const struct sums *s)
{
	return s->seconds > 0 ? floor(s->safe_s * 10000 / s->seconds) / 100 : 0;
}

static int by_value(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return x < y ? -1 : x > y;
}

/* Of the minutes in which the guest was paused at all. */
static double typical_pause_us(const struct report *r)
{
	double *v = calloc(r->minutes + 1, sizeof(*v)), middle;
	size_t n = 0;

	if (v == NULL)
		return 0;
	for (size_t i = 0; i < r->minutes; i++)
		if (r->minute[i].pause_p50_us > 0)
			v[n++] = r->minute[i].pause_p50_us;
	qsort(v, n, sizeof(*v), by_value);
	middle = v[n / 2]; /* 0 of none */
	free(v);
	return middle;
}

static void put_duration(FILE *f, double seconds)
{
	long long minutes = (long long)seconds / 60;

	if (minutes >= 60)
		fprintf(f, "%lld h %lld min", minutes / 60, minutes % 60);
	else if (minutes >= 2)
		fprintf(f, "%lld min", minutes);
	else
		fprintf(f, "%.0f s", seconds);
}

static void put_time_tile(FILE *f, const char *title, double seconds, const char *note)
{
	if (seconds <= 0)
		return;
	fprintf(f, "<div><dt>%s</dt><dd>", title);
	put_duration(f, seconds);
	fprintf(f, "<small>%s</small></dd></div>", note);
}

static void put_failovers(FILE *f, const struct report *r)
{
	size_t n = 0;
	int64_t last = 0;

	for (size_t i = 0; i < r->events; i++)
		if (strcmp(r->event[i].what, "takeover") == 0) {
			last = r->event[i].at;
			n++;
		}
	if (n == 0)
		return;
	fprintf(f, "<div><dt>Failovers</dt><dd>%zu<small>%slast ", n,
		r->nodes != NULL ? "" : "to this node, ");
	put_time(f, last, SECOND_OF_DAY);
	fputs("</small></dd></div>", f);
}

static void put_tiles(FILE *f, const struct report *r)
{
	struct sums s = sum_up(r->minute, r->minutes);

	fputs("<dl>", f);
	if (s.seconds > 0) {
		fprintf(f, "<div><dt>%s</dt><dd>%g %%<small>of ",
			s.primary > 0 || r->nodes != NULL ? "Protected" : "Ready to take over",
			safe_percent(&s));
		put_duration(f, s.seconds);
		fputs("</small></dd></div>", f);
	}
	put_failovers(f, r);
	put_time_tile(f, "Without remusd", s.no_remusd_s, "counted as not protected");
	put_time_tile(f, "Not counted", s.uncounted_s, "see the events");
	if (s.primary > 0) {
		fprintf(f,
			"<div><dt>Checkpoint pause</dt><dd>%.3g ms<small>99 %% below %.3g "
			"ms</small></dd></div>", typical_pause_us(r) / 1000, s.pause_p99_us / 1000);
		fputs("<div><dt>Checkpoints</dt><dd>", f);
		put_count(f, s.epochs);
		fprintf(f, "<small>%.3g a second</small></dd></div>",
			s.epochs / s.primary_s);
		fputs("<div><dt>Sent</dt><dd>", f);
		put_bytes(f, s.sent + s.copied);
		fputs("<small>", f);
		put_bytes(f, s.copied);
		fputs(" of it for syncs</small></dd></div>", f);
	}
	if (s.primary > 0) {
		fprintf(f, "<div><dt>Output held</dt><dd>%.0f %s<small>",
			s.held_s < 120 ? s.held_s : s.held_s / 60, s.held_s < 120 ? "s" : "min");
		put_count(f, s.dropped);
		fputs(" frames dropped</small></dd></div>", f);
	}
	fputs("</dl>\n", f);
}

/* ---- charts ---- */

#define FIGURE(member) offsetof(struct report_minute, member)

static const struct report_chart charts[] = {
	{ "Checkpoint pause", "How long each checkpoint paused the guest.", "ms",
	  { { "median", FIGURE(pause_p50_us), 1e-3, false },
	    { "99th percentile", FIGURE(pause_p99_us), 1e-3, false } } },
	{ "Replication lag",
	  "How long the guest's replies wait for the backup, at most.", "ms",
	  { { "99 % acknowledged within", FIGURE(ack_p99_us), 1e-3, false },
	    { "oldest state not acknowledged", FIGURE(lag_ms), 1, false } } },
	{ "Memory sent", "Checkpoint traffic before and after compression.", "MB/s",
	  { { "sent", FIGURE(bytes_sent), 1e-6, true },
	    { "before compression", FIGURE(bytes_raw), 1e-6, true } } },
	{ "Checkpoints",
	  "Checkpoints per second; a guest without output needs fewer.", "/s",
	  { { "checkpoints", FIGURE(epochs), 1, true }, { NULL, 0, 0, false } } },
};

static void put_charts(FILE *f, const struct report *r)
{
	fputs("<h2>Protection</h2><p class=\"legend\">"
	      "<span><svg class=\"key\" viewBox=\"0 0 24 8\" aria-hidden=\"true\">"
	      "<rect class=\"c0\" width=\"24\" height=\"8\"/></svg>protected, or ready to take over"
	      "</span><span><svg class=\"key\" viewBox=\"0 0 24 8\" aria-hidden=\"true\">"
	      "<rect class=\"c1\" y=\"3\" width=\"24\" height=\"5\"/></svg>not protected</span>"
	      "<span><svg class=\"key\" viewBox=\"0 0 24 8\" aria-hidden=\"true\">"
	      "<rect class=\"c2\" y=\"3\" width=\"24\" height=\"5\"/></svg>failed</span>"
	      "<span><svg class=\"key\" viewBox=\"0 0 24 8\" aria-hidden=\"true\">"
	      "<rect class=\"c3\" y=\"6\" width=\"24\" height=\"2\"/></svg>not counted</span>"
	      "<span><svg class=\"key\" viewBox=\"0 0 24 8\" aria-hidden=\"true\">"
	      "<rect class=\"none\" width=\"24\" height=\"8\"/></svg>no record</span></p>", f);
	report_band(f, r);
	if (sum_up(r->minute, r->minutes).primary == 0) {
		if (r->nodes != NULL)
			return;
		fputs("<p class=\"soft\">This node was the backup. Checkpoint statistics are on "
		      "the primary: run <code>remusctl report</code> on ", f);
		report_html(f, text_of(r->status, "peer"));
		fputs(".</p>\n", f);
		return;
	}
	for (size_t i = 0; i < sizeof(charts) / sizeof(*charts); i++)
		report_chart(f, r, &charts[i]);
}

/* ---- tables ---- */

static void put_events(FILE *f, const struct report *r)
{
	const char *peer = r->nodes != NULL ? "the backup" : text_of(r->status, "peer");
	char words[300];

	fputs("<h2>Events</h2>", f);
	if (r->events == 0) {
		fputs("<p>Nothing has changed.</p>\n", f);
		return;
	}
	fputs("<div class=\"wide\"><table><thead><tr><th scope=\"col\">Time</th><th "
	      "scope=\"col\">Event</th></tr></thead><tbody>\n", f);
	for (size_t i = r->events; i-- > 0;) {
		const struct report_event *e = &r->event[i];

		report_words(e, peer, words, sizeof(words));
		fputs("<tr><td>", f);
		put_time(f, e->at, SECOND_OF_DAY);
		fputs("</td><td>", f);
		if (r->nodes != NULL) {
			report_html(f, e->node);
			fputs(": ", f);
		}
		fputs(*e->what != '\0' ? "<strong>" : "", f);
		report_html(f, words);
		fputs(*e->what != '\0' ? "</strong>" : "", f);
		if (*e->reason != '\0') {
			fputs("<br><small>", f);
			report_html(f, e->reason);
			fputs("</small>", f);
		}
		fputs("</td></tr>\n", f);
	}
	fputs("</tbody></table></div>\n", f);
}

static void put_hour(FILE *f, const struct report_minute *m, size_t n)
{
	struct sums s = sum_up(m, n);

	fputs("<tr><td>", f);
	put_time(f, m->at, HOUR_OF_DAY);
	if (s.seconds > 0)
		fprintf(f, "</td><td>%g %%", safe_percent(&s));
	else
		fputs("</td><td>not counted", f);
	fprintf(f, "</td><td>%.0f</td><td>%.3g</td><td>%.3g</td><td>%.3g</td><td>",
		s.epochs, s.pause_p50_us / 1000,
		s.pause_p99_us / 1000, s.ack_p99_us / 1000);
	put_bytes(f, s.sent + s.copied);
	fprintf(f, "</td><td>%.0f</td></tr>\n", s.dropped);
}

static void put_hours(FILE *f, const struct report *r)
{
	fputs("<details><summary>By the hour</summary><div class=\"wide\"><table "
	      "class=\"n\"><thead><tr><th scope=\"col\">Hour</th><th "
	      "scope=\"col\">Protected</th><th scope=\"col\">Checkpoints</th><th "
	      "scope=\"col\">Pause, median (ms)</th><th scope=\"col\">Pause, 99 % (ms)</th><th "
	      "scope=\"col\">Lag, 99 % (ms)</th><th scope=\"col\">Sent</th><th "
	      "scope=\"col\">Dropped</th></tr></thead><tbody>\n", f);
	for (size_t i = 0, j; i < r->minutes; i = j) {
		for (j = i + 1; j < r->minutes && r->minute[j].at / 3600 == r->minute[i].at / 3600;)
			j++;
		put_hour(f, &r->minute[i], j - i);
	}
	fputs("</tbody></table></div></details>\n", f);
}

void report_write(FILE *f, const struct report *r)
{
	put_head(f, r);
	put_now(f, r);
	put_verified(f, r);
	if (r->minutes > 0) {
		put_tiles(f, r);
		put_charts(f, r);
	} else {
		fputs("<p>There are no statistics yet: remusd records them once a minute.</p>\n",
		      f);
	}
	put_events(f, r);
	if (r->minutes > 0)
		put_hours(f, r);
	fputs("</main></body></html>\n", f);
}
