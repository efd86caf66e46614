/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tap_worker.h - opens TAPs, and takes closed ones out of Open vSwitch, in a thread.
 *
 * ovs-vsctl can block for longer than the peer waits for a heartbeat.  One job runs at a time, so
 * the removal of a port cannot hit a later TAP of the same name.  All calls are for the loop.
 */
#ifndef REMUS_TAP_WORKER_H
#define REMUS_TAP_WORKER_H

#include <stdbool.h>

#include "tap.h"
#include "thread.h"

/* All zero at first. */
struct tap_worker {
	struct guest_ips ips; /* for tap_open(); the owner sets them while no job runs */
	struct worker job;    /* while it runs, the rest is its own */
	struct vm_nic nic[VM_NICS_MAX];
	struct tap tap[VM_NICS_MAX];
	unsigned int nics, taps;
	int rc;
	char err[512];
};

/* 0: w->tap[i] is the open TAP of nic[i]; -EINPROGRESS: call again; or -errno with a line.  With
 * `blocks`, the caller's thread does the work.  TAPs of a call with other NICs are closed. */
int tap_worker_open(struct tap_worker *w, const struct vm_nic *nic, unsigned int nics, bool blocks,
		    char *err, size_t err_bytes);
/* After that 0: the caller has taken those TAPs, and hands these over to be closed. */
void tap_worker_exchange(struct tap_worker *w, const struct tap *gone, unsigned int n);
/* Waits for the thread. */
void tap_worker_fini(struct tap_worker *w);

#endif
