/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxmox.c - the lines of the text, and what becomes of each key. */
#include "proxmox.h"

#include <ctype.h>
#include <curl/curl.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "config_quote.h"
#include "config_text.h"
#include "config_value.h"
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
	if (n == 0 || !islower((unsigned char)line[0]) || *colon != ':')
		return false;
	*colon = '\0';
	/* Proxmox needs no blank, but "pve:~#" is a prompt. */
	if (colon[1] != ' ' && colon[1] != '\t' && colon[1] != '\0' && !pve_is_key(line)) {
		*colon = ':';
		return false;
	}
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

/* "%0A" is a line's end: descriptions are written as URLs are.  Without memory the text stays. */
void pve_unescape(char *text)
{
	char *plain = curl_easy_unescape(nullptr, text, 0, nullptr);

	if (plain != nullptr)
		memcpy(text, plain, strlen(plain) + 1); /* it is no longer */
	curl_free(plain);
}

/* Behind the machine there are sections: changes that wait, and snapshots. */
static void section(struct pve *p, const char *line)
{
	if (strncasecmp(line, "[PENDING]", 9) == 0)
		import_left_out(p->m, "changes that wait for the guest's next start (%s): shut it "
				      "down first, and import then", line);
	else if (strncmp(line, "[special:", 9) != 0)
		import_left_out(p->m, "snapshot %s: only the current state is imported", line);
}

/* In a section only a second VM is of interest: a snapshot has one name. */
static void skip_line(struct pve *p, char *line, unsigned int *names)
{
	char *key, *value;

	if (split(line, &key, &value) && strcmp(key, "name") == 0 && ++*names > 1)
		p->several = true;
}

static int take_line(struct pve *p, char *line, char *err, size_t err_bytes)
{
	char *key, *value = line + 1;

	if (line[0] != '#' && !split(line, &key, &value)) {
		if (!pve_is_decoration(line))
			import_left_out(p->m, "the line '%s': it is not 'key: value'", line);
		return 0;
	}
	if (line[0] != '#' && strcmp(key, "description") != 0)
		return pve_add_line(p, key, value, err, err_bytes);
	pve_unescape(value);
	import_about(p->m, value);
	return 0;
}

/* Does a shell's prompt ask for a VM's configuration? */
static bool asks_for_vm(const char *line)
{
	return line[0] != '#' && strpbrk(line, "#$") != NULL && pve_is_decoration(line) &&
	       (strstr(line, "qm config") != NULL || strstr(line, "qemu-server/") != NULL);
}

static int take_lines(struct pve *p, char *text, char *err, size_t err_bytes)
{
	bool current = true, asked_again = false;
	unsigned int names = 0;
	char *end, *line;
	size_t len;
	int rc = 0;

	blanks(text);
	end = text + strlen(text);
	while (rc == 0 && (line = config_text_line(&text, end, &len)) != NULL) {
		line += strspn(line, " \t");
		asked_again = asked_again || (p->n > 0 && asks_for_vm(line));
		p->several = p->several || (asked_again && !pve_is_decoration(line) &&
					    strstr(line, ": ") != NULL);
		if (line[0] == '[' && strpbrk(line, "#$") == NULL) { /* not "[root@pve ~]#" */
			line[strcspn(line, "]") + (strchr(line, ']') != NULL)] = '\0';
			current = false;
			names = 0;
			section(p, line);
		} else if (current) {
			rc = take_line(p, line, err, err_bytes);
		} else {
			skip_line(p, line, &names);
		}
	}
	if (rc == 0 && p->several)
		return set_err(err, err_bytes, -EINVAL, "there are several VMs in it, or keys with "
			       "two values: save each in a file of its own (qm config ID)");
	if (rc == 0 && p->n == 0)
		return set_err(err, err_bytes, -EINVAL, "it has no key before its first [section]: "
			       "save all that 'qm config ID' prints, and nothing else");
	return rc;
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

		if (name == NULL ? n > 0 && value[strcspn(value, "=,")] != '=' :
		    eq == len && eq < n && strncmp(value, name, len) == 0) {
			size_t skip = name == NULL ? 0 : len + 1;

			snprintf(buf, bytes, "%.*s", (int)(n - skip), value + skip);
			return buf;
		}
		value += n + (value[n] == ',');
	}
	return buf;
}

const char *pve_main_part(const char *value, const char *name, char *buf, size_t bytes)
{
	if (pve_part(value, name, buf, bytes)[0] == '\0')
		pve_part(value, NULL, buf, bytes);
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
	const char *key; /* a pattern of fnmatch(3); "usb*": with any number */
	enum {
		READ, TUNED, LEFT_IF_0, REFUSED,
		LEFT, NO_LIMIT, NO_HOOK, NO_ENCRYPTION, /* unless 0 */
	} fate;
	const char *why;
} fates[] = {
	{ "name", READ, NULL }, { "memory", READ, NULL }, { "sockets", READ, NULL },
	{ "cores", READ, NULL }, { "vcpus", READ, NULL }, { "smp", READ, NULL },
	{ "cpu", READ, NULL }, { "ostype", READ, NULL }, { "machine", READ, NULL },
	{ "bios", READ, NULL }, { "boot", READ, NULL }, { "bootdisk", READ, NULL },
	{ "scsihw", READ, NULL }, { "scsi@(?([12])[0-9]|30)", READ, NULL },
	{ "virtio@([0-9]|1[0-5])", READ, NULL }, { "agent", READ, NULL },
	{ "sata[0-5]", READ, NULL }, { "ide[0-3]", READ, NULL }, { "efidisk0", READ, NULL },
	{ "net@(?([12])[0-9]|3[01])", READ, NULL }, { "hotplug", READ, NULL },
	{ "serial[0-3]", READ, NULL }, { "vga", READ, NULL },
	{ "tablet", READ, NULL }, { "rng0", READ, NULL }, { "watchdog", READ, NULL },
	{ "smbios1", READ, NULL }, { "vmgenid", READ, NULL }, { "localtime", READ, NULL },
	{ "startdate", READ, NULL }, { "tdf", READ, NULL }, { "kvm", READ, NULL },
	{ "args", READ, NULL }, { "description", READ, NULL }, { "usb*", READ, NULL },
	{ "arch", READ, NULL }, { "template", READ, NULL }, { "meta", READ, NULL },
	{ "balloon", READ, NULL }, { "cdrom", READ, NULL },
	/* of Proxmox' own book-keeping */
	{ "digest", READ, NULL }, { "parent", READ, NULL },
	{ "snaptime", READ, NULL }, { "snapstate", READ, NULL },
	{ "runningmachine", READ, NULL }, { "runningcpu", READ, NULL },
	{ "running-nets-host-mtu", READ, NULL }, { "vmstatestorage", TUNED, NULL },
	{ "tags", TUNED, NULL }, { "lock", TUNED, NULL }, { "protection", TUNED, NULL },
	{ "migrate_speed", TUNED, NULL }, { "migrate_downtime", TUNED, NULL },
	{ "numa", TUNED, NULL }, { "numa*", TUNED, NULL }, { "shares", TUNED, NULL },
	{ "cpulimit", NO_LIMIT, "the guest's CPU time has no limit" },
	{ "cpuunits", TUNED, NULL }, { "affinity", TUNED, NULL },
	{ "hugepages", TUNED, NULL }, { "keephugepages", TUNED, NULL },
	{ "allow-ksm", LEFT_IF_0, "the nodes' own settings decide whether pages are merged" },
	{ "reboot", LEFT_IF_0, "a guest that reboots keeps running; qemu_arg = -no-reboot makes it "
			       "stop" },
	{ "freeze", LEFT, "the guest runs as soon as it is started" },
	{ "autostart", LEFT, "Pacemaker restarts a VM that has failed" },
	{ "vmstate", LEFT, "the guest is hibernated, and would boot as after a power cut: resume "
			   "it and shut it down first" },
	{ "onboot", LEFT, "Pacemaker, or 'systemctl enable remusd@NAME', starts a VM" },
	{ "startup", LEFT, "Pacemaker's constraints set the start order" },
	{ "hookscript", NO_HOOK, "any firewall rules that it sets are lost; on_change = starts a "
				 "program when the VM's state changes" },
	{ "tpmstate0", READ, NULL },
	{ "audio0", LEFT, "its output would bypass the gate" },
	{ "keyboard", LEFT, "choose the keyboard in the guest" },
	{ "spice_enhancements", LEFT, "there is no SPICE" },
	{ "ivshmem", LEFT, "memory shared with the host is not replicated" },
	{ "virtiofs*", LEFT, "a shared folder is not replicated; share it by NFS, and correct the "
			     "guest's fstab" },
	{ "parallel*", LEFT, "print over the network" },
	{ "unused*", LEFT, "the guest does not have this disk" },
	{ "acpi", LEFT_IF_0, "the guest has ACPI, which remusd needs for a clean shutdown" },
	{ "@(amd-sev|intel-tdx)", NO_ENCRYPTION,
	  "remusd has to read the guest's memory, so it cannot be encrypted" },
	{ "ci@(custom|password|type|upgrade|user)", LEFT,
	  "the guest has had its settings from cloud-init" },
	{ "nameserver", LEFT, "the guest has had its settings from cloud-init" },
	{ "searchdomain", LEFT, "the guest has had its settings from cloud-init" },
	{ "sshkeys", LEFT, "the guest has had its settings from cloud-init" },
	{ "ipconfig*", LEFT, "the guest has had its settings from cloud-init" },
	{ "hostpci*", REFUSED, "is a PCI device of the host, which cannot fail over: stop using it "
			       "in the guest, and remove this line" },
};

static bool fits(const char *pattern, const char *key)
{
	size_t n = strlen(pattern);

	if (pattern[n - 1] != '*')
		return fnmatch(pattern, key, FNM_EXTMATCH) == 0;
	return strncmp(pattern, key, n - 1) == 0 && isdigit((unsigned char)key[n - 1]) &&
	       key[n - 1 + strspn(key + n - 1, "0123456789")] == '\0';
}

/* ARRAY_LEN(fates): it has none. */
static size_t fate_of(const char *key)
{
	size_t i = 0;

	while (i < ARRAY_LEN(fates) && !fits(fates[i].key, key))
		i++;
	return i;
}

bool pve_is_key(const char *key)
{
	return fate_of(key) < ARRAY_LEN(fates);
}

/* Two keys that a machine has; or one, when there is nothing else. */
bool proxmox_is(const char *text)
{
	unsigned int known = 0, others = 0;

	for (; *text != '\0'; text += strspn(text, "\r\n")) {
		size_t n = strcspn(text, "\r\n");
		char copy[64], *key, *value;

		snprintf(copy, sizeof(copy), "%.*s", (int)n, text);
		text += n;
		if (!split(copy, &key, &value)) {
			others += copy[0] != '#' && copy[strspn(copy, " \t")] != '\0';
			continue;
		}
		known += pve_is_key(key) || strcmp(key, "rootfs") == 0;
		others += !pve_is_key(key);
	}
	return known >= 2 || (known == 1 && others == 0);
}

static void decide(struct pve *p, const char *key, const char *value)
{
	size_t i = fate_of(key);

	if (i == ARRAY_LEN(fates))
		import_left_out(p->m, "%s: %s: this version does not know the key; look in "
				      "qm.conf(5) of Proxmox whether the guest needs it", key,
				      value);
	else if (fates[i].fate == TUNED && (strcmp(value, "0") != 0 || strcmp(key, "affinity") == 0))
		import_tuning(p->m, "%s", key);
	else if (fates[i].fate == LEFT && strcmp(value, "0") != 0)
		import_left_out(p->m, "%s: %s", key, fates[i].why);
	else if (fates[i].fate == NO_LIMIT && strcmp(value, "0") != 0)
		import_unguarded(p->m, GUARD_LIMIT, "%s: %s", key, fates[i].why);
	else if (fates[i].fate == NO_HOOK && strcmp(value, "0") != 0)
		import_unguarded(p->m, GUARD_HOOK, "%s: %s", key, fates[i].why);
	else if (fates[i].fate == NO_ENCRYPTION && strcmp(value, "0") != 0)
		import_unguarded(p->m, GUARD_ENCRYPTION, "%s: %s", key, fates[i].why);
	else if (fates[i].fate == LEFT_IF_0 && strcmp(value, "0") == 0)
		import_left_out(p->m, "%s: 0: %s", key, fates[i].why);
	else if (fates[i].fate == READ)
		pve_other_options(p, key, value);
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

static void memory(struct pve *p)
{
	char text[32];
	uint64_t mib;

	pve_main_part(pve_get(p, "memory", "512"), "current", text, sizeof(text));
	if (parse_uint(text, 0, UINT32_MAX, &mib) < 0)
		import_refuse(p->m, "memory: %s: write a number of MiB without a unit, such as 4096",
			      pve_get(p, "memory", ""));
	else
		import_memory(p->m, mib << 20);
	if (strcmp(pve_get(p, "balloon", "1"), "0") != 0)
		import_left_out(p->m, "the balloon: a guest's memory is fixed under replication, "
				"so it has all of it");
}

/* Windows without a version runs as 5.1, or as the QEMU that created it if that was 9.1 or newer:
 * get_vm_machine() in Machine.pm. */
static void pin_windows(const struct pve *p, char *type, size_t bytes)
{
	const char *kind = strcmp(type, "q35") == 0 ? "q35" : "i440fx";
	unsigned int major, minor;
	char created[32];

	if (p->windows == 0 || (strcmp(type, "pc") != 0 && strcmp(type, "q35") != 0))
		return;
	pve_part(pve_get(p, "meta", ""), "creation-qemu", created, sizeof(created));
	if (sscanf(created, "%2u.%2u", &major, &minor) != 2 || 100 * major + minor < 901) {
		major = 5;
		minor = 1;
	}
	snprintf(type, bytes, "pc-%s-%u.%u", kind, major, minor);
}

static void basics(struct pve *p)
{
	char type[64], *pxe;

	if (p->m->name[0] == '\0')
		name(p);
	memory(p);
	if (pve_main_part(pve_get(p, "machine", ""), "type", type, sizeof(type))[0] == '\0')
		strcpy(type, "pc");
	type[strcspn(type, "+")] = '\0'; /* pc-q35-8.1+pve0: Proxmox' own revisions */
	pxe = strstr(type, ".pxe");	 /* older boot ROMs */
	if (pxe != NULL)
		*pxe = '\0';
	pin_windows(p, type, sizeof(type));
	import_machine_type(p->m, type);
	p->q35 = !import_is_pc(p->m);
}

static void check_kind(struct pve *p)
{
	const char *arch = pve_get(p, "arch", "x86_64");

	if (strcmp(arch, "x86_64") != 0)
		import_refuse(p->m, "it is for %s, and remusd runs only x86_64 VMs: reinstall the "
				    "guest for x86_64", arch);
	if (strcmp(pve_get(p, "template", "0"), "1") == 0)
		import_refuse(p->m, "it is a template, whose disks other VMs read: clone it, and "
				    "import the clone (qm clone ID NEW --full)");
	if (fnmatch("@(seabios|ovmf)", pve_get(p, "bios", "ovmf"), FNM_EXTMATCH) != 0)
		import_refuse(p->m, "bios: %s: write seabios or ovmf", pve_get(p, "bios", ""));
	if (strcmp(pve_get(p, "bios", ""), "ovmf") != 0 && pve_get(p, "efidisk0", NULL) != NULL)
		import_left_out(p->m, "efidisk0: a VM without 'bios: ovmf' does not use it");
}

static unsigned int windows_of(struct pve *p, const char *type)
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
	if (fnmatch("@(other|l2[46]|solaris)", type, FNM_EXTMATCH) != 0)
		import_left_out(p->m, "ostype: %s: this version does not know it, and gives the "
				"guest the clock and CPU of 'other'", type);
	return 0;
}

int import_proxmox(struct import_machine *m, char *text, char *err, size_t err_bytes)
{
	struct pve p = { .m = m };
	int rc = take_lines(&p, text, err, err_bytes);

	if (rc < 0)
		return rc;
	if (pve_get(&p, "rootfs", NULL) != NULL)
		return set_err(err, err_bytes, -EINVAL, "it is a Proxmox container, not a VM: 'qm "
							"list' shows those");
	for (size_t i = 0; i < p.n; i++)
		decide(&p, p.line[i].key, p.line[i].value);
	check_kind(&p);
	p.windows = windows_of(&p, pve_get(&p, "ostype", "other"));
	basics(&p);
	pve_processors(&p);
	pve_disks(&p);
	pve_devices(&p);
	pve_bridges(&p);
	return 0;
}
