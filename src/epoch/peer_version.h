/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_version.h - each node tells the other its version, once after HELLO, for the status.
 *
 * Nothing is decided by it: what two nodes can do together follows from their capabilities.
 */
#ifndef REMUS_PEER_VERSION_H
#define REMUS_PEER_VERSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire.h"

struct conn;

/* Of one connection. */
struct peer_version {
	bool awaited;		 /* the peer's BUILD frame has not come yet */
	struct wire_build build; /* "" while it is awaited */
};

/* Both HELLOs have been sent on `c`. */
void peer_version_begin(struct peer_version *v, struct conn *c);
/* A BUILD frame.  0; -EBADMSG: it is malformed, or is the second one. */
int peer_version_receive(struct peer_version *v, const uint8_t *payload, size_t len);

#endif
