/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * machine_finish.c - what can only be said of a machine as a whole.
 *
 * Either no device has a place, and QEMU gives places in the order of the definition, or all
 * have one: QEMU would put one without a place where another one belongs, and refuse that one.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "config_value.h"
#include "machine.h"
#include "util.h"

#define SATA_PORTS 6
#define IDE_DRIVES 4
#define UNITS_MAX 256
#define ARGS_MAX 128 /* qemu_arg takes 256 words */

/* ---- disks ---- */

/* By boot; equal ones keep their order. */
static void sort_disks(struct import_machine *m)
{
	for (unsigned int i = 1; i < m->disks; i++) {
		struct import_disk d = m->disk[i];
		unsigned int k = i;

		for (; k > 0 && m->disk[k - 1].boot > d.boot; k--)
			m->disk[k] = m->disk[k - 1];
		m->disk[k] = d;
	}
}

static void check_paths(struct import_machine *m)
{
	char word[CONFIG_LINE_MAX];

	for (unsigned int i = 0; i < m->disks; i++) {
		const struct import_disk *d = &m->disk[i];

		if (d->path == NULL || import_is_empty_drive(d))
			continue; /* NULL: out of memory */
		if (d->path[0] != '/')
			import_refuse(m, "disk '%s': the path must be absolute", d->path);
		else if (!import_quote(d->path, false, word, sizeof(word)))
			import_refuse(m, "disk '%s': a configuration cannot hold this path: rename "
					 "the file", d->path);
		for (unsigned int k = 0; k < i; k++)
			if (m->disk[k].path != NULL && strcmp(m->disk[k].path, d->path) == 0 &&
			    !(d->readonly && m->disk[k].readonly))
				import_refuse(m, "disk '%s' is there twice: remove one",
					      d->path);
	}
}

/* Of the disks with the serial number of `d`, the first one keeps it; one that is cut comes last. */
static const struct import_disk *serial_owner(const struct import_machine *m,
					      const struct import_disk *d)
{
	const struct import_disk *owner = NULL;

	for (const struct import_disk *o = m->disk; o < m->disk + m->disks; o++)
		if (strcmp(o->serial, d->serial) == 0 &&
		    (owner == NULL || (owner->serial_cut && !o->serial_cut)))
			owner = o;
	return owner;
}

static void check_serials(struct import_machine *m)
{
	static const char advice[] = "look for its name below /dev/disk/by-id in the guest's fstab";

	for (struct import_disk *d = m->disk; d < m->disk + m->disks; d++) {
		if (d->serial[0] == '\0')
			continue;
		if (d->serial_words[0] == '\0')
			snprintf(d->serial_words, sizeof(d->serial_words), "'%s' of disk %s",
				 d->serial, d->path);
		if (serial_owner(m, d) != d) {
			import_left_out(m, "serial number %s: only %d characters count, and another "
					"disk has the same; %s", d->serial_words, VM_SERIAL_MAX, advice);
			d->serial[0] = '\0';
		} else if (d->serial_cut) {
			import_changed(m, "serial number %s: it is cut to %d characters; %s",
				       d->serial_words, VM_SERIAL_MAX, advice);
		}
	}
}

/* Beyond the ports that a machine has, they go to virtio-scsi. */
static void spread(struct import_machine *m, enum vm_disk_bus bus, unsigned int max)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < m->disks; i++) {
		struct import_disk *d = &m->disk[i];

		if (d->bus != bus || ++n <= max)
			continue;
		import_changed(m, "disk %s: its bus has only %u ports, so it is on virtio-scsi "
			       "now, whose driver the guest needs", d->path, max);
		d->bus = VM_DISK_SCSI;
		d->unit = -1;
	}
}

/* On each bus either no disk has a unit, or each has one of its own. */
static void number(struct import_machine *m, enum vm_disk_bus bus, int max)
{
	bool taken[UNITS_MAX] = { false }, given = false;

	for (unsigned int i = 0; i < m->disks; i++) {
		struct import_disk *d = &m->disk[i];

		if (d->bus != bus || d->unit < 0)
			continue;
		if (d->unit >= max || taken[d->unit]) {
			import_changed(m, "disk %s: it has another port, because its own is taken, "
				       "or is beyond the bus's %d", d->path, max);
			d->unit = -1;
		} else {
			taken[d->unit] = true;
		}
		given = true;
	}
	for (unsigned int i = 0, next = 0; given && i < m->disks; i++) {
		if (m->disk[i].bus != bus || m->disk[i].unit >= 0)
			continue;
		while (taken[next])
			next++;
		m->disk[i].unit = (int)next;
		taken[next] = true;
	}
}

static void finish_disks(struct import_machine *m)
{
	bool boots = m->kernel != NULL;

	sort_disks(m);
	check_paths(m);
	import_check_drbd(m);
	check_serials(m);
	spread(m, VM_DISK_IDE, IDE_DRIVES);
	spread(m, VM_DISK_SATA, SATA_PORTS);
	number(m, VM_DISK_IDE, IDE_DRIVES);
	number(m, VM_DISK_SATA, SATA_PORTS);
	number(m, VM_DISK_SCSI, UNITS_MAX);
	for (unsigned int i = 0; i < m->disks; i++) {
		boots = boots || (vm_bus_is_drive(m->disk[i].bus) &&
				  !import_is_empty_drive(&m->disk[i]));
		if (m->disk[i].bus == VM_DISK_SCSI && m->scsi_at.given) {
			m->disk[i].at = m->scsi_at;
			m->scsi_at.given = false;
		}
		if (m->disk[i].bus == VM_DISK_SATA && m->sata_at.given && import_is_pc(m)) {
			m->disk[i].at = m->sata_at;
			m->sata_at.given = false;
		}
	}
	if (!boots)
		import_changed(m, "it has no disk that it could boot from: add one (disk = PATH)");
}

/* ---- cards ---- */

static void check_macs(struct import_machine *m)
{
	for (unsigned int i = 0; i < m->nics; i++) {
		struct import_nic *n = &m->nic[i];

		for (unsigned int k = 0; k < i && n->mac[0] != '\0'; k++) {
			if (strcmp(m->nic[k].mac, n->mac) != 0)
				continue;
			import_changed(m, "NIC %u: another one has its address %s too, so it gets "
				       "one of its own", i + 1, n->mac);
			n->mac[0] = '\0';
		}
	}
}

/* ---- places ---- */

/* i-th device that may have one; NULL behind the last. */
static struct vm_place *place(struct import_machine *m, unsigned int i)
{
	if (i < m->nics)
		return &m->nic[i].at;
	i -= m->nics;
	if (i < m->disks)
		return &m->disk[i].at;
	i -= m->disks;
	if (m->screen && i-- == 0)
		return &m->screen_at;
	return i == 0 && m->guest_agent ? &m->guest_agent_at : NULL;
}

/* SCSI disks share their controller's, which stands at the first one.  So do SATA disks on pc. */
static bool wants_place(const struct import_machine *m, unsigned int i)
{
	const struct import_disk *d;

	if (i < m->nics || i - m->nics >= m->disks)
		return true;
	d = &m->disk[i - m->nics];
	if (d->bus != VM_DISK_SCSI && (d->bus != VM_DISK_SATA || !import_is_pc(m)))
		return d->bus == VM_DISK_VIRTIO;
	for (const struct import_disk *e = m->disk; e < d; e++)
		if (e->bus == d->bus)
			return false;
	return true;
}

static void fill_places(struct import_machine *m)
{
	uint32_t taken = m->slots | 0x80000007; /* the chipset's, and a screen's usual ones */
	struct vm_place *at;
	bool given = false;

	for (unsigned int i = 0; (at = place(m, i)) != NULL; i++) {
		given = given || at->given;
		if (at->given && at->bus == 0)
			taken |= UINT32_C(1) << at->slot;
	}
	for (unsigned int i = 0; given && (at = place(m, i)) != NULL; i++) {
		/* QEMU creates the agent's controller after the devices of qemu_arg, which take
		 * the first free slots if they have no address. */
		unsigned int slot = at == &m->guest_agent_at ? 0x18 : 3;

		if (at->given || !wants_place(m, i))
			continue;
		while (slot < 31 && (taken >> slot & 1) != 0)
			slot++;
		if (slot == 31)
			return; /* a full bus: QEMU tells */
		taken |= UINT32_C(1) << slot;
		*at = (struct vm_place){ .given = true, .slot = slot };
	}
}

/* ---- what a configuration has no room for ---- */

static void check_lengths(struct import_machine *m)
{
	if (m->append != NULL && strlen(m->append) > IMPORT_VALUE_MAX)
		import_refuse(m, "the kernel's command line has more than %d bytes: shorten it",
			      IMPORT_VALUE_MAX);
	if (m->args > ARGS_MAX)
		import_refuse(m, "it needs more than %d options for QEMU: remove PCI controllers or "
			      "small devices", ARGS_MAX);
}

/* ---- notes ---- */

static void join_tunings(struct import_machine *m)
{
	char text[2048] = "";
	size_t at = 0;

	for (size_t i = 0; i < m->tunings.n && at < sizeof(text); i++)
		at += (size_t)snprintf(text + at, sizeof(text) - at, "%s%s", i == 0 ? "" : ", ",
				       m->tunings.line[i]);
	if (at == 0)
		return;
	import_left_out(m, "%s: these are settings of the old host, which the guest does not see",
			text);
	import_last_is_unseen(m);
}

/* Only the import of a domain writes that file itself. */
static void ask_for_password(struct import_machine *m)
{
	if (m->host == NULL && import_has_password(m))
		import_changed(m, "the display stays closed until its password is in "
			       IMPORT_PASSWORD ": write that file, with mode 600, on each node",
			       m->name);
}

int import_finish(struct import_machine *m)
{
	finish_disks(m);
	check_macs(m);
	fill_places(m);
	import_finish_cpu(m);
	check_lengths(m);
	ask_for_password(m);
	join_tunings(m);
	if (m->failed != 0)
		return m->failed;
	return m->refused.n > 0 ? -EINVAL : 0;
}
