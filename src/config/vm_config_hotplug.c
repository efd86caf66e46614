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
	return d->readonly &&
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
