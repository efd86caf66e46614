/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * slow_preload.c - in libremus-track.so: the vCPUs run only a share of the time (slices.h).
 *
 * A timer ends a vCPU's slice with a signal to its thread.  That takes it out of the guest at once,
 * under KVM and TCG, even if the host has no CPU free.  But the thread may hold any lock then, so the
 * handler only waits until a thread of this file has queued nap() for it.  async_run_on_cpu() needs
 * no lock, and its function is called in the vCPU's thread with the big lock held (cpu-common.c,
 * QEMU 7.2, 10.0 and 11.1).  nap() sleeps without the lock, and sets the timer again.  This goes on
 * until the guest stops, or remusd's share is whole or has lapsed.  The guest's clocks are not touched.
 *
 * QEMU wakes a vCPU by a condition variable that it does not export.  So a sleeper looks every
 * LOOK_NS whether QEMU wants something of it, and at once after slow_rouse().
 *
 * The big lock guards all variables here that are not atomic.
 */
#include "slow_preload.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "pause/short_pause.h"
#include "rpc_preload.h"
#include "slices.h"

#define LOOK_NS 500000
#define SLICE_SIGNAL (SIGRTMIN + 5) /* QEMU uses no real-time signal */

/* `data` is a union of a pointer and integers, which is passed as a pointer is. */
IMPORTED void async_run_on_cpu(void *cpu, void (*fn)(void *cpu, void *data), void *data);
IMPORTED void run_on_cpu(void *cpu, void (*fn)(void *cpu, void *data), void *data);
IMPORTED void process_queued_cpu_work(void *cpu);
IMPORTED bool cpu_work_list_empty(void *cpu);
IMPORTED bool cpu_can_run(void *cpu);
IMPORTED bool runstate_is_running(void);
IMPORTED void *qemu_add_vm_change_state_handler(void (*fn)(void *, bool, int), void *opaque);

struct vcpu {
	void *cpu;
	timer_t timer;
	int timer_rc; /* -EINPROGRESS until create_timer() has run */
	bool slowed;  /* its timer is set, or nap() is queued or runs */
	struct slices slices;
	int64_t since_ns, ends_ns;
	_Atomic int64_t ended_ns; /* of the slice */
	atomic_bool due;	  /* nap() is to be queued */
	_Atomic uint32_t queued;  /* a futex: how often it was */
};

static struct vcpu *vcpus;
static int nvcpus, sleepers;
static sem_t some_due;
static _Atomic uint32_t roused; /* a futex */

static int64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

static int64_t share_ppm(int64_t now)
{
	struct rpc_page *page = rpc_shared_page();

	if ((uint64_t)now >= page->slow_until_ns)
		return SLICES_WHOLE_PPM;
	return slices_clamp(page->run_ppm, 1, SLICES_WHOLE_PPM);
}

static void futex_wait(_Atomic uint32_t *word, uint32_t seen, int64_t ns)
{
	const struct timespec t = { .tv_nsec = ns };

	syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, seen, &t, NULL, 0);
}

static void futex_wake(_Atomic uint32_t *word)
{
	syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, INT_MAX, NULL, NULL, 0);
}

/* ---- in a vCPU's thread ---- */

/* The wait has an end, for the other thread may need a lock that this one holds. */
static void on_signal(__attribute__((unused)) int signal, siginfo_t *info,
		      __attribute__((unused)) void *context)
{
	struct vcpu *v = info->si_value.sival_ptr;
	int saved = errno;
	uint32_t seen;

	if (info->si_code != SI_TIMER)
		return;
	v->ended_ns = now_ns();
	seen = v->queued;
	v->due = true;
	sem_post(&some_due);
	futex_wait(&v->queued, seen, SLICES_PERIOD_MIN_NS);
	if (v->queued == seen)
		v->ended_ns = INT64_MAX; /* the guest runs on */
	errno = saved;
}

static void create_timer(__attribute__((unused)) void *cpu, void *data)
{
	struct vcpu *v = data;
	struct sigevent e = {
		.sigev_notify = SIGEV_THREAD_ID,
		.sigev_signo = SLICE_SIGNAL,
		.sigev_value.sival_ptr = v,
	};
	sigset_t ours;

	e._sigev_un._tid = gettid();
	v->timer_rc = timer_create(CLOCK_MONOTONIC, &e, &v->timer) < 0 ? -errno : 0;
	sigemptyset(&ours);
	sigaddset(&ours, SLICE_SIGNAL);
	pthread_sigmask(SIG_UNBLOCK, &ours, NULL);
}

/* The vCPU was awake until `awake_ns`.  Returns the share. */
static int64_t account(struct vcpu *v, int64_t awake_ns)
{
	int64_t now = now_ns(), ppm = share_ppm(now), ns = now - v->since_ns;

	slices_pass(&v->slices, ppm, ns, slices_clamp(awake_ns - v->since_ns, 0, ns));
	v->since_ns = now;
	return ppm;
}

static void begin_slice(struct vcpu *v, int64_t ppm)
{
	const struct itimerspec t = { .it_value.tv_nsec = slices_run_ns(&v->slices, ppm) };

	v->ends_ns = now_ns() + t.it_value.tv_nsec;
	v->slowed = ppm < SLICES_WHOLE_PPM && runstate_is_running() &&
		    timer_settime(v->timer, 0, &t, NULL) == 0;
}

static void sleep_unlocked(int64_t ns)
{
	uint32_t seen = roused;

	sleepers++;
	big_unlock();
	futex_wait(&roused, seen, ns);
	big_lock();
	sleepers--;
}

static void sleep_out_period(void *cpu, int64_t from)
{
	for (;;) {
		int64_t now, ppm, left;

		if (!cpu_work_list_empty(cpu))
			process_queued_cpu_work(cpu);
		now = now_ns();
		ppm = share_ppm(now);
		left = slices_wake_ns(ppm, from) - now;
		if (left <= 0 || ppm == SLICES_WHOLE_PPM || !cpu_can_run(cpu))
			return;
		sleep_unlocked(left < LOOK_NS ? left : LOOK_NS);
	}
}

static void nap(void *cpu, void *data)
{
	struct vcpu *v = data;
	int64_t ppm = account(v, v->ended_ns);

	slices_ended_late(&v->slices, v->ended_ns - v->ends_ns);
	if (slices_must_sleep(&v->slices, ppm)) {
		sleep_out_period(cpu, v->since_ns);
		ppm = account(v, 0);
	}
	begin_slice(v, ppm);
}

/* ---- in the thread that queues naps ---- */

static void nothing(__attribute__((unused)) void *cpu, __attribute__((unused)) void *data)
{
}

/* A caller of run_on_cpu() is woken only when process_queued_cpu_work() has emptied a queue.  With
 * nothing() behind it, nap() does that before it sleeps, for functions that were ahead of it. */
static void *queue_naps(void *unused)
{
	while (sem_wait(&some_due) == 0 || errno == EINTR) {
		for (struct vcpu *v = vcpus; v < vcpus + nvcpus; v++) {
			if (!atomic_exchange(&v->due, false))
				continue;
			async_run_on_cpu(v->cpu, nap, v);
			async_run_on_cpu(v->cpu, nothing, NULL);
			v->queued++;
			futex_wake(&v->queued);
		}
	}
	return unused;
}

/* ---- in the main loop ---- */

void slow_rouse(void)
{
	if (sleepers == 0)
		return;
	roused++;
	futex_wake(&roused);
}

bool slow_is_on(void)
{
	for (int i = 0; i < nvcpus; i++)
		if (vcpus[i].slowed)
			return true;
	return share_ppm(now_ns()) != SLICES_WHOLE_PPM;
}

/* `resumed`: the time since the last slice was a pause, which counts for nothing. */
static void begin_slices(bool resumed)
{
	int64_t now = now_ns(), ppm = share_ppm(now);

	for (struct vcpu *v = vcpus; v < vcpus + nvcpus; v++) {
		if (resumed || !v->slowed)
			v->since_ns = now;
		if (!v->slowed)
			begin_slice(v, ppm);
	}
}

static void on_state(__attribute__((unused)) void *data, bool running,
		     __attribute__((unused)) int state)
{
	if (running)
		begin_slices(true);
}

/* remusd neither adds nor removes a vCPU.  In a short pause the main loop makes no turn. */
static int ask_for_timers(void)
{
	const struct sigaction action = { .sa_sigaction = on_signal,
					  .sa_flags = SA_SIGINFO | SA_RESTART };
	int n = count_vcpus();

	vcpus = calloc((size_t)n, sizeof(*vcpus));
	if (vcpus == NULL || sem_init(&some_due, 0, 0) < 0 ||
	    sigaction(SLICE_SIGNAL, &action, NULL) < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		vcpus[i].cpu = qemu_get_cpu(i);
		vcpus[i].timer_rc = -EINPROGRESS;
		(short_pause_lasts() ? run_on_cpu : async_run_on_cpu)(vcpus[i].cpu, create_timer,
								      &vcpus[i]);
	}
	nvcpus = n;
	return 0;
}

static int prepare(void)
{
	int rc = vcpus == NULL ? ask_for_timers() : 0;

	for (int i = 0; rc == 0 && i < nvcpus; i++)
		rc = vcpus[i].timer_rc;
	if (rc == 0)
		rc = preload_thread("remus-slow", queue_naps);
	if (rc == 0)
		qemu_add_vm_change_state_handler(on_state, NULL);
	return rc;
}

static int serve_slow(__attribute__((unused)) uint64_t *value)
{
	static int rc = -EINPROGRESS;

	if (rc == -EINPROGRESS)
		rc = prepare();
	if (rc == -EINPROGRESS)
		return rpc_await_vcpus();
	if (rc == 0)
		begin_slices(false);
	return rc;
}

__attribute__((constructor)) static void begin(void)
{
	if (big_lock_is_exported() && qemu_get_cpu && async_run_on_cpu && run_on_cpu &&
	    process_queued_cpu_work && cpu_work_list_empty && cpu_can_run && runstate_is_running &&
	    qemu_add_vm_change_state_handler)
		rpc_serve(RPC_SLOW, serve_slow);
}
