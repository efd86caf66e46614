/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_devices.h"

#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#include "qemu_disks.h"
#include "qemu_nics.h"
#include "qemu_places.h"
#include "vm_config_hotplug.h"

_Static_assert(VM_DISKS_MAX <= 16, "qemu_devices.empty has too few bits");

bool qemu_device_is_cd(const struct vm_config *c, struct driver_device dev)
{
	return !dev.nic && vm_disk_is_cd(&c->disk[dev.index]) &&
	       c->disk[dev.index].format == VM_DISK_RAW;
}

bool qemu_device_optional(const struct vm_config *c, struct driver_device dev)
{
	return qemu_device_is_cd(c, dev) || driver_device_removable(c, dev);
}

unsigned int qemu_device_id(const struct vm_config *c, struct driver_device dev)
{
	return dev.nic ? qemu_nic_id(c, dev.index) : qemu_disk_id(c, dev.index);
}

static struct qemu_device describe(const struct vm_config *c, struct driver_device dev)
{
	char line[256];

	if (dev.nic)
		qemu_nic_in_common(c, dev.index, line, sizeof(line));
	else
		qemu_disk_in_common(&c->disk[dev.index], line, sizeof(line));
	return (struct qemu_device){ (uint16_t)qemu_device_id(c, dev),
				     (uint32_t)XXH3_64bits(line, strlen(line)) };
}

static const struct qemu_device *find(const struct qemu_devices *list, unsigned int id)
{
	for (unsigned int i = 0; i < list->n; i++)
		if (list->device[i].id == id)
			return &list->device[i];
	return NULL;
}

bool qemu_devices_has(const struct qemu_devices *list, const struct vm_config *c,
		      struct driver_device dev)
{
	if (qemu_device_is_cd(c, dev))
		return (list->empty >> qemu_device_id(c, dev) & 1) == 0;
	return !driver_device_removable(c, dev) || find(list, qemu_device_id(c, dev)) != NULL;
}

void qemu_devices_set(struct qemu_devices *list, const struct vm_config *c,
		      struct driver_device dev, bool present)
{
	unsigned int id = qemu_device_id(c, dev);
	const struct qemu_device *found = find(list, id);

	if (qemu_device_is_cd(c, dev))
		list->empty =
			(uint16_t)((list->empty & ~(1u << id)) | (unsigned int)!present << id);
	else if (present && found == NULL && list->n < QEMU_DEVICES_MAX)
		list->device[list->n++] = describe(c, dev);
	else if (!present && found != NULL)
		list->device[found - list->device] = list->device[--list->n];
}

void qemu_devices_of(const struct vm_config *c, struct qemu_devices *out)
{
	*out = (struct qemu_devices){ 0 };
	for (unsigned int i = 0; i < c->nics + c->disks; i++) {
		struct driver_device dev = driver_device_nth(c, i);

		if (qemu_device_optional(c, dev))
			qemu_devices_set(out, c, dev,
					 dev.nic || !vm_disk_empty(&c->disk[dev.index]));
	}
}

/* The first device of `a` that `b` lacks or describes differently. */
static const struct qemu_device *first_other(const struct qemu_devices *a,
					     const struct qemu_devices *b)
{
	for (unsigned int i = 0; i < a->n; i++) {
		const struct qemu_device *found = find(b, a->device[i].id);

		if (found == NULL || found->digest != a->device[i].digest)
			return &a->device[i];
	}
	return NULL;
}

bool qemu_devices_equal(const struct qemu_devices *a, const struct qemu_devices *b)
{
	return a->empty == b->empty && first_other(a, b) == NULL && first_other(b, a) == NULL;
}

void qemu_devices_view(const struct qemu_devices *list, const struct vm_config *c,
		       struct vm_config *out)
{
	*out = *c;
	explicit_bzero(out->key, sizeof(out->key));
	out->nics = out->disks = 0;
	for (unsigned int i = 0; i < c->nics + c->disks; i++) {
		struct driver_device dev = driver_device_nth(c, i);
		bool has = qemu_devices_has(list, c, dev);

		if (has && dev.nic) {
			out->nic[out->nics++] = c->nic[dev.index];
		} else if (has || qemu_device_is_cd(c, dev)) {
			struct vm_disk *d = &out->disk[out->disks++];

			*d = c->disk[dev.index];
			if (!has)
				d->path[0] = d->path[1] = "none";
		}
	}
}

bool qemu_devices_unknown(const struct qemu_devices *list, const struct vm_config *c, char *why,
			  size_t why_bytes)
{
	const struct qemu_device *other;
	struct qemu_devices here;
	unsigned int place;

	qemu_devices_of(c, &here);
	other = first_other(list, &here);
	if (other != NULL) {
		place = other->id - QEMU_PLACE_ID_FIRST;
		snprintf(why, why_bytes,
			 "the guest's device at=%02x:%02x.0 is missing or different in this node's "
			 "configuration: see 'remusctl check %s'",
			 place >> 5 & 0xff, place & 31, c->name);
		return true;
	}
	if ((here.empty & ~list->empty) == 0)
		return false;
	snprintf(why, why_bytes,
		 "the guest has a CD that this node's configuration lacks: see 'remusctl check %s'",
		 c->name);
	return true;
}
