/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_formers.h - the primary hands its former copies (formers.h) to a backup whose disks
 * have just become whole, for the guest may be there when such a node comes back:
 *
 *	DISK_END of the copy ─▶ (FORMER_MARKS ... FORMER) for each ─▶ the next epoch
 *
 * What is lost of this costs a whole copy one day, and nothing else.
 */
#ifndef REMUS_STORE_FORMERS_H
#define REMUS_STORE_FORMERS_H

#include "store_send.h"

int store_formers_send(struct sending *x);

/* Zeroes at the beginning of a link. */
struct former_coming {
	bool begun;
	unsigned int place;
	uint64_t digest;
};

/* One of the two words; `disks` is held.  0, -EBADMSG or as in formers.h. */
int store_formers_take(struct store *s, struct former_coming *c, const struct word *w);

#endif
