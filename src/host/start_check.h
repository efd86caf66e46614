/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * start_check.h - remusd refuses to start where `remusctl check` fails: both use host_fit.h, and
 * the agent asks `remusd --check`.
 *
 * A refused image stops the boot instead (disk_image.h): this remusd may become the backup, whose
 * image is replaced.  And nothing is refused where a guest or an epoch was preserved for this
 * remusd, since that would cost it (S10); the problems of its disks are logged.
 */
#ifndef REMUS_START_CHECK_H
#define REMUS_START_CHECK_H

#include "vm_config.h"

enum start_verdict {
	START_FIT = 0,
	START_NOT_YET, /* all problems are HOST_FIT_TRANSIENT */
	START_UNFIT,
};

/* Only looks, and prints a line for each problem.  `dir`: of the other VMs' definitions. */
enum start_verdict start_check(const struct vm_config *c, const char *dir);

/* The same for the holder of the VM's lock, which first gives transient problems a few seconds:
 * the processes of a remusd that was killed may not have exited yet.  A refused image is logged. */
enum start_verdict start_check_locked(const struct vm_config *c, const char *dir);

#endif
