/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firmware_fit.c - no finding here keeps remusd from starting: it may have a guest to resume. */
#include "firmware_fit.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "child_run.h"
#include "qemu_blocks.h"
#include "qemu_uefi.h"
#include "read_file.h"
#include "tpm_image.h"
#include "tpm_wire.h"
#include "util.h"

#define LINE_BYTES (PATH_MAX + 256)
#define SWTPM_MS 10000

/* The end of a variable's header is its vendor's GUID, and its name follows in UTF-16
 * (AUTHENTICATED_VARIABLE_HEADER in edk2's VariableFormat.h).  A deleted variable is found too. */
static bool has_platform_key(const uint8_t *variables, size_t bytes)
{
	static const uint8_t pk[] = { 0x61, 0xdf, 0xe4, 0x8b, 0xca, 0x93, 0xd2, 0x11,
				      0xaa, 0x0d, 0x00, 0xe0, 0x98, 0x03, 0x2b, 0x8c,
				      'P',  0,	  'K',	0,    0,    0 };

	return memmem(variables, bytes, pk, sizeof(pk)) != NULL;
}

static void look_at_keys(const char *path, host_fit_fn *tell, void *ctx)
{
	uint8_t *data = malloc(VM_FLASH_MAX);
	int fd = data == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n = fd < 0 ? -1 : pread(fd, data, VM_FLASH_MAX, 0);
	char line[LINE_BYTES];

	snprintf(line, sizeof(line),
		 "disk %s has no Secure Boot keys, so the firmware starts any "
		 "loader: enrol them, or begin with a copy of OVMF_VARS_4M.ms.fd",
		 path);
	if (n > 0 && !is_all_zero(data, (size_t)n) && !has_platform_key(data, (size_t)n))
		tell(ctx, HOST_FIT_NOTE, line);
	if (fd >= 0)
		close(fd);
	free(data);
}

static bool look_at_uefi(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx)
{
	struct qemu_blocks blocks;
	char line[LINE_BYTES];

	if (qemu_uefi_path(c, line, sizeof(line)) == NULL ||
	    qemu_blocks_of(c, &blocks, line, sizeof(line)) == -EINVAL) {
		tell(ctx, HOST_FIT_NO_BOOT, line);
		return false;
	}
	if (vm_config_secure_boot(c))
		look_at_keys(vm_config_flash(c)->path[self], tell, ctx);
	return true;
}

/* swtpm 0.7 is the first to list both features. */
static void look_at_swtpm(host_fit_fn *tell, void *ctx)
{
	static const char *const argv[] = { TPM_ENGINE, "socket", "--print-capabilities", NULL };
	char text[4096];
	const struct child_run run = { .argv = argv,
				       .in = CHILD_NULL,
				       .out = CHILD_CAPTURE,
				       .err = CHILD_NULL,
				       .text = text,
				       .text_bytes = sizeof(text),
				       .timeout_ms = SWTPM_MS };

	if (child_run(&run) != 0)
		tell(ctx, HOST_FIT_NO_BOOT,
		     "the TPM needs swtpm, which is missing or does not "
		     "run: install the package swtpm");
	else if (strstr(text, "\"tpm-2.0\"") == NULL ||
		 strstr(text, "\"nvram-backend-file\"") == NULL)
		tell(ctx, HOST_FIT_NO_BOOT,
		     "the TPM needs swtpm 0.7 or newer, with TPM 2.0: "
		     "update the package swtpm");
}

/* QEMU puts an initrd 160 KiB below the end of low memory (x86_load_linux(), 7.2 and 10.0), and
 * SeaBIOS takes 196 with a TPM's log.  QEMU's loader of a bzImage moves the initrd down; that of an
 * ELF kernel does not. */
static void look_at_kernel(const struct vm_config *c, host_fit_fn *tell, void *ctx)
{
	char magic[5];

	if (c->kernel == NULL || c->initrd == NULL || vm_config_uefi(c))
		return;
	if (read_file_start(magic, sizeof(magic), "%s", c->kernel) > 0 &&
	    strcmp(magic, "\177ELF") == 0)
		tell(ctx, HOST_FIT_NOTE,
		     "with a TPM and an ELF kernel, QEMU loads the initrd over the ACPI tables: "
		     "set kernel to a bzImage (vmlinuz)");
}

bool firmware_fit(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx)
{
	const struct vm_disk *tpm = vm_config_tpm(c);
	char line[LINE_BYTES];

	if (tpm != NULL) {
		look_at_swtpm(tell, ctx);
		look_at_kernel(c, tell, ctx);
	}
	if (tpm != NULL && tpm_image_check(tpm->path[self], line, sizeof(line)) == -EMEDIUMTYPE)
		tell(ctx, HOST_FIT_NO_BOOT, line);
	return !vm_config_uefi(c) || look_at_uefi(c, self, tell, ctx);
}
