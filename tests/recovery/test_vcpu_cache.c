/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_vcpu_cache.c - a short pause keeps the registers that a fixup has set, and Hyper-V's run time
 * (kvm_state.c).
 *
 * The gdb stub changes only QEMU's copy of a vCPU, and KVM gets that when the vCPU next runs.  A pause
 * can come in between.  The fake QEMU here follows do_kvm_cpu_synchronize_state() and kvm_cpu_exec()
 * in accel/kvm/kvm-all.c.  Each vCPU has a thread, because the library keeps state for each thread.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <endian.h>
#include <errno.h>
#include <linux/kvm.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>

#include "pause/kvm_state.h"
#include "rpc_preload.h"

#if defined(__x86_64__) && defined(KVM_GET_XSAVE2)

#define VCPUS 2
#define MSR_TSC 0x10
#define MSR_HYPERV_RUNTIME 0x40000010

typedef void (*work_fn)(void *cpu, void *data);

extern bool kvm_allowed;
long __wrap_syscall(long number, int fd, unsigned long request, void *arg);
int kvm_arch_get_registers(void *cpu, void **error);
void cpu_synchronize_state(void *cpu);
void run_on_cpu(void *cpu, work_fn fn, void *data);

bool kvm_allowed = true;
static bool hv_runtime; /* the CPU's option */

static struct cpu {
	struct kvm_regs in_kvm, in_qemu;
	uint64_t tsc, runtime;
	bool dirty, reused;
	struct {
		uint64_t rip, tsc, runtime;
	} section;
	sem_t asked, done;
	work_fn fn;
	void *data;
} cpus[VCPUS];

/* ---- KVM: a descriptor is the vCPU's index ---- */

static _Thread_local uint64_t thread_time = UINT64_C(0x7700000000);

static void get_msrs(struct kvm_msrs *msrs)
{
	static uint64_t tsc = UINT64_C(0x1122334455667700);

	for (struct kvm_msr_entry *e = msrs->entries; e < msrs->entries + msrs->nmsrs; e++)
		e->data = e->index == MSR_TSC ? ++tsc : ++thread_time;
}

long __wrap_syscall(__attribute__((unused)) long number, int fd, unsigned long request, void *arg)
{
	if (request == KVM_GET_REGS)
		*(struct kvm_regs *)arg = cpus[fd].in_kvm;
	else if (request == KVM_SET_REGS)
		cpus[fd].in_kvm = *(struct kvm_regs *)arg;
	else
		get_msrs(arg);
	return request == KVM_GET_MSRS ? ((struct kvm_msrs *)arg)->nmsrs : 0;
}

/* ---- QEMU ---- */

static void vcpu_ioctl(const struct cpu *c, uint32_t request, void *arg)
{
	int fd = (int)(c - cpus), result;

	if (!kvm_state_serve(fd, request, arg, &result))
		result = (int)__wrap_syscall(0, fd, request, arg);
	kvm_state_observe(request, arg, result);
}

int kvm_arch_get_registers(void *cpu, __attribute__((unused)) void **error)
{
	union {
		struct kvm_msrs msrs;
		char room[sizeof(struct kvm_msrs) + 2 * sizeof(struct kvm_msr_entry)];
	} u = { .room = "" };
	struct cpu *c = cpu;

	u.msrs.nmsrs = 2;
	u.msrs.entries[0].index = MSR_TSC;
	u.msrs.entries[1].index = MSR_HYPERV_RUNTIME;
	vcpu_ioctl(c, KVM_GET_REGS, &c->in_qemu);
	vcpu_ioctl(c, KVM_GET_MSRS, &u);
	c->tsc = u.msrs.entries[0].data;
	c->runtime = u.msrs.entries[1].data;
	return 0;
}

void cpu_synchronize_state(void *cpu)
{
	struct cpu *c = cpu;

	if (!c->dirty)
		assert_int_equal(kvm_arch_get_registers(c, NULL), 0);
	c->dirty = true;
}

static void *vcpu_thread(void *cpu)
{
	thread_time += (uint64_t)((struct cpu *)cpu - cpus + 1) << 24;
	for (struct cpu *c = cpu; sem_wait(&c->asked) == 0; sem_post(&c->done))
		c->fn(c, c->data);
	return NULL;
}

void run_on_cpu(void *cpu, work_fn fn, void *data)
{
	struct cpu *c = cpu;

	c->fn = fn;
	c->data = data;
	sem_post(&c->asked);
	assert_int_equal(sem_wait(&c->done), 0);
}

void *qemu_get_cpu(int index)
{
	return index < VCPUS ? &cpus[index] : NULL;
}

/* Two vCPUs need no helper. */
int preload_thread(const char *name, __attribute__((unused)) void *(*fn)(void *))
{
	fail_msg("a thread %s was started", name);
	return -ENOSYS;
}

static void enter_guest(void *cpu, __attribute__((unused)) void *data)
{
	struct cpu *c = cpu;

	if (c->dirty)
		vcpu_ioctl(c, KVM_SET_REGS, &c->in_qemu);
	c->dirty = false;
}

static void set_rip(void *cpu, void *rip)
{
	cpu_synchronize_state(cpu);
	((struct cpu *)cpu)->in_qemu.rip = *(uint64_t *)rip;
}

/* ---- the tests ---- */

static void short_pause(void)
{
	assert_true(kvm_state_read_vcpus(false));
	for (struct cpu *c = cpus; c < cpus + VCPUS; c++) {
		struct bytes saved = { .at = (uint8_t *)&c->section, .n = sizeof(c->section) };

		c->reused = kvm_state_update(kvm_state_vcpu(c), &saved);
		if (c->reused)
			continue;
		c->section.rip = c->in_qemu.rip;
		c->section.tsc = htobe64(c->tsc);
		c->section.runtime = hv_runtime ? htobe64(c->runtime) : 0;
		kvm_state_saved(kvm_state_vcpu(c), &saved);
	}
}

static void run_all(void)
{
	for (int i = 0; i < VCPUS; i++)
		run_on_cpu(&cpus[i], enter_guest, NULL);
}

/* Only the second vCPU's section is ever reused. */
static void fix_cached_vcpu(uint64_t rip)
{
	for (int i = 0; i < 3; i++) {
		short_pause();
		run_all();
	}
	assert_true(cpus[1].reused);
	run_on_cpu(&cpus[1], set_rip, &rip);
}

static void a_pause_before_the_vcpu_runs_keeps_the_fixup(__attribute__((unused)) void **state)
{
	fix_cached_vcpu(0x1000);
	for (int i = 0; i < 2; i++) {
		run_on_cpu(&cpus[0], enter_guest, NULL);
		short_pause();
		assert_int_equal(cpus[1].section.rip, 0x1000);
	}
	run_all();
	assert_int_equal(cpus[1].in_kvm.rip, 0x1000);
}

static void a_later_pause_saves_the_fixup(__attribute__((unused)) void **state)
{
	fix_cached_vcpu(0x2000);
	run_all();
	short_pause();
	assert_int_equal(cpus[1].section.rip, 0x2000);
}

/* KVM's registers are then the same as when the library last read them. */
static void the_same_fault_again_is_saved_without_the_fixup(__attribute__((unused)) void **state)
{
	uint64_t breakpoint = cpus[1].in_kvm.rip;

	fix_cached_vcpu(0x3000);
	short_pause();
	run_all();
	cpus[1].in_kvm.rip = breakpoint;
	short_pause();
	assert_int_equal(cpus[1].section.rip, breakpoint);
}

static void get_thread_time(__attribute__((unused)) void *cpu, void *time)
{
	*(uint64_t *)time = thread_time;
}

static void the_run_time_is_that_of_the_vcpus_thread(__attribute__((unused)) void **state)
{
	hv_runtime = true;
	run_all();
	run_on_cpu(&cpus[1], set_rip, &(uint64_t){ 0x4000 });
	for (int i = 0; i < 3; i++, run_all()) {
		short_pause();
		for (struct cpu *c = cpus; c < cpus + VCPUS; c++) {
			uint64_t time;

			run_on_cpu(c, get_thread_time, &time);
			assert_int_equal(be64toh(c->section.runtime), time);
			assert_int_equal(c->dirty, i == 0);
		}
	}
	hv_runtime = false;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		/* Also before the library has ever read a vCPU. */
		cmocka_unit_test(the_run_time_is_that_of_the_vcpus_thread),
		cmocka_unit_test(a_pause_before_the_vcpu_runs_keeps_the_fixup),
		cmocka_unit_test(a_later_pause_saves_the_fixup),
		cmocka_unit_test(the_same_fault_again_is_saved_without_the_fixup),
		cmocka_unit_test(the_run_time_is_that_of_the_vcpus_thread),
	};
	pthread_t thread;

	for (struct cpu *c = cpus; c < cpus + VCPUS; c++)
		if (sem_init(&c->asked, 0, 0) < 0 || sem_init(&c->done, 0, 0) < 0 ||
		    pthread_create(&thread, NULL, vcpu_thread, c) != 0)
			return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}

#else

int main(void)
{
	print_message("the library caches no vCPU state in this build\n");
	return 77;
}

#endif
