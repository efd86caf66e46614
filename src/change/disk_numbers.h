/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_numbers.h - a disk keeps its number when the lines around it change.
 *
 * The store knows a disk's history by its number, and a line without one counts on from the lines before it.
 * A disk with another number is treated as replaced, and the guest does not boot.
 */
#ifndef REMUS_DISK_NUMBERS_H
#define REMUS_DISK_NUMBERS_H

#include "node/node_group.h"

/* Adds number=N to the lines of `wanted` that need it after `before`.  `created` has a bit for each
 * index whose file is yet to be created.  0, or -errno with a line. */
int disk_numbers_keep(struct config_doc *wanted, const struct vm_config *before, uint32_t created,
		      struct node_group *g, char *err, size_t err_bytes);

#endif
