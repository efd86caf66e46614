/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rpc.h - remusd's end of the channel to libremus-track.so in one QEMU (rpc_wire.h).
 *
 * QEMU is not trusted.  It may write anything into the page and the bulk area at any time: read a
 * member once, and check it.  It cannot shorten the file or make a function here block.  A packet
 * that is no reply to an outstanding call breaks the channel, as does QEMU's exit: all outstanding
 * calls then end with -EPIPE, and no call is served any more.
 *
 * A call of each kind is outstanding from rpc_post() until its reply is taken, by
 * rpc_await() or by its listener.  All functions are for the loop's thread, and take NULL for a
 * channel that serves nothing.
 */
#ifndef REMUS_RPC_H
#define REMUS_RPC_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stddef.h>

#include "rpc_wire.h"

enum rpc_fd { RPC_FD_SOCKET = 0, RPC_FD_FILE, RPC_FDS };

struct rpc;

/* `rc` is 0 or -errno.  It may close the channel. */
typedef void (*rpc_reply_fn)(void *ctx, int rc, uint64_t value);

/* QEMU is to inherit `theirs`, which the caller then closes.  The bulk area begins as all zero, and
 * takes memory only where it is touched.  0, or -errno with `*out` NULL and `theirs` -1. */
int rpc_open(struct rpc **out, qb_loop_t *loop, size_t bulk_bytes, int theirs[RPC_FDS]);
void rpc_close(struct rpc *c);
int rpc_socket(const struct rpc *c); /* -1: there is none */

/* Not of NULL.  The bulk area is aligned to a page. */
struct rpc_page *rpc_page(const struct rpc *c);
void *rpc_bulk(const struct rpc *c);
struct named_list rpc_annex(const struct rpc *c); /* as an empty list */

/* The library is there, and QEMU exports what the call needs.  Known once QEMU has answered a
 * command of QMP. */
bool rpc_serves(const struct rpc *c, enum rpc_call call);

/* Does not wait.  0; -EOPNOTSUPP: not served; -EBUSY: one is outstanding; or the socket's -errno. */
int rpc_post(struct rpc *c, enum rpc_call call, uint64_t value);
bool rpc_outstanding(const struct rpc *c, enum rpc_call call);

/* Blocks for at most `us`, and calls no listener.  The reply's 0 or -errno, with its value unless
 * `value` is NULL.  -ETIMEDOUT: the call is still outstanding.  -EINVAL: it was not. */
int rpc_await(struct rpc *c, enum rpc_call call, uint64_t us, uint64_t *value);

/* The replies to `call` go to `fn`, from the loop, in the order of enum rpc_call. */
void rpc_listen(struct rpc *c, enum rpc_call call, rpc_reply_fn fn, void *ctx);
/* Blocks for at most `us`, until a packet comes, and calls the listeners as the loop would. */
void rpc_wait(struct rpc *c, uint64_t us);

#endif
