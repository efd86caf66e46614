/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_ops.h - what the helper asks of Xen.
 *
 * All of it may block, so remusd itself calls only
 * version().  Each returns 0 or -errno, with a line in `err` where there is
 * one.  xen_libxl.c is the real one; tests have their own.
 */
#ifndef REMUS_XEN_OPS_H
#define REMUS_XEN_OPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "guest_vifs.h"
#include "xen_disks.h"
#include "xen_needs.h"

/* The device model of an HVM guest.  All zero: there is none. */
struct xen_emulator_id {
	unsigned int major, minor;
	char path[256];
};

/* So often a domain is looked at while it is waited for. */
#define XEN_LOOK_MS 200

struct xen_domain {
	struct guest_vifs vifs;
	char *config; /* JSON of libxl; who called frees it */
	bool several_interfaces; /* as xen_vif_has_several() */
	bool no_reboot; /* on_reboot = "destroy" */
};

enum xen_life {
	XEN_LIFE_UNKNOWN = 0, /* Xen does not say: the domain counts as there (S6) */
	XEN_LIFE_THERE,	      /* running or paused */
	XEN_LIFE_SUSPENDED,
	/* The guest will never run again in this domain. */
	XEN_LIFE_POWERED_OFF,
	XEN_LIFE_REBOOTED,
	XEN_LIFE_CRASHED,
	XEN_LIFE_WATCHDOG, /* its own has fired */
	XEN_LIFE_DESTROYED,
};

static inline bool xen_life_is_over(enum xen_life life)
{
	return life >= XEN_LIFE_POWERED_OFF;
}

/* Called from save(), in the helper.  See xc_domain_save(). */
struct xen_save_calls {
	/* A round of the live copy is over; `rounds` were.  1: go on with
	 * another one, 0: suspend and copy the rest, < 0: give up. */
	int (*live)(void *ctx, unsigned int rounds);
	/* All of these: 1: go on, else give up. */
	int (*suspend)(void *ctx);  /* suspend the domain */
	int (*postcopy)(void *ctx); /* its pages are in the stream: resume it */
	int (*checkpoint)(void *ctx); /* wait until the next one is due */
};

struct xen_ops {
	/* "4.17", and what else must be equal for a guest to go on. */
	int (*version)(char *out, size_t bytes, char *err, size_t err_bytes);

	int (*open)(void **xen, char *err, size_t err_bytes);
	void (*close)(void *xen);

	/* The domain of that name, or -ENOENT: there is certainly none. */
	int (*find)(void *xen, const char *name, uint32_t *domid);
	/* Appends each domain but dom0 to the array, as xen_twin.h describes it. */
	int (*list)(void *xen, json_t *all, char *err, size_t err_bytes);
	/* What a domain of that xl.cfg would need; with NULL, the running one.  It changes nothing.
	 * -EOPNOTSUPP: it cannot be protected; -ENODATA: xl does not tell. */
	int (*inspect)(void *xen, const char *cfg, const char *name, struct xen_needs *out,
		       char *err, size_t err_bytes);
	/* From an xl.cfg, which must have these disks; paused. */
	int (*create)(void *xen, const char *cfg, const char *name,
		      const struct xen_disks *disks, uint32_t *domid, char *err,
		      size_t err_bytes);
	/* The same from the configuration that describe() gave, as xl does at a reboot. */
	int (*create_again)(void *xen, const char *config, const char *name,
			    const struct xen_disks *disks, uint32_t *domid, char *err,
			    size_t err_bytes);
	/* A paused domain that starts the same device model, with no writable disk and in no network.
	 * -ENODEV: that configuration has none. */
	int (*create_trial)(void *xen, const char *config, const char *name, uint32_t *domid,
			    char *err, size_t err_bytes);
	int (*emulator)(void *xen, uint32_t domid, struct xen_emulator_id *out, char *err,
			size_t err_bytes);
	/* It has certainly died.  Cheap; for one domain only. */
	bool (*lacks_emulator)(void *xen, uint32_t domid);
	/* What it is; -EOPNOTSUPP when it is none that we can protect. */
	int (*describe)(void *xen, uint32_t domid, uint64_t memory_bytes,
			const struct xen_disks *disks, struct xen_domain *out,
			char *err, size_t err_bytes);
	/* Our mark. */
	int (*mark)(void *xen, uint32_t domid);
	int (*marked)(void *xen, uint32_t domid); /* 1, 0 or -errno */

	/* Both succeed if the domain is in that state already. */
	int (*pause)(void *xen, uint32_t domid);
	int (*unpause)(void *xen, uint32_t domid);
	int (*rename)(void *xen, uint32_t domid, const char *old,
		      const char *name);
	/* These three are for a guest that runs. */
	int (*powerdown)(void *xen, uint32_t domid, char *err, size_t err_bytes);
	int (*reset)(void *xen, uint32_t domid, char *err, size_t err_bytes); /* it stops for good */
	int (*announce)(void *xen, uint32_t domid, char *err, size_t err_bytes); /* its emulated NICs */
	int (*destroy)(void *xen, uint32_t domid);
	enum xen_life (*life)(void *xen, uint32_t domid);

	/* The guest would have to suspend by itself, and has connected none of its vifs yet.  False if
	 * Xen does not say. */
	bool (*awaits_drivers)(void *xen, uint32_t domid);
	/* Calls waits() every XEN_LOOK_MS, and gives up if that returns false.  After a failure the
	 * guest may still suspend, at any time. */
	int (*suspend)(void *xen, uint32_t domid, bool (*waits)(void *ctx), void *ctx);
	int (*resume)(void *xen, uint32_t domid);
	/* A stream of libxl with checkpoints goes to fd: an epoch is whole in
	 * there before its postcopy() is called, with what libxl's layer has
	 * behind libxc's CHECKPOINT.  Returns when a call gave up, or something
	 * failed. */
	int (*save)(void *xen, uint32_t domid, int fd,
		    const struct xen_save_calls *calls, void *ctx, char *err,
		    size_t err_bytes);
	/* Read a stream of libxl; with checkpoints it is one of those, until
	 * it ends behind one.  The domain is called `name`, and is paused.  On
	 * failure there is none. */
	int (*restore)(void *xen, const char *config, const char *name, int fd,
		       bool checkpoints, uint32_t *domid, char *err,
		       size_t err_bytes);
	/* The same from a file of `xl save`, with the store's devices in the place of its disks. */
	int (*restore_saved)(void *xen, const char *path, const char *name,
			     const struct xen_disks *disks, uint32_t *domid, char *err,
			     size_t err_bytes);
};

/* NULL in a build without libxenlight. */
extern const struct xen_ops *const xen_libxl;

#endif
