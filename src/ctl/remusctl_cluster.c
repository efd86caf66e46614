/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_cluster.c - `remusctl list --cluster`: each machine of the cluster, and its nodes. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cluster_tool.h"
#include "cluster_view.h"
#include "inspect/confirm.h"
#include "remusctl.h"
#include "util.h"

enum { NAME, GUEST, COPY, PROTECTION, COLUMNS };

struct line {
	char cell[COLUMNS][80];
	enum paint paint;
};

static const char *time_text(long long s, char *buf, size_t bytes)
{
	if (s < 120)
		snprintf(buf, bytes, "%lld s", s);
	else if (s < 120 * 60)
		snprintf(buf, bytes, "%lld min", s / 60);
	else if (s < 48 * 3600)
		snprintf(buf, bytes, "%lld h", s / 3600);
	else
		snprintf(buf, bytes, "%lld days", s / 86400);
	return buf;
}

static const char *or_none(const char *text)
{
	return *text == '\0' ? "-" : text;
}

static void tell(struct line *l, const json_t *vm)
{
	const char *state = show_str(vm, "state"), *copy = show_str(vm, "copy");
	bool copied = strcmp(copy, "standby") == 0 || strcmp(copy, "syncing") == 0;
	char *to = l->cell[PROTECTION], how_long[32];

	snprintf(l->cell[NAME], sizeof(l->cell[NAME]), "%s", show_str(vm, "vm"));
	snprintf(l->cell[GUEST], sizeof(l->cell[GUEST]), "%s", or_none(show_str(vm, "primary")));
	snprintf(l->cell[COPY], sizeof(l->cell[COPY]), "%s",
		 copied ? or_none(show_str(vm, "backup")) : "-");
	l->paint = PAINT_GOOD;
	if (strcmp(state, "protected") == 0) {
		strcpy(to, "protected");
		return;
	}
	if (strcmp(state, "protection-off") == 0) {
		l->paint = PAINT_BUSY;
		snprintf(to, sizeof(l->cell[PROTECTION]), "switched off for %s",
			 time_text(show_num(vm, "unprotected_s"), how_long, sizeof(how_long)));
		return;
	}
	if (strcmp(state, "unknown") == 0) {
		l->paint = PAINT_BAD;
		strcpy(to, "unknown: no remusd confirms it");
		return;
	}
	if (*state == '\0' && json_is_true(json_object_get(vm, "disabled"))) {
		l->paint = PAINT_NONE;
		strcpy(to, "disabled");
		return;
	}
	l->paint = strcmp(copy, "syncing") == 0 ? PAINT_BUSY : PAINT_BAD;
	if (*state == '\0')
		strcpy(to, strcmp(copy, "standby") == 0 ? "not running, replica ready"
							: "not running");
	else
		snprintf(to, sizeof(l->cell[PROTECTION]), "%s for %s",
			 strcmp(copy, "syncing") == 0 ? "syncing, none" : "none",
			 time_text(show_num(vm, "unprotected_s"), how_long, sizeof(how_long)));
}

static void print(const json_t *vms)
{
	struct line head = { { "Name", "Primary", "Backup", "Protection" }, PAINT_HEAD }, l;
	int width[COLUMNS] = { 0 }, all = -1;
	json_t *vm;
	size_t i;

	for (int c = 0; c < COLUMNS; c++)
		width[c] = text_columns(head.cell[c]);
	json_array_foreach(vms, i, vm) {
		tell(&l, vm);
		for (int c = 0; c < COLUMNS; c++)
			if (text_columns(l.cell[c]) > width[c])
				width[c] = text_columns(l.cell[c]);
	}
	for (int c = 0; c < COLUMNS; c++)
		all += width[c] + 3;
	for (i = 0; i < json_array_size(vms) + 1; i++) {
		if (i > 0)
			tell(&l, json_array_get(vms, i - 1));
		else
			l = head;
		putchar(' ');
		for (int c = 0; c < PROTECTION; c++) {
			screen_put(stdout, l.cell[c], width[c], i == 0 ? PAINT_HEAD : PAINT_NONE);
			fputs("   ", stdout);
		}
		screen_put(stdout, l.cell[PROTECTION], 0, l.paint);
		putchar('\n');
		for (int n = 0; i == 0 && n < all; n++)
			putchar(n == all - 1 ? '\n' : '-');
	}
}

/* Below the table, because they are sentences. */
static void print_notes(const json_t *vms)
{
	static const struct {
		const char *member, *prefix;
	} notes[] = {
		{ "waits", "" },
		{ "forced_off", "" },
		{ "unconfirmed", "Pacemaker's word is not confirmed: " },
	};
	json_t *vm;
	size_t i;

	json_array_foreach(vms, i, vm)
		for (size_t m = 0; m < ARRAY_LEN(notes); m++)
			if (*show_str(vm, notes[m].member) != '\0')
				printf("%s: %s%s\n", show_str(vm, "vm"), notes[m].prefix,
				       show_str(vm, notes[m].member));
}

enum ctl_exit ctl_list_cluster(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct confirmation confirmation = { 0 };
	json_t *vms = NULL, *top, *vm;
	struct cluster c;
	size_t i;

	cluster_open(&c);
	if (cluster_check_answers(&c, err, err_bytes) == 0)
		vms = cluster_view(&c, (int64_t)time(NULL));
	if (vms != NULL)
		cluster_view_add_stopped(&c, vms);
	cluster_close(&c);
	if (vms == NULL)
		return CTL_CANNOT_ASK;
	json_array_foreach(vms, i, vm)
		confirm_protected(&confirmation, ctl, vm);
	json_clean(vms);
	if (!cli.json) {
		print(vms);
		print_notes(vms);
	}
	top = json_pack("{s:b, s:o}", "ok", 1, "vms", vms);
	if (cli.json)
		ctl_print_json(top);
	json_decref(top);
	return CTL_DONE;
}
