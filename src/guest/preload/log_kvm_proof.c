/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_kvm_proof.c - log_kvm_prove() of log_kvm.h.  The memory may be the last copy of a guest, and
 * remusd may write to it meanwhile: an atomic OR with 0 changes nothing.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "log_kvm.h"
#include "log_wire.h"

#define SAMPLES 3
#define ROUNDS 2
#define RUN_TRIES 100
#define CODE_ADDRESS 0xfffff000u
#define RESET_VECTOR 0xff0 /* in that page */
#define TSS_ADDRESS 0xfffbd000u

/* With hlt, Linux 6.12.95 on Intel returns before it has emptied the CPU's log of writes (PML). */
static const uint8_t code[] = {
	0x31, 0xdb,	     /* xor %bx, %bx */
	0xf0, 0x80, 0x0f, 0, /* 1: lock orb $0, (%bx) */
	0x80, 0xc7, 0x10,    /* add $0x10, %bh: the next page */
	0xe6, 0x80,	     /* out %al, $0x80 */
	0xeb, 0xf5,	     /* jmp 1b */
};

static uint8_t *expected;
static bool seen;

static void note(uint8_t *page)
{
	seen |= page == expected;
}

static uint8_t *sample(const struct log_kvm *k, unsigned int i)
{
	uint64_t last = k->main_bytes / LOG_PAGE_BYTES - 1;

	return k->main + last * i / (SAMPLES - 1) * LOG_PAGE_BYTES;
}

static bool add_page(struct log_kvm *k, uint32_t slot, uint64_t address, const uint8_t *page,
		     uint32_t flags)
{
	struct kvm_userspace_memory_region s = { slot, flags, address, LOG_PAGE_BYTES,
						 (uintptr_t)page };

	return log_kvm_ioctl(k, k->vm_fd, KVM_SET_USER_MEMORY_REGION, &s) == 0;
}

/* The vCPU's descriptor, or -1. */
static int build(struct log_kvm *k, const struct log_kvm *like, uint8_t *code_page)
{
	memcpy(code_page + RESET_VECTOR, code, sizeof(code));
	if (log_kvm_ioctl(k, like->system_fd, KVM_CREATE_VM, NULL) < 0 ||
	    (k->ring_entries != 0) != k->want_rings ||
	    k->kernel(k->vm_fd, KVM_SET_TSS_ADDR, (void *)(uintptr_t)TSS_ADDRESS) < 0 ||
	    !add_page(k, SAMPLES, CODE_ADDRESS, code_page, 0))
		return -1;
	for (unsigned int i = 0; i < SAMPLES; i++)
		if (!add_page(k, i, (uint64_t)i * LOG_PAGE_BYTES, sample(k, i),
			      KVM_MEM_LOG_DIRTY_PAGES))
			return -1;
	return log_kvm_ioctl(k, k->vm_fd, KVM_CREATE_VCPU, NULL);
}

static bool run(struct log_kvm *k, int vcpu)
{
	for (int i = 0; i < RUN_TRIES; i++) {
		if (log_kvm_ioctl(k, vcpu, KVM_RUN, NULL) == 0)
			return true;
		if (errno != EINTR)
			break;
	}
	return false;
}

static const char *write_samples(struct log_kvm *k, int vcpu)
{
	struct kvm_regs start;

	if (k->kernel(vcpu, KVM_GET_REGS, &start) < 0 || log_kvm_collect(k) < 0)
		return "KVM cannot log a test VM";
	for (unsigned int i = 0; i < ROUNDS * SAMPLES; i++) {
		expected = sample(k, i % SAMPLES);
		seen = false;
		if ((i % SAMPLES == 0 && k->kernel(vcpu, KVM_SET_REGS, &start) < 0) ||
		    !run(k, vcpu))
			return "KVM cannot run a test VM";
		if (log_kvm_collect(k) != 0 || !seen)
			return "KVM has missed a test write to the guest's memory";
	}
	return NULL;
}

static void dismantle(struct log_kvm *k, int vcpu)
{
	if (k->rings != 0) {
		munmap(k->ring[0].run, LOG_PAGE_BYTES);
		munmap(k->ring[0].entry, k->ring_entries * sizeof(struct kvm_dirty_gfn));
	}
	if (vcpu >= 0)
		close(vcpu);
	if (k->vm_fd != 0)
		close(k->vm_fd);
	free(k->bitmap);
}

const char *log_kvm_prove(const struct log_kvm *like)
{
	static _Alignas(LOG_PAGE_BYTES) uint8_t code_page[LOG_PAGE_BYTES];
	struct log_kvm *k = calloc(1, sizeof(*k));
	const char *why;
	int vcpu;

	if (k == NULL)
		return "out of memory";
	pthread_mutex_init(&k->lock, NULL);
	k->want_rings = like->ring_entries != 0;
	k->written = note;
	k->kernel = like->kernel;
	k->main = like->main;
	k->main_bytes = like->main_bytes;
	vcpu = build(k, like, code_page);
	why = vcpu < 0 ? "KVM cannot create a test VM" : write_samples(k, vcpu);
	dismantle(k, vcpu);
	free(k);
	return why;
}

static int real_ioctl(int fd, unsigned long request, void *arg)
{
	return (int)syscall(SYS_ioctl, fd, request, arg);
}

const char *log_kvm_prove_host(void)
{
	static _Alignas(LOG_PAGE_BYTES) uint8_t memory[SAMPLES * LOG_PAGE_BYTES];
	static struct log_kvm like;
	const char *why;

	like.kernel = real_ioctl;
	like.main = memory;
	like.main_bytes = sizeof(memory);
	like.system_fd = open("/dev/kvm", O_RDWR | O_CLOEXEC);
	if (like.system_fd < 0)
		return "/dev/kvm cannot be opened";
	why = log_kvm_prove(&like);
	like.ring_entries =
		real_ioctl(like.system_fd, KVM_CHECK_EXTENSION, (void *)KVM_CAP_DIRTY_LOG_RING) > 0;
	if (why == NULL && like.ring_entries != 0)
		why = log_kvm_prove(&like);
	close(like.system_fd);
	return why;
}
