/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_follow.h - gives one VM a domain: running while its guest runs here, otherwise shut off. */
#ifndef REMUS_VIEW_FOLLOW_H
#define REMUS_VIEW_FOLLOW_H

#include <stdbool.h>
#include <sys/types.h>

/* Forks a child that does so until the VM has neither a remusd nor a configuration here, or the
 * caller exits.  The child logs failures and tries again.  Its pid, or -errno. */
pid_t view_follow_start(const char *name, bool statistics);

#endif
