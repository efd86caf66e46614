/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vcpu_reads.c - see vcpu_reads.h, and kvm_arch_get_registers() in QEMU 7.2, 10.0 and 11.1. */
#include "vcpu_reads.h"

#include <linux/kvm.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__) && defined(KVM_GET_XSAVE2)

#define MSR_TSC 0x10
#define MSR_HYPERV_RUNTIME 0x40000010
#define APIC_COUNT_AT 0x390 /* which QEMU ignores: kvm_get_apic_state() in hw/i386/kvm/apic.c */

static size_t xsave_bytes;

/* QEMU sizes its buffers by the same answer. */
void vcpu_reads_observe(uint32_t request, const void *arg, int result)
{
	if (request == KVM_CHECK_EXTENSION && (uint32_t)(uintptr_t)arg == KVM_CAP_XSAVE2 &&
	    result > 0)
		xsave_bytes = (size_t)result;
}

/* 0: it is not known to be a read. */
static size_t bytes_of(uint32_t request, const void *arg)
{
	const struct kvm_nested_state *nested = arg;
	const struct kvm_msrs *msrs = arg;

	switch (request) {
	case KVM_GET_DEBUGREGS:
	case KVM_GET_LAPIC:
	case KVM_GET_MP_STATE:
	case KVM_GET_REGS:
	case KVM_GET_SREGS:
	case KVM_GET_SREGS2:
	case KVM_GET_VCPU_EVENTS:
	case KVM_GET_XCRS:
	case KVM_GET_XSAVE:
		return _IOC_SIZE(request);
	case KVM_GET_XSAVE2:
		return xsave_bytes;
	case KVM_GET_MSRS:
		return sizeof(*msrs) + msrs->nmsrs * sizeof(*msrs->entries);
	case KVM_GET_NESTED_STATE:
		return nested->size;
	default:
		return 0;
	}
}

static bool asks_same(const struct vcpu_read *r, uint32_t request, const void *arg)
{
	const struct kvm_msrs *known = r->now, *asked = arg;

	if (r->request != request || r->bytes != bytes_of(request, arg))
		return false;
	for (uint32_t i = 0; request == KVM_GET_MSRS && i < asked->nmsrs; i++)
		if (known->entries[i].index != asked->entries[i].index)
			return false;
	return true;
}

static bool learn(struct vcpu_read *r, uint32_t request, const void *arg)
{
	size_t bytes = bytes_of(request, arg);

	free(r->now);
	free(r->before);
	*r = (struct vcpu_read){ request, 0, bytes, calloc(1, bytes), calloc(1, bytes) };
	if (r->now == NULL || r->before == NULL)
		return false;
	if (request == KVM_GET_MSRS)
		memcpy(r->before, memcpy(r->now, arg, bytes), bytes);
	return true;
}

/* The old result gets the new times, so that they are no difference. */
static void pass_time(struct vcpu_reads *v, const struct vcpu_read *r)
{
	struct kvm_msrs *now = r->now, *before = r->before;

	if (r->request == KVM_GET_LAPIC)
		memcpy((char *)r->before + APIC_COUNT_AT, (char *)r->now + APIC_COUNT_AT, 4);
	for (uint32_t i = 0; r->request == KVM_GET_MSRS && i < now->nmsrs; i++) {
		if (now->entries[i].index == MSR_TSC)
			v->tsc = before->entries[i].data = now->entries[i].data;
		if (now->entries[i].index == MSR_HYPERV_RUNTIME) {
			v->runtime = before->entries[i].data = now->entries[i].data;
			v->has_runtime = true;
		}
	}
}

static bool read_next(struct vcpu_reads *v)
{
	struct vcpu_read *r = &v->read[v->fresh];
	void *now = r->before;
	const struct kvm_vcpu_events *events = now;
	int result;

	r->before = r->now;
	r->now = now;
	if (r->request == KVM_GET_NESTED_STATE)
		((struct kvm_nested_state *)now)->size = (uint32_t)r->bytes;
	result = (int)syscall(SYS_ioctl, v->fd, (unsigned long)r->request, now);
	if (result < 0) {
		v->count = v->fresh;
		v->changed = true;
		return false;
	}
	pass_time(v, r);
	v->changed |= result != r->result || memcmp(now, r->before, bytes_of(r->request, now)) != 0;
	if (r->request == KVM_GET_VCPU_EVENTS) /* kvm_get_vcpu_events() */
		v->holds_event |=
			(events->smi.smm | events->smi.pending | events->smi.latched_init) != 0;
	r->result = result;
	v->fresh++;
	return true;
}

void vcpu_reads_repeat(struct vcpu_reads *v)
{
	while (v->fresh < v->count && read_next(v))
		continue;
}

static bool prepare_next(struct vcpu_reads *v, uint32_t request, const void *arg)
{
	if (v->served == VCPU_READS_MAX)
		return false;
	if (v->served == v->count || !asks_same(&v->read[v->served], request, arg)) {
		v->changed = true;
		v->count = v->fresh = v->served;
		if (!learn(&v->read[v->count], request, arg))
			return false;
		v->count++;
	}
	return v->served < v->fresh || read_next(v);
}

bool vcpu_reads_serve(struct vcpu_reads *v, int fd, uint32_t request, void *arg, int *result)
{
	bool is_read = bytes_of(request, arg) > 0;
	const struct vcpu_read *r;

	if (is_read && v->count == 0)
		v->fd = fd;
	if (fd != v->fd || !is_read || !prepare_next(v, request, arg)) {
		v->incomplete = true;
		v->holds_event |= request == KVM_GET_VCPU_EVENTS; /* for all that is known */
		return false;
	}
	r = &v->read[v->served++];
	memcpy(arg, r->now, bytes_of(request, r->now));
	*result = r->result;
	return true;
}

#else

void vcpu_reads_observe(uint32_t request, const void *arg, int result)
{
	(void)request, (void)arg, (void)result;
}

void vcpu_reads_repeat(struct vcpu_reads *v)
{
	(void)v;
}

bool vcpu_reads_serve(struct vcpu_reads *v, int fd, uint32_t request, void *arg, int *result)
{
	(void)fd, (void)request, (void)arg, (void)result;
	v->holds_event = true; /* for all that is known */
	return false;
}

#endif

void vcpu_reads_begin(struct vcpu_reads *v)
{
	v->tsc = v->fresh = v->served = 0;
	v->changed = v->holds_event = false;
}

bool vcpu_reads_are_unchanged(const struct vcpu_reads *v)
{
	return v->tsc != 0 && v->served == v->count && !v->changed && !v->incomplete &&
	       !v->holds_event;
}

void vcpu_reads_forget(struct vcpu_reads *v)
{
	vcpu_reads_begin(v);
	v->count = 0;
	v->incomplete = false;
}
