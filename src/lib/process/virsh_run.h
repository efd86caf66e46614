/* SPDX-License-Identifier: GPL-2.0-or-later */
/* virsh_run.h - runs virsh.  libvirt is not linked: its calls have no timeout, and a host may lack it. */
#ifndef REMUS_VIRSH_RUN_H
#define REMUS_VIRSH_RUN_H

#include <stdio.h>

#include "child_run.h"

struct virsh_call {
	const char *uri;			 /* NULL: qemu:///system */
	const char *const *args;		 /* up to 9 */
	void (*write)(FILE *f, const void *ctx); /* what /dev/stdin has; may be NULL */
	const void *ctx;
	int fd3;		 /* as in child_run.h */
	unsigned int timeout_ms; /* the same */
};

/* *out gets the output, from malloc(), or NULL after an error; `out` may be NULL.  -EIO: virsh has failed, and
 * `err` has its words in English.  -ENOENT: it is not installed.  Another -errno: it has not run or ended. */
[[nodiscard]] int virsh_run(const struct virsh_call *call, char **out, char *err, size_t err_bytes);

#endif
