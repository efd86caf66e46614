/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * surgery.h - a cure is applied to the guest, which stands at one of the breakpoints.
 *
 * All of it is written by the emulator, so that the next checkpoint has it.  The kernel is made
 * to return as if there had been no signal, and the program goes on with the registers that the
 * cure gives it.
 *
 * A program that is to call its kernel first gets a parcel on its stack, with all that it goes on
 * with; it returns to SURGERY_BACK, where nothing is, and so to us.  Nothing of this is kept in
 * this process: whoever stands at the breakpoint then, here or behind a takeover, opens it.
 * Only the content of a page that is being restored comes from that helper's snapshots (past.h).
 */
#ifndef REMUS_SURGERY_H
#define REMUS_SURGERY_H

#include "cure.h"

#define SURGERY_BACK UINT64_C(0xfe0) /* below vm.mmap_min_addr */

/* The words wait for gdb_flush().  0; -EFAULT, and none waits: the program's memory does not
 * allow it. */
int surgery_apply(struct gdb *g, const struct gdb_regs *r, struct fault *f, const struct cure *c,
		  struct program_files *files);
/* Is it back from such a call?  Then it goes on as its parcel says. */
bool surgery_back(struct gdb *g, const struct gdb_regs *r, struct fault *f,
		  struct past *past, struct program_files *files);
/* The signal is to take its way. */
void surgery_none(struct gdb *g, const struct gdb_regs *r);

#endif
