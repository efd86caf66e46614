/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_cluster.c - does Pacemaker manage this machine?  What is done by hand would then be
 * undone, so its own command is named.
 *
 * Its agent gives the definition an on_change of its own, `/bin/sh NAME.hook changed RESOURCE
 * FILE` (agent/configuration.c).
 */
#include <stdio.h>
#include <string.h>

#include "vm_internal.h"

const char *vm_cluster_resource(const struct vm *vm, char *buf, size_t bytes)
{
	return vm_config_resource(vm->env.cfg, buf, bytes);
}

const char *vm_config_resource(const struct vm_config *cfg, char *buf, size_t bytes)
{
	char **words = cfg->on_change;
	size_t len;

	buf[0] = '\0';
	if (words == NULL || words[0] == NULL || words[1] == NULL || words[2] == NULL ||
	    strcmp(words[2], "changed") != 0)
		return buf;
	len = strlen(words[1]);
	if (len <= 5 || strcmp(words[1] + len - 5, ".hook") != 0)
		return buf;
	snprintf(buf, bytes, "%s", words[3] != NULL ? words[3] : "RESOURCE");
	return buf;
}
