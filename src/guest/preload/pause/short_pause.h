/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * short_pause.h - a pause of the vCPUs, of which QEMU's devices know nothing.
 *
 *	vCPUs paused ─▶ a turn of the main loop ─▶ disks drained ─▶ saved ─▶ vCPUs resumed
 *	                                           '── the main loop is held ──'
 *
 * That turn carries out a reset, a poweroff or a sleep that the guest has asked for.  At any point the
 * pause can become a `stop`, which then finds nothing to write to the guest's memory.
 */
#ifndef REMUS_SHORT_PAUSE_H
#define REMUS_SHORT_PAUSE_H

#include <stdbool.h>
#include <stdint.h>

enum short_pause { SHORT_PAUSE_NO, SHORT_PAUSE_NEXT_TURN, SHORT_PAUSE_BEGUN };

/* After vcpu_stop_all(), which was first called at `asked_ns`.  After SHORT_PAUSE_NO, the caller stops
 * the guest. */
enum short_pause short_pause_begin(uint64_t asked_ns);
bool short_pause_lasts(void);
/* These two return false if the pause is a `stop`, or has become one now. */
bool short_pause_save(int fd);
bool short_pause_end(uint64_t *took_us);

#endif
