/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fault.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

#define SI_FROM_KERNEL 0x80	  /* SI_KERNEL: the processor told no address */
#define KERNEL_STACK UINT64_C(16384)
#define USER_CS 0x33		  /* __USER_CS in arch/x86/include/asm/segment.h */
#define HANDLER_BYTES 32	  /* struct k_sigaction */
#define NEAR_STACK UINT64_C(65536)
#define PROBE UINT64_C(4096)
#define THREADS_MAX 100000

/* At the top of the thread's stack in the kernel, below 16 bytes where it may use FRED. */
static bool read_saved(const struct kernel *k, uint64_t rsp, uint64_t *at, struct regs *u)
{
	uint64_t top = (rsp & ~(KERNEL_STACK - 1)) + KERNEL_STACK;

	for (uint64_t padding = 0; padding <= 16; padding += 16) {
		*at = top - padding - sizeof(*u);
		if (kernel_read(k, *at, u, sizeof(*u)) && u->r[R_CS] == USER_CS)
			return true;
	}
	return false;
}

/* Has it ever been somebody else?  Such a program guards a border. */
static bool is_privileged(const struct kernel *k, uint64_t task, int32_t pid)
{
	uint64_t cred = kernel_word(k, task + k->member[TASK_CRED]);
	uint32_t uid = kernel_half(k, cred + k->member[CRED_UID]);

	return pid == 1 || kernel_half(k, cred + k->member[CRED_EUID]) != uid ||
	       kernel_half(k, cred + k->member[CRED_SUID]) != uid;
}

/* 0: the default; 1: ignored. */
static uint64_t handler_of(const struct kernel *k, uint64_t task, int signal)
{
	return kernel_word(k, kernel_word(k, task + k->member[TASK_SIGHAND]) +
			      k->member[SIGHAND_ACTION] + HANDLER_BYTES * (uint64_t)(signal - 1));
}

static void read_task(const struct kernel *k, struct fault *f)
{
	uint64_t leader = kernel_word(k, f->task + k->member[TASK_LEADER]);
	uint64_t handler = handler_of(k, f->task, f->signal);
	uint64_t io = f->task + k->member[TASK_IO];
	uint64_t group = kernel_word(k, f->task + k->member[TASK_SIGNAL]);

	f->tid = (int32_t)kernel_half(k, f->task + k->member[TASK_PID]);
	f->pid = (int32_t)kernel_half(k, f->task + k->member[TASK_TGID]);
	kernel_read(k, leader + k->member[TASK_COMM], f->name, sizeof(f->name));
	f->name[sizeof(f->name) - 1] = '\0';
	f->privileged = is_privileged(k, f->task, f->pid);
	f->other_threads = kernel_half(k, group + k->member[SIGNAL_THREADS]) > 1;
	f->own_handler = handler > 1;
	/* What only reports crashes has no use for SIGPIPE.  Go and HotSpot have one handler for
	 * all their signals, as strace -e rt_sigaction shows. */
	f->runtime = f->own_handler && handler == handler_of(k, f->task, SIGPIPE);
	f->marks = kernel_word(k, f->task + k->member[TASK_WAITS]) +
		   kernel_word(k, io + k->member[IO_READS]) +
		   kernel_word(k, io + k->member[IO_WRITES]);
}

static bool is_ours(int signal, bool core)
{
	return core ? signal == SIGABRT : signal == SIGSEGV || signal == SIGBUS ||
	       signal == SIGFPE || signal == SIGILL;
}

bool fault_read(const struct kernel *k, const struct gdb_regs *r, struct fault *out)
{
	struct {
		int32_t signal, error, code, pad;
		uint64_t address;
	} info;

	*out = (struct fault){ .core = r->r[GDB_RIP] == k->on_core, .address = FAULT_NOWHERE };
	if (!kernel_read(k, r->r[GDB_RDI], &info, sizeof(info)) ||
	    !is_ours(info.signal, out->core))
		return false;
	out->signal = info.signal;
	out->raised = info.code == SI_TKILL;
	out->task = kernel_word(k, r->gs_base + k->symbol[SYM_CURRENT]);
	/* For another task, or with no handler allowed: the kernel itself is in trouble with it. */
	if (!out->core && (r->r[GDB_RSI] != out->task || (uint32_t)r->r[GDB_RDX] != 0))
		return false;
	if (!program_of(k, out->task, &out->p) ||
	    !read_saved(k, r->r[GDB_RSP], &out->saved, &out->u))
		return false;
	if (!out->core && info.code != SI_FROM_KERNEL &&
	    (info.signal == SIGSEGV || info.signal == SIGBUS))
		out->address = info.address;
	read_task(k, out);
	return true;
}

/* A system call leaves its number among the saved registers, and an exception or an interrupt
 * REGS_NO_CALL (idtentry_body in arch/x86/entry/entry_64.S). */
bool fault_may_be_under_way(const struct kernel *k, uint64_t task)
{
	uint64_t head = kernel_word(k, task + k->member[TASK_SIGNAL]) + k->member[SIGNAL_THREAD_LIST];
	uint64_t at = kernel_word(k, head), saved;
	struct regs u;

	for (int i = 0; i < THREADS_MAX && at != 0 && at != head; i++, at = kernel_word(k, at)) {
		uint64_t thread = at - k->member[TASK_THREAD_LIST];

		if (read_saved(k, kernel_word(k, thread + k->member[TASK_STACK]), &saved, &u) &&
		    u.r[R_ORIG_RAX] == REGS_NO_CALL)
			return true;
	}
	return at != head;
}

/* ---- what kind? ---- */

static bool is_mapped(const struct fault *f, uint64_t va)
{
	struct guest_page g;

	return guest_walk(&f->p.k->m, f->p.tables, va, &g);
}

/* Near the stack pointer, and there is nothing: it cannot grow any more. */
static bool stack_used_up(const struct fault *f)
{
	uint64_t sp = f->u.r[R_RSP];

	return f->address != FAULT_NOWHERE && f->address + NEAR_STACK > sp &&
	       f->address < sp + PROBE && !is_mapped(f, f->address);
}

static enum ladder_fault kind_of(const struct fault *f)
{
	if (f->signal == SIGFPE)
		return LADDER_SUM;
	if (f->signal == SIGILL)
		return LADDER_CODE;
	if (f->address == f->u.r[R_RIP] || f->code_bytes == 0 || f->insn.calls)
		return LADDER_CALL;
	return stack_used_up(f) ? LADDER_STACK : LADDER_MEMORY;
}

static void read_code(struct fault *f)
{
	size_t n = sizeof(f->code);

	/* the next page may not be there */
	while (n > 0 && !program_read(&f->p, f->u.r[R_RIP], f->code, n))
		n--;
	if (n > 0 && insn_read(f->code, n, &f->insn) == 0)
		f->code_bytes = n;
}

static void trace(struct fault *f, struct program_files *files)
{
	struct regs u = f->u;
	struct frames *file;
	uint64_t start;

	f->frame = f->u.r[R_RIP];
	for (int i = 0; i < FAULT_TRACE_MAX; i++) {
		f->trace[i] = u.r[R_RIP];
		if (program_up(files, &f->p, &u, i == 0, &start, &file) != 0)
			return;
		if (i == 0)
			f->frame = u.r[R_RSP];
	}
}

static bool gives_up(const char *entry)
{
	return strcmp(entry, "abort") == 0 || strncmp(entry, "__assert", 8) == 0 ||
	       strcmp(entry, "raise") == 0 || strcmp(entry, "gsignal") == 0 ||
	       strcmp(entry, "kill") == 0;
}

/* Out of the library that raised the signal. */
static bool leave_library(struct fault *f, struct program_files *files)
{
	struct frames *own = program_file(files, &f->p, f->u.r[R_RIP]), *file = own;
	uint64_t start = 0;

	f->behind = f->u;
	for (int i = 0; own != NULL && i < 64; i++) {
		if (program_up(files, &f->p, &f->behind, i == 0, &start, &file) != 0)
			return false;
		if (program_file(files, &f->p, f->behind.r[R_RIP] - 1) == own)
			continue;
		f->entry_start = start;
		return frames_name(file, start, f->entry, &start);
	}
	return false;
}

bool fault_judge(struct fault *f, struct program_files *files)
{
	trace(f, files);
	if (!f->core) {
		read_code(f);
		f->kind = kind_of(f);
		return true;
	}
	/* A signal from outside has only interrupted the library. */
	if (!leave_library(f, files) || (!f->raised && strcmp(f->entry, "kill") != 0))
		return false;
	f->kind = gives_up(f->entry) ? LADDER_ASSERT : LADDER_ABORT;
	return true;
}
