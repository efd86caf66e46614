/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rate_limit.h - a token bucket for bytes or requests.  Pure.
 *
 * Its state is one time, `paid_ns`: when all that has passed would have passed at the rate.  0 is
 * a full bucket.  A request passes whole, so none is too large; those after it wait the longer.
 */
#ifndef REMUS_RATE_LIMIT_H
#define REMUS_RATE_LIMIT_H

#include <stdint.h>

#define RATE_MAX (UINT64_C(1) << 50) /* above QEMU's THROTTLE_VALUE_MAX, 10^15 */

struct rate_limit {
	uint64_t per_s; /* 0: no limit */
	uint64_t burst; /* passes at once after a rest; 0: a second's worth */
};

/* The limits of a disk, and of a NIC as its guest sees it. */
enum {
	DISK_RATE,
	DISK_READ_RATE,
	DISK_WRITE_RATE,
	DISK_IOPS,
	DISK_READ_IOPS,
	DISK_WRITE_IOPS,
	DISK_LIMITS
};
enum { NIC_IN_RATE, NIC_OUT_RATE, NIC_LIMITS };

/* Until the next request may pass; 0: at once. */
uint64_t rate_wait_ns(const struct rate_limit *l, uint64_t paid_ns, uint64_t now_ns);
/* The state after `amount` has passed. */
uint64_t rate_charge(const struct rate_limit *l, uint64_t paid_ns, uint64_t amount,
		     uint64_t now_ns);

#endif
