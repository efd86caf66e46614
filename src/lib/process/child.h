/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * child.h - a program as a child process that belongs to us.
 *
 * The kernel kills it when its parent dies, however that happens; with `kept_as`, when the keeper has too.
 * It inherits the descriptors that it is given and nothing else, stands in a session of its
 * own (a terminal's ^C is for the parent, which then decides) and has the signals' default
 * actions, with the stray ones blocked (signals.h).
 */
#ifndef REMUS_CHILD_H
#define REMUS_CHILD_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "keeper.h"

#define CHILD_LEAVE_MS 1000
#define CHILD_FDS_MAX 88
#define CHILD_ENV_MAX 6
#define CHILD_LOG_BYTES (1 << 20) /* a longer log loses its middle, within seconds */

struct child;

struct child_start {
	qb_loop_t *loop;
	const char *what;  /* "QEMU": for people; as long as the child */
	char *const *argv; /* looked up in PATH */
	char *const *env;  /* "NAME=VALUE", at most CHILD_ENV_MAX, beside PATH and LC_ALL=C;
			      little of ours is meant for others.  NULL: none */
	const int *fd;	   /* [3] and up to fds - 1: what it gets at that number; -1: none.
			      Not taken over */
	int fds;	   /* at most CHILD_FDS_MAX; 0: none */
	const char *log;   /* its stdout and stderr; emptied first, mode 0600 */
	enum keeper_fd kept_as; /* the keeper's place for it; 0: none */
	/* In the child before the program; NULL: nothing.  What it writes to stderr before
	 * child_fail() is the reason. */
	void (*prepare)(void *ctx);
	/* Is this line of its log of no use as its last words, `said` telling whether there
	 * are others?  NULL: each is one. */
	bool (*idle_words)(const char *line, bool said);
	/* The process has ended and has been reaped; `why` says how in one line, with the
	 * last line of its log.  Call child_free() some time; it is allowed here. */
	void (*ended)(void *ctx, const char *why);
	void *ctx;
};

/* 0, or -errno with a line in `err`.  What fails after the fork, an unknown program for
 * example, comes as ended().  -EBUSY: a child with the same log was left (child_leave()) and is
 * not yet reaped; try again later. */
int child_start(struct child **out, const struct child_start *s, char *err,
		size_t err_bytes);
/* Ends the child from within prepare(). */
void child_fail(void) __attribute__((noreturn));
/* In a child: descriptor i becomes want[i], or is closed for -1; 0 becomes /dev/null, and all from `n` on
 * are closed.  `n` is at most CHILD_FDS_MAX + 1.  An error ends the child. */
void child_place_fds(const int *want, int n);
pid_t child_pid(const struct child *c);
/* That of waitpid(), from ended() on. */
int child_status(const struct child *c);
/* ended() comes from the loop. */
void child_signal(struct child *c, int sig);
/* By SIGSTOP or the like. */
bool child_is_stopped(const struct child *c);
/* Kills it and waits for its end, if it still runs.  No ended() comes.  NULL is allowed. */
void child_free(struct child *c);
/* The same for a child that may hang in the kernel, on a dead disk for example: after
 * CHILD_LEAVE_MS it is left to the loop, which reaps it when it ends.  Until then no
 * successor starts. */
void child_leave(struct child *c);

#endif
