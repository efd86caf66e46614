/* SPDX-License-Identifier: GPL-2.0-or-later */
/* machine_disks.c - disks that are more than a plain writable image; see machine.h. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "machine.h"
#include "shell_word.h"

#define SECTOR_BYTES 512
#define SECTOR_MAX 32768

void import_empty_drive(struct import_machine *m, struct import_disk *d)
{
	if (d->bus == VM_DISK_VIRTIO) {
		import_changed(m, "an empty drive on virtio: it is on SATA now");
		d->bus = VM_DISK_SATA;
		d->at.given = false;
	}
	import_keep(m, &d->path, "none");
	d->readonly = true;
}

bool import_is_empty_drive(const struct import_disk *d)
{
	return d->readonly && d->path != NULL && strcmp(d->path, "none") == 0;
}

bool import_has_bus(const struct import_machine *m, enum vm_disk_bus bus)
{
	for (unsigned int i = 0; i < m->disks; i++)
		if (m->disk[i].bus == bus)
			return true;
	return false;
}

static void leave_ata(struct import_machine *m, struct import_disk *d, const char *what,
		      const char *because)
{
	if (d->bus != VM_DISK_SATA && d->bus != VM_DISK_IDE)
		return;
	import_changed(m, "%s is on virtio-scsi now, whose driver the guest needs: SATA and IDE %s",
		       what, because);
	d->bus = VM_DISK_SCSI;
	d->unit = -1;
}

void import_write_protect(struct import_machine *m, struct import_disk *d, const char *what)
{
	leave_ata(m, d, what, "have no write-protected disks");
	d->readonly = d->not_cdrom = true;
}

static bool is_sector(unsigned int bytes)
{
	return bytes >= SECTOR_BYTES && bytes <= SECTOR_MAX && (bytes & (bytes - 1)) == 0;
}

void import_sectors(struct import_machine *m, struct import_disk *d, const char *what,
		    unsigned int logical, unsigned int physical)
{
	logical = logical == 0 ? SECTOR_BYTES : logical;
	physical = physical == 0 ? logical : physical;
	if (logical == SECTOR_BYTES && physical == SECTOR_BYTES)
		return;
	if (d->readonly && !d->not_cdrom) {
		import_left_out(m, "the sector size of %s: a CD-ROM has its own", what);
		return;
	}
	if (!is_sector(logical) || !is_sector(physical) || physical < logical) {
		import_refuse(m,
			      "%s has sectors of %u (logical) and %u (physical) bytes: write "
			      "powers of two from %d to %d, the logical one not the larger",
			      what, logical, physical, SECTOR_BYTES, SECTOR_MAX);
		return;
	}
	if (logical != SECTOR_BYTES)
		leave_ata(m, d, what, "have logical sectors of 512 bytes");
	d->sector_bytes = logical;
	d->physical_sector_bytes = physical;
}

static bool is_on_drbd(const struct import_machine *m, const char *path)
{
	if (strncmp(path, "/dev/drbd", strlen("/dev/drbd")) == 0)
		return true;
	return m->host != nullptr && m->host->is_drbd != nullptr && m->host->is_drbd(path);
}

/* A secondary refuses writes (drbd_open() in Linux), and two primaries are one disk. */
void import_check_drbd(struct import_machine *m)
{
	for (const struct import_disk *d = m->disk; d < m->disk + m->disks; d++)
		if (d->path != nullptr && is_on_drbd(m, d->path))
			import_unguarded(
				m, GUARD_DRBD,
				"DRBD's mirror of %s, because remusd writes to each node's copy "
				"itself: take the resource down, and name its backing device",
				d->path);
}

/* The original is never written to: other VMs may start from it too. */
void import_throw_away(struct import_machine *m, struct import_disk *d, const char *what,
		       const char *format)
{
	char from[SHELL_WORD_BYTES], type[SHELL_WORD_BYTES], *copy;

	if (d->path == NULL ||
	    asprintf(&copy, "/var/lib/remus/%s-%u.qcow2", m->name, m->disks) < 0) {
		m->failed = -ENOMEM;
		return;
	}
	import_changed(
		m,
		"%s is a throw-away disk: each cold boot reverts a copy of it to a "
		"snapshot; make that before the first start: qemu-img convert -f %s -O qcow2 "
		"%s %s && qemu-img snapshot -c " IMPORT_SNAPSHOT " %s",
		what, shell_word(format == NULL ? "raw" : format, type), shell_word(d->path, from),
		copy, copy);
	free(d->path);
	d->path = copy;
	d->format = VM_DISK_QCOW2;
	d->throw_away = true;
}
