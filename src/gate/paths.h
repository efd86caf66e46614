/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * paths.h - the two nodes try the guest's networks from its TAPs.  Pure; any bytes may come.
 *
 *	this node                                          peer
 *	  paths_describe() ------ frame CONFIG ------> paths_take_peer()
 *	  ping, each second --- guests' network ---> paths_received(), which answers
 *	  without an answer: ARP probes for the guest's clients
 *	  paths_look() -> path_judge.h
 *
 * Pings are unicast, and clients are probed only during a fault or between isolated switch ports: a
 * switch may limit ARP, and a host that is just claiming its address takes a probe for a conflict
 * (RFC 5227, 2.1.1).  Time is counted in looks, so a remusd that has stalled accuses nobody.
 *
 * A peer of 0.5.0 describes no path, and nothing is tried or judged then.
 */
#ifndef REMUS_PATHS_H
#define REMUS_PATHS_H

#include "gate.h"
#include "own_frames.h"
#include "path_judge.h"

constexpr unsigned int PATHS_MAX = VM_NICS_MAX + 24; /* the rest is for the guest's VLANs */
constexpr size_t PATHS_TEXT_BYTES = PATHS_MAX * (48 + 11 * PATH_CLIENTS_MAX) + 1;
/* An answer counts for so many looks, and a verdict changes after so many others in a row. */
constexpr unsigned int PATH_ANSWER_LOOKS = 3;
constexpr unsigned int PATH_DOUBT_LOOKS = 4;
constexpr unsigned int PATH_DEAF_LOOKS = 15;
/* A verdict against this node outlasts the connection, so that the peer wins the race for the
 * ticket.  Then it ends: the peer may be dead, and nothing could revise it. */
constexpr unsigned int PATH_PARTED_LOOKS = 15;

/* One network of one NIC.  Times are values of paths.looks; 0: never. */
struct path {
	struct path_view own, peer;
	struct gate_card card;
	struct path_contact {
		uint64_t seen, answered;
		bool exists;		/* else the guest has only asked for it */
	} contact[PATH_CLIENTS_MAX];	/* of own.client[] */
	uint64_t ponged, apart, parted; /* the last answer; since when there is none, or no peer */
	bool has_peer, is_tried, has_heard;
	unsigned int unheard_looks;
	enum path_verdict verdict;
	unsigned int doubts;
	uint8_t missed[4]; /* a client, with PATH_NO_CLIENTS */
};

/* All zero at first. */
struct paths {
	struct path of[PATHS_MAX];
	unsigned int n;
	uint64_t looks;
};

/* ---- for the gate; `nic` is the card's address ---- */

void paths_sent(struct paths *p, const uint8_t *nic, const uint8_t *frame, size_t len);
/* True: the frame is a ping or its answer, and not for the guest.  *answer is to be sent unless its
 * length is 0. */
[[nodiscard]] bool paths_received(struct paths *p, const uint8_t *nic, const uint8_t *frame,
				  size_t len, struct own_frame *answer);
typedef void path_probe_fn(void *ctx, const struct own_frame *f);
void paths_probe(const struct paths *p, const uint8_t *nic, path_probe_fn *send, void *ctx);

/* ---- for the gate's owner ---- */

/* Once a second, and then gate_ops.try_paths(). */
void paths_look(struct paths *p, const struct gate_network *net);
/* The lines "path ..." of remus-protocol(7). */
void paths_describe(const struct paths *p, char out[PATHS_TEXT_BYTES]);
/* A text with the peer's lines, each after a newline; nullptr: the connection has ended.  A backup
 * `follows` its primary's lists of clients and VLANs. */
void paths_take_peer(struct paths *p, const char *text, bool follows);
/* False from a connection's start until each path has passed or failed.  `p` may be nullptr. */
bool paths_are_tried(const struct paths *p);
/* The worst verdict, with a line unless that is PATH_GOOD. */
[[nodiscard]] enum path_verdict paths_verdict(const struct paths *p, const char *peer, char *why,
					      size_t why_bytes);

/* ---- for paths_text.c ---- */

/* Reads the next valid line after `text`.  Returns where to go on, or nullptr: there is none. */
const char *paths_read_line(const char *text, struct path_view *out);

#endif
