/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_still.h - a moment in which the sizes of a store's disks may change: no write is under way,
 * no snapshot, and no link that is comparing or copying, since these have tables of the old sizes.
 */
#ifndef REMUS_STORE_STILL_H
#define REMUS_STORE_STILL_H

#include "store_priv.h"

/* `changing` is held; takes `accepting`, `disks`, and `epochs` for writing.  A link that is not
 * steady is ended, and the next one resumes its copy.  0, or -errno with a line and no lock. */
int store_still_begin(struct store *s, char *err, size_t err_bytes);
void store_still_end(struct store *s);

#endif
