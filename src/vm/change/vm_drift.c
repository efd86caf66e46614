/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_drift.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util.h"
#include "vm_config_diff.h"
#include "vm_internal.h"
#include "vm_reload.h"

/* Three such lists leave most of IPC_REPLY_MAX to the rest of the status. */
#define LISTED_MAX 12
#define VALUE_BYTES 200

enum { FILE_NOW, FILE_NEXT, FILE_AGENTS };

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
static char *read_values(struct vm *vm, const char *path, const char *origin)
{
	struct vm_drift *d = &vm->drift;
	struct config_lines lines = { 0 };
	struct vm_config *cfg = NULL;
	char *values = NULL, err[400] = "out of memory";

	if (vm_origin_read(vm, path, &lines, NULL, NULL, err, sizeof(err)) == 0 &&
	    vm_config_load_lines(&cfg, origin, &lines, true, err, sizeof(err)) == 0)
		values = vm_config_values(cfg);
	if (values == NULL && d->error[0] == '\0')
		snprintf(d->error, sizeof(d->error), "%s%s",
			 path == origin ? "" : "in the file for the next boot: ", err);
	vm_config_free(cfg);
	config_lines_free(&lines);
	return values;
}

void vm_drift_check(struct vm *vm)
{
	struct vm_drift *d = &vm->drift;
	char buf[PATH_MAX], next[PATH_MAX + 8];
	const char *path = vm_origin_path(vm, buf, sizeof(buf));
	bool changed = has_changed(path, d->stamp[FILE_NOW]);

	snprintf(next, sizeof(next), "%s.next", path);
	changed |= has_changed(next, d->stamp[FILE_NEXT]);
	if (path != vm->env.cfg->path)
		changed |= has_changed(vm->env.cfg->path, d->stamp[FILE_AGENTS]);
	if (!changed && vm->env.config.own != NULL)
		return;
	vm_drift_free(vm);
	d->values[FILE_NOW] = read_values(vm, path, path);
	if (d->stamp[FILE_NEXT][0] != 0)
		d->values[FILE_NEXT] = read_values(vm, next, path);
	if (peer_config_set(&vm->env.config,
			    d->values[FILE_NOW] != NULL ? d->values[FILE_NOW] : "") < 0)
		memset(d->stamp, 0, sizeof(d->stamp)); /* the next check tries again */
}

void vm_drift_free(struct vm *vm)
{
	struct vm_drift *d = &vm->drift;

	for (size_t i = 0; i < ARRAY_LEN(d->values); i++) {
		free(d->values[i]);
		d->values[i] = NULL;
	}
	d->error[0] = '\0';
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

void vm_drift_add_status(struct vm *vm, json_t *status)
{
	const struct peer_config *link = &vm->env.config;
	const struct vm_drift *d = &vm->drift;
	char *running = d->values[FILE_NOW] == NULL ? NULL : vm_config_values(vm->env.cfg);

	json_object_set_new(status, "config_error", short_text(d->error));
	json_object_set_new(status, "config_differs",
			    differences(link->own, link->peer, add_difference));
	json_object_set_new(status, "config_unapplied",
			    differences(running, d->values[FILE_NOW], add_unapplied));
	json_object_set_new(status, "config_next_boot",
			    differences(d->values[FILE_NOW], d->values[FILE_NEXT], add_difference));
	free(running);
}
