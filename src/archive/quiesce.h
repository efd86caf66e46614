/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * quiesce.h - snapshot --quiesce: the guest's file systems are frozen while a snapshot
 * begins.  remusd thaws them by itself if remusctl does not (vm_guest_agent.h).
 */
#ifndef REMUS_QUIESCE_H
#define REMUS_QUIESCE_H

#include "command/command.h"

struct quiesce {
	json_int_t hold; /* remusd's name for the freeze; 0: there is none */
};

/* Freezes, and waits until all that the guest wrote before is on this node's disks.  `store` is
 * a connection to their store.  Call quiesce_end() whatever this returns. */
enum ctl_exit quiesce_begin(const struct ctl *ctl, struct quiesce *q, int store, char *err,
			    size_t err_bytes);

/* Thaws; does nothing if the guest is not frozen.  `x` is the result so far: a failure is
 * returned with its `err`.  CTL_DONE: the guest was frozen until now. */
enum ctl_exit quiesce_end(const struct ctl *ctl, struct quiesce *q, enum ctl_exit x, char *err,
			  size_t err_bytes);

#endif
