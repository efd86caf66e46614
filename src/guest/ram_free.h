/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ram_free.h - frees a guest's memory beside the loop.  Linux takes about 0.2 s for each gigabyte,
 * and the loop sends the heartbeats.
 */
#ifndef REMUS_RAM_FREE_H
#define REMUS_RAM_FREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Unmaps a shared mapping (or NULL) and closes its file (or -1).  A thread does that for a large
 * one; the caller does if another is being freed, or no thread can be started. */
void ram_free_beside(uint8_t *map, size_t bytes, int fd);
bool ram_is_being_freed(void);
/* Blocks until that thread has finished, for the host may have no room for a second memory. */
void ram_await_freed(void);

#endif
