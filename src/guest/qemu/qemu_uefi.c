/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_uefi.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "util.h"

/* Without Secure Boot, which needs a machine with system management mode. */
static const char *const places[] = {
	"/usr/share/OVMF/OVMF_CODE_4M.fd",	 /* Debian, Ubuntu: ovmf */
	"/usr/share/edk2/ovmf/OVMF_CODE.fd",	 /* Fedora, RHEL: edk2-ovmf */
	"/usr/share/edk2/x64/OVMF_CODE.4m.fd",	 /* Arch: edk2-ovmf */
	"/usr/share/qemu/ovmf-x86_64-4m-code.bin", /* SUSE: qemu-ovmf-x86_64 */
	"/usr/share/pve-edk2-firmware/OVMF_CODE_4M.fd", /* Proxmox */
};

const char *qemu_uefi_path(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	if (cfg->firmware[0] == '/') {
		if (access(cfg->firmware, R_OK) == 0)
			return cfg->firmware;
		set_err(err, err_bytes, -errno, "firmware %s: %s", cfg->firmware, strerror(errno));
		return NULL;
	}
	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (access(places[i], R_OK) == 0)
			return places[i];
	set_err(err, err_bytes, -ENOENT, "no UEFI firmware is installed here: apt install ovmf, or "
		"write firmware = PATH");
	return NULL;
}

void qemu_uefi_machine(struct qemu_words *w, const struct vm_config *cfg)
{
	const struct vm_disk *flash = vm_config_flash(cfg);

	if (!vm_config_uefi(cfg))
		return;
	fputs(",pflash0=firmware", w->f);
	if (flash != NULL)
		fprintf(w->f, ",pflash1=drive%d", (int)(flash - cfg->disk));
}

void qemu_uefi_words(struct qemu_words *w, const struct vm_config *cfg)
{
	char err[256];
	const char *path = vm_config_uefi(cfg) ? qemu_uefi_path(cfg, err, sizeof(err)) : NULL;

	if (!vm_config_uefi(cfg))
		return;
	qemu_word(w, "-blockdev");
	fputs("driver=file,node-name=firmware0,read-only=on,filename=", w->f);
	qemu_word_value(w, path != NULL ? path : places[0]); /* and QEMU says what is wrong */
	qemu_word_end(w);
	qemu_option(w, "-blockdev", "driver=raw,node-name=firmware,read-only=on,file=firmware0");
}
