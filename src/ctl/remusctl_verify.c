/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_verify.c - `remusctl verify`, and the last verification as text. */
#include <string.h>
#include <time.h>

#include "archive/disk_verify.h"
#include "command/remusd_replies.h"
#include "remusctl.h"
#include "util.h"

#define BAR_CELLS 20
#define LINE_EVERY_MS 10000u /* of progress, where standard error is no terminal */

static const char *show_time(uint64_t at, char *buf, size_t bytes)
{
	time_t t = (time_t)at;
	struct tm tm;

	if (localtime_r(&t, &tm) == NULL || strftime(buf, bytes, "%Y-%m-%d %H:%M", &tm) == 0)
		snprintf(buf, bytes, "%ju", (uintmax_t)at);
	return buf;
}

static const char *bytes_of(uint64_t bytes, char buf[32])
{
	return show_bytes((double)bytes, buf, 32);
}

static void put_result(FILE *f, const json_t *v)
{
	const struct verify_report vs = verify_report_of(v);
	const char *result = vs.result;
	char n[32];

	if (strcmp(result, "differs") == 0)
		fprintf(f, "%s differ, not repaired", bytes_of(vs.unrepaired_bytes, n));
	else if (vs.differed_bytes > 0)
		fprintf(f, "%s differed, repaired", bytes_of(vs.differed_bytes, n));
	else
		fputs(strcmp(result, "unreadable") == 0 ? "equal where readable" : "equal", f);
	if (vs.unreadable_bytes > 0)
		fprintf(f, ", %s unreadable on the primary", bytes_of(vs.unreadable_bytes, n));
}

bool show_verified(FILE *f, const char *before, const json_t *status)
{
	const json_t *v = json_object_get(status, "verify");
	const struct verify_report vs = verify_report_of(v);
	const char *state = vs.state;
	bool idle = strcmp(state, "idle") == 0;
	char when[40];

	if (*state == '\0' || strcmp(state, "none") == 0)
		return false;
	fprintf(f, "%s%s", before,
		vs.completed_at == 0 ? "never" : show_time(vs.completed_at, when, sizeof(when)));
	if (!idle)
		fprintf(f, "; %s at %d %%", state,
			verify_percent((double)vs.done_bytes, (double)vs.total_bytes));
	if (vs.differed_bytes > 0 || (idle && vs.completed_at != 0)) {
		fputs(": ", f);
		put_result(f, v);
	}
	if (idle && vs.due_at != 0)
		fprintf(f, "; next %s", show_time(vs.due_at, when, sizeof(when)));
	return true;
}

struct watch {
	const char *vm;
	uint64_t began_ms, line_ms, began_bytes;
};

static void show_progress(void *ctx, const struct verify_status *s)
{
	struct watch *w = ctx;
	int done = verify_percent((double)s->done_bytes, (double)s->total_bytes);
	char line[256], bar[BAR_CELLS + 3], n[32];
	uint64_t now = now_boot_ms(), left_s;
	FILE *f;

	if (cli.json || (!screen_is(stderr) && now - w->line_ms < LINE_EVERY_MS))
		return;
	w->line_ms = now;
	if (w->began_ms == 0 || s->done_bytes < w->began_bytes) {
		w->began_ms = now;
		w->began_bytes = s->done_bytes;
	}
	f = fmemopen(line, sizeof(line), "w");
	if (f == NULL)
		return;
	fprintf(f, "%s: verify: %3d %% %s", w->vm, done,
		screen_bar(bar, sizeof(bar), done, BAR_CELLS));
	if (s->differed_bytes > 0 && s->done_bytes > 0)
		fprintf(f, "  %s differed", show_bytes((double)s->differed_bytes, n, sizeof(n)));
	if (s->phase == VERIFY_PHASE_WAITING) {
		fprintf(f, "  waiting: %s", verify_obstacle_to_text(s->obstacle));
	} else if (s->done_bytes > w->began_bytes) {
		left_s = (uint64_t)((double)(now - w->began_ms) / 1000 *
				    (double)(s->total_bytes - s->done_bytes) /
				    (double)(s->done_bytes - w->began_bytes));
		fprintf(f, "  %u:%02u:%02u left", (unsigned int)(left_s / 3600),
			(unsigned int)(left_s / 60 % 60), (unsigned int)(left_s % 60));
	}
	(void)fclose(f); /* a line that is too long is shown as far as it fits */
	if (screen_is(stderr))
		progress_line(line);
	else
		fprintf(stderr, "%s\n", line);
}

enum ctl_exit ctl_verify(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct watch w = { .vm = ctl->vm, .line_ms = now_boot_ms() };
	struct verify_status s = {};
	const enum ctl_exit x =
		disk_verify(ctl, (struct verify_watcher){ show_progress, &w }, &s, err, err_bytes);
	char total[32], n[32];

	if (x != CTL_DONE && x != CTL_REPAIRED)
		return x;
	if (x == CTL_REPAIRED)
		ctl_note_change();
	show_bytes((double)s.total_bytes, total, sizeof(total));
	if (cli.json)
		ctl_print_new(json_pack("{s:b, s:o}", "ok", 1, "verify", verify_to_json(&s)));
	else if (x == CTL_REPAIRED)
		printf("%s: verify: repaired: %s of %s differed; the disks are equal again\n",
		       ctl->vm, show_bytes((double)s.differed_bytes, n, sizeof(n)), total);
	else
		printf("%s: verify: equal: %s compared\n", ctl->vm, total);
	return x;
}
