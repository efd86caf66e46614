/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_orphan.h - a domain or a checkpoint while no remusd has it.
 *
 * After a crash the kernel's plug goes on holding the guest's output, and its block devices wait for the
 * next store.  So the keeper (keeper.h) only has to pause the domain.
 */
#ifndef REMUS_XEN_ORPHAN_H
#define REMUS_XEN_ORPHAN_H

#include <stdatomic.h>

#include "keeper.h"
#include "xen_ops.h"

struct xen_note {
	_Atomic(enum kept_memory) memory; /* with MEMORY_RESTS, KEEPER_RAM is the image */
	uint64_t image_bytes;
	uint32_t domid; /* with MEMORY_RUNS */
	bool arrives;	/* the guest may still be xl's (arrival.h) */
};

/* Blocks for as long as the last helper lives.  0; -ESRCH: the guest has ended; after another -errno,
 * call it again.  Both with a line. */
int xen_orphan_pause(const struct xen_ops *ops, const struct vm_config *c, uint32_t domid,
		     char *err, size_t err_bytes);
/* The file of `xl save` that `remusctl adopt` offers. */
const char *xen_saved_path(const struct vm_config *c, char path[PATH_MAX]);

#endif
