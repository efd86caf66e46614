/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_host.h - is the host of a silent peer alive?  Pure; see stall_ms in conn.h.
 *
 * A kernel acknowledges only what it is sent, and may delay that.  So the age of its last
 * acknowledgement proves nothing if this process, or its TLS helper, has stalled meanwhile.  It
 * counts only after several heartbeats have reached the socket in vain.
 */
#ifndef REMUS_PEER_HOST_H
#define REMUS_PEER_HOST_H

#include "conn.h"

/* At the default intervals they outlast Linux's delayed ACK on a LAN (TCP_DELACK_MIN, 40 ms), and
 * still fit into link_timeout. */
#define PEER_HOST_PROBES 4

/* Begins as all zeros. */
struct peer_host {
	uint64_t acked_bytes, waiting_bytes; /* at the last update */
	unsigned int probes;		     /* without an acknowledgement */
	uint64_t alive_ns;		     /* it counts as alive until then */
};

/* Call it before each heartbeat to a silent peer, and before giving that up. */
void peer_host_update(struct peer_host *h, const struct conn_flow *flow, uint64_t now_ns);

#endif
