/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tracker_log.h - what the trackers ring and log need before QEMU starts. */
#ifndef REMUS_TRACKER_LOG_H
#define REMUS_TRACKER_LOG_H

#include "log_wire.h"
#include "rpc.h"
#include "tracker.h"

/* The size of the channel's bulk area, for a RAM file of `npages`. */
size_t tracker_log_bulk_bytes(uint64_t npages);

/* Asks the library for the log that `want`, the key tracker, allows.  `c` may be NULL. */
void tracker_log_ask(struct rpc *c, const char *want, const uint64_t pages[LOG_PARTS]);

/* What the library has proven.  `c` may be NULL. */
enum log_kind tracker_log_kind(const struct rpc *c);

#endif
