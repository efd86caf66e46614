/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * handshake.h - may these two HELLOs work together?  Pure.
 *
 * Both sides judge by the same table (remus-protocol(7), "HELLO IN DETAIL").
 * Where the peer's ticket is newer (ticket.h), this side's guest is obsolete
 * whatever it thinks: then it steps down.
 */
#ifndef REMUS_HANDSHAKE_H
#define REMUS_HANDSHAKE_H

#include "wire.h"

/* In HELLO's capabilities: the machine is told (machine_id.h), in a field that
 * is the other role's to fill and that nobody else looks at: have_chain of a
 * primary, stream of a backup.  With both, it is compared instead of the
 * fingerprint, which holds the exact version of the emulator. */
#define HANDSHAKE_CAP_MACHINE 0x100u
/* The backup takes page_range.h, and tells PROGRESS as often as pace.h says. */
#define HANDSHAKE_CAP_RANGES 0x8u
/* The guest writes to disks of its hosts (store_frames.h): both, or neither. */
#define HANDSHAKE_CAP_DISKS 0x200u
/* The store checks its disks, and knows the messages for that (remus-store(8)). */
#define HANDSHAKE_CAP_DISK_CHECKS 0x800u
/* The store resizes, adds and drops disks while the guest runs. */
#define HANDSHAKE_CAP_DISK_CHANGES 0x40000u
/* Summaries of the disks include their progress (progress.h). */
#define HANDSHAKE_CAP_DISK_PROGRESS 0x8000000u
/* DISK_DATA may come between two epochs, and the store gives receipts (store_stream.c). */
#define HANDSHAKE_CAP_DISK_STREAM 0x10000000u
/* The stores tell each other where the disks differ (verify_msg.h). */
#define HANDSHAKE_CAP_DISK_PLACES 0x80000000u
/* The backup takes WIRE_BLOCKS.  Not with shared disks. */
#define HANDSHAKE_CAP_BLOCKS 0x80u
/* A guest's last writes are sent when it ends (primary_last.h). */
#define HANDSHAKE_CAP_LAST 0x80000u
/* Either side sends WIRE_FITNESS (fitness.h). */
#define HANDSHAKE_CAP_FITNESS 0x2000u
/* Either side sends WIRE_BUILD (peer_version.h). */
#define HANDSHAKE_CAP_BUILD 0x8000u
/* Either side sends WIRE_CONFIG (peer_config.h). */
#define HANDSHAKE_CAP_CONFIG 0x40u
/* A primary says so when it ends the guest on purpose (WIRE_REFUSE_ENDED): else a
 * connection that ends is a guest that may be lost. */
#define HANDSHAKE_CAP_FAREWELL 0x10u
/* The backup answers WIRE_AUDIT (audit.h). */
#define HANDSHAKE_CAP_AUDIT 0x1000u
/* The backup takes epochs with WIRE_BEGIN_HASHED. */
#define HANDSHAKE_CAP_HASHED 0x20u
/* Memory is compared before all of it is sent (resync.h).  A backup with blank memory leaves
 * the bit out. */
#define HANDSHAKE_CAP_RESYNC 0x20000u
/* The backup answers WIRE_PROBE, and sends WIRE_HEALTH (patience.h). */
#define HANDSHAKE_CAP_HEALTH 0x400000u
/* It takes WIRE_ADDRESSES and WIRE_INPUT, and a move under Pacemaker. */
#define HANDSHAKE_CAP_NETWORK 0x800000u
/* It takes WIRE_DISK_IDLE, and the state of driver_ops.suspend_briefly(). */
#define HANDSHAKE_CAP_SHORT 0x1000000u
/* The primary is not "protected" between WIRE_TRIAL 0 and 1. */
#define HANDSHAKE_CAP_TRIAL 0x2000000u
/* WIRE_FITNESS has a kind after its text. */
#define HANDSHAKE_CAP_KINDS 0x4000000u
/* The kind UNFIT_FOR_SEATS is known. */
#define HANDSHAKE_CAP_SEATS 0x20000000u
/* The HELLO has a digest of what the guest sees: handshake_tell_seen(). */
#define HANDSHAKE_CAP_SEEN 0x40000000u
/* The sender's arbiter is the operator, or the witnesses, and not both (arbiter.h). */
#define HANDSHAKE_BY_OPERATOR 0x100000u
#define HANDSHAKE_BY_WITNESSES 0x200000u
#define HANDSHAKE_CAPABILITIES \
	(HANDSHAKE_CAP_AUDIT | HANDSHAKE_CAP_HASHED | \
	 WIRE_CAPABILITIES | HANDSHAKE_CAP_RANGES | HANDSHAKE_CAP_FAREWELL)
/* What a peer with these capabilities adds to SEND and TAKE (store_frames.h). */
uint64_t handshake_store_peer(uint32_t capabilities);
/* `id`: driver_ops.machine().  0 tells nothing. */
void handshake_tell_machine(struct wire_hello *out, uint64_t id);
/* After that; `seen`: driver_ops.seen().  A backup's takes the end of its fingerprint, which only
 * early 0.1.0 compares.  A primary speaks first, and may meet that version. */
void handshake_tell_seen(struct wire_hello *out, uint64_t seen);

enum handshake_verdict {
	HANDSHAKE_OK = 0,
	HANDSHAKE_REFUSE,    /* send *refuse, close */
	HANDSHAKE_STEP_DOWN, /* the same, and end the guest here */
};

/* `peer_node`: the name that the peer should have.  `refuse` is filled unless
 * the verdict is HANDSHAKE_OK. */
enum handshake_verdict handshake_judge(const struct wire_hello *local,
				       const struct wire_hello *remote,
				       const char *peer_node,
				       struct wire_refuse *refuse);

/* The code with which a backup refuses a primary of `generation`, whose ticket is older than
 * `known`.  The witnesses may have told the backup first that this very primary goes on alone.
 * STALE would end the only guest then, so the code is BUSY. */
struct ticket;
enum wire_refusal handshake_older_code(const struct ticket *known, const char *primary,
				       uint64_t generation);

/* The peer refused us, a primary, with this: is our guest obsolete? */
int handshake_refusal_is_final(const struct wire_refuse *refuse,
			       const struct wire_hello *local);

/* A backup tells PROGRESS at the latest when it has taken in so many records that
 * it has not told of.  Those of before HANDSHAKE_CAP_RANGES count further. */
#define PACE_TOLD_RECORDS 1024u
#define PACE_TOLD_RECORDS_OLD 8192u

#endif
