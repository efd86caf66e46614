/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_overview.c - `remusctl list --overview`. */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "inspect/overview/overview.h"
#include "remusctl.h"
#include "util.h"

static void print_detail(const char *prefix, const char *text)
{
	char line[2200];

	if (*text == '\0')
		return;
	snprintf(line, sizeof(line), "%s%s", prefix, text);
	screen_put_long(stdout, line, 4);
}

static void print_vm(const json_t *vm)
{
	const time_t since = (time_t)show_num(vm, "since");
	char date[32];
	struct tm tm;
	json_t *note;
	size_t i;

	printf("VM %s: %s", show_str(vm, "vm"), show_str(vm, "state"));
	if (*show_str(vm, "primary") != '\0')
		printf(", runs on %s", show_str(vm, "primary"));
	if (*show_str(vm, "backup") != '\0')
		printf(", backup on %s", show_str(vm, "backup"));
	putchar('\n');
	print_detail("why: ", show_str(vm, "why"));
	if (since > 0 && localtime_r(&since, &tm) != NULL &&
	    strftime(date, sizeof(date), "%F %T", &tm) > 0)
		print_detail("since: ", date);
	print_detail("next: ", show_str(vm, "next"));
	json_array_foreach(json_object_get(vm, "notes"), i, note)
		print_detail("note: ", json_string_value(note));
}

static void print_text(const json_t *overview)
{
	json_t *one;
	size_t i;

	printf("%s.\n", show_str(overview, "text"));
	json_array_foreach(json_object_get(overview, "problems"), i, one)
		print_detail("", json_string_value(one));
	json_array_foreach(json_object_get(overview, "hosts"), i, one) {
		printf("host %s: %s\n", show_str(one, "host"), show_str(one, "state"));
		print_detail("", show_str(one, "why"));
	}
	json_array_foreach(json_object_get(overview, "witnesses"), i, one) {
		printf("witness %s: %s\n", show_str(one, "witness"), show_str(one, "state"));
		print_detail("", show_str(one, "why"));
	}
	json_array_foreach(json_object_get(overview, "vms"), i, one)
		print_vm(one);
}

/* The empty lines let a reader tell a quiet cluster from a command that hangs. */
static int show(const json_t *overview, char *err, size_t err_bytes)
{
	if (overview != nullptr && !cli.json)
		print_text(overview);
	else if (overview != nullptr && !cli.follow)
		ctl_print_json(overview);
	else if (overview != nullptr && json_dumpf(overview, stdout, JSON_COMPACT) < 0)
		return set_err(err, err_bytes, -EIO, "cannot write the overview");
	if (cli.follow && (overview != nullptr || cli.json))
		putchar('\n');
	if (cli.follow && fflush(stdout) != 0)
		return set_err(err, err_bytes, -errno, "cannot write: %s", strerror(errno));
	return 0;
}

enum ctl_exit ctl_list_overview(const struct ctl *ctl, char *err, size_t err_bytes)
{
	return overview_watch(ctl, cli.follow, show, err, err_bytes);
}
