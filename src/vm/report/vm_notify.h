/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_notify.h - the line that `systemctl status remusd@NAME` shows: what the machine is doing,
 * by the protocol of sd_notify(3).
 */
#ifndef REMUS_VM_NOTIFY_H
#define REMUS_VM_NOTIFY_H

#include <stdbool.h>
#include <stddef.h>

#include "status.h"

/* First of all in main(): remember where to, and take the variables away from the programs
 * that remusd starts.  Without systemd, or in a child of what it started: nowhere. */
void notify_init(void);
bool notify_wanted(void);
/* One line; told once until it changes.  Never blocks: what systemd does not take is lost. */
void notify_status(const char *line);

/* "runs here; first copy to beta: 43 %".  Of *s it takes what a glance fills in, and
 * sync_done_pages, sync_total_pages and output_held_ms, which may be 0. */
void notify_line(const struct vm_status *s, char *line, size_t bytes);

#endif
