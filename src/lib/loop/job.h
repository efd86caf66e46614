/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * job.h - work that may wait for a file system runs in a thread, and its result comes to the loop.
 *
 *	loop:    job_run() ............................ done(ctx)
 *	thread:            `-> work(ctx) -> an eventfd -'
 *
 * Each job has a thread of its own, so a file system that hangs delays only the jobs that use it.
 * work() may outlive its owner.  It uses only what belongs to ctx, and does not log.
 */
#ifndef REMUS_JOB_H
#define REMUS_JOB_H

#include <qb/qbloop.h>

#include "thread.h"

#define JOB_EXIT_MS 100 /* for job_leave(), when the process exits */

typedef void job_fn(void *ctx);

/* All zero at first.  It lies within ctx. */
struct job {
	struct worker worker;
	pthread_cond_t finish;
	bool finished; /* under the worker's lock */
	bool runs;     /* from job_run() until done() is called; the owner may read it */
	uint64_t began_ms;
	job_fn *work, *done, *release;
	void *ctx;
	struct job *next;
};

/* Around qb_loop_run(), for one loop in a process. */
void jobs_begin(qb_loop_t *loop);
void jobs_end(void);

/* Not while the job runs.  done() may be NULL; it may run the job again, or leave it.  Both
 * functions are called from in here outside of jobs_begin() and jobs_end(), and if there is no
 * thread: a takeover must not fail for that. */
void job_run(struct job *j, job_fn *work, job_fn *done, void *ctx);

/* How long it has been running; 0 if it is not. */
uint64_t job_age_ms(const struct job *j);

/* Blocks for at most `ms`.  True: the job does not run any more, and done() will not come. */
bool job_wait(struct job *j, unsigned int ms);

/* done() will not come.  release(ctx) frees the job: now if work() ends within `wait_ms`, or else
 * later, in the thread. */
void job_leave(struct job *j, unsigned int wait_ms, job_fn *release, void *ctx);

#endif
