/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rate_limit.h"

#include "util.h"

#define LONGEST_NS 1e18 /* 31 years: no sum of two overflows */

static uint64_t duration_ns(const struct rate_limit *l, uint64_t amount)
{
	double ns = (double)amount * 1e9 / (double)l->per_s;

	return (uint64_t)(ns < LONGEST_NS ? ns + 0.5 : LONGEST_NS);
}

uint64_t rate_wait_ns(const struct rate_limit *l, uint64_t paid_ns, uint64_t now_ns)
{
	uint64_t ahead;

	if (l->per_s == 0)
		return 0;
	ahead = now_ns + duration_ns(l, l->burst != 0 ? l->burst : l->per_s);
	return paid_ns > ahead ? paid_ns - ahead : 0;
}

uint64_t rate_charge(const struct rate_limit *l, uint64_t paid_ns, uint64_t amount, uint64_t now_ns)
{
	if (l->per_s == 0)
		return 0;
	return min_u64(max_u64(paid_ns, now_ns) + duration_ns(l, amount), INT64_MAX);
}
