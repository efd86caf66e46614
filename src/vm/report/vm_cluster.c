/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_cluster.c - does Pacemaker manage this machine?  What is done by hand would then be
 * undone, so its own command is named.
 *
 * Its agent gives the definition an on_change of its own, `/bin/sh NAME.hook changed RESOURCE
 * FILE` (agent/configuration.c).  It also leaves files that say why the cluster would not fail the
 * guest over (decide/shared_disks.c, decide/failover.c).
 */
#include "vm_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster_obstacle.h"
#include "read_file.h"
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

/* False: there is no such file.  One that cannot be read leaves the verdict as it is. */
static bool take_verdict(struct vm *vm, const char *ending, const char *title, enum unfit_kind kind)
{
	const struct vm_config *cfg = vm->env.cfg;
	char why[WIRE_TEXT_MAX + 1];
	const size_t at = (size_t)snprintf(why, sizeof(why), "%s", title);
	const ssize_t n = read_file_start(why + at, sizeof(why) - at, "%s/%s.%s", cfg->run_dir,
					  cfg->name, ending);

	why[strcspn(why, "\n")] = '\0';
	if (n > 0)
		fitness_set_as(&vm->env, FITNESS_FENCING, kind, why);
	return n != -ENOENT;
}

void vm_cluster_check(struct vm *vm)
{
	char resource[128];

	if (vm->primary != NULL && *vm_cluster_resource(vm, resource, sizeof(resource)) != '\0') {
		if (vm->env.cfg->shared &&
		    take_verdict(vm, "unfenced", "fencing: ", UNFIT_FOR_TAKEOVER))
			return;
		if (take_verdict(vm, OBSTACLE_ENDING, "failover: ", UNFIT_FOR_FAILOVER))
			return;
	}
	fitness_set(&vm->env, FITNESS_FENCING, "");
}
