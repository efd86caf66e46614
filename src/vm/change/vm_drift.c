/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_drift.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "job.h"
#include "util.h"
#include "vm_config_diff.h"
#include "vm_internal.h"
#include "vm_reload.h"
#include "vm_settings.h"

/* Three such lists leave most of IPC_REPLY_MAX to the rest of the status. */
#define LISTED_MAX 12
#define VALUE_BYTES 200
#define HUNG_MS 10000

enum { FILE_NOW, FILE_NEXT, FILE_AGENTS };

struct drift_reader {
	struct job job;
	struct vm *vm;
	struct vm_origin origin;
	uint64_t stamp[3][3]; /* of each file, when it was read */
	bool changed;	      /* and the loop has not taken `found` yet */
	struct vm_drift found;
};

/* ---- the files ---- */

/* `stamp` becomes the file's; all zero if it is missing. */
static bool has_changed(const char *path, uint64_t stamp[3])
{
	uint64_t now[3] = { 0 };
	struct stat st;

	if (stat(path, &st) == 0) {
		now[0] = st.st_ino;
		now[1] = (uint64_t)st.st_size;
		now[2] = (uint64_t)st.st_ctim.tv_sec * 1000000000u + (uint64_t)st.st_ctim.tv_nsec;
	}
	if (memcmp(stamp, now, sizeof(now)) == 0)
		return false;
	memcpy(stamp, now, sizeof(now));
	return true;
}

/* Messages name `origin`, which a configuration's `name` must fit. */
static char *read_values(struct drift_reader *r, const char *path)
{
	static const struct config_lines none;
	const char *origin = r->origin.path;
	struct vm_drift *d = &r->found;
	struct config_lines lines = { 0 };
	struct vm_config *cfg = NULL;
	char *values = NULL, err[400] = "out of memory";

	if (vm_origin_read(&r->origin, path, &none, &lines, NULL, NULL, err, sizeof(err)) == 0 &&
	    vm_config_load_lines(&cfg, origin, &lines, true, err, sizeof(err)) == 0)
		values = vm_config_values(cfg);
	if (values == NULL && d->error[0] == '\0')
		snprintf(d->error, sizeof(d->error), "%s%s",
			 path == origin ? "" : "in the file for the next boot: ", err);
	vm_config_free(cfg);
	config_lines_free(&lines);
	return values;
}

static void read_files(void *ctx)
{
	struct drift_reader *r = ctx;
	char next[PATH_MAX + 8];

	snprintf(next, sizeof(next), "%s.next", r->origin.path);
	r->changed |= has_changed(r->origin.path, r->stamp[FILE_NOW]);
	r->changed |= has_changed(next, r->stamp[FILE_NEXT]);
	if (r->origin.copy[0] != '\0')
		r->changed |= has_changed(r->origin.copy, r->stamp[FILE_AGENTS]);
	if (!r->changed)
		return;
	r->found.values[FILE_NOW] = read_values(r, r->origin.path);
	if (r->stamp[FILE_NEXT][0] != 0)
		r->found.values[FILE_NEXT] = read_values(r, next);
}

static void free_values(struct vm_drift *d)
{
	for (size_t i = 0; i < ARRAY_LEN(d->values); i++)
		free(d->values[i]);
}

static void on_read(void *ctx)
{
	struct drift_reader *r = ctx;
	struct vm_drift *d = &r->vm->drift;
	const char *now = r->found.values[FILE_NOW];

	if (!r->changed)
		return;
	free_values(d);
	*d = r->found;
	d->reader = r;
	r->found = (struct vm_drift){ 0 };
	r->changed = peer_config_set(&r->vm->env.config, now != NULL ? now : "") < 0;
	vm_settings_publish(r->vm);
}

void vm_drift_check(struct vm *vm)
{
	struct drift_reader *r = vm->drift.reader;

	if (r == NULL)
		r = vm->drift.reader = calloc(1, sizeof(*r));
	if (r == NULL) {
		strcpy(vm->drift.error, "out of memory");
	} else if (!r->job.runs) {
		r->vm = vm;
		r->changed |= vm->env.config.own == NULL;
		vm_origin_find(vm, &r->origin);
		job_run(&r->job, read_files, on_read, r);
	}
}

static void free_reader(void *ctx)
{
	struct drift_reader *r = ctx;

	free_values(&r->found);
	free(r);
}

void vm_drift_free(struct vm *vm)
{
	struct drift_reader *r = vm->drift.reader;

	if (r != NULL)
		job_leave(&r->job, JOB_EXIT_MS, free_reader, r);
	free_values(&vm->drift);
}

/* ---- the status ---- */

static json_t *short_text(const char *text)
{
	char line[VALUE_BYTES];

	if (text == NULL)
		return json_null();
	if (snprintf(line, sizeof(line), "%s", text) >= (int)sizeof(line))
		memcpy(line + sizeof(line) - 4, "...", 4);
	replace_unprintable(line, strlen(line));
	return json_string(line);
}

static json_t *value_json(const char *text, bool whole)
{
	json_t *j = whole && text != NULL ? json_string(text) : NULL;

	return j != NULL ? j : short_text(text); /* a file need not be UTF-8 */
}

json_t *vm_change_json(const char *key, const char *before, const char *after, bool whole)
{
	return json_pack("{s:s, s:o, s:o, s:s}", "key", key, "before", value_json(before, whole),
			 "after", value_json(after, whole), "effect",
			 config_effect_to_str(config_effect_of(key)));
}

/* The agent chooses the pair, and changes it while remusd runs. */
static void add_difference(void *ctx, const char *key, const char *before, const char *after)
{
	if (json_array_size(ctx) < LISTED_MAX && strcmp(key, "pair") != 0)
		json_array_append_new(ctx, vm_change_json(key, before, after, false));
}

/* `remusctl set` makes the other keys differ on purpose. */
static void add_unapplied(void *ctx, const char *key, const char *before, const char *after)
{
	if (config_effect_of(key) != CONFIG_NOW)
		add_difference(ctx, key, before, after);
}

static json_t *differences(const char *before, const char *after, config_diff_fn *add)
{
	json_t *list = json_array();

	if (before != NULL && after != NULL && config_diff(before, after, add, list) < 0) {
		json_decref(list);
		return json_null();
	}
	return list;
}

static const char *error_of(const struct vm_drift *d)
{
	if (d->reader != NULL && job_age_ms(&d->reader->job) > HUNG_MS)
		return "the configuration cannot be read: its file system does not respond";
	return d->error;
}

void vm_drift_add_status(struct vm *vm, json_t *status)
{
	const struct peer_config *link = &vm->env.config;
	const struct vm_drift *d = &vm->drift;
	char *running = d->values[FILE_NOW] == NULL ? NULL : vm_config_values(vm->env.cfg);

	json_object_set_new(status, "config_error", short_text(error_of(d)));
	json_object_set_new(status, "config_differs",
			    differences(link->own, link->peer, add_difference));
	json_object_set_new(status, "config_unapplied",
			    differences(running, d->values[FILE_NOW], add_unapplied));
	json_object_set_new(status, "config_next_boot",
			    differences(d->values[FILE_NOW], d->values[FILE_NEXT], add_difference));
	free(running);
}
