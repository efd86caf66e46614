/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vcpu_reads.h - the ioctls by which QEMU last read a stopped vCPU, with their results.
 *
 * Any thread can repeat them in the next pause, without QEMU's big lock.  That tells whether the vCPU has
 * changed.  QEMU gets those results for as long as it asks the same as before.
 */
#ifndef REMUS_VCPU_READS_H
#define REMUS_VCPU_READS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VCPU_READS_MAX 16

/* All zero: nothing is known.  For one thread at a time. */
struct vcpu_reads {
	int fd;
	size_t count;
	size_t fresh, served; /* the first so many were read, and given to QEMU, in this pause */
	bool incomplete;      /* QEMU reads more than these */
	bool changed;
	bool holds_event; /* QEMU takes it over from KVM, and so has to write the vCPU back */
	uint64_t tsc;	  /* 0: not read in this pause */
	bool has_runtime;
	uint64_t runtime; /* Hyper-V's; QEMU reads it for any guest, if KVM has it */
	struct vcpu_read {
		uint32_t request;
		int result;
		size_t bytes;
		void *now, *before;
	} read[VCPU_READS_MAX];
};

/* After each ioctl of QEMU's. */
void vcpu_reads_observe(uint32_t request, const void *arg, int result);

/* In each pause, in this order; the second is optional. */
void vcpu_reads_begin(struct vcpu_reads *v);
void vcpu_reads_repeat(struct vcpu_reads *v);
/* Each ioctl while QEMU reads that vCPU.  False: the caller passes it to the kernel. */
bool vcpu_reads_serve(struct vcpu_reads *v, int fd, uint32_t request, void *arg, int *result);

/* QEMU has got all in this pause, and only the TSC, the run time and the APIC timer's count differ
 * from the last one. */
bool vcpu_reads_are_unchanged(const struct vcpu_reads *v);
/* QEMU's state of the vCPU does not come from these reads alone. */
void vcpu_reads_forget(struct vcpu_reads *v);

#endif
