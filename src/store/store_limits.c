/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_limits.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "util.h"

#define NS_PER_S (1000 * NS_PER_MS)
#define DEBT_MAX_NS NS_PER_S /* that is left of what has passed the open valve */

void store_limits_init(struct store_limits *l)
{
	pthread_condattr_t monotonic;

	pthread_mutex_init(&l->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&l->lifted, &monotonic);
	pthread_condattr_destroy(&monotonic);
}

void store_limits_fini(struct store_limits *l)
{
	pthread_cond_destroy(&l->lifted);
	pthread_mutex_destroy(&l->lock);
}

static bool take_number(const char **words, uint64_t max, uint64_t *out)
{
	char *end;

	if (**words < '0' || **words > '9')
		return false;
	*out = strtoull(*words, &end, 10);
	*words = end + (*end == ' ');
	return *out <= max;
}

int store_limits_set(struct store_limits *l, const char *words)
{
	struct rate_limit limit;
	uint64_t disk, kind;

	if (!take_number(&words, HELD_DISKS_MAX - 1, &disk) ||
	    !take_number(&words, DISK_LIMITS - 1, &kind) ||
	    !take_number(&words, RATE_MAX, &limit.per_s) ||
	    !take_number(&words, RATE_MAX, &limit.burst) || *words != '\0')
		return -EINVAL;
	pthread_mutex_lock(&l->lock);
	l->limit[disk][kind] = limit;
	l->paid_ns[disk][kind] = 0;
	l->any = true;
	pthread_mutex_unlock(&l->lock);
	return 0;
}

/* The lock is held. */
static void forgive(struct store_limits *l)
{
	const uint64_t then = now_mono_ns() + DEBT_MAX_NS;

	for (unsigned int d = 0; d < HELD_DISKS_MAX; d++)
		for (unsigned int k = 0; k < DISK_LIMITS; k++)
			l->paid_ns[d][k] -= rate_wait_ns(&l->limit[d][k], l->paid_ns[d][k], then);
}

void store_limits_valve(struct store_limits *l, bool open)
{
	pthread_mutex_lock(&l->lock);
	if (l->valve && !open && l->any)
		forgive(l);
	l->valve = open;
	pthread_cond_broadcast(&l->lifted);
	pthread_mutex_unlock(&l->lock);
}

/* Requests are charged as they come, so they pass in that order.  The lock is held. */
static uint64_t charge(struct store_limits *l, unsigned int disk, bool writes, uint64_t bytes)
{
	const unsigned int kinds[] = { DISK_RATE, writes ? DISK_WRITE_RATE : DISK_READ_RATE,
				       DISK_IOPS, writes ? DISK_WRITE_IOPS : DISK_READ_IOPS };
	const uint64_t now = now_mono_ns();
	uint64_t wait_ns = 0;

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		const struct rate_limit *limit = &l->limit[disk][kinds[i]];
		uint64_t *paid = &l->paid_ns[disk][kinds[i]];

		wait_ns = max_u64(wait_ns, rate_wait_ns(limit, *paid, now));
		*paid = rate_charge(limit, *paid, kinds[i] < DISK_IOPS ? bytes : 1, now);
	}
	return wait_ns == 0 ? 0 : now + wait_ns;
}

void store_limits_await(struct store_limits *l, unsigned int disk, bool writes, uint64_t bytes)
{
	struct timespec until;
	uint64_t turn_ns;

	if (!l->any)
		return;
	pthread_mutex_lock(&l->lock);
	turn_ns = charge(l, disk, writes, bytes);
	until = (struct timespec){ (time_t)(turn_ns / NS_PER_S), (long)(turn_ns % NS_PER_S) };
	while (turn_ns != 0 && !l->valve)
		if (pthread_cond_timedwait(&l->lifted, &l->lock, &until) != 0)
			break;
	pthread_mutex_unlock(&l->lock);
}
