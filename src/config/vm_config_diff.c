/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_config_diff.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config_value.h"
#include "util.h"
#include "vm_config_parse.h"

static const struct {
	const char *key;
	enum config_effect effect;
} effects[] = {
	{ "interval", CONFIG_NOW },
	{ "compression", CONFIG_NOW },
	{ "recover", CONFIG_NOW },
	{ "shutdown_timeout", CONFIG_NOW },
	{ "parallel_syncs", CONFIG_NOW },
	{ "output_timeout", CONFIG_NOW },
	{ "key_file", CONFIG_NOW },
	{ "archive_dir", CONFIG_NOW },
	{ "archive_plan", CONFIG_NOW },
	{ "disk", CONFIG_HOTPLUG },
	{ "nic", CONFIG_HOTPLUG },
	{ "new_disk", CONFIG_HOTPLUG },
	{ "source", CONFIG_AT_RESTART },
	{ "verify", CONFIG_AT_RESTART },
	{ "verify_rate", CONFIG_AT_RESTART },
	{ "former_copies", CONFIG_AT_RESTART },
	{ "unencrypted_state", CONFIG_AT_RESTART },
	{ "tracker", CONFIG_AT_RESTART },
	{ "gate_queue", CONFIG_AT_RESTART },
	{ "max_in_flight", CONFIG_AT_RESTART },
	{ "capture", CONFIG_AT_RESTART },
	{ "cache", CONFIG_AT_RESTART },
	{ "encode_threads", CONFIG_AT_RESTART },
	{ "heartbeat", CONFIG_AT_RESTART },
	{ "link_timeout", CONFIG_AT_RESTART },
	{ "on_change", CONFIG_AT_RESTART },
	{ "group", CONFIG_AT_RESTART },
};

enum config_effect config_effect_of(const char *key)
{
	for (size_t i = 0; i < ARRAY_LEN(effects); i++)
		if (strcmp(effects[i].key, key) == 0)
			return effects[i].effect;
	return CONFIG_AT_BOOT;
}

const char *config_effect_to_str(enum config_effect e)
{
	static const char *const names[] = {
		[CONFIG_AT_BOOT] = "boot",
		[CONFIG_AT_RESTART] = "restart",
		[CONFIG_NOW] = "now",
		[CONFIG_HOTPLUG] = "hotplug",
	};

	return names[e];
}

char *vm_config_values(const struct vm_config *c)
{
	char value[CONFIG_LINE_MAX + 16], *text = NULL;
	const struct key *k;
	bool failed = false;
	size_t bytes;
	FILE *f = open_memstream(&text, &bytes);

	if (f == NULL)
		return NULL;
	for (size_t i = 0; (k = config_key(i)) != NULL; i++) {
		unsigned int n = 0;

		for (; k->kind->show(c, k, n, value, sizeof(value)); n++)
			failed |= fprintf(f, "%s = %s\n", k->name, value) < 0;
		if (n == 0)
			failed |= fprintf(f, "%s\n", k->name) < 0;
	}
	if (fclose(f) != 0 || failed) {
		free(text);
		return NULL;
	}
	return text;
}

/* One key's values in a text. */
struct values {
	struct config_lines lines;
	bool known;
};

static int collect(struct values *v, const char *text, const char *key)
{
	size_t key_len = strlen(key), len;
	int rc = 0;

	for (; *text != '\0' && rc == 0; text += len + (text[len] == '\n')) {
		char *value;

		len = strcspn(text, "\n");
		if (len < key_len || strncmp(text, key, key_len) != 0)
			continue;
		v->known |= len == key_len;
		if (strncmp(text + key_len, " = ", 3) != 0)
			continue;
		v->known = true;
		value = strndup(text + key_len + 3, len - key_len - 3);
		rc = value == NULL ? -ENOMEM : config_lines_add(&v->lines, key, value, 0);
		free(value);
	}
	return rc;
}

static bool same(const struct config_lines *a, size_t i, const struct config_lines *b, size_t j)
{
	return strcmp(a->entry[i].value, b->entry[j].value) == 0;
}

/* The order of a key's lines has a meaning.  Equal lines at both ends are skipped, so that one
 * line more or less is one difference. */
static int compare(const char *key, const struct config_lines *a, const struct config_lines *b,
		   config_diff_fn *fn, void *ctx)
{
	size_t end_a = a->count, end_b = b->count, first = 0;
	int count = 0;

	while (first < end_a && first < end_b && same(a, first, b, first))
		first++;
	while (first < end_a && first < end_b && same(a, end_a - 1, b, end_b - 1)) {
		end_a--;
		end_b--;
	}
	for (size_t i = first; i < end_a || i < end_b; i++) {
		if (i < end_a && i < end_b && same(a, i, b, i))
			continue;
		if (fn != NULL)
			fn(ctx, key, i < end_a ? a->entry[i].value : NULL,
			   i < end_b ? b->entry[i].value : NULL);
		count++;
	}
	return count;
}

int config_diff(const char *before, const char *after, config_diff_fn *fn, void *ctx)
{
	const struct key *k;
	int count = 0, rc = 0;

	if (strcmp(before, after) == 0) /* as for most requests of the status */
		return 0;
	for (size_t i = 0; rc == 0 && (k = config_key(i)) != NULL; i++) {
		struct values a = { 0 }, b = { 0 };

		rc = collect(&a, before, k->name);
		if (rc == 0)
			rc = collect(&b, after, k->name);
		if (rc == 0 && a.known && b.known)
			count += compare(k->name, &a.lines, &b.lines, fn, ctx);
		config_lines_free(&a.lines);
		config_lines_free(&b.lines);
	}
	return rc < 0 ? rc : count;
}

int vm_config_diff(const struct vm_config *before, const struct vm_config *after,
		   config_diff_fn *fn, void *ctx)
{
	char *a = vm_config_values(before), *b = vm_config_values(after);
	int rc = a == NULL || b == NULL ? -ENOMEM : config_diff(a, b, fn, ctx);

	free(a);
	free(b);
	return rc;
}
