/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * program.h - the address space of one program in the guest: what is mapped where, its memory
 * as far as the guest has it in memory at all (its page tables, else the kernel's cache of the
 * file), and the frames of its threads.
 */
#ifndef REMUS_PROGRAM_H
#define REMUS_PROGRAM_H

#include "frames.h"
#include "kernel.h"

#define PROGRAM_FILES_MAX 256
/* Of their tables together.  The last PROGRAM_FILES_KEPT that were used stay in any case. */
#define PROGRAM_FILES_BYTES_MAX ((size_t)256 << 20)
#define PROGRAM_FILES_KEPT 4

struct program {
	const struct kernel *k;
	uint64_t mm;	 /* struct mm_struct; 0: none */
	uint64_t stack;	 /* where its first stack began: another one for each start */
	uint64_t tables;
};

struct area {
	uint64_t start, end;
	bool mapped;	/* else a gap, and the rest is 0 */
	uint64_t offset; /* of `start` in the file */
	uint64_t file;	/* struct file; 0: none */
	bool executable;
};

/* False: it has no memory of its own (a thread of the kernel's). */
bool program_of(const struct kernel *k, uint64_t task, struct program *out);
/* What is at `va`; false: the guest's tables are in disorder. */
bool program_area(const struct program *p, uint64_t va, struct area *out);
/* frames_read, with a struct program. */
bool program_read(void *program, uint64_t va, void *to, size_t bytes);

/* ---- the files whose frames are known ---- */

struct program_files;

struct program_files *program_files_new(void); /* NULL: out of memory */
void program_files_free(struct program_files *f);
/* The one around `pc`, valid until PROGRAM_FILES_KEPT others were asked for; NULL: none, or its
 * frames cannot be read. */
struct frames *program_file(struct program_files *f, struct program *p, uint64_t pc);
/* From `u` to its caller: 0 with where the function began that was left, and its file; 1:
 * that was the thread's first; -errno.  `first`: `u` is where the thread stands, not a caller. */
int program_up(struct program_files *f, struct program *p, struct regs *u, bool first,
	       uint64_t *start, struct frames **file);

/* An instruction `syscall` behind which only `ret` follows, or what that does after no error;
 * 0: none was found. */
uint64_t program_syscall(struct program_files *f, struct program *p);

#endif
