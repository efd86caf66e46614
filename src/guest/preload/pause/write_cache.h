/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * write_cache.h - a disk's write cache stays off after a takeover, if the guest had turned it off.
 * Such a guest sends no flushes.
 */
#ifndef REMUS_WRITE_CACHE_H
#define REMUS_WRITE_CACHE_H

#include <stdint.h>

/* For rpc_page.uncached, by which the next QEMU sets its caches before its guest first runs. */
uint32_t write_caches_off(void);

#endif
