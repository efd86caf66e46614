/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_settings.h"

#include <stdio.h>
#include <stdlib.h>

#include "vm_config_common.h"
#include "vm_config_diff.h"
#include "vm_internal.h"

/* A change reaches the nodes one after the other. */
constexpr unsigned int PASSING_LOOKS = 10;

enum difference { DIFFERS_NOT, DIFFERS_IN_FILES, DIFFERS_IN_FORCE };

static enum difference compare(const struct peer_config *link, struct config_mismatch *m)
{
	char ours[CONFIG_COMMON_BYTES], theirs[CONFIG_COMMON_BYTES];

	if (config_common_differs(link->part[PEER_CONFIG_SETTINGS], link->peer, m))
		return DIFFERS_IN_FORCE;
	if (link->own == nullptr)
		return DIFFERS_NOT;
	config_common(link->own, ours);
	config_common(link->peer, theirs);
	if (!config_common_differs(ours, theirs, m))
		return DIFFERS_NOT;
	/* Version 0.5.0 has other defaults for the witnesses. */
	if (m->may_be_passing && !config_common_is_in(link->peer))
		return DIFFERS_NOT;
	return DIFFERS_IN_FILES;
}

/* `looks`: 1 once a second, else 0.  Without news from the backup, the verdict stands as long as
 * that may take over. */
static void judge(struct vm *vm, unsigned int looks)
{
	struct env *env = &vm->env;
	unsigned int *doubts = &vm->doubts[FITNESS_SETTINGS];
	enum difference d = DIFFERS_NOT;
	char why[WIRE_TEXT_MAX + 256] = "";
	struct config_mismatch m = {};
	bool is_certain;

	if (vm->primary != nullptr && env->config.peer != nullptr)
		d = compare(&env->config, &m);
	else if (vm->primary != nullptr && !primary_is_free(vm->primary))
		return;
	*doubts = d == DIFFERS_NOT ? 0 : *doubts + looks;
	is_certain = d == DIFFERS_IN_FORCE && !m.may_be_passing;
	if (d == DIFFERS_IN_FORCE && (is_certain || *doubts >= PASSING_LOOKS))
		snprintf(why, sizeof(why),
			 "settings: %s is %s here, but %s on %s: give both nodes the same "
			 "%s.conf, and restart remusd where it was wrong",
			 m.what, m.ours, m.theirs, env_peer(env)->name, env->cfg->name);
	else if (*doubts >= PASSING_LOOKS)
		snprintf(why, sizeof(why),
			 "settings: %s is %s in the file here, but %s on %s: give both nodes "
			 "the same %s.conf",
			 m.what, m.ours, m.theirs, env_peer(env)->name, env->cfg->name);
	fitness_set_as(env, FITNESS_SETTINGS, is_certain ? UNFIT_FOR_TAKEOVER : UNFIT_FOR_FAILOVER,
		       why);
}

void vm_settings_judge(struct vm *vm)
{
	judge(vm, 0);
}

void vm_settings_publish(struct vm *vm)
{
	char *values = vm_config_values(vm->env.cfg);
	char lines[CONFIG_COMMON_BYTES];

	static_assert(sizeof(lines) <= PEER_CONFIG_PART_BYTES);
	if (values != nullptr) { /* without memory, the last lines stand */
		config_common(values, lines);
		peer_config_set_part(&vm->env.config, PEER_CONFIG_SETTINGS, lines);
	}
	free(values);
}

void vm_settings_check(struct vm *vm)
{
	if (vm->env.config.own != nullptr) /* else nothing is sent yet */
		vm_settings_publish(vm);
	judge(vm, 1);
}
