/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_names.h - the NAME of each NAME.conf in a directory, in the alphabet's order. */
#ifndef REMUS_CONFIG_NAMES_H
#define REMUS_CONFIG_NAMES_H

#include <dirent.h>

struct config_names {
	struct dirent **of; /* each d_name without its ending; it need not be a valid name */
	int n;		    /* or -errno */
};

struct config_names config_names_read(const char *dir);
void config_names_free(struct config_names *names);

/* Declares `names` for the rest of the scope. */
#define CONFIG_NAMES(names, dir) \
	[[gnu::cleanup(config_names_free)]] struct config_names names = config_names_read(dir)

#endif
