/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * monitor.h - a guest's kernel is found, two breakpoints are set in it, and what comes is dealt
 * with.
 *
 *   force_sig_info_to_task()  every signal for a fault, before the program's own handler
 *   do_coredump()		every signal that ends a program with a dump, behind the handlers
 *
 * A third one shows that they fire (probe.h).  Afterwards, while nothing comes, watchpoints may
 * take their place (doze.h).  Under KVM a fourth one shows that the guest needs the debug
 * registers itself (debug_regs.h).
 *
 * The emulator is spoken to only in our turn (turn.h), for at most some tenths of a second.  Any
 * trouble with it ends monitor_run(): its caller, or whoever watches the process, lets the guest
 * go on without us.
 */
#ifndef REMUS_MONITOR_H
#define REMUS_MONITOR_H

#include "guest_memory.h"
#include "recover_policy.h"
#include "turn.h"

#define MONITOR_PROGRAMS_MAX 16
#define MONITOR_BEAT_MS 50

struct monitor_config {
	struct guest_memory memory;
	int gdb; /* connection to the emulator's stub */
	struct turn *turn;
	struct recover_policy program[MONITOR_PROGRAMS_MAX];
	unsigned int programs;
	int out; /* lines of JSON (record.h) */
};

/* A new connection to the stub: it stops the guest, which runs again when this returns. */
int monitor_begin(int gdb, struct turn *turn);
/* Until *stop, which a signal may set: 0, and the guest is as it was.  -errno with a line: the
 * emulator cannot be reached, or does not answer as it should. */
int monitor_run(const struct monitor_config *c, const volatile int *stop, char *err,
		size_t err_bytes);

#endif
