/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_check.c - the command check: is a definition right, how is it
 * understood, and can this node run it?
 *
 * Asked by a machine's name it is about this node, and fails when remusd would.
 * Asked by a file it is about the file, which may be for another node, or for
 * later: then what is missing here is only told.  A file that QEMU refuses on
 * trial is wrong either way.  --print makes no trial: the agent asks that often.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "disk_fit.h"
#include "host_fit.h"
#include "node/config_plan.h"
#include "remusctl.h"
#include "vm_config.h"

struct finding {
	json_t *problems, *notes;
};

static void add(json_t *list, const char *line)
{
	char text[1024];

	json_array_append_new(list, json_string(text_clean(line, text,
							   sizeof(text))));
}

static void on_finding(void *ctx, enum host_fit_kind kind, const char *line)
{
	struct finding *f = ctx;

	add(kind == HOST_FIT_NOTE ? f->notes : f->problems, line);
}

static void on_difference(void *notes, const char *line)
{
	add(notes, line);
}

/* A VM without a remusd has no conflict to tell. */
static void note_disks_conflict(const struct ctl *ctl, json_t *notes)
{
	constexpr int timeout_ms = 2000;
	json_t *request = json_pack("{s:s}", "cmd", "status"), *status = nullptr;
	char why[256];

	if (ctl_ask(ctl, ctl->vm, request, timeout_ms, &status, why, sizeof(why)) == CTL_DONE &&
	    *show_str(status, "disks_conflict") != '\0')
		add(notes, show_str(status, "disks_conflict"));
	json_decref(status);
	json_decref(request);
}

static void take_notes(struct finding *f, const struct vm_config *cfg)
{
	char *save = NULL;

	if (cfg->notes == NULL)
		return;
	for (char *line = strtok_r(cfg->notes, "\n", &save); line != NULL;
	     line = strtok_r(NULL, "\n", &save))
		add(f->notes, line);
}

static void print_lines(const json_t *list, const char *what,
			const char *after)
{
	json_t *line;
	size_t i;

	json_array_foreach(list, i, line)
		ctl_warn("%s%s%s", what, after, json_string_value(line));
}

/* `definition`: an array of its lines. */
static json_t *definition_of(const struct vm_config *cfg)
{
	json_t *lines = json_array();
	char *text = NULL, *save = NULL;
	size_t bytes;
	FILE *f = open_memstream(&text, &bytes);

	if (f == NULL)
		return lines;
	vm_config_print(cfg, f);
	if (fclose(f) == 0)
		for (char *l = strtok_r(text, "\n", &save); l != NULL;
		     l = strtok_r(NULL, "\n", &save))
			if (json_array_append_new(lines, json_string(l)) < 0)
				add(lines, l); /* not UTF-8 */
	free(text);
	return lines;
}

static void print_json(const struct vm_config *cfg,
		       int self, const struct finding *f, bool ok)
{
	json_t *j = json_pack("{s:b, s:s, s:s, s:O, s:O}", "ok", ok, "vm",
			      cfg->name, "node",
			      self < 0 ? "" : cfg->node[self].name, "notes",
			      f->notes, "problems", f->problems);
	const char *first = json_string_value(json_array_get(f->problems, 0));

	if (!ok)
		json_object_update_new(j, ctl_error_json(CTL_REFUSED, first != NULL ? first : "see problems"));
	if (cli.print)
		json_object_set_new(j, "definition", definition_of(cfg));
	json_dumpf(j, stdout, JSON_INDENT(2));
	putchar('\n');
	json_decref(j);
}

static void print_text(const struct vm_config *cfg,
		       const struct finding *f, bool ok)
{
	print_lines(f->notes, "note: ", "");
	print_lines(f->problems, ok ? "note: " : cfg->name, ok ? "" : ": ");
	if (cli.print)
		vm_config_print(cfg, stdout);
	else if (ok)
		printf("%s: good\n", cfg->path);
}

enum ctl_exit ctl_check(const struct ctl *ctl, char *err, size_t err_bytes)
{
	bool is_file = strchr(ctl->vm, '/') != NULL ||
		       strstr(ctl->vm, ".conf") != NULL;
	struct finding f = { json_array(), json_array() };
	char path[PATH_MAX], note[512] = "";
	struct vm_config *cfg;
	bool ok = true;
	int self, rc;

	if (is_file)
		snprintf(path, sizeof(path), "%s", ctl->vm);
	else
		snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir,
			 ctl->vm);
	rc = vm_config_load(&cfg, path, err, err_bytes);
	if (rc < 0) {
		if (rc == -ENOENT && !is_file)
			snprintf(err + strlen(err), err_bytes - strlen(err),
				 ": 'remusctl list' shows the VMs");
		json_decref(f.notes);
		json_decref(f.problems);
		return CTL_USAGE;
	}
	if (cli.cpu_models) {
		enum ctl_exit status = ctl_cpu_models(ctl, cfg, err, err_bytes);

		vm_config_free(cfg);
		json_decref(f.notes);
		json_decref(f.problems);
		return status;
	}
	take_notes(&f, cfg);
	/* Not an error: definitions are also checked elsewhere. */
	self = vm_config_self(cfg, NULL, note, sizeof(note));
	if (self < 0)
		add(f.notes, note);
	else if (cli.print)
		host_fit(cfg, self, ctl->config_dir, on_finding, &f);
	else
		ok = host_fit_and_try(cfg, self, ctl->config_dir, on_finding, &f);
	if (self >= 0) {
		disk_tell_sizes(cfg, self, on_finding, &f);
		disk_tell_unknown(cfg, self, on_finding, &f);
	}
	if (!is_file && !cli.print)
		note_disks_conflict(ctl, f.notes);
	ok = ok && (is_file || json_array_size(f.problems) == 0);
	if (!is_file && !cli.print)
		config_compare_nodes(ctl, on_difference, f.notes);
	if (cli.json)
		print_json(cfg, self, &f, ok);
	else
		print_text(cfg, &f, ok);
	vm_config_free(cfg);
	json_decref(f.notes);
	json_decref(f.problems);
	return ok ? CTL_DONE : CTL_REFUSED;
}
