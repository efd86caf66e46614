/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clock_preload.c - in libremus-track.so: a guest under KVM keeps time.
 *
 * QEMU reads kvmclock at `stop`, sets it back to that value at `cont`, and then tells the guest
 * that it was stopped (kvmclock_vm_state_change() in hw/i386/kvm/clock.c, QEMU 7.2 and 10.0).
 * The guest would lose every pause.  Linux restarts its lockup detectors when it is told, so they
 * would never fire.  This file stands between QEMU and the kernel:
 *
 *   KVM_GET_CLOCK      The time is noted for remusd, which sends it with the state.
 *   KVM_SET_CLOCK      Only the first one reaches the kernel.  After a load it is advanced by
 *                      the time since the guest was stopped.
 *   KVM_SET_MSRS       The TSC of a loaded state is advanced likewise.  QEMU writes it once for
 *                      each vCPU, and leaves it running in pauses (kvm_put_msrs() in
 *                      target/i386/kvm/kvm.c).
 *   KVM_KVMCLOCK_CTRL  The guest is told of the first start and of long pauses only.
 *   KVM_SET_PIT2       See pit_preload.c.
 *
 * KVM derives Hyper-V's reference time from kvmclock and the TSC (get_time_ref_counter() in
 * arch/x86/kvm/hyperv.c).  QEMU holds its big lock for all of these calls, except for those
 * KVM_SET_MSRS that a running guest causes.  Without remusd's page every call passes unchanged.
 */
#include "clock_preload.h"

#include "pause/kvm_state.h"

#ifdef __x86_64__

#include <linux/kvm.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "log_preload.h"
#include "pit_preload.h"
#include "tap_preload.h"
#include "ticks_preload.h"

#define PUBLIC __attribute__((visibility("default")))
#define LONG_PAUSE_NS 1000000000u
#define MSR_TSC 0x10
#define FAR_TICKS (UINT64_C(1) << 40) /* minutes */

PUBLIC int ioctl(int fd, unsigned long request, ...);

static volatile struct clock_page *page;
static atomic_bool started; /* the guest has run in this process */
static bool tell = true;
static int vm_fd = -1;
static uint64_t paused_ns; /* when a short pause began; 0: none has */
static bool is_saved;	   /* in that pause */

__attribute__((constructor)) static void map_page(void)
{
	const char *text = getenv(CLOCK_PAGE_ENV);
	uint64_t magic;
	void *p;
	int fd;

	if (text == NULL)
		return;
	fd = (int)strtol(text, NULL, 10);
	if (pread(fd, &magic, sizeof(magic), 0) != sizeof(magic) || magic != CLOCK_PAGE_MAGIC)
		return;
	p = mmap(NULL, sizeof(*page), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (p == MAP_FAILED)
		return;
	page = p;
	ticks_begin(page);
}

static int kernel(int fd, unsigned long request, void *arg)
{
	return (int)syscall(SYS_ioctl, fd, request, arg);
}

static uint64_t absent_ns(void)
{
	return clock_page_now_ns() - page->left_ns;
}

static int get_clock(int vm, struct kvm_clock_data *data)
{
	int rc = kernel(vm, KVM_GET_CLOCK, data);

	vm_fd = vm;
	if (rc == 0 && !is_saved)
		page->read_ns = clock_page_now_ns();
	return rc;
}

void kvmclock_pause(bool begins)
{
	paused_ns = begins ? clock_page_now_ns() : 0;
	is_saved = false;
}

bool kvmclock_save(uint8_t value[8])
{
	struct kvm_clock_data data = { 0 };

	is_saved = vm_fd >= 0 && get_clock(vm_fd, &data) == 0;
	for (int i = 0; i < 8; i++)
		value[i] = (uint8_t)(data.clock >> (56 - 8 * i));
	return is_saved;
}

static int set_clock(int vm, const struct kvm_clock_data *data)
{
	struct kvm_clock_data advanced = *data;

	page->resumes++;
	if (atomic_exchange(&started, true)) {
		tell = clock_page_now_ns() - (paused_ns != 0 ? paused_ns : page->read_ns) >
		       LONG_PAUSE_NS;
		kvmclock_pause(false);
		return 0;
	}
	if (page->loads != 0)
		advanced.clock += absent_ns();
	return kernel(vm, KVM_SET_CLOCK, &advanced);
}

/* Linux 6.1 ignores a TSC that is within a second of the one which it has, taking it for an attempt
 * to synchronise vCPUs (kvm_synchronize_tsc() in arch/x86/kvm/x86.c).  A standby that is as old
 * as its guest would keep its own TSC, and the guest's could step back.  So the first vCPU gets a
 * distant value first.  The others are meant to be synchronised with it. */
static void forget_own_tsc(int vcpu, uint64_t tsc)
{
	static bool done;
	union {
		struct kvm_msrs msrs;
		char room[sizeof(struct kvm_msrs) + sizeof(struct kvm_msr_entry)];
	} one = { .room = { 0 } };

	if (done)
		return;
	done = true;
	one.msrs.nmsrs = 1;
	one.msrs.entries[0].index = MSR_TSC;
	one.msrs.entries[0].data = tsc + FAR_TICKS;
	if (kernel(vcpu, KVM_SET_MSRS, &one) != 1)
		fputs("libremus-track: KVM refuses a TSC; the guest's may be a second off\n",
		      stderr);
}

static int load_msrs(int vcpu, struct kvm_msrs *msrs)
{
	struct kvm_msr_entry *tsc = NULL;
	uint64_t saved;
	int khz, rc;

	for (uint32_t i = 0; i < msrs->nmsrs; i++)
		if (msrs->entries[i].index == MSR_TSC)
			tsc = &msrs->entries[i];
	if (tsc == NULL)
		return kernel(vcpu, KVM_SET_MSRS, msrs);
	saved = tsc->data;
	khz = kernel(vcpu, KVM_GET_TSC_KHZ, NULL);
	if (khz > 0) {
		uint64_t ns = absent_ns();

		tsc->data += ns / 1000000 * (uint64_t)khz + ns % 1000000 * (uint64_t)khz / 1000000;
	} else {
		fputs("libremus-track: the TSC has no known rate, and is not advanced\n", stderr);
	}
	forget_own_tsc(vcpu, tsc->data);
	rc = kernel(vcpu, KVM_SET_MSRS, msrs);
	tsc->data = saved;
	return rc;
}

int ioctl(int fd, unsigned long request, ...)
{
	va_list ap;
	void *arg;
	int result;

	va_start(ap, request);
	arg = va_arg(ap, void *);
	va_end(ap);
	if (tap_ioctl(fd, request, arg, &result))
		return result;
	if (page == NULL)
		return log_ioctl(fd, request, arg);
	switch ((uint32_t)request) { /* QEMU 7.2 passes an int, with its sign extended */
	case KVM_GET_CLOCK:
		return get_clock(fd, arg);
	case KVM_SET_CLOCK:
		return set_clock(fd, arg);
	case KVM_SET_MSRS:
		return !started && page->loads != 0 ? load_msrs(fd, arg) : kernel(fd, request, arg);
	case KVM_KVMCLOCK_CTRL:
		return tell ? kernel(fd, request, arg) : 0;
	case KVM_SET_PIT2:
		return pit_set(fd, arg);
	default:
		if (!kvm_state_serve(fd, (uint32_t)request, arg, &result))
			result = log_ioctl(fd, request, arg);
		kvm_state_observe((uint32_t)request, arg, result);
		return result;
	}
}

#else

void kvmclock_pause(__attribute__((unused)) bool begins)
{
}

bool kvmclock_save(__attribute__((unused)) uint8_t value[8])
{
	return false;
}

#endif
