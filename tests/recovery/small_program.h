/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * small_program.h - a program in flat_kernel.h, at the moment at which it has read from address 0.
 *
 * It has a library whose first page is only in the page cache, a second file with the same
 * content that has called it, a stack, and an accepted TCP connection.
 */
#ifndef REMUS_SMALL_PROGRAM_H
#define REMUS_SMALL_PROGRAM_H

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>

#include "fault.h"
#include "flat_kernel.h"
#include "small_elf.h"

/* Physical addresses, which are the kernel's too. */
#define AT_TABLES 0x4000u /* four levels */
#define AT_REGS (0xc000u - sizeof(struct regs))
#define AT_TASK 0xc000u /* also its memory, its files and its signals */
#define AT_INFO 0xc200u /* siginfo_t; then the current task, and the descriptors */
#define AT_TREE 0xc300u
#define AT_CACHE 0xc400u
#define AT_AREA(i) (0xc500u + 0x40u * (i))
#define AT_SOCKET(i) (0xc700u + 0x200u * (i))
#define AT_ELF 0xd000u
#define AT_STACK 0xe000u
#define PROGRAM_RAM 0x10000u

/* The program's addresses. */
#define LIBRARY 0x10000u
#define CALLER 0x11000u
#define STACK 0x12000u
#define STACK_TOP (STACK + 0xf00u)

static const struct gdb_regs at_fault = {
	.r = { [GDB_RDI] = AT_INFO, [GDB_RSI] = AT_TASK, [GDB_RSP] = AT_REGS - 64, [GDB_RIP] = 1 },
};

static inline uint64_t *word_at(uint64_t at)
{
	return &ram[at / 8];
}

static inline struct regs *saved_regs(void)
{
	return (struct regs *)word_at(AT_REGS);
}

static inline void small_layout(void)
{
	flat_kernel();
	k.m.bytes = k.m.below_4g = PROGRAM_RAM;
	k.on_fault = 1;
	k.on_core = 2;
	k.symbol[SYM_CURRENT] = AT_INFO + 24;
	k.page_bytes = 64;
	k.pages = AT_CACHE + 0x40 - AT_ELF / 4096 * 64;
	k.member[NODE_PIVOTS] = k.member[RANGE_PIVOTS] = k.member[XA_SLOTS] = 8;
	k.member[NODE_SLOTS] = k.member[RANGE_SLOTS] = 48;
	k.member[XA_SHIFT] = k.member[PAGE_INDEX] = k.member[MAPPING_PAGES] = 0;
	for (uint32_t m = VMA_START; m <= VMA_FLAGS; m++)
		k.member[m] = 8 * (m - VMA_START);
}

static inline void small_areas(void)
{
	set(AT_TASK + k.member[MM_TREE], TREE_ROOT, AT_TREE | 1 << 3 | 2); /* a leaf */
	*word_at(AT_TREE + 8) = LIBRARY - 1;
	for (uint32_t i = 0; i < 3; i++) {
		const uint64_t start = LIBRARY + 0x1000 * i;

		*word_at(AT_TREE + 16 + 8 * i) = start + 0xfff;
		*word_at(AT_TREE + 56 + 8 * i) = AT_AREA(i);
		set(AT_AREA(i), VMA_START, start);
		set(AT_AREA(i), VMA_END, start + 0x1000);
		set(AT_AREA(i), VMA_FILE, start == STACK ? 0 : AT_TASK);
		set(AT_AREA(i), VMA_FLAGS, start == STACK ? 3 : 5);
	}
	set(AT_TASK, FILE_MAPPING, AT_TASK);
	set(AT_TASK, XARRAY_HEAD, AT_CACHE | 2);
	set(AT_CACHE, XA_SLOTS, AT_CACHE + 0x40);
	for (uint32_t at = AT_TABLES; at < AT_TABLES + 0x3000; at += 0x1000)
		*word_at(at) = (at + 0x1000) | 7;
	*word_at(AT_TABLES + 0x3000 + CALLER / 4096 * 8) = AT_ELF | 5;
	*word_at(AT_TABLES + 0x3000 + STACK / 4096 * 8) = AT_STACK | 7;
}

static inline void small_sockets(void)
{
	set(AT_TASK, TABLE_SIZE, 2);
	set(AT_TASK, TABLE_FILES, AT_INFO + 32);
	for (uint32_t fd = 0; fd < 2; fd++) {
		const uint64_t s = AT_SOCKET(fd);

		*word_at(AT_INFO + 32 + 8 * fd) = s;
		set(s, FILE_PRIVATE, s);
		set(s, SOCKET_FILE, s);
		set(s, SOCKET_SOCK, s);
		set(s, SOCKET_QUEUE, s + k.member[SOCKET_QUEUE]);
		set(s, SOCK_PROTOCOL, IPPROTO_TCP);
		set(s, SOCK_PORT, 7000);
		set(s, SOCK_STATE, fd == 0 ? TCP_LISTEN : TCP_ESTABLISHED);
	}
}

static inline void small_program(void)
{
	static const enum kernel_member itself[] = {
		TASK_MM, TASK_CRED, TASK_SIGHAND, TASK_LEADER, TASK_SIGNAL, TASK_FILES, FILES_TABLE,
	};

	small_layout();
	for (size_t i = 0; i < sizeof(itself) / sizeof(*itself); i++)
		set(AT_TASK, itself[i], AT_TASK);
	set(AT_TASK, TASK_COMM, 'a');
	set(AT_TASK, MM_PGD, AT_TABLES);
	*word_at(AT_INFO) = SIGSEGV;
	*word_at(k.symbol[SYM_CURRENT]) = AT_TASK;
	*saved_regs() = (struct regs){ .r = { [R_RIP] = LIBRARY + ELF_AT(code) + 1,
					      [R_RBX] = 1,
					      [R_RSP] = STACK_TOP,
					      [R_EFLAGS] = 0x202,
					      [R_CS] = 0x33,
					      [R_SS] = 0x2b } };
	*word_at(AT_STACK + STACK_TOP - STACK + 8) = CALLER + ELF_AT(code) + 4;
	small_elf((struct small_elf *)word_at(AT_ELF));
	small_areas();
	small_sockets();
}

#endif
