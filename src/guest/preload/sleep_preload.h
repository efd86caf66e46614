/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sleep_preload.h - in libremus-track.so: a guest that is suspended to RAM stays so through a pause. */
#ifndef REMUS_SLEEP_PRELOAD_H
#define REMUS_SLEEP_PRELOAD_H

#include <stdbool.h>

/* Before `stop`.  True: the guest sleeps, and `stop` will take effect all the same. */
bool sleep_before_stop(void);
/* Between `stop` and `cont`. */
bool sleep_is_paused_asleep(void);

#endif
