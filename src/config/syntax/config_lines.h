/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_lines.h - the `key = value` lines of a configuration as written, without comments. */
#ifndef REMUS_CONFIG_LINES_H
#define REMUS_CONFIG_LINES_H

#include <stdbool.h>
#include <stddef.h>

struct config_entry {
	char *key; /* in lower case */
	char *value;
	unsigned int line;
};

/* All zero: empty. */
struct config_lines {
	struct config_entry *entry;
	size_t count, capacity;
};

/* Copies the strings.  0 or -ENOMEM. */
int config_lines_add(struct config_lines *l, const char *key, const char *value, unsigned int line);
/* Appends all lines of `from`.  0 or -ENOMEM. */
int config_lines_copy(struct config_lines *l, const struct config_lines *from);
/* In their keys and values. */
bool config_lines_equal(const struct config_lines *a, const struct config_lines *b);
/* Appends the file's lines.  0, or -errno as config_file_read(). */
int config_lines_read(struct config_lines *l, const char *path, char *err, size_t err_bytes);
/* Replaces the file in one step.  It is not synced: this is for files in /run.  0 or -errno. */
int config_lines_write(const struct config_lines *l, const char *path);
/* The index of the first line with this key at or after `from`; l->count: there is none. */
size_t config_lines_find(const struct config_lines *l, size_t from, const char *key);
/* The value of line `index` among those with this key, without its comment, in `buf`; NULL: there is none. */
const char *config_lines_value(const struct config_lines *l, const char *key, unsigned int index,
			       char *buf, size_t bytes);
void config_lines_free(struct config_lines *l);

#endif
