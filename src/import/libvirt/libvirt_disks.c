/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libvirt_disks.c - <disk>, and which of them boots.
 *
 * libvirt keeps the disks of a bus by the names of their targets (virDomainDiskInsert()), and
 * gives `hd` and `cdrom` of <boot dev> to the first of each.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "libvirt_priv.h"
#include "shell_word.h"
#include "util.h"

#define PATH_BYTES 4096
#define LATER 1000   /* behind all that have a place in the order of boot */
#define DISKS_MAX 64 /* also those that are left out */

struct one {
	xmlNode *node;
	char name[160]; /* "disk vda", for notes */
	char target[32];
	bool cdrom;
	unsigned int boot; /* as in struct import_disk */
};

/* ---- which file ---- */

static void network_disk(struct libvirt *v, const struct one *o, xmlNode *source)
{
	char protocol[32], name[512];

	libvirt_attr(source, "protocol", protocol, sizeof(protocol));
	libvirt_attr(source, "name", name, sizeof(name));
	if (o->cdrom)
		import_left_out(v->m, "%s: its image is on another host (%s): copy it to both "
				      "nodes, and add disk = PATH readonly", o->name, protocol);
	else if (strcmp(protocol, "rbd") == 0)
		import_refuse(v->m, "%s is the RBD image %s, which remusd cannot open itself: "
				    "attach it to both hosts (rbd map %s), and make it <disk "
				    "type='block'> with <source dev='/dev/rbd/%s'/>", o->name, name,
				    name, name);
	else
		import_refuse(v->m, "%s is reached by %s (%s), which remusd cannot open itself: "
			      "attach it to both hosts, and make it <disk type='block'> with the "
			      "device that it becomes there", o->name, protocol, name);
}

static void volume(struct libvirt *v, const struct one *o, xmlNode *source, char path[PATH_BYTES])
{
	char pool[256], name[1024];
	bool known;

	libvirt_attr(source, "pool", pool, sizeof(pool));
	libvirt_attr(source, "volume", name, sizeof(name));
	if (v->m->host != NULL && v->m->host->volume(pool, name, path, PATH_BYTES))
		return;
	known = strcmp(pool, "default") == 0;
	snprintf(path, PATH_BYTES, known ? "/var/lib/libvirt/images/%s%s" : "/path/to/%s/%s",
		 known ? "" : pool, name);
	import_changed(v->m, "%s is a volume in the pool %s, whose directory is not in the XML: "
		       "'virsh vol-path --pool %s %s' prints its path; correct the line of %s",
		       o->name, pool, pool, name, path);
}

/* "" for an empty CD drive.  False: there is none that remusd could have. */
static bool find_path(struct libvirt *v, const struct one *o, char path[PATH_BYTES])
{
	xmlNode *source = libvirt_child(o->node, "source");
	char type[32];

	libvirt_attr(o->node, "type", type, sizeof(type));
	path[0] = '\0';
	if (source == NULL && o->cdrom)
		return true;
	if (libvirt_child(source, "slices") != NULL) {
		import_refuse(v->m, "%s is a part of its file (<slices>): copy that part to an "
			      "image of its own, and name that", o->name);
		return false;
	}
	if (strcmp(type, "network") == 0) {
		network_disk(v, o, source);
		return false;
	} else if (strcmp(type, "volume") == 0)
		volume(v, o, source, path);
	else if (strcmp(type, "file") != 0 && strcmp(type, "block") != 0 && type[0] != '\0') {
		import_refuse(v->m, "%s is of type '%s', which cannot fail over: copy what is on "
				    "it to an image, and name that", o->name, type);
		return false;
	} else if (libvirt_attr(source, "file", path, PATH_BYTES)[0] == '\0')
		libvirt_attr(source, "dev", path, PATH_BYTES);
	if (path[0] != '\0' || o->cdrom)
		return true;
	import_refuse(v->m, "%s has no <source>: name its file or device", o->name);
	return false;
}

/* ---- how the guest sees it ---- */

static const char *bus_of(const struct one *o, char *buf, size_t bytes)
{
	static const char *const by_name[][2] = {
		{ "vd", "virtio" }, { "sd", "scsi" }, { "hd", "ide" }, { "fd", "fdc" },
		{ "xvd", "virtio" },
	};

	libvirt_attr(libvirt_child(o->node, "target"), "bus", buf, bytes);
	for (size_t i = 0; buf[0] == '\0' && i < ARRAY_LEN(by_name); i++)
		if (strncmp(o->target, by_name[i][0], strlen(by_name[i][0])) == 0)
			snprintf(buf, bytes, "%s", by_name[i][1]);
	return buf;
}

/* "vda" 0, "sdz" 25, "sdaa" 26 */
static int target_number(const char *target)
{
	int n = 0;

	for (target += strcspn(target, "d"); *target != '\0' && *++target != '\0' && n < 1000;)
		n = n * 26 + (*target - 'a' + 1);
	return n - 1;
}

/* Its port: libvirt gives it by the target's name where no <address> says one. */
static void set_unit(struct libvirt *v, const struct one *o, struct import_disk *d)
{
	xmlNode *a = libvirt_child(o->node, "address");
	unsigned int unit = libvirt_number(a, "unit", 0), bus = libvirt_number(a, "bus", 0);

	if (!libvirt_attr_is(a, "type", "drive")) {
		d->unit = target_number(o->target);
		return;
	}
	v->places = true;
	if ((libvirt_number(a, "controller", 0) | libvirt_number(a, "target", 0)) != 0 ||
	    (bus != 0 && d->bus != VM_DISK_IDE))
		import_changed(v->m, "%s is at another controller or target: remusd has one for "
				     "all, so it has another number there now", o->name);
	else
		d->unit = (int)(d->bus == VM_DISK_IDE ? bus * 2 + unit : unit);
}

/* Without a serial number, a SCSI disk's name below /dev/disk/by-id has the one by which libvirt
 * calls it for QEMU (device_id), and /etc/fstab or GRUB may look for that. */
static void keep_scsi_name(const struct one *o, struct import_disk *d)
{
	xmlNode *a = libvirt_child(o->node, "address");

	if (d->bus == VM_DISK_SCSI && d->serial[0] == '\0')
		snprintf(d->serial, sizeof(d->serial), "drive-scsi%u-%u-%u-%u",
			 libvirt_number(a, "controller", 0) % 100, libvirt_number(a, "bus", 0) % 10,
			 libvirt_number(a, "target", 0) % 10,
			 libvirt_number(a, "unit", (unsigned int)target_number(o->target)) % 100);
}

static void set_bus(struct libvirt *v, const struct one *o, struct import_disk *d)
{
	char bus[32];

	bus_of(o, bus, sizeof(bus));
	if (strcmp(bus, "virtio") == 0) {
		d->bus = VM_DISK_VIRTIO;
		libvirt_place(v, o->node, &d->at);
	} else if (strcmp(bus, "scsi") == 0) {
		d->bus = VM_DISK_SCSI;
		libvirt_place(v, v->scsi, &v->m->scsi_at);
		if (strncmp(v->scsi_model, "virtio", 6) != 0)
			import_changed(v->m, "SCSI controller %s: it is virtio-scsi now; Windows "
					     "needs its driver installed first (virtio-win), or "
					     "write bus=sata",
				       v->scsi_model[0] == '\0' ? "lsilogic" : v->scsi_model);
		set_unit(v, o, d);
	} else if (strcmp(bus, "ide") == 0 && import_is_pc(v->m)) {
		d->bus = VM_DISK_IDE;
		set_unit(v, o, d);
	} else {
		d->bus = VM_DISK_SATA;
		libvirt_place(v, v->sata, &v->m->sata_at);
		if (strcmp(bus, "sata") == 0 || strcmp(bus, "ide") == 0)
			set_unit(v, o, d);
		else
			import_changed(v->m, "%s on bus %s: it is on SATA now", o->name, bus);
	}
}

/* ---- what is said beside it ---- */

/* 1, 0, or -errno if it is not known. */
static int header_has_backing_file(const struct libvirt *v, const struct import_disk *d)
{
	const struct import_host *host = v->m->host;

	if (d->format != VM_DISK_QCOW2 || d->path == NULL || host == NULL ||
	    host->has_backing_file == NULL)
		return -ENODATA;
	return host->has_backing_file(d->path);
}

/* libvirt follows the image's header only without <backingStore>; an empty one ends the chain.
 * A merge with qemu-img always follows the header. */
static void backing(struct libvirt *v, const struct one *o, const struct import_disk *d)
{
	xmlNode *b = libvirt_child(o->node, "backingStore");
	const bool in_xml = libvirt_child(b, "source") != NULL;
	const int in_header = header_has_backing_file(v, d);
	char path[SHELL_WORD_BYTES];

	libvirt_reported(b);
	if (d->throw_away || d->path == NULL || (!in_xml && in_header <= 0))
		return;
	shell_word(d->path, path);
	if (b != NULL && !in_xml)
		import_refuse(v->m, "%s names a backing file, which <backingStore/> hides from the "
			      "guest: remove that element, or the name (qemu-img rebase -u -b '' "
			      "%s)", o->name, path);
	else if (in_header == 0) /* import is repeated with the saved XML, also after the merge */
		import_add_line(v->m, v->m->adopted ? &v->m->refused : &v->m->notes, v->m->adopted ? "" : "changed: ",
			"%s has a backing file only in the XML: if the image is merged, remove "
			"<backingStore>; else name the file in the image, and merge that (qemu-img "
			"rebase -u -b FILE -F FORMAT %s)", o->name, path);
	else if (!v->m->adopted || d->readonly) /* adopt merges those of writable disks */
		import_changed(v->m, "%s has a backing file, and remusd replicates one file for a "
				     "disk: merge them while the guest is shut down: qemu-img "
				     "rebase -b '' %s", o->name, path);
}

static void others(struct libvirt *v, const struct one *o)
{
	static const struct {
		const char *element, *why;
	} left[] = {
		{ "shareable", "only this guest may write to the disk; detach it from the other "
			       "VMs" },
		{ "wwn", "look for its name below /dev/disk/by-id in the guest's fstab" },
		{ "vendor", "the guest sees QEMU as the disk's maker" },
		{ "product", "the guest sees QEMU's name for the disk" },
		{ "mirror", "a block job is running: wait until it is complete" },
	};
	xmlNode *g = libvirt_child(o->node, "geometry");

	if (!(libvirt_attr_is(g, "cyls", "16383") && libvirt_attr_is(g, "heads", "16") &&
	      libvirt_attr_is(g, "secs", "63")) && libvirt_reported(g))
		import_left_out(v->m, "<geometry> of %s: the guest sees 16383/16/63", o->name);
	for (size_t i = 0; i < ARRAY_LEN(left); i++)
		if (libvirt_reported(libvirt_child(o->node, left[i].element)))
			import_left_out(v->m, "<%s> of %s: %s", left[i].element, o->name,
					left[i].why);
}

static void tunings(struct libvirt *v, const struct one *o)
{
	xmlNode *driver = libvirt_child(o->node, "driver");

	if (libvirt_attr_is(driver, "discard", "ignore") && !o->cdrom)
		import_changed(v->m, "discard='ignore' of %s: the guest's trims erase data and free "
			       "space now, so a preallocated image becomes sparse", o->name);
	for (xmlAttr *a = driver == NULL ? NULL : driver->properties; a != NULL; a = a->next)
		if (strcmp((const char *)a->name, "name") != 0 &&
		    strcmp((const char *)a->name, "type") != 0 &&
		    strcmp((const char *)a->name, "discard") != 0 &&
		    libvirt_has_attr(driver, (const char *)a->name))
			import_tuning(v->m, "%s of the disks", (const char *)a->name);
}

static bool encrypted(struct libvirt *v, const struct one *o)
{
	if (libvirt_child(o->node, "encryption") == NULL &&
	    libvirt_child(libvirt_child(o->node, "source"), "encryption") == NULL)
		return false;
	import_refuse(v->m, "%s is encrypted with a libvirt secret, which remusd does not have: "
		      "convert it with qemu-img, and let the guest or the hosts encrypt", o->name);
	return true;
}

static void medium(struct libvirt *v, const struct one *o, const char *path, struct import_disk *d)
{
	xmlNode *blockio = libvirt_child(o->node, "blockio");
	xmlNode *transient = libvirt_child(o->node, "transient");
	char type[32];
	const char *format = type;

	if (libvirt_attr(libvirt_child(o->node, "driver"), "type", type, sizeof(type))[0] == '\0')
		format = NULL;
	d->readonly = o->cdrom;
	if (libvirt_child(o->node, "readonly") != NULL && !o->cdrom)
		import_write_protect(v->m, d, o->name);
	if (path[0] == '\0') {
		import_empty_drive(v->m, d);
		return;
	}
	import_keep(v->m, &d->path, path);
	if (!d->readonly && libvirt_reported(transient))
		import_throw_away(v->m, d, o->name, format);
	else
		import_format(v->m, d, o->name, format);
	if (format == NULL && !o->cdrom && libvirt_attr_is(o->node, "type", "volume"))
		import_changed(v->m, "%s has no <driver type>, and is taken for raw: write "
			       "format=qcow2 if 'virsh vol-dumpxml' says so", o->name);
	else if (format == NULL && strstr(path, ".qcow2") != NULL)
		import_changed(v->m, "%s has no <driver type>, so it is raw, as under libvirt: "
			       "write format=qcow2 if 'qemu-img info' says so", o->name);
	import_sectors(v->m, d, o->name, libvirt_number(blockio, "logical_block_size", 0),
		       libvirt_number(blockio, "physical_block_size", 0));
}

/* virt-install deletes its CD for cloud-init as soon as the guest runs. */
static bool is_gone(const struct libvirt *v, const char *path)
{
	const struct import_host *host = v->m->host;

	return v->m->adopted && host != NULL && host->is_gone != NULL && host->is_gone(path);
}

static void take(struct libvirt *v, const struct one *o)
{
	char path[PATH_BYTES], text[256];
	struct import_disk *d;

	others(v, o);
	if (encrypted(v, o) || !find_path(v, o, path)) {
		libvirt_reported(o->node);
		return;
	}
	if (o->cdrom && path[0] != '\0' && is_gone(v, path)) {
		import_changed(v->m, "%s is empty now, because %s no longer exists", o->name, path);
		import_gone_cd(v->m, path);
		path[0] = '\0';
	}
	d = import_disk(v->m);
	if (d == NULL)
		return;
	set_bus(v, o, d);
	medium(v, o, path, d);
	libvirt_text(libvirt_child(o->node, "serial"), text, sizeof(text));
	if (text[0] != '\0')
		import_serial(v->m, d, o->name, text);
	keep_scsi_name(o, d);
	backing(v, o, d);
	tunings(v, o);
	libvirt_disk_limits(v, o->node, d, o->name);
	d->boot = o->boot;
}

/* ---- in which order ---- */

static bool look(struct libvirt *v, xmlNode *n, struct one *o)
{
	char bus[32];

	*o = (struct one){ .node = n, .cdrom = libvirt_attr_is(n, "device", "cdrom") };
	libvirt_attr(libvirt_child(n, "target"), "dev", o->target, sizeof(o->target));
	snprintf(o->name, sizeof(o->name), "%s %s", o->cdrom ? "CD-ROM" : "disk", o->target);
	if (libvirt_attr_is(n, "device", "floppy") ||
	    strcmp(bus_of(o, bus, sizeof(bus)), "fdc") == 0) {
		import_left_out(v->m, "floppy disk %s: remusd has no floppy drive; copy its files "
				"to an ISO image or a disk", o->target);
		libvirt_reported(n);
		return false;
	}
	if (libvirt_attr_is(n, "device", "lun"))
		import_changed(v->m, "%s passed SCSI commands on to the device (device='lun'): it "
				     "is a plain disk now", o->name);
	return true;
}

/* Buses in the order in which they first appear; on each, disks by their targets. */
static void insert(struct one *all, unsigned int n, const struct one *o)
{
	char bus[32], other[32];
	unsigned int at = n;

	bus_of(o, bus, sizeof(bus));
	for (unsigned int i = 0; i < n; i++) {
		if (strcmp(bus_of(&all[i], other, sizeof(other)), bus) != 0)
			continue;
		if (target_number(all[i].target) > target_number(o->target)) {
			at = i;
			break;
		}
		at = i + 1;
	}
	memmove(all + at + 1, all + at, (n - at) * sizeof(*all));
	all[at] = *o;
}

/* By each device's own <boot order>.  False: none has one. */
static bool boot_orders(struct one *all, unsigned int n)
{
	bool any = false;

	for (unsigned int i = 0; i < n; i++) {
		unsigned int order = libvirt_number(libvirt_child(all[i].node, "boot"), "order", 0);

		any = any || order > 0;
		all[i].boot = order > 0 ? order : LATER;
	}
	return any;
}

/* The first one of each kind in <os>, without which hard disks are meant. */
static void boot_kinds(struct libvirt *v, struct one *all, unsigned int n)
{
	xmlNode *b = libvirt_child(v->os, "boot");
	unsigned int order = 1;

	for (; b != NULL; b = libvirt_next(b, "boot"), order++) {
		bool cdrom = libvirt_attr_is(b, "dev", "cdrom");
		unsigned int i = 0;

		if (libvirt_attr_is(b, "dev", "network"))
			import_left_out(v->m, "a boot from the network: the NICs have no boot ROM; "
					      "the guest boots from its disks");
		if (!cdrom && !libvirt_attr_is(b, "dev", "hd"))
			continue;
		while (i < n && all[i].cdrom != cdrom)
			i++;
		if (i < n)
			all[i].boot = order;
	}
	for (unsigned int i = 0; i < n && libvirt_child(v->os, "boot") == NULL; i++)
		all[i].boot = all[i].cdrom ? LATER : 1;
}

void libvirt_disks(struct libvirt *v)
{
	struct one all[DISKS_MAX + 1], o;
	unsigned int n = 0;

	for (xmlNode *d = libvirt_child(v->devices, "disk"); d != NULL && n < DISKS_MAX;
	     d = libvirt_next(d, "disk"))
		if (look(v, d, &o))
			insert(all, n++, &o);
	if (!boot_orders(all, n))
		boot_kinds(v, all, n);
	for (unsigned int i = 0; i < n; i++)
		take(v, &all[i]);
	if (!import_has_bus(v->m, VM_DISK_SCSI) && libvirt_reported(v->scsi))
		import_left_out(v->m, "the SCSI controller: it has no disk");
}
