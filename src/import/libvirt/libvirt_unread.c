/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_unread.c - what no reader has taken from the XML; see libvirt_priv.h. */
#include <fnmatch.h>
#include <string.h>

#include "libvirt_priv.h"
#include "util.h"

#define SHOWN_MAX 40 /* bytes of a value in a note */

/* Patterns of fnmatch(3) for libvirt_path().  This is all that goes without a note. */
static const char *const harmless[] = {
	/* libvirt's own records, and those of the programs around it */
	"@id=*",
	"metadata",
	"?(*/)@(alias|seclabel)",
	"devices/emulator",
	"devices/disk/source@index=*",
	"devices/interface/source@@(portid|network)=*",
	"devices/@(serial|console)/source",
	"devices/console@tty=*",
	"devices/channel@(@type=unix|/source|/address|/target@type=virtio|/target@state=*)",
	"devices/graphics@@(port|autoport|websocket)=@(-1|0|yes|no)",
	/* how libvirt chose the CPU and the firmware; the result is carried over */
	"cpu@@(match=exact|check=*|migratable=on)",
	"cpu/vendor",
	"cpu/feature@policy=@(require|force|optional)",
	"cpu/model@fallback=*",
	"os@firmware=bios",
	"os/firmware/feature@@(name=@(secure-boot|enrolled-keys)|enabled=no)",
	"os/nvram@@(type=file|format=raw)",
	"os/nvram@template?(Format)=*",
	"os/loader@@(readonly=yes|format=raw|type=pflash)",
	/* the same under remusd */
	"vcpu@placement=static",
	"vcpus/vcpu@@(id=*|order=*|hotpluggable=*|enabled=no)",
	"features/@(pae|hap|viridian|privnet)?(@state=on)",
	"features/@(vmport|ps2|smm)@state=on",
	"features/@(hyperv|kvm)/*@state=off",
	"features/hyperv@mode=custom",
	"features/vmcoreinfo@state=off",
	"clock@@(basis=utc|offset=utc|offset=variable)",
	"clock/timer.@(rtc|pit)@tickpolicy=delay",
	"clock/timer.@(rtc|pit|hpet|kvmclock|hypervclock)@present=yes",
	"clock/timer.tsc@name=tsc",
	"os/@(bootmenu@enable|bios@useserial|loader@secure)=no",
	"os/bios@rebootTimeout=-1",
	"os/smbios@mode=emulate",
	"sysinfo@type=smbios",
	"devices/*/address@multifunction=*",
	"devices/audio",
	"devices/controller.pci@model=@(pci-root|pcie-root|pcie-root-port)",
	"devices/controller.pci/model@name=@(pcie-root-port|pci?(e-pci)-bridge|i82801b11-bridge)",
	"devices/controller.@(ide|sata|fdc|isa|usb|ccid|virtio-serial)@(@index=*|/address|/master)",
	"devices/disk@device=disk",
	"devices/disk/driver@@(name=qemu|discard=unmap)",
	"devices/disk/target@tray=closed",
	"devices/graphics/listen@@(type=address|address=127.0.0.1)",
	"devices/input@bus=usb",
	"devices/input/address@@(type=usb|bus=0)",
	"devices/interface/link@state=up",
	"devices/interface/port@isolated=no",
	"devices/interface/rom@enabled=no",
	"devices/interface/virtualport@type=openvswitch",
	"devices/panic/address@@(type=isa|iobase=0x505)",
	"devices/rng@model=virtio",
	"devices/rng/backend@model=builtin",
	"devices/@(serial|console)/target@@(type=?(isa-)serial|port=0)",
	"devices/serial/target/model@name=isa-serial",
	"devices/tpm@(@model=tpm-tis|/backend@version=2.0|/backend@persistent_state=*)",
	"devices/tpm/backend/@(active_pcr_banks|source@type=file)", /* the state has its banks */
	"devices/video/model/acceleration@accel[23]d=no",
	"devices/video/model@@(heads=1|primary=yes|vram=16384)",
};

/* Settings of the old host, which share one note. */
static const char *const of_host[] = {
	"memory@dumpCore=*",
	"vcpu@@(placement|cpuset)=*",
	"on_lockfailure",
	"devices/lease",
	"devices/disk@snapshot=*",
	"devices/disk/throttlefilters",
	"devices/disk/driver/*",
	"devices/disk/source@startupPolicy=*",
	"devices/controller.*/driver",
};

void libvirt_mark(void **mark, enum libvirt_mark what)
{
	*mark = (void *)((uintptr_t)*mark | what);
}

static bool has_mark(const void *mark, enum libvirt_mark what)
{
	return ((uintptr_t)mark & what) != 0;
}

bool libvirt_reported(xmlNode *n)
{
	if (n != NULL)
		libvirt_mark(&n->_private, LIBVIRT_REPORTED);
	return n != NULL;
}

/* ---- paths ---- */

static const char *name_of(const xmlNode *n)
{
	return (const char *)n->name;
}

/* No entity is declared, so a value is one text. */
static const char *value_of(const xmlAttr *a)
{
	return a == NULL || a->children == NULL || a->children->content == NULL ?
		       "" :
		       (const char *)a->children->content;
}

/* What tells the controllers apart, and the timers; "" for other elements. */
static const char *kind_of(const xmlNode *n)
{
	if (strcmp(name_of(n), "controller") == 0)
		return value_of(xmlHasProp(n, (const xmlChar *)"type"));
	return strcmp(name_of(n), "timer") == 0 ? value_of(xmlHasProp(n, (const xmlChar *)"name")) :
						  "";
}

static bool is_domain(const xmlNode *n)
{
	return n->parent == NULL || n->parent->type != XML_ELEMENT_NODE ||
	       strcmp(name_of(n), "domain") == 0;
}

void libvirt_path(const xmlNode *n, const xmlAttr *a, char path[LIBVIRT_PATH_BYTES])
{
	size_t at;

	path[0] = '\0';
	if (!is_domain(n)) {
		libvirt_path(n->parent, NULL, path);
		at = strlen(path);
		snprintf(path + at, LIBVIRT_PATH_BYTES - at, "%s%s%s%s", at > 0 ? "/" : "",
			 name_of(n), kind_of(n)[0] != '\0' ? "." : "", kind_of(n));
	}
	at = strlen(path);
	if (a != NULL)
		snprintf(path + at, LIBVIRT_PATH_BYTES - at, "@%s=%s", (const char *)a->name,
			 value_of(a));
}

static bool among(const char *const *patterns, size_t n, const char *path)
{
	for (size_t i = 0; i < n; i++)
		if (fnmatch(patterns[i], path, FNM_EXTMATCH) == 0)
			return true;
	return false;
}

bool libvirt_is_harmless(const char *path)
{
	return among(harmless, ARRAY_LEN(harmless), path);
}

/* ---- notes ---- */

/* "<disk><target removable='on'>".  A password is not shown. */
static void describe(const xmlNode *n, const xmlAttr *a, char text[LIBVIRT_PATH_BYTES])
{
	const char *name = a == NULL ? "" : (const char *)a->name;
	char attribute[128] = "";
	size_t at;

	text[0] = '\0';
	if (!is_domain(n) && !is_domain(n->parent) && strcmp(name_of(n->parent), "devices") != 0)
		describe(n->parent, NULL, text);
	if (a != NULL)
		snprintf(attribute, sizeof(attribute), " %.64s='%.*s'", name, SHOWN_MAX,
			 strcmp(name, "passwd") == 0 ? "..." : value_of(a));
	at = strlen(text);
	snprintf(text + at, LIBVIRT_PATH_BYTES - at, "<%s%s%s%s>", name_of(n),
		 kind_of(n)[0] != '\0' ? " " : "", kind_of(n), attribute);
}

/* The element `n`, or its attribute `a`. */
static void report(struct libvirt *v, const xmlNode *n, const xmlAttr *a)
{
	char path[LIBVIRT_PATH_BYTES], text[LIBVIRT_PATH_BYTES];

	libvirt_path(n, a, path);
	if (libvirt_is_harmless(path))
		return;
	describe(n, a, text);
	if (has_mark(a != NULL ? a->_private : n->_private, LIBVIRT_CUT))
		import_changed(v->m, "%s: its value is too long, and is cut", text);
	else if (among(of_host, ARRAY_LEN(of_host), path))
		import_tuning(v->m, "%s", text);
	else
		import_left_out(v->m,
				"%s: remusd has no equivalent, or it is there twice; look in "
				"libvirt's manual whether the guest needs it",
				text);
}

/* libvirt ignores text between elements. */
static bool has_text(xmlNode *n)
{
	for (xmlNode *c = n->children; c != NULL && xmlFirstElementChild(n) == NULL; c = c->next)
		if (c->type == XML_TEXT_NODE && !xmlIsBlankNode(c))
			return true;
	return false;
}

static bool has_harmless_attribute(const xmlNode *n)
{
	char path[LIBVIRT_PATH_BYTES];

	for (const xmlAttr *a = n->properties; a != NULL; a = a->next) {
		libvirt_path(n, a, path);
		if (libvirt_is_harmless(path))
			return true;
	}
	return false;
}

void libvirt_unread(struct libvirt *v, xmlNode *n)
{
	char path[LIBVIRT_PATH_BYTES];

	libvirt_path(n, NULL, path);
	if (has_mark(n->_private, LIBVIRT_REPORTED) || libvirt_is_harmless(path))
		return;
	if (!is_domain(n) && !has_mark(n->_private, LIBVIRT_READ) && !has_harmless_attribute(n)) {
		report(v, n, NULL);
		return;
	}
	if (has_mark(n->_private, LIBVIRT_CUT) ||
	    (!has_mark(n->_private, LIBVIRT_TEXT) && has_text(n)))
		report(v, n, NULL);
	for (const xmlAttr *a = n->properties; a != NULL; a = a->next)
		if (!has_mark(a->_private, LIBVIRT_READ) || has_mark(a->_private, LIBVIRT_CUT))
			report(v, n, a);
	for (xmlNode *c = xmlFirstElementChild(n); c != NULL; c = xmlNextElementSibling(c))
		libvirt_unread(v, c);
}
