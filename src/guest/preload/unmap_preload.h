/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unmap_preload.h - what unmap_preload.c has to learn from the library's mmap(). */
#ifndef REMUS_UNMAP_PRELOAD_H
#define REMUS_UNMAP_PRELOAD_H

#include <stddef.h>
#include <sys/types.h>

/* QEMU has mapped this part of the RAM file, shared. */
void unmap_note_mapping(void *map, size_t bytes, off_t offset);

#endif
