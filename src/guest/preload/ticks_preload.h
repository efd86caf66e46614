/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticks_preload.h - within libremus-track.so: QEMU's virtual clock makes up for pauses. */
#ifndef REMUS_TICKS_PRELOAD_H
#define REMUS_TICKS_PRELOAD_H

#include "clock_preload.h"

/* Once, before main().  Does nothing in a program that lacks QEMU's functions. */
__attribute__((visibility("hidden"))) void ticks_begin(volatile struct clock_page *shared);

#endif
