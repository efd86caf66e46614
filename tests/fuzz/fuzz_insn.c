/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_insn.c - any bytes as the instruction that failed, and as a function of the kernel.
 *
 * Skipping moves on by the instruction's length and leaves the stack, the segments and the control
 * flags alone; a refusal changes nothing.
 */
#include <errno.h>

#include "fuzz_input.h"
#include "insn.h"

#define ARITHMETIC_FLAGS UINT64_C(0x8d5)

static void check_skip(const struct input *code, uint64_t value, const struct insn *i)
{
	struct regs before, u;

	for (int r = 0; r < REGS; r++)
		before.r[r] = UINT64_C(0x0123456789abcdef) * (uint64_t)(r + 1);
	u = before;
	if (!insn_skip(code->at, code->left, value, &u)) {
		CHECK(memcmp(&u, &before, sizeof(u)) == 0);
		return;
	}
	CHECK(i != NULL && !i->calls && u.r[R_RIP] == before.r[R_RIP] + i->bytes);
	CHECK(u.r[R_RSP] == before.r[R_RSP] && u.r[R_ORIG_RAX] == before.r[R_ORIG_RAX]);
	CHECK(u.r[R_CS] == before.r[R_CS] && u.r[R_SS] == before.r[R_SS]);
	CHECK(((u.r[R_EFLAGS] ^ before.r[R_EFLAGS]) & ~ARITHMETIC_FLAGS) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input code = { data, size };
	const uint64_t value = input_number(&code, 1);
	uint32_t frame = 0;
	struct insn i;
	int at;

	accepted = insn_read(code.at, code.left, &i) == 0;
	if (accepted) {
		CHECK(i.bytes > 0 && i.bytes <= INSN_BYTES_MAX && i.bytes <= code.left);
		CHECK(i.base >= -1 && i.base < REGS && i.xmm >= -1 && i.xmm < 16);
		CHECK(i.text[0] != '\0' && is_printable(i.text));
	}
	check_skip(&code, value, accepted ? &i : NULL);
	at = insn_epilogue(code.at, code.left, &frame);
	CHECK(at == -ENOENT || (at > 0 && (size_t)at < code.left && frame != 0));
	return 0;
}

static void make_seeds(void)
{
	static const char *const code[] = {
		"\x48\x8b\x47\x20",				/* mov rax, [rdi+0x20] */
		"\x8a\x27",					/* mov ah, [rdi] */
		"\x83\x3f\x05",					/* cmp dword [rdi], 5 */
		"\x48\xf7\xf9",					/* idiv rcx */
		"\xf3\xaa",					/* rep stosb */
		"\xff\x17",					/* call [rdi] */
		"\xc5\xfe\x6f\x0f",				/* vmovdqu ymm1, [rdi] */
		"\x48\x83\xc4\x38\x5b\x5d\x41\x5c\x41\x5d\xc3", /* an epilogue */
	};

	for (size_t i = 0; i < sizeof(code) / sizeof(*code); i++) {
		seed_number(i, 1);
		seed_text(code[i]);
		seed_end();
	}
}
