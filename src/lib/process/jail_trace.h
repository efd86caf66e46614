/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jail_trace.h - a record of the system calls that jail.h refuses, for tests and diagnosis.
 *
 * It is on while JAIL_TRACE_PATH exists, which only root can create.  A file rather than a
 * variable, because confined programs get no environment, and often no log.
 *
 * The filter then traps, and a handler of SIGSYS writes a line and returns EPERM.  This is not the
 * default, because the kernel kills a process whose refused thread blocks SIGSYS (seccomp(2)).
 */
#ifndef REMUS_JAIL_TRACE_H
#define REMUS_JAIL_TRACE_H

#include <stdbool.h>

#define JAIL_TRACE_PATH "/run/remus-refused-calls"

/* While the process still has its rights.  True: the filter is to trap, and a descriptor stays
 * open.  Each process appends one line for each call that it is refused.  `name_of` is
 * async-signal-safe and never returns NULL. */
bool jail_trace_begin(const char *(*name_of)(unsigned int call));

#endif
