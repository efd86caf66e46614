/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_hotplug.c - see vm_config_hotplug.h.
 *
 * QEMU gives a device without an address the lowest free slot of its bus
 * (do_pci_register_device() in hw/pci/pci.c).  The root bus of q35 cannot hot-plug
 * (docs/pcie.txt); that of i440FX can.  Both hold for QEMU 7.2, 10.0 and 11.1.
 */
#include "vm_config_hotplug.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

/* Slots of i440FX's root bus that lie above those of devices without an address. */
#define PC_SLOT_FIRST 0x18u
#define PC_SLOT_LAST 0x1du

/* ---- the devices of qemu_arg ---- */

/* The value of the next -device; NULL after the last. */
static const char *next_device(char ***args)
{
	for (char **a = *args; a != NULL && a[0] != NULL && a[1] != NULL; a++) {
		if (strcmp(a[0] + (strncmp(a[0], "--", 2) == 0), "-device") == 0) {
			*args = a + 2;
			return a[1];
		}
	}
	return NULL;
}

/* The number after `key`; `otherwise` if the device has no such key. */
static unsigned int number_after(const char *device, const char *key, int base,
				 unsigned int otherwise)
{
	const char *at = strstr(device, key);

	return at == NULL ? otherwise : (unsigned int)strtoul(at + strlen(key), NULL, base);
}

/* Of the types that qemu_args.c allows. */
static bool is_pci(const char *device)
{
	static const char *const others[] = { "usb-", "isa-", "ib700", "vmgenid", "vmcoreinfo" };

	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (strncmp(device, others[i], strlen(others[i])) == 0)
			return false;
	return strcspn(device, ",") != strlen("pvpanic") || strncmp(device, "pvpanic", 7) != 0;
}

/* ---- addresses ---- */

static bool is_first_on_its_bus(const struct vm_config *c, const struct vm_disk *d)
{
	for (const struct vm_disk *e = c->disk; e < d; e++)
		if (e->bus == d->bus)
			return false;
	return true;
}

/* The PCI devices whose address QEMU chooses. */
static unsigned int without_address(const struct vm_config *c)
{
	unsigned int n = c->display != NULL && !c->display_at.given;
	char **args = c->qemu_args;
	const char *device;

	n += c->guest_agent && !c->guest_agent_at.given;
	for (unsigned int i = 0; i < c->nics; i++)
		n += !c->nic[i].at.given;
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		bool controller = d->bus == VM_DISK_SCSI ||
				  (d->bus == VM_DISK_SATA && vm_config_pc(c));

		if (d->bus == VM_DISK_VIRTIO || (controller && is_first_on_its_bus(c, d)))
			n += !d->at.given;
	}
	while ((device = next_device(&args)) != NULL)
		n += is_pci(device) && strstr(device, ",addr=") == NULL;
	return n;
}

static bool in_slot(const struct vm_place *at, unsigned int bus, unsigned int slot)
{
	return at->given && at->bus == bus && at->slot == slot;
}

/* A device without an address behind a port counts for the port's only slot. */
static unsigned int devices_in(const struct vm_config *c, unsigned int bus, unsigned int slot)
{
	unsigned int n =
		in_slot(&c->display_at, bus, slot) + in_slot(&c->guest_agent_at, bus, slot);
	char **args = c->qemu_args;
	const char *device;

	for (unsigned int i = 0; i < c->nics; i++)
		n += in_slot(&c->nic[i].at, bus, slot);
	for (unsigned int i = 0; i < c->disks; i++)
		n += in_slot(&c->disk[i].at, bus, slot);
	while ((device = next_device(&args)) != NULL)
		n += number_after(device, ",bus=pci.", 10, 0) == bus &&
		     number_after(device, ",addr=", 16, 0) == slot;
	return n;
}

/* The guest ejects all functions of a slot together. */
static bool is_removable(const struct vm_config *c, const struct vm_place *at)
{
	if (c->spare_ports == 0 || !at->given || at->function != 0 ||
	    devices_in(c, at->bus, at->slot) > 1)
		return false;
	if (at->bus != 0)
		return at->slot == 0 || without_address(c) == 0;
	return vm_config_pc(c) && (at->slot >= PC_SLOT_FIRST || without_address(c) == 0);
}

bool vm_nic_removable(const struct vm_config *c, const struct vm_nic *n)
{
	return is_removable(c, &n->at);
}

bool vm_disk_removable(const struct vm_config *c, const struct vm_disk *d)
{
	return d->bus == VM_DISK_VIRTIO && is_removable(c, &d->at);
}

bool vm_disk_is_cd(const struct vm_disk *d)
{
	return d->readonly && !d->not_cdrom &&
	       (d->bus == VM_DISK_SATA || d->bus == VM_DISK_IDE || d->bus == VM_DISK_SCSI);
}

static bool take(const struct vm_config *c, unsigned int bus, unsigned int slot,
		 struct vm_place *out)
{
	*out = (struct vm_place){ true, bus, slot, 0 };
	return devices_in(c, bus, slot) == 0;
}

/* Slots 0 and 1 are the chipset's. */
static bool free_slot(const struct vm_config *c, struct vm_place *out)
{
	unsigned int left = without_address(c);

	for (unsigned int slot = 2; slot < PC_SLOT_FIRST && left > 0; slot++)
		left -= devices_in(c, 0, slot) == 0;
	for (unsigned int slot = PC_SLOT_FIRST; slot <= PC_SLOT_LAST && left == 0; slot++)
		if (take(c, 0, slot, out))
			return true;
	return false;
}

static bool free_port(const struct vm_config *c, struct vm_place *out)
{
	char **args = c->qemu_args;
	const char *device;

	for (unsigned int i = 0; i < c->spare_ports; i++)
		if (take(c, VM_SPARE_BUS + i, 0, out))
			return true;
	while ((device = next_device(&args)) != NULL) {
		unsigned int bus = number_after(device, ",id=pci.", 10, 0);

		if (strncmp(device, "pcie-root-port,", 15) == 0 && bus != 0 && bus <= UCHAR_MAX &&
		    strstr(device, ",hotplug=off") == NULL && take(c, bus, 0, out))
			return true;
	}
	return false;
}

int vm_config_free_place(const struct vm_config *c, struct vm_place *out, char *err,
			 size_t err_bytes)
{
	if (c->spare_ports == 0)
		return set_err(err, err_bytes, -ENOSPC,
			       "%s has no spare ports: add 'spare_ports = %d' with 'remusctl edit "
			       "%s', then shut the guest down and start it",
			       c->name, VM_SPARE_PORTS_MAX, c->name);
	if (vm_config_pc(c) ? free_slot(c, out) : free_port(c, out))
		return 0;
	return set_err(err, err_bytes, -ENOSPC,
		       "%s has no free port: detach a device, or add %s with 'remusctl edit %s', "
		       "then shut the guest down and start it",
		       c->name,
		       vm_config_pc(c) || c->spare_ports == VM_SPARE_PORTS_MAX ? "the device" :
										 "spare_ports",
		       c->name);
}

/* ---- two configurations ---- */

static bool same_place(const struct vm_place *a, const struct vm_place *b)
{
	return a->given == b->given && a->bus == b->bus && a->slot == b->slot &&
	       a->function == b->function;
}

bool vm_nic_same(const struct vm_nic *a, const struct vm_nic *b)
{
	return strcmp(a->tap, b->tap) == 0 && strcmp(a->bridge, b->bridge) == 0 &&
	       a->vlan == b->vlan && strcmp(a->mac, b->mac) == 0 && a->model == b->model &&
	       a->isolated == b->isolated && a->unplugged == b->unplugged &&
	       a->offload == b->offload && a->rom == b->rom && a->queues == b->queues &&
	       a->without == b->without && strcmp(a->filter, b->filter) == 0 &&
	       memcmp(a->limit, b->limit, sizeof(a->limit)) == 0 && same_place(&a->at, &b->at);
}

static bool same_drive(const struct vm_disk *a, const struct vm_disk *b)
{
	return a->format == b->format && a->bus == b->bus && a->readonly == b->readonly &&
	       a->shared == b->shared && strcmp(a->serial, b->serial) == 0 &&
	       same_place(&a->at, &b->at) && a->unit1 == b->unit1 && a->number == b->number &&
	       a->not_cdrom == b->not_cdrom && strcmp(a->revert, b->revert) == 0 &&
	       memcmp(a->limit, b->limit, sizeof(a->limit)) == 0 &&
	       a->sector_bytes == b->sector_bytes &&
	       a->physical_sector_bytes == b->physical_sector_bytes;
}

static bool same_disk(const struct vm_disk *a, const struct vm_disk *b)
{
	for (unsigned int i = 0; i < VM_NODES_MAX; i++)
		if (strcmp(a->path_on[i] != NULL ? a->path_on[i] : "",
			   b->path_on[i] != NULL ? b->path_on[i] : "") != 0)
			return false;
	return same_drive(a, b);
}

int vm_config_find_nic(const struct vm_config *c, const struct vm_nic *n)
{
	for (unsigned int i = 0; i < c->nics; i++)
		if (vm_nic_same(&c->nic[i], n))
			return (int)i;
	return -1;
}

int vm_config_find_disk(const struct vm_config *c, const struct vm_disk *d)
{
	for (unsigned int i = 0; i < c->disks; i++)
		if (same_disk(&c->disk[i], d))
			return (int)i;
	return -1;
}

bool vm_config_same_nics(const struct vm_config *a, const struct vm_config *b)
{
	for (unsigned int i = 0; i < a->nics && i < b->nics; i++)
		if (!vm_nic_same(&a->nic[i], &b->nic[i]))
			return false;
	return a->nics == b->nics;
}

bool vm_config_same_disks(const struct vm_config *a, const struct vm_config *b)
{
	for (unsigned int i = 0; i < a->disks && i < b->disks; i++)
		if (!same_disk(&a->disk[i], &b->disk[i]))
			return false;
	return a->disks == b->disks;
}

/* The fixed device at or after index *i, which is advanced past it; NULL after the last. */
static const struct vm_nic *next_fixed_nic(const struct vm_config *c, unsigned int *i)
{
	while (*i < c->nics && vm_nic_removable(c, &c->nic[*i]))
		++*i;
	return *i < c->nics ? &c->nic[(*i)++] : NULL;
}

static const struct vm_disk *next_fixed_disk(const struct vm_config *c, unsigned int *i)
{
	while (*i < c->disks && vm_disk_removable(c, &c->disk[*i]))
		++*i;
	return *i < c->disks ? &c->disk[(*i)++] : NULL;
}

static bool same_fixed_nics(const struct vm_config *a, const struct vm_config *b)
{
	for (unsigned int i = 0, k = 0;;) {
		const struct vm_nic *x = next_fixed_nic(a, &i), *y = next_fixed_nic(b, &k);

		if (x == NULL || y == NULL || !vm_nic_same(x, y))
			return x == NULL && y == NULL;
	}
}

static bool same_fixed_disks(const struct vm_config *a, const struct vm_config *b)
{
	for (unsigned int i = 0, k = 0;;) {
		const struct vm_disk *x = next_fixed_disk(a, &i), *y = next_fixed_disk(b, &k);

		if (x == NULL || y == NULL)
			return x == NULL && y == NULL;
		if (!(vm_disk_is_cd(x) && x->format == VM_DISK_RAW ? same_drive : same_disk)(x, y))
			return false;
	}
}

bool vm_config_same_fixed(const struct vm_config *a, const struct vm_config *b)
{
	return same_fixed_nics(a, b) && same_fixed_disks(a, b);
}
