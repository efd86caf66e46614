/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * runs.h - the extents of a disk as few, long writes: by offset, neighbours merged,
 * with their bytes wherever those are held.
 */
#ifndef REMUS_RUNS_H
#define REMUS_RUNS_H

#include <stdint.h>
#include <sys/uio.h>

#include "chunks.h"
#include "extents.h"

#define RUN_IOVS_MAX 256

/* As a kind, of no bytes: what came before is durable before what comes behind it. */
#define RUN_BARRIER 9u

struct run {
	unsigned int disk;
	enum extent_kind kind; /* EXTENT_SPILLED is read, and comes as EXTENT_DATA */
	uint64_t offset, bytes;
	const struct iovec *iov; /* EXTENT_DATA: valid until fn returns, or NULL */
	int iovs;
};

/* 0 to go on. */
typedef int run_fn(void *ctx, const struct run *r);

/* 0; what fn returned other than 0; or -errno of the spill file, -ENOMEM. */
int runs_walk(const struct extents *x, const struct chunks *room,
	      unsigned int disk, run_fn *fn, void *ctx);
/* The same without bytes: nothing is read from the spill file. */
int runs_walk_ranges(const struct extents *x, unsigned int disk, run_fn *fn, void *ctx);

#endif
