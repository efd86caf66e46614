/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_lines.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_file.h"
#include "config_quote.h"
#include "util.h"

int config_lines_add(struct config_lines *l, const char *key, const char *value, unsigned int line)
{
	struct config_entry e = { .line = line };

	if (l->count == l->capacity) {
		size_t capacity = l->capacity == 0 ? 32 : 2 * l->capacity;
		struct config_entry *more = reallocarray(l->entry, capacity, sizeof(*more));

		if (more == NULL)
			return -ENOMEM;
		l->entry = more;
		l->capacity = capacity;
	}
	e.key = strdup(key);
	e.value = strdup(value);
	if (e.key == NULL || e.value == NULL) {
		free(e.key);
		free(e.value);
		return -ENOMEM;
	}
	for (char *c = e.key; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	l->entry[l->count++] = e;
	return 0;
}

struct reader {
	struct config_lines *lines;
	unsigned int line;
};

static int add_line(void *ctx, char *key, char *value)
{
	struct reader *r = ctx;

	return config_lines_add(r->lines, key, value, r->line);
}

int config_lines_read(struct config_lines *l, const char *path, char *err, size_t err_bytes)
{
	struct reader r = { .lines = l };
	int rc = config_file_read(path, &r.line, add_line, &r, err, err_bytes);

	return rc == -ENOMEM ? set_err(err, err_bytes, rc, "%s: out of memory", path) : rc;
}

int config_lines_write(const struct config_lines *l, const char *path)
{
	char draft[PATH_MAX];
	int rc = 0;
	FILE *f;

	if (snprintf(draft, sizeof(draft), "%s.draft", path) >= (int)sizeof(draft))
		return -ENAMETOOLONG;
	f = fopen(draft, "we");
	if (f == NULL)
		return -errno;
	for (size_t i = 0; i < l->count && rc == 0; i++)
		if (fprintf(f, "%s = %s\n", l->entry[i].key, l->entry[i].value) < 0)
			rc = -errno;
	if (fclose(f) != 0 && rc == 0)
		rc = -errno;
	if (rc == 0 && rename(draft, path) < 0)
		rc = -errno;
	if (rc < 0)
		unlink(draft);
	return rc;
}

size_t config_lines_find(const struct config_lines *l, size_t from, const char *key)
{
	while (from < l->count && strcmp(l->entry[from].key, key) != 0)
		from++;
	return from;
}

int config_lines_copy(struct config_lines *l, const struct config_lines *from)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < from->count; i++)
		rc = config_lines_add(l, from->entry[i].key, from->entry[i].value,
				      from->entry[i].line);
	return rc;
}

bool config_lines_equal(const struct config_lines *a, const struct config_lines *b)
{
	bool equal = a->count == b->count;

	for (size_t i = 0; equal && i < a->count; i++)
		equal = strcmp(a->entry[i].key, b->entry[i].key) == 0 &&
			strcmp(a->entry[i].value, b->entry[i].value) == 0;
	return equal;
}

const char *config_lines_value(const struct config_lines *l, const char *key, unsigned int index,
			       char *buf, size_t bytes)
{
	size_t at = config_lines_find(l, 0, key);

	while (index-- > 0 && at < l->count)
		at = config_lines_find(l, at + 1, key);
	if (at >= l->count)
		return NULL;
	snprintf(buf, bytes, "%s", l->entry[at].value);
	return config_uncomment(buf);
}

void config_lines_free(struct config_lines *l)
{
	for (size_t i = 0; i < l->count; i++) {
		free(l->entry[i].key);
		free(l->entry[i].value);
	}
	free(l->entry);
	*l = (struct config_lines){ 0 };
}
