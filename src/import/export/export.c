/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export.c - the domain as a whole; see export.h. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <xxhash.h>

#include "distribution.h"
#include "export_priv.h"
#include "qemu_cmdline.h"
#include "qemu_process.h"
#include "qemu_uefi.h"
#include "util.h"

/* Every other key is named in a note, so that a new one cannot vanish. */
#define CARRIED_KEYS                                                                         \
	"@(name|driver|memory|cpus|sockets|cores|threads|cpu|firmware|kernel|initrd|append|" \
	"disk|accel|mac|qemu_binary|machine|onboard|spare_ports|qemu_arg|console|display|"   \
	"guest_agent|nic|tap|bridge|new_disk)"

static void note_other_keys(struct exporter *x)
{
	const struct config_lines *l = &x->cfg->lines;
	const struct vm_disk *half = vm_config_new_disk(x->cfg);
	FILE *f = x->part[X_NOTES].f;

	if (half != NULL)
		export_note(x, "not carried over: new_disk %s: it was only half attached",
			    vm_disk_path(half, x->node));
	fputs("not carried over: the settings of remusd:", f);
	for (size_t i = 0; i < l->count; i++)
		if (!export_matches(CARRIED_KEYS, l->entry[i].key) &&
		    config_lines_find(l, 0, l->entry[i].key) == i)
			fprintf(f, " %s", l->entry[i].key);
	fputc('\n', f);
}

/* remusd opens files as root.  libvirt gives them to QEMU's user, but not their directories. */
static void note_unreachable(struct exporter *x, const char *path)
{
	char dir[PATH_MAX];
	struct stat st;

	for (const char *end = path; end != NULL && (end = strchr(end + 1, '/')) != NULL;) {
		snprintf(dir, sizeof(dir), "%.*s", (int)(end - path), path);
		if (stat(dir, &st) < 0 || (st.st_mode & S_IXOTH) != 0)
			continue;
		export_note(
			x,
			"libvirt's QEMU may be unable to enter %s: once the VM is removed, move "
			"%s to /var/lib/libvirt/images, and correct the XML",
			dir, path);
		return;
	}
}

static void note_files(struct exporter *x)
{
	const struct vm_config *c = x->cfg;

	note_unreachable(x, c->kernel);
	note_unreachable(x, c->initrd);
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (d->bus != VM_DISK_TPM)
			note_unreachable(x, vm_disk_path(d, x->node));
}

/* The same at each export, because libvirt finds the TPM's state by it.  Version 8 of RFC 9562. */
static void make_uuid(struct exporter *x)
{
	const struct vm_config *c = x->cfg;
	const char *site = c->listed[0].address;
	XXH128_hash_t h =
		XXH3_128bits_withSeed(c->name, strlen(c->name), XXH3_64bits(site, strlen(site)));

	snprintf(x->uuid, sizeof(x->uuid), "%08x-%04x-8%03x-8%03x-%012llx",
		 (unsigned int)(h.high64 >> 32), (unsigned int)(h.high64 >> 16 & 0xffff),
		 (unsigned int)(h.high64 & 0xfff), (unsigned int)(h.low64 >> 52),
		 (unsigned long long)(h.low64 & 0xffffffffffff));
	export_note(x, "changed: the VM had no UUID, and libvirt needs one: it is %s", x->uuid);
}

static void uefi(struct exporter *x, const char *code)
{
	const struct vm_disk *flash = vm_config_flash(x->cfg);

	export_put(x, X_OS, "<loader readonly='yes' type='pflash'");
	if (vm_config_secure_boot(x->cfg)) {
		export_put(x, X_OS, " secure='yes'");
		export_put(x, X_FEATURES, "<smm state='on'/>\n");
	}
	if (flash == NULL)
		export_put(x, X_OS, " stateless='yes'>%s</loader>\n", code);
	else
		export_put(x, X_OS, ">%s</loader>\n<nvram>%s</nvram>\n", code,
			   vm_disk_path(flash, x->node));
}

static void os(struct exporter *x, const char *firmware)
{
	const struct vm_config *c = x->cfg;

	export_put(x, X_OS, "<type arch='x86_64' machine='%s'>hvm</type>\n", c->machine);
	if (firmware != NULL)
		uefi(x, firmware);
	if (c->kernel != NULL)
		export_put(x, X_OS, "<kernel>%s</kernel>\n", c->kernel);
	if (c->initrd != NULL)
		export_put(x, X_OS, "<initrd>%s</initrd>\n", c->initrd);
	if (c->append != NULL)
		export_put(x, X_OS, "<cmdline>%s</cmdline>\n", c->append);
	if (c->qemu_binary[0] == '/')
		export_put(x, X_DEVICES, "<emulator>%s</emulator>\n", c->qemu_binary);
	else if (strcmp(c->qemu_binary, distribution_qemu()) != 0)
		export_note(x, "not carried over: qemu_binary %s: add <emulator> with its path",
			    c->qemu_binary);
}

static void chipset(struct exporter *x)
{
	unsigned int off = vm_config_onboard_off(x->cfg);

	if (!export_has_flag(x, "-no-acpi"))
		export_put(x, X_FEATURES, "<acpi/>\n");
	if (export_has_flag(x, "-no-reboot"))
		export_put(x, X_DOMAIN, "<on_reboot>destroy</on_reboot>\n");
	export_put(x, X_CLOCK, "<timer name='hpet' present='%s'/>\n",
		   (off & VM_ONBOARD_HPET) != 0 || export_has_flag(x, "-no-hpet") ? "no" : "yes");
	if ((off & VM_ONBOARD_VMPORT) != 0)
		export_put(x, X_FEATURES, "<vmport state='off'/>\n");
	if ((off & VM_ONBOARD_SATA) != 0)
		export_pass(x, "-machine", "sata=off");
	if ((off & VM_ONBOARD_SMBUS) != 0)
		export_pass(x, "-machine", "smbus=off");
	if ((off & VM_ONBOARD_PS2) != 0)
		export_pass(x, "-machine", "i8042=off");
}

static void join_parts(struct exporter *x)
{
	if (export_text(x, X_SYSINFO)[0] != '\0')
		export_put(x, X_OS, "<smbios mode='sysinfo'/>\n");
	export_wrap(x, X_FEATURES, "hyperv", X_HYPERV);
	export_wrap(x, X_FEATURES, "kvm", X_KVM);
	export_wrap(x, X_DOMAIN, "sysinfo type='smbios'", X_SYSINFO);
	export_wrap(x, X_DOMAIN, "os", X_OS);
	export_wrap(x, X_DOMAIN, "features", X_FEATURES);
	export_wrap(x, X_DOMAIN, x->localtime ? "clock offset='localtime'" : "clock offset='utc'",
		    X_CLOCK);
	export_wrap(x, X_DOMAIN, "pm", X_PM);
	export_wrap(x, X_DOMAIN, "devices", X_DEVICES);
	export_wrap(x, X_DOMAIN, "qemu:commandline", X_COMMANDLINE);
	export_put(x, X_DOMAIN, "</domain>\n");
}

static void domain(struct exporter *x, const char *firmware)
{
	os(x, firmware);
	export_options(x);
	if (x->uuid[0] == '\0')
		make_uuid(x);
	export_put(x, X_DOMAIN,
		   "<domain type='%s' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>\n"
		   "<name>%s</name>\n<uuid>%s</uuid>\n<memory unit='MiB'>%u</memory>\n",
		   x->kvm ? "kvm" : "qemu", x->cfg->name, x->uuid,
		   (unsigned int)(x->cfg->memory_bytes >> 20));
	export_cpu(x);
	chipset(x);
	export_devices(x);
	note_other_keys(x);
	note_files(x);
	join_parts(x);
}

/* False: out of memory. */
static bool write_all(struct exporter *x, const char *firmware, struct exported *out)
{
	bool ok;

	x->argv = qemu_cmdline_build(&(struct qemu_start){
		.cfg = x->cfg, .kvm = x->kvm, .have_net = true, .trial = true });
	ok = x->argv != NULL;
	for (size_t i = 0; ok && i < X_PARTS; i++) {
		x->part[i].f = open_memstream(&x->part[i].text, &x->part[i].bytes);
		ok = x->part[i].f != NULL;
	}
	if (ok) {
		domain(x, firmware);
		out->xml = export_indent(export_text(x, X_DOMAIN));
		out->notes = strdup(export_text(x, X_NOTES));
		memcpy(out->uuid, x->uuid, sizeof(out->uuid));
	}
	for (size_t i = 0; i < X_PARTS && x->part[i].f != NULL; i++) {
		ok = !ferror(x->part[i].f) && ok;
		ok = fclose(x->part[i].f) == 0 && ok;
		free(x->part[i].text);
	}
	free(x->argv);
	return ok && out->xml != NULL && out->notes != NULL;
}

int export_domain(struct exported *out, const struct vm_config *c, unsigned int node, char *err,
		  size_t err_bytes)
{
	struct exporter x = { .cfg = c, .node = node };
	const char *firmware = c->firmware[0] == '/' ? c->firmware : NULL;

	*out = (struct exported){ 0 };
	if (strcmp(c->driver, "qemu") != 0)
		return set_err(
			err, err_bytes, -EINVAL,
			"%s has driver = %s, and only QEMU VMs can be exported; a Xen domain "
			"still has its xl.cfg",
			c->path, c->driver);
	if (vm_config_uefi(c) && firmware == NULL &&
	    (firmware = qemu_uefi_path(c, err, err_bytes)) == NULL)
		return -ENOENT;
	x.kvm = c->accel == VM_ACCEL_KVM || (c->accel == VM_ACCEL_AUTO && qemu_kvm_usable());
	if (!write_all(&x, firmware, out))
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (x.bad_text[0] != '\0')
		return set_err(
			err, err_bytes, -EINVAL,
			"%s: XML cannot hold '%s': write it in UTF-8, without control characters",
			c->path, x.bad_text);
	return 0;
}
