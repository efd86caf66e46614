/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kvm_stop.c - see kvm_state.h.
 *
 * pause_all_vcpus() wakes all threads again whenever one has stopped (system/cpus.c), which costs the
 * square of their number.  A thread that calls cpu_stop_current() from its work queue stops before it
 * next releases the big lock (kvm_vcpu_thread_fn() in accel/kvm/kvm-accel-ops.c).  This was read in
 * QEMU 7.2, 10.0 and 11.1.
 */
#include "kvm_state.h"

#include <semaphore.h>
#include <time.h>

#include "rpc_preload.h"

#define QEMU_CLOCK_VIRTUAL 1
#define STOP_NS 5000000

IMPORTED bool kvm_allowed;
IMPORTED void qemu_clock_enable(int clock, bool enabled);
IMPORTED void async_run_on_cpu(void *cpu, void (*fn)(void *cpu, void *data), void *data);
IMPORTED void cpu_stop_current(void);
IMPORTED bool cpu_is_stopped(void *cpu);

static int to_stop; /* under the big lock; 0: a request that comes late is void */
static sem_t all_stop;

static void stop_self(__attribute__((unused)) void *cpu, __attribute__((unused)) void *data)
{
	if (to_stop == 0)
		return;
	cpu_stop_current();
	if (--to_stop == 0)
		sem_post(&all_stop);
}

/* Without the big lock, for which the threads would have to sleep once more.  A thread that is just
 * going to sleep in QEMU may miss such a request, so the wait has an end. */
static void ask_to_stop(int vcpus)
{
	struct timespec end;

	to_stop = vcpus;
	big_unlock();
	for (int i = 0; i < vcpus; i++)
		async_run_on_cpu(qemu_get_cpu(i), stop_self, NULL);
	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += (end.tv_nsec + STOP_NS) / 1000000000;
	end.tv_nsec = (end.tv_nsec + STOP_NS) % 1000000000;
	sem_clockwait(&all_stop, CLOCK_MONOTONIC, &end);
	big_lock();
	to_stop = 0;
}

bool kvm_state_stop_vcpus(void)
{
	int vcpus;

	if (!&kvm_allowed || !kvm_allowed || !qemu_clock_enable || !async_run_on_cpu ||
	    !cpu_stop_current || !big_lock_is_exported() || sem_init(&all_stop, 0, 0) < 0)
		return false;
	vcpus = count_vcpus();
	ask_to_stop(vcpus);
	sem_destroy(&all_stop);
	qemu_clock_enable(QEMU_CLOCK_VIRTUAL, false);
	while (vcpus > 0 && cpu_is_stopped(qemu_get_cpu(vcpus - 1)))
		vcpus--;
	return vcpus == 0;
}
