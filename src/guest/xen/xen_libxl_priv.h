/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_libxl_priv.h - what the parts of xen_libxl.c share; nobody else includes
 * it.
 *
 *   xen_libxl.c           domains: find, make, look at, destroy
 *   xen_libxl_check.c     can one be protected?
 *   xen_libxl_emulator.c  the process of its device model
 *   xen_libxl_list.c      what tells one from another
 *   xen_libxl_restore.c   one from a stored configuration
 *   xen_libxl_save.c      checkpoints of one
 */
#ifndef REMUS_XEN_LIBXL_PRIV_H
#define REMUS_XEN_LIBXL_PRIV_H

#include <libxl.h>
#include <xenctrl.h>
#include <xenguest.h>
#include <xenstore.h>
#include <xentoollog.h>

#include "xen_ops.h"

#define XEN_QMP_SOCKET "/var/run/xen/qmp-libxl-%u"

struct logger {
	xentoollog_logger vtable; /* first */
	char first[200]; /* error since it was cleared; the later ones are its consequences */
};

struct xen {
	struct logger log;
	libxl_ctx *ctx;
	xc_interface *xc;
	struct xs_handle *xs;
	bool emulator_known; /* of the one guest that a helper has */
	int emulator_fd;     /* a pidfd; -1: it has no device model */
};

/* `what`, and the first error that the libraries told; -EIO. */
int xen_bad(struct xen *x, char *err, size_t err_bytes, const char *what);

int xen_forget_content(const struct xen_disks *disks, char *err, size_t err_bytes);
/* Of a domain that exists.  A takeover depends on it too. */
int xen_libxl_check(struct xen *x, const libxl_domain_config *c, uint64_t memory_bytes,
		    const struct xen_disks *disks, char *err, size_t err_bytes);
void xen_libxl_identify(const libxl_domain_config *c, struct xen_needs *out); /* uuid and mac */
int xen_libxl_is_hvm(struct xen *x, uint32_t domid); /* 1, 0 or -errno */
int xen_libxl_trim_log(struct xen *x, uint32_t domid, char *err, size_t err_bytes);
int xen_libxl_count_taps(struct xen *x, uint32_t domid); /* or -errno */

/* ---- members of struct xen_ops ---- */

int xen_libxl_find(void *xen, const char *name, uint32_t *domid);
int xen_libxl_list(void *xen, json_t *all, char *err, size_t err_bytes);
int xen_libxl_marked(void *xen, uint32_t domid);
int xen_libxl_inspect(void *xen, const char *cfg, const char *name, struct xen_needs *out,
		      char *err, size_t err_bytes);
int xen_libxl_create_again(void *xen, const char *config, const char *name,
			   const struct xen_disks *disks, uint32_t *domid, char *err,
			   size_t err_bytes);
int xen_libxl_create_trial(void *xen, const char *config, const char *name, uint32_t *domid,
			   char *err, size_t err_bytes);
int xen_libxl_restore(void *xen, const char *config, const char *name, int fd, bool checkpoints,
		      uint32_t *domid, char *err, size_t err_bytes);
int xen_libxl_restore_saved(void *xen, const char *path, const char *name,
			    const struct xen_disks *disks, uint32_t *domid, char *err,
			    size_t err_bytes);
int xen_libxl_emulator(void *xen, uint32_t domid, struct xen_emulator_id *out, char *err,
		       size_t err_bytes);
bool xen_libxl_lacks_emulator(void *xen, uint32_t domid);
enum xen_life xen_libxl_life(void *xen, uint32_t domid);
bool xen_libxl_awaits_drivers(void *xen, uint32_t domid);
int xen_libxl_suspend(void *xen, uint32_t domid, bool (*waits)(void *ctx), void *ctx);
int xen_libxl_announce(void *xen, uint32_t domid, char *err, size_t err_bytes);
int xen_libxl_resume(void *xen, uint32_t domid);
int xen_libxl_save(void *xen, uint32_t domid, int fd,
		   const struct xen_save_calls *calls, void *ctx, char *err,
		   size_t err_bytes);

#endif
