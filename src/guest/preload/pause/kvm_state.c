/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kvm_state.c - see kvm_state.h.
 *
 * QEMU wakes one vCPU's thread after the other to read its registers, and takes them for changed: each
 * thread writes them all back before it runs (kvm_cpu_synchronize_state() in accel/kvm/kvm-all.c).
 * kvm_arch_get_registers() alone does neither, and any thread may call it for a stopped vCPU.  The
 * exception is Hyper-V's run time: KVM gives that of the calling thread (current_task_runtime_100ns() in
 * arch/x86/kvm/hyperv.c).
 *
 * All that varies in the section "cpu" comes from those reads, except the first vCPU's A20 gate
 * (vmstate_x86_cpu in target/i386/machine.c of QEMU 7.2, 10.0 and 11.1).
 */
#include "kvm_state.h"

#include <endian.h>
#include <linux/kvm.h>
#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rpc_preload.h"
#include "vcpu_reads.h"

#define VCPUS_PER_THREAD 4 /* fewer are read before another thread is awake */
#define THREADS_MAX 8

IMPORTED bool kvm_allowed;
IMPORTED void cpu_synchronize_state(void *cpu);
IMPORTED void run_on_cpu(void *cpu, void (*fn)(void *cpu, void *data), void *data);
IMPORTED int kvm_arch_get_registers(void *cpu, void **error); /* before 9.2 without the second */

static struct vcpu {
	void *cpu;
	struct vcpu_reads reads;
	size_t tsc_at; /* in its section; 0: that cannot be reused */
	bool saves_runtime;
} *all;
static int vcpus;

/* ---- QEMU's ioctls ---- */

static _Thread_local struct vcpu *being_read;
static _Thread_local bool only_reads, has_read;
static atomic_uint unwritten; /* vCPUs whose registers QEMU has read, and may have changed */
static atomic_bool observed;

bool kvm_state_serve(int fd, uint32_t request, void *arg, int *result)
{
	return being_read != NULL && vcpu_reads_serve(&being_read->reads, fd, request, arg, result);
}

void kvm_state_observe(uint32_t request, const void *arg, int result)
{
	vcpu_reads_observe(request, arg, result);
	if (result != 0 || only_reads)
		return;
	if (request == KVM_GET_REGS && !has_read) {
		observed = has_read = true;
		unwritten++;
	} else if (request == KVM_SET_REGS && has_read) {
		has_read = false;
		unwritten--;
	}
}

/* ---- side by side ---- */

static atomic_int unclaimed, unfinished;
static sem_t work, finished;
static int helpers;

/* A helper that wakes after its pause finds nothing to claim. */
static void repeat_some(void)
{
	for (int n = unclaimed; n > 0; n = unclaimed) {
		if (!atomic_compare_exchange_weak(&unclaimed, &n, n - 1))
			continue;
		if (!all[n - 1].saves_runtime)
			vcpu_reads_repeat(&all[n - 1].reads);
		if (--unfinished == 0)
			sem_post(&finished);
	}
}

static void *help(void *unused)
{
	for (;;)
		if (sem_wait(&work) == 0)
			repeat_some();
	return unused;
}

static void repeat_all(void)
{
	unfinished = vcpus;
	unclaimed = vcpus;
	for (int i = 0; i < helpers; i++)
		sem_post(&work);
	repeat_some();
	while (sem_wait(&finished) < 0) /* EINTR */
		continue;
}

/* Without them, the main thread reads all. */
static void start_helpers(void)
{
	cpu_set_t set;
	int threads = THREADS_MAX;

	if (sched_getaffinity(0, sizeof(set), &set) == 0 && CPU_COUNT(&set) < threads)
		threads = CPU_COUNT(&set);
	if (vcpus / VCPUS_PER_THREAD < threads)
		threads = vcpus / VCPUS_PER_THREAD;
	for (; helpers + 1 < threads; helpers++) {
		int rc = preload_thread("remus-vcpus", help);

		if (rc < 0) {
			fprintf(stderr,
				"libremus-track: only %d of %d threads read the vCPUs: %s\n",
				helpers + 1, threads, strerror(-rc));
			return;
		}
	}
}

/* ---- reading ---- */

/* remusd neither adds nor removes a vCPU. */
static bool begin(void)
{
	int n = count_vcpus();

	if (!cpu_synchronize_state || !run_on_cpu || sem_init(&work, 0, 0) < 0 ||
	    sem_init(&finished, 0, 0) < 0)
		return false;
	all = calloc((size_t)n, sizeof(*all));
	if (all == NULL)
		return false;
	for (; vcpus < n; vcpus++)
		all[vcpus].cpu = qemu_get_cpu(vcpus);
	start_helpers();
	return true;
}

/* In the vCPU's thread.  QEMU reads nothing of one that it has yet to write back. */
static void synchronize(void *cpu, void *data)
{
	struct vcpu *v = being_read = data;

	cpu_synchronize_state(cpu);
	being_read = NULL;
	if (v->reads.served != v->reads.count)
		vcpu_reads_forget(&v->reads);
}

/* Also if nothing has changed: each exit from KVM overwrites parts of QEMU's copy, such as the low bits
 * of the APIC's task priority (kvm_arch_post_run()). */
static void read_directly(void *cpu, void *data)
{
	struct vcpu *v = being_read = data;
	void *error = NULL;
	int rc;

	only_reads = true;
	rc = kvm_arch_get_registers(cpu, &error);
	only_reads = false;
	being_read = NULL;
	if (rc == 0 && !v->reads.holds_event)
		return;
	vcpu_reads_forget(&v->reads);
	cpu_synchronize_state(cpu);
}

bool kvm_state_read_vcpus(bool as_qemu_does)
{
	bool repeats = false;

	if (!&kvm_allowed)
		return false;
	if (!kvm_allowed)
		return true;
	if ((all == NULL && !begin()) || qemu_get_cpu(vcpus) != NULL)
		return false;
	as_qemu_does |= !kvm_arch_get_registers || !observed || unwritten != 0;
	for (struct vcpu *v = all; v < all + vcpus; v++) {
		vcpu_reads_begin(&v->reads);
		repeats |= !as_qemu_does && !v->saves_runtime;
	}
	if (repeats)
		repeat_all();
	for (struct vcpu *v = all; v < all + vcpus; v++) {
		if (as_qemu_does)
			run_on_cpu(v->cpu, synchronize, v);
		else if (v->saves_runtime)
			run_on_cpu(v->cpu, read_directly, v);
		else
			read_directly(v->cpu, v);
	}
	return true;
}

/* ---- sections ---- */

struct vcpu *kvm_state_vcpu(const void *cpu)
{
	for (int i = 0; i < vcpus; i++)
		if (all[i].cpu == cpu)
			return &all[i];
	return NULL;
}

bool kvm_state_update(const struct vcpu *v, struct bytes *saved)
{
	uint64_t tsc = htobe64(v->reads.tsc);

	if (v == all || v->tsc_at == 0 || v->saves_runtime || !vcpu_reads_are_unchanged(&v->reads))
		return false;
	memcpy(saved->at + v->tsc_at, &tsc, sizeof(tsc));
	return true;
}

/* Only with hv-runtime does the section hold the run time, which differs in each pause.  A section that
 * does not come from this pause's reads may hold it. */
void kvm_state_saved(struct vcpu *v, const struct bytes *saved)
{
	uint64_t tsc = htobe64(v->reads.tsc), runtime = htobe64(v->reads.runtime);

	v->tsc_at = tsc == 0 ? 0 : bytes_find_once(saved->at, saved->n, &tsc, sizeof(tsc));
	v->saves_runtime = tsc == 0 ||
			   (v->reads.has_runtime &&
			    memmem(saved->at, saved->n, &runtime, sizeof(runtime)) != NULL);
}
