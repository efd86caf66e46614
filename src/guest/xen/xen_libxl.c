/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_libxl.c - Xen as it is: libxenlight, libxenguest, xenstore.
 *
 * What they have to say goes to stderr, the helper's log; the last error of it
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
	if (level >= XTL_ERROR)
		snprintf(log->last, sizeof(log->last), "%.150s%s%.40s", line,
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
		       x->log.last[0] != '\0' ? ": " : "", x->log.last);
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
	free(x);
}

static int xen_open(void **xen, char *err, size_t err_bytes)
{
	struct xen *x = calloc(1, sizeof(*x));

	if (x == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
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

static int xen_find(void *xen, const char *name, uint32_t *domid)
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
static void forget_content(const struct xen_disks *disks)
{
	for (unsigned int i = 0; i < disks->n; i++) {
		int fd = open(disks->disk[i].device, O_RDONLY | O_CLOEXEC);

		if (fd >= 0) {
			ioctl(fd, BLKFLSBUF, 0);
			close(fd);
		}
	}
}

static int xen_create(void *xen, const char *cfg, const char *name,
		      const struct xen_disks *disks, uint32_t *domid, char *err,
		      size_t err_bytes)
{
	char line[16384] = "";
	int rc = disk_line(cfg, disks, line, sizeof(line), err, err_bytes);

	if (rc < 0)
		return rc;
	forget_content(disks);
	if (run_xl(cfg, name, disks->n == 0 ? "" : line) < 0)
		return set_err(err, err_bytes, -EIO, "xl create %s failed; the "
			       "log says why", cfg);
	if (xen_find(xen, name, domid) < 0)
		return set_err(err, err_bytes, -EIO, "xl create %s did not create domain %s",
			       cfg, name);
	return 0;
}

static int unfit(char *err, size_t err_bytes, const char *why)
{
	return set_err(err, err_bytes, -EOPNOTSUPP, "%s", why);
}

static bool is_on(libxl_defbool b)
{
	return !libxl_defbool_is_default(b) && libxl_defbool_val(b);
}

static int check_hvm(const libxl_domain_config *c, char *err, size_t err_bytes)
{
	const libxl_domain_build_info *b = &c->b_info;

	/* Where nobody chose one, none is said. */
	if (b->device_model_version ==
		    LIBXL_DEVICE_MODEL_VERSION_QEMU_XEN_TRADITIONAL ||
	    is_on(b->device_model_stubdomain))
		return unfit(err, err_bytes,
			     "its device model is not QEMU in dom0, the only one whose state is "
			     "replicated");
	if (is_on(b->nested_hvm) || is_on(b->u.hvm.nested_hvm))
		return unfit(err, err_bytes, "it has nestedhvm, whose state "
			     "Xen does not save");
	return 0;
}

static int check_kind(struct xen *x, const libxl_domain_config *c, char *err,
		      size_t err_bytes)
{
	libxl_physinfo p;
	bool shadow;

	if (c->c_info.type == LIBXL_DOMAIN_TYPE_PVH)
		return 0;
	if (c->c_info.type == LIBXL_DOMAIN_TYPE_HVM)
		return check_hvm(c, err, err_bytes);
	if (c->c_info.type != LIBXL_DOMAIN_TYPE_PV)
		return unfit(err, err_bytes, "a guest of unknown type");
	libxl_physinfo_init(&p);
	if (libxl_get_physinfo(x->ctx, &p) != 0)
		return xen_bad(x, err, err_bytes, "cannot query the hypervisor's capabilities");
	shadow = p.cap_shadow;
	libxl_physinfo_dispose(&p);
	if (!shadow)
		return unfit(err, err_bytes, "this hypervisor has no shadow "
			     "paging: PV guests cannot be checkpointed; use "
			     "type=\"pvh\"");
	return 0;
}

static int check_disks(const libxl_domain_config *c, const struct xen_disks *disks,
		       char *err, size_t err_bytes)
{
	unsigned int stored = 0;

	for (int i = 0; i < c->num_disks; i++) {
		const libxl_device_disk *d = &c->disks[i];

		if (d->pdev_path != NULL && xen_disks_find(disks, d->pdev_path) >= 0)
			stored++;
		else if (d->readwrite)
			return set_err(err, err_bytes, -EOPNOTSUPP, "it can write to its "
				       "disk %s, which is not replicated: name that with "
				       "the key 'disk', and let remusctl start the domain",
				       d->pdev_path != NULL ? d->pdev_path : "");
	}
	return stored == disks->n ? 0 :
		unfit(err, err_bytes,
		      "its disks differ from the configuration: shut it down, and let remusctl "
		      "start it");
}

static int check_devices(const libxl_domain_config *c, const struct xen_disks *disks,
			 char *err, size_t err_bytes)
{
	int rc = check_disks(c, disks, err, err_bytes);

	if (rc < 0)
		return rc;
	if (c->num_pcidevs > 0 || c->num_rdms > 0 || c->num_dtdevs > 0 ||
	    c->num_usbctrls > 0 || c->num_usbdevs > 0)
		return unfit(err, err_bytes, "it has a passed-through host device");
	if (c->num_vtpms > 0 || c->num_p9s > 0 || c->num_pvcallsifs > 0 ||
	    c->num_vdispls > 0 || c->num_vsnds > 0)
		return unfit(err, err_bytes, "it has a device whose state is "
			     "not replicated");
#ifdef HAVE_LIBXL_DOMAIN_CONFIG_NUM_VIRTIOS
	if (c->num_virtios > 0)
		return unfit(err, err_bytes, "it has a virtio device, whose state is not replicated");
#endif
	if (c->num_nics < 1 || c->num_nics > VM_NICS_MAX)
		return set_err(err, err_bytes, -EOPNOTSUPP, "it has %d vifs, and must have 1 to %d",
			       c->num_nics, VM_NICS_MAX);
	return 0;
}

static int check(struct xen *x, const libxl_domain_config *c, uint64_t memory_bytes,
		 const struct xen_disks *disks, char *err, size_t err_bytes)
{
	int rc = check_kind(x, c, err, err_bytes);

	if (rc == 0)
		rc = check_devices(c, disks, err, err_bytes);
	if (rc == 0 && c->b_info.max_memkb > memory_bytes / 1024)
		rc = set_err(err, err_bytes, -EOPNOTSUPP,
			     "it has up to %llu MiB of memory, and the configuration says %llu",
			     (unsigned long long)c->b_info.max_memkb / 1024,
			     (unsigned long long)memory_bytes >> 20);
	return rc;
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

/* PV drivers unplug the emulated NICs, whose TAPs are then gone for good. */
static int find_vifs(uint32_t domid, const libxl_domain_config *c, struct guest_vifs *out)
{
	*out = (struct guest_vifs){ .n = (unsigned int)c->num_nics };
	for (unsigned int i = 0; i < out->n; i++)
		if (find_interface(domid, &c->nics[i], "", out->vif[i].name) != 1 ||
		    find_interface(domid, &c->nics[i], "-emu", out->vif[i].emulated) < 0)
			return -ENODEV;
	return 0;
}

static int xen_describe(void *xen, uint32_t domid, uint64_t memory_bytes,
			const struct xen_disks *disks, struct xen_domain *out,
			char *err, size_t err_bytes)
{
	struct xen *x = xen;
	libxl_domain_config c;
	int rc;

	libxl_domain_config_init(&c);
	if (libxl_retrieve_domain_configuration(x->ctx, domid, &c, NULL) != 0) {
		rc = xen_bad(x, err, err_bytes, "its configuration cannot be retrieved");
		goto out;
	}
	rc = check(x, &c, memory_bytes, disks, err, err_bytes);
	if (rc < 0)
		goto out;
	rc = find_vifs(domid, &c, &out->vifs);
	if (rc < 0) {
		xen_bad(x, err, err_bytes, "one of its vifs has no interface in dom0");
		goto out;
	}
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

static int xen_marked(void *xen, uint32_t domid)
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
	return libxl_domain_unpause(x->ctx, domid, NULL) == 0 ? 0 : -EIO;
}

static int xen_rename(void *xen, uint32_t domid, const char *old,
		      const char *name)
{
	struct xen *x = xen;

	return libxl_domain_rename(x->ctx, domid, old, name) == 0 ? 0 : -EIO;
}

static int xen_powerdown(void *xen, uint32_t domid)
{
	struct xen *x = xen;
	int r = libxl_domain_shutdown(x->ctx, domid, NULL);

	if (r == ERROR_NOPARAVIRT) /* as xl shutdown -F */
		r = libxl_send_trigger(x->ctx, domid, LIBXL_TRIGGER_POWER, 0, NULL);
	return r == 0 ? 0 : -EIO;
}

static int xen_reset(void *xen, uint32_t domid)
{
	struct xen *x = xen;

	return xc_domain_shutdown(x->xc, domid, SHUTDOWN_reboot) == 0 ? 0 : -EIO;
}

static int xen_destroy(void *xen, uint32_t domid)
{
	struct xen *x = xen;

	return libxl_domain_destroy(x->ctx, domid, NULL) == 0 ? 0 : -EIO;
}

/* ---- a domain from a stored configuration ---- */

static int read_config(struct xen *x, libxl_domain_config *c, const char *config,
		       const char *name, char *err, size_t err_bytes)
{
	x->log.last[0] = '\0';
	if (libxl_domain_config_from_json(x->ctx, c, config) != 0)
		return xen_bad(x, err, err_bytes, "the domain's configuration cannot be read");
	free(c->c_info.name);
	c->c_info.name = strdup(name);
	return c->c_info.name == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") : 0;
}

static int xen_create_again(void *xen, const char *config, const char *name,
			    const struct xen_disks *disks, uint32_t *domid, char *err,
			    size_t err_bytes)
{
	struct xen *x = xen;
	libxl_domain_config c;
	int rc;

	forget_content(disks);
	libxl_domain_config_init(&c);
	rc = read_config(x, &c, config, name, err, err_bytes);
	if (rc == 0 && libxl_domain_create_new(x->ctx, &c, domid, NULL, NULL) != 0)
		rc = xen_bad(x, err, err_bytes, "the domain cannot be created");
	libxl_domain_config_dispose(&c);
	return rc;
}

static int xen_restore(void *xen, const char *config, const char *name, int fd,
		       bool checkpoints, uint32_t *domid, char *err,
		       size_t err_bytes)
{
	struct xen *x = xen;
	libxl_domain_restore_params params;
	libxl_domain_config c;
	int rc;

	libxl_domain_restore_params_init(&params);
	params.checkpointed_stream = checkpoints
					     ? LIBXL_CHECKPOINTED_STREAM_REMUS
					     : LIBXL_CHECKPOINTED_STREAM_NONE;
	params.stream_version = 2;
	libxl_domain_config_init(&c);
	rc = read_config(x, &c, config, name, err, err_bytes);
	if (rc == 0 &&
	    libxl_domain_create_restore(x->ctx, &c, domid, fd, -1, &params, NULL, NULL) != 0)
		rc = xen_bad(x, err, err_bytes, "the domain cannot be restored");
	libxl_domain_config_dispose(&c);
	libxl_domain_restore_params_dispose(&params);
	return rc;
}

static const struct xen_ops libxl_ops = {
	.version = xen_version,
	.open = xen_open,
	.close = xen_close,
	.find = xen_find,
	.create = xen_create,
	.create_again = xen_create_again,
	.describe = xen_describe,
	.mark = xen_mark,
	.marked = xen_marked,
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
	.restore = xen_restore,
};

const struct xen_ops *const xen_libxl = &libxl_ops;

#else

#include "xen_ops.h"

const struct xen_ops *const xen_libxl = NULL;

#endif
