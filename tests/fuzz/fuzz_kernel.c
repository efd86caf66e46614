/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_kernel.c - any bytes as what a guest's kernel publishes: VMCOREINFO, symbols, types, code.
 *
 * A refusal has a reason; a kernel that is accepted has all that the other modules count on.
 */
#include "../recovery/small_kernel.h"
#include "fuzz_input.h"

static const struct image_part parts[] = {
	{ AT_NUMBERS, 16 }, { AT_OFFSETS, sizeof(int32_t) * SYMBOLS },
	{ AT_CODE, 32 },    { AT_INFO, 400 },
	{ AT_NAMES, 256 },  { AT_INDEX, 512 },
	{ AT_TOKENS, 256 }, { AT_TYPES, 2400 },
	{ 0, 0 },
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input in = { data, size };
	char err[256] = "";
	struct kernel k;
	uint64_t at = 0;
	int rc;

	if (ram[0x3000] == 0)
		small_kernel(small_types(64));
	input_image(&in, ram, parts);
	rc = kernel_find(&k, &memory, 0, &at, err, sizeof(err));
	accepted = rc == 0;
	if (!accepted) {
		CHECK((rc == -EAGAIN || rc == -ENOTSUP) && err[0] != '\0' && at == sizeof(ram));
		return 0;
	}
	for (int i = 0; i < SYMBOLS_NEEDED; i++)
		CHECK(k.symbol[i] != 0);
	CHECK(k.on_fault != 0 && k.on_core != 0 && k.leave_frame != 0 && k.page_bytes != 0);
	CHECK(strlen(k.release) < sizeof(k.release) && is_printable(k.release));
	return 0;
}

static void make_seeds(void)
{
	struct btf *b = small_types(64);
	int inner = btf__add_struct(b, NULL, 16);

	btf__add_field(b, "extable_len", 1, 0, 0);
	btf__add_field(b, "extable", 1, 64, 0);
	btf__add_struct(b, "vdso_image", 24);
	btf__add_field(b, "extable_base", 1, 0, 0);
	btf__add_field(b, NULL, inner, 64, 0);
	small_kernel(b);
	seed_image(ram, parts);
	seed_end();
}
