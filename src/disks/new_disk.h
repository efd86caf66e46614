/* SPDX-License-Identifier: GPL-2.0-or-later */
/* new_disk.h - remusd opens a disk that is being attached, for the confined store (store_new.h). */
#ifndef REMUS_NEW_DISK_H
#define REMUS_NEW_DISK_H

#include "store_new.h"
#include "vm_config.h"

/* All of these are about vm_config_new_disk(), on this node.  0, or -errno with a line. */

/* May it be the source: does it exist, and could the guest use it? */
int new_disk_check(const struct vm_config *c, char *err, size_t err_bytes);
/* Makes a missing file, blank. */
int new_disk_create(const struct vm_config *c, char *err, size_t err_bytes);
/* The store has noted that it equals the other node's, and it is unchanged since. */
bool new_disk_is_equal(const struct vm_config *c);

/* Opens and locks it.  new_disk_close() follows, also after an error. */
int new_disk_open(const struct vm_config *c, struct new_disk *out, char *err, size_t err_bytes);
void new_disk_close(struct new_disk *d);

#endif
