/* SPDX-License-Identifier: GPL-2.0-or-later */
/* run_state.h - QEMU's run state as a plain variable: runstate.c of QEMU 7.2, 10.0 and 11.1. */
#ifndef REMUS_RUN_STATE_H
#define REMUS_RUN_STATE_H

#include <stddef.h>

#include "rpc_preload.h"

IMPORTED const char RunState_lookup[];
IMPORTED int qapi_enum_parse(const void *lookup, const char *name, int fallback, void **error);
IMPORTED bool runstate_check(int state);
/* Notifies nobody.  It aborts on a transition that QEMU's table lacks. */
IMPORTED void runstate_set(int state);

/* -1: QEMU has no such state, or does not export the functions above. */
static inline int run_state_named(const char *name)
{
	if (!RunState_lookup || !qapi_enum_parse || !runstate_check || !runstate_set)
		return -1;
	return qapi_enum_parse(RunState_lookup, name, -1, NULL);
}

#endif
