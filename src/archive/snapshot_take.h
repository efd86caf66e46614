/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_take.h - images of disks of one epoch, or an archive. */
#ifndef REMUS_SNAPSHOT_TAKE_H
#define REMUS_SNAPSHOT_TAKE_H

#include "command/command.h"
#include "disk_choice.h"

struct snapshot_args;

struct snapshot_result {
	time_t time;		     /* 0: not known */
	bool current;		     /* the disks had all of the guest's writes */
	const struct images *images; /* nullptr: it is an archive */
	int self;		     /* this node's index in their disks' path[] */
};

typedef void snapshot_done_fn(const struct ctl *ctl, const struct snapshot_args *args,
			      const struct snapshot_result *result);

struct snapshot_args {
	const char *target;   /* a new file or directory; "-": a tar stream on standard output */
	const char *disk;     /* which one; nullptr: the only one, or all */
	bool full;	      /* an archive */
	const char *since;    /* one that continues this archive; nullptr: none */
	const char *schedule; /* the one that it is for, by its id; nullptr: none */
	bool stale;	      /* also of disks that are not current */
	bool quiesce;	      /* freeze the guest's file systems */
	unsigned int stall_s; /* copy_job.h; 0: the default */
	snapshot_done_fn *on_done; /* in the job's process */
};

[[nodiscard]] enum ctl_exit snapshot_take(const struct ctl *ctl, const struct snapshot_args *args,
					  char *err, size_t err_bytes);

#endif
