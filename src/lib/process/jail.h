/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * jail.h - take from this process every right that parsing does not need.
 *
 * For a child with one thread that its parent started for this.  There is no way
 * back, and all that the child starts is confined with it.
 */
#ifndef REMUS_JAIL_H
#define REMUS_JAIL_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define JAIL_FD 3 /* a confined process's socket to its owner: jailed.h */

/* User and group nobody, no capability, nor a way to get one (no_new_privs), and
 * nobody may look into it (not dumpable).  0, or -errno with a line; where this
 * process is root and cannot become nobody, as in some containers, it goes on
 * as a root without capabilities. */
int jail_drop_rights(char *err, size_t err_bytes);
/* The same with another number for user and group. */
int jail_drop_rights_to(uid_t user, char *err, size_t err_bytes);

/* jail_drop_rights(), and then a filter for a library that looks up names and connects: files can be
 * read, as far as nobody may, and sockets made.
 * No program can be started, no other process touched, nothing
 * written, made or mounted, and no namespace entered: from now on such a system call
 * fails with EPERM; see jail_trace.h too.  0, or -errno with a line. */
int jail_confine(char *err, size_t err_bytes);

/* Does this error of the functions above mean that the host cannot do it?  Any other may pass, and
 * is no reason to go on unconfined. */
bool jail_is_impossible(int rc);

#endif
