/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_plug.h - the QMP commands that plug or unplug a device.  Pure.
 *
 * A device is made from the arguments that it has on QEMU's command line, because a takeover
 * builds it from those.
 */
#ifndef REMUS_QEMU_PLUG_H
#define REMUS_QEMU_PLUG_H

#include <jansson.h>

#include "driver_hotplug.h"
#include "qemu_cmdline.h"

#define QEMU_PLUG_STEPS_MAX (8 + VM_QUEUES_MAX)

enum qemu_plug_kind {
	QEMU_PLUG_PREPARES = 0, /* the guest does not see it */
	QEMU_PLUG_PASSES_FD,	/* the same, and it takes the descriptor */
	QEMU_PLUG_RELEASES,	/* the same; there may be nothing to release */
	QEMU_PLUG_CLOSES_FD,	/* as RELEASES, and also after a failure */
	QEMU_PLUG_ASKS,		/* the guest is asked to let go */
	QEMU_PLUG_ADDS,		/* the guest has the device from now on */
	QEMU_PLUG_REMOVES,
};

struct qemu_plug {
	unsigned int n;
	bool incomplete; /* out of memory */
	struct qemu_plug_step {
		const char *name;
		json_t *args;
		enum qemu_plug_kind kind;
	} step[QEMU_PLUG_STEPS_MAX];
};

/* Each appends to `p`, which begins all zero.  A NIC and a read-only image need a descriptor: QEMU
 * has given up root, and may not be able to open the file. */
void qemu_plug_add(struct qemu_plug *p, const struct qemu_start *s, struct driver_device dev,
		   unsigned int bootindex);
void qemu_plug_remove(struct qemu_plug *p, const struct vm_config *c, struct driver_device dev);
/* Closes the disk or socket of a device that the guest does not have. */
void qemu_plug_release(struct qemu_plug *p, const struct vm_config *c, struct driver_device dev);
void qemu_plug_free(struct qemu_plug *p);

/* Is this error of QEMU's no failure of the step? */
bool qemu_plug_harmless(enum qemu_plug_kind kind, const char *why);

#endif
