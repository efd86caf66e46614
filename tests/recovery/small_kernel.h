/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * small_kernel.h - a guest's memory for tests, with just what kernel_find() reads: VMCOREINFO,
 * the tables of symbols, the types, and one function that stands for all.
 *
 * Includes kernel.c, for its lists of the symbols and members that are needed.
 */
#ifndef REMUS_SMALL_KERNEL_H
#define REMUS_SMALL_KERNEL_H

#include "kernel.c" /* NOLINT(bugprone-suspicious-include): for its static tables */

#define AT_TABLES 0x1000
#define AT_INFO 0x4000
#define AT_NUMBERS 0x5000 /* of the symbols: how many, and their base */
#define AT_OFFSETS 0x5100
#define AT_INDEX 0x5200
#define AT_TOKENS 0x5400
#define AT_NAMES 0x5800
#define AT_CODE 0x6000
#define AT_TYPES 0x9000
#define TYPES_BYTES 0x1000

static uint8_t ram[0x18000];
static const struct guest_memory memory = { ram, sizeof(ram), sizeof(ram), false };

static inline void put_word(size_t at, uint64_t v)
{
	memcpy(ram + at, &v, sizeof(v));
}

/* Each token is the character of its number. */
static inline void put_symbols(void)
{
	uint8_t *name = ram + AT_NAMES;

	for (uint16_t c = 0; c < 256; c++) {
		memcpy(ram + AT_INDEX + sizeof(uint16_t) * c, &(uint16_t){ 2 * c }, 2);
		ram[AT_TOKENS + 2 * c] = (uint8_t)c;
	}
	for (int i = 0; i < SYMBOLS; i++) {
		const int32_t at = i == SYM_TYPES     ? AT_TYPES :
				   i == SYM_TYPES_END ? AT_TYPES + TYPES_BYTES :
				   i == SYM_TABLES    ? AT_TABLES :
							AT_CODE;

		memcpy(ram + AT_OFFSETS + sizeof(int32_t) * i, &(int32_t){ -1 - at }, 4);
		*name = (uint8_t)sprintf((char *)name + 1, "T%s", symbol_names[i][0]);
		name += 1 + *name;
	}
	put_word(AT_NUMBERS, SYMBOLS + 1);
	put_word(AT_NUMBERS + 8, KERNEL_IMAGE);
}

/* Type 1 is an integer.  Member number i is at byte 8 * i of its structure. */
static inline struct btf *small_types(uint32_t page_bytes)
{
	struct btf *b = btf__new_empty();

	btf__add_int(b, "long", 8, 0);
	btf__add_struct(b, "page", page_bytes);
	for (int i = 0; i < MEMBERS; i++) {
		if (btf__find_by_name_kind(b, member_names[i].type, BTF_KIND_STRUCT) > 0)
			continue;
		btf__add_struct(b, member_names[i].type, 8 * MEMBERS);
		for (uint32_t m = 0; m < MEMBERS; m++)
			if (strcmp(member_names[m].type, member_names[i].type) == 0)
				btf__add_field(b, member_names[m].member, 1, 64 * m, 0);
	}
	return b;
}

/* Takes the types over. */
static inline void small_kernel(struct btf *types)
{
	/* the room for a tracer; add rsp, 56; four times pop; ret */
	static const char code[] = "\x0f\x1f\x44\0\0\x48\x83\xc4\x38\x5b\x5d\x41\x5c\x41\x5d\xc3";
	uint32_t bytes;
	const void *raw = btf__raw_data(types, &bytes);

	if (raw == NULL || bytes > TYPES_BYTES)
		abort();
	memset(ram, 0, sizeof(ram));
	put_word(AT_TABLES + 511 * 8, 0x2003);
	put_word(0x2000 + 510 * 8, 0x3003);
	put_word(0x3000, 0x83); /* one large page */
	snprintf((char *)ram + AT_INFO, AT_NUMBERS - AT_INFO,
		 "OSRELEASE=6.1.0\nSYMBOL(init_top_pgt)=ffffffff8000%x\nNUMBER(phys_base)=0\n"
		 "SYMBOL(kallsyms_names)=ffffffff8000%x\nSYMBOL(kallsyms_offsets)=ffffffff8000%x\n"
		 "SYMBOL(kallsyms_token_index)=ffffffff8000%x\n"
		 "SYMBOL(kallsyms_token_table)=ffffffff8000%x\n"
		 "SYMBOL(kallsyms_num_syms)=ffffffff8000%x\n"
		 "SYMBOL(kallsyms_relative_base)=ffffffff8000%x\n",
		 AT_TABLES, AT_NAMES, AT_OFFSETS, AT_INDEX, AT_TOKENS, AT_NUMBERS, AT_NUMBERS + 8);
	put_symbols();
	memcpy(ram + AT_CODE, code, sizeof(code));
	memcpy(ram + AT_TYPES, raw, bytes);
	btf__free(types);
}

#endif
