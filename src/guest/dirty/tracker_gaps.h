/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracker_gaps.h - in how many pieces should written pages be protected again?  Pure.
 *
 * KVM drops its own entries for the whole range of a call that may protect pages, written or not
 * (do_pagemap_scan() in fs/proc/task_mmu.c notifies it so), and the guest faults on each page
 * that it uses next.  A call for each run of written pages avoids that, but takes microseconds of
 * the pause.  So the calls are limited, and runs are joined across the shortest gaps.  The gaps of
 * one collection decide for the next; any decision is safe.
 */
#ifndef REMUS_TRACKER_GAPS_H
#define REMUS_TRACKER_GAPS_H

#include <stdint.h>

/* For one collection.  They take less than a millisecond, in which QEMU saves its devices. */
#define TRACKER_CALLS 256

/* Clean pages before each run, by the power of two of their number.  All zero: no run. */
struct tracker_gaps {
	uint64_t count[64];
	uint64_t pages[64];
	uint64_t tail_pages; /* clean ones that no run follows: they cost no call */
};

/* A gap of 0 pages is none. */
void tracker_gaps_add(struct tracker_gaps *g, uint64_t pages);

/* Joining the runs across gaps of fewer pages than this leaves at most TRACKER_CALLS; 1 joins
 * none.  0: it would take in most clean pages, so one call for everything is better. */
uint64_t tracker_gaps_join_below(const struct tracker_gaps *g);

#endif
