/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * export_options.c - the options of qemu_arg, other than the CPU and the devices.
 *
 * An option becomes elements only if they express all of it.  Any other is passed on, and so is
 * a repeated one: QEMU then merges the two as it does under remusd.
 */
#include <ctype.h>

#include "export_priv.h"
#include "qemu_args.h"
#include "util.h"

/* libvirt names the TPM's directory by the lower-case form. */
static void set_uuid(struct exporter *x, const char *text)
{
	if (strlen(text) != EXPORT_UUID_BYTES - 1 || !export_matches("+([-[:xdigit:]])", text)) {
		export_note(x, "not carried over: UUID %s: it is invalid", text);
		return;
	}
	for (size_t i = 0; i < EXPORT_UUID_BYTES; i++)
		x->uuid[i] = (char)tolower((unsigned char)text[i]);
}

static bool rtc(struct exporter *x, struct qemu_props *p)
{
	const char *base = props_get(p, "base", "utc"), *drift = props_get(p, "driftfix", "none");

	if (!props_all_read(p) || !export_matches("@(utc|localtime)", base))
		return false;
	x->localtime = strcmp(base, "localtime") == 0;
	if (strcmp(drift, "slew") == 0)
		export_put(x, X_CLOCK, "<timer name='rtc' tickpolicy='catchup'/>\n");
	return true;
}

static bool boot(struct exporter *x, struct qemu_props *p)
{
	const char *menu = props_get(p, "menu", NULL), *splash = props_get(p, "splash-time", NULL);
	const char *reboot = props_get(p, "reboot-timeout", NULL);

	if (!props_all_read(p) || (menu != NULL ? strcmp(menu, "on") != 0 : splash != NULL))
		return false;
	if (splash != NULL)
		export_put(x, X_OS, "<bootmenu enable='yes' timeout='%s'/>\n", splash);
	else if (menu != NULL)
		export_put(x, X_OS, "<bootmenu enable='yes'/>\n");
	if (reboot != NULL)
		export_put(x, X_OS, "<bios rebootTimeout='%s'/>\n", reboot);
	return true;
}

static bool slic(struct exporter *x, struct qemu_props *p)
{
	const char *file = props_get(p, "file", NULL);

	if (file == NULL || p->count != 2)
		return false;
	export_put(x, X_OS, "<acpi>\n<table type='slic'>%s</table>\n</acpi>\n", file);
	return true;
}

/* The BIOS date is missing because libvirt accepts only one format of it.  libvirt ignores an empty
 * entry, but gives a board or chassis an empty manufacturer if it has other entries only. */
static bool smbios(struct exporter *x, struct qemu_props *p)
{
	static const struct {
		const char *element, *entries;
	} blocks[] = {
		{ "bios", "@(vendor|version|release)" },
		{ "system", "@(manufacturer|product|version|serial|sku|family)" },
		{ "baseBoard", "@(manufacturer|product|version|serial|asset|location)" },
		{ "chassis", "@(manufacturer|version|serial|asset|sku)" },
	};
	unsigned int type = props_number(p, "type", 0) % ARRAY_LEN(blocks), entries = 0;
	bool has_manufacturer = false;

	if (props_all_read(p)) /* it has only the UUID */
		return true;
	for (struct qemu_prop *o = p->of; o < p->of + p->count; o++) {
		const bool is_manufacturer = strcmp(o->key, "manufacturer") == 0;

		if (o->read)
			continue;
		if (!export_matches(blocks[type].entries, o->key) ||
		    (o->value[0] == '\0' && !(type >= 2 && is_manufacturer)))
			return false;
		has_manufacturer = has_manufacturer || is_manufacturer;
		entries += o->value[0] != '\0';
	}
	if (entries == 0 || (type >= 2 && !has_manufacturer))
		return false;
	export_put(x, X_SYSINFO, "<%s>\n", blocks[type].element);
	for (struct qemu_prop *o = p->of; o < p->of + p->count; o++)
		if (!o->read && props_get(p, o->key, "")[0] != '\0')
			export_put(x, X_SYSINFO, "<entry name='%s'>%s</entry>\n", o->key,
				   props_get(p, o->key, ""));
	export_put(x, X_SYSINFO, "</%s>\n", blocks[type].element);
	return true;
}

static const struct rule {
	const char *option, *value; /* the latter is a pattern */
	/* False: it has written nothing.  NULL: `xml` is all. */
	bool (*write)(struct exporter *x, struct qemu_props *p);
	const char *xml;
	enum export_part part;
} rules[] = {
	{ "-rtc", "*", .write = rtc },
	{ "-boot", "*", .write = boot },
	{ "-acpitable", "sig=SLIC,*", .write = slic },
	{ "-smbios", "type=0,*", .write = smbios },
	{ "-smbios", "type=1,*", .write = smbios },
	{ "-smbios", "type=2,*", .write = smbios },
	{ "-smbios", "type=3,*", .write = smbios },
	{ "-global", "@(ICH9-LPC|PIIX4_PM).disable_s3=1", NULL, "<suspend-to-mem enabled='no'/>",
	  X_PM },
	{ "-global", "@(ICH9-LPC|PIIX4_PM).disable_s4=1", NULL, "<suspend-to-disk enabled='no'/>",
	  X_PM },
	{ "-global", "kvm-pit.lost_tick_policy=discard", NULL,
	  "<timer name='pit' tickpolicy='discard'/>", X_CLOCK },
};

/* `seen` has a bit for each rule. */
static bool has_elements(struct exporter *x, const char *option, const char *value,
			 unsigned int *seen)
{
	struct qemu_props p;

	props_parse(&p, value);
	if (export_is_option(option, "-smbios") && props_get(&p, "uuid", NULL) != NULL)
		set_uuid(x, props_get(&p, "uuid", ""));
	for (unsigned int i = 0; i < ARRAY_LEN(rules); i++) {
		const struct rule *r = &rules[i];

		if (!export_is_option(option, r->option) || !export_matches(r->value, value) ||
		    (*seen >> i & 1) != 0)
			continue;
		*seen |= 1u << i;
		if (r->write != NULL)
			return p.type[0] == '\0' && r->write(x, &p);
		fprintf(x->part[r->part].f, "%s\n", r->xml);
		return true;
	}
	return false;
}

/* It is QEMU's default, but another import would turn off what the domain does not ask for. */
static void offer_sleep(struct exporter *x, const char *element)
{
	if (strstr(export_text(x, X_PM), element) == NULL)
		export_put(x, X_PM, "<%s enabled='yes'/>\n", element);
}

void export_options(struct exporter *x)
{
	unsigned int seen = 0;

	for (char **a = x->cfg->qemu_args; a != NULL && *a != NULL; a++) {
		const char *option = *a, *value = qemu_arg_has_value(option) ? *++a : NULL;

		if (export_matches("?(-)-@(cpu|device|object|usb|no-hpet|no-acpi|no-reboot)",
				   option))
			continue; /* the other files have these */
		if (value != NULL && export_is_option(option, "-uuid"))
			set_uuid(x, value);
		else if (export_matches("?(-)-@(sandbox|msg|compat)", option))
			export_note(x, "not carried over: qemu_arg %s: libvirt sets it", option);
		else if (value == NULL || !has_elements(x, option, value, &seen))
			export_pass(x, option, value);
	}
	offer_sleep(x, "suspend-to-mem");
	offer_sleep(x, "suspend-to-disk");
}
