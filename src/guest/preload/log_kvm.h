/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_kvm.h - in libremus-track.so: the pages that KVM's vCPUs write, by KVM's dirty rings or by
 * its bitmaps.  It stands between QEMU and the kernel, and QEMU gets neither from KVM.
 *
 * QEMU has to ask for logging of its memory slots.  KVM is given that wish for the main memory
 * only from the first collection on, for logging costs the guest its huge pages.  All functions
 * may be called by any thread.
 */
#ifndef REMUS_LOG_KVM_H
#define REMUS_LOG_KVM_H

#include <linux/kvm.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define LOG_KVM_SPACES 2 /* of addresses; the second is that of system management mode */
#define LOG_KVM_SLOTS 1024
#define LOG_KVM_VCPUS 4096
#define LOG_KVM_RING_MAX 65536 /* entries: KVM_DIRTY_RING_MAX_ENTRIES */

struct log_kvm_ring {
	int fd;
	struct kvm_run *run;
	struct kvm_dirty_gfn *entry;
	uint32_t next, emptied_at; /* `next` after the ring was last full */
	_Atomic bool running;
	bool overrun; /* `next` may lag behind the kernel's place */
};

/* The owner sets the first members, and zeroes the rest. */
struct log_kvm {
	pthread_mutex_t lock;
	bool want_rings;
	/* Called when a further write to that page would be logged again. */
	void (*written)(uint8_t *page);
	int (*kernel)(int fd, unsigned long request, void *arg); /* ioctl(2) */
	uint8_t *main; /* the main memory; may be set later, but before logging is asked for */
	uint64_t main_bytes;

	int system_fd, vm_fd;  /* 0: no VM yet */
	uint32_t ring_entries; /* 0: bitmaps */
	bool logging;	       /* of the main memory */
	int error;	       /* -errno: the log is unusable for good */
	uint64_t collected_s;
	struct kvm_userspace_memory_region slot[LOG_KVM_SPACES][LOG_KVM_SLOTS];
	unsigned int slots; /* no higher one was ever used */
	struct log_kvm_ring ring[LOG_KVM_VCPUS];
	_Atomic unsigned int rings;
	uint64_t *bitmap;
	size_t bitmap_bytes;
	uint8_t *batch[LOG_KVM_RING_MAX];
	uint32_t batched;
};

/* In place of ioctl(2), for all calls of the program. */
int log_kvm_ioctl(struct log_kvm *k, int fd, unsigned long request, void *arg);

/* Reports the written pages, and begins to log the main memory.  A running vCPU's pages may come
 * later: up to 512 that an Intel CPU holds back (PML), and a ring that is almost full.
 *  Returns 0; 1: the main memory was not
 * logged all the time since the last call; or -errno. */
int log_kvm_collect(struct log_kvm *k);

/* Ends the logging of the main memory. */
void log_kvm_rest(struct log_kvm *k);

/* Of how many bytes of the main memory has QEMU asked for a log? */
uint64_t log_kvm_covered(struct log_kvm *k);

/* Lets a vCPU of another VM write to the first, middle and last page of the main memory, twice
 * and without changing a byte, and expects each write in that VM's log.  NULL, or why not. */
const char *log_kvm_prove(const struct log_kvm *like);
/* The same without a guest, with bitmaps and with rings. */
const char *log_kvm_prove_host(void);

#endif
