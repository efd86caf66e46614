/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxmox_disks.c - scsiN, virtioN, sataN, ideN, efidisk0 and tpmstate0, and which of them boots. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "import_tpm.h"
#include "proxmox_priv.h"
#include "shell_word.h"
#include "util.h"

#define PATH_BYTES 2048
#define VARIABLES_BYTES 540672 /* of UEFI firmware with 4 MB */
#define LATER 1000 /* behind all that have a place in the order of boot */

/* ---- which file ---- */

/* Where a fresh Proxmox has its storages; of others the text has the name alone. */
static bool known_storage(const char *storage, const char *volume, char path[PATH_BYTES])
{
	static const struct {
		const char *storage, *begin, *path;
	} known[] = {
		{ "local", "iso/", "/var/lib/vz/template/" },
		{ "local", "", "/var/lib/vz/images/" },
		{ "local-lvm", "", "/dev/pve/" },
		{ "local-zfs", "", "/dev/zvol/rpool/data/" },
	};

	for (size_t i = 0; i < ARRAY_LEN(known); i++) {
		if (strcmp(known[i].storage, storage) != 0 ||
		    strncmp(known[i].begin, volume, strlen(known[i].begin)) != 0)
			continue;
		snprintf(path, PATH_BYTES, "%s%s", known[i].path, volume);
		return true;
	}
	snprintf(path, PATH_BYTES, "/path/to/%s/%s", storage, volume);
	return false;
}

/* A linked clone: "101/base-101-disk-0.qcow2/100/vm-100-disk-0.qcow2", or "base-.../vm-...". */
static const char *own_volume(struct pve *p, const char *key, const char *volume)
{
	const char *base = strstr(volume, "base-"), *slash;

	slash = base == NULL ? NULL : strchr(base, '/');
	if (slash == NULL)
		return volume;
	import_changed(p->m, "%s is a linked clone, and remusd replicates one file for a disk: "
			     "make a full one first (qm clone ID NEW --full)", key);
	return slash + 1;
}

static void find_path(struct pve *p, const char *key, const char *volume, char path[PATH_BYTES])
{
	const char *colon = strchr(volume, ':');
	char storage[128];

	if (volume[0] == '/' || colon == NULL) {
		snprintf(path, PATH_BYTES, "%s", volume);
		return;
	}
	snprintf(storage, sizeof(storage), "%.*s", (int)(colon - volume), volume);
	if (!known_storage(storage, own_volume(p, key, colon + 1), path))
		import_changed(p->m, "%s is on the storage '%s', whose path is not in this text: "
				     "'pvesm path %s' prints it at the Proxmox host; correct the "
				     "line of %s",
			       key, storage, volume, path);
}

/* The name tells, where `format` does not. */
static const char *format_of(const char *value, const char *path, char *buf, size_t bytes)
{
	static const char *const endings[] = { ".qcow2", ".vmdk", ".vdi", ".vhdx", ".qed" };

	if (pve_part(value, "format", buf, bytes)[0] != '\0')
		return buf;
	for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
		size_t n = strlen(path), e = strlen(endings[i]);

		if (n > e && strcmp(path + n - e, endings[i]) == 0)
			return endings[i] + 1;
	}
	return "raw";
}

/* ---- how the guest sees it ---- */

static void on_virtio(struct pve *p, struct import_disk *d, int n)
{
	d->bus = VM_DISK_VIRTIO;
	d->at = n < 6 ? pve_place(p, 0, 10 + (unsigned int)n) :
			pve_place(p, 2, (unsigned int)n - 5);
}

static void on_scsi(struct pve *p, struct import_disk *d, int n)
{
	const char *type = pve_get(p, "scsihw", "lsi");
	bool single = strcmp(type, "virtio-scsi-single") == 0;

	d->bus = VM_DISK_SCSI;
	d->unit = n;
	if (strncmp(type, "virtio-scsi", 11) != 0)
		import_changed(p->m, "scsihw %s: it is virtio-scsi now; Windows needs its driver "
				     "installed first (virtio-win), or write bus=sata", type);
	if (p->m->scsi_at.given && single)
		import_changed(p->m, "scsihw virtio-scsi-single: the disks share one controller "
				     "now, where each had one of its own");
	if (!p->m->scsi_at.given)
		p->m->scsi_at = single ? pve_place(p, 3, (unsigned int)n + 1) : pve_place(p, 0, 5);
}

static void on_sata(struct pve *p, struct import_disk *d, int n)
{
	d->bus = VM_DISK_SATA;
	d->unit = n;
	if (p->q35)
		import_changed(p->m, "the sata disks are at the chipset's SATA controller now, not "
			       "at a second one of the same model");
	else
		p->m->sata_at = pve_place(p, 0, 7);
}

/* q35 has IDE drives at its SATA ports, the second and third changed over. */
static void on_ide(struct pve *p, struct import_disk *d, int n)
{
	d->bus = p->q35 ? VM_DISK_SATA : VM_DISK_IDE;
	d->unit = p->q35 && (n == 1 || n == 2) ? 3 - n : n;
}

static const struct {
	const char *kind;
	void (*on)(struct pve *p, struct import_disk *d, int n);
} kinds[] = {
	{ "virtio", on_virtio }, { "scsi", on_scsi }, { "sata", on_sata }, { "ide", on_ide },
};

/* ---- which one boots ---- */

static bool is_cdrom(const struct pve *p, const char *key)
{
	const char *value = pve_get(p, key, "");
	char media[16];

	if (pve_part(value, "media", media, sizeof(media))[0] == '\0')
		return strstr(value, ":iso/") != NULL; /* as after the key `cdrom` */
	return strcmp(media, "cdrom") == 0;
}

/* "order=scsi0;ide2;net0" */
static unsigned int in_order(const char *order, const char *key)
{
	size_t len = strlen(key);

	for (unsigned int i = 1; *order != '\0'; i++) {
		size_t n = strcspn(order, "; ");

		if (n == len && strncmp(order, key, n) == 0)
			return i;
		order += n + (order[n] != '\0');
	}
	return LATER;
}

/* Older: "cdn" for disk, CD-ROM, network, where `bootdisk` is the disk. */
static unsigned int by_letters(const struct pve *p, const char *letters, const char *key)
{
	bool cdrom = is_cdrom(p, key);
	const char *at = strchr(letters, cdrom ? 'd' : 'c'), *disk = pve_get(p, "bootdisk", NULL);

	if (at == NULL || (!cdrom && disk != NULL && strcmp(disk, key) != 0))
		return LATER;
	return 1 + (unsigned int)(at - letters);
}

static unsigned int boot_of(const struct pve *p, const char *key)
{
	const char *boot = pve_get(p, "boot", "cdn");
	char order[512], legacy[16];

	if (pve_part(boot, "order", order, sizeof(order))[0] != '\0')
		return in_order(order, key);
	pve_part(boot, "legacy", legacy, sizeof(legacy));
	return by_letters(p, legacy[0] != '\0' ? legacy : boot, key);
}

static void network_boot(struct pve *p)
{
	const char *boot = pve_get(p, "boot", "");
	char text[512];

	if (strstr(pve_part(boot, "order", text, sizeof(text)), "net") != NULL ||
	    strchr(pve_main_part(boot, "legacy", text, sizeof(text)), 'n') != NULL)
		import_left_out(p->m, "the boot from the network in 'boot: %s': the NICs have no "
				"boot ROM; the guest boots from its disks", boot);
}

/* ---- each of them ---- */

static const char *volume_of(const char *value, char *buf, size_t bytes)
{
	if (pve_part(value, "volume", buf, bytes)[0] == '\0')
		pve_main_part(value, "file", buf, bytes);
	return buf;
}

static void others(struct pve *p, const char *key, const char *value, struct import_disk *d)
{
	char text[256];

	if (pve_part(value, "serial", text, sizeof(text))[0] != '\0') {
		pve_unescape(text);
		import_serial(p->m, d, key, text);
	}
	if (pve_option_on(p, key, "ssd", false))
		import_left_out(p->m, "ssd of %s: the guest treats it as a rotating disk, and can "
				"still trim it", key);
	if (pve_part(value, "wwn", text, sizeof(text))[0] != '\0')
		import_left_out(p->m, "wwn of %s: look for its name below /dev/disk/by-id in the "
				"guest's fstab", key);
}

/* True: there is no disk for a definition. */
static bool no_disk(struct pve *p, const char *key, const char *volume, bool cdrom)
{
	if (strcmp(volume, "cdrom") == 0)
		import_left_out(p->m, "%s is the host's own CD-ROM drive: copy the disc to an "
				      "image on both nodes", key);
	else if (cdrom && strstr(volume, "cloudinit") != NULL)
		import_left_out(p->m, "%s has the settings for cloud-init: create "
				      "/etc/cloud/cloud-init.disabled in the guest first, or it "
				      "may reconfigure itself without them", key);
	else
		return false;
	return true;
}

static void medium(struct pve *p, const char *key, const char *volume, struct import_disk *d)
{
	char path[PATH_BYTES], text[16];
	const char *format;

	find_path(p, key, volume, path);
	import_keep(p->m, &d->path, path);
	d->readonly = is_cdrom(p, key);
	format = format_of(pve_get(p, key, ""), path, text, sizeof(text));
	if (pve_option_on(p, key, "ro", false) && !d->readonly)
		import_write_protect(p->m, d, key);
	if (pve_option_on(p, key, "snapshot", false) && !d->readonly) {
		char what[32];

		snprintf(what, sizeof(what), "%.12s (snapshot=1)", key);
		import_throw_away(p->m, d, what, format);
	} else {
		import_format(p->m, d, key, format);
	}
}

static void take(struct pve *p, const char *key, const char *value, size_t kind, int n)
{
	char volume[1024];
	struct import_disk *d;

	if (no_disk(p, key, volume_of(value, volume, sizeof(volume)), is_cdrom(p, key)))
		return;
	d = import_disk(p->m);
	if (d == NULL)
		return;
	kinds[kind].on(p, d, n);
	if (strcmp(volume, "none") == 0)
		import_empty_drive(p->m, d);
	else
		medium(p, key, volume, d);
	d->boot = boot_of(p, key);
	others(p, key, value, d);
	pve_disk_limits(p, key, d);
	/* Proxmox' device_id, by which the guest finds it below /dev/disk/by-id */
	if (d->bus == VM_DISK_SCSI && d->serial[0] == '\0')
		snprintf(d->serial, sizeof(d->serial), "drive-%.12s", key);
}

static void path_of(struct pve *p, const char *key, const char *disk, char path[PATH_BYTES])
{
	char volume[1024];

	find_path(p, key, volume_of(disk, volume, sizeof(volume)), path);
}

/* Without a version, Proxmox starts a TPM 1.2 (start_swtpm() in QemuServer.pm). */
static void tpm(struct pve *p)
{
	const char *disk = pve_get(p, "tpmstate0", NULL);
	char path[PATH_BYTES], text[64];

	if (disk == NULL)
		return;
	if (strcmp(pve_part(disk, "version", text, sizeof(text)), "v2.0") != 0) {
		import_no_tpm(p->m, "tpmstate0, a TPM 1.2", "only version 2.0 is replicated");
		return;
	}
	path_of(p, "tpmstate0", disk, path);
	import_tpm(p->m, path, format_of(disk, path, text, sizeof(text)));
}

/* A volume is larger than what is in it. */
static void uefi_disk(struct pve *p, const char *disk)
{
	char path[PATH_BYTES], text[64], from[SHELL_WORD_BYTES];
	const char *dot;

	path_of(p, "efidisk0", disk, path);
	dot = strrchr(path, '.');
	if (dot != NULL && strchr(dot, '/') == NULL) {
		import_uefi_variables(p->m, path, format_of(disk, path, text, sizeof(text)));
		return;
	}
	shell_word(path, from);
	snprintf(path, sizeof(path), "/var/lib/remus/%s_VARS.fd", p->m->name);
	import_changed(p->m, "efidisk0 is a volume, which is larger than the variables in it: "
			     "extract them: dd if=%s of=%s bs=%d count=1",
			     from, path, VARIABLES_BYTES);
	import_uefi_variables(p->m, path, NULL);
}

static void uefi(struct pve *p)
{
	const char *disk = pve_get(p, "efidisk0", NULL);
	char text[16];
	bool keys;

	if (strcmp(pve_get(p, "bios", "seabios"), "ovmf") != 0)
		return;
	import_keep(p->m, &p->m->firmware, "uefi");
	/* On q35, efitype=4m is the build with Secure Boot, and the guest may have enrolled keys
	 * itself (get_ovmf_files() in QemuServer/OVMF.pm). */
	keys = pve_option_on(p, "efidisk0", "pre-enrolled-keys", false);
	if (strcmp(pve_part(disk, "efitype", text, sizeof(text)), "4m") == 0 && (p->q35 || keys))
		import_secure_boot(p->m);
	if (disk == NULL)
		import_uefi_empty(p->m, "it has no efidisk0");
	else if (strcmp(pve_part(disk, "efitype", text, sizeof(text)), "4m") != 0)
		import_uefi_empty(p->m, "those in efidisk0 fit only the older firmware of 2 MB");
	else
		uefi_disk(p, disk);
}

void pve_disks(struct pve *p)
{
	for (size_t k = 0; k < ARRAY_LEN(kinds); k++)
		for (int n = 0; n < 32; n++) {
			char key[16];
			const char *value;

			snprintf(key, sizeof(key), "%s%d", kinds[k].kind, n);
			value = pve_get(p, key, NULL);
			if (value != NULL && pve_is_key(key))
				take(p, key, value, k, n);
		}
	network_boot(p);
	uefi(p);
	tpm(p);
}
