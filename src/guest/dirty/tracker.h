/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracker.h - which pages has another process written since we last asked?
 *
 * The guest's RAM is a file that the emulator maps shared.  A tracker reports
 * the pages that the emulator (guest or device emulation) wrote through its
 * mapping.  From best to always-works:
 *
 *   ring        KVM's dirty rings for the vCPUs, and QEMU's log for its devices
 *               (tracker_log.c).  Cost follows the dirty pages.
 *   log         The same with KVM's bitmaps, or under TCG.
 *   pagemap     PAGEMAP_SCAN on /proc/PID/pagemap; the mapping is registered
 *               for asynchronous userfaultfd write protection by the preloaded
 *               libremus-track.so.  Cost follows the touched memory.  Linux 6.7.
 *   soft-dirty  /proc/PID/clear_refs and pagemap bit 55.  Cost follows the
 *               mapped memory.
 *   compare     compares all of RAM with a copy.  Works everywhere.
 *
 * The safety contract (S2 hangs on it): a page that was written between two
 * collect() calls is reported by the second of them.  Reporting a page that
 * was not written is allowed; missing one is not.  A tracker that cannot be
 * sure reports everything, or fails.  (compare may leave out a page that was
 * written back to what it was: its view() never showed anything else.)
 */
#ifndef REMUS_TRACKER_H
#define REMUS_TRACKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "page.h"

struct rpc;
struct tracker;

struct tracker_target {
	pid_t pid;	      /* the process that maps the RAM */
	const char *ram_path; /* the RAM file as it stands in /proc/PID/maps */
	const uint8_t *ram;   /* our own mapping of the same file */
	uint64_t npages;
	uint64_t main_pages; /* the first ones, which have to be mapped, all */
	bool kvm;	     /* the guest has page tables of KVM's beside the process's */
	bool qemu;	     /* the process is QEMU, and may have a log */
	struct rpc *rpc;     /* to its library; NULL: none */
};

struct tracker_ops {
	const char *name; /* as above */

	/* Attach to a running process that has mapped the RAM file already.  0; -EOPNOTSUPP when this kernel or
	 * that process cannot do it (the caller tries the next tracker); other
	 * -errno on failure.  One line in `err` in both cases. */
	int (*attach)(struct tracker **out, const struct tracker_target *t,
		      char *err, size_t err_bytes);

	/* Forget what was written so far and start recording.  Every page
	 * written after the return is reported by a later collect(). */
	int (*start)(struct tracker *t);

	/* OR the pages written since start() or the last collect() into
	 * `dirty` and start recording anew.  May be called while the guest
	 * runs, or while it is suspended.  0 or -errno; after a failure the
	 * caller must take every page as dirty. */
	int (*collect)(struct tracker *t, struct page_bitmap *dirty);

	/* As collect(), but cheap enough for every millisecond: it may leave
	 * pages to a later call of either.  NULL: collect() has to do. */
	int (*collect_live)(struct tracker *t, struct page_bitmap *dirty);

	/* What the caller may copy guest pages from; the same until detach().
	 * All but compare: target->ram.  compare: its private copy, as of
	 * the last start() or collect().  compare must have its readers there:
	 * of a page that was 0, was copied live as 1, and is 0 again, it would
	 * never learn that the reader holds a 1. */
	const uint8_t *(*view)(const struct tracker *t);

	void (*detach)(struct tracker *t);
};

extern const struct tracker_ops tracker_ring_ops;
extern const struct tracker_ops tracker_log_ops;
extern const struct tracker_ops tracker_pagemap_ops;
extern const struct tracker_ops tracker_softdirty_ops;
extern const struct tracker_ops tracker_compare_ops;

/* Should the process touch all of RAM before the guest runs?  soft-dirty has
 * to report every page without a page table entry, each time; the others do
 * not mind, and touching takes seconds per GiB.  `want` as below. */
bool tracker_wants_populated(const char *want);

/* `want`: "auto" or a name.  Tries in the order above and returns the first ops that attached
 * and did not fail the test of tracker_proof.h, its instance in *out.  `err` then says why
 * better ones were passed over, and why this one could not be tested; it is "" if neither is so.
 * `untested` may be NULL; if it is set, tracker_observer.h has to make up for the test.
 * NULL with a line in `err` when there is none. */
const struct tracker_ops *tracker_attach(struct tracker **out,
					 const char *want,
					 const struct tracker_target *t,
					 bool *untested, char *err, size_t err_bytes);

/* Before the first start(), in which compare fills its copy: a host that runs out of memory
 * would end the guest.  0, or -ENOMEM with a line. */
int tracker_has_room(const struct tracker_ops *ops, uint64_t npages, char *err, size_t err_bytes);

/* The tracker `*ops` has missed a write: attach and start the next one that a running process
 * can be given, and detach this one.  After a log that is a tracker of page tables, if one
 * passes its test.  Otherwise it is compare: soft-dirty goes by the same entries as pagemap.
 *
 * Nothing changes, and it returns -errno with a line, where `want` names a tracker, none is
 * left, or compare would endanger the guest: its copy does not fit into the host's free memory,
 * or a collection would take a good part of `stall_ms`, the time for which the caller may
 * block. */
int tracker_replace(struct tracker **t, const struct tracker_ops **ops, const char *want,
		    const struct tracker_target *target, uint32_t stall_ms, char *err,
		    size_t err_bytes);

#endif
