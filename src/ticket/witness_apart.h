/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_apart.h - transfers to the witnesses (witness_transfer.h) in a process
 * without rights.
 *
 * Names, TLS, HTTP and the JSON of refusals are read before anybody knows from whom
 * they come.  That process is confined as jail_confine() says (jail.h).  It does not
 * know the witnesses' key: an answer that it made up is no answer, and all it can do
 * is to be silent.  A lost process is reaped, and the next post starts another.
 */
#ifndef REMUS_WITNESS_APART_H
#define REMUS_WITNESS_APART_H

#include <qb/qbloop.h>
#include <stdbool.h>

#include "witness_transfer.h"

struct witness_apart;

struct witness_apart_events {
	/* From the loop, once for each post.  Lengths and ends of strings are
	 * checked; valid during the call.  It may free the witness_apart. */
	void (*answered)(void *ctx, const struct transfer_answer *a);
	/* The process is lost: nothing that was posted so far is answered any more. */
	void (*gone)(void *ctx);
};

struct witness_apart_config {
	const char *ca_file; /* NULL: the system's */
	uint32_t timeout_ms; /* of a transfer */
	const struct witness_apart_events *events;
	void *ctx;
};

/* 0; with a line, -ENOMEM or -ENOSYS: this host cannot confine a process. */
int witness_apart_new(struct witness_apart **out,
		      const struct witness_apart_config *c, qb_loop_t *loop,
		      char *err, size_t err_bytes);
/* 0; -EAGAIN: too many wait already, or no process can be started now. */
int witness_apart_post(struct witness_apart *a,
		       const struct transfer_request *q);
/* By SIGSTOP or the like, and it has not run since the last call. */
bool witness_apart_is_stopped(struct witness_apart *a);
/* It does not answer: end it.  gone() comes before this returns. */
void witness_apart_kill(struct witness_apart *a);
/* NULL is allowed. */
void witness_apart_free(struct witness_apart *a);

#endif
