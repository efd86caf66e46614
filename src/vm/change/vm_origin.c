/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_origin.c - see vm_reload.h.
 *
 * The agent's copy of a configuration ends with the lines that the resource's parameters and the
 * agent put in place of the file's.  The first of these is on_change (agent/configuration.c).
 */
#include <config.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util.h"
#include "vm_config_diff.h"
#include "vm_internal.h"
#include "vm_reload.h"

static bool is_agents(const struct vm *vm)
{
	char resource[2];

	return *vm_cluster_resource(vm, resource, sizeof(resource)) != '\0';
}

void vm_origin_find(const struct vm *vm, struct vm_origin *out)
{
	const struct vm_config *cfg = vm->env.cfg;
	size_t at = 0;

	out->copy[0] = '\0';
	snprintf(is_agents(vm) ? out->copy : out->path, PATH_MAX, "%s", cfg->path);
	if (!is_agents(vm))
		return;
	snprintf(out->path, PATH_MAX, REMUS_CONFDIR "/%s.conf", cfg->name);
	if (cfg->on_change[3] == NULL)
		return;
	for (char **word = cfg->on_change + 4; *word != NULL && at < PATH_MAX; word++)
		at += (size_t)snprintf(out->path + at, PATH_MAX - at, "%s%s", at == 0 ? "" : " ",
				       *word);
}

static bool is_any(const char *key)
{
	(void)key;
	return true;
}

bool vm_origin_is_live(const char *key)
{
	return config_effect_of(key) != CONFIG_AT_BOOT;
}

static int add(struct config_lines *to, const struct config_entry *e)
{
	return config_lines_add(to, e->key, e->value, e->line);
}

/* The lines of `running` from index `agents` on are the agent's, and stay last. */
static int merge(struct config_lines *to, const struct config_lines *file,
		 const struct config_lines *running, size_t agents, bool (*takes)(const char *key))
{
	int rc = 0;

	for (size_t i = 0; i < agents && rc == 0; i++)
		if (!takes(running->entry[i].key))
			rc = add(to, &running->entry[i]);
	for (size_t i = 0; i < file->count && rc == 0; i++) {
		const char *key = file->entry[i].key;

		if (takes(key) && config_lines_find(running, agents, key) == running->count)
			rc = add(to, &file->entry[i]);
	}
	for (size_t i = agents; i < running->count && rc == 0; i++)
		rc = add(to, &running->entry[i]);
	return rc;
}

int vm_origin_read(const struct vm_origin *o, const char *path, const struct config_lines *running,
		   struct config_lines *wanted, bool (*takes)(const char *key),
		   struct config_lines *in_force, char *err, size_t err_bytes)
{
	struct config_lines file = { 0 }, copy = { 0 };
	size_t agents = running->count;
	int rc = config_lines_read(&file, path, err, err_bytes);

	if (rc == 0 && o->copy[0] != '\0') { /* the agent changes its copy while remusd runs */
		rc = config_lines_read(&copy, o->copy, err, err_bytes);
		running = &copy;
		agents = config_lines_find(&copy, 0, "on_change");
	}
	if (rc == 0 && (merge(wanted, &file, running, agents, is_any) < 0 ||
			(in_force != NULL && merge(in_force, &file, running, agents, takes) < 0)))
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory");
	config_lines_free(&file);
	config_lines_free(&copy);
	return rc;
}

int vm_origin_store(const struct vm *vm, const struct config_lines *lines, char *err,
		    size_t err_bytes)
{
	const char *path = vm->env.cfg->path;
	int rc = is_agents(vm) ? config_lines_write(lines, path) : 0;

	return rc < 0 ? set_err(err, err_bytes, rc, "cannot write %s: %s", path, strerror(-rc)) : 0;
}

bool vm_origin_overrides(const struct vm *vm, const char *key)
{
	const struct config_lines *lines = &vm->env.cfg->lines;

	return is_agents(vm) && config_lines_find(lines, config_lines_find(lines, 0, "on_change"),
						  key) < lines->count;
}
