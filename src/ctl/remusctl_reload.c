/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_reload.c - `remusctl reload`, and differences between configurations as text. */
#include <string.h>

#include "remusctl.h"

static const char *value_of(const json_t *change, const char *side)
{
	return json_is_string(json_object_get(change, side)) ? show_str(change, side) : "(none)";
}

void show_change(FILE *f, const json_t *change)
{
	static const struct {
		const char *effect, *when;
	} times[] = {
		{ "now", "now" },
		{ "hotplug", "when it is plugged, or at the next boot" },
		{ "restart", "when remusd restarts" },
	};
	const char *when = "at the next boot";

	for (size_t i = 0; i < sizeof(times) / sizeof(*times); i++)
		if (strcmp(times[i].effect, show_str(change, "effect")) == 0)
			when = times[i].when;
	fprintf(f, "%s: %s -> %s (%s)\n", show_str(change, "key"), value_of(change, "before"),
		value_of(change, "after"), when);
}

enum ctl_exit ctl_reload(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "reload"), &reply, err, err_bytes);
	const json_t *changes = json_object_get(reply, "changes");

	if (x == CTL_DONE && ctl->json) {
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
