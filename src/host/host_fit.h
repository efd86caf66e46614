/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_fit.h - can this host run a machine?  What a definition names and what it
 * takes is looked for, so that it is known before remusd starts and stumbles.
 * This is the one list of remusctl check, remusd and the agent (start_check.h).
 */
#ifndef REMUS_HOST_FIT_H
#define REMUS_HOST_FIT_H

#include "vm_config.h"

enum host_fit_kind {
	HOST_FIT_PROBLEM,   /* fatal until an administrator acts */
	HOST_FIT_TRANSIENT, /* fatal now, but may pass: in use, or not up yet */
	HOST_FIT_NO_BOOT,   /* fatal for a boot here: what is in a disk, which a sync replaces */
	HOST_FIT_CLASH,	    /* an error, but no reason not to start, such as another VM's port */
	HOST_FIT_NOTE,	    /* good here, but worth a look */
};

/* Called with a line for each thing. */
typedef void host_fit_fn(void *ctx, enum host_fit_kind kind, const char *line);

/* `self`: this host among the nodes of `c`; `dir`: where the definitions of the
 * other machines are.  Only looks: nothing is opened for writing, bound or
 * locked. */
void host_fit(const struct vm_config *c, int self, const char *dir,
	      host_fit_fn *tell, void *ctx);

/* The same, and then QEMU is started on trial (qemu_dry_run.h), unless it or its machine type or
 * CPU model is missing.  Its refusal is a HOST_FIT_PROBLEM, and the result is false. */
bool host_fit_and_try(const struct vm_config *c, int self, const char *dir, host_fit_fn *tell,
		      void *ctx);

/* The part of host_fit() that needs none of the guest's files: the network, and clashes with other
 * machines. */
void host_fit_network(const struct vm_config *c, int self, const char *dir, host_fit_fn *tell,
		      void *ctx);

/* Is there memory for a second copy of a guest, which the OOM killer would otherwise end?  0, or
 * -ENOMEM with a line. */
int host_check_free_memory(uint64_t bytes, char *err, size_t err_bytes);

/* Where the user corrects a device: "line N", or for 0 the domain from which adopt makes the file. */
const char *host_fit_line(unsigned int line, char out[24]);
#define HOST_FIT_LINE(line) host_fit_line(line, (char[24]){ 0 })

/* Takes the kernel and the read-only disks that this host has yet to get out of `copy`, a shallow
 * copy that is not to be freed.  False: it also lacks a file without which nothing can be tried. */
bool host_fit_omit_missing(struct vm_config *copy, int self);

#endif
