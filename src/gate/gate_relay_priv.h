/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gate_relay_priv.h - between the files of the gate in gate_relay.c. */
#ifndef REMUS_GATE_RELAY_PRIV_H
#define REMUS_GATE_RELAY_PRIV_H

#include <sys/socket.h>

#include "gate_core.h"
#include "net_watch.h"
#include "resting_timer.h"
#include "tap_worker.h"

#define SOCKET_BYTES (4 << 20)
#define RELAY_SLICE ((size_t)1 << 19) /* of gate_work(): about half a millisecond */

struct port {
	struct gate *gate;
	unsigned int card;
	struct tap tap;
	bool tap_watched;
	bool tap_refuses, small_socket; /* said so already */
	int ours, guests;		/* the socket pair; -1: none yet */
	bool whole;			/* relay_is_whole() */
	bool stopped;			/* `ours` is not polled */
	bool sends_large;		/* the last packet was longer than a frame */
	struct segments *late;		/* came while CLOSED */
	struct rate_limit limit[NIC_LIMITS];
	uint64_t paid_ns[NIC_LIMITS];
	uint8_t gateway[4]; /* all zero: none */
	enum ip_learning learning;
	unsigned int unanswered; /* probes in a row */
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
	struct loop_timer timer, next_slice;
	struct mmsghdr msgs[FRAME_BATCH];
	struct iovec iovs[FRAME_BATCH];
	uint8_t inbound[PACKET_BYTES_MAX];
};

/* Charges the packet.  `way`: NIC_IN_RATE or NIC_OUT_RATE. */
bool relay_is_in_limit(struct port *p, unsigned int way, size_t len);
/* QEMU has accepted whole packets (packet_socket.h). */
bool relay_is_whole(struct port *p);

/* ---- gate_relay_in.c ---- */

int32_t relay_on_tap(int32_t fd, int32_t revents, void *data);
/* A segment_fn, with the port. */
void relay_send_inbound(void *ctx, const void *frame, size_t len);

/* ---- gate_relay_out.c ---- */

int32_t relay_on_guest(int32_t fd, int32_t revents, void *data);
/* Reads the guest's socket, for about so much gate_work().  0 or -errno. */
int relay_take(struct port *p, size_t work);
/* After each change of the queue: stops or restarts the NICs, and schedules the next slice. */
void relay_follow_queue(struct gate *g);
/* As root beyond the system's limit, else as far as that goes.  Linux doubles it. */
void relay_set_buffer(struct port *p, int fd, int bytes);
void relay_pausing(struct gate *g, bool pausing);
/* The member of struct gate_core_ops. */
int relay_emit(void *ctx, const struct frame *f);

/* ---- gate_relay_reach.c ---- */

/* The members of struct gate_ops. */
void relay_announce(struct gate *g, bool groups);
void relay_give(struct gate *g, const uint8_t *nic, const void *frame, size_t len);
void relay_try_paths(struct gate *g);
/* Each packet from the TAP.  True: it is not for the guest. */
bool relay_takes_ping(struct port *p, const uint8_t *frame, size_t len);
/* Once a second.  It sets out->why unless that has a sure one. */
void relay_probe_gateways(struct gate *g, struct gate_network *out);
/* Each packet from the TAP, of at least FRAME_BYTES_MIN. */
void relay_overhear(struct port *p, const uint8_t *frame, size_t len);

/* ---- gate_relay_ips.c ---- */

/* Each packet from the guest; and each for it. */
void relay_learn_sent(struct port *p, const uint8_t *frame, size_t len);
void relay_learn_received(struct port *p, const uint8_t *frame, size_t len);
/* The NIC is being unplugged. */
void relay_forget_ips(struct port *p);
/* Ends old leases, and has the filters follow the addresses, which may have come from the peer. */
void relay_follow_ips(struct gate *g);

#endif
