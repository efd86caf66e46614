/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_xml.c - see view_xml.h.
 *
 * Only a running domain has disks, so no client deletes them with it, and its labels keep libvirt
 * from changing their owner.  Only their paths and the display's password need escaping.
 */
#include "view_xml.h"

#include <inttypes.h>
#include <xxhash.h>

#include "util.h"

/* Version 8 of RFC 9562. */
void view_xml_uuid(const char *name, char out[VIEW_UUID_BYTES])
{
	XXH128_hash_t h = XXH3_128bits(name, strlen(name));
	char hex[33];

	snprintf(hex, sizeof(hex), "%016" PRIx64 "%016" PRIx64, h.high64, h.low64);
	snprintf(out, VIEW_UUID_BYTES, "%.8s-%.4s-8%.3s-8%.3s-%.12s", hex, hex + 8, hex + 13,
		 hex + 17, hex + 20);
}

static void identity(FILE *f, const struct view_guest *g)
{
	char uuid[VIEW_UUID_BYTES];

	view_xml_uuid(g->name, uuid);
	fprintf(f, "<name>%s</name>\n<uuid>%s</uuid>\n", g->name, uuid);
	fputs("<metadata><remus:view xmlns:remus='" VIEW_NAMESPACE "'/></metadata>\n", f);
	fputs("<description>remus-ha runs this VM; see remus-libvirt(7).\n", f);
	if (g->qemu == 0)
		fputs("It is stopped, or runs on another node.\n", f);
	else if (g->resource[0] != '\0')
		fprintf(f, "Start: pcs resource enable %s\nShut down: pcs resource disable %s\n",
			g->resource, g->resource);
	else
		fprintf(f, "Start: remusctl start %s\nShut down: remusctl shutdown %s\n", g->name,
			g->name);
	fprintf(f, "Protection: remusctl status %s</description>\n", g->name);
}

/* For an attribute in single quotes. */
static void escaped(FILE *f, const char *text)
{
	for (const char *c = text; *c != '\0'; c++)
		fprintf(f, strchr("&<'", *c) != NULL ? "&#%d;" : "%c", *c);
}

/* With a <backingStore/>, libvirt does not read the image. */
static void disk(FILE *f, const struct view_disk *d, const char *target)
{
	bool block = strncmp(d->path, "/dev/", 5) == 0;

	fprintf(f, "<disk type='%s' device='%s'><driver type='%s'/>", block ? "block" : "file",
		d->cd ? "cdrom" : "disk", d->qcow2 ? "qcow2" : "raw");
	if (d->path[0] != '\0') {
		fprintf(f, "<source %s='", block ? "dev" : "file");
		escaped(f, d->path);
		fputs("'/><backingStore/>", f);
	}
	fprintf(f, "<target dev='%s' bus='%s'/>%s</disk>\n", target, d->bus,
		d->readonly ? "<readonly/>" : "");
}

/* For any other type of interface, libvirt would create or open a TAP device. */
static void disks_and_nics(FILE *f, const struct view_devices *all)
{
	unsigned int count[3] = { 0 };
	char target[16];

	for (const struct view_disk *d = all->disk; d < all->disk + all->disks; d++) {
		int kind = strcmp(d->bus, "virtio") == 0 ? 0 : 1 + (strcmp(d->bus, "ide") == 0);
		unsigned int i = count[kind]++;

		snprintf(target, sizeof(target), "%cd%s%c", "vsh"[kind], i < 26 ? "" : "a",
			 'a' + i % 26);
		disk(f, d, target);
	}
	if (count[1] > 0)
		fputs("<controller type='scsi' model='virtio-scsi'/>\n", f);
	for (const struct view_nic *n = all->nic; n < all->nic + all->nics; n++)
		fprintf(f,
			"<interface type='user'><mac address='%s'/><model type='%s'/></interface>\n",
			n->mac, n->model);
}

/* libvirt shows the password only to a client with full access that asks for it. */
static void display(FILE *f, const struct view_guest *g)
{
	fprintf(f, "<graphics type='vnc' autoport='no' port='%u' listen='%s'", g->vnc_port,
		g->vnc_host);
	if (g->vnc_password[0] != '\0') {
		fputs(" passwd='", f);
		escaped(f, g->vnc_password);
		fputc('\'', f);
	}
	fputs("/>\n<video><model type='none'/></video>\n", f);
}

static void devices(FILE *f, const struct view_guest *g)
{
	/* libvirtd's AppArmor profile lets it execute what is in /usr/sbin, but not in /usr/lib. */
	fputs("<devices>\n<emulator>" REMUS_SBINDIR "/remus-libvirt</emulator>\n"
	      "<controller type='usb' model='none'/>\n"
	      "<memballoon model='virtio'><address type='pci' slot='3'/></memballoon>\n",
	      f);
	disks_and_nics(f, &g->devices);
	if (g->console[0] != '\0')
		fputs("<serial type='pty'/>\n", f);
	if (g->vnc_port != 0)
		display(f, g);
	fputs("</devices>\n", f);
}

/* A domain's AppArmor or SELinux profile admits only QEMU, and a label for a driver that the host
 * lacks is an error (virSecurityManagerCheckModel()).  The stand-in gives up root by itself. */
static void labels(FILE *f, const char *capabilities)
{
	if (strstr(capabilities, "<model>apparmor</model>") != NULL)
		fputs("<seclabel type='none' model='apparmor'/>\n", f);
	if (strstr(capabilities, "<model>selinux</model>") != NULL)
		fputs("<seclabel type='none' model='selinux'/>\n", f);
	fputs("<seclabel type='static' model='dac' relabel='no'><label>+0:+0</label></seclabel>\n",
	      f);
}

void view_xml_write(FILE *f, const struct view_guest *g, const char *capabilities)
{
	bool kvm = g->kvm && strstr(capabilities, "<domain type='kvm'") != NULL;

	fprintf(f, "<domain type='%s'>\n", kvm ? "kvm" : "qemu");
	identity(f, g);
	fprintf(f, "<memory unit='KiB'>%" PRIu64 "</memory>\n<vcpu>%u</vcpu>\n",
		g->memory_bytes >> 10, g->cpus);
	fprintf(f, "<os><type arch='x86_64' machine='%s'>hvm</type></os>\n", g->pc ? "pc" : "q35");
	/* libvirt would compare a named model with the features that the monitor lists. */
	fprintf(f, "<cpu mode='%s' check='none'/>\n", kvm ? "host-passthrough" : "maximum");
	devices(f, g);
	labels(f, capabilities);
	fputs("</domain>\n", f);
}
