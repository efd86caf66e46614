/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * resync.h - which pages does a backup have already, when no bookkeeping can tell?
 *
 *   primary                                   backup
 *   BEGIN, direct              ------------>  its epoch is void, its memory stays
 *   RESYNC: a slice, a seed    ------------>  resync_digest()
 *   resync_compare()           <------------  RESYNC_ACK: a digest of each page in use
 *   ... for all of the main memory; then the live passes send the rest
 *
 * An equal page counts as if a live pass had sent it at that moment: the tracker was started
 * before, and reports every later write.  Nothing is assumed of where the backup's memory came
 * from.
 *
 * No digest of the epoch covers a page that is not sent.  This one therefore has 128 bits, and
 * a seed that the guest cannot know; the audit (audit.h) checks the result with another.
 */
#ifndef REMUS_RESYNC_H
#define REMUS_RESYNC_H

#include "page_view.h"
#include "wire.h"

/* The slice must lie inside the view.  0, or -errno: some pages cannot be read; `out` is
 * complete all the same, and says of those that they equal nothing. */
int resync_digest(const struct page_view *v, const struct wire_resync *asked,
		  struct wire_resync_ack *out);

/* Clears the pages in `todo` that equal the backup's.  The slice must lie inside the view and
 * begin at a multiple of 64.  Pages that cannot be read stay set. */
void resync_compare(const struct page_view *v, uint64_t seed, const struct wire_resync_ack *theirs,
		    struct page_bitmap *todo);

#endif
