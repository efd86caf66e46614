/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * apart.h - work in processes without rights: there is read what strangers and peers
 * send.
 *
 * One small process (jailed.h), the nursery, forks a worker for each piece of work.  What a worker
 * is made to do by the bytes that it reads harms its own work alone.
 *
 *   - Every worker is known here until it is dead, also when its owner has let go of it.
 *   - A killed worker is dead before the next one for the same function starts.
 *   - Workers die with the nursery, and that with this process.  A lost nursery is replaced.
 *   - Only apart_new() can find that there is no sandbox.  Every later error passes, so the
 *     caller tries again and never does the work itself.
 */
#ifndef REMUS_APART_H
#define REMUS_APART_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>

#define APART_TASK_MAX 4096u
#define APART_FDS_MAX 4u

struct apart;
struct apart_worker;

/* In the worker, which has these descriptors, JAIL_FD and no others; its return is the
 * process' end.  The task is aligned as malloc() does, and holds no pointer. */
typedef void apart_work(const void *task, const int *fd);

/* `name` is the nursery's, and outlives it.  0; with a line, -ENOMEM or -ENOSYS: this host cannot
 * confine a process. */
int apart_new(struct apart **out, const char *name, char *err, size_t err_bytes);
/* For a daemon: from now on this loop replaces a lost nursery, kills workers that are stopped or
 * overdue, and has sandbox.h inspect the nursery. */
void apart_watch(struct apart *a, qb_loop_t *loop);
/* All workers have been let go of.  They get APART_LEAVE_MS, and are killed.  NULL is allowed. */
#define APART_LEAVE_MS 1000
void apart_free(struct apart *a);

/* The task and the descriptors are copied.  It waits only for the death of a killed predecessor,
 * for up to a second.  0; -EBUSY: that one hangs in the kernel; another -errno.  What comes of the
 * work tell the descriptors, which are closed when it ends. */
int apart_begin(struct apart_worker **out, struct apart *a, apart_work *work, const void *task,
		size_t bytes, const int *fd, unsigned int fds);

/* The owner lets go of a worker with one of these two.  Neither waits; NULL is allowed. */
void apart_kill(struct apart_worker *w);
/* It may finish for APART_FINISH_MS, unless it is stopped. */
#define APART_FINISH_MS 5000
void apart_release(struct apart_worker *w);

/* For an owner that blocks on a worker: it calls this each time that it has waited for
 * APART_LOOK_MS in vain, with a struct that was zero at first.  False: give the worker up.  One
 * that does not run gets two seconds, and a busy one APART_BUSY_MS. */
#define APART_LOOK_MS 100
#define APART_BUSY_MS 30000
struct apart_wait {
	unsigned int looks, idle_looks;
};
bool apart_may_answer(struct apart_worker *w, struct apart_wait *wait);

#endif
