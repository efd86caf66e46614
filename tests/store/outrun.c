/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * outrun.c - for a remusd whose guest writes too fast exactly when the test says so.  Each of these
 * files in the directory $OUTRUN_DIR has its effect while it exists:
 *
 *	fast	pre-copy wants the guest throttled
 *	refuse	the driver cannot slow it
 *	burst	each pause finds too many pages, and is put off
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "env_calls.h"
#include "precopy.h"

__typeof__(precopy_plan) __real_precopy_plan, __wrap_precopy_plan;
__typeof__(precopy_takes) __real_precopy_takes, __wrap_precopy_takes;
__typeof__(driver_slow) __real_driver_slow, __wrap_driver_slow;

static bool is_on(const char *name)
{
	const char *dir = getenv("OUTRUN_DIR");
	char path[PATH_MAX];

	return dir != NULL && snprintf(path, sizeof(path), "%s/%s", dir, name) < PATH_MAX &&
	       access(path, F_OK) == 0;
}

struct precopy_plan __wrap_precopy_plan(struct precopy *c, const struct precopy_backlog *b,
					uint64_t due_ns, uint64_t now_ns)
{
	struct precopy_plan plan = __real_precopy_plan(c, b, due_ns, now_ns);

	c->throttle.stopped_ppm = is_on("fast") ? THROTTLE_FULL_PPM / 2 : 0;
	return plan;
}

bool __wrap_precopy_takes(struct precopy *c, uint64_t pages, uint64_t grown, uint64_t now_ns)
{
	return __real_precopy_takes(c, pages, grown, now_ns) && !is_on("burst");
}

int __wrap_driver_slow(struct env *env, uint32_t run_ppm)
{
	return is_on("refuse") ? -EOPNOTSUPP : __real_driver_slow(env, run_ppm);
}
