/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_old.h - the image as it was in one instant, for a writer that was forked then.
 *
 * The image is shared memory, since what the peer sends is read by another process
 * (intake_apart.h): fork() does not keep it as it was.  So whoever changes a page puts the
 * old one aside first, and the writer, when it has copied a page, looks whether that was
 * done meanwhile:
 *
 *	remusd   old page aside, its bit, the new page
 *	writer   a copy of the page, the bit: not set, and the copy is of the old page
 */
#ifndef REMUS_XEN_OLD_H
#define REMUS_XEN_OLD_H

#include <stdint.h>

#include "page.h"

struct xen_old;

/* `image`: npages pages, outlives it.  Needs memory only for what is put aside.  0 or
 * -ENOMEM. */
int xen_old_new(struct xen_old **out, const uint8_t *image, uint64_t npages);
void xen_old_free(struct xen_old *o); /* NULL is allowed */

/* The instant: before the fork. */
void xen_old_begin(struct xen_old *o);
/* This page is about to change. */
void xen_old_keep(struct xen_old *o, gfn_t page);
/* The writer has ended. */
void xen_old_end(struct xen_old *o);

/* The writer: `pages` pages from `first` on, as they were. */
void xen_old_read(const struct xen_old *o, gfn_t first, uint64_t pages, uint8_t *out);

#endif
