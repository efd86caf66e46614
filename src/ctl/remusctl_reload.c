/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_reload.c - `remusctl reload`, and differences between configurations as text. */
#include <string.h>

#include "command/remusd_replies.h"
#include "remusctl.h"

#define NEXT_ROWS_MAX 6

static const char *value_of(const json_t *change, const char *side)
{
	const char *value = json_string_value(json_object_get(change, side));

	return value != nullptr ? value : "(none)";
}

void show_change(FILE *f, const json_t *change)
{
	static const struct {
		const char *effect, *when;
	} times[] = {
		{ "now", "now" },
		{ "hotplug", "when it is hot-plugged, or at the next boot" },
		{ "restart", "when remusd restarts" },
	};
	const char *when = "at the next boot";

	for (size_t i = 0; i < sizeof(times) / sizeof(*times); i++)
		if (strcmp(times[i].effect, setting_change_of(change).effect) == 0)
			when = times[i].when;
	fprintf(f, "%s: %s -> %s (%s)\n", setting_change_of(change).key, value_of(change, "before"),
		value_of(change, "after"), when);
}

void show_config_rows(FILE *f, const json_t *s)
{
	const struct remusd_status st = remusd_status_of(s);
	const json_t *differs = json_object_get(s, "config_differs");
	const json_t *unapplied = json_object_get(s, "config_unapplied");
	const json_t *next = json_object_get(s, "config_next_boot");
	const json_t *change;
	bool needs_boot = false;
	size_t i;

	if (*st.config_error != '\0')
		fprintf(f, "  %-10s %s\n", "bad file", st.config_error);
	json_array_foreach(differs, i, change)
		fprintf(f, "  %-10s %s: %s here, %s on %s\n", i == 0 ? "differs" : "",
			setting_change_of(change).key, value_of(change, "before"),
			value_of(change, "after"), st.peer);
	json_array_foreach(unapplied, i, change) {
		fprintf(f, "  %-10s ", i == 0 ? "edited" : "");
		show_change(f, change);
		needs_boot |= strcmp(setting_change_of(change).effect, "boot") == 0;
	}
	if (needs_boot)
		fprintf(f,
			"  %-10s a remusd that starts with this file may not match the running "
			"guest: undo the edit, and use 'remusctl edit %s'\n",
			"", st.vm);
	if (json_array_size(next) > NEXT_ROWS_MAX) {
		fprintf(f, "  %-10s %zu changes: see 'remusctl apply %s --dry-run'\n", "next boot",
			json_array_size(next), st.vm);
		return;
	}
	json_array_foreach(next, i, change)
		fprintf(f, "  %-10s %s: %s -> %s\n", i == 0 ? "next boot" : "",
			setting_change_of(change).key, value_of(change, "before"),
			value_of(change, "after"));
}

enum ctl_exit ctl_reload(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "reload"), &reply, err, err_bytes);
	const json_t *changes = json_object_get(reply, "changes");

	if (json_array_size(changes) > 0)
		ctl_note_change();
	if (x == CTL_DONE && cli.json) {
		ctl_print_json(reply);
	} else if (x == CTL_DONE) {
		printf("%s: reload: done%s\n", ctl->vm,
		       json_array_size(changes) == 0 ? ": nothing has changed" : "");
		for (size_t i = 0; i < json_array_size(changes); i++) {
			fputs("  ", stdout);
			show_change(stdout, json_array_get(changes, i));
		}
	}
	json_decref(reply);
	return x;
}
