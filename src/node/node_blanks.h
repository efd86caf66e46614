/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_blanks.h - the blank disk files that a change of the configuration creates on this node.
 *
 *	recorded ─prepare─▶ .remus-ID.N, and the disk's path as its second name ─commit─▶ the path alone
 *	                      '─forget─▶ neither
 *
 * The record comes first, so whoever settles the change finds the files.  A link replaces nothing, and
 * the hidden name proves that the file at the path is the change's own (S15).
 *
 * Each int is 0, or -errno with a line.
 */
#ifndef REMUS_NODE_BLANKS_H
#define REMUS_NODE_BLANKS_H

#include <jansson.h>

#include "vm_config.h"

/* `wanted` is a request's list of blank_wish, or NULL.  Appends what this node would
 * create to `blanks`, and sets those disks' bits in *disks. */
int node_blanks_plan(const struct vm_config *cfg, const json_t *wanted, json_t *blanks,
		     uint32_t *disks, char *err, size_t err_bytes);

/* These take the recorded change, whose member "blanks" is that list, and can be repeated.  After a
 * failure of the first, the caller discards. */
int node_blanks_create(const json_t *change, char *err, size_t err_bytes);
int node_blanks_keep(const json_t *change, char *err, size_t err_bytes);
int node_blanks_discard(const json_t *change, char *err, size_t err_bytes);

#endif
