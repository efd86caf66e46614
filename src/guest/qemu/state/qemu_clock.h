/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_clock.h - remusd's side of keeping the guest's time; QEMU's is clock_preload.c for the clocks
 * of KVM, and ticks_preload.c for the others.
 *
 * Each device state carries the time at which its guest was stopped; under TCG, less what its clock
 * was behind then.  The node that loads it has the guest's clocks advanced by its age.
 */
#ifndef REMUS_QEMU_CLOCK_H
#define REMUS_QEMU_CLOCK_H

#include <stddef.h>

#include "clock_preload.h"
#include "driver.h"
#include "guest_time.h"

/* Begins as all zero. */
struct qemu_clock {
	uint64_t own; /* names this host's clock */
	struct state_age age;
	/* of one emulator */
	bool kvm;
	uint64_t opened_ns;
	volatile struct clock_page *page; /* NULL: none */
	uint64_t saved_ns;		  /* when the last checkpoint stopped the guest */
	bool bypassed;			  /* the library did not see that, or any `cont` */
	struct time_loss loss;
};

/* An emulator is about to be started.  `*fd` is to be its QEMU_FD_CLOCK and to be closed then.
 * 0, or -errno with `*fd` -1: it runs without, and its guest loses time. */
int qemu_clock_open(struct qemu_clock *c, bool kvm, int *fd);
void qemu_clock_close(struct qemu_clock *c);

/* The guest has stopped, and this is its state as QEMU saved it.  Returns the state's stamp. */
struct time_stamp qemu_clock_saved(struct qemu_clock *c, const void *state, size_t bytes);
/* For a guest that another QEMU has just stopped. */
struct time_stamp qemu_clock_now(void);
/* A state with this stamp is the one to go on from. */
void qemu_clock_committed(struct qemu_clock *c, struct time_stamp stamp);
/* That state is about to be loaded.  Returns its age in nanoseconds. */
uint64_t qemu_clock_load(struct qemu_clock *c, const void *state, size_t bytes);

/* The library keeps the guest's main clock: kvmclock, or under TCG the virtual clock. */
bool qemu_clock_kept(const struct qemu_clock *c);
/* Of a guest that runs. */
void qemu_clock_tell(const struct qemu_clock *c, struct driver_clock *out);

#endif
