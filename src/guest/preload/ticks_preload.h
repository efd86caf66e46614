/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticks_preload.h - within libremus-track.so: QEMU's virtual clock makes up for pauses. */
#ifndef REMUS_TICKS_PRELOAD_H
#define REMUS_TICKS_PRELOAD_H

#include <stdbool.h>

#include "clock_preload.h"

/* Once, before main().  Does nothing in a program that lacks QEMU's functions. */
__attribute__((visibility("hidden"))) void ticks_begin(volatile struct clock_page *shared);
/* The clock has been stopped or started, and QEMU's run state does not tell. */
void ticks_follow(bool ticking);

#endif
