/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * own_store.h - the store, in this process, while no remusd has one.
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_OWN_STORE_H
#define REMUS_OWN_STORE_H

#include <limits.h>

#include "store.h"
#include "vm_config.h"

#define PRESERVED_HERE "a preserved guest waits here for the next remusd: start remusd first"

struct own_store {
	struct store *s;
	char state[PATH_MAX];
};

/* A descriptor.  While it is open, remusd starts no store. */
int own_store_lock(const struct vm_config *cfg, char *err, size_t err_bytes);
int own_store_open(struct own_store *o, const struct vm_config *cfg, char *err, size_t err_bytes);
/* Both of these on any node, with what ctl_disks_summary() does.  Returns the lock. */
[[nodiscard]] int own_store_open_here(struct own_store *o, const struct vm_config *cfg,
				      bool for_use, struct disk_summary *out, char *err,
				      size_t err_bytes);
/* Returns `rc`, the result of what was done with the store, and explains it. */
int own_store_close(struct own_store *o, int rc, char *err, size_t err_bytes);

/* Applies the journal and checks the disks, as a store does when it starts.  They are not shared,
 * and no remusd runs.  With `for_use` the files then have what the summary says, also after a resync
 * that was cut.  0, or -errno with a line. */
int ctl_disks_summary(const struct vm_config *cfg, bool for_use, struct disk_summary *out,
		      char *err, size_t err_bytes);

#endif
