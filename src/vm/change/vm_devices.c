/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_devices.c - see vm_devices.h: the NICs and disks at a reload. */
#include "vm_devices.h"

#include <errno.h>
#include <string.h>

#include "driver_hotplug.h"
#include "qemu_disks.h"
#include "util.h"
#include "vm_config_hotplug.h"
#include "vm_internal.h"

static const char *kind_of(const struct vm_config *c, struct driver_device dev)
{
	return dev.nic ? "nic" : vm_disk_is_cd(&c->disk[dev.index]) ? "cd" : "disk";
}

static bool is_empty(const struct vm_config *c, struct driver_device dev)
{
	return !dev.nic && vm_disk_empty(&c->disk[dev.index]);
}

/* The driver still knows the last checkpoint of a guest that has ended. */
static bool holds_guest(const struct vm *vm)
{
	char why[8];

	return vm->primary != NULL || vm_is_activating(vm) ||
	       standby_may_activate(vm->standby, true, why, sizeof(why)) != -ENODATA;
}

static enum driver_presence presence(const struct vm *vm, struct driver_device dev)
{
	return holds_guest(vm) ? vm->env.dops->hotplug->has(vm->env.driver, dev) : DRIVER_ABSENT;
}

bool vm_devices_has(const struct vm *vm, struct driver_device dev)
{
	return !vm->env.dops->plugs || presence(vm, dev) == DRIVER_PRESENT;
}

void vm_devices_add_status(struct vm *vm, json_t *status)
{
	const struct vm_config *c = vm->env.cfg;
	json_t *absent = json_array();
	bool known = vm->env.dops->plugs &&
		     (vm_is_primary(vm) || (vm_is_backup(vm) && holds_guest(vm)));

	for (unsigned int i = 0; known && i < c->nics + c->disks; i++) {
		struct driver_device dev = driver_device_nth(c, i);

		if (!is_empty(c, dev) && presence(vm, dev) != DRIVER_PRESENT)
			json_array_append_new(absent,
					      json_pack("{s:s, s:s}", "kind", kind_of(c, dev),
							"name", driver_device_name(c, dev)));
	}
	if (vm_config_new_disk(c) != NULL)
		json_array_append_new(absent, json_pack("{s:s, s:s}", "kind", "disk", "name",
							c->new_disk.path[c->self]));
	if (json_array_size(absent) > 0)
		json_object_set(status, "devices_absent", absent);
	json_decref(absent);
}

/* ---- checking ---- */

static int check_leaves(const struct vm *vm, struct driver_device dev, char *err, size_t err_bytes)
{
	const struct vm_config *c = vm->env.cfg;
	const char *kind = kind_of(c, dev);

	if (presence(vm, dev) == DRIVER_ABSENT)
		return 0;
	return set_err(err, err_bytes, -EBUSY,
		       "the guest still has %s %s: restore its line, and use 'remusctl %s'", kind,
		       driver_device_name(c, dev), strcmp(kind, "cd") == 0 ? "eject" : "detach");
}

/* A backup that has missed a swap catches up in this way; vm_images.h checks the new image. */
static bool is_swapped(const struct vm *vm, const struct vm_config *next, struct driver_device dev)
{
	const struct vm_config *c = vm->env.cfg;

	if (!vm_is_backup(vm) || dev.nic || !c->disk[dev.index].readonly)
		return false;
	for (unsigned int i = 0; i < next->disks; i++)
		if (qemu_disk_id(next, i) == qemu_disk_id(c, dev.index))
			return next->disk[i].readonly && !vm_disk_empty(&next->disk[i]);
	return false;
}

static int check_possible(const struct vm *vm, const struct vm_config *next, char *err,
			  size_t err_bytes)
{
	const struct env *env = &vm->env;

	if (!env->dops->plugs)
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "with driver %s, NICs and disks change only at a boot",
			       env->dops->name);
	if (!vm_config_same_nics(env->cfg, next) && strcmp(env->cfg->gate, "relay") != 0)
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "with gate %s, NICs change only at a boot", env->cfg->gate);
	if (!vm_config_same_fixed(env->cfg, next))
		return set_err(
			err, err_bytes, -EINVAL,
			"this change of a NIC or disk needs a boot: restore its line, and use "
			"'remusctl edit %s'",
			next->name);
	if (env->dops->hotplug->busy(env->driver) || (vm->kept != NULL && !vm_is_activating(vm)))
		return set_err(err, err_bytes, -EBUSY,
			       "the guest or its devices are changing: try again");
	return 0;
}

/* Both have the same CD drives. */
static const struct vm_disk *same_drive(const struct vm_config *other, const struct vm_config *c,
					unsigned int index)
{
	const struct vm_disk *d = other->disk;
	unsigned int before = 0;

	for (unsigned int i = 0; i < index; i++)
		before += vm_disk_is_cd(&c->disk[i]);
	while (!vm_disk_is_cd(d) || before-- > 0)
		d++;
	return d;
}

static bool is_in(const struct vm_config *other, const struct vm_config *c,
		  struct driver_device dev)
{
	if (!dev.nic && vm_disk_is_cd(&c->disk[dev.index]))
		return strcmp(same_drive(other, c, dev.index)->path[other->self],
			      driver_device_name(c, dev)) == 0;
	return (dev.nic ? vm_config_find_nic(other, &c->nic[dev.index]) :
			  vm_config_find_disk(other, &c->disk[dev.index])) >= 0;
}

/* The gate knows a card by its TAP. */
static int check_taps(const struct vm_config *c, const struct vm_config *next, char *err,
		      size_t err_bytes)
{
	for (const struct vm_nic *n = next->nic; n < next->nic + next->nics; n++)
		for (const struct vm_nic *old = c->nic; old < c->nic + c->nics; old++)
			if (strcmp(old->tap, n->tap) == 0 && vm_config_find_nic(c, n) < 0)
				return set_err(
					err, err_bytes, -EINVAL,
					"nic %s cannot change: detach it, and attach it again",
					n->tap);
	return 0;
}

int vm_devices_check(struct vm *vm, const struct vm_config *next, char *err, size_t err_bytes)
{
	const struct vm_config *c = vm->env.cfg;
	int rc;

	if (vm_config_same_nics(c, next) && vm_config_same_disks(c, next))
		return 0;
	rc = check_possible(vm, next, err, err_bytes);
	if (rc == 0)
		rc = check_taps(c, next, err, err_bytes);
	for (unsigned int i = 0; rc == 0 && i < c->nics + c->disks; i++)
		if (!is_in(next, c, driver_device_nth(c, i)) &&
		    !is_swapped(vm, next, driver_device_nth(c, i)))
			rc = check_leaves(vm, driver_device_nth(c, i), err, err_bytes);
	return rc;
}

uint32_t vm_devices_new_images(const struct vm *vm, const struct vm_config *next)
{
	uint32_t images = 0;

	if (vm_config_same_disks(vm->env.cfg, next))
		return 0;
	for (struct driver_device dev = { 0 }; dev.index < next->disks; dev.index++)
		if (!is_empty(next, dev) && !is_in(vm->env.cfg, next, dev))
			images |= UINT32_C(1) << dev.index;
	return images;
}

/* ---- taking ---- */

static void swap(struct vm_disk *a, struct vm_disk *b)
{
	struct vm_disk old = *a;

	*a = *b;
	*b = old;
}

/* A disk that stays keeps its strings, to which others may point. */
static void take_disks(struct vm_config *c, struct vm_config *next)
{
	unsigned int disks = c->disks;

	for (unsigned int i = 0; i < disks; i++) {
		int stays = vm_config_find_disk(next, &c->disk[i]);

		if (stays >= 0)
			swap(&c->disk[i], &next->disk[stays]);
	}
	for (unsigned int i = 0; i < VM_DISKS_MAX; i++)
		swap(&c->disk[i], &next->disk[i]);
	c->disks = next->disks;
	next->disks = disks;
}

/* Of NICs that are the same to the guest. */
static bool same_gateways(const struct vm_config *c, const struct vm_config *next)
{
	for (unsigned int i = 0; i < c->nics; i++)
		if (memcmp(c->nic[i].gateway, next->nic[i].gateway, sizeof(c->nic[i].gateway)) != 0)
			return false;
	return true;
}

int vm_devices_take(struct vm *vm, struct vm_config *next, char *err, size_t err_bytes)
{
	struct env *env = &vm->env;
	struct vm_config *c = env->cfg;
	bool same_nics = vm_config_same_nics(c, next);
	const int *net = NULL;
	int fd[VM_NICS_MAX], rc = 0;

	if (!same_nics || !same_gateways(c, next))
		rc = env->gops->set_nics(env->gate, next->nic, next->nics, err, err_bytes);
	if (rc < 0)
		return rc;
	memcpy(c->nic, next->nic, sizeof(c->nic));
	if (same_nics && vm_config_same_disks(c, next))
		return 0;
	c->nics = next->nics;
	c->no_nic = next->no_nic;
	take_disks(c, next);
	/* Without its sockets a waiting QEMU cannot start, which is reported and tried again. */
	memset(fd, -1, sizeof(fd));
	if (!same_nics && vm->primary == NULL &&
	    (rc = vm_net_fds(vm, fd, &net, err, err_bytes)) < 0)
		net = fd;
	env->dops->hotplug->changed(env->driver, net);
	return rc;
}
