/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "distribution.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define USUAL_QEMU "qemu-system-x86_64"
#define RHEL_QEMU "/usr/libexec/qemu-kvm"

static bool is_program(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0;
}

bool program_path(const char *name, char out[PATH_MAX])
{
	const char *dirs = getenv("PATH");

	snprintf(out, PATH_MAX, "%s", name);
	if (strchr(name, '/') != NULL)
		return is_program(out);
	if (dirs == NULL)
		dirs = "/usr/sbin:/usr/bin:/sbin:/bin";
	for (size_t n; *dirs != '\0'; dirs += n + (dirs[n] == ':')) {
		n = strcspn(dirs, ":");
		snprintf(out, PATH_MAX, "%.*s/%s", (int)n, dirs, name);
		if (is_program(out))
			return true;
	}
	return false;
}

const char *distribution_qemu(void)
{
	char path[PATH_MAX];

	return is_program(RHEL_QEMU) && !program_path(USUAL_QEMU, path) ? RHEL_QEMU : USUAL_QEMU;
}

/* Fedora and RHEL's rebuilds have this file too. */
static bool is_red_hat(void)
{
	return access("/etc/redhat-release", F_OK) == 0;
}

const char *distribution_package(enum package what)
{
	static const char *const names[][2] = {
		[PACKAGE_QEMU] = { "qemu-system-x86", "qemu-kvm" },
		[PACKAGE_UEFI] = { "ovmf", "edk2-ovmf" },
		[PACKAGE_VIRSH] = { "libvirt-clients", "libvirt-client" },
	};

	return names[what][is_red_hat()];
}

const char *distribution_newer_kernel(void)
{
	return is_red_hat() ? "install Linux 6.7 or later; RHEL 10 has 6.12" :
			      "install Linux 6.7 or later; Debian 12 has 6.12 too";
}
