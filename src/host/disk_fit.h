/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_fit.h - can this host serve a machine's disks?  Part of host_fit.h. */
#ifndef REMUS_DISK_FIT_H
#define REMUS_DISK_FIT_H

#include <stdbool.h>

#include "host_fit.h"

/* `runs`: the machine's remusd does, and has its disks open.  Only looks, as host_fit(). */
void disk_fit(const struct vm_config *c, int self, bool runs, host_fit_fn *tell,
	      void *ctx);
/* A note with the size of each replicated disk, for who sets up the other node.  disk_fit() reports
 * those that cannot be read. */
void disk_tell_sizes(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx);
/* A note for each disk with content that the first sync may refuse to overwrite. */
void disk_tell_unknown(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx);

#endif
