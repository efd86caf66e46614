/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * regs.h - the registers of a program in the guest, in the order of the kernel's
 * struct pt_regs (arch/x86/include/asm/ptrace.h).
 */
#ifndef REMUS_REGS_H
#define REMUS_REGS_H

#include <stdint.h>

enum reg {
	R_R15 = 0, R_R14, R_R13, R_R12, R_RBP, R_RBX, R_R11, R_R10, R_R9,
	R_R8, R_RAX, R_RCX, R_RDX, R_RSI, R_RDI, R_ORIG_RAX, R_RIP, R_CS,
	R_EFLAGS, R_RSP, R_SS, REGS
};

/* The first R_GENERAL are R15 to RDI. */
#define R_GENERAL R_ORIG_RAX

#define REGS_NO_CALL UINT64_MAX /* R_ORIG_RAX outside of a system call */

struct regs {
	uint64_t r[REGS];
};

#endif
