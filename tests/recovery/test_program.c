/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_program.c - a crashed program neither hangs nor grows recovery, and gains no privilege. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <unistd.h>

#include "record.h"
#include "small_program.h"
#include "surgery.h"

static struct cure_sources sources;
static struct past *past;
static struct gdb_regs regs;
static struct fault f;
static struct cure c;
static struct gdb g;

static int setup(void **state)
{
	(void)state;
	small_program();
	regs = at_fault;
	gdb_init(&g, -1);
	past = past_new();
	sources = (struct cure_sources){ program_files_new(), past, 1 };
	return past == NULL || sources.files == NULL;
}

static int teardown(void **state)
{
	(void)state;
	program_files_free(sources.files);
	past_free(past);
	return 0;
}

static struct small_elf *elf(void)
{
	return (struct small_elf *)word_at(AT_ELF);
}

static void find_cure(enum ladder_action a)
{
	assert_true(fault_read(&k, &regs, &f) && fault_judge(&f, sources.files));
	assert_true(cure_find(a, &f, &sources, &c));
}

static void aborts(void)
{
	*word_at(AT_INFO) = SIGABRT;
	*word_at(AT_INFO + 8) = (uint32_t)SI_TKILL;
	regs.r[GDB_RIP] = k.on_core;
}

static void an_abort_from_outside_is_let_through(void **state)
{
	(void)state;
	aborts();
	*word_at(AT_INFO + 8) = SI_USER;
	assert_true(fault_read(&k, &regs, &f));
	assert_false(fault_judge(&f, sources.files));
}

static void a_function_is_left(void **state)
{
	(void)state;
	find_cure(LADDER_LEAVE);
	assert_string_equal(c.text, "free returns 0");
	assert_int_equal(c.u.r[R_RIP], CALLER + ELF_AT(code) + 4);
	assert_int_equal(program_syscall(sources.files, &f.p), LIBRARY + ELF_AT(code) + 4);
}

/* The search for the block that was freed adds 16 to each register. */
static void a_small_negative_number_is_no_block(void **state)
{
	(void)state;
	aborts();
	saved_regs()->r[R_RCX] = (uint64_t)-32;
	find_cure(LADDER_LEAVE_ABORT);
	assert_string_equal(c.text, "free returns 0");
}

static void an_area_without_end_is_not_searched_through(void **state)
{
	(void)state;
	memset(elf()->code, 0, sizeof(elf()->code));
	set(AT_AREA(0), VMA_END, UINT64_C(1) << 47);
	assert_true(fault_read(&k, &regs, &f));
	assert_int_equal(program_syscall(sources.files, &f.p), 0);
}

/* Any program can lay out a parcel of surgery.c, and jump to SURGERY_BACK. */
static void a_forged_parcel_gives_no_access_to_ports(void **state)
{
	const uint64_t iopl = 0x3000, carry = 1, parcel = AT_STACK + 0x800;
	char *flags;

	(void)state;
	saved_regs()->r[R_RIP] = *word_at(AT_INFO + 16) = SURGERY_BACK;
	saved_regs()->r[R_RSP] = STACK + 0x800;
	*word_at(parcel) = UINT64_C(0x736d7572706c6168);
	*word_at(parcel + 32 + 136 + sizeof(uint64_t) * R_EFLAGS) = iopl | carry;
	assert_true(fault_read(&k, &regs, &f));
	assert_true(surgery_back(&g, &regs, &f, past, sources.files));
	flags = strchr(g.out, ':') + 1 + (size_t)16 * R_EFLAGS;
	assert_memory_equal(flags, "0302000000000000", 16);
}

static void nothing_is_written_at_the_end_of_the_address_space(void **state)
{
	(void)state;
	find_cure(LADDER_SKIP);
	cure_write(&c, (uint64_t)-8, 0, 8);
	assert_int_equal(surgery_apply(&g, &regs, &f, &c, sources.files), -EFAULT);
}

static void a_fault_is_logged_whatever_its_names_are(void **state)
{
	char line[4096];
	int fd[2];
	ssize_t n;
	json_t *j;

	(void)state;
	aborts();
	snprintf(elf()->names + 1, sizeof(elf()->names) - 1, "fr\377\033");
	saved_regs()->r[R_RSI] = STACK_TOP + 32;
	snprintf((char *)word_at(AT_STACK + 0xf00 + 32), 32, "free(): \376");
	find_cure(LADDER_LEAVE_ABORT);
	assert_int_equal(pipe(fd), 0);
	record_write(fd[1], &(struct record){ .action = LADDER_LEAVE_ABORT }, &f, &c,
		     sources.files);
	close(fd[1]);
	n = read(fd[0], line, sizeof(line));
	close(fd[0]);
	assert_true(n > 0);
	j = json_loadb(line, (size_t)n, 0, NULL);
	assert_string_equal(json_string_value(json_object_get(j, "detail")),
			    "fr?? returns 0: free(): ?");
	json_decref(j);
}

/* Callers keep a file while they ask for the next one. */
static void the_file_that_was_used_last_stays(void **state)
{
	struct program other;
	struct frames *first;

	(void)state;
	assert_true(fault_read(&k, &regs, &f));
	first = program_file(sources.files, &f.p, LIBRARY);
	other = f.p;
	for (int i = 0; i < 2 * PROGRAM_FILES_MAX; i++) {
		other.stack++;
		assert_non_null(program_file(sources.files, &other, CALLER));
		set(AT_AREA(0), VMA_FLAGS, 0); /* it cannot be opened again */
		assert_ptr_equal(program_file(sources.files, &f.p, LIBRARY), first);
	}
}

/* The guest needs one page for a table of any size. */
static void large_tables_push_others_out(void **state)
{
	const uint64_t table_bytes = UINT64_C(2) << 20;
	struct program other;

	(void)state;
	for (uint64_t page = STACK / 4096; page < 512; page++)
		*word_at(AT_TABLES + 0x3000 + 8 * page) = AT_STACK | 7;
	*word_at(AT_TABLES + 0x2000 + 8) = (AT_TABLES + 0x3000) | 7;
	for (uint64_t page = 0; page <= LIBRARY / 4096; page++)
		*word_at(AT_TABLES + 0x3000 + 8 * page) = AT_ELF | 5;
	assert_true(fault_read(&k, &regs, &f));
	assert_non_null(program_file(sources.files, &f.p, LIBRARY));
	set(AT_AREA(0), VMA_FLAGS, 0);
	elf()->index.pairs = table_bytes / 8;
	other = f.p;
	for (uint64_t bytes = 0; bytes <= PROGRAM_FILES_BYTES_MAX; bytes += table_bytes) {
		assert_true(++other.stack < PROGRAM_FILES_MAX - 1);
		assert_non_null(program_file(sources.files, &other, CALLER));
	}
	assert_null(program_file(sources.files, &f.p, LIBRARY));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_function_is_left),
		TEST(an_abort_from_outside_is_let_through),
		TEST(a_forged_parcel_gives_no_access_to_ports),
		TEST(nothing_is_written_at_the_end_of_the_address_space),
		TEST(a_fault_is_logged_whatever_its_names_are),
		TEST(the_file_that_was_used_last_stays),
		TEST(large_tables_push_others_out),
		TEST(a_small_negative_number_is_no_block),
		TEST(an_area_without_end_is_not_searched_through),
	};

	alarm(300); /* a loop without end fails */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
