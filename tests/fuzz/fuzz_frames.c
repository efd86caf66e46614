/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_frames.c - any bytes as an ELF file in a guest's program, and as its stack.
 *
 * A rule names a register and a function that begins before the address; it is the same when it
 * is asked for again; a step that fails leaves the registers alone.
 */
#include <errno.h>

#include "../recovery/small_elf.h"
#include "frames.h"
#include "fuzz_input.h"

#define BASE UINT64_C(0x400000)

static bool read_input(void *ctx, uint64_t va, void *to, size_t bytes)
{
	const struct input *file = ctx;

	CHECK(bytes <= FRAMES_TABLE_MAX);
	if (va - BASE > file->left || bytes > file->left - (va - BASE))
		return false;
	memcpy(to, file->at + (va - BASE), bytes);
	return true;
}

static bool check_rule(struct frames *f, struct input *file, uint64_t pc)
{
	struct frame_rule rule, again;
	struct regs before, u;
	int rc = frames_rule(f, pc, read_input, file, &rule);

	CHECK(rc == 0 || rc == -ENOENT || rc == -EBADMSG || rc == -EFAULT || rc == -ENOTSUP);
	CHECK(frames_rule(f, pc, read_input, file, &again) == rc);
	if (rc != 0)
		return false;
	CHECK(rule.cfa >= 0 && rule.cfa < REGS && rule.start <= pc);
	CHECK((rule.saved & (1u << R_CS | 1u << R_SS | 1u << R_EFLAGS | UINT32_MAX << REGS)) == 0);
	CHECK(again.cfa == rule.cfa && again.cfa_offset == rule.cfa_offset &&
	      again.saved == rule.saved && memcmp(again.at, rule.at, sizeof(rule.at)) == 0);
	for (int r = 0; r < REGS; r++)
		before.r[r] = BASE + 8 * (uint64_t)r;
	u = before;
	rc = frame_up(&rule, read_input, file, &u);
	CHECK(rc == 0 || memcmp(&u, &before, sizeof(u)) == 0);
	return rc == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input file = { data, size };
	char name[FRAMES_NAME_MAX];
	struct frames *f;
	uint64_t start;
	int rc = frames_open(&f, BASE, read_input, &file);

	CHECK(rc == 0 || rc == -EBADMSG || rc == -EFAULT);
	if (rc != 0)
		return 0;
	for (uint64_t pc = BASE + ELF_AT(code) - 1; pc < BASE + ELF_AT(code) + 36; pc += 6) {
		const bool named = frames_name(f, pc, name, &start);

		CHECK(!named || strlen(name) < sizeof(name));
		accepted |= check_rule(f, &file, pc) && named;
	}
	frames_close(f);
	return 0;
}

static void make_seeds(void)
{
	struct small_elf e;

	small_elf(&e);
	seed_bytes(&e, sizeof(e));
	seed_end();
}
