/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_table.c - machines as a table: `remusctl list`, and `remusctl top` of all.
 *
 * Where a terminal is too narrow for it, the columns that matter least are left out; and
 * where there is no room even for the protection, each machine has a line for its name and
 * one for the rest.
 */
#include <inttypes.h>
#include <string.h>

#include "command/remusd_replies.h"
#include "remusctl.h"

#define BAR_CELLS 10
#define DETAIL_INDENT 6

enum column { NAME, HERE, PROTECTION, OTHER, PAUSE, LAG, SENT, COLUMNS };

/* In the order of the screen; they are in the order of weight above. */
static const enum column order[] = { NAME, HERE, OTHER, PROTECTION, PAUSE, LAG, SENT };

struct row {
	char cell[COLUMNS][96];
	enum paint paint[COLUMNS];
};

static void put(struct row *r, enum column c, enum paint paint, const char *text)
{
	snprintf(r->cell[c], sizeof(r->cell[c]), "%s", text);
	r->paint[c] = paint;
}

static void tell_copy(struct row *r, int percent)
{
	char bar[32];

	snprintf(r->cell[PROTECTION], sizeof(r->cell[PROTECTION]), "syncing %3d %% %s", percent,
		 screen_bar(bar, sizeof(bar), percent, BAR_CELLS));
	r->paint[PROTECTION] = PAINT_BUSY;
}

static void tell_primary(struct row *r, const json_t *s)
{
	const struct status_view v = status_view(s);

	put(r, HERE, v.guest_sleeps ? PAINT_BUSY : PAINT_GOOD, v.guest_sleeps ? "asleep" : "running");
	if (v.is_protected)
		put(r, PROTECTION, PAINT_GOOD, "protected");
	else if (v.output_waits)
		put(r, PROTECTION, PAINT_BAD, "lost, output waits");
	else if (v.protection_off)
		put(r, PROTECTION, PAINT_BUSY, "switched off");
	else if (v.unfit)
		put(r, PROTECTION, PAINT_BAD, "unfit, see status");
	else if (show_percent(s) >= 0)
		tell_copy(r, show_percent(s));
	else if (v.state == SEEN_SYNCING)
		put(r, PROTECTION, PAINT_BUSY, "begins");
	else
		put(r, PROTECTION, PAINT_BAD, "none");
}

static void tell_backup(struct row *r, struct status_view v)
{
	if (v.link_up && v.unfit) {
		put(r, HERE, PAINT_NONE, "standby");
		put(r, PROTECTION, PAINT_BAD, "unfit, see status");
	} else if (v.is_stale) {
		put(r, HERE, PAINT_NONE, "standby");
		put(r, PROTECTION, PAINT_BAD, "stale");
	} else if (v.state == SEEN_STANDBY) {
		put(r, HERE, PAINT_NONE, "standby");
		put(r, PROTECTION, PAINT_GOOD, "can take over");
	} else if (v.link_up) {
		put(r, HERE, PAINT_NONE, "standby");
		put(r, PROTECTION, PAINT_BUSY, "syncing");
	} else {
		put(r, HERE, PAINT_NONE, "not running");
		put(r, PROTECTION, PAINT_NONE, "none");
	}
}

static void tell_other(struct row *r, const json_t *s)
{
	snprintf(r->cell[OTHER], sizeof(r->cell[OTHER]), "%s%s", remusd_status_of(s).peer,
		 status_view(s).link_up ? "" : " (no link)");
}

static void tell_figures(struct row *r, const json_t *s, const json_t *before, double seconds)
{
	const struct remusd_status st = remusd_status_of(s);
	long long sent = st.bytes_sent + st.sync_bytes_sent -
			 remusd_status_of(before).bytes_sent - remusd_status_of(before).sync_bytes_sent;
	char text[32], rate[40];

	if (status_view(s).role != SEEN_PRIMARY)
		return;
	if (st.pause_us.p99 > 0)
		put(r, PAUSE, PAINT_NONE, show_us(st.pause_us.p99, text,
						  sizeof(text)));
	if (status_view(s).link_up)
		snprintf(r->cell[LAG], sizeof(r->cell[LAG]), "%" PRIu64 " ms", st.lag_ms);
	if (before == NULL || seconds <= 0 || sent < 0)
		return; /* the first look, or a remusd that was started anew */
	snprintf(rate, sizeof(rate), "%s/s", show_bytes((double)sent / seconds, text,
							sizeof(text)));
	put(r, SENT, PAINT_NONE, rate);
}

/* standing.h */
static void tell_standing(struct row *r, const json_t *standing)
{
	const char *state = show_str(standing, "state");

	put(r, HERE, strcmp(show_str(standing, "here"), "stopped") == 0 ? PAINT_BAD : PAINT_NONE,
	    show_str(standing, "here"));
	put(r, OTHER, PAINT_NONE, show_str(standing, "primary"));
	if (strcmp(state, "protected") == 0)
		put(r, PROTECTION, PAINT_GOOD, state);
	else if (strcmp(state, "protection-off") == 0)
		put(r, PROTECTION, PAINT_BUSY, "switched off");
	else if (strcmp(state, "unknown") == 0)
		put(r, PROTECTION, PAINT_BAD, state);
	else if (strcmp(show_str(standing, "copy"), "syncing") == 0)
		put(r, PROTECTION, PAINT_BUSY, "syncing");
	else if (*state != '\0')
		put(r, PROTECTION, PAINT_BAD, "none");
}

static void tell(struct row *r, const json_t *vm)
{
	const json_t *s = json_object_get(vm, "status");
	const struct status_view v = status_view(s);

	memset(r, 0, sizeof(*r));
	put(r, NAME, PAINT_NONE, show_str(vm, "vm"));
	if (json_object_get(vm, "standing") != NULL) {
		tell_standing(r, json_object_get(vm, "standing"));
		return;
	}
	if (s == NULL || *show_str(vm, "error") != '\0') {
		put(r, HERE, PAINT_BAD, "unknown");
		return;
	}
	tell_other(r, s);
	if (v.state == SEEN_FAILED) {
		put(r, HERE, PAINT_BAD, "failed");
		put(r, PROTECTION, PAINT_BAD, "none");
	} else if (v.role == SEEN_PRIMARY) {
		tell_primary(r, s);
	} else {
		tell_backup(r, v);
	}
}

/* ---- below a machine: what is wrong with it, and what to do ---- */

static void print_details(FILE *f, const json_t *vm)
{
	const json_t *s = json_object_get(vm, "status");
	char text[512];

	if (*show_str(vm, "error") != '\0') {
		if (strcmp(show_str(json_object_get(vm, "standing"), "here"), "spare") != 0)
			screen_put_long(f, show_str(vm, "error"), DETAIL_INDENT);
	} else if (s != NULL) {
		show_summary(s, text, sizeof(text));
		if (status_view(s).output_waits || *remusd_status_of(s).reason != '\0')
			screen_put_long(f, text, DETAIL_INDENT);
		if (*show_advice(s, text, sizeof(text)) != '\0')
			screen_put_long(f, text, DETAIL_INDENT);
	}
	if (*show_str(vm, "wrong") != '\0')
		screen_put_long(f, show_str(vm, "wrong"), DETAIL_INDENT);
}

/* ---- the table ---- */

static void measure(int width[COLUMNS], const struct row *r)
{
	for (int c = 0; c < COLUMNS; c++)
		if (text_columns(r->cell[c]) > width[c])
			width[c] = text_columns(r->cell[c]);
}

/* The columns that are there, and for which there is room. */
static enum column fit(const int width[COLUMNS], enum column last, int columns)
{
	int all = 1;

	for (int c = 0; c < (int)last; c++) {
		all += width[c];
		if (columns > 0 && all > columns)
			return (enum column)(c > 1 ? c : 1);
		all += 3;
	}
	return last;
}

static void print_row(FILE *f, const struct row *r, const int width[COLUMNS], enum column last)
{
	int blanks = 1;

	for (size_t i = 0; i < COLUMNS; i++) {
		enum column c = order[i];

		if (c >= last)
			continue;
		if (r->cell[c][0] == '\0') {
			blanks += width[c] + 3;
			continue;
		}
		fprintf(f, "%*s", blanks, "");
		screen_put(f, r->cell[c], 0, r->paint[c]);
		blanks = width[c] - text_columns(r->cell[c]) + 3;
	}
	putc('\n', f);
}

static void print_rule(FILE *f, const int width[COLUMNS], enum column last)
{
	int all = -1;

	for (int c = 0; c < (int)last; c++)
		all += width[c] + 3;
	while (all-- > 0)
		putc('-', f);
	putc('\n', f);
}

static void print_narrow(FILE *f, const struct row *r)
{
	fprintf(f, " %s\n%*s", r->cell[NAME], DETAIL_INDENT, "");
	screen_put(f, r->cell[HERE], 0, r->paint[HERE]);
	if (r->cell[PROTECTION][0] != '\0')
		fputs(", ", f);
	screen_put(f, r->cell[PROTECTION], 0, r->paint[PROTECTION]);
	putc('\n', f);
}

static const json_t *find(const json_t *vms, const char *name)
{
	json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		if (strcmp(show_str(vm, "vm"), name) == 0)
			return json_object_get(vm, "status");
	return NULL;
}

static void fill(struct row *r, const json_t *vm, const json_t *before, double seconds)
{
	const json_t *s = json_object_get(vm, "status");

	tell(r, vm);
	if (before != NULL && s != NULL)
		tell_figures(r, s, find(before, show_str(vm, "vm")), seconds);
}

void table_print(FILE *f, const json_t *vms, const json_t *before, double seconds)
{
	static const struct row head = {
		.cell = { "Name", "Here", "Protection", "Other node", "Pause", "Lag", "Sent" },
		.paint = { PAINT_HEAD, PAINT_HEAD, PAINT_HEAD, PAINT_HEAD, PAINT_HEAD, PAINT_HEAD,
			   PAINT_HEAD },
	};
	enum column last = before == NULL ? PAUSE : COLUMNS;
	int width[COLUMNS] = { 0 };
	struct row r;
	json_t *vm;
	size_t i;

	measure(width, &head);
	json_array_foreach(vms, i, vm) {
		fill(&r, vm, before, seconds);
		measure(width, &r);
	}
	last = fit(width, last, screen_columns(f));
	if (last > PROTECTION) {
		print_row(f, &head, width, last);
		print_rule(f, width, last);
	}
	json_array_foreach(vms, i, vm) {
		fill(&r, vm, before, seconds);
		if (last > PROTECTION)
			print_row(f, &r, width, last);
		else
			print_narrow(f, &r);
		print_details(f, vm);
	}
}
