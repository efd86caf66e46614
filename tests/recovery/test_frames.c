/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_frames.c - this very program's frames, and tables with wrong bytes in them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <dlfcn.h>
#include <elf.h>
#include <errno.h>
#include <link.h>

#include "frames.h"
#include "small_elf.h"

#define FILE_MAX ((size_t)8 << 20)

/* Our own memory, with some of it changed. */
struct own {
	uint64_t base;
	size_t bytes; /* from there on; beyond it nothing is read but the stack */
	uint64_t stack;
	uint8_t *copy; /* NULL: as it is */
};

static bool read_own(void *ctx, uint64_t va, void *to, size_t bytes)
{
	const struct own *o = ctx;

	if (va >= o->base && va - o->base < o->bytes && o->bytes - (va - o->base) >= bytes) {
		memcpy(to, o->copy != NULL ? o->copy + (va - o->base) :
					     (const uint8_t *)(uintptr_t)va, bytes);
		return true;
	}
	if (va < o->stack || va - o->stack > 1 << 16 || bytes > 4096)
		return false;
	memcpy(to, (const void *)(uintptr_t)va, bytes);
	return true;
}

static int on_file(struct dl_phdr_info *info, size_t size, void *data)
{
	struct own *o = data;

	(void)size;
	if (info->dlpi_name[0] != '\0')
		return 0;
	o->base = info->dlpi_addr;
	for (int i = 0; i < info->dlpi_phnum; i++)
		if (info->dlpi_phdr[i].p_type == PT_LOAD) {
			uint64_t end = info->dlpi_phdr[i].p_vaddr + info->dlpi_phdr[i].p_memsz;

			o->bytes = end > o->bytes ? end : o->bytes;
		}
	return 1;
}

static void own(struct own *o)
{
	*o = (struct own){ .stack = (uint64_t)(uintptr_t)__builtin_frame_address(0) - 8192 };
	dl_iterate_phdr(on_file, o);
}

/* Where its caller goes on, and with which stack pointer, says the compiler. */
struct place {
	uint64_t back, sp;
	int frames;
};

__attribute__((noinline)) static int look(struct own *o, struct frames *f, struct place *p)
{
	struct regs u = { .r = { 0 } };
	struct frame_rule rule;
	int rc;

	__asm__ volatile("lea (%%rip), %0\n\tmov %%rsp, %1\n\tmov %%rbp, %2\n\tmov %%rbx, %3"
			 : "=r"(u.r[R_RIP]), "=r"(u.r[R_RSP]), "=r"(u.r[R_RBP]),
			   "=r"(u.r[R_RBX]));
	rc = frames_rule(f, u.r[R_RIP], read_own, o, &rule);
	if (rc == 0)
		rc = frame_up(&rule, read_own, o, &u);
	p->back = u.r[R_RIP];
	p->sp = u.r[R_RSP];
	if (rc == 0 && p->back != (uint64_t)(uintptr_t)__builtin_return_address(0))
		return -EBADMSG;
	return rc;
}

static void a_frame_is_left_for_its_caller(void **state)
{
	struct frames *f;
	struct place p;
	struct own o;

	(void)state;
	own(&o);
	assert_int_equal(frames_open(&f, o.base, read_own, &o), 0);
	assert_int_equal(look(&o, f, &p), 0);
	assert_in_range(p.back, (uintptr_t)a_frame_is_left_for_its_caller,
			(uintptr_t)a_frame_is_left_for_its_caller + 1000);
	assert_int_equal(look(&o, f, &p), 0); /* as it was remembered */
	frames_close(f);
}

static void no_file_is_refused(void **state)
{
	struct frames *f;
	struct own o;

	(void)state;
	own(&o);
	assert_int_equal(frames_open(&f, o.base + 64, read_own, &o), -EBADMSG);
	o.bytes = 100;
	assert_int_equal(frames_open(&f, o.base, read_own, &o), -EFAULT);
}

/* A guest may have anything there. */
static void wrong_tables_do_no_harm(void **state)
{
	struct frames *f;
	struct own o;

	(void)state;
	own(&o);
	assert_true(o.bytes < FILE_MAX);
	o.copy = malloc(o.bytes);
	assert_non_null(o.copy);
	srand(5);
	for (int n = 0; n < 3000; n++) {
		struct frame_rule rule;
		char name[FRAMES_NAME_MAX];
		uint64_t start;

		if (n % 100 == 0) {
			for (size_t at = 0; at + 4096 <= o.bytes; at += 4096)
				memset(o.copy + at, 0, 4096);
			/* gaps between the segments cannot be read */
			FILE *m = fopen("/proc/self/mem", "r");
			assert_non_null(m);
			for (size_t at = 0; at < o.bytes; at += 4096) {
				size_t left = o.bytes - at < 4096 ? o.bytes - at : 4096;

				if (fseek(m, (long)(o.base + at), SEEK_SET) != 0 ||
				    fread(o.copy + at, 1, left, m) != left)
					clearerr(m);
			}
			fclose(m);
		}
		for (int i = 0; i < 20; i++)
			o.copy[(size_t)rand() % (n % 2 ? 1024 : o.bytes)] = (uint8_t)rand();
		if (frames_open(&f, o.base, read_own, &o) != 0)
			continue;
		for (int i = 0; i < 50; i++) {
			uint64_t pc = o.base + (uint64_t)rand() % o.bytes;

			frames_rule(f, pc, read_own, &o, &rule);
			frames_name(f, pc, name, &start);
		}
		frames_close(f);
	}
	free(o.copy);
}

static void offsets_wrap_around(void **state)
{
	/* rbx is at 2^62 units of -8 */
	static const uint8_t ops[] = {
		0, 0x83, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x40
	};
	static struct small_elf e;
	struct own o = { .base = 0x10000, .bytes = sizeof(e), .copy = (uint8_t *)&e };
	struct frame_rule rule;
	struct frames *f;

	(void)state;
	small_elf(&e);
	memset(e.fde.rest, 0, sizeof(e.fde.rest));
	memcpy(e.fde.rest, ops, sizeof(ops));
	assert_int_equal(frames_open(&f, o.base, read_own, &o), 0);
	assert_int_equal(frames_rule(f, o.base + ELF_AT(code), read_own, &o, &rule), 0);
	assert_true((rule.saved & 1u << R_RBX) != 0 && rule.at[R_RBX] == 0);
	frames_close(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_frame_is_left_for_its_caller),
		cmocka_unit_test(no_file_is_refused),
		cmocka_unit_test(wrong_tables_do_no_harm),
		cmocka_unit_test(offsets_wrap_around),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
