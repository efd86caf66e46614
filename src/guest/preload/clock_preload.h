/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clock_preload.h - the page that remusd shares with the library in one QEMU.
 *
 * Each member has one writer.  remusd and QEMU take turns, ordered by the commands and answers
 * of the monitor.  QEMU may write anything here, so remusd takes the members as mere numbers.
 */
#ifndef REMUS_CLOCK_PRELOAD_H
#define REMUS_CLOCK_PRELOAD_H

#include <stdint.h>
#include <time.h>

/* In QEMU's environment: the page's descriptor, in decimal. */
#define CLOCK_PAGE_ENV "REMUS_CLOCK_FD"
/* An upgrade may replace the library under a running remusd.  Members may be appended, and read as
 * 0 if their writer does not know them.  Any other change of the layout changes this. */
#define CLOCK_PAGE_MAGIC UINT64_C(0x72656d75636c6b31)

/* All times are those of clock_page_now_ns(). */
struct clock_page {
	/* by remusd */
	uint64_t magic;
	uint64_t loads;	  /* not 0: a state is about to be loaded, */
	uint64_t left_ns; /* whose guest was stopped then; may be before 0, modulo 2^64 */
	/* by clock_preload.c */
	uint64_t read_ns; /* when QEMU last read kvmclock; 0: never */
	uint64_t resumes; /* how often QEMU has asked to set kvmclock */
	/* by remusd */
	uint64_t no_watchdog; /* not 0: the last state had none that could reset the guest */
	/* by ticks_preload.c */
	uint64_t proved_ns;  /* when it first advanced QEMU's virtual clock; 0: it cannot */
	uint64_t stopped_ns; /* when the guest was last stopped */
	uint64_t behind_ns;  /* what that clock had yet to make up then, or after a later step */
};

/* Like kvmclock, this clock is neither set nor slewed by the host's time service. */
static inline uint64_t clock_page_now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC_RAW, &t);
	return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

#endif
