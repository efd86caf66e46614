/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard_run.h - fence_clientprobe as the guard.
 *
 * The guard succeeds only where the CIB proves that a real device must succeed too.  Beyond that
 * proof, an error lets the fencing proceed.
 */
#ifndef REMUS_GUARD_RUN_H
#define REMUS_GUARD_RUN_H

#include "fence_options.h"

/* Performs o->action, and returns the exit status. */
int guard_run(const struct fence_options *o);

#endif
