/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kernel.h - a Linux kernel (6.1 and later, x86-64) as it lies in a guest's memory: where its
 * functions and variables are, and how its structures are laid out.
 *
 * It says so itself: VMCOREINFO (Documentation/admin-guide/kdump/vmcoreinfo.rst) names the
 * tables of its symbols, and among these are the types' descriptions (Documentation/bpf/
 * btf.rst).  Nothing in the guest helps, and nothing of it is trusted: wrong tables give wrong
 * numbers, never an access outside of the guest's memory.
 */
#ifndef REMUS_KERNEL_H
#define REMUS_KERNEL_H

#include <stddef.h>

#include "guest_memory.h"

/* Each function begins with room for ftrace's call. */
#define HOOK_BYTES 5
#define KERNEL_IMAGE UINT64_C(0xffffffff80000000)

enum kernel_symbol {
	/* Every signal that a fault of the program itself causes, before its handlers */
	SYM_FAULT = 0, /* force_sig_info_to_task(info, task, ...) */
	/* Every signal that is to end a program with a core dump, after its handlers */
	SYM_CORE,      /* do_coredump(info), called by get_signal() */
	SYM_GET_SIGNAL,
	SYM_CURRENT,   /* of each processor: the task */
	SYM_INIT_TASK,
	SYM_TABLES,
	SYM_DIRECT,    /* page_offset_base: where all memory is mapped */
	SYM_PAGES,     /* vmemmap_base: struct page for each page */
	SYM_TYPES, SYM_TYPES_END,
	SYMBOLS_NEEDED,
	SYM_VDSO = SYMBOLS_NEEDED, SYM_VDSO_ON, SYM_PRINT_FATAL, /* for the omens */
	SYM_TICK, SYM_JIFFIES, /* for probe.h */
	SYM_INSTALL, SYM_CPU_SLOTS, SYM_TASK_SLOTS, /* for debug_regs.h */
	SYMBOLS
};

enum kernel_member {
	TASK_COMM = 0, TASK_PID, TASK_TGID, TASK_MM, TASK_FLAGS, TASK_CRED, TASK_SIGHAND,
	TASK_TASKS, TASK_WAITS, TASK_LEADER, TASK_SIGNAL, SIGNAL_THREADS,
	SIGNAL_THREAD_LIST, TASK_THREAD_LIST, TASK_STACK,
	TASK_IO, IO_READS, IO_WRITES,
	MM_PGD, MM_STACK, MM_TREE, TREE_ROOT,
	VMA_START, VMA_END, VMA_PGOFF, VMA_FILE, VMA_FLAGS,
	FILE_MAPPING, MAPPING_PAGES, XARRAY_HEAD, XA_SHIFT, XA_SLOTS, PAGE_INDEX,
	NODE_PIVOTS, NODE_SLOTS, RANGE_PIVOTS, RANGE_SLOTS,
	CRED_UID, CRED_EUID, CRED_SUID,
	SIGHAND_ACTION,
	TASK_FILES, FILES_TABLE, TABLE_SIZE, TABLE_FILES, FILE_PRIVATE,
	SOCKET_FILE, SOCKET_SOCK, SOCKET_QUEUE, QUEUE_HEAD,
	SOCK_PORT, SOCK_STATE, SOCK_PROTOCOL, SOCK_READ, SOCK_WRITTEN,
	MEMBERS
};

/* Data that the kernel reads on its way to a breakpoint, and hardly ever else (doze.h). */
struct kernel_omen {
	uint64_t va;
	uint32_t bytes; /* 0: this kernel has none */
};

struct kernel {
	struct guest_memory m;
	char release[80];
	uint64_t tables;	/* physical address of the kernel's page tables */
	uint64_t symbol[SYMBOLS];
	uint64_t direct, pages; /* values of SYM_DIRECT and SYM_PAGES */
	uint32_t member[MEMBERS], page_bytes;
	uint64_t on_fault, on_core; /* the breakpoints: a `nop` of HOOK_BYTES */
	uint64_t on_tick;	    /* that of probe.h; 0: this kernel has none */
	uint64_t on_install;	    /* that of debug_regs.h; 0: this kernel has none */
	uint64_t debugged_tasks;    /* where it counts tasks with hardware breakpoints; or 0 */
	struct kernel_omen before_fault; /* three words, each read once */
	struct kernel_omen before_core;
	uint64_t leave;		/* where get_signal() takes its frame down ... */
	uint32_t leave_frame;	/* ... and so many bytes it is above the registers it saved */
};

/* 0; -EAGAIN with a line: there is no kernel (yet) that publishes its symbols; -ENOTSUP with a
 * line: one that cannot be worked with.  With `cr3` of a processor only the one that runs there
 * is taken; 0: any.
 *
 * A large memory is looked through in parts: -EINPROGRESS until all of it is, with *at, which is 0
 * at first, where to go on. */
int kernel_find(struct kernel *out, const struct guest_memory *m, uint64_t cr3, uint64_t *at,
		char *err, size_t err_bytes);
/* Is it the one that runs?  Memory may hold what is left of another. */
bool kernel_runs(const struct kernel *k, uint64_t cr3);

bool kernel_read(const struct kernel *k, uint64_t va, void *to, size_t bytes);
/* 0 where nothing can be read. */
uint64_t kernel_word(const struct kernel *k, uint64_t va);
uint32_t kernel_half(const struct kernel *k, uint64_t va);

#endif
