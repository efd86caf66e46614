/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unfit_kind.c - see unfit_kind.h. */
#include "unfit_kind.h"

#include <string.h>

#include "util.h"

static const char *const words[] = { "", "takeover", "failover", "disks-changed", "disks-differ" };

const char *unfit_kind_to_str(enum unfit_kind kind)
{
	return words[kind == UNFIT_FOR_SEATS ? UNFIT_FOR_FAILOVER : kind];
}

enum unfit_kind unfit_kind_from_str(const char *word)
{
	for (enum unfit_kind kind = 0; kind < ARRAY_LEN(words); kind++)
		if (strcmp(word, words[kind]) == 0)
			return kind;
	return UNFIT_FOR_TAKEOVER;
}
