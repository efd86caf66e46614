/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proxmox_options.c - the options in a value, "a,name=b,other=c".  Their names are those of the
 * formats in qemu-server's QemuServer.pm, Drive.pm, Network.pm, CPUConfig.pm and Machine.pm.
 */
#include <fnmatch.h>
#include <string.h>

#include "config_value.h"
#include "proxmox_priv.h"
#include "util.h"

/* Patterns of fnmatch(3).  An option that is in neither list gets a note. */
static const struct format {
	const char *key;
	const char *read; /* by the other files; `size` only repeats what the image says */
	const char *host; /* the guest does not see them */
} formats[] = {
	{ "@(ide|sata|scsi|virtio)+([0-9])",
	  "@(file|volume|media|format|size|serial|wwn|ro|snapshot|ssd|"
	  "@(mbps|iops)?(_rd|_wr)?(_max)|bps?(_rd|_wr)|@(bps|iops)?(_rd|_wr)?(_max)_length)",
	  "@(cache|aio|iothread|discard|detect_zeroes|backup|replicate|shared|queues|[rw]error)" },
	{ "efidisk0", "@(file|volume|format|size|efitype|pre-enrolled-keys)", "ms-cert" },
	{ "tpmstate0", "@(file|volume|format|size|version)", "" },
	{ "net+([0-9])",
	  "@(model|macaddr|bridge|tag|firewall|rate|trunks|mtu|link_down|queues|virtio|e1000*|rtl8139|"
	  "vmxnet3|i825*|ne2k_*|pcnet)",
	  "host-tunnel" },
	{ "cpu", "@(cputype|flags|hidden|hv-vendor-id|phys-bits|guest-phys-bits|level)", "" },
	{ "machine", "@(type|enable-s[34])", "" },
	{ "memory", "current", "" },
	{ "boot", "@(order|legacy)", "" },
	{ "vga", "type", "" },
	{ "agent", "@(enabled|type)", "@(fstrim_cloned_disks|freeze-fs*|guest-fsfreeze)" },
	{ "rng0", "@(source|max_bytes|period)", "" },
	{ "watchdog", "@(model|action)", "" },
	{ "smbios1", "@(uuid|manufacturer|product|version|serial|sku|family|base64)", "" },
};

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}

/* `part` has `bytes`, and lies in `value`. */
static void judge(struct pve *p, const struct format *f, const char *key, const char *value,
		  const char *part, size_t bytes)
{
	size_t name_bytes = strcspn(part, "=,");
	bool named = part[name_bytes] == '=';
	char name[64], first[1024];

	snprintf(name, sizeof(name), "%.*s", (int)name_bytes, part);
	pve_part(value, named ? name : NULL, first, sizeof(first));
	if (strlen(first) == sizeof(first) - 1)
		import_refuse(p->m, "%s has an option of more than %zu bytes: shorten it", key,
			      sizeof(first) - 2);
	else if (named && matches(f->host, name))
		import_tuning(p->m, "%s of %s", name, f == formats ? "the disks" : key);
	else if (named && !matches(f->read, name))
		import_left_out(p->m,
				"%.*s of %s: remusd has no equivalent; look in qm.conf(5) of "
				"Proxmox whether the guest needs it",
				(int)bytes, part, key);
	else if (strlen(first) != bytes - (named ? name_bytes + 1 : 0) ||
		 strncmp(part + bytes - strlen(first), first, strlen(first)) != 0)
		import_refuse(p->m,
			      "%s has both '%s' and '%.*s', which Proxmox refuses too: remove "
			      "one",
			      key, first, (int)bytes, part);
}

void pve_other_options(struct pve *p, const char *key, const char *value)
{
	const struct format *f = formats;
	unsigned int options = 0;

	while (f < formats + ARRAY_LEN(formats) && !matches(f->key, key))
		f++;
	if (f == formats + ARRAY_LEN(formats))
		return;
	for (const char *part = value + strspn(value, ","); *part != '\0';) {
		size_t n = strcspn(part, ",");

		if (++options > PVE_KEYS_MAX) {
			import_refuse(p->m, "%s has more than %d options", key, PVE_KEYS_MAX);
			return;
		}
		judge(p, f, key, value, part, n);
		part += n + strspn(part + n, ",");
	}
}

bool pve_option_on(struct pve *p, const char *key, const char *name, bool otherwise)
{
	char text[32];

	if (pve_part(pve_get(p, key, ""), name, text, sizeof(text))[0] == '\0')
		return otherwise;
	if (pve_boolean(text) < 0)
		import_refuse(p->m, "%s=%s of %s: write 1 or 0", name, text, key);
	return pve_boolean(text) == 1;
}

unsigned int pve_option_number(struct pve *p, const char *key, const char *name, unsigned int max,
			       unsigned int otherwise)
{
	char text[32];
	uint64_t n;

	if (pve_part(pve_get(p, key, ""), name, text, sizeof(text))[0] == '\0')
		return otherwise;
	if (parse_uint(text, 0, max, &n) == 0)
		return (unsigned int)n;
	import_refuse(p->m, "%s=%s of %s: write a number up to %u", name, text, key, max);
	return otherwise;
}

bool pve_type_before(const struct pve *p, unsigned int major, unsigned int minor,
		     unsigned int revision)
{
	const char *version = strrchr(p->m->machine, '-');
	const char *pve = strstr(pve_get(p, "machine", ""), "+pve");
	unsigned int v[2];

	/* NOLINTNEXTLINE(cert-err34-c): two digits cannot overflow */
	if (version == NULL || sscanf(version, "-%2u.%2u", &v[0], &v[1]) != 2)
		return false;
	if (v[0] != major || v[1] != minor)
		return v[0] < major || (v[0] == major && v[1] < minor);
	return (pve == NULL ? 0 : (unsigned int)(pve[4] - '0')) < revision;
}
