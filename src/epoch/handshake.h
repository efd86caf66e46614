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
/* The guest writes to disks of its hosts (store_frames.h): both, or neither. */
#define HANDSHAKE_CAP_DISKS 0x200u
/* Version 0.5.0 reads these: the store checks and changes disks, tells its progress, and takes writes early. */
#define HANDSHAKE_CAP_STORE 0x18040800u
/* The stores tell each other where the disks differ (verify_msg.h). */
#define HANDSHAKE_CAP_DISK_PLACES 0x80000000u
/* The backup takes WIRE_BLOCKS.  Not with shared disks. */
#define HANDSHAKE_CAP_BLOCKS 0x80u
/* A guest's last writes are sent when it ends (primary_last.h). */
#define HANDSHAKE_CAP_LAST 0x80000u
/* Memory is compared before all of it is sent (resync.h).  A backup with blank memory leaves
 * the bit out. */
#define HANDSHAKE_CAP_RESYNC 0x20000u
/* The HELLO has a digest of what the guest sees: handshake_tell_seen(). */
#define HANDSHAKE_CAP_SEEN 0x40000000u
/* The sender's arbiter is the operator, or the witnesses, and not both (arbiter.h). */
#define HANDSHAKE_BY_OPERATOR 0x100000u
#define HANDSHAKE_BY_WITNESSES 0x200000u
/* Each version from 0.5.0 on has these, and 0.5.0 reads them: remus-protocol(7).  A peer without one is refused. */
#define HANDSHAKE_CAPABILITIES 0x27c0b07fu
/* What a peer with these capabilities adds to SEND and TAKE (store_frames.h). */
uint64_t handshake_store_peer(uint32_t capabilities);
/* `id`: driver_ops.machine().  0 tells nothing. */
void handshake_tell_machine(struct wire_hello *out, uint64_t id);
/* After that; `seen`: driver_ops.seen().  A backup's takes the end of its fingerprint. */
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
 * it has not told of. */
#define PACE_TOLD_RECORDS 1024u

#endif
