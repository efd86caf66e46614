/* SPDX-License-Identifier: GPL-2.0-or-later */
/* spare.c - see spare.h. */
#include <errno.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "node_files.h"
#include "spare.h"

/* NULL: it is missing or invalid. */
static struct vm_config *load(const char *config_dir, const char *vm)
{
	char path[PATH_MAX], ignored[8];
	struct vm_config *cfg;

	snprintf(path, sizeof(path), "%s/%s.conf", config_dir, vm);
	return vm_config_load_text(&cfg, path, ignored, sizeof(ignored)) == 0 ? cfg : NULL;
}

/* The agent has this file from an instance's start to its stop: src/cluster/agent/hook.c. */
bool may_have_instance(const char *vm)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "/run/remus/%s.hook", vm);
	return access(path, F_OK) == 0 || errno != ENOENT;
}

bool standing_is_spare(const char *config_dir, const char *vm)
{
	struct vm_config *cfg = may_have_instance(vm) ? NULL : load(config_dir, vm);
	int self = cfg == NULL ? -1 : node_self(cfg);
	char ignored[8];
	struct utsname u;
	bool spare = self >= 0 && uname(&u) == 0 &&
		     strcmp(u.nodename, cfg->listed[self].name) == 0 &&
		     (!cfg->paired ||
		      vm_config_self(cfg, cfg->listed[self].name, ignored, sizeof(ignored)) < 0);

	vm_config_free(cfg);
	return spare;
}

bool standing_is_witness_file(const char *config_dir, const char *vm)
{
	struct vm_config *cfg;

	if (strcmp(vm, "witness") != 0)
		return false;
	cfg = load(config_dir, vm);
	if (cfg == NULL)
		return true;
	vm_config_free(cfg);
	return false;
}
