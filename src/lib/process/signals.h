/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * signals.h - keeping signals from ending a process by accident.
 *
 * A stray signal is one that ends a process by default, although it is neither a request to exit
 * (TERM, INT, QUIT, KILL) nor a fault: HUP from logrotate or a closed terminal, USR1, PIPE and
 * others.  remusd(8) lists them.
 *
 * They are blocked, not ignored.  A mask outlasts exec and the program's own handlers: QEMU and
 * nbdkit install one that exits on SIGHUP (os-posix.c, server/signals.c).  QEMU also reads SIGALRM
 * and SIGIO from a signalfd, and would call SIG_IGN as a function (util/main-loop.c).
 */
#ifndef REMUS_SIGNALS_H
#define REMUS_SIGNALS_H

#include <sys/types.h>

/* For a daemon, before its first thread.  Blocks the stray signals and no others.  It also undoes
 * an inherited SIG_IGN for SIGCHLD, with which a child's pid could be reused before waitpid(). */
void signals_block_stray(void);

/* For a child that is about to run a program that may need any signal. */
void signals_unblock_all(void);

/* As fork(), but no handler of the parent ever runs in the child.  libqb's handler writes to a pipe
 * that both share, so the parent would take the child's SIGTERM for its own.  The child begins with
 * the default actions and with the stray signals blocked.  Handlers of faults are inherited: they
 * are a sanitizer's or those of jail_trace.h. */
pid_t signals_fork(void);

#endif
