/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clock_jump.h - told when the wall clock was set: by an administrator, by NTP,
 * after a suspend, or because this host was paused by its hypervisor, and then
 * its other clocks stood still as well (remus-safety(7)).  Slewing is no jump.
 */
#ifndef REMUS_CLOCK_JUMP_H
#define REMUS_CLOCK_JUMP_H

#include <qb/qbloop.h>

struct clock_jump;

/* `jumped` is called from the loop, after each jump, in either direction; it must
 * not free the watch.  0 or -errno. */
int clock_jump_watch(struct clock_jump **out, qb_loop_t *loop,
		     void (*jumped)(void *ctx), void *ctx);
void clock_jump_free(struct clock_jump *j); /* NULL: nothing */

#endif
