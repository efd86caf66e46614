/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * estimate_sample.h - how much of a guest's memory changes within an interval, by reading a
 * sample of its pages twice, that interval apart.
 *
 * QEMU's calc-dirty-rate cannot tell (migration/dirtyrate.c).  It measures over a second or more
 * in 7.2 and over 50 ms or more in 10.0 and 11.1, and a page that is written in every interval
 * counts once in that time.  It does not say how much of a page has changed.  Its two exact modes
 * need KVM, and consume the dirty log that a tracker reads.
 */
#ifndef REMUS_ESTIMATE_SAMPLE_H
#define REMUS_ESTIMATE_SAMPLE_H

#include "estimate_model.h"
#include "estimate_qemu.h"

struct estimate_sample {
	uint64_t pages, changed; /* that were read twice in time; of them */
	struct estimate_load load;
};

/* Blocks for `duration_ms` and up to one interval more.  0, or -errno with a line. */
int estimate_sample(const struct estimate_qemu *q, uint32_t interval_ms, uint32_t duration_ms,
		    struct estimate_sample *out, char *err, size_t err_bytes);

#endif
