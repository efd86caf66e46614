/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_progress.c - how far a copy to the backup is, and how long it will take. */
#include <string.h>

#include "command/remusd_replies.h"
#include "page.h"
#include "remusctl.h"
#include "util.h"

#define BAR_CELLS 16
#define NARROW 72	   /* no room for bars */
#define GUESS_AFTER_S 1.0 /* before that nothing is known about the pace */

static struct progress {
	bool shown;
	uint64_t began_ns;
	double left_at_first; /* bytes */
	double disks;	      /* the most that they ever lacked */
} progress;

/* A line that is longer than the screen could not be written over. */
void progress_line(const char *line)
{
	const int columns = screen_columns(stderr);

	fprintf(stderr, "\r\033[K%.*s", columns > 1 ? columns - 1 : 79, line);
	progress.shown = true;
}

void progress_of_copy(const char *verb, const char *name, uint64_t at, uint64_t bytes)
{
	const int percent = (int)((double)at * 100 / (double)bytes);
	char line[256], bar[BAR_CELLS + 3], size[32];

	snprintf(line, sizeof(line), "%3d %% %s %s %s, %s", percent,
		 screen_bar(bar, sizeof(bar), percent, BAR_CELLS), verb, name,
		 show_bytes((double)bytes, size, sizeof(size)));
	replace_unprintable(line, strlen(line));
	progress_line(line);
}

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

void progress_of_sync(const json_t *status)
{
	const struct remusd_status st = remusd_status_of(status);
	struct progress *p = &progress;
	int percent = show_percent(status), columns = screen_columns(stderr);
	double disks = (double)st.disks_differ_bytes;
	double left = disks + (double)(st.sync_total_pages -
				       st.sync_done_pages) * REMUS_PAGE_SIZE;
	bool bars = columns >= NARROW;
	char line[256];

	if (percent < 0)
		return;
	if (p->began_ns == 0) {
		p->began_ns = now_mono_ns();
		p->left_at_first = left;
	}
	if (disks > p->disks)
		p->disks = disks;
	snprintf(line, sizeof(line), "%s:", st.vm);
	put_part(line, sizeof(line), "memory", percent, bars);
	if (p->disks > 0)
		put_part(line, sizeof(line), "disks", (int)(100 - disks * 100 / p->disks), bars);
	put_time_left(line, sizeof(line), p, left);
	progress_line(line);
}

void progress_end(void)
{
	if (progress.shown)
		fputs("\r\033[K", stderr);
	progress = (struct progress){ 0 };
}
