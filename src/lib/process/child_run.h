/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * child_run.h - run a program and wait for its end.  It blocks; child.h is for a program that runs
 * beside the loop.  Any thread may call it.
 *
 * The program gets its standard streams and no other descriptor, and has no signal blocked.
 */
#ifndef REMUS_CHILD_RUN_H
#define REMUS_CHILD_RUN_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* A standard stream is one of these, or a descriptor above 2, which stays the caller's. */
#define CHILD_INHERIT 0
#define CHILD_NULL (-1)	   /* /dev/null */
#define CHILD_CAPTURE (-2) /* into `text`; not for `in` */

/* Exit statuses, as a shell has them. */
#define CHILD_CANNOT_RUN 126
#define CHILD_NOT_FOUND 127

#define ARGS(...) ((const char *const[]){ __VA_ARGS__, NULL })

struct child_run {
	const char *const *argv; /* looked up in the caller's PATH; NULL: only prepare() runs */
	char *const *env;	 /* the whole environment; NULL: the caller's */
	int in, out, err;
	/* Gets as much of the captured output as fits, and always a NUL; the rest is read and
	 * discarded.  NULL if nothing is captured. */
	char *text;
	size_t text_bytes;
	/* The child is killed if its captured output has not ended by then.  0: no limit. */
	unsigned int timeout_ms;
	/* Runs in the child before the program; a result other than 0 is the exit status.  It
	 * costs a fork(), which copies the page tables of a large remusd.  NULL: nothing. */
	int (*prepare)(void *ctx);
	void *ctx;
	/* The child gets it when the calling thread ends; 0: none.  That costs a fork() too. */
	int death_signal;
	bool compares; /* child_check() returns the exit status 1, with which cmp(1) reports a difference */
	/* The rest is ignored with a fork(). */
	const char *program;  /* a path that is executed in the place of argv[0]; or NULL */
	int fd3;	      /* the child gets it as descriptor 3; 0: none */
	bool own_session;     /* and with the default action for each signal */
	bool signals_blocked; /* all of them */
};

/* The status of waitpid(), so 0 for success; or -errno, and -ETIMEDOUT.  No child remains.
 * A program that cannot be executed is -errno, or exits with one of the two statuses above;
 * with prepare() it is always the latter. */
int child_run(const struct child_run *run);

/* The same for a program that either succeeds or says why not.  It captures `err`, and uses no `text` of
 * the caller's.  0, or -errno with a line that begins with `what`. */
int child_check(struct child_run run, const char *what, char *err, size_t err_bytes);

/* Only starts it, and captures nothing.  The pid, which the caller reaps; or -errno. */
pid_t child_spawn(const struct child_run *run);

/* The same for a function, whose result is the exit status.  It has all of the caller's descriptors. */
static inline pid_t child_call(int (*function)(void *ctx), void *ctx, int death_signal)
{
	return child_spawn(&(struct child_run){
		.prepare = function, .ctx = ctx, .death_signal = death_signal });
}

#endif
