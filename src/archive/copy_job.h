/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * copy_job.h - long work on a target that may hang or fill, such as a backup server's share.
 *
 * A process that waits for a hung file system cannot even be killed.  So the work runs in a child, and the
 * command gives up with a message when that child has reported no progress for too long.
 */
#ifndef REMUS_COPY_JOB_H
#define REMUS_COPY_JOB_H

#include "command/command.h"

#define JOB_STALL_S_DEFAULT 600

enum job_wait {
	JOB_TARGET,
	JOB_DISKS, /* the VM's */
	JOB_OTHER, /* another program, which has its own limit */
};

typedef enum ctl_exit job_work(const struct ctl *ctl, void *ctx, char *err, size_t err_bytes);

/* The result of work(), whose changes to memory are lost.  `target` is for messages, and NULL for standard
 * output.  Within a job it only calls work(). */
enum ctl_exit copy_job_run(const struct ctl *ctl, unsigned int stall_s, const char *target,
			   job_work *work, void *ctx, char *err, size_t err_bytes);
unsigned int job_stall_s(unsigned int given); /* 0: the default */
void job_waits_for(enum job_wait what);	      /* from now on; that is progress too */

/* ---- progress, for the listener; these work outside a job too ---- */

/* The texts stay the caller's until job_step_end(). */
void job_step(const char *verb, const char *name, uint64_t bytes);
void job_step_at(uint64_t at);
void job_step_end(void);

#endif
