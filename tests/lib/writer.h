/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * writer.h - the page through which writer_ctl.c commands the guest of writer_guest.c.
 *
 * The guest writes to this page all the time, so a tracker reports it although an order is
 * written from outside.
 */
#ifndef REMUS_WRITER_H
#define REMUS_WRITER_H

#include <stdint.h>

#define WRITER_MAILBOX 0x200000 /* its address, and its offset in the RAM file */
#define WRITER_FIRST_PAGE 1024	/* orders leave the pages below it alone */

enum writer_verb {
	WRITER_SCATTER, /* until the next order: `words` of a random page, then `spins` */
	WRITER_FILL,	/* once: `words` of every `stride`th page */
	WRITER_SUM,	/* once: set `excess` */
	WRITER_HALT,	/* for ever */
};

struct writer_order {
	uint64_t verb;
	uint64_t pages;	    /* how many it applies to */
	uint64_t low_pages; /* of the RAM, below the hole that ends at 4 GiB */
	uint64_t words;	    /* of 8 random bytes; a power of two up to 512, or 0 */
	uint64_t stride, spins;
};

struct writer_mailbox {
	struct writer_order order;
	uint64_t given; /* counts the orders; raised after `order` is complete */
	uint64_t done;	/* `given`, once that order is done, or a scatter has begun */
	uint64_t steps; /* rises whenever the vCPU runs */
	/* The sum of all words, less what scatters have added.  Only a fill or a lost write
	 * changes it. */
	uint64_t excess;
};

#endif
