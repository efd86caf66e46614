/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_view.h - how far a store is with its epochs: the request `status` of remus-store(8). */
#ifndef REMUS_STORE_VIEW_H
#define REMUS_STORE_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#define STORE_VIEW_POLL_MS 10

struct store_view {
	bool held, through; /* neither: it is a backup's */
	uint64_t sealed, committed, settled;
};

/* `store` is a connection to its control socket, and the deadline is of now_mono_ns().
 * False: no valid reply came in time.  One may still come, so ask nothing else there. */
bool store_view_ask(int store, uint64_t deadline_ns, struct store_view *v);

#endif
