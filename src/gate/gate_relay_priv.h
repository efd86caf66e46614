/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gate_relay_priv.h - between the files of the gate in gate_relay.c. */
#ifndef REMUS_GATE_RELAY_PRIV_H
#define REMUS_GATE_RELAY_PRIV_H

#include <sys/socket.h>

#include "coalesce.h"
#include "gate_core.h"
#include "net_watch.h"
#include "resting_timer.h"
#include "tap_worker.h"

struct port {
	struct gate *gate;
	unsigned int card;
	struct tap tap;
	bool tap_watched;
	bool tap_refuses;      /* said so already */
	int ours, guests;      /* the socket pair; -1: none yet */
	struct segments *late; /* came while CLOSED */
	struct rate_limit limit[NIC_LIMITS];
	uint64_t paid_ns[NIC_LIMITS];
	uint8_t gateway[4];	   /* all zero: none */
	uint8_t prober[MAC_BYTES]; /* all zero: not drawn yet */
	unsigned int unanswered;   /* probes in a row */
};

struct gate {
	struct gate_core core;
	qb_loop_t *loop;
	struct port *port[VM_NICS_MAX];
	unsigned int ports;
	struct net_watch *watch;
	struct tap_worker worker;
	struct gate_watchers watchers;
	uint64_t recoveries; /* of the last report */
	struct loop_timer timer;
	struct mmsghdr msgs[FRAME_BATCH];
	struct iovec iovs[FRAME_BATCH];
	uint8_t inbound[FRAME_BYTES_MAX + 1];
	uint8_t joined[COALESCE_BYTES_MAX];
};

/* A segment_fn, with the port. */
void relay_send_inbound(void *ctx, const void *frame, size_t len);

/* ---- gate_relay_emit.c ---- */

/* The member of struct gate_core_ops. */
int relay_emit(void *ctx, unsigned int card, const void *frame, size_t len);

/* ---- gate_relay_reach.c ---- */

/* The members of struct gate_ops. */
void relay_announce(struct gate *g, bool groups);
void relay_give(struct gate *g, const uint8_t *nic, const void *frame, size_t len);
/* Once a second.  It sets out->why unless that has a sure one. */
void relay_probe_gateways(struct gate *g, struct gate_network *out);
/* Each frame from the TAP.  True: it is not to be passed to the guest here. */
bool relay_intercepts(struct port *p, const uint8_t *frame, size_t len);

#endif
