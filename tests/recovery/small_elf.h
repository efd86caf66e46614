/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * small_elf.h - a loaded ELF file for tests, of less than a page: one function, "free", with its
 * frame descriptions.  Its code begins with `push rbx`, `mov rax, [rdi]`, `syscall`, `ret`.
 */
#ifndef REMUS_SMALL_ELF_H
#define REMUS_SMALL_ELF_H

#include <elf.h>
#include <stddef.h>
#include <string.h>

struct small_elf {
	Elf64_Ehdr file;
	Elf64_Phdr segment[3];
	Elf64_Dyn dynamic[4];
	Elf64_Sym symbol[1];
	char names[24];
	struct {
		uint8_t head[4];
		int32_t eh_frame;
		uint32_t pairs;
		int32_t pc, fde;
	} index;
	struct {
		uint32_t bytes, id;
		uint8_t rest[24];
	} cie;
	struct {
		uint32_t bytes, to_cie, pc, size;
		uint8_t rest[44];
	} fde;
	uint8_t code[32];
};

#define ELF_AT(member) ((int32_t)offsetof(struct small_elf, member))

static inline void small_elf(struct small_elf *e)
{
	*e = (struct small_elf){
		.file = { .e_ident = { 0x7f, 'E', 'L', 'F', ELFCLASS64 },
			  .e_phnum = 3,
			  .e_phoff = ELF_AT(segment),
			  .e_phentsize = sizeof(Elf64_Phdr) },
		.segment = { { .p_type = PT_LOAD },
			     { .p_type = PT_GNU_EH_FRAME, .p_vaddr = ELF_AT(index) },
			     { .p_type = PT_DYNAMIC,
			       .p_vaddr = ELF_AT(dynamic),
			       .p_memsz = sizeof(e->dynamic) } },
		.dynamic = { { DT_SYMTAB, { ELF_AT(symbol) } },
			     { DT_STRTAB, { ELF_AT(names) } },
			     { DT_STRSZ, { sizeof(e->names) } } },
		.symbol = { { .st_name = 1,
			      .st_info = STT_FUNC,
			      .st_shndx = 1,
			      .st_value = ELF_AT(code),
			      .st_size = sizeof(e->code) } },
		.names = "\0free",
		.index = { { 1, 0x1b, 0x03, 0x3b },
			   0,
			   1,
			   ELF_AT(code) - ELF_AT(index),
			   ELF_AT(fde) - ELF_AT(index) },
		/* units 1 and -8; the frame ends at rsp + 8, with the return address */
		.cie = { sizeof(e->cie) - 4,
			 0,
			 { 1, 'z', 'R', 0, 1, 0x78, 16, 1, 0x1b, 0x0c, 7, 8, 0x90, 1 } },
		/* after one byte it ends at rsp + 16, and has rbx */
		.fde = { sizeof(e->fde) - 4,
			 ELF_AT(fde) + 4 - ELF_AT(cie),
			 0,
			 sizeof(e->code),
			 { 0, 0x41, 0x0e, 16, 0x83, 2, 0x0a, 0x50, 0x0e, 8, 0xc3, 0x41, 0x0b } },
		.code = { 0x53, 0x48, 0x8b, 0x07, 0x0f, 0x05, 0xc3 },
	};
}

#endif
