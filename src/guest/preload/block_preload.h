/* SPDX-License-Identifier: GPL-2.0-or-later */
/* block_preload.h - inside libremus-track.so: block_preload.c for the other files. */
#ifndef REMUS_BLOCK_PRELOAD_H
#define REMUS_BLOCK_PRELOAD_H

#include <stddef.h>
#include <sys/types.h>

/* The emulator maps memory.  Where that is a block which belongs into the guest's RAM file,
 * flags, descriptor and offset become those of its place there. */
void block_place(void *address, size_t len, int prot, int *flags, int *fd, off64_t *offset);
/* The emulator has built its devices: the blocks that have waited for that get their place. */
void block_place_late(void);

#endif
