/* SPDX-License-Identifier: GPL-2.0-or-later */
/* core_dump.h - a core file would put guest memory and keys where nobody has asked for them. */
#ifndef REMUS_CORE_DUMP_H
#define REMUS_CORE_DUMP_H

#include <stdlib.h>
#include <sys/resource.h>

/* For this process and its children, unless REMUS_CORE_DUMPS is set.  Linux ignores the limit when
 * core_pattern is a pipe, except for the limit 1, which is also too small for a file (fs/coredump.c). */
static inline void core_dumps_forbid(void)
{
	struct rlimit limit;

	if (getenv("REMUS_CORE_DUMPS") != nullptr || getrlimit(RLIMIT_CORE, &limit) < 0)
		return;
	limit.rlim_cur = 1;
	limit.rlim_max += limit.rlim_max == 0;
	(void)setrlimit(RLIMIT_CORE, &limit); /* it fails only where the limit is 0 for good */
}

#endif
