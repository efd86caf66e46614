/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qga.h - a client of the QEMU guest agent on a qb_loop, one exchange (qga_wire.h) at a time.
 *
 * A command is sent only after the agent has answered the synchronisation.  So an agent that
 * starts later finds no old command in its channel.  Between exchanges nothing is read.
 */
#ifndef REMUS_QGA_H
#define REMUS_QGA_H

#include <jansson.h>
#include <qb/qbloop.h>
#include <stdint.h>

struct qga;

/* Called once, from the loop; it may call any function here.  `value` and `why` are valid during
 * the call.  rc:
 *	0		`value` is what the command returned
 *	-EREMOTEIO	the agent reports an error
 *	-EHOSTDOWN	the command was not sent
 *	other		it was sent; the agent may have run it, or may still do so */
typedef void qga_done_fn(void *ctx, int rc, const json_t *value, const char *why);

struct qga_request {
	const char *command; /* a literal */
	uint32_t sync_ms, reply_ms;
};

/* `path` is QEMU's socket; it is connected when needed.  NULL: out of memory. */
struct qga *qga_new(qb_loop_t *loop, const char *path, qga_done_fn *done, void *ctx);
void qga_free(struct qga *q); /* NULL is allowed */

/* Cancels the exchange under way, and begins another.  0, or -errno: `done` is not called. */
int qga_ask(struct qga *q, const struct qga_request *r);
/* `done` is not called.  A command that was sent cannot be withdrawn. */
void qga_cancel(struct qga *q);

#endif
