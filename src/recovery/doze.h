/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * doze.h - an emulated guest without faults has watchpoints in the place of the breakpoints.
 *
 * With any breakpoint set, QEMU's emulation searches for it at each indirect jump and return
 * (check_for_breakpoints() in accel/tcg/cpu-exec.c).  A watchpoint slows only accesses to its own
 * page.  So while all is quiet, data are watched that the kernel reads on its way to the
 * breakpoints (kernel.h), and the breakpoints are set when that happens.
 *
 *	AWAKE --DOZE_AWAKE_NS--> DROWSY --no thread under way--> ASLEEP
 *	  ^  breakpoints	   |  both			   |  watchpoints
 *	  '----- any hit ----------'-------------------------------'
 *
 * DROWSY is for a thread that passed the data while nobody watched: it still meets a breakpoint.
 * No time is long enough for that, as a guest on a busy host may get nowhere in it.
 *
 * A guest that is let go on at a breakpoint meets it again, but a watchpoint is behind it for
 * good.  Hence no checkpoint begins while a guest stands and recovery is ASLEEP (turn.h).  One that
 * begins in the very moment of a hit takes that hit away; the kernel reads the data three times.
 *
 * Pure.
 */
#ifndef REMUS_DOZE_H
#define REMUS_DOZE_H

#include <stdbool.h>
#include <stdint.h>

#include "recover_policy.h"

#define DOZE_AWAKE_NS UINT64_C(1000000000)

enum doze { DOZE_UNARMED = 0, DOZE_AWAKE, DOZE_DROWSY, DOZE_ASLEEP };

static inline bool doze_breaks(enum doze d)
{
	return d == DOZE_AWAKE || d == DOZE_DROWSY;
}

static inline bool doze_watches(enum doze d)
{
	return d == DOZE_DROWSY || d == DOZE_ASLEEP;
}

/* What follows a state that has lasted so long without a hit.  `under_way`: a thread of the
 * programs may be between an exception and its signal. */
enum doze doze_next(enum doze d, uint64_t lasted_ns, bool under_way);
/* What follows a hit.  Until the stub has `told` of one, QEMU keeps a pointer to the watchpoint
 * that was met (watchpoint_hit in gdbstub/system.c), so that stays. */
enum doze doze_woken(enum doze d, bool told);
/* Not where an abort is to be passed: the kernel reads only once on its way there. */
bool doze_suits(const struct recover_policy *program, unsigned int programs);

#endif
