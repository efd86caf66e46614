/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * frames.h - one ELF file as it is mapped into a program of the guest: who called whom,
 * after .eh_frame, which every program and library of x86-64 Linux has loaded (System V ABI,
 * AMD64 supplement, 4.2.4; DWARF 4, 6.4; LSB Core 5, 10.6), and names after .dynsym.
 *
 * All of it is read through frames_read; whatever it returns, nothing here reads outside of
 * its buffers, loops without end or takes more than FRAMES_TABLE_MAX bytes for a table.
 */
#ifndef REMUS_FRAMES_H
#define REMUS_FRAMES_H

#include <stdbool.h>
#include <stddef.h>

#include "regs.h"

#define FRAMES_TABLE_MAX ((size_t)64 << 20)
#define FRAMES_NAME_MAX 64

/* All `bytes` at `va`, or false. */
typedef bool frames_read(void *ctx, uint64_t va, void *to, size_t bytes);

struct frames;

/* The file whose first byte is at `base`.  0, -EBADMSG, -EFAULT: a part of it cannot be
 * read, or -ENOMEM. */
int frames_open(struct frames **out, uint64_t base, frames_read *read, void *ctx);
void frames_close(struct frames *f);

/* Where in the frame of the function around `pc` is what its caller had? */
struct frame_rule {
	uint64_t start; /* of the function */
	int cfa;	/* enum reg; its value + cfa_offset is rsp after the return */
	int64_t cfa_offset;
	uint32_t saved; /* bit per enum reg: at rsp after the return + at[] */
	int64_t at[REGS];
};
/* 0; -ENOENT: nothing is known of it; -EBADMSG, -EFAULT or -ENOTSUP: an expression. */
int frames_rule(struct frames *f, uint64_t pc, frames_read *read, void *ctx,
		struct frame_rule *out);

/* One frame up: *u becomes what the caller has after the return, but for the registers that
 * are lost anyway.  0; 1: that was the thread's first; -EFAULT. */
int frame_up(const struct frame_rule *rule, frames_read *read, void *ctx, struct regs *u);

/* The exported function around `pc` in `name` of FRAMES_NAME_MAX bytes, and where it begins;
 * false: none. */
bool frames_name(const struct frames *f, uint64_t pc, char *name, uint64_t *start);
uint64_t frames_base(const struct frames *f);
size_t frames_bytes(const struct frames *f); /* of its tables; NULL is allowed */

#endif
