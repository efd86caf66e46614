/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_key.c - see vm_key.h. */
#include "vm_key.h"

#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "key_file.h"
#include "vm_internal.h"

int vm_key_read(struct vm *vm, const char *key_file, char *err, size_t err_bytes)
{
	struct env *env = &vm->env;
	struct key_pair keys;
	int rc = key_file_read_pair(key_file, &keys, err, err_bytes);

	if (rc == 0)
		rc = standby_set_key(vm->standby, keys.key, keys.key_bytes, err, err_bytes);
	if (rc == 0) {
		memcpy(env->cfg->key, keys.key, sizeof(keys.key));
		env->cfg->key_bytes = keys.key_bytes;
		memcpy(env->other_key, keys.other, sizeof(keys.other));
		env->other_key_bytes = keys.other_bytes;
	}
	explicit_bzero(&keys, sizeof(keys));
	return rc;
}

void vm_key_begin(struct vm *vm)
{
	char err[PATH_MAX];

	if (vm_key_read(vm, vm->env.cfg->key_file, err, sizeof(err)) < 0)
		qb_log(LOG_WARNING, "%s: %s", vm->env.cfg->name, err);
}

void vm_rekey(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	const char *wanted = json_string_value(json_object_get(args, "key_file"));
	const char *used = vm->env.cfg->key_file;
	char err[PATH_MAX];

	if (wanted == NULL || strcmp(wanted, used) != 0)
		ipc_reply_error(req,
				"remusd uses the key of %s, which the configuration does not "
				"name: remove the resource's parameter authkey, or run 'remusctl "
				"reload %s'",
				used, vm->env.cfg->name);
	else if (!json_is_true(json_object_get(args, "check")) &&
		 vm_key_read(vm, used, err, sizeof(err)) < 0)
		ipc_reply_error(req, "%s", err);
	else
		ipc_reply_ok(req, NULL);
}
