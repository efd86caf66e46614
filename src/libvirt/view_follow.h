/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_follow.h - gives one VM a domain whenever its guest runs on this node. */
#ifndef REMUS_VIEW_FOLLOW_H
#define REMUS_VIEW_FOLLOW_H

#include <stdbool.h>
#include <sys/types.h>

/* Forks a child that does so until the VM has no remusd here, or the caller exits.  The child logs
 * failures and tries again.  Its pid, or -errno. */
pid_t view_follow_start(const char *name, bool statistics);

#endif
