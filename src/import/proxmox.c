/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxmox.c - the lines of the text, and what becomes of each key. */
#include "proxmox.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "config_quote.h"
#include "config_text.h"
#include "proxmox_priv.h"
#include "util.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyz"

/* ---- lines ---- */

/* YAML has texts, and some numbers too, in quotes. */
static void unquote(char **value)
{
	size_t n = strlen(*value);
	char quote = **value;

	if ((quote != '"' && quote != '\'') || strchr(*value + 1, quote) != *value + n - 1)
		return;
	(*value)[n - 1] = '\0';
	(*value)++;
}

/* "key: value", with blanks and marks of lists or quotes around it as forums have them; false:
 * it is something else. */
static bool split(char *line, char **key, char **value)
{
	char *colon;
	size_t n;

	line += strspn(line, " \t>");
	n = strspn(line, LETTERS "0123456789_-");
	colon = line + n;
	if (n == 0 || !islower((unsigned char)line[0]) || *colon != ':' ||
	    (colon[1] != ' ' && colon[1] != '\t' && colon[1] != '\0'))
		return false;
	*colon = '\0';
	*key = line;
	*value = colon + 1 + strspn(colon + 1, " \t");
	for (n = strlen(*value); n > 0 && isspace((unsigned char)(*value)[n - 1]); n--)
		(*value)[n - 1] = '\0';
	unquote(value);
	return true;
}

/* Text from a web page has no-break spaces. */
static void blanks(char *text)
{
	char *out = text;

	while (*text != '\0') {
		size_t n = config_blank(text);

		*out++ = n > 1 ? ' ' : *text;
		text += n > 1 ? n : 1;
	}
	*out = '\0';
}

/* "%0A" is a line's end: descriptions are written as URLs are. */
static void unescape(char *text)
{
	char *out = text;

	for (; *text != '\0'; text++) {
		char hex[3] = { text[0] == '%' ? text[1] : '\0', '\0', '\0' }, *end;
		long c;

		if (hex[0] != '\0')
			hex[1] = text[2];
		c = strtol(hex, &end, 16);
		if (text[0] == '%' && end == hex + 2 && c != 0) {
			*out++ = (char)c;
			text += 2;
		} else {
			*out++ = *text;
		}
	}
	*out = '\0';
}

/* Behind the machine there are sections: changes that wait, and snapshots. */
static void section(struct pve *p, const char *line)
{
	if (strncmp(line, "[PENDING]", 9) == 0)
		import_left_out(p->m, "changes that wait for the guest's next start (%s): shut it "
				      "down first, and import then", line);
	else if (strncmp(line, "[special:", 9) != 0)
		import_left_out(p->m, "snapshot %s: the disk that is copied has its present state "
				"alone", line);
}

static int take_lines(struct pve *p, char *text, char *err, size_t err_bytes)
{
	char *end, *line, *key, *value;
	bool current = true;
	size_t len;

	blanks(text);
	end = text + strlen(text);
	while ((line = config_text_line(&text, end, &len)) != NULL) {
		line += strspn(line, " \t");
		if (line[0] == '[') {
			line[strcspn(line, "]") + (strchr(line, ']') != NULL)] = '\0';
			current = false;
			section(p, line);
		} else if (current && line[0] == '#') {
			unescape(line + 1);
			import_about(p->m, line + 1);
		} else if (current && split(line, &key, &value)) {
			if (p->n == PVE_KEYS_MAX)
				return set_err(err, err_bytes, -EINVAL, "it has more than %d keys",
					       PVE_KEYS_MAX);
			p->line[p->n].key = key;
			p->line[p->n++].value = value;
		} else if (current && strpbrk(line, LETTERS) != NULL &&
			   strpbrk(line, "#$`") == NULL) { /* no prompt, and no mark around it */
			import_left_out(p->m, "the line '%s': it is no 'key: value'", line);
		}
	}
	return 0;
}

const char *pve_get(const struct pve *p, const char *key, const char *otherwise)
{
	for (size_t i = 0; i < p->n; i++)
		if (strcmp(p->line[i].key, key) == 0)
			return p->line[i].value;
	return otherwise;
}

const char *pve_part(const char *value, const char *name, char *buf, size_t bytes)
{
	size_t len = name == NULL ? 0 : strlen(name);

	buf[0] = '\0';
	while (value != NULL && *value != '\0') {
		size_t n = strcspn(value, ","), eq = strcspn(value, "=");

		if (name == NULL ? eq > n || eq == strlen(value) :
		    eq == len && strncmp(value, name, len) == 0) {
			size_t skip = name == NULL ? 0 : len + 1;

			snprintf(buf, bytes, "%.*s", (int)(n - skip), value + skip);
			return buf;
		}
		value += n + (value[n] == ',');
	}
	return buf;
}

int pve_number(const char *key, const char *kind)
{
	size_t n = strlen(kind);
	char *end;
	long v;

	if (strncmp(key, kind, n) != 0 || !isdigit((unsigned char)key[n]))
		return -1;
	v = strtol(key + n, &end, 10);
	return *end != '\0' || v > 255 ? -1 : (int)v;
}

/* ---- what becomes of each key ---- */

static const struct {
	const char *key; /* "usb*": with any number */
	enum { READ, TUNED, LEFT, REFUSED } fate;
	const char *why;
} fates[] = {
	{ "name", READ, NULL }, { "memory", READ, NULL }, { "sockets", READ, NULL },
	{ "cores", READ, NULL }, { "vcpus", READ, NULL }, { "smp", READ, NULL },
	{ "cpu", READ, NULL }, { "ostype", READ, NULL }, { "machine", READ, NULL },
	{ "bios", READ, NULL }, { "boot", READ, NULL }, { "bootdisk", READ, NULL },
	{ "scsihw", READ, NULL }, { "scsi*", READ, NULL }, { "virtio*", READ, NULL },
	{ "sata*", READ, NULL }, { "ide*", READ, NULL }, { "efidisk*", READ, NULL },
	{ "net*", READ, NULL }, { "serial*", READ, NULL }, { "vga", READ, NULL },
	{ "tablet", READ, NULL }, { "rng0", READ, NULL }, { "watchdog", READ, NULL },
	{ "smbios1", READ, NULL }, { "vmgenid", READ, NULL }, { "localtime", READ, NULL },
	{ "startdate", READ, NULL }, { "tdf", READ, NULL }, { "kvm", READ, NULL },
	{ "args", READ, NULL }, { "description", READ, NULL }, { "usb*", READ, NULL },
	{ "arch", READ, NULL }, { "template", READ, NULL }, { "meta", READ, NULL },
	{ "balloon", READ, NULL }, { "cdrom", READ, NULL },
	/* of Proxmox' own book-keeping */
	{ "digest", READ, NULL }, { "lock", READ, NULL }, { "parent", READ, NULL },
	{ "snaptime", READ, NULL }, { "snapstate", READ, NULL }, { "vmstate", READ, NULL },
	{ "runningmachine", READ, NULL }, { "runningcpu", READ, NULL },
	{ "running-nets-host-mtu", READ, NULL }, { "vmstatestorage", READ, NULL },
	{ "tags", READ, NULL }, { "freeze", READ, NULL }, { "reboot", READ, NULL },
	{ "autostart", READ, NULL }, { "protection", READ, NULL },
	{ "migrate_speed", READ, NULL }, { "migrate_downtime", READ, NULL },
	{ "numa", TUNED, NULL }, { "numa*", TUNED, NULL }, { "shares", TUNED, NULL },
	{ "cpulimit", TUNED, NULL }, { "cpuunits", TUNED, NULL }, { "affinity", TUNED, NULL },
	{ "hugepages", TUNED, NULL }, { "keephugepages", TUNED, NULL },
	{ "allow-ksm", TUNED, NULL },
	{ "onboot", LEFT, "Pacemaker, or 'systemctl enable remusd@NAME', starts a machine" },
	{ "startup", LEFT, "Pacemaker's constraints give an order of start" },
	{ "hookscript", LEFT, "on_change = starts a program when the machine's state changes" },
	{ "hotplug", LEFT, "nothing is plugged in while checkpoints are made" },
	{ "agent", LEFT, "the guest agent's answers would leave the guest before its checkpoint "
	  "does; the guest is shut down by ACPI" },
	{ "tpmstate0", READ, NULL },
	{ "audio0", LEFT, "sound would leave the guest around the checkpoints" },
	{ "keyboard", LEFT, "choose the keyboard in the guest" },
	{ "spice_enhancements", LEFT, "there is no SPICE" },
	{ "ivshmem", LEFT, "what comes in by memory shared with the host is in no checkpoint" },
	{ "virtiofs*", LEFT, "what is read from a folder of the host is in no checkpoint; share it "
			     "by NFS, and correct the guest's fstab" },
	{ "parallel*", LEFT, "print by the network" },
	{ "unused*", LEFT, "the guest does not have this disk" },
	{ "acpi", LEFT, "the guest has ACPI, by which remusd asks it to power itself down" },
	{ "amd-sev", LEFT, "remusd has to read the guest's memory, so it cannot be encrypted" },
	{ "intel-tdx", LEFT, "remusd has to read the guest's memory, so it cannot be encrypted" },
	{ "ci*", LEFT, "the guest has had its settings from cloud-init" },
	{ "nameserver", LEFT, "the guest has had its settings from cloud-init" },
	{ "searchdomain", LEFT, "the guest has had its settings from cloud-init" },
	{ "sshkeys", LEFT, "the guest has had its settings from cloud-init" },
	{ "ipconfig*", LEFT, "the guest has had its settings from cloud-init" },
	{ "hostpci*", REFUSED, "is a PCI device of the host, which no other host can go on with: "
			       "take it out in the guest, and remove this line" },
};

static bool fits(const char *pattern, const char *key)
{
	size_t n = strlen(pattern);

	if (pattern[n - 1] != '*')
		return strcmp(pattern, key) == 0;
	return strncmp(pattern, key, n - 1) == 0 &&
	       (isdigit((unsigned char)key[n - 1]) || strcmp(pattern, "ci*") == 0);
}

/* Two keys that a machine has; or one, when there is nothing else. */
bool proxmox_is(const char *text)
{
	unsigned int known = 0, others = 0;

	for (; *text != '\0'; text += strspn(text, "\r\n")) {
		size_t n = strcspn(text, "\r\n"), i = 0;
		char copy[64], *key, *value;

		snprintf(copy, sizeof(copy), "%.*s", (int)n, text);
		text += n;
		if (!split(copy, &key, &value)) {
			others += copy[0] != '#' && copy[strspn(copy, " \t")] != '\0';
			continue;
		}
		while (i < ARRAY_LEN(fates) && !fits(fates[i].key, key))
			i++;
		known += i < ARRAY_LEN(fates) || strcmp(key, "rootfs") == 0;
		others += i == ARRAY_LEN(fates);
	}
	return known >= 2 || (known == 1 && others == 0);
}

static void decide(struct pve *p, const char *key, const char *value)
{
	size_t i = 0;

	while (i < ARRAY_LEN(fates) && !fits(fates[i].key, key))
		i++;
	if (i == ARRAY_LEN(fates))
		import_left_out(p->m, "%s: %s: this version does not know the key; look in "
				      "qm.conf(5) of Proxmox whether the guest needs it", key,
				      value);
	else if (fates[i].fate == TUNED && strcmp(value, "0") != 0)
		import_tuning(p->m, "%s", key);
	else if (fates[i].fate == LEFT && strcmp(value, "0") != 0)
		import_left_out(p->m, "%s: %s", key, fates[i].why);
	else if (fates[i].fate == REFUSED)
		import_refuse(p->m, "%s (%s) %s", key, value, fates[i].why);
}

/* ---- the machine as a whole ---- */

/* Without one, Proxmox calls it vmID, and the number is in its disks' names. */
static void name(struct pve *p)
{
	const char *given = pve_get(p, "name", "");
	char made[16] = "vm";

	if (import_name(p->m, given))
		return;
	for (size_t i = 0; i < p->n && made[2] == '\0'; i++) {
		const char *id = strstr(p->line[i].value, "vm-");

		if (id != NULL)
			snprintf(made + 2, sizeof(made) - 2, "%.*s",
				 (int)strspn(id + 3, "0123456789"), id + 3);
	}
	import_name(p->m, made);
	import_changed(p->m, "it has no name: it is %s now (--name gives another)", made);
}

static void basics(struct pve *p)
{
	struct import_machine *m = p->m;
	const char *memory = pve_get(p, "memory", "512");
	char part[64], type[64];
	char *about = strdup(pve_get(p, "description", ""));

	if (m->name[0] == '\0')
		name(p);
	/* "4096", or "current=4096" */
	if (pve_part(memory, "current", part, sizeof(part))[0] != '\0')
		memory = part;
	import_memory(m, (uint64_t)strtoull(memory, NULL, 10) << 20);
	if (strcmp(pve_get(p, "balloon", "1"), "0") != 0)
		import_left_out(m, "the balloon: a guest's memory is fixed while checkpoints are "
				   "made, so it has all of it");
	pve_part(pve_get(p, "machine", "pc"), "type", type, sizeof(type));
	if (type[0] == '\0')
		pve_part(pve_get(p, "machine", "pc"), NULL, type, sizeof(type));
	type[strcspn(type, "+")] = '\0'; /* pc-q35-8.1+pve0: Proxmox' own revisions */
	import_machine_type(m, type[0] == '\0' ? "pc" : type);
	p->q35 = !import_is_pc(m);
	if (about != NULL) {
		unescape(about);
		import_about(m, about);
	}
	free(about);
}

static void check_kind(struct pve *p)
{
	const char *arch = pve_get(p, "arch", "x86_64");

	if (strcmp(arch, "x86_64") != 0)
		import_refuse(p->m, "it is for %s, and remusd runs machines of x86_64 alone: "
				    "install the guest's system anew for that", arch);
	if (strcmp(pve_get(p, "template", "0"), "1") == 0)
		import_refuse(p->m, "it is a template, whose disks other machines read: clone it, "
				    "and import the clone (qm clone ID NEW --full)");
}

static unsigned int windows_of(const char *type)
{
	static const struct {
		const char *type;
		unsigned int version;
	} all[] = {
		{ "wxp", 5 }, { "w2k", 5 }, { "w2k3", 5 }, { "wvista", 6 }, { "w2k8", 6 },
		{ "win7", 7 }, { "win8", 8 }, { "win10", 10 }, { "win11", 11 },
	};

	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		if (strcmp(all[i].type, type) == 0)
			return all[i].version;
	return 0;
}

int import_proxmox(struct import_machine *m, char *text, char *err, size_t err_bytes)
{
	struct pve p = { .m = m };
	int rc = take_lines(&p, text, err, err_bytes);

	if (rc < 0)
		return rc;
	if (pve_get(&p, "rootfs", NULL) != NULL)
		return set_err(err, err_bytes, -EINVAL, "it is a container of Proxmox, not a "
							"virtual machine: 'qm list' shows those");
	for (size_t i = 0; i < p.n; i++)
		decide(&p, p.line[i].key, p.line[i].value);
	check_kind(&p);
	basics(&p);
	p.windows = windows_of(pve_get(&p, "ostype", "other"));
	pve_processors(&p);
	pve_disks(&p);
	pve_devices(&p);
	pve_bridges(&p);
	return 0;
}
