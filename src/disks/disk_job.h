/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_job.h - a job (job.h) on the VM's files.  It runs once, with its own copy of their paths. */
#ifndef REMUS_DISK_JOB_H
#define REMUS_DISK_JOB_H

#include "vm_config.h"

struct disk_job;

struct disk_job_kind {
	/* In the thread.  `c` has only what copy_config() in disk_job.c copies.
	 * 0, or -errno with a line. */
	int (*work)(const struct vm_config *c, void *data, char *err, size_t err_bytes);
	void (*done)(void *ctx, void *data, int rc, const char *err);
	/* Last, also after a cancellation, in either thread.  May be NULL. */
	void (*release)(void *data);
	size_t data_bytes;
};

/* `data` is copied.  *slot holds the job until done() is called, which may happen from in here.
 * Without memory, all of it happens in here, on `data` itself: a takeover must not fail for that. */
void disk_job_run(struct disk_job **slot, const struct disk_job_kind *kind,
		  const struct vm_config *c, void *data, void *ctx);
/* How long it has been running; 0 for NULL. */
uint64_t disk_job_age_ms(const struct disk_job *j);
/* done() will not come.  Never waits; *slot may be NULL. */
void disk_job_cancel(struct disk_job **slot);

#endif
