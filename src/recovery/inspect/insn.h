/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * insn.h - the instruction that failed: what it is, and what is left when it is skipped.
 *
 * `code` are bytes of a stranger's program: any are allowed.  Pure, but for the library
 * Zydis.
 */
#ifndef REMUS_INSN_H
#define REMUS_INSN_H

#include <stdbool.h>
#include <stddef.h>

#include "regs.h"

#define INSN_BYTES_MAX 15

struct insn {
	char text[96];	 /* "mov rax, [rdi+0x20]" */
	uint8_t bytes;
	int base;	 /* enum reg: what its memory operand is relative to; -1: nothing */
	bool writes;	 /* to memory */
	bool calls;
	int xmm;	 /* the vector register that it would have loaded; -1: none */
};

/* 0, or -EBADMSG: no instruction. */
int insn_read(const uint8_t *code, size_t bytes, struct insn *out);

/* Goes on behind the instruction: its memory operand reads as `value`, and what it would
 * write there is dropped; a division gives 0.  True, or false and nothing is changed: one
 * that cannot be skipped, for it moves the stack or goes elsewhere. */
bool insn_skip(const uint8_t *code, size_t bytes, uint64_t value, struct regs *u);

/* Of a function of the kernel: where its last part begins that takes its frame down,
 * `add rsp,N` and at least four `pop` up to the return.  Bytes from its start with N in
 * *frame, or -ENOENT. */
int insn_epilogue(const uint8_t *code, size_t bytes, uint32_t *frame);

#endif
