/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_names.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

static int is_conf(const struct dirent *e)
{
	return fnmatch("?*.conf", e->d_name, 0) == 0;
}

struct config_names config_names_read(const char *dir)
{
	struct config_names names = {};

	names.n = scandir(dir, &names.of, is_conf, alphasort);
	if (names.n < 0)
		names.n = -errno;
	for (int i = 0; i < names.n; i++)
		*strrchr(names.of[i]->d_name, '.') = '\0';
	return names;
}

void config_names_free(struct config_names *names)
{
	for (int i = 0; i < names->n; i++)
		free(names->of[i]);
	free(names->of);
}
