/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * report_chart.c - see report.h.
 *
 * The drawing is stretched to the page's width; scales and labels are text beside it, so that
 * they stay readable on a phone.  In it, x is 0 to 1000, and y 0 (top) to 100.
 */
#include <math.h>
#include <string.h>
#include <time.h>

#include "report.h"

#define WIDTH 1000.0
#define HEIGHT 100.0
/* Points of a line: more than that is noise at this size. */
#define POINTS 240
#define MINUTE 60
#define HOUR 3600

/* ---- time ---- */

/* The last day, or less when there is less, but not below ten minutes. */
struct report_span report_span(const struct report *r)
{
	struct report_span s = { r->now - 10 * MINUTE, r->now };

	if (r->minutes > 0 && r->minute[0].at - 60 < s.from)
		s.from = r->minute[0].at - 60;
	if (s.from < r->now - REPORT_SPAN_S)
		s.from = r->now - REPORT_SPAN_S;
	return s;
}

static double x_of(const struct report_span *s, int64_t at)
{
	double x = (double)(at - s->from) / (double)(s->to - s->from) * WIDTH;

	return x < 0 ? 0 : x > WIDTH ? WIDTH : x;
}

static int64_t tick_s(int64_t span_s)
{
	static const int64_t steps[] = { 2 * MINUTE, 5 * MINUTE, 10 * MINUTE,
					 20 * MINUTE, HOUR, 2 * HOUR, 4 * HOUR };
	size_t i = 0;

	while (i + 1 < sizeof(steps) / sizeof(*steps) && span_s / steps[i] > 6)
		i++;
	return steps[i];
}

/* On round hours of this node's clock; two minutes apart from the ends, where a label would
 * be cut. */
static void put_times(FILE *f, const struct report_span *s)
{
	int64_t step = tick_s(s->to - s->from), at;
	struct tm tm;
	time_t t = (time_t)s->from;
	char text[16];

	localtime_r(&t, &tm);
	at = s->from - (s->from + tm.tm_gmtoff) % step;
	while ((at += step) < s->to) {
		double x = x_of(s, at) / WIDTH * 100;

		if (x < 3 || x > 97)
			continue;
		t = (time_t)at;
		localtime_r(&t, &tm);
		strftime(text, sizeof(text), "%H:%M", &tm);
		fprintf(f, "<span style=\"left:%.2f%%\">%s</span>", x, text);
	}
}

/* ---- figures ---- */

/* 1, 2 or 5 times a power of ten, at least `v`. */
static double round_up(double v)
{
	double power = pow(10, floor(log10(v)));

	for (int i = 0; i < 3; i++) {
		double step = (double[]){ 1, 2, 5 }[i] * power;

		if (v <= step * (1 + 1e-9))
			return step;
	}
	return 10 * power;
}

static double value_of(const struct report_minute *m, const struct report_line *l)
{
	double v;

	memcpy(&v, (const char *)m + l->figure, sizeof(v));
	v *= l->factor;
	return l->rate ? v / 60 : v;
}

struct points {
	double v[POINTS]; /* below 0: nothing is known */
	double max;
};

/* The highest of the minutes that one point stands for. */
static void gather(struct points *p, const struct report *r, const struct report_span *s,
		   const struct report_line *l)
{
	p->max = 0;
	for (int i = 0; i < POINTS; i++)
		p->v[i] = -1;
	for (size_t i = 0; i < r->minutes; i++) {
		int at = (int)(x_of(s, r->minute[i].at) / WIDTH * (POINTS - 1));
		double v = value_of(&r->minute[i], l);

		/* Without a backup nothing is measured: a gap. */
		if (strcmp(r->minute[i].role, "primary") != 0 || !r->minute[i].link_up ||
		    (l->rate && report_minute_s(&r->minute[i]) < MINUTE))
			continue;
		if (v > p->v[at])
			p->v[at] = v;
		if (v > p->max)
			p->max = v;
	}
}

/* A minute that is missing is a gap, also where a point is less than a minute. */
static int gap_points(const struct report_span *s)
{
	return (int)(90.0 * POINTS / (double)(s->to - s->from)) + 1;
}

/* Where the next point is that a line goes to; 0: there is none. */
static int next_point(const struct points *p, int i, int gap)
{
	for (int j = i + 1; j <= i + gap && j < POINTS; j++)
		if (p->v[j] >= 0)
			return j;
	return 0;
}

static void put_line(FILE *f, const struct points *p, double top, int gap, int number)
{
	int joined = 0;

	fprintf(f, "<path class=\"l%d\" d=\"", number);
	for (int i = 0; i < POINTS; i++) {
		double x = (double)i / (POINTS - 1) * WIDTH;

		if (p->v[i] < 0)
			continue;
		fprintf(f, "%c%.1f %.1f", joined == i && i > 0 ? 'L' : 'M', x,
			HEIGHT - p->v[i] / top * HEIGHT);
		if (next_point(p, i, gap) == 0 && (joined != i || i == 0))
			fputs("h-8", f); /* one alone is a dash */
		joined = next_point(p, i, gap);
	}
	fputs("\"/>", f);
}

/* ---- the chart ---- */

static void put_scale(FILE *f, double top, const char *unit)
{
	for (int i = 0; i <= 2; i++)
		fprintf(f, "<span style=\"top:%d%%\">%g%s%s</span>", i * 50, top * (2 - i) / 2,
			i == 0 ? " " : "", i == 0 ? unit : "");
}

static void put_legend(FILE *f, const struct report_chart *c, const struct points p[2])
{
	for (int i = 0; i < 2 && c->line[i].name != NULL; i++)
		fprintf(f, "<span><svg class=\"key\" viewBox=\"0 0 24 8\" aria-hidden=\"true\">"
			"<path class=\"l%d\" d=\"M0 4h24\"/></svg>%s <small>up to %.*f %s</small>"
			"</span>", i, c->line[i].name, p[i].max >= 10 ? 0 : p[i].max >= 1 ? 1 : 3,
			p[i].max, c->unit);
}

void report_chart(FILE *f, const struct report *r, const struct report_chart *c)
{
	struct report_span s = report_span(r);
	struct points p[2] = { 0 };
	double top = 0;

	for (int i = 0; i < 2 && c->line[i].name != NULL; i++) {
		gather(&p[i], r, &s, &c->line[i]);
		top = p[i].max > top ? p[i].max : top;
	}
	top = top > 0 ? round_up(top) : 1;
	fprintf(f, "<figure><figcaption><h3>%s</h3><p>%s</p><p class=\"legend\">",
		c->title, c->says);
	put_legend(f, c, p);
	fputs("</p></figcaption><div class=\"plot\"><div class=\"y\" aria-hidden=\"true\">", f);
	put_scale(f, top, c->unit);
	fprintf(f,
		"</div><svg viewBox=\"0 0 1000 100\" preserveAspectRatio=\"none\" role=\"img\" "
		"aria-label=\"%s over time; the hourly table has the values\"><path class=\"grid\" "
		"d=\"M0 0h1000M0 50h1000M0 100h1000\"/>", c->title);
	for (int i = 0; i < 2 && c->line[i].name != NULL; i++)
		put_line(f, &p[i], top, gap_points(&s), i);
	fputs("</svg><div class=\"x\" aria-hidden=\"true\">", f);
	put_times(f, &s);
	fputs("</div></div></figure>\n", f);
}

/* ---- the band ---- */

/* Narrower than this, nobody sees it in a day. */
#define STUB_WIDTH 3.0
#define STUB_HEIGHT 25.0

static void put_rect(FILE *f, enum report_care care, double x, double width, double height)
{
	fprintf(f, "<rect class=\"c%d\" x=\"%.2f\" y=\"%.0f\" width=\"%.2f\" height=\"%.0f\"/>",
		(int)care, x, HEIGHT - height, width, height);
}

/* A minute with seconds of both kinds is a good one, with a stub in it. */
static bool is_mixed(const struct report_minute *m)
{
	return report_counts(m->kind) && m->safe_s > 0 && m->safe_s < m->seconds;
}

static enum report_care ground(const struct report_minute *m)
{
	enum report_care care = report_minute_care(m);

	return care == CARE_BARE && is_mixed(m) ? CARE_GOOD : care;
}

static void put_ground(FILE *f, const struct report *r, const struct report_span *s)
{
	for (size_t i = 0, j; i < r->minutes; i = j) {
		enum report_care care = ground(&r->minute[i]);
		double from = x_of(s, r->minute[i].at - report_minute_s(&r->minute[i]));

		for (j = i + 1; j < r->minutes && r->minute[j].at - r->minute[j - 1].at < 90 &&
				ground(&r->minute[j]) == care;)
			j++;
		put_rect(f, care, from, x_of(s, r->minute[j - 1].at) - from,
			 care == CARE_GOOD ? HEIGHT : care == CARE_UNCOUNTED ? STUB_HEIGHT / 2 : 60);
	}
}

static void put_stubs(FILE *f, const struct report *r, const struct report_span *s)
{
	for (size_t i = 0; i < r->minutes; i++) {
		const struct report_minute *m = &r->minute[i];
		double from = x_of(s, m->at - report_minute_s(m)), width = x_of(s, m->at) - from;

		/* A short outage has a row of its own, which may be too narrow to see. */
		if (is_mixed(m) || (ground(m) == CARE_BARE && report_minute_s(m) < MINUTE))
			put_rect(f, CARE_BARE, from, width < STUB_WIDTH ? STUB_WIDTH : width,
				 STUB_HEIGHT + (60 - STUB_HEIGHT) * (1 - m->safe_s / m->seconds));
	}
}

void report_band(FILE *f, const struct report *r)
{
	struct report_span s = report_span(r);

	fputs("<div class=\"plot band\"><svg viewBox=\"0 0 1000 100\" preserveAspectRatio=\"none\" "
	      "role=\"img\" aria-label=\"Protection over time; the events below say when it "
	      "changed\"><rect class=\"none\" width=\"1000\" height=\"100\"/>", f);
	put_ground(f, r, &s);
	put_stubs(f, r, &s);
	fputs("</svg><div class=\"x\" aria-hidden=\"true\">", f);
	put_times(f, &s);
	fputs("</div></div>\n", f);
}

void report_html(FILE *f, const char *text)
{
	for (; *text != '\0'; text++) {
		switch (*text) {
		case '<': fputs("&lt;", f); break;
		case '>': fputs("&gt;", f); break;
		case '&': fputs("&amp;", f); break;
		case '"': fputs("&quot;", f); break;
		case '\'': fputs("&#39;", f); break;
		default: putc(*text, f);
		}
	}
}
