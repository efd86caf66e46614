/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_server.h - one domain from its start to its end: its monitor, console and statistics.
 *
 * It never waits for libvirt or remusd.  The domain is transient and its stand-in exits with this
 * process, so the domain vanishes without a call to libvirt, even after a SIGKILL.
 */
#ifndef REMUS_VIEW_SERVER_H
#define REMUS_VIEW_SERVER_H

#include "view_guest.h"

/* For a process of its own, which exits afterwards.  Takes one stand-in from `listener`, and
 * returns when that exits, when the guest's QEMU does, or at SIGTERM.  0, or -errno with a line. */
int view_server_run(const struct view_guest *g, int qemu_pidfd, int listener, bool statistics,
		    char *err, size_t err_bytes);

#endif
