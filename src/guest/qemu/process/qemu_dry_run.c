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
#include "qemu_cpu.h"
#include "qemu_process.h"
#include "qemu_uefi.h"
#include "util.h"

#define DRY_RUN_MS 60000
#define OUTPUT_BYTES 65536	 /* TCG warns of each feature that it lacks, for each vCPU */
#define USUAL_FLASH_BYTES 540672 /* OVMF_VARS_4M.fd */

/* QEMU executes commands in its main loop, which it enters once the VM is built. */
#define SESSION(commands) "{\"execute\":\"qmp_capabilities\"}" commands "{\"execute\":\"quit\"}"
/* The vCPUs are the first devices that a PC gets (x86_cpus_init() in hw/i386/x86.c). */
#define GET_FEATURES                                                              \
	"{\"execute\":\"qom-get\",\"arguments\":{\"property\":\"feature-words\"," \
	"\"path\":\"/machine/unattached/device[0]\"}}"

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

/* The one reply that is a list, or NULL.  QEMU has exited, so all replies are in the socket. */
static json_t *read_list(int monitor)
{
	char *text = calloc(1, OUTPUT_BYTES), *save = NULL;
	json_t *list = NULL;

	if (text != NULL && recv(monitor, text, OUTPUT_BYTES - 1, MSG_DONTWAIT) > 0)
		for (char *l = strtok_r(text, "\n", &save); l != NULL && list == NULL;
		     l = strtok_r(NULL, "\n", &save)) {
			json_t *reply = json_loads(l, 0, NULL);

			if (json_is_array(json_object_get(reply, "return")))
				list = json_incref(json_object_get(reply, "return"));
			json_decref(reply);
		}
	free(text);
	return list;
}

/* The status of waitpid(), or -errno.  `features` may be NULL. */
static int run(char **argv, char *output, json_t **features)
{
	const char *session = features != NULL ? SESSION(GET_FEATURES) : SESSION("");
	int pair[2], rc;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	if (write(pair[0], session, strlen(session)) < 0)
		rc = -errno;
	else
		rc = qemu_run((const char *const *)argv, pair[1], DRY_RUN_MS, output, OUTPUT_BYTES);
	if (rc == 0 && features != NULL)
		*features = read_list(pair[0]);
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

bool qemu_uses_kvm(const struct vm_config *c)
{
	return c->accel == VM_ACCEL_KVM || (c->accel == VM_ACCEL_AUTO && qemu_kvm_usable());
}

static int dry_run(const struct vm_config *c, const struct qemu_cpu *hidden, json_t **features,
		   char *err, size_t err_bytes)
{
	struct qemu_start s = {
		.cfg = c,
		.machine = c->machine,
		.kvm = qemu_uses_kvm(c),
		.hidden = hidden,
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
	rc = judge(argv == NULL || output == NULL ? -ENOMEM : run(argv, output, features), output,
		   err, err_bytes);
	free(output);
	free(argv);
	return rc;
}

int qemu_dry_run(const struct vm_config *c, char *err, size_t err_bytes)
{
	return dry_run(c, NULL, NULL, err, err_bytes);
}

json_t *qemu_dry_run_features(const struct vm_config *c, bool nests, char *err, size_t err_bytes)
{
	struct qemu_cpu hidden = { 0 };
	json_t *features = NULL;

	if (!nests && qemu_uses_kvm(c))
		qemu_cpu_nesting(&hidden);
	if (dry_run(c, &hidden, &features, err, err_bytes) == 0 && features == NULL)
		set_err(err, err_bytes, -EPROTO, "QEMU does not list them");
	return features;
}
