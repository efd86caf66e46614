/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_apply.c - the commands apply and edit. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "change/change.h"
#include "child_run.h"
#include "config_value.h"
#include "remusctl.h"
#include "util.h"

static void print_changes(const json_t *plan, const char *when, const char *title)
{
	json_t *c;
	size_t i;

	json_array_foreach(json_object_get(plan, "changes"), i, c) {
		if (strcmp(show_str(c, "when"), when) != 0)
			continue;
		if (title != NULL)
			printf("%s:\n", title);
		title = NULL;
		if (json_is_string(json_object_get(c, "before")))
			printf("  - %s = %s\n", show_str(c, "key"), show_str(c, "before"));
		if (json_is_string(json_object_get(c, "after")))
			printf("  + %s = %s\n", show_str(c, "key"), show_str(c, "after"));
	}
}

static void print_plan(const json_t *plan)
{
	char size[24];
	json_t *line;
	size_t i;

	if (cli.json)
		return;
	print_changes(plan, "now", "Takes effect now");
	print_changes(plan, "restart",
		      "Takes effect when remusd restarts, which preserves the guest");
	print_changes(plan, "boot", "Takes effect at the next boot");
	json_array_foreach(json_object_get(plan, "created"), i, line)
		printf("%s  %s (%s)\n", i == 0 ? "New files on all nodes:\n" : "",
		       show_str(line, "path"), size_str((uint64_t)show_num(line, "bytes"), size));
	json_array_foreach(json_object_get(plan, "notes"), i, line)
		printf("Note: %s\n", json_string_value(line));
	(void)fflush(stdout); /* before a refusal; main() reports an error */
}

static enum ctl_exit apply(const struct ctl *ctl, const char *path, const char *edited_from,
			   char *err, size_t err_bytes)
{
	json_t *result = nullptr;
	const enum ctl_exit x = config_apply(ctl,
					     &(struct apply_args){ path, edited_from, print_plan },
					     &result, err, err_bytes);

	if (x == CTL_DONE && cli.json) {
		ctl_print_json(result);
	} else if (x == CTL_DONE) {
		printf("%s: %s: %s", ctl->vm, ctl->cmd,
		       ctl->dry_run ? "not installed; it would be accepted by" : "installed on");
		ctl_print_names(json_object_get(result, "nodes"));
		putchar('\n');
	}
	json_decref(result);
	return x;
}

enum ctl_exit ctl_apply(const struct ctl *ctl, char *err, size_t err_bytes)
{
	if (cli.n_more > 1)
		return set_err(err, err_bytes, CTL_USAGE,
			       "apply takes one file: unexpected argument '%s'", cli.more[1]);
	return apply(ctl, cli.n_more == 1 ? cli.more[0] : nullptr, nullptr, err, err_bytes);
}

/* ---- edit ---- */

/* As git and crontab do, it leaves the variable to a shell: it may have options. */
static int run_editor(const char *path, char *err, size_t err_bytes)
{
	static const char script[] =
		"editor=${VISUAL:-${EDITOR:-$(command -v editor || echo vi)}}; "
		"eval \"exec $editor\" '\"$1\"'";
	const char *const argv[] = { "sh", "-c", script, "sh", path, NULL };

	if (child_run(&(struct child_run){ .argv = argv }) == 0)
		return 0;
	return set_err(err, err_bytes, -ECANCELED, "nothing was changed: the editor has failed");
}

static int write_draft(char *path, const char *text, char *err, size_t err_bytes)
{
	int fd = mkstemps(path, (int)strlen(".conf"));
	int rc = fd < 0 ? -errno : write_fully(fd, text, strlen(text));

	if (fd >= 0 && close(fd) < 0 && rc == 0)
		rc = -errno;
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot write %s: %s", path, strerror(-rc));
}

enum ctl_exit ctl_edit(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const char *tmp = getenv("TMPDIR");
	struct node_files files;
	enum ctl_exit x = CTL_REFUSED;
	char path[PATH_MAX], *text;

	node_files_init(&files, ctl->config_dir, ctl->vm);
	if (config_doc_read(&text, config_latest_file(&files), err, err_bytes) < 0)
		return CTL_USAGE;
	snprintf(path, sizeof(path), "%s/%s.XXXXXX.conf", tmp != NULL && *tmp == '/' ? tmp : "/tmp",
		 ctl->vm);
	if (write_draft(path, text, err, err_bytes) == 0) {
		if (run_editor(path, err, err_bytes) == 0)
			x = apply(ctl, path, text, err, err_bytes);
		if (x == CTL_DONE)
			(void)unlink(path);
		else
			snprintf(err + strlen(err), err_bytes - strlen(err),
				 "; your text is in %s, for 'remusctl apply %s FILE'", path,
				 ctl->vm);
	}
	free(text);
	return x;
}
