/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * oom.h - remusd's unit makes it the OOM killer's last choice, and children inherit that
 * (oom_score_adj in proc(5)).  A program that the guest can do without must not.
 */
#ifndef REMUS_OOM_H
#define REMUS_OOM_H

/* The command that runs `argv` as an ordinary choice of the OOM killer: `argv` itself, after
 * a wrapper if this process is protected.  The wrapper acts before the program can fork, and
 * exits with 126 or 127 if it cannot run it.  NULL: out of memory.  free() the result; its
 * strings remain argv's. */
char **oom_ordinary_argv(char *const *argv);

/* The same for the calling process; safe between fork() and exec().  0, or -errno. */
int oom_become_ordinary(void);

#endif
