/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_page.h - memory that remusd and its store share, for what cannot wait for a request. */
#ifndef REMUS_STORE_PAGE_H
#define REMUS_STORE_PAGE_H

#include <stdint.h>

/* During an upgrade the two may be of different versions: add members at the end, and let 0 mean
 * "not told". */
struct store_page {
	/* By the store.  Not 0; grows when a write of the guest's begins, and when a write or flush
	 * ends. */
	_Atomic uint64_t count;
	/* By remusd.  Not 0 from before it asks for a pause until the guest runs again: QEMU's own
	 * flush may reach the store before a request that was sent earlier.  After a handover the store
	 * clears it, when a guest is to run here. */
	_Atomic uint64_t paused;
};

#endif
