/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qualify_board.h - the page in which the guest of `remusctl qualify` (qualify_guest.S) reports.  The
 * numbers are those of its 32-bit words.
 */
#ifndef REMUS_QUALIFY_BOARD_H
#define REMUS_QUALIFY_BOARD_H

#define BOARD_ADDRESS 0x1000
#define QUALIFY_GUEST_BYTES 65536
#define QUALIFY_MEMORY "4M"

#define BOARD_STARTS 0
#define BOARD_FEATURES 1
#define BOARD_STEPS 2	   /* 256 a second; it changes after the clocks have been read */
#define BOARD_LOST_PAGES 3 /* that did not hold what was written to them */
#define BOARD_LOST_SYNIC 4
#define BOARD_STEPPED_BACK 5 /* the TSC, from one step to the next */
/* Interrupts of the timers. */
#define BOARD_PIT 6
#define BOARD_APIC 7
#define BOARD_DEADLINE 8
#define BOARD_RTC 9
#define BOARD_STIMER 10
/* 64 bits each */
#define BOARD_TSC 12
#define BOARD_HPET 14
#define BOARD_PVCLOCK 16 /* KVM's struct pvclock_vcpu_time_info */
#define BOARD_WORDS 24

#define HAS_KVMCLOCK 1
#define HAS_DEADLINE 2
#define HAS_SYNIC 4

/* Longer than an interval of 25 ms, so that a timer which each checkpoint restarts never expires.
 * The APIC's timer and the TSC deadline take turns. */
#define PIT_US 54925
#define APIC_US 60000
#define RTC_US 1000000
#define STIMER_US 70000

/* After so many steps every page of the ring has been checked. */
#define RING_STEPS 256

#endif
