/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xen_libxl_emulator.c - the process of an HVM guest's device model. */
#ifdef HAVE_XENLIGHT

#include <glob.h>
#include <poll.h>
#include <stdlib.h>

#include "process_fd.h"
#include "read_file.h"
#include "util.h"
#include "xen_emulator.h"
#include "xen_libxl_priv.h"

/* libxl_domain_info() calls a PVH guest HVM too; libxl itself goes by this key
 * (libxl__domain_type() in libxl_dom.c). */
int xen_libxl_is_hvm(struct xen *x, uint32_t domid)
{
	char path[64], *type;
	int is;

	snprintf(path, sizeof(path), "/libxl/%u/type", domid);
	type = xs_read(x->xs, XBT_NULL, path, NULL);
	is = type == NULL ? -EIO : strcmp(type, "hvm") == 0;
	free(type);
	return is;
}

/* 0: it has none; or -errno.  libxl__spawn_local_dm() writes the key. */
static pid_t pid_of(struct xen *x, uint32_t domid)
{
	pid_t pid = xen_libxl_is_hvm(x, domid);
	char path[64], *text;

	if (pid <= 0)
		return pid;
	snprintf(path, sizeof(path), "/local/domain/%u/image/device-model-pid", domid);
	text = xs_read(x->xs, XBT_NULL, path, NULL);
	pid = text == NULL ? -EIO : (pid_t)strtol(text, NULL, 10);
	free(text);
	return pid;
}

bool xen_libxl_lacks_emulator(void *xen, uint32_t domid)
{
	struct xen *x = xen;

	if (!x->emulator_known) {
		pid_t pid = pid_of(x, domid);

		if (pid > 0 && (x->emulator_fd = pidfd_open(pid, 0)) < 0)
			return errno == ESRCH;
		x->emulator_known = pid >= 0;
	}
	return x->emulator_fd >= 0 && poll(&(struct pollfd){ x->emulator_fd, POLLIN, 0 }, 1, 0) > 0;
}

int xen_libxl_emulator(void *xen, uint32_t domid, struct xen_emulator_id *out, char *err,
		       size_t err_bytes)
{
	pid_t pid = pid_of(xen, domid);
	char qmp[64];

	*out = (struct xen_emulator_id){ 0 };
	if (pid == 0)
		return 0;
	if (pid < 0 || read_file_start(out->path, sizeof(out->path), "/proc/%d/cmdline", pid) <= 0)
		return set_err(err, err_bytes, -ESRCH, "its device model does not run");
	snprintf(qmp, sizeof(qmp), XEN_QMP_SOCKET, domid);
	return xen_emulator_version(qmp, &out->major, &out->minor, err, err_bytes);
}

int xen_libxl_trim_log(struct xen *x, uint32_t domid, char *err, size_t err_bytes)
{
	pid_t pid = pid_of(x, domid);

	if (pid < 0)
		return set_err(err, err_bytes, pid, "xenstore does not name the device model");
	return pid == 0 ? 0 : xen_emulator_trim_log(pid, "/var/log/xen/qemu-dm-", err, err_bytes);
}

/* By tun_chr_show_fdinfo() in Linux's drivers/net/tun.c.  A descriptor may be closed meanwhile. */
int xen_libxl_count_taps(struct xen *x, uint32_t domid)
{
	pid_t pid = pid_of(x, domid);
	char text[256];
	int taps = 0;
	glob_t all;

	if (pid <= 0)
		return pid;
	snprintf(text, sizeof(text), "/proc/%d/fdinfo/*", pid);
	if (glob(text, GLOB_ERR, NULL, &all) != 0)
		return xen_libxl_lacks_emulator(x, domid) ? 0 : -EIO;
	for (size_t i = 0; i < all.gl_pathc && taps >= 0; i++) {
		ssize_t n = read_file_start(text, sizeof(text), "%s", all.gl_pathv[i]);

		if (n < 0 && n != -ENOENT)
			taps = (int)n;
		else
			taps += strstr(text, "\niff:\t") != NULL &&
				strstr(text, "\niff:\t\n") == NULL;
	}
	globfree(&all);
	return taps;
}

#endif
