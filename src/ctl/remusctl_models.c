/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_models.c - check --cpu-models: the CPU models that all nodes can run, best first.
 * Where no remusd runs yet, --among takes another node's list from a file instead.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_text.h"
#include "qemu_models.h"
#include "remusctl.h"
#include "util.h"
#include "vm_config.h"

#define AGAIN_US 200000
#define LIST_BYTES_MAX (1 << 20)

/* The lines of `path`, "-" for stdin, as the keys of `set`.  0, or -errno with the cause. */
static int read_lines(const char *path, json_t *set, char *why, size_t why_bytes)
{
	const struct text_file file = { path, LIST_BYTES_MAX, TEXT_PLAIN };
	char *text, *at, *line;
	size_t bytes = 0, line_bytes;
	int rc = strcmp(path, "-") == 0 ?
			 config_text_read_fd(&file, STDIN_FILENO, &text, &bytes, why, why_bytes) :
			 config_text_read(&file, &text, &bytes, why, why_bytes);

	at = text;
	while (rc == 0 && (line = config_text_line(&at, text + bytes, &line_bytes)) != NULL) {
		line += strspn(line, " \t");
		line[strcspn(line, " \t")] = '\0';
		json_object_set_new(set, line, json_true());
	}
	free(text);
	return rc;
}

static void keep_common(json_t *models, const json_t *set)
{
	for (size_t i = json_array_size(models); i > 0; i--)
		if (json_object_get(set, json_string_value(json_array_get(models, i - 1))) == NULL)
			json_array_remove(models, i - 1);
}

static int keep_listed(json_t *models, const char *path, char *err, size_t err_bytes)
{
	json_t *theirs = json_object();
	char why[PATH_MAX + 128];
	int rc = read_lines(path, theirs, why, sizeof(why));

	keep_common(models, theirs);
	json_decref(theirs);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot read %s", why);
	if (json_array_size(models) == 0)
		return set_err(err, err_bytes, -ENOENT,
			       "this node can run none of the models in '%s': give --among the "
			       "output of --cpu-models on another node",
			       path);
	return 0;
}

/* ---- the other nodes, through remusd (vm_models.h) ---- */

static void add_words(json_t *set, const char *words)
{
	for (size_t n; *words != '\0'; words += n + (words[n] == ' ')) {
		char name[256];

		n = strcspn(words, " ");
		snprintf(name, sizeof(name), "%.*s", (int)n, words);
		json_object_set_new(set, name, json_true());
	}
}

/* Its models as the keys of `set`.  False, with a line: they are not known. */
static bool ask_node(const struct ctl *ctl, const char *node, json_t *set, char *err,
		     size_t err_bytes)
{
	uint64_t end_ns = now_mono_ns() + (uint64_t)ctl->timeout_ms * NS_PER_MS;

	do {
		json_t *reply = NULL;
		bool ok = ctl_request(ctl,
				      json_pack("{s:s, s:s}", "cmd", "cpu-models", "node", node),
				      &reply, err, err_bytes) == CTL_DONE;
		bool again = ok && json_is_true(json_object_get(reply, "again"));

		if (ok)
			add_words(set, show_str(reply, "models"));
		json_decref(reply);
		if (!again)
			return ok;
		usleep(AGAIN_US);
	} while (now_mono_ns() < end_ns);
	set_err(err, err_bytes, -ETIMEDOUT, "its QEMU has not listed them yet: raise --timeout");
	return false;
}

static int keep_those_of(const struct ctl *ctl, const char *node, json_t *models, char *err,
			 size_t err_bytes)
{
	json_t *theirs = json_object();
	char why[512];

	if (ask_node(ctl, node, theirs, why, sizeof(why)))
		keep_common(models, theirs);
	else
		ctl_warn("note: %s may lack some of these models: %s", node, why);
	json_decref(theirs);
	if (json_array_size(models) > 0)
		return 0;
	return set_err(err, err_bytes, -ENOENT,
		       "%s has no CPU model in common with the other nodes: compare their vendors, "
		       "accelerators and versions of QEMU",
		       node);
}

static int keep_those_of_all(const struct ctl *ctl, const struct vm_config *cfg, json_t *models,
			     char *err, size_t err_bytes)
{
	struct ctl by_name = *ctl; /* ctl->vm may be a file */
	json_t *status = NULL;
	char why[512];
	int rc = 0;

	by_name.vm = cfg->name;
	if (ctl_request(&by_name, json_pack("{s:s}", "cmd", "status"), &status, why, sizeof(why)) !=
	    CTL_DONE)
		ctl_warn("note: these are the models of this node alone; the others are "
			 "asked through remusd: %s",
			 why);
	else
		for (unsigned int i = 0; rc == 0 && i < cfg->nodes; i++)
			if (strcmp(cfg->listed[i].name, show_str(status, "node")) != 0)
				rc = keep_those_of(&by_name, cfg->listed[i].name, models, err,
						   err_bytes);
	json_decref(status);
	return rc;
}

/* ---- the command ---- */

static void print_models(const json_t *models)
{
	char clean[256];

	if (cli.json) {
		json_dumpf(models, stdout, JSON_INDENT(2));
		putchar('\n');
		return;
	}
	for (size_t i = 0; i < json_array_size(models); i++)
		puts(text_clean(json_string_value(json_array_get(models, i)), clean,
				sizeof(clean)));
}

enum ctl_exit ctl_cpu_models(const struct ctl *ctl, const struct vm_config *cfg, char *err,
			     size_t err_bytes)
{
	json_t *models;
	int rc = 0;

	if (strcmp(cfg->driver, "qemu") != 0) {
		set_err(err, err_bytes, -EINVAL, "--cpu-models is for driver qemu");
		return CTL_USAGE;
	}
	models = qemu_models(cfg->qemu_binary, cfg->accel, err, err_bytes);
	if (models == NULL)
		return CTL_REFUSED;
	if (json_array_size(models) == 0)
		rc = set_err(err, err_bytes, -ENOENT,
			     "this node lacks features of every 64-bit model: write cpu = host");
	else if (cli.among != NULL)
		rc = keep_listed(models, cli.among, err, err_bytes);
	else
		rc = keep_those_of_all(ctl, cfg, models, err, err_bytes);
	if (rc == 0)
		print_models(models);
	json_decref(models);
	return rc == 0 ? CTL_DONE : CTL_REFUSED;
}
