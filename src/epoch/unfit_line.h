/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unfit_line.h - what remusd and the resource agent both read in a line of fitness.h. */
#ifndef REMUS_UNFIT_LINE_H
#define REMUS_UNFIT_LINE_H

#include <stdbool.h>
#include <string.h>

/* The reason holds only if the primary's host fails. */
#define UNFIT_FOR_FAILOVER "failover: "

/* `line` is "NODE: REASON" or "". */
static inline bool unfit_for_switchover(const char *line)
{
	const char *reason = strchr(line, ' ');

	return line[0] != '\0' && (reason == NULL || strncmp(reason + 1, UNFIT_FOR_FAILOVER,
							     strlen(UNFIT_FOR_FAILOVER)) != 0);
}

#endif
