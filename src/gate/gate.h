/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate.h - the output gate: where the guest's frames wait for the backup.
 *
 * Frames that the guest sends are queued under the open epoch.  barrier(n)
 * closes epoch n: what comes later belongs to epoch n+1.  release() lets out
 * the frames of acknowledged epochs, in order; open() lets frames straight
 * through while this node holds an `alone` ticket.
 *
 * One gate is for all cards of a guest: they share its state, its epochs and its
 * queue, so nothing leaves by one card that would be held at another.  What one
 * card sent leaves by that card's interface, in its order.
 *
 *          hold()                       open(permit)
 *   CLOSED ------> HOLDING <-------------------------> OPEN
 *     ^               |  barrier(n), release(permit)     |
 *     '---------------'------------- shut() -------------'
 *
 * Fail closed (S7): a gate starts CLOSED; it lives inside remusd, so that a
 * remusd that is killed, stopped or hung passes nothing.  When in doubt a gate
 * holds or drops, it never lets out.  Frames towards the guest are not held.
 *
 * Everything runs on the qb_loop thread; nothing here blocks.
 */
#ifndef REMUS_GATE_H
#define REMUS_GATE_H

#include <qb/qbloop.h>
#include <stddef.h>
#include <stdint.h>

#include "addresses.h"
#include "clients.h"
#include "guest_vifs.h"
#include "permit.h"
#include "segments.h"
#include "vm_config.h"

enum gate_state {
	GATE_CLOSED = 0, /* guest frames are dropped (no guest should run) */
	GATE_HOLDING,	 /* guest frames wait for their epoch's permit */
	GATE_OPEN,	 /* guest frames pass while the ticket permit is live */
};
const char *gate_state_to_str(enum gate_state s);

struct paths;

/* For a gate that sees the frames; `plug` does not.  Each may be NULL. */
struct gate_watchers {
	struct addresses *addresses; /* the gate keeps them current */
	struct clients *clients;     /* it gets the packets while output is held */
	/* While diverts() is true, divert() gets the unicast frames for the card `nic`. */
	bool (*diverts)(void *ctx);
	void (*divert)(void *ctx, const uint8_t *nic, const void *frame, size_t len);
	void *ctx;
	struct paths *paths; /* it gets the packets in any state */
};

struct gate_config {
	const char *vm;	      /* VM name, for logs */
	const struct vm_nic *nic; /* the guest's cards */
	unsigned int nics;    /* 0: it has none, or (plug only) attach() will
				 say what the interface is */
	struct vm_nic vif[VM_NICS_MAX]; /* with attach(): their bridges and VLANs, if known */
	size_t queue_bytes;   /* bound of the frames held; beyond it `relay` stops the
				 NICs, and the others drop and count */
	/* The first frame of the open epoch is held: called from the loop, once an epoch.
	 * NULL: nobody wants to know. */
	void (*waits)(void *ctx);
	void *waits_ctx;
	struct gate_watchers watchers;
};

struct gate_stats {
	uint64_t held;		/* frames waiting now */
	uint64_t held_bytes;	/* as counted against queue_bytes */
	uint64_t released;	/* frames let out since creation */
	uint64_t dropped;	/* guest frames dropped: bound, closed gate, too
				   long or short, or let out but refused by the
				   interface; sent = held + released + dropped */
	uint64_t inbound;	/* frames passed towards the guest */
	uint64_t inbound_dropped; /* the guest was too slow, or there is none;
				     of these some come late (segments.h) */
};

/* For the comparison with the peer (paths.h). */
struct gate_card {
	uint8_t nic[MAC_BYTES];	   /* its address; if that is unknown, its place from 1 */
	uint8_t prober[MAC_BYTES]; /* tap.h; all zero: the gate cannot probe */
	uint8_t host[MAC_BYTES]; /* the bridge's own address */
	char bridge[16];
	unsigned int vlan;
	bool has_uplink; /* or has had one */
	bool has_gateway, has_filter;
};

struct gate_network {
	char why[256];	     /* clients could not reach a guest here; "": no fault is known */
	bool unsure;	     /* `why` says only that the check has failed, or a filter is loose */
	bool local;	     /* `why` says that clients would not follow a guest to this host */
	uint64_t recoveries; /* grows when the path was repaired, or has come back */
	struct gate_card card[VM_NICS_MAX];
	unsigned int cards;
};

struct gate;

struct gate_ops {
	const char *name; /* "relay", "plug" */

	/* Create a CLOSED gate.  0, or -errno with one line in `err` (always
	 * terminated) that names the interface and says what was expected.
	 * On failure nothing stays behind.  The config's strings are copied. */
	int (*create)(struct gate **out, const struct gate_config *cfg,
		      qb_loop_t *loop, char *err, size_t err_bytes);

	/* relay: returns the end of a datagram socket pair that carries what
	 * packet_socket.h says, and is to be handed to the guest's
	 * card `card`, counted as in the config; owned by the gate, valid until
	 * the next call for that card or destroy().  Each call makes a new pair
	 * and drops whatever the old one still carried: it is called once per
	 * card and guest started.  -errno on failure; -EOPNOTSUPP: this gate
	 * needs no fd. */
	int (*guest_fd)(struct gate *g, unsigned int card);

	/* The guest's cards are these from now on, in any state.  A card is known by its TAP's
	 * name.  One that stays keeps its interface, socket and held frames; the frames of one that
	 * goes are dropped.  0, or -errno with a line: nothing has changed.  -EINPROGRESS, without
	 * a line: a thread prepares the change; call again. */
	int (*set_nics)(struct gate *g, const struct vm_nic *nic, unsigned int nics, char *err,
			size_t err_bytes);

	/* The guest's interfaces are these; they are there, and the guest does
	 * not run.  Asked for once per guest whose driver makes the interface
	 * together with the guest; a gate that makes the interface itself says
	 * -EOPNOTSUPP.  States stay what they are.  0, or -errno with a line:
	 * then nothing passes. */
	int (*attach)(struct gate *g, const struct guest_vifs *vifs, char *err,
		      size_t err_bytes);

	/* CLOSED or OPEN -> HOLDING.  Frames read from now on belong to epoch
	 * `epoch` (the open one).  Idempotent while HOLDING: then it only
	 * asserts that nothing is renamed. */
	void (*hold)(struct gate *g, uint64_t epoch);

	/* True before each suspend, false before the resume.  No card is stopped in between. */
	void (*pausing)(struct gate *g, bool pausing);

	/* Close epoch `epoch`.  Called only while the guest is suspended:
	 * first takes in what the guest sent so far by any card (without blocking; of a
	 * flood only a part), so that it counts as of this epoch; later frames belong to
	 * epoch + 1.  Allowed in HOLDING, and in OPEN as the step to HOLDING:
	 * what was taken in then still passes under the ticket.
	 * 0 or -errno, also when it failed for one card alone; on failure the
	 * caller must never have this epoch acknowledged. */
	int (*barrier)(struct gate *g, uint64_t epoch);

	/* Of the frames held of epochs <= `epoch`, put into `out` (which is
	 * empty) the segments that segments.h keeps: what the epoch's state
	 * has sent and nobody may have seen.  A gate that cannot look at what
	 * it holds puts none. */
	void (*segments)(const struct gate *g, uint64_t epoch,
			 struct segments *out);

	/* Take in a frame that this guest sent before it was here, as if it
	 * sent it now, by the card whose address it comes from; with several
	 * cards one of an unknown address is dropped, because it might be
	 * another network's.  Called in HOLDING, before the guest runs; a gate
	 * that cannot hold it drops it.  (The state diagram is none the wiser: it
	 * leaves as every frame does.) */
	void (*put)(struct gate *g, const void *frame, size_t len);

	/* While the guest runs: a broadcast from each of its addresses leaves as its own frames do.
	 * With `groups` it is also asked to report its multicast groups. */
	void (*announce)(struct gate *g, bool groups);
	/* Likewise: a frame that its previous host has diverted. */
	void (*give)(struct gate *g, const uint8_t *nic, const void *frame, size_t len);

	/* Let out, in order, all frames of epochs <= permit_epoch(p), each only
	 * while permit_in_time(): what is too late waits for the next
	 * acknowledgement.  A permit that is not PERMIT_ACK lets nothing out and
	 * returns -EPERM.  Returns the number of frames let out at once; the rest of
	 * a flood follows from the loop. */
	int (*release)(struct gate *g, const struct permit *p);

	/* HOLDING -> OPEN under a ticket: held frames leave, later ones pass
	 * at once, each only while permit_live().  When the permit runs out
	 * the gate goes back to HOLDING by itself.  Called again with a newer
	 * permit to renew.  -EPERM for a permit that is not a live ticket. */
	int (*open)(struct gate *g, const struct permit *p);

	/* -> CLOSED; held frames are dropped (not counted as released). */
	void (*shut)(struct gate *g);

	enum gate_state (*state)(const struct gate *g);
	void (*stats)(const struct gate *g, struct gate_stats *out);

	/* The newest check of the interfaces, in any state (net_watch.h).  Called about once a
	 * second; from the first call on, which may block, the gate also repairs them. */
	void (*network)(struct gate *g, struct gate_network *out);
	/* Has the next check made at once, and does not wait for it. */
	void (*recheck)(struct gate *g);
	/* Sends the frames of paths_probe(), in any state.  They say nothing of the guest, and need
	 * no permit. */
	void (*try_paths)(struct gate *g);

	/* Removes every interface, queue and descriptor that create() made. */
	void (*destroy)(struct gate *g);
};

extern const struct gate_ops gate_relay_ops;
extern const struct gate_ops gate_plug_ops;
/* In memory, for tests and for the fake driver: see gate_fake.c. */
extern const struct gate_ops gate_fake_ops;

/* NULL when there is no gate of that name in this build. */
const struct gate_ops *gate_find(const char *name);

/* set_nics() of a gate whose cards are fixed. */
int gate_fixed_nics(struct gate *g, const struct vm_nic *nic, unsigned int nics, char *err,
		    size_t err_bytes);

/* announce(), give() and try_paths() of a gate that sees no frames. */
void gate_announce_nothing(struct gate *g, bool groups);
void gate_give_nothing(struct gate *g, const uint8_t *nic, const void *frame, size_t len);
void gate_try_nothing(struct gate *g);
/* pausing() of a gate that stops no card. */
void gate_never_stops(struct gate *g, bool pausing);

#endif
