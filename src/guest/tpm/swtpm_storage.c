/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * swtpm_storage.c - see swtpm_storage.h.
 *
 * swtpm's file back end, new in 0.7, opens its storage by a path.  /proc/self/fd/N of a memfd does
 * for 0.7 to 0.10.1, and no AppArmor profile objects to it.  Since commit 1a5436f0 it opens with
 * O_NOFOLLOW (swtpm_nvstore_linear_file.c), and gets a file in a tmpfs that is mounted nowhere.
 */
#include "swtpm_storage.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "child_run.h"
#include "tpm_wire.h"

#define PROBE_MS 5000
#define NAME "state"

static int directory = -EPERM; /* or -errno */

/* A failure of any other kind shows again when swtpm is started. */
static bool refuses_links(void)
{
	static const char *const argv[] = { TPM_ENGINE,	  "socket",
					    "--tpm2",	  "--print-states",
					    "--tpmstate", "backend-uri=file:///proc/self/fd/3",
					    NULL };
	struct child_run run = { .argv = argv,
				 .in = CHILD_NULL,
				 .out = CHILD_CAPTURE,
				 .err = CHILD_CAPTURE,
				 .fd3 = memfd_create("tpm", MFD_CLOEXEC),
				 .timeout_ms = PROBE_MS };
	char said[512] = "";

	if (run.fd3 < 0)
		return false;
	run.text = said;
	run.text_bytes = sizeof(said);
	(void)child_run(&run);
	close(run.fd3);
	return strstr(said, "Could not open file") != NULL;
}

/* glibc has these calls from 2.36 on. */
void swtpm_storage_prepare(void)
{
	int context = (int)syscall(SYS_fsopen, "tmpfs", FSOPEN_CLOEXEC);

	if (context >= 0 && syscall(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
		directory = (int)syscall(SYS_fsmount, context, FSMOUNT_CLOEXEC, MOUNT_ATTR_NOEXEC);
	if (directory < 0)
		directory = -errno;
	if (context >= 0)
		close(context);
}

/* Each time anew: the package may have changed. */
int swtpm_storage_make(struct swtpm_storage *s)
{
	s->named = refuses_links();
	if (s->named && directory < 0)
		return directory;
	if (s->named && unlinkat(directory, NAME, 0) < 0 && errno != ENOENT)
		return -errno;
	s->file = s->named ? openat(directory, NAME, O_RDWR | O_CREAT | O_CLOEXEC, 0600) :
			     memfd_create("tpm", MFD_CLOEXEC);
	return s->file < 0 ? -errno : 0;
}

void swtpm_storage_hand_on(const struct swtpm_storage *s, char option[SWTPM_STORAGE_OPTION_BYTES])
{
	snprintf(option, SWTPM_STORAGE_OPTION_BYTES, "backend-uri=file:///proc/self/fd/%d%s",
		 dup(s->named ? directory : s->file), s->named ? "/" NAME : "");
}
