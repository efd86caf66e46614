/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_devices_plug.c - see vm_devices.h: the requests plug and unplug. */
#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>

#include "driver_hotplug.h"
#include "env_calls.h"
#include "util.h"
#include "vm_devices.h"
#include "vm_internal.h"

struct plugging {
	struct vm *vm;
	struct ipc_request *req;
	struct driver_device device;
	enum driver_presence wanted;
};

static void reply(struct ipc_request *req, bool done)
{
	ipc_reply_ok(req, json_pack("{s:b}", "done", done));
}

static void reply_waits(struct ipc_request *req, const char *why)
{
	ipc_reply_ok(req, json_pack("{s:b, s:o?}", "done", false, "waits", json_string(why)));
}

static void on_checkpoint(void *ctx, int rc, __attribute__((unused)) uint64_t epoch)
{
	reply(ctx, rc == 0);
}

static enum driver_presence presence(const struct plugging *p)
{
	return p->vm->env.dops->hotplug->has(p->vm->env.driver, p->device);
}

static void answer(const struct plugging *p)
{
	int rc = -EBUSY;

	if (vm_is_primary(p->vm) && presence(p) == p->wanted)
		rc = primary_checkpoint(p->vm->primary, on_checkpoint, p->req);
	if (rc < 0)
		reply(p->req, rc == -EAGAIN && primary_is_free(p->vm->primary));
}

static void on_done(void *ctx, int rc, const char *why)
{
	struct plugging *p = ctx;
	const struct vm_config *c = p->vm->env.cfg;

	if (rc < 0) {
		qb_log(LOG_ERR, "%s: %s: %s", c->name, driver_device_name(c, p->device), why);
		ipc_reply_error(p->req, "%s", why);
	} else {
		p->vm->devices_changed = true;
		if (vm_is_primary(p->vm))
			vm_images_check(p->vm);
		answer(p);
	}
	free(p);
}

static int find(struct plugging *p, const json_t *args, char *err, size_t err_bytes)
{
	const struct env *env = &p->vm->env;
	const json_t *nic = json_object_get(args, "nic");
	const json_t *index = nic != NULL ? nic : json_object_get(args, "disk");
	const char *name = json_string_value(json_object_get(args, "name"));
	json_int_t i = json_is_integer(index) ? json_integer_value(index) : -1;

	if (!env->dops->plugs)
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "with driver %s, devices change only at a boot", env->dops->name);
	if (!vm_is_primary(p->vm))
		return set_err(err, err_bytes, -EPERM, "%s is %s here: try again", env->cfg->name,
			       vm_phase_name(p->vm));
	p->device = (struct driver_device){ nic != NULL, (unsigned int)i };
	if (i < 0 || i >= (nic != NULL ? env->cfg->nics : env->cfg->disks) || name == NULL ||
	    strcmp(name, driver_device_name(env->cfg, p->device)) != 0)
		return set_err(err, err_bytes, -ENOENT,
			       "remusd does not have this device: run 'remusctl reload %s'",
			       env->cfg->name);
	return 0;
}

/* -EAGAIN: the caller is to repeat the request. */
static int check_backup(const struct plugging *p, char *err, size_t err_bytes)
{
	const struct env *env = &p->vm->env;

	if (primary_wants_alone(p->vm->primary))
		return set_err(
			err, err_bytes, -EAGAIN,
			"the backup %s is not connected, and could take over without the change",
			env_peer(env)->name);
	if (p->wanted == DRIVER_ABSENT || p->device.nic)
		return 0;
	return vm_images_compare(p->vm, p->device.index, err, err_bytes);
}

static int begin(struct plugging *p, char *err, size_t err_bytes)
{
	struct env *env = &p->vm->env;
	const struct driver_hotplug *ops = env->dops->hotplug;
	int fd = -1;

	if (p->wanted == DRIVER_ABSENT)
		return ops->unplug(env->driver, p->device, on_done, p, err, err_bytes);
	if (p->device.nic && (fd = gate_guest_fd(env, p->device.index)) < 0) {
		set_err(err, err_bytes, fd, "gate %s gives no socket for the NIC: %s",
			env->gops->name, strerror(-fd));
		return fd;
	}
	return ops->plug(env->driver, p->device, fd, on_done, p, err, err_bytes);
}

/* False: only an answer is due. */
static bool has_work(const struct plugging *p, const json_t *args)
{
	const struct env *env = &p->vm->env;

	if (presence(p) == p->wanted || env->dops->hotplug->busy(env->driver))
		return false;
	return presence(p) != DRIVER_PRESENT || json_is_true(json_object_get(args, "ask"));
}

static void change(struct vm *vm, struct ipc_request *req, const json_t *args,
		   enum driver_presence wanted)
{
	struct plugging *p = malloc(sizeof(*p));
	char err[512] = "out of memory";
	int rc = -ENOMEM;

	if (p != NULL) {
		*p = (struct plugging){ .vm = vm, .req = req, .wanted = wanted };
		rc = find(p, args, err, sizeof(err));
	}
	if (rc == 0)
		rc = check_backup(p, err, sizeof(err));
	if (rc == 0 && !has_work(p, args))
		answer(p);
	else if (rc == 0 && (rc = begin(p, err, sizeof(err))) == 0)
		return; /* on_done() has it */
	if (rc == -EAGAIN)
		reply_waits(req, err);
	else if (rc < 0)
		ipc_reply_error(req, "%s", err);
	free(p);
}

void vm_plug(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	change(vm, req, args, DRIVER_PRESENT);
}

void vm_unplug(struct vm *vm, struct ipc_request *req, const json_t *args)
{
	change(vm, req, args, DRIVER_ABSENT);
}
