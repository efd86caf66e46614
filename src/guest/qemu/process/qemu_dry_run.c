/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_dry_run.c - see qemu_dry_run.h. */
#include "qemu_dry_run.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child_run.h"
#include "qemu_blocks.h"
#include "qemu_cmdline.h"
#include "qemu_process.h"
#include "qemu_uefi.h"
#include "util.h"

#define DRY_RUN_MS 60000
#define OUTPUT_BYTES 65536	 /* TCG warns of each feature that it lacks, for each vCPU */
#define USUAL_FLASH_BYTES 540672 /* OVMF_VARS_4M.fd */

/* QEMU executes commands in its main loop, which it enters once the VM is built. */
static const char session[] = "{\"execute\":\"qmp_capabilities\"}{\"execute\":\"quit\"}";

/* The last error has the form "PROGRAM: CAUSE"; hints without that prefix may follow. */
static const char *cause(char *output)
{
	const char *found = "no message";
	char *save = NULL;

	for (char *l = strtok_r(output, "\n", &save); l != NULL; l = strtok_r(NULL, "\n", &save)) {
		char *colon = strstr(l, ": ");

		if (colon != NULL && memchr(l, ' ', (size_t)(colon - l)) == NULL &&
		    strstr(l, "warning: ") == NULL && strstr(l, "kvm_arch_init_vcpu") == NULL)
			found = colon + 2;
	}
	return found;
}

/* The status of waitpid(), or -errno. */
static int run(char **argv, char *output)
{
	int pair[2], rc;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	if (write(pair[0], session, sizeof(session) - 1) < 0)
		rc = -errno;
	else
		rc = qemu_run((const char *const *)argv, pair[1], DRY_RUN_MS, output, OUTPUT_BYTES);
	close(pair[0]);
	close(pair[1]);
	return rc;
}

static int judge(int status, char *output, char *err, size_t err_bytes)
{
	const char *why;

	if (status == 0)
		return 0;
	if (status < 0)
		return set_err(err, err_bytes, -EIO, "cannot try QEMU: %s", strerror(-status));
	if (WIFEXITED(status) && WEXITSTATUS(status) >= CHILD_CANNOT_RUN)
		return set_err(err, err_bytes, -ENOEXEC, "cannot try QEMU: it cannot be executed");
	why = cause(output);
	if (geteuid() != 0 && strstr(why, strerror(EACCES)) != NULL)
		return set_err(err, err_bytes, -EACCES, "cannot try QEMU without root: %s", why);
	return set_err(err, err_bytes, -EINVAL, "QEMU does not start with this configuration: %s",
		       why);
}

/* A backup's file of variables may not exist yet. */
static int flash_bytes(const struct vm_config *c, uint64_t *bytes, char *err, size_t err_bytes)
{
	struct qemu_blocks blocks;
	int rc = qemu_blocks_of(c, &blocks, err, err_bytes);

	*bytes = rc == 0 ? qemu_blocks_flash(&blocks) : USUAL_FLASH_BYTES;
	return rc == -EINVAL ? rc : 0;
}

int qemu_dry_run(const struct vm_config *c, char *err, size_t err_bytes)
{
	struct qemu_start s = {
		.cfg = c,
		.machine = c->machine,
		.kvm = c->accel == VM_ACCEL_KVM || (c->accel == VM_ACCEL_AUTO && qemu_kvm_usable()),
		.have_net = true,
		.only_migratable = true,
		.trial = true,
		.dry = true,
	};
	char **argv, *output;
	int rc;

	if (vm_config_uefi(c) && qemu_uefi_path(c, err, err_bytes) == NULL)
		return -EINVAL;
	rc = flash_bytes(c, &s.flash_bytes, err, err_bytes);
	if (rc < 0)
		return rc;
	argv = qemu_cmdline_build(&s);
	output = calloc(1, OUTPUT_BYTES);
	rc = judge(argv == NULL || output == NULL ? -ENOMEM : run(argv, output), output, err,
		   err_bytes);
	free(output);
	free(argv);
	return rc;
}
