/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_insn.c - what is left when an instruction is skipped, with bytes from an assembler. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <errno.h>

#include "insn.h"
#include "util.h"

#define RIP 0x401000u

struct sample {
	const char *text;
	uint8_t code[INSN_BYTES_MAX], bytes;
	uint64_t value; /* that memory gives */
	enum reg reg;
	uint64_t before, after;
};

static const struct sample samples[] = {
	{ "mov rax, [rdi+0x20]", { 0x48, 0x8b, 0x47, 0x20 }, 4, 0, R_RAX, 7, 0 },
	{ "mov rax, [rdi+0x20]", { 0x48, 0x8b, 0x47, 0x20 }, 4, 3, R_RAX, 7, 3 },
	{ "mov eax, [rdi]", { 0x8b, 0x07 }, 2, 5, R_RAX, UINT64_MAX, 5 },
	{ "mov al, [rdi]", { 0x8a, 0x07 }, 2, 1, R_RAX, 0x1234, 0x1201 },
	{ "mov ah, [rdi]", { 0x8a, 0x27 }, 2, 1, R_RAX, 0x51234, 0x50134 },
	{ "movzx r9d, byte [rdi]", { 0x44, 0x0f, 0xb6, 0x0f }, 4, 2, R_R9, 99, 2 },
	{ "mov [rdi], rax", { 0x48, 0x89, 0x07 }, 3, 1, R_RAX, 7, 7 },
	{ "add rax, [rdi]", { 0x48, 0x03, 0x07 }, 3, 0, R_RAX, 7, 7 },
	{ "idiv rcx", { 0x48, 0xf7, 0xf9 }, 3, 0, R_RAX, 100, 0 },
	{ "rep stosb", { 0xf3, 0xaa }, 2, 0, R_RCX, 100000, 0 },
};

static void a_skipped_instruction_leaves_what_it_should(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(samples); i++) {
		const struct sample *s = &samples[i];
		struct regs u = { .r = { [R_RIP] = RIP, [R_RSP] = 0x7000 } }, want;

		u.r[s->reg] = s->before;
		want = u;
		want.r[s->reg] = s->after;
		want.r[R_RIP] = RIP + s->bytes;
		if (strcmp(s->text, "idiv rcx") == 0)
			want.r[R_RDX] = 0;
		assert_true(insn_skip(s->code, s->bytes, s->value, &u));
		assert_memory_equal(&u, &want, sizeof(u));
	}
}

/* cmp qword [rdi], 4711 */
static void a_comparison_sets_the_flags(void **state)
{
	static const uint8_t code[] = { 0x48, 0x81, 0x3f, 0x67, 0x12, 0x00, 0x00 };
	struct regs u = { .r = { [R_EFLAGS] = 0x202 } };

	(void)state;
	assert_true(insn_skip(code, sizeof(code), 0, &u));
	assert_int_equal(u.r[R_EFLAGS] & 0xc1, 0x81); /* less: carry and sign */
	u.r[R_EFLAGS] = 0x202;
	assert_true(insn_skip(code, sizeof(code), 4711, &u));
	assert_int_equal(u.r[R_EFLAGS], 0x202 | 0x40 | 0x04);
}

static void what_goes_elsewhere_is_not_skipped(void **state)
{
	static const uint8_t codes[][3] = {
		{ 0xff, 0x10 }, /* call [rax] */
		{ 0xff, 0x20 }, /* jmp [rax] */
		{ 0x48, 0x8b, 0x27 }, /* mov rsp, [rdi] */
		{ 0xc3 }, { 0x55 }, { 0xc9 }, { 0x0f, 0x0b }, { 0x0f, 0x05 },
	};
	struct regs u = { .r = { [R_RIP] = RIP } }, same = u;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(codes); i++)
		assert_false(insn_skip(codes[i], 3, 0, &u));
	assert_memory_equal(&u, &same, sizeof(u));
}

static void any_bytes_are_safe(void **state)
{
	uint8_t code[INSN_BYTES_MAX];
	struct insn i;

	(void)state;
	srand(23);
	for (int n = 0; n < 200000; n++) {
		struct regs u = { .r = { 0 } };
		size_t bytes = (size_t)rand() % (sizeof(code) + 1);

		for (size_t b = 0; b < sizeof(code); b++)
			code[b] = (uint8_t)rand();
		insn_read(code, bytes, &i);
		if (insn_skip(code, bytes, (uint64_t)rand(), &u))
			assert_in_range(u.r[R_RIP], 1, bytes);
	}
	assert_int_equal(insn_read(code, 0, &i), -EBADMSG);
}

static void the_memory_operand_is_found(void **state)
{
	static const uint8_t load[] = { 0x48, 0x8b, 0x47, 0x20 };
	static const uint8_t vector[] = { 0xf3, 0x0f, 0x6f, 0x16 }; /* movdqu xmm2, [rsi] */
	struct insn i;

	(void)state;
	assert_int_equal(insn_read(load, sizeof(load), &i), 0);
	assert_int_equal(i.base, R_RDI);
	assert_int_equal(i.xmm, -1);
	assert_string_equal(i.text, "mov rax, [rdi+0x20]");
	assert_int_equal(insn_read(vector, sizeof(vector), &i), 0);
	assert_int_equal(i.base, R_RSI);
	assert_int_equal(i.xmm, 2);
}

/* The end of a function with 56 bytes of its own: add rsp,56; pop x 6; ret. */
static void the_end_of_a_function_is_found(void **state)
{
	static const uint8_t code[] = {
		0x31, 0xc0, 0x5b, 0xc3, /* not this one */
		0x48, 0x83, 0xc4, 0x38, 0x5b, 0x5d, 0x41, 0x5c, 0x41, 0x5d, 0x41, 0x5e, 0x41, 0x5f,
		0xc3, 0xcc,
	};
	uint32_t frame;

	(void)state;
	assert_int_equal(insn_epilogue(code, sizeof(code), &frame), 8);
	assert_int_equal(frame, 56);
	assert_int_equal(insn_epilogue(code, 12, &frame), -ENOENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_skipped_instruction_leaves_what_it_should),
		cmocka_unit_test(a_comparison_sets_the_flags),
		cmocka_unit_test(what_goes_elsewhere_is_not_skipped),
		cmocka_unit_test(any_bytes_are_safe),
		cmocka_unit_test(the_memory_operand_is_found),
		cmocka_unit_test(the_end_of_a_function_is_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
