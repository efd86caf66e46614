/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_progress.c - how far a copy to the backup is, and how long it will take. */
#include <string.h>

#include "page.h"
#include "remusctl.h"
#include "util.h"

#define BAR_CELLS 16
#define NARROW 72	   /* no room for bars */
#define GUESS_AFTER_S 1.0 /* before that nothing is known about the pace */

static void put_part(char *line, size_t bytes, const char *what, int percent, bool bars)
{
	size_t n = strlen(line);
	char bar[BAR_CELLS + 3] = "";

	if (bars)
		screen_bar(bar, sizeof(bar), percent, BAR_CELLS);
	snprintf(line + n, bytes - n, "  %s %3d %%%s%s", what, percent, bars ? " " : "", bar);
}

static void put_time_left(char *line, size_t bytes, const struct progress *p, double left)
{
	double took = (double)(now_mono_ns() - p->began_ns) / 1e9, s;
	size_t n = strlen(line);

	if (took < GUESS_AFTER_S || left >= p->left_at_first)
		return;
	s = took * left / (p->left_at_first - left);
	if (s < 24 * 3600)
		snprintf(line + n, bytes - n, "  %d:%02d left", (int)s / 60, (int)s % 60);
}

void progress_show(struct progress *p, const json_t *status)
{
	int percent = show_percent(status), columns = screen_columns(stderr);
	double disks = (double)show_num(status, "disks_differ_bytes");
	double left = disks + (double)(show_num(status, "sync_total_pages") -
				       show_num(status, "sync_done_pages")) * REMUS_PAGE_SIZE;
	bool bars = columns >= NARROW;
	char line[256];

	if (!screen_is(stderr) || percent < 0)
		return;
	if (p->began_ns == 0) {
		p->began_ns = now_mono_ns();
		p->left_at_first = left;
	}
	if (disks > p->disks)
		p->disks = disks;
	snprintf(line, sizeof(line), "%s:", show_str(status, "vm"));
	put_part(line, sizeof(line), "memory", percent, bars);
	if (p->disks > 0)
		put_part(line, sizeof(line), "disks", (int)(100 - disks * 100 / p->disks), bars);
	put_time_left(line, sizeof(line), p, left);
	/* A line that is longer than the screen could not be written over. */
	fprintf(stderr, "\r\033[K%.*s", columns > 1 ? columns - 1 : 79, line);
	fflush(stderr);
	p->shown = true;
}

void progress_end(struct progress *p)
{
	if (p->shown)
		fputs("\r\033[K", stderr);
	p->shown = false;
}
