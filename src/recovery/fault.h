/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fault.h - a fault of a program in the guest, read where the guest's kernel is about to send
 * a signal for it: what failed, where, and with which registers.
 */
#ifndef REMUS_FAULT_H
#define REMUS_FAULT_H

#include "gdb.h"
#include "insn.h"
#include "ladder.h"
#include "program.h"

#define FAULT_NOWHERE UINT64_MAX
#define FAULT_TRACE_MAX 16

struct fault {
	struct program p;
	uint64_t task;
	char name[RECOVER_NAME_BYTES]; /* of the program; of its first thread */
	int32_t pid, tid;
	int signal;
	uint64_t address; /* FAULT_NOWHERE: the processor does not tell */
	struct regs u;
	uint64_t saved;	  /* where the kernel keeps `u` */
	uint64_t marks;	  /* another number when the thread has done something since */
	bool core;	  /* the signal is past its handlers, and ends the program */
	bool raised;	  /* by tgkill(2), as in abort(3); kill(1) and systemd use others */
	bool privileged;  /* not to be touched: process 1, or it has changed its user */
	bool own_handler, other_threads;
	bool runtime;	  /* that handler is a language's, to which such signals are part of its work */

	/* fault_judge() */
	enum ladder_fault kind;
	uint64_t frame; /* the same while one call of the function that fails lasts */
	uint8_t code[INSN_BYTES_MAX];
	size_t code_bytes;	 /* 0: it cannot be read */
	struct insn insn;
	/* of LADDER_ABORT and LADDER_ASSERT: the function of the C library that the program
	 * called, and how things stand behind that call */
	char entry[FRAMES_NAME_MAX];
	uint64_t entry_start;
	struct regs behind;
	uint64_t trace[FAULT_TRACE_MAX]; /* who called whom; 0: no more */
};

/* `r` stand at one of k's two breakpoints.  False: no program's fault, or none of a kind that
 * can be dealt with. */
bool fault_read(const struct kernel *k, const struct gdb_regs *r, struct fault *out);
/* Of the process of this task, in a guest that may run: false when each of its threads has been
 * seen outside of the kernel's way from an exception to a signal.  True proves nothing. */
bool fault_may_be_under_way(const struct kernel *k, uint64_t task);
/* What kind of fault is it?  False: this cannot be told, so it is to take its way. */
bool fault_judge(struct fault *f, struct program_files *files);

#endif
