/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * change_lines.c - a remusctl whose `edit` drives config_change.h, by lines on stdin:
 * "add KEY 0 VALUE", "replace KEY INDEX VALUE" or "remove KEY INDEX".  It then commits.
 */
#include <stdlib.h>
#include <string.h>

#include "node/config_change.h"

enum ctl_exit __wrap_ctl_edit(const struct ctl *ctl, char *err, size_t err_bytes);

static enum ctl_exit edit(struct config_change *c, char *line, char *err, size_t err_bytes)
{
	const char *verb = strsep(&line, " "), *key = strsep(&line, " ");
	const char *number = strsep(&line, " \n"), *value = strsep(&line, "\n");
	unsigned int index;

	if (number == NULL)
		return CTL_USAGE;
	index = (unsigned int)strtoul(number, NULL, 10);
	if (strcmp(verb, "add") == 0)
		return config_change_add(c, key, value, err, err_bytes);
	if (strcmp(verb, "replace") == 0)
		return config_change_replace(c, key, index, value, err, err_bytes);
	return config_change_remove(c, key, index, err, err_bytes);
}

enum ctl_exit __wrap_ctl_edit(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct config_change *c;
	enum ctl_exit x = config_change_open(&c, ctl, err, err_bytes);
	char line[1024];

	while (x == CTL_DONE && fgets(line, sizeof(line), stdin) != NULL)
		x = edit(c, line, err, err_bytes);
	if (x == CTL_DONE)
		x = config_change_commit(c, err, err_bytes);
	config_change_close(c);
	return x;
}
