/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_standin.h - the process that libvirt starts in place of QEMU.
 *
 * libvirt may kill it, pin it and limit it.  So it does nothing: it has one sleeping thread for
 * each vCPU, passes the monitor's socket to view_server.h, and exits when that server does.  It
 * reports SIGTERM to the server, by one byte.
 */
#ifndef REMUS_VIEW_STANDIN_H
#define REMUS_VIEW_STANDIN_H

#include <stdbool.h>
#include <stddef.h>

/* Is this a command line of libvirt's? */
bool view_standin_is_wanted(char **argv);

/* `argv` is libvirt's command line for QEMU.  One without a domain is libvirt's probe of QEMU's
 * capabilities, for which the real QEMU is executed.  0, or -errno with a line. */
int view_standin_run(char **argv, char *err, size_t err_bytes);
/* After its failure has been printed: waits until libvirt is sure to pass that on. */
void view_standin_await_libvirt(char **argv);

#endif
