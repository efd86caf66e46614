/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_stored.h - writable disks come and go while the guest runs: remusd's part (disk_change.h has
 * the order of the steps).
 *
 * A reload only changes the configuration.  The store then follows it, and a step that fails is
 * repeated each second.  A VM without writable disks has no store: the backup starts one for the
 * first new disk, and the primary when it is asked to.  The primary ends it after the last disk, and
 * the backup when the primary has.
 */
#ifndef REMUS_VM_STORED_H
#define REMUS_VM_STORED_H

#include <stdbool.h>

#include "ipc.h"
#include "resting_timer.h"

struct vm;
struct vm_config;

struct vm_stored {
	struct disks *coming; /* a first store, until it is env.disks */
	bool may_start;	      /* the primary was asked for it */
	bool follows;	      /* there are steps left */
	char error[512];      /* of the last step; "": none */
	enum { STORED_COPY_NONE, STORED_COPY_RUNS, STORED_COPY_DONE, STORED_COPY_FAILED } copy;
	char copy_error[512];
	struct loop_timer timer;
	struct disk_job *job; /* of a request */
};

/* Before a reload: could the store follow `next`?  `new_is_equal` is of new_disk_is_equal().  0, or
 * -errno with a line. */
int vm_stored_check(struct vm *vm, const struct vm_config *next, bool new_is_equal, char *err,
		    size_t err_bytes);
/* After its disks were taken over: takes the new disk too, and has the store follow. */
void vm_stored_take(struct vm *vm, struct vm_config *next);
/* A store is ready that may not have what the configuration says. */
void vm_stored_follow(struct vm *vm);
void vm_stored_free(struct vm *vm);

/* The command "disks", whose "step" is one of
 *
 *	check	the new disk here can be the source
 *	follow	the store has the configuration's disks; "create": a missing new one is made
 *	copy	on the primary: the new disk is equal on the backup; "named": whatever that has
 *
 * The first request of a step has "begin".  The reply has "done"; the caller asks until that is
 * true, or an error comes. */
void vm_stored_command(struct vm *vm, struct ipc_request *req, const json_t *args);

#endif
