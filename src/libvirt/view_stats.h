/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_stats.h - makes libvirt read the guest's CPU time and memory use.
 *
 * libvirt does not ask the monitor for these.  It reads /proc/PID/stat and /proc/PID/task/TID/stat
 * of the process that it started (virProcessGetStatInfo()), and cpu.stat of the domain's control
 * group if there is one (qemuDomainGetStatsCpu()).  It cannot be given the real ids, because it
 * also kills and pins by them.  So those files of the stand-in are covered by bind mounts.
 */
#ifndef REMUS_VIEW_STATS_H
#define REMUS_VIEW_STATS_H

#include "view_guest.h"

struct view_stats {
	pid_t qemu;
	int cpu_stat; /* the file that covers the control group's; -1: none */
};

/* Linux lets a user namespace mount /proc only if some mount of it has nothing on top
 * (mnt_already_visible() in fs/namespace.c).  These add and remove one, for rootless containers.
 * 0, or -errno with a line. */
int view_stats_mount_proc(char *err, size_t err_bytes);
int view_stats_unmount_proc(char *err, size_t err_bytes);

/* Call it when libvirt has set the domain up.  0, or -errno with a line. */
int view_stats_begin(struct view_stats *s, const struct view_guest *g, pid_t standin,
		     const pid_t *thread, char *err, size_t err_bytes);
/* The control group's figures are as old as the last call of this.  0 or -errno. */
int view_stats_update(const struct view_stats *s);
/* The kernel removes the mounts in /proc when the stand-in exits.  0 or -errno. */
int view_stats_end(struct view_stats *s);

#endif
