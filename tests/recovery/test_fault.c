/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_fault.c - what is read of a program's threads in the guest's kernel. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "fault.h"
#include "flat_kernel.h"

#define THREADS 3
#define THREAD(n) (0x10000u + 0x1000u * (n))
#define STACK(n) (0x40000u + 0x4000u * (n))
#define GROUP 0x20000u
#define INFO 0x21000u
#define CURRENT 0x22000u
#define HANDLERS 0x23000u

static void entered(unsigned int thread, uint64_t call)
{
	struct regs u = { .r = { [R_CS] = 0x33, [R_ORIG_RAX] = call } };

	memcpy(&ram[(STACK(thread + 1) - sizeof(u)) / 8], &u, sizeof(u));
}

static void any_thread_may_be_under_way(void **state)
{
	(void)state;
	flat_kernel();
	set(THREAD(0), TASK_SIGNAL, GROUP);
	set(GROUP, SIGNAL_THREAD_LIST, THREAD(0) + k.member[TASK_THREAD_LIST]);
	for (unsigned int n = 0; n < THREADS; n++) {
		set(THREAD(n), TASK_THREAD_LIST,
		    n + 1 < THREADS ? THREAD(n + 1) + k.member[TASK_THREAD_LIST] :
				      GROUP + k.member[SIGNAL_THREAD_LIST]);
		set(THREAD(n), TASK_STACK, STACK(n));
		entered(n, 0);
	}
	for (unsigned int n = 0; n < THREADS; n++) {
		assert_false(fault_may_be_under_way(&k, THREAD(0)));
		entered(n, REGS_NO_CALL);
		assert_true(fault_may_be_under_way(&k, THREAD(0)));
		entered(n, 7);
	}
	/* a list that changes while it is read tells nothing: torn, or without an end */
	set(THREAD(1), TASK_THREAD_LIST, 0);
	assert_true(fault_may_be_under_way(&k, THREAD(0)));
	set(THREAD(1), TASK_THREAD_LIST, THREAD(0) + k.member[TASK_THREAD_LIST]);
	assert_true(fault_may_be_under_way(&k, THREAD(0)));
}

static void handles(int signal, uint64_t handler)
{
	set(HANDLERS + 32 * (uint64_t)(signal - 1), SIGHAND_ACTION, handler);
}

static struct fault segfault(void)
{
	struct gdb_regs r = { .r = { [GDB_RDI] = INFO, [GDB_RSI] = THREAD(0), [GDB_RSP] = STACK(0),
				     [GDB_RIP] = 1 }, .gs_base = CURRENT };
	struct fault f;

	ram[INFO / 8] = SIGSEGV;
	ram[CURRENT / 8] = THREAD(0);
	entered(0, REGS_NO_CALL);
	assert_true(fault_read(&k, &r, &f));
	return f;
}

static void a_runtime_is_told_from_a_reporter_of_crashes(void **state)
{
	(void)state;
	flat_kernel();
	set(THREAD(0), TASK_MM, GROUP);
	set(THREAD(0), TASK_SIGHAND, HANDLERS);
	assert_false(segfault().own_handler || segfault().runtime);
	handles(SIGSEGV, 0x401000);
	handles(SIGPIPE, 1);
	assert_true(segfault().own_handler && !segfault().runtime);
	handles(SIGPIPE, 0x402000);
	assert_false(segfault().runtime);
	handles(SIGPIPE, 0x401000);
	assert_true(segfault().runtime);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_thread_may_be_under_way),
		cmocka_unit_test(a_runtime_is_told_from_a_reporter_of_crashes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
