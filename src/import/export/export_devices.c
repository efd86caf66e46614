/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_devices.c - each -device of QEMU's command line as an element of <devices>. */
#include <limits.h>
#include <net/if.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "export_priv.h"
#include "shell_word.h"
#include "util.h"
#include "vnc_password.h"

#define BUSES_MAX 160 /* qemu_arg has room for 128 */
#define BUS_TYPES "@(pcie-root-port|pcie-pci-bridge|pci-bridge|i82801b11-bridge)"
#define PUT(d, ...) export_put((d)->x, X_DEVICES, __VA_ARGS__)

struct devices {
	struct exporter *x;
	struct qemu_props p; /* of the current device */
	/* By libvirt's index. */
	struct {
		char id[64];
		uint32_t slots; /* in use */
	} bus[BUSES_MAX];
	unsigned int buses, nics, usb_controllers;
	bool has_balloon;
	unsigned int names[3]; /* of disks so far: vd, sd, hd */
};

/* ---- PCI addresses ---- */

/* libvirt wants indexes without gaps, a parent's before its children's.  QEMU's order is such a
 * one.  The spare ports come last, as they do for the guest. */
static void number_buses(struct devices *d)
{
	bool pc = vm_config_pc(d->x->cfg);

	d->buses = 1;
	d->bus[0].slots = pc ? 0x3 : export_has_flag(d->x, "-usb") ? 0xa0000001 : 0x80000001;
	for (int spare = 0; spare < 2; spare++) {
		char **at = d->x->argv;
		unsigned int n = 0;

		for (const char *value; (value = export_next_value(&at, "-device")) != NULL; n++) {
			props_parse(&d->p, value);
			if (export_matches(BUS_TYPES, d->p.type) && d->buses < BUSES_MAX &&
			    (!pc && n < d->x->cfg->spare_ports) == spare)
				snprintf(d->bus[d->buses++].id, sizeof(d->bus[0].id), "%s",
					 props_get(&d->p, "id", value));
		}
	}
}

static unsigned int bus_index(const struct devices *d, const char *id)
{
	for (unsigned int i = 1; i < d->buses; i++)
		if (strncmp(d->bus[i].id, id, sizeof(d->bus[i].id) - 1) == 0)
			return i;
	return 0;
}

/* Without `addr`, QEMU takes the first free slot (do_pci_register_device() in hw/pci/pci.c). */
static struct vm_place take_place(struct devices *d)
{
	struct vm_place at = { .bus = bus_index(d, props_get(&d->p, "bus", "")) };
	const char *addr = props_get(&d->p, "addr", NULL);
	char *end;

	if (addr != NULL) {
		at.slot = (unsigned int)strtoul(addr, &end, 16) % 32;
		at.function = *end == '.' ? (unsigned int)strtoul(end + 1, NULL, 16) : 0;
	}
	while (addr == NULL && at.slot < 31 && (d->bus[at.bus].slots >> at.slot & 1) != 0)
		at.slot++;
	if (at.function == 0)
		d->bus[at.bus].slots |= UINT32_C(1) << at.slot;
	return at;
}

static void end_with_address(struct devices *d, const char *element)
{
	struct vm_place at = take_place(d);

	PUT(d, "<address type='pci' bus='0x%x' slot='0x%x' function='0x%x'", at.bus, at.slot,
	    at.function);
	if (export_matches("@(on|yes|true)", props_get(&d->p, "multifunction", "off")))
		PUT(d, " multifunction='on'");
	PUT(d, "/>\n</%s>\n", element);
}

/* ---- controllers ---- */

static void pci_bus(struct devices *d, const char *value)
{
	const char *type = d->p.type;
	unsigned int index = bus_index(d, props_get(&d->p, "id", value));

	PUT(d, "<controller type='pci' index='%u' model='%s'>\n", index,
	    strcmp(type, "i82801b11-bridge") == 0 ? "dmi-to-pci-bridge" :
	    strcmp(type, "pcie-pci-bridge") == 0  ? "pcie-to-pci-bridge" :
						    type);
	/* QEMU also tells ports apart by `slot`, which libvirt lacks. */
	if (strcmp(type, "pcie-root-port") == 0)
		PUT(d, "<target chassis='%u' port='0x%x'/>\n",
		    props_number(&d->p, "chassis", index), props_number(&d->p, "port", 0));
	else if (strcmp(type, "pci-bridge") == 0)
		PUT(d, "<target chassisNr='%u'/>\n", props_number(&d->p, "chassis_nr", index));
	end_with_address(d, "controller");
}

static void scsi(struct devices *d)
{
	PUT(d, "<controller type='scsi' index='0' model='virtio-scsi'>\n");
	end_with_address(d, "controller");
}

static void sata(struct devices *d)
{
	PUT(d, "<controller type='sata' index='0'>\n");
	end_with_address(d, "controller");
}

static void xhci(struct devices *d)
{
	unsigned int usb2 = props_number(&d->p, "p2", 4), usb3 = props_number(&d->p, "p3", 4);

	PUT(d, "<controller type='usb' index='%u' model='qemu-xhci' ports='%u'>\n",
	    d->usb_controllers++, usb2 > usb3 ? usb2 : usb3);
	end_with_address(d, "controller");
}

/* libvirt gives these the addresses that they have with -usb. */
static void chipset_usb(struct devices *d)
{
	bool pc = vm_config_pc(d->x->cfg);

	PUT(d, "<controller type='usb' index='0' model='%s'/>\n", pc ? "piix3-uhci" : "ich9-ehci1");
	for (unsigned int i = 0; !pc && i < 3; i++)
		PUT(d,
		    "<controller type='usb' index='0' model='ich9-uhci%u'>\n"
		    "<master startport='%u'/>\n</controller>\n",
		    i + 1, 2 * i);
	d->usb_controllers++;
}

/* ---- disks and NICs ---- */

static void disk_options(struct devices *d, const struct vm_disk *k, const char *path)
{
	char word[SHELL_WORD_BYTES];

	if (k->readonly)
		PUT(d, "<readonly/>\n");
	if (k->serial[0] != '\0')
		PUT(d, "<serial>%s</serial>\n", k->serial);
	if (props_get(&d->p, "cyls", NULL) != NULL)
		PUT(d, "<geometry cyls='%s' heads='%s' secs='%s'/>\n", props_get(&d->p, "cyls", ""),
		    props_get(&d->p, "heads", ""), props_get(&d->p, "secs", ""));
	if (k->sector_bytes != 0)
		PUT(d, "<blockio logical_block_size='%u' physical_block_size='%u'/>\n",
		    k->sector_bytes, k->physical_sector_bytes);
	export_disk_limits(d->x, k);
	if (k->revert[0] == '\0')
		return;
	PUT(d, "<transient/>\n");
	export_note(d->x,
		    "changed: revert=%s is <transient/> now; discard the writes since the last "
		    "boot: qemu-img snapshot -a %s %s",
		    k->revert, k->revert, shell_word(path, word));
}

static void drive_address(struct devices *d, const struct vm_disk *k)
{
	const char *dot = strchr(props_get(&d->p, "bus", ""), '.');
	unsigned int port = dot == NULL ? 0 : (unsigned int)strtoul(dot + 1, NULL, 10);
	unsigned int unit = props_number(&d->p, k->bus == VM_DISK_SCSI ? "lun" : "unit", 0);

	PUT(d, "<address type='drive' controller='0' bus='%u' target='%u' unit='%u'/>\n</disk>\n",
	    k->bus == VM_DISK_IDE ? port : 0, props_number(&d->p, "scsi-id", 0),
	    k->bus == VM_DISK_SATA ? port : unit);
}

static void disk(struct devices *d)
{
	static const char *const buses[] = { "virtio", "scsi", "sata", "ide" };
	unsigned int order = props_number(&d->p, "bootindex", 1);
	const struct vm_disk *k = &d->x->cfg->disk[order - 1];
	const char *path = vm_disk_path(k, d->x->node);
	unsigned int kind = k->bus == VM_DISK_VIRTIO ? 0 : k->bus == VM_DISK_IDE ? 2 : 1;
	const char target[] = { "vsh"[kind], 'd', (char)('a' + d->names[kind]++), '\0' };
	struct stat st;
	bool block = stat(path, &st) == 0 ? S_ISBLK(st.st_mode) : export_matches("/dev/*", path);

	PUT(d, "<disk type='%s' device='%s'>\n<driver name='qemu' type='%s'",
	    block ? "block" : "file", export_matches("*-cd", d->p.type) ? "cdrom" : "disk",
	    k->format == VM_DISK_RAW ? "raw" : "qcow2");
	PUT(d, k->readonly ? "/>\n" : " discard='unmap'/>\n");
	if (!vm_disk_empty(k))
		PUT(d, "<source %s='%s'/>\n", block ? "dev" : "file", path);
	PUT(d, "<target dev='%s' bus='%s'/>\n<boot order='%u'/>\n", target, buses[k->bus], order);
	disk_options(d, k, path);
	if (k->bus == VM_DISK_VIRTIO)
		end_with_address(d, "disk");
	else
		drive_address(d, k);
}

static void bridge(struct devices *d, const struct vm_nic *n)
{
	char path[PATH_MAX];
	bool ovs;

	snprintf(path, sizeof(path), "/sys/class/net/%s/bridge", n->bridge);
	ovs = if_nametoindex(n->bridge) != 0 && access(path, F_OK) < 0;
	PUT(d, "<interface type='bridge'>\n<source bridge='%s'/>\n", n->bridge);
	if (ovs)
		PUT(d, "<virtualport type='openvswitch'/>\n");
	if (n->vlan != 0)
		PUT(d, "<vlan>\n<tag id='%u'/>\n</vlan>\n", n->vlan);
	if (n->vlan != 0 && !ovs)
		export_note(d->x,
			    "vlan=%u of NIC %s needs libvirt 11.0 on a Linux bridge: with an older "
			    "one, remove <vlan> and name a bridge that is in that VLAN",
			    n->vlan, n->tap);
	export_note(d->x, "changed: libvirt chooses another name for the TAP interface %s", n->tap);
}

static void offloads(struct devices *d, const struct vm_nic *n, const char *side)
{
	PUT(d, "<%s", side);
	for (unsigned int i = 0; i < VM_OFFLOADS; i++) {
		const char *name = vm_offloads[i];

		if ((n->without >> i & 1) != 0 &&
		    export_matches("guest_*", name) == (side[0] == 'g'))
			PUT(d, " %s='%s'",
			    export_matches("@(host|guest)_*", name) ? strchr(name, '_') + 1 : name,
			    props_get(&d->p, name, "off"));
	}
	PUT(d, "/>\n");
}

static void guards(struct devices *d, const struct vm_nic *n)
{
	char filter[VM_FILTER_BYTES], *rest = filter;

	if (n->without != 0 || n->queues != 0) {
		PUT(d, "<driver");
		if (n->queues != 0)
			PUT(d, " queues='%u'", n->queues);
		PUT(d, ">\n");
		offloads(d, n, "host");
		offloads(d, n, "guest");
		PUT(d, "</driver>\n");
	}
	if (n->isolated)
		PUT(d, "<port isolated='yes'/>\n");
	if (n->unplugged)
		PUT(d, "<link state='down'/>\n");
	if (n->filter[0] == '\0')
		return;
	memcpy(filter, n->filter, sizeof(filter));
	PUT(d, "<filterref filter='%s'>\n", strsep(&rest, ","));
	while (rest != NULL) {
		const char *name = strsep(&rest, "=");

		PUT(d, "<parameter name='%s' value='%s'/>\n", name, strsep(&rest, ","));
	}
	PUT(d, "</filterref>\n");
}

static void nic(struct devices *d)
{
	const struct vm_nic *n = &d->x->cfg->nic[d->nics++];

	if (n->bridge[0] != '\0')
		bridge(d, n);
	else
		PUT(d, "<interface type='ethernet'>\n<target dev='%s' managed='%s'/>\n", n->tap,
		    if_nametoindex(n->tap) == 0 ? "yes" : "no");
	PUT(d, "<mac address='%s'/>\n<model type='%s'/>\n", n->mac,
	    n->model == VM_NIC_VIRTIO ? "virtio" : d->p.type);
	if (!n->rom)
		PUT(d, "<rom enabled='no'/>\n");
	export_nic_limits(d->x, n);
	guards(d, n);
	end_with_address(d, "interface");
}

/* ---- small devices ---- */

static void display(struct devices *d)
{
	const char *vnc = d->x->cfg->display, *colon = strrchr(vnc, ':');
	int bracket = vnc[0] == '[';
	const char *file = d->x->cfg->display_password;
	char host[64], password[VNC_PASSWORD_BYTES] = "", why[PATH_MAX + 64];

	snprintf(host, sizeof(host), "%.*s", (int)(colon - vnc) - 2 * bracket, vnc + bracket);
	PUT(d, "<graphics type='vnc' port='%u' autoport='no' listen='%s'",
	    5900 + (unsigned int)strtoul(colon + 1, NULL, 10), host);
	if (file != NULL && vnc_password_read(file, password, why, sizeof(why)) < 0) {
		export_note(d->x, "changed: the display admits nobody until you set its passwd: %s",
			    why);
		PUT(d, " passwd='none' passwdValidTo='2000-01-01T00:00:00'");
	} else if (file != NULL) {
		if (!vnc_password_cut(password))
			export_note(d->x,
				    "changed: the display's password is only its first %zu "
				    "bytes, because libvirt takes no more",
				    strlen(password));
		PUT(d, " passwd='%s'", password);
	}
	PUT(d, "/>\n");
	if (d->x->cfg->display_virtio)
		PUT(d, "<video>\n<model type='virtio'/>\n");
	else
		PUT(d, "<video>\n<model type='vga' vram='%u'/>\n", VM_VRAM_BYTES >> 10);
	end_with_address(d, "video");
}

static void balloon(struct devices *d)
{
	PUT(d, "<memballoon model='virtio'>\n");
	end_with_address(d, "memballoon");
	d->has_balloon = true;
}

static void agent_bus(struct devices *d)
{
	PUT(d, "<controller type='virtio-serial' index='0'>\n");
	end_with_address(d, "controller");
}

static void agent_channel(struct devices *d)
{
	PUT(d, "<channel type='unix'>\n<target type='virtio' name='%s'/>\n</channel>\n",
	    props_get(&d->p, "name", ""));
}

static void rng_backend(struct devices *d)
{
	const char *id = props_get(&d->p, "rng", "");
	char **at = d->x->argv;
	struct qemu_props o;

	for (const char *value; (value = export_next_value(&at, "-object")) != NULL;) {
		props_parse(&o, value);
		if (strcmp(o.type, "rng-random") == 0 && strcmp(props_get(&o, "id", ""), id) == 0) {
			PUT(d, "<backend model='random'>%s</backend>\n",
			    props_get(&o, "filename", "/dev/urandom"));
			return;
		}
	}
	PUT(d, "<backend model='builtin'/>\n");
}

static void rng(struct devices *d)
{
	const char *pci = strstr(d->p.type, "-pci"), *bytes = props_get(&d->p, "max-bytes", NULL);

	PUT(d, "<rng model='virtio%s'>\n", pci == NULL ? "" : pci + strlen("-pci"));
	if (bytes != NULL)
		PUT(d, "<rate bytes='%s' period='%s'/>\n", bytes,
		    props_get(&d->p, "period", "65536"));
	rng_backend(d);
	end_with_address(d, "rng");
}

static void input(struct devices *d)
{
	bool usb = export_matches("usb-*", d->p.type);

	PUT(d, "<input type='%s' bus='%s'>\n",
	    strstr(d->p.type, "tablet") != NULL ? "tablet" :
	    strstr(d->p.type, "mouse") != NULL	? "mouse" :
						  "keyboard",
	    usb ? "usb" : "virtio");
	if (!usb) {
		end_with_address(d, "input");
		return;
	}
	PUT(d, "<address type='usb' bus='%u'",
	    strcmp(props_get(&d->p, "bus", "usb-bus.0"), "usb-bus.0") == 0 ?
		    0 :
		    d->usb_controllers - 1);
	if (props_get(&d->p, "port", NULL) != NULL)
		PUT(d, " port='%s'", props_get(&d->p, "port", ""));
	PUT(d, "/>\n</input>\n");
}

static void watchdog(struct devices *d)
{
	if (strcmp(d->p.type, "ib700") == 0) {
		PUT(d, "<watchdog model='ib700' action='reset'/>\n");
		return;
	}
	PUT(d, "<watchdog model='i6300esb' action='reset'>\n");
	end_with_address(d, "watchdog");
}

static void panic(struct devices *d)
{
	PUT(d, "<panic model='isa'/>\n");
}

/* libvirt has an element for it from 9.1 on. */
static void pci_panic(struct devices *d)
{
	struct vm_place at = take_place(d);
	char value[64];

	snprintf(value, sizeof(value), "pvpanic-pci,bus=%s.%u,addr=0x%x.0x%x",
		 at.bus == 0 && !vm_config_pc(d->x->cfg) ? "pcie" : "pci", at.bus, at.slot,
		 at.function);
	export_pass(d->x, "-device", value);
}

static void generation_id(struct devices *d)
{
	const char *guid = props_get(&d->p, "guid", "auto");

	export_put(d->x, X_DOMAIN, "<genid>%s</genid>\n", strcmp(guid, "auto") == 0 ? "" : guid);
}

static void vmcoreinfo(struct devices *d)
{
	export_put(d->x, X_FEATURES, "<vmcoreinfo state='on'/>\n");
}

/* ---- all of them ---- */

static const struct kind {
	const char *type; /* a pattern */
	void (*write)(struct devices *d);
	const char *
		implied; /* properties that it takes from the configuration, or that are the host's */
} kinds[] = {
	{ "@(virtio-blk-pci|@(scsi|ide)-[hc]d)", disk, "@(drive|serial|*_block_size|[rw]error)" },
	{ "@(virtio-net-pci|e1000?(e)|rtl8139)", nic, "@(netdev|romfile|mac|mq|vectors)" },
	{ "virtio-scsi-pci", scsi, "" },
	{ "ich9-ahci", sata, "" },
	{ "qemu-xhci", xhci, "" },
	{ "@(VGA|virtio-vga)", display, "vgamem_mb" },
	{ "virtio-balloon-pci", balloon, "" },
	{ "virtio-serial-pci", agent_bus, "@(max_ports|ioeventfd)" },
	{ "virtserialport", agent_channel, "@(bus|nr|chardev)" },
	{ "virtio-rng*", rng, "" },
	{ "@(usb-*|virtio-@(keyboard|mouse|tablet)*)", input, "" },
	{ "@(i6300esb|ib700)", watchdog, "" },
	{ "pvpanic", panic, "" },
	{ "pvpanic-pci", pci_panic, "" },
	{ "vmgenid", generation_id, "" },
	{ "vmcoreinfo", vmcoreinfo, "" },
};

static void note_unread(struct devices *d, const char *implied)
{
	for (const struct qemu_prop *o = d->p.of; o < d->p.of + d->p.count; o++)
		if (!o->read && strcmp(o->key, "id") != 0 && !export_matches(implied, o->key))
			export_note(d->x,
				    "not carried over: %s=%s of -device %s: add it with "
				    "<qemu:override> if the guest needs it",
				    o->key, o->value, d->p.type);
}

static void device(struct devices *d, const char *value)
{
	props_parse(&d->p, value);
	if (export_matches(BUS_TYPES, d->p.type)) {
		pci_bus(d, value);
		note_unread(d, "");
		return;
	}
	for (const struct kind *k = kinds; k < kinds + ARRAY_LEN(kinds); k++)
		if (export_matches(k->type, d->p.type)) {
			k->write(d);
			note_unread(d, k->implied);
			return;
		}
	export_pass(d->x, "-device", value);
}

void export_devices(struct exporter *x)
{
	const struct vm_config *c = x->cfg;
	struct devices d = { .x = x };
	char **at = x->argv;

	number_buses(&d);
	if (export_has_flag(x, "-usb"))
		chipset_usb(&d);
	for (const char *value; (value = export_next_value(&at, "-device")) != NULL;)
		device(&d, value);
	if (c->console != NULL)
		PUT(&d, "<serial type='pty'>\n<log file='%s' append='on'/>\n</serial>\n",
		    c->console);
	else if (c->serial)
		PUT(&d, "<serial type='pty'/>\n");
	if (vm_config_tpm(c) != NULL)
		PUT(&d,
		    "<tpm model='tpm-tis'>\n<backend type='emulator' version='2.0'/>\n</tpm>\n");
	/* libvirt would add these two. */
	if (d.usb_controllers == 0)
		PUT(&d, "<controller type='usb' model='none'/>\n");
	if (!d.has_balloon)
		PUT(&d, "<memballoon model='none'/>\n");
}
