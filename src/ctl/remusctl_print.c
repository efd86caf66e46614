/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_print.c - what the rooms tell, and what all commands print alike. */
#include "remusctl.h"

static void hear(enum news kind, const char *line)
{
	if (kind == NEWS_WARNING) {
		fprintf(stderr, "remusctl: %s\n", line);
	} else if (kind == NEWS_CHANGE || !cli.json) {
		fprintf(cli.json || kind == NEWS_ASIDE ? stderr : stdout, "%s\n", line);
		(void)fflush(stdout); /* main() reports an error */
	}
}

void ctl_print_news(void)
{
	struct listener l = { .hear = hear, .has_screen = screen_is(stdout) && !cli.json };

	if (screen_is(stderr)) {
		l.copies = progress_of_copy;
		l.syncs = progress_of_sync;
		l.progress_ends = progress_end;
	}
	ctl_listen(&l);
}

void ctl_print_json(const json_t *j)
{
	json_t *all = json_deep_copy(j);

	if ((cli.takes & (CHANGES | MAY_CHANGE)) != 0 && json_is_object(all) &&
	    json_object_get(all, "changed") == NULL)
		json_object_set_new(all, "changed",
				    json_boolean(!cli.is_dry_run && ((cli.takes & CHANGES) != 0 ||
								     ctl_has_changed())));
	json_dumpf(all != NULL ? all : j, stdout, JSON_INDENT(2));
	putchar('\n');
	json_decref(all);
}

void ctl_print_new(json_t *j)
{
	ctl_print_json(j);
	json_decref(j);
}

void ctl_print_names(const json_t *names)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		printf("%s %s", i > 0 ? "," : "", json_string_value(json_array_get(names, i)));
}

void ctl_print_error(const char *vm, const char *why)
{
	ctl_warn("%s%s%s", vm != NULL ? vm : "", vm != NULL ? ": " : "", why);
}

json_t *ctl_error_json(enum ctl_exit x, const char *why)
{
	char clean[8192];

	return json_pack("{s:b, s:s, s:i}", "ok", 0, "error", text_clean(why, clean, sizeof(clean)),
			 "exit", (int)x);
}
