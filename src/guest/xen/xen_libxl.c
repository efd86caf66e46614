/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_libxl.c - Xen as it is: libxenlight, libxenguest, xenstore.
 *
 * What they have to say goes to stderr, the helper's log; the first error of a step
 * into `err`.
 */
#ifdef HAVE_XENLIGHT

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <libxl_utils.h>
#include <libxlutil.h>

#include "child_run.h"
#include "util.h"
#include "xen_libxl_priv.h"

/* ---- what the libraries say ---- */

/* Without libxl's "FILE:LINE:FUNCTION: Domain ID:", so that each retry has the same text. */
static const char *cause_in(const char *line)
{
	int at = 0;

	(void)sscanf(line, "%*[^:]:%*u:%*[^:]: %nDomain %*u:%n", &at, &at);
	return line + at;
}

static void on_message(xentoollog_logger *l, xentoollog_level level,
		       int errnoval, const char *context, const char *format,
		       va_list al)
	__attribute__((format(printf, 5, 0)));
static void on_message(xentoollog_logger *l, xentoollog_level level,
		       int errnoval, const char *context, const char *format,
		       va_list al)
{
	struct logger *log = (struct logger *)l;
	char line[400];

	if (level < XTL_NOTICE)
		return;
	vsnprintf(line, sizeof(line), format, al);
	fprintf(stderr, "%s: %s: %s%s%s\n", context != NULL ? context : "xen",
		xtl_level_to_string(level), line, errnoval > 0 ? ": " : "",
		errnoval > 0 ? strerror(errnoval) : "");
	if (level >= XTL_ERROR && log->first[0] == '\0')
		snprintf(log->first, sizeof(log->first), "%.150s%s%.40s", cause_in(line),
			 errnoval > 0 ? ": " : "",
			 errnoval > 0 ? strerror(errnoval) : "");
}

static void on_destroy(xentoollog_logger *l)
{
	(void)l;
}

int xen_bad(struct xen *x, char *err, size_t err_bytes, const char *what)
{
	return set_err(err, err_bytes, -EIO, "%s%s%s", what,
		       x->log.first[0] != '\0' ? ": " : "", x->log.first);
}

/* ---- life ---- */

static void xen_close(void *xen)
{
	struct xen *x = xen;

	if (x->xs != NULL)
		xs_close(x->xs);
	if (x->xc != NULL)
		xc_interface_close(x->xc);
	if (x->ctx != NULL)
		libxl_ctx_free(x->ctx);
	if (x->emulator_fd >= 0)
		close(x->emulator_fd);
	free(x);
}

static int xen_open(void **xen, char *err, size_t err_bytes)
{
	struct xen *x = calloc(1, sizeof(*x));

	if (x == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	x->emulator_fd = -1;
	x->log.vtable.vmessage = on_message;
	x->log.vtable.destroy = on_destroy;
	if (libxl_ctx_alloc(&x->ctx, LIBXL_VERSION, 0, &x->log.vtable) != 0)
		x->ctx = NULL;
	x->xc = xc_interface_open(&x->log.vtable, NULL, 0);
	x->xs = xs_open(0);
	if (x->ctx == NULL || x->xc == NULL || x->xs == NULL) {
		int rc = xen_bad(x, err, err_bytes,
				 "cannot connect to Xen (is this a dom0, and do its daemons run?)");

		xen_close(x);
		return rc;
	}
	*xen = x;
	return 0;
}

static int xen_version(char *out, size_t bytes, char *err, size_t err_bytes)
{
	xc_interface *xc = xc_interface_open(NULL, NULL, 0);
	int v = xc == NULL ? -1 : xc_version(xc, XENVER_version, NULL);

	if (xc != NULL)
		xc_interface_close(xc);
	if (v < 0)
		return set_err(err, err_bytes, -ENODEV,
			       "driver xen: this host does not run under Xen (is this a dom0?)");
	snprintf(out, bytes, "%d.%d", v >> 16, v & 0xffff);
	return 0;
}

/* ---- domains ---- */

/* 1, 0 or -errno.  libxl_name_to_domid() would take an error of xenstore for "no". */
static int is_called(struct xen *x, uint32_t domid, const char *name)
{
	char path[64], *value;
	unsigned int n;
	int is;

	snprintf(path, sizeof(path), "/local/domain/%u/name", domid);
	value = xs_read(x->xs, XBT_NULL, path, &n);
	if (value == NULL)
		return errno == ENOENT ? 0 : -EIO;
	is = strcmp(value, name) == 0;
	free(value);
	return is;
}

int xen_libxl_find(void *xen, const char *name, uint32_t *domid)
{
	struct xen *x = xen;
	int n = 0, rc = 0;
	libxl_dominfo *all = libxl_list_domain(x->ctx, &n);

	if (all == NULL)
		return -EIO;
	for (int i = 0; i < n && rc == 0; i++) {
		rc = is_called(x, all[i].domid, name);
		if (rc == 1)
			*domid = all[i].domid;
	}
	libxl_dominfo_list_free(all, n);
	return rc == 1 ? 0 : rc == 0 ? -ENOENT : rc;
}

/* A line of xl.cfg that comes after it and has all of its disks, those of the store by
 * way of that.  "": there is nothing to change. */
static int disk_line(const char *path, const struct xen_disks *disks, char *out,
		     size_t out_bytes, char *err, size_t err_bytes)
{
	XLU_Config *cfg = xlu_cfg_init(stderr, path);
	XLU_ConfigList *list = NULL;
	bool found[VM_DISKS_MAX] = { false };
	int n = 0, rc = cfg == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") : 0;
	size_t at = (size_t)snprintf(out, out_bytes, "disk=[");

	if (rc == 0 && xlu_cfg_readfile(cfg, path) != 0)
		rc = set_err(err, err_bytes, -EINVAL, "%s cannot be read; the log says "
			     "why", path);
	if (rc == 0)
		xlu_cfg_get_list(cfg, "disk", &list, &n, 0);
	for (int i = 0; rc == 0 && i < n; i++) {
		const char *spec = xlu_cfg_get_listitem(list, i);
		char word[PATH_MAX + 200] = "";
		int which = xen_disks_put(disks, spec, word, sizeof(word), err,
					  err_bytes);

		if (which >= 0)
			found[which] = true;
		else
			rc = which != -ENOENT ? which : xen_disks_check(spec, err, err_bytes);
		at += (size_t)snprintf(out + at, at < out_bytes ? out_bytes - at : 0,
				       "\"%s\",", word);
	}
	for (unsigned int i = 0; rc == 0 && i < disks->n; i++)
		if (!found[i])
			rc = set_err(err, err_bytes, -EINVAL, "%s has no disk %s, which "
				     "is to be replicated", path, disks->disk[i].path);
	if (cfg != NULL)
		xlu_cfg_destroy(cfg);
	if (rc == 0 && at + 2 > out_bytes)
		rc = set_err(err, err_bytes, -E2BIG, "%s: too many disks", path);
	if (rc == 0)
		strcpy(out + at, "]");
	return rc;
}

/* xl.cfg is xl's: only it can read all of it. */
static int run_xl(const char *cfg, const char *name, const char *disks)
{
	char word[160];
	const char *const argv[] = { "xl", "create", "-q", "-e", "-p", cfg, word,
				     *disks != '\0' ? disks : NULL, NULL };
	int rc;

	snprintf(word, sizeof(word), "name=\"%s\"", name);
	rc = child_run(&(struct child_run){ .argv = argv });
	if (rc < 0)
		fprintf(stderr, "xl: %s\n", strerror(-rc));
	return rc == 0 ? 0 : -EIO;
}

/* Of a device, this host may have read what was there before: its boot loader, and udev. */
int xen_forget_content(const struct xen_disks *disks, char *err, size_t err_bytes)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < disks->n; i++) {
		int fd = open(disks->disk[i].device, O_RDONLY | O_CLOEXEC);

		if (fd < 0 || ioctl(fd, BLKFLSBUF, 0) < 0)
			rc = set_err(err, err_bytes, -errno, "cannot drop dom0's cache of %s: %s",
				     disks->disk[i].device, strerror(errno));
		if (fd >= 0)
			close(fd);
	}
	return rc;
}

static int xen_create(void *xen, const char *cfg, const char *name,
		      const struct xen_disks *disks, uint32_t *domid, char *err,
		      size_t err_bytes)
{
	char line[16384] = "";
	int rc = disk_line(cfg, disks, line, sizeof(line), err, err_bytes);

	if (rc == 0)
		rc = xen_forget_content(disks, err, err_bytes);
	if (rc < 0)
		return rc;
	if (run_xl(cfg, name, disks->n == 0 ? "" : line) < 0)
		return set_err(err, err_bytes, -EIO, "xl create %s failed; the "
			       "log says why", cfg);
	if (xen_libxl_find(xen, name, domid) < 0)
		return set_err(err, err_bytes, -EIO, "xl create %s did not create domain %s",
			       cfg, name);
	return 0;
}

/* 1, 0 or -errno.  The hotplug script renames an interface after `vifname` (vif-common.sh). */
static int find_interface(uint32_t domid, const libxl_device_nic *nic, const char *ending,
			  char out[IFNAMSIZ])
{
	char names[2][64];

	snprintf(names[0], sizeof(names[0]), "vif%u.%d%s", domid, nic->devid, ending);
	snprintf(names[1], sizeof(names[1]), "%s%s", nic->ifname != NULL ? nic->ifname : "", ending);
	for (int i = 0; i < (nic->ifname != NULL ? 2 : 1); i++) {
		if (if_nametoindex(names[i]) != 0) {
			memcpy(out, names[i], IFNAMSIZ);
			return 1;
		}
		if (errno != ENODEV)
			return -errno;
	}
	return 0;
}

/* PV drivers unplug the emulated NICs, whose TAPs are then gone for good.  A TAP that a script has
 * renamed must not pass for one of those. */
static int find_vifs(struct xen *x, uint32_t domid, const libxl_domain_config *c,
		     struct guest_vifs *out)
{
	int taps = 0, open_taps;

	*out = (struct guest_vifs){ .n = (unsigned int)c->num_nics };
	for (unsigned int i = 0; i < out->n; i++) {
		if (find_interface(domid, &c->nics[i], "", out->vif[i].name) != 1 ||
		    find_interface(domid, &c->nics[i], "-emu", out->vif[i].emulated) < 0)
			return -ENODEV;
		taps += out->vif[i].emulated[0] != '\0';
	}
	open_taps = xen_libxl_count_taps(x, domid);
	return open_taps < 0 ? open_taps : open_taps > taps ? -ENODEV : 0;
}

static int xen_describe(void *xen, uint32_t domid, uint64_t memory_bytes,
			const struct xen_disks *disks, struct xen_domain *out,
			char *err, size_t err_bytes)
{
	struct xen *x = xen;
	libxl_domain_config c;
	int rc;

	x->log.first[0] = '\0';
	libxl_domain_config_init(&c);
	if (libxl_retrieve_domain_configuration(x->ctx, domid, &c, NULL) != 0) {
		rc = xen_bad(x, err, err_bytes, "its configuration cannot be retrieved");
		goto out;
	}
	rc = xen_libxl_check(x, &c, memory_bytes, disks, err, err_bytes);
	if (rc < 0)
		goto out;
	rc = find_vifs(x, domid, &c, &out->vifs);
	if (rc == -ENODEV)
		set_err(err, err_bytes, rc, "one of its NICs cannot be found in dom0, and so not be "
			"gated: list it in vif, and rename it only by vifname");
	else if (rc < 0)
		set_err(err, err_bytes, rc, "cannot list the NICs of its device model: %s",
			strerror(-rc));
	if (rc < 0)
		goto out;
	out->several_interfaces = c.num_nics > 1 || c.nics[0].nictype == LIBXL_NIC_TYPE_VIF_IOEMU;
	out->no_reboot = c.on_reboot == LIBXL_ACTION_ON_SHUTDOWN_DESTROY;
	out->config = libxl_domain_config_to_json(x->ctx, &c);
	if (out->config == NULL)
		rc = xen_bad(x, err, err_bytes, "its configuration cannot be "
			     "written");
out:
	libxl_domain_config_dispose(&c);
	return rc;
}

static void mark_path(char path[64], uint32_t domid)
{
	snprintf(path, 64, "/libxl/%u/remus-ha", domid);
}

static int xen_mark(void *xen, uint32_t domid)
{
	struct xen *x = xen;
	char path[64];

	mark_path(path, domid);
	return xs_write(x->xs, XBT_NULL, path, "1", 1) ? 0 : -EIO;
}

int xen_libxl_marked(void *xen, uint32_t domid)
{
	struct xen *x = xen;
	char path[64], *value;
	unsigned int n;

	mark_path(path, domid);
	value = xs_read(x->xs, XBT_NULL, path, &n);
	if (value == NULL)
		return errno == ENOENT ? 0 : -EIO;
	free(value);
	return 1;
}

/* 1, 0 or -errno.  Xen counts pauses, and refuses to unpause a domain that has none. */
static int is_paused(struct xen *x, uint32_t domid)
{
	libxl_dominfo info;
	int rc;

	libxl_dominfo_init(&info);
	rc = libxl_domain_info(x->ctx, &info, domid) == 0 ? info.paused : -EIO;
	libxl_dominfo_dispose(&info);
	return rc;
}

static int xen_pause(void *xen, uint32_t domid)
{
	struct xen *x = xen;
	int paused = is_paused(x, domid);

	if (paused != 0)
		return paused < 0 ? paused : 0;
	return libxl_domain_pause(x->ctx, domid, NULL) == 0 ? 0 : -EIO;
}

static int xen_unpause(void *xen, uint32_t domid)
{
	struct xen *x = xen;
	int paused = is_paused(x, domid);

	if (paused != 1)
		return paused;
	if (xen_libxl_lacks_emulator(x, domid)) /* libxl would fail to tell it */
		return xc_domain_unpause(x->xc, domid) == 0 ? 0 : -EIO;
	return libxl_domain_unpause(x->ctx, domid, NULL) == 0 ? 0 : -EIO;
}

static int xen_rename(void *xen, uint32_t domid, const char *old,
		      const char *name)
{
	struct xen *x = xen;

	return libxl_domain_rename(x->ctx, domid, old, name) == 0 ? 0 : -EIO;
}

static int xen_powerdown(void *xen, uint32_t domid, char *err, size_t err_bytes)
{
	struct xen *x = xen;
	int r;

	x->log.first[0] = '\0';
	r = libxl_domain_shutdown(x->ctx, domid, NULL);
	if (r == ERROR_NOPARAVIRT) /* as xl shutdown -F */
		r = libxl_send_trigger(x->ctx, domid, LIBXL_TRIGGER_POWER, 0, NULL);
	return r == 0 ? 0 : xen_bad(x, err, err_bytes, "cannot ask the guest to shut down");
}

static int xen_reset(void *xen, uint32_t domid, char *err, size_t err_bytes)
{
	struct xen *x = xen;

	if (xc_domain_shutdown(x->xc, domid, SHUTDOWN_reboot) == 0)
		return 0;
	return set_err(err, err_bytes, -EIO, "Xen refuses: %s", strerror(errno));
}

static int xen_destroy(void *xen, uint32_t domid)
{
	struct xen *x = xen;

	return libxl_domain_destroy(x->ctx, domid, NULL) == 0 ? 0 : -EIO;
}

static const struct xen_ops libxl_ops = {
	.version = xen_version,
	.open = xen_open,
	.close = xen_close,
	.find = xen_libxl_find,
	.list = xen_libxl_list,
	.create = xen_create,
	.create_again = xen_libxl_create_again,
	.inspect = xen_libxl_inspect,
	.lacks_emulator = xen_libxl_lacks_emulator,
	.awaits_drivers = xen_libxl_awaits_drivers,
	.describe = xen_describe,
	.mark = xen_mark,
	.marked = xen_libxl_marked,
	.pause = xen_pause,
	.unpause = xen_unpause,
	.rename = xen_rename,
	.powerdown = xen_powerdown,
	.reset = xen_reset,
	.announce = xen_libxl_announce,
	.destroy = xen_destroy,
	.life = xen_libxl_life,
	.suspend = xen_libxl_suspend,
	.resume = xen_libxl_resume,
	.save = xen_libxl_save,
	.restore = xen_libxl_restore,
	.restore_saved = xen_libxl_restore_saved,
	.create_trial = xen_libxl_create_trial,
	.emulator = xen_libxl_emulator,
};

const struct xen_ops *const xen_libxl = &libxl_ops;

#else

#include "xen_ops.h"

const struct xen_ops *const xen_libxl = NULL;

#endif
