/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sandbox.h - which sandboxes of this process are not in force, for the log and the status.
 *
 * A helper is judged by what the kernel shows of it, not by what it was asked to do.  Only the
 * loop's thread may call these.
 */
#ifndef REMUS_SANDBOX_H
#define REMUS_SANDBOX_H

#include <jansson.h>
#include <sys/types.h>

enum sandbox_part {
	SANDBOX_PEER = 0,
	SANDBOX_PAGES,
	SANDBOX_HTTP,
	SANDBOX_STORE,
	SANDBOX_QEMU,
	SANDBOX_TPM,
	SANDBOX_RECOVERY,
};
#define SANDBOX_PARTS (SANDBOX_RECOVERY + 1)

/* This host cannot have the part's process, so this process does its work. */
void sandbox_missing(enum sandbox_part part, const char *why);
/* `pid` is the part's process now, and has had the time to drop its privileges. */
void sandbox_inspect(enum sandbox_part part, pid_t pid);
/* The part is not in use any more. */
void sandbox_forget(enum sandbox_part part);

/* One line that names each gap; "": there is none.  Valid until the next call. */
const char *sandbox_gaps(void);
/* Adds the members "sandbox" and "sandbox_reason": remus-status(7).  NULL is allowed. */
void sandbox_add_status(json_t *status);

#endif
