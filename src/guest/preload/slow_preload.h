/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef REMUS_SLOW_PRELOAD_H
#define REMUS_SLOW_PRELOAD_H

#include <stdbool.h>

/* For a caller that holds QEMU's big lock and is about to wait for the vCPUs: those that sleep
 * attend to it at once.  The guest does not run any more for that. */
void slow_rouse(void);
bool slow_is_on(void);

#endif
