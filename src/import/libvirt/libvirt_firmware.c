/* SPDX-License-Identifier: GPL-2.0-or-later */
/* libvirt_firmware.c - <os> and <sysinfo>: how the guest boots, and what it is told of itself. */
#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "import_tpm.h"
#include "libvirt_priv.h"
#include "shell_word.h"
#include "util.h"

#define SMBIOS_BYTES_MAX 2500 /* a definition's line has room for so much */

/* ---- <os> ---- */

static bool is_known(const char *path)
{
	return path[0] != '/' || strcasestr(path, "ovmf") != NULL ||
	       strcasestr(path, "edk2") != NULL;
}

/* Of <firmware>: 1 or 0; -1: it does not say. */
static int feature(struct libvirt *v, const char *name)
{
	xmlNode *n = libvirt_child(libvirt_child(v->os, "firmware"), "feature");

	for (; n != NULL; n = libvirt_next(n, "feature"))
		if (libvirt_attr_is(n, "name", name))
			return libvirt_attr_is(n, "enabled", "yes");
	return -1;
}

static bool is_secure_build(const char *path)
{
	static const char *const marks[] = { "secboot", "secure", "snakeoil", ".ms.", "-smm" };
	const char *base = strrchr(path, '/');

	for (size_t i = 0; i < ARRAY_LEN(marks); i++)
		if (strstr(base != NULL ? base : path, marks[i]) != NULL)
			return true;
	return false;
}

/* Left to itself, libvirt takes the first firmware that fits the machine type.  On q35 that is the
 * one with Secure Boot and keys (/usr/share/qemu/firmware of Debian's ovmf). */
static bool has_secure_boot(struct libvirt *v, xmlNode *n, const char *path)
{
	int wanted = feature(v, "secure-boot"), keys = feature(v, "enrolled-keys");

	if (libvirt_attr_is(n, "secure", "yes") || is_secure_build(path) || wanted == 1 || keys == 1)
		return true;
	return path[0] == '\0' && wanted != 0 && !libvirt_attr_is(n, "secure", "no") &&
	       !import_is_pc(v->m);
}

/* Distributions have it at many places, and `uefi` finds it at the usual ones. */
static void loader(struct libvirt *v, xmlNode *n)
{
	char path[4096];
	bool secure = has_secure_boot(v, n, libvirt_text(n, path, sizeof(path)));

	v->m->secure_boot_keys = secure && feature(v, "enrolled-keys") != 0;
	import_keep(v->m, &v->m->firmware, is_known(path) ? "uefi" : path);
	if (!is_known(path))
		import_changed(v->m, "firmware %s: the file has to be on both nodes", path);
	if (secure && is_known(path))
		import_secure_boot(v->m);
	else if (libvirt_attr_is(n, "secure", "yes"))
		import_arg(v->m, "-global", "driver=cfi.pflash01,property=secure,value=on");
}

/* Before OVMF had 4 MB, the file had these names; some distributions still call it so. */
static void variables(struct libvirt *v, const char *path, const char *format)
{
	char code[4096], word[SHELL_WORD_BYTES];
	const char *base;

	import_uefi_variables(v->m, path, format);
	libvirt_text(libvirt_child(v->os, "loader"), code, sizeof(code));
	base = strrchr(code, '/');
	if (base != NULL && strncmp(base, "/OVMF_CODE.", 11) == 0 && strcasestr(base, "4m") == NULL)
		import_changed(v->m, "firmware %s: it may be the older one of 2 MB, whose "
				     "variables fit no other: if %s has 131072 bytes, replace it "
				     "by an empty one, /usr/share/OVMF/OVMF_VARS_4M%s.fd", code,
			       shell_word(path, word), v->m->secure_boot_keys ? ".ms" : "");
}

void libvirt_firmware(struct libvirt *v)
{
	xmlNode *n = libvirt_child(v->os, "loader"), *nvram = libvirt_child(v->os, "nvram");
	char path[4096], format[16], name[256];

	libvirt_text(n, path, sizeof(path));
	if (libvirt_attr_is(n, "type", "rom") && strstr(path, "OVMF") == NULL) {
		import_left_out(v->m, "<loader> %s: the guest has QEMU's own BIOS", path);
		return;
	}
	if (!libvirt_attr_is(v->os, "firmware", "efi") && !libvirt_attr_is(n, "type", "pflash") &&
	    nvram == NULL && strstr(path, "OVMF") == NULL)
		return;
	loader(v, n);
	libvirt_text(nvram, path, sizeof(path));
	if (path[0] == '\0')
		libvirt_attr(libvirt_child(nvram, "source"), "file", path, sizeof(path));
	libvirt_attr(nvram, "format", format, sizeof(format));
	libvirt_text(libvirt_child(v->os->parent, "name"), name, sizeof(name));
	if (path[0] == '\0' &&
	    (v->m->host == NULL || !v->m->host->nvram(name, path, sizeof(path))))
		import_uefi_empty(v->m, "the XML names no file with them (if the guest has run, take "
				  "its file in /var/lib/libvirt/qemu/nvram instead)");
	else
		variables(v, path, format[0] == '\0' ? NULL : format);
}

static void boot_menu(struct libvirt *v)
{
	xmlNode *menu = libvirt_child(v->os, "bootmenu"), *bios = libvirt_child(v->os, "bios");
	unsigned int splash = libvirt_number(menu, "timeout", 0);
	unsigned int reboot = libvirt_number(bios, "rebootTimeout", UINT_MAX);
	char words[96] = "";
	size_t at = 0;

	if (libvirt_attr_is(menu, "enable", "yes"))
		at += (size_t)snprintf(words, sizeof(words), ",menu=on");
	if (at > 0 && splash > 0)
		at += (size_t)snprintf(words + at, sizeof(words) - at, ",splash-time=%u", splash);
	if (reboot != UINT_MAX)
		at += (size_t)snprintf(words + at, sizeof(words) - at, ",reboot-timeout=%u",
				       reboot);
	if (at > 0)
		import_arg(v->m, "-boot", "%s", words + 1);
	if (libvirt_attr_is(bios, "useserial", "yes"))
		import_left_out(v->m, "<bios useserial>: the BIOS shows its lines on the display");
}

static void kernel(struct libvirt *v)
{
	struct import_machine *m = v->m;
	const struct {
		const char *name;
		char **slot;
	} parts[] = {
		{ "kernel", &m->kernel }, { "initrd", &m->initrd }, { "cmdline", &m->append },
	};

	for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
		char text[4096];

		libvirt_text(libvirt_child(v->os, parts[i].name), text, sizeof(text));
		if (text[0] != '\0' && (i == 0 || m->kernel != NULL))
			import_keep(m, parts[i].slot, text);
	}
}

/* Windows finds its licence there. */
static void acpi_tables(struct libvirt *v)
{
	xmlNode *t = libvirt_child(libvirt_child(v->os, "acpi"), "table");

	for (; t != NULL; t = libvirt_next(t, "table")) {
		char path[1024], *file = import_escape(v->m, libvirt_text(t, path, sizeof(path)));

		import_arg(v->m, "-acpitable", "%s%s", libvirt_attr_is(t, "type", "slic") ?
			   "sig=SLIC,file=" : "file=", file);
		import_changed(v->m, "ACPI table %s: the file has to be on both nodes", path);
		free(file);
	}
}

/* ---- <sysinfo> ---- */

/* What libvirt writes as "type=1,manufacturer=..." (qemuBuildSmbiosSystemStr() and its
 * neighbours). */
static const struct {
	const char *block, *entry, *qemu;
	unsigned int type;
} entries[] = {
	{ "bios", "vendor", "vendor", 0 },
	{ "bios", "version", "version", 0 },
	{ "bios", "date", "date", 0 },
	{ "bios", "release", "release", 0 },
	{ "system", "manufacturer", "manufacturer", 1 },
	{ "system", "product", "product", 1 },
	{ "system", "version", "version", 1 },
	{ "system", "serial", "serial", 1 },
	{ "system", "uuid", "uuid", 1 },
	{ "system", "sku", "sku", 1 },
	{ "system", "family", "family", 1 },
	{ "baseBoard", "manufacturer", "manufacturer", 2 },
	{ "baseBoard", "product", "product", 2 },
	{ "baseBoard", "version", "version", 2 },
	{ "baseBoard", "serial", "serial", 2 },
	{ "baseBoard", "asset", "asset", 2 },
	{ "baseBoard", "location", "location", 2 },
	{ "chassis", "manufacturer", "manufacturer", 3 },
	{ "chassis", "version", "version", 3 },
	{ "chassis", "serial", "serial", 3 },
	{ "chassis", "asset", "asset", 3 },
	{ "chassis", "sku", "sku", 3 },
};

static void block(struct libvirt *v, xmlNode *n)
{
	char *all = NULL;
	bool has_manufacturer = false;
	int type = -1;

	for (xmlNode *e = libvirt_child(n, "entry"); e != NULL; e = libvirt_next(e, "entry")) {
		char name[32], text[1024], *value, *more = NULL;
		size_t i = 0;

		libvirt_attr(e, "name", name, sizeof(name));
		while (i < ARRAY_LEN(entries) &&
		       (strcmp(entries[i].block, (const char *)n->name) != 0 ||
			strcmp(entries[i].entry, name) != 0))
			i++;
		if (all != NULL && strlen(all) > SMBIOS_BYTES_MAX) {
			import_left_out(v->m, "<sysinfo> %s: it is too long for a line, and is cut",
					(const char *)n->name);
			break;
		}
		if (i == ARRAY_LEN(entries)) {
			import_left_out(v->m, "<sysinfo> %s %s: QEMU has no such field",
					(const char *)n->name, name);
			continue;
		}
		if (libvirt_text(e, text, sizeof(text))[0] == '\0')
			continue; /* libvirt ignores it, so QEMU's default applies */
		type = (int)entries[i].type;
		has_manufacturer = has_manufacturer || strcmp(name, "manufacturer") == 0;
		value = import_escape(v->m, text);
		if (asprintf(&more, "%s,%s=%s", all == NULL ? "" : all, entries[i].qemu, value) < 0)
			more = NULL;
		free(value);
		free(all);
		all = more;
	}
	/* libvirt always passes the manufacturer of a board or chassis.  An empty one overrides
	 * QEMU's default. */
	if (all != NULL)
		import_arg(v->m, "-smbios", "type=%d%s%s", type,
			   type >= 2 && !has_manufacturer ? ",manufacturer=" : "", all);
	free(all);
}

static void oem_strings(struct libvirt *v, xmlNode *n)
{
	for (xmlNode *e = libvirt_child(n, "entry"); e != NULL; e = libvirt_next(e, "entry")) {
		char text[2048], *value = import_escape(v->m, libvirt_text(e, text, sizeof(text)));

		import_arg(v->m, "-smbios", "type=11,value=%s", value);
		free(value);
	}
}

static void fw_cfg(struct libvirt *v, xmlNode *n)
{
	for (xmlNode *e = libvirt_child(n, "entry"); e != NULL; e = libvirt_next(e, "entry")) {
		char name[128], text[2048], *key, *value;

		libvirt_attr(e, "name", name, sizeof(name));
		if (libvirt_has_attr(e, "file")) {
			import_left_out(v->m, "<sysinfo> file for %s: write it as a text, or add "
					"-fw_cfg by qemu_arg", name);
			continue;
		}
		value = import_escape(v->m, libvirt_text(e, text, sizeof(text)));
		key = import_escape(v->m, name);
		import_arg(v->m, "-fw_cfg", "name=%s,string=%s", key, value);
		free(key);
		free(value);
	}
}

static void smbios(struct libvirt *v, xmlNode *info)
{
	for (xmlNode *n = info->children; n != NULL; n = n->next) {
		if (n->type != XML_ELEMENT_NODE)
			continue;
		if (libvirt_child(n, "entry") != NULL)
			libvirt_mark(&n->_private, LIBVIRT_READ);
		if (strcmp((const char *)n->name, "oemStrings") == 0)
			oem_strings(v, n);
		else
			block(v, n);
	}
}

void libvirt_smbios(struct libvirt *v, xmlNode *domain)
{
	xmlNode *mode = libvirt_child(v->os, "smbios"), *n = libvirt_child(domain, "sysinfo");

	boot_menu(v);
	kernel(v);
	acpi_tables(v);
	if (libvirt_attr_is(mode, "mode", "host"))
		import_changed(v->m, "SMBIOS of the host: it would differ between the nodes; give "
				     "the guest what 'dmidecode -t system' prints in it, by "
				     "qemu_arg = -smbios type=1,...");
	for (; n != NULL; n = libvirt_next(n, "sysinfo")) {
		if (libvirt_attr_is(n, "type", "fwcfg"))
			fw_cfg(v, n);
		else if (libvirt_attr_is(mode, "mode", "sysinfo"))
			smbios(v, n);
		else if (libvirt_reported(n))
			import_left_out(v->m, "<sysinfo>: libvirt uses it only with <smbios "
					"mode='sysinfo'/>");
	}
}
