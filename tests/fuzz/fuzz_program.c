/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_program.c - any bytes as a program that has crashed in the guest, and as what its kernel
 * knows of it: page tables, areas, page cache, sockets, registers and stack.
 *
 * The fault is read and judged, and one fixup is worked out and applied.  It writes only where the
 * program itself may write, gives the program no privilege, and is logged as one line of JSON.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <unistd.h>

#include "../recovery/small_program.h"
#include "fuzz_input.h"
#include "record.h"
#include "surgery.h"

#define PRIVILEGED_FLAGS UINT64_C(0x1a7200) /* IF, IOPL, NT, VM, VIF, VIP */

static const struct image_part parts[] = {
	{ AT_REGS, sizeof(struct regs) },
	{ AT_INFO, 48 },
	{ AT_TREE, 96 },
	{ AT_CACHE, 72 },
	{ AT_AREA(0), 168 },
	{ AT_TABLES, 8 },
	{ AT_TABLES + 0x1000, 8 },
	{ AT_TABLES + 0x2000, 8 },
	{ AT_TABLES + 0x3000 + 128, 32 },
	{ AT_TASK, sizeof(uint64_t) * MEMBERS },
	{ AT_SOCKET(0) + 8 * FILE_PRIVATE, 80 },
	{ AT_SOCKET(1) + 8 * FILE_PRIVATE, 80 },
	{ AT_ELF, sizeof(struct small_elf) },
	{ AT_STACK + 0xf00, 128 },
	{ AT_STACK + 0x800, 336 },
	{ 0, 0 },
};

static void check_regs(const struct fault *f, const char *hex)
{
	struct regs u;

	for (size_t i = 0; i < sizeof(u); i++, hex += 2)
		((uint8_t *)&u)[i] = (uint8_t)strtoul((char[]){ hex[0], hex[1], 0 }, NULL, 16);
	CHECK(u.r[R_CS] == f->u.r[R_CS] && u.r[R_SS] == f->u.r[R_SS]);
	CHECK(((u.r[R_EFLAGS] ^ f->u.r[R_EFLAGS]) & PRIVILEGED_FLAGS) == 0);
}

static bool may_write(const struct fault *f, uint64_t va)
{
	struct guest_page g;

	return guest_walk(&k.m, f->p.tables, va, &g) && g.user && g.writable;
}

/* The packets that wait for the emulator. */
static void check_writes(struct gdb *g, const struct fault *f)
{
	CHECK(!g->full);
	g->out[g->out_bytes] = '\0';
	for (char *p = g->out; (p = strstr(p, "$M")) != NULL;) {
		const uint64_t va = strtoull(p + 2, &p, 16), bytes = strtoull(p + 1, &p, 16);

		if (va == f->saved && bytes == sizeof(struct regs))
			check_regs(f, p + 1);
		else if (!f->core || va != f->task + k.member[TASK_FLAGS])
			CHECK(may_write(f, va) && may_write(f, va + bytes - 1));
	}
}

static void check_record(enum ladder_action a, struct fault *f, const struct cure *c,
			 struct program_files *files)
{
	static int fd[2];
	char line[8192];
	ssize_t n;
	json_t *j;

	if (fd[1] == 0)
		CHECK(pipe2(fd, O_NONBLOCK) == 0);
	record_write(fd[1], &(struct record){ .action = a }, f, c, files);
	n = read(fd[0], line, sizeof(line));
	CHECK(n > 0 && memchr(line, '\n', (size_t)n) == line + n - 1);
	j = json_loadb(line, (size_t)n, 0, NULL);
	CHECK(json_array_size(json_object_get(j, "trace")) > 0 || f->trace[0] == 0);
	json_decref(j);
}

static void between(void *ctx)
{
	(void)ctx;
}

/* program_syscall() takes a second to give up on much code; test_program.c has that case. */
static bool has_much_code(const struct program *p)
{
	struct area a = { .end = 0 };

	for (int i = 0; i < 8 && program_area(p, a.end, &a); i++)
		if (a.executable && a.end - a.start > 256 * GUEST_PAGE)
			return true;
	return a.executable && a.end - a.start > 256 * GUEST_PAGE;
}

static void recover(struct fault *f, const struct gdb_regs *r, enum ladder_action a)
{
	static struct gdb g;
	struct past *past = past_new();
	const struct cure_sources s = { program_files_new(), past, 1 };
	struct cure c;

	CHECK(past != NULL && s.files != NULL);
	gdb_init(&g, -1);
	past_take(past, &f->p, 1, between, NULL);
	CHECK(past_bytes(past) <= PAST_BYTES_MAX + 2 * GUEST_PAGE);
	accepted = surgery_back(&g, r, f, past, s.files);
	if (!accepted && fault_judge(f, s.files) && cure_find(a, f, &s, &c)) {
		CHECK(c.writes <= CURE_WRITES_MAX && c.suspects.n <= CONNECTIONS_MAX);
		CHECK(connections_left(&k, f->task, &c.suspects) < 0 || c.suspects.n > 0);
		accepted = surgery_apply(&g, r, f, &c, s.files) == 0;
		CHECK(accepted || g.out_bytes == 0);
		check_record(a, f, &c, s.files);
	}
	check_writes(&g, f);
	program_files_free(s.files);
	past_free(past);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct input in = { data, size };
	const enum ladder_action a = input_number(&in, 1) % LADDER_ACTIONS;
	const size_t member = input_number(&in, 1) % MEMBERS;
	const uint32_t moved_by = (uint32_t)input_number(&in, 4) >> 3; /* types may be wrong too */
	struct gdb_regs r = at_fault;
	struct fault f;

	if (k.tables == 0)
		small_layout();
	input_image(&in, ram, parts);
	if (a == LADDER_LEAVE_ABORT)
		r.r[GDB_RIP] = k.on_core;
	k.member[member] += moved_by;
	if (fault_read(&k, &r, &f) && !has_much_code(&f.p))
		recover(&f, &r, a);
	k.member[member] -= moved_by;
	return 0;
}

static void seed_program(enum ladder_action a)
{
	seed_number(a, 1);
	seed_number(0, 5);
	seed_image(ram, parts);
	seed_end();
	small_program();
}

static void make_seeds(void)
{
	const uint64_t top = AT_STACK + STACK_TOP - STACK;

	small_program();
	seed_program(LADDER_SKIP);
	seed_program(LADDER_LEAVE);
	seed_program(LADDER_END_THREAD);

	saved_regs()->r[R_RIP] = 0;
	saved_regs()->r[R_RSP] += 8;
	seed_program(LADDER_RETURN);

	*word_at(AT_INFO) = SIGABRT;
	*word_at(AT_INFO + 8) = (uint32_t)SI_TKILL;
	saved_regs()->r[R_RSI] = STACK_TOP + 32;
	memcpy(word_at(top + 32), "free(): invalid size", sizeof("free(): invalid size"));
	seed_program(LADDER_LEAVE_ABORT);

	/* back from a system call that a fixup has made, with struct parcel of surgery.c */
	saved_regs()->r[R_RIP] = *word_at(AT_INFO + 16) = SURGERY_BACK;
	saved_regs()->r[R_RSP] = STACK + 0x800;
	*word_at(AT_STACK + 0x800) = UINT64_C(0x736d7572706c6168);
	*word_at(AT_STACK + 0x800 + 32 + 136 + 8 * R_EFLAGS) = 0x202;
	seed_program(LADDER_LET_THROUGH);
}
