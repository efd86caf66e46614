/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unfit_kind.h - what a failed check of fitness.h means.  Its sentence is only for people. */
#ifndef REMUS_UNFIT_KIND_H
#define REMUS_UNFIT_KIND_H

#include <stdbool.h>

/* The numbers are on the wire. */
enum unfit_kind {
	UNFIT_NOT = 0,
	UNFIT_FOR_TAKEOVER = 1,	 /* of any sort */
	UNFIT_FOR_FAILOVER = 2,	 /* only if the primary's host fails */
	UNFIT_DISKS_CHANGED = 3, /* another program may have changed that node's disks */
	UNFIT_DISKS_DIFFER = 4,	 /* a verification has found that */
	UNFIT_FOR_SEATS = 5,	 /* for a failover, until the primary seats a witness again */
	UNFIT_KINDS
};

static inline bool unfit_for_switchover(enum unfit_kind kind)
{
	return kind != UNFIT_NOT && kind != UNFIT_FOR_FAILOVER && kind != UNFIT_FOR_SEATS;
}

/* The status member unfit_kind.  An unknown word is UNFIT_FOR_TAKEOVER. */
const char *unfit_kind_to_str(enum unfit_kind kind);
enum unfit_kind unfit_kind_from_str(const char *word);

#endif
