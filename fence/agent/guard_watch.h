/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_watch.h - keeps asking the witnesses of all VMs that a node may run, for fence_guard.h. */
#ifndef REMUS_GUARD_WATCH_H
#define REMUS_GUARD_WATCH_H

#include "fence_guard.h"

struct guard_watch;

/* For q->self and q->target; it maintains q's panels.  NULL: out of memory. */
struct guard_watch *guard_watch_new(struct guard_question *q, uint32_t request_timeout_ms);
void guard_watch_free(struct guard_watch *w);

/* A VM's configuration file.  0, also if the VM needs no guard; or -errno with a line. */
int guard_watch_add(struct guard_watch *w, const char *path, char *err, size_t err_bytes);
/* Blocks for so long.  The panels then have each witness's latest answer.  0 or -errno. */
int guard_watch_look(struct guard_watch *w, uint32_t ms);

#endif
