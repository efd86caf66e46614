/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vcpu_stop.c - see vcpu_stop.h.
 *
 * pause_all_vcpus() wakes all threads again whenever one has stopped (system/cpus.c), which costs the
 * square of their number.  A thread that calls cpu_stop_current() from its work queue stops before it
 * next releases the big lock (kvm_vcpu_thread_fn() in accel/kvm/kvm-accel-ops.c).  This was read in
 * QEMU 7.2, 10.0 and 11.1.
 *
 * pause_all_vcpus() also waits for ever for a vCPU that waits for a bottom half of the main loop
 * (virtio_gpu_reset() in hw/display/virtio-gpu.c of QEMU 10.0).
 */
#include "vcpu_stop.h"

#include <semaphore.h>
#include <time.h>

#include "rpc_preload.h"
#include "slow_preload.h"

#define QEMU_CLOCK_VIRTUAL 1
#define STOP_NS 5000000

IMPORTED bool kvm_allowed;
IMPORTED void qemu_clock_enable(int clock, bool enabled);
IMPORTED void async_run_on_cpu(void *cpu, void (*fn)(void *cpu, void *data), void *data);
IMPORTED void cpu_stop_current(void);
IMPORTED bool cpu_is_stopped(void *cpu);
IMPORTED void cpu_pause(void *cpu); /* not in QEMU 7.2 */

/* These two are under the big lock. */
static bool is_wanted; /* else a request that comes late is void */
static int to_stop;    /* 0: nobody waits for all_stop */
static sem_t all_stop;

static bool uses_kvm(void)
{
	return &kvm_allowed && kvm_allowed;
}

/* Under TCG one thread may have several vCPUs, and then none of them is the current one. */
static void stop_self(void *cpu, __attribute__((unused)) void *data)
{
	if (!is_wanted || cpu_is_stopped(cpu))
		return;
	if (uses_kvm())
		cpu_stop_current();
	else
		cpu_pause(cpu);
	if (to_stop > 0 && --to_stop == 0)
		sem_post(&all_stop);
}

/* Without the big lock, for which the threads would have to sleep once more.  A thread that is just
 * going to sleep in QEMU may miss such a request, so the wait has an end. */
static void ask_to_stop(int vcpus, int running)
{
	bool may_sleep = slow_is_on();
	struct timespec end;

	to_stop = running;
	is_wanted = true;
	big_unlock();
	for (int i = 0; i < vcpus; i++)
		async_run_on_cpu(qemu_get_cpu(i), stop_self, NULL);
	if (may_sleep) {
		big_lock();
		slow_rouse();
		big_unlock();
	}
	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += (end.tv_nsec + STOP_NS) / 1000000000;
	end.tv_nsec = (end.tv_nsec + STOP_NS) % 1000000000;
	sem_clockwait(&all_stop, CLOCK_MONOTONIC, &end);
	big_lock();
	to_stop = 0;
}

static int count_running(void)
{
	int running = 0;
	void *cpu;

	for (int i = 0; (cpu = qemu_get_cpu(i)) != NULL; i++)
		running += !cpu_is_stopped(cpu);
	return running;
}

bool vcpu_all_stopped(void)
{
	return count_running() == 0;
}

enum vcpu_stop vcpu_stop_all(void)
{
	if (!qemu_get_cpu || !cpu_is_stopped || !qemu_clock_enable || !async_run_on_cpu ||
	    (uses_kvm() ? !cpu_stop_current : !cpu_pause) || !big_lock_is_exported() ||
	    sem_init(&all_stop, 0, 0) < 0)
		return VCPU_STOP_LACKING;
	if (!vcpu_all_stopped())
		ask_to_stop(count_vcpus(), count_running());
	sem_destroy(&all_stop);
	if (!vcpu_all_stopped())
		return VCPU_STOP_NEXT_TURN;
	is_wanted = false;
	qemu_clock_enable(QEMU_CLOCK_VIRTUAL, false);
	return VCPU_STOP_DONE;
}
