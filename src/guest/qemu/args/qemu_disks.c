/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_disks.h"

#include <inttypes.h>
#include <stdio.h>

#include "qemu_images.h"
#include "qemu_places.h"
#include "vm_config_hotplug.h"

/* So long QEMU waits for a store that was started anew, as a standby's may be, and which
 * may have a journal to read: practically for ever.  After that time the guest would get
 * errors, and its file systems would go read-only.  Where a guest must not wait, remusd
 * ends it. */
#define RECONNECT_S 1000000

/* What QEMU takes for any disk above 8 GB without a partition table. */
#define GEOMETRY ",cyls=16383,heads=16,secs=63"

/* An error goes to the guest, as with any disk.  QEMU's default is to stop the guest
 * when there is no room: then no checkpoint would be made any more. */
#define ERRORS ",werror=report,rerror=report"

static const struct model {
	const char *disk, *cdrom;
} models[] = {
	/* Not disable-modern=on, which would save 0.5 ms of each pause: the firmware of
	 * Debian 13 does not boot from such a one in QEMU 10.0. */
	[VM_DISK_VIRTIO] = { "virtio-blk-pci", NULL },
	[VM_DISK_SCSI] = { "scsi-hd", "scsi-cd" },
	[VM_DISK_SATA] = { "ide-hd", "ide-cd" },
	[VM_DISK_IDE] = { "ide-hd", "ide-cd" },
	[VM_DISK_FLASH] = { NULL, NULL }, /* qemu_uefi.c */
};

unsigned int qemu_disk_id(const struct vm_config *c, unsigned int i)
{
	unsigned int id = 0;

	if (vm_disk_removable(c, &c->disk[i]))
		return qemu_place_id(&c->disk[i].at);
	while (i-- > 0)
		id += !vm_disk_removable(c, &c->disk[i]);
	return id;
}

static struct qemu_image image_of(const struct qemu_start *s, unsigned int i)
{
	return s->images != NULL ? s->images->disk[i] : (struct qemu_image){ 0 };
}

static bool has_medium(const struct qemu_start *s, unsigned int i)
{
	return !vm_disk_empty(&s->cfg->disk[i]) && image_of(s, i).use != QEMU_IMAGE_NO_CD;
}

/* The node "drive%u", on top of "image%u".  Only JSON can say null, which is "no backing file,
 * whatever the header names" (BlockdevOptionsGenericCOWFormat in qapi/block-core.json). */
static void qcow2(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	unsigned int id = qemu_disk_id(s->cfg, i);

	qemu_option(w, "-blockdev", "{\"driver\":\"qcow2\",\"node-name\":\"drive%u\","
		    "\"file\":\"image%u\",%s%s}", id, id,
		    s->cfg->disk[i].readonly ? "\"read-only\":true" : "\"discard\":\"unmap\"",
		    image_of(s, i).use == QEMU_IMAGE_LINKED ? "" : ",\"backing\":null");
}

/* The node "drive%u", from the store. */
static void stored(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	const struct vm_disk *d = &s->cfg->disk[i];
	bool raw = d->format == VM_DISK_RAW;

	qemu_word(w, "-blockdev");
	fprintf(w->f, "driver=nbd,node-name=%s%u,export=disk%d,reconnect-delay=%d,"
		"discard=unmap,server.type=unix,server.path=",
		raw ? "drive" : "image", qemu_disk_id(s->cfg, i), d->number, RECONNECT_S);
	qemu_word_value(w, s->cfg->run_dir);
	fputc('/', w->f);
	qemu_word_value(w, s->cfg->name);
	fputs(".nbd", w->f);
	qemu_word_end(w);
	if (!raw)
		qcow2(w, s, i);
}

json_t *qemu_disk_export(const struct vm_config *c, int number, json_t *node)
{
	return json_pack("{s:s, s:o, s:o, s:i, s:s, s:{s:s, s:o}}", "driver", "nbd", "node-name",
			 node, "export", json_sprintf("disk%d", number), "reconnect-delay",
			 RECONNECT_S, "discard", "unmap", "server", "type", "unix", "path",
			 json_sprintf("%s/%s.nbd", c->run_dir, c->name));
}

/* -drive finds out whether it is a file or a device; -blockdev wants to be told. */
static void read_only(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	const struct vm_disk *d = &s->cfg->disk[i];
	unsigned int id = qemu_disk_id(s->cfg, i);
	bool raw = d->format == VM_DISK_RAW;
	bool drive = raw && s->passed_image == NULL;

	qemu_word(w, drive ? "-drive" : "-blockdev");
	if (drive)
		fprintf(w->f, "if=none,id=drive%u,readonly=on,format=raw,file=", id);
	else
		fprintf(w->f, "driver=%s,node-name=%s%u,read-only=on,filename=",
			image_of(s, i).device ? "host_device" : "file",
			raw ? "drive" : "image", id);
	qemu_word_value(w, s->passed_image != NULL ? s->passed_image : d->path[s->cfg->self]);
	qemu_word_end(w);
	if (!raw)
		qcow2(w, s, i);
}

/* Port or number on its bus: the one that it was given, or the next that nobody has. */
static unsigned int unit_of(const struct vm_config *c, unsigned int i)
{
	bool taken[VM_DISKS_MAX] = { false };
	unsigned int next = 0;

	if (c->disk[i].unit1 != 0)
		return c->disk[i].unit1 - 1;
	for (unsigned int k = 0; k < c->disks; k++)
		if (c->disk[k].bus == c->disk[i].bus && c->disk[k].unit1 != 0 &&
		    c->disk[k].unit1 <= VM_DISKS_MAX)
			taken[c->disk[k].unit1 - 1] = true;
	for (unsigned int k = 0; k <= i; k++) {
		if (c->disk[k].bus != c->disk[i].bus || c->disk[k].unit1 != 0)
			continue;
		while (taken[next])
			next++;
		if (k < i)
			next++;
	}
	return next;
}

/* Of q35's own AHCI controller, of i440FX's IDE, or of an AHCI controller beside that. */
static void on_bus(struct qemu_words *w, const struct vm_config *c, unsigned int i)
{
	const struct vm_disk *d = &c->disk[i];
	unsigned int unit = unit_of(c, i);

	if (d->bus == VM_DISK_SCSI && d->unit1 != 0) /* as libvirt and Proxmox have it */
		fprintf(w->f, ",bus=scsi0.0,scsi-id=0,lun=%u", unit);
	else if (d->bus == VM_DISK_SCSI)
		fprintf(w->f, ",bus=scsi0.0,scsi-id=%u", unit);
	else if (d->bus == VM_DISK_SATA)
		fprintf(w->f, ",bus=%s.%u", vm_config_pc(c) ? "ahci0" : "ide", unit);
	else if (d->bus == VM_DISK_IDE)
		fprintf(w->f, ",bus=ide.%u,unit=%u", unit / 2, unit % 2);
	else
		qemu_place(w, c, &d->at);
}

bool qemu_disk_trims_in_steps(const struct vm_disk *d)
{
	return d->bus == VM_DISK_SCSI || d->bus == VM_DISK_SATA || d->bus == VM_DISK_IDE;
}

static void device(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	const struct vm_config *c = s->cfg;
	const struct vm_disk *d = &c->disk[i];
	const struct model *m = &models[d->bus];
	bool cdrom = d->readonly && m->cdrom != NULL && !d->not_cdrom;

	qemu_word(w, "-device");
	fprintf(w->f, "%s,id=disk%u", cdrom ? m->cdrom : m->disk, qemu_disk_id(c, i));
	if (has_medium(s, i))
		fprintf(w->f, ",drive=drive%u", qemu_disk_id(c, i));
	fprintf(w->f, ",bootindex=%u", i + 1); /* 0 is the kernel's */
	on_bus(w, c, i);
	if (d->serial[0] != '\0')
		fprintf(w->f, ",serial=%s", d->serial);
	if (d->sector_bytes != 0)
		fprintf(w->f, ",logical_block_size=%" PRIu32 ",physical_block_size=%" PRIu32,
			d->sector_bytes, d->physical_sector_bytes);
	if (s->no_trim && !d->readonly && qemu_disk_trims_in_steps(d))
		fputs(",discard_granularity=0", w->f);
	fprintf(w->f, "%s%s", cdrom ? "" : GEOMETRY, ERRORS);
	qemu_word_end(w);
}

/* Before its first disk, and where that says. */
static void controller(struct qemu_words *w, const struct vm_config *c, unsigned int i)
{
	const struct vm_disk *d = &c->disk[i];

	for (unsigned int k = 0; k < i; k++)
		if (c->disk[k].bus == d->bus)
			return;
	if (d->bus == VM_DISK_SCSI) {
		qemu_word(w, "-device");
		fputs("virtio-scsi-pci,id=scsi0", w->f);
		qemu_place(w, c, &d->at);
		qemu_word_end(w);
	} else if (d->bus == VM_DISK_SATA && vm_config_pc(c)) {
		qemu_word(w, "-device");
		fputs("ich9-ahci,id=ahci0", w->f);
		qemu_place(w, c, &d->at);
		qemu_word_end(w);
	}
}

static void nothing(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	const struct vm_disk *d = &s->cfg->disk[i];

	qemu_word(w, "-blockdev");
	fprintf(w->f, "driver=null-co,node-name=drive%u,read-only=%s", qemu_disk_id(s->cfg, i),
		d->readonly ? "on" : "off");
	if (d->bus == VM_DISK_FLASH)
		fprintf(w->f, ",read-zeroes=on,size=%" PRIu64, s->flash_bytes);
	qemu_word_end(w);
}

static void medium(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	if (s->trial || image_of(s, i).use == QEMU_IMAGE_STAND_IN)
		nothing(w, s, i);
	else if (s->cfg->disk[i].readonly)
		read_only(w, s, i);
	else
		stored(w, s, i);
}

void qemu_disk_words(struct qemu_words *w, const struct qemu_start *s, unsigned int i)
{
	medium(w, s, i);
	device(w, s, i);
}

void qemu_disks_words(struct qemu_words *w, const struct qemu_start *s)
{
	const struct vm_config *c = s->cfg;

	for (unsigned int i = 0; i < c->disks; i++) {
		const struct vm_disk *d = &c->disk[i];

		if (d->bus == VM_DISK_TPM) /* QEMU does not open it */
			continue;
		controller(w, c, i);
		if (has_medium(s, i))
			medium(w, s, i);
		if (d->bus != VM_DISK_FLASH) /* which -machine names */
			device(w, s, i);
	}
}

void qemu_disk_in_common(const struct vm_disk *d, char *out, size_t bytes)
{
	int n = snprintf(out, bytes, "disk %d %d %d %s", d->format, d->bus, d->readonly,
			 d->serial);

	if (d->at.given && n > 0 && (size_t)n < bytes) /* neighbours do not know these */
		n += snprintf(out + n, bytes - (size_t)n, " at %u %u %u", d->at.bus, d->at.slot,
			      d->at.function);
	if ((d->sector_bytes != 0 || d->not_cdrom) && n > 0 && (size_t)n < bytes)
		n += snprintf(out + n, bytes - (size_t)n, " medium %d %" PRIu32 " %" PRIu32,
			      d->not_cdrom, d->sector_bytes, d->physical_sector_bytes);
	if (d->unit1 != 0 && n > 0 && (size_t)n < bytes)
		snprintf(out + n, bytes - (size_t)n, " unit %u", d->unit1 - 1);
}
