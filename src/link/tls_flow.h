/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tls_flow.h - one direction of a connection with lanes (tls_lanes.h), from socket to socket.
 *
 *	from ─▶ read ─▶ lane 0 ─▶ … ─▶ lane 7 ─▶ write ─▶ to
 *
 * One thread carries a batch through all stages, and under load others follow it with the next
 * batches.  So the data stays in one CPU's cache; passing it between CPUs can cost more than the
 * cipher does.  Little data wakes no thread.
 *
 * Nothing blocks but the wait for those threads, and none of them works between two calls.
 */
#ifndef REMUS_TLS_FLOW_H
#define REMUS_TLS_FLOW_H

#include "thread_pool.h"
#include "tls_lanes.h"

/* Threads are woken when one read brings this much. */
#define TLS_FLOW_SHARED_BYTES ((size_t)192 << 10)

struct tls_flow;

struct tls_flow_params {
	struct tls_lanes *lanes;
	bool encrypts;
	int from, to; /* stream sockets; they stay the caller's */
	struct thread_pool *pool;
	unsigned int threads; /* the pool's, at most TLS_LANES; 1 needs no pool */
};

/* 0 or -errno. */
int tls_flow_new(struct tls_flow **out, const struct tls_flow_params *p);
void tls_flow_free(struct tls_flow *f); /* NULL is allowed */

/* False: nothing has moved, and nothing will until `from` is readable (if the flow wants input) or
 * `to` is writable (if it has output). */
bool tls_flow_step(struct tls_flow *f);
bool tls_flow_wants_input(const struct tls_flow *f);
bool tls_flow_has_output(const struct tls_flow *f);
/* Only new input can move it. */
bool tls_flow_is_empty(const struct tls_flow *f);

/* -EAGAIN until the input has ended and all valid data before that end has been written.  Then 0
 * for an orderly end, or -errno with a line. */
int tls_flow_result(const struct tls_flow *f, char *err, size_t err_bytes);
/* 0, or the -errno of a failed write.  Output is discarded from then on. */
int tls_flow_write_error(const struct tls_flow *f);

/* After an orderly end of a flow that encrypts: the closing alert, if the kernel takes it. */
void tls_flow_bye(struct tls_flow *f);

#endif
