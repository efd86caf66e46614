/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vm_reload.h"

#include <errno.h>
#include <limits.h>
#include <qb/qblog.h>
#include <string.h>

#include "env_calls.h"
#include "util.h"
#include "vm_config_diff.h"
#include "vm_devices.h"
#include "vm_internal.h"
#include "vm_key.h"

#define REPEAT_NS (25 * NS_PER_MS)

struct reload {
	struct vm *vm;
	const char *path;
	struct vm_config *before; /* the lines in force, without the changes of `remusctl set` */
	struct vm_config *wanted; /* the whole file */
	struct vm_config *next;	  /* as `wanted`, but with the running guest's boot keys */
	json_t *changes;
	bool incomplete; /* `changes` lacks one: out of memory */
	char err[1024];
};

static bool has_changed(const struct reload *r, const char *key)
{
	for (size_t i = 0; i < json_array_size(r->changes); i++) {
		const json_t *name = json_object_get(json_array_get(r->changes, i), "key");

		if (strcmp(json_string_value(name), key) == 0)
			return true;
	}
	return false;
}

/* ---- the steps ---- */

static int reload_settings(struct reload *r)
{
	struct vm_config *cfg = r->vm->env.cfg, *next = r->next;

	if (has_changed(r, "interval")) {
		cfg->interval_ms = next->interval_ms;
		cfg->interval_auto = next->interval_auto;
	}
	if (has_changed(r, "compression"))
		cfg->compression = next->compression;
	cfg->shutdown_timeout_ms = next->shutdown_timeout_ms;
	cfg->parallel_syncs = next->parallel_syncs;
	cfg->output_timeout_ms = next->output_timeout_ms;
	if (r->vm->primary != NULL)
		primary_reconfigured(r->vm->primary);
	if (has_changed(r, "recover")) {
		vm_set_recover(r->vm, next->recover);
		next->recover = NULL;
	}
	return 0;
}

static int reload_key(struct reload *r)
{
	struct vm_config *cfg = r->vm->env.cfg;
	char *path = r->next->key_file;
	bool has_new_content = strcmp(path, cfg->key_file) == 0 &&
			       (r->next->key_bytes != cfg->key_bytes ||
				memcmp(r->next->key, cfg->key, cfg->key_bytes) != 0);
	int rc = vm_key_read(r->vm, path, r->err, sizeof(r->err));

	if (rc < 0)
		return rc;
	if (has_new_content) /* without memory it is only not listed */
		json_array_append_new(r->changes,
				      vm_change_json("key_file", "its previous key", path, true));
	r->next->key_file = cfg->key_file;
	cfg->key_file = path;
	return 0;
}

static int check_devices(struct reload *r)
{
	int rc = vm_devices_check(r->vm, r->next, r->err, sizeof(r->err));

	return rc < 0 ? rc : vm_stored_check(r->vm, r->next, r->err, sizeof(r->err));
}

static int take_devices(struct reload *r)
{
	int rc = vm_devices_take(r->vm, r->next, r->err, sizeof(r->err));

	if (rc == -EINPROGRESS)
		return rc;
	vm_stored_take(r->vm, r->next);
	vm_images_reloaded(r->vm);
	return rc;
}

/* Each step moves its keys from r->next into the running configuration.  It returns 0, or -errno
 * with a line in r->err.  The next reload repeats all steps, so each must be idempotent. */
static int (*const steps[])(struct reload *r) = {
	check_devices,
	take_devices,
	reload_settings,
	reload_key,
};

/* ---- reading ---- */

static void note_change(void *ctx, const char *key, const char *before, const char *after)
{
	struct reload *r = ctx;
	json_t *change = vm_change_json(key, before, after, true);

	r->incomplete |= json_array_append_new(r->changes, change) < 0;
}

static int load(struct reload *r, struct vm_config **out, const struct config_lines *lines,
		bool text_only)
{
	const struct env *env = &r->vm->env;
	int rc = vm_config_load_lines(out, r->path, lines, text_only, r->err, sizeof(r->err));

	if (rc == 0 && strcmp((*out)->name, env->cfg->name) != 0)
		return set_err(r->err, sizeof(r->err), -EINVAL, "%s: defines VM %s, not %s",
			       (*out)->path, (*out)->name, env->cfg->name);
	return rc;
}

static int read_all(struct reload *r, bool whole)
{
	struct config_lines wanted = { 0 }, in_force = { 0 };
	int rc = vm_origin_read(r->vm, r->path, &wanted, vm_origin_is_live, &in_force, r->err,
				sizeof(r->err));

	if (rc == 0)
		rc = load(r, &r->wanted, &wanted, !whole);
	if (rc == 0 && !whole)
		rc = load(r, &r->next, &in_force, false);
	if (rc == 0)
		rc = load(r, &r->before, &r->vm->env.cfg->lines, true);
	if (rc == 0 && (vm_config_diff(r->before, r->wanted, note_change, r) < 0 || r->incomplete))
		rc = set_err(r->err, sizeof(r->err), -ENOMEM, "out of memory");
	config_lines_free(&wanted);
	config_lines_free(&in_force);
	return rc;
}

/* ---- the two kinds of reload ---- */

static int reload_live(struct reload *r)
{
	struct vm_config *cfg = r->vm->env.cfg;
	struct config_lines lines;
	int rc = read_all(r, false);

	if (rc < 0)
		return rc;
	vm_config_same_pair(r->next, cfg);
	for (size_t i = 0; i < ARRAY_LEN(steps) && rc == 0; i++)
		rc = steps[i](r);
	if (rc == 0)
		rc = vm_origin_store(r->vm, &r->next->lines, r->err, sizeof(r->err));
	if (rc < 0)
		return rc;
	lines = cfg->lines;
	cfg->lines = r->next->lines;
	r->next->lines = lines;
	return 0;
}

static int prepare_restart(struct reload *r)
{
	const struct vm *vm = r->vm;
	struct vm_status st = { 0 };
	int rc;

	standby_status(vm->standby, &st);
	if (!vm_is_idle(vm) || vm->kept != NULL || vm_is_busy(vm) || st.link_up)
		return set_err(
			r->err, sizeof(r->err), -EBUSY,
			"cannot restart remusd: the guest has not stopped: shut it down first");
	rc = read_all(r, true);
	if (rc == 0)
		rc = vm_config_self(r->wanted, env_self(&vm->env)->name, r->err, sizeof(r->err));
	return rc < 0 ? rc : vm_origin_store(vm, &r->wanted->lines, r->err, sizeof(r->err));
}

static void on_repeat(void *ctx)
{
	struct vm *vm = ctx;
	struct ipc_request *req = vm->reloading;

	vm->reloading = NULL;
	vm_reload(vm, req, NULL);
}

/* The gate is opening a TAP.  The whole reload is repeated, since the role may change meanwhile. */
static void repeat_soon(struct vm *vm, struct ipc_request *req)
{
	if (vm->reloading != NULL)
		ipc_reply_error(req, VM_BUSY);
	else if (loop_timer_set(&vm->reload_timer, vm->env.loop, QB_LOOP_LOW, REPEAT_NS, vm,
				on_repeat) < 0)
		ipc_reply_error(req, "out of memory");
	else
		vm->reloading = req;
}

void vm_reload(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	bool restart = json_is_true(json_object_get(args, "restart"));
	char path[PATH_MAX];
	struct reload r = { .vm = vm,
			    .path = vm_origin_path(vm, path, sizeof(path)),
			    .changes = json_array() };
	int rc = restart ? prepare_restart(&r) : reload_live(&r);

	if (rc == -EINPROGRESS) {
		repeat_soon(vm, req);
	} else if (rc < 0) {
		qb_log(LOG_ERR, "%s: cannot reload: %s", vm->env.cfg->name, r.err);
		ipc_reply_error(req, "%s", r.err);
	} else if (restart) {
		vm_restart(vm, req);
	} else {
		qb_log(LOG_NOTICE, "%s: reloaded, %zu changes", vm->env.cfg->name,
		       json_array_size(r.changes));
		ipc_reply_ok(req, json_pack("{s:O}", "changes", r.changes));
	}
	json_decref(r.changes);
	vm_config_free(r.before);
	vm_config_free(r.wanted);
	vm_config_free(r.next);
}
