/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * wire.h - the messages between two remusd, and their bytes.
 *
 * The format is specified in remus-protocol(7).  Pure: bytes in, structs out;
 * no sockets, no clocks, no allocation.
 *
 * Hostile bytes (S8): every decoder takes any bytes of any length, reads
 * nothing outside [buf, buf+len), and returns -EBADMSG for anything that
 * remus-protocol(7) does not allow (wrong length, reserved bits, a number out
 * of range, a string without end, trailing bytes); then *out is unspecified.
 *
 * All integers are little-endian.
 *
 *   frame header   u32 payload length | u8 type | u8 flags (0) | u16 0
 */
#ifndef REMUS_WIRE_H
#define REMUS_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WIRE_VERSION_MIN 1
#define WIRE_VERSION_MAX 1
#define WIRE_HEADER_BYTES 8
#define WIRE_PAYLOAD_MAX ((size_t)1 << 20)
#define WIRE_NAME_MAX 64  /* VM and node names, bytes, without the NUL */
#define WIRE_TEXT_MAX 256 /* reasons */
#define WIRE_DEVICE_STATE_MAX ((uint64_t)64 << 20) /* all DEVICEs of an epoch */

enum wire_type {
	WIRE_HELLO = 1,	    /* first frame in each direction */
	WIRE_REFUSE = 2,    /* instead of, or after HELLO; then the sender closes */
	WIRE_BEGIN = 3,	    /* primary: an epoch's data begin */
	WIRE_PAGES = 4,	    /* primary: page records (codec), see page_record.h */
	WIRE_DEVICE = 5,    /* primary: the device state, as records of blocks */
	WIRE_END = 6,	    /* primary: the epoch is whole, with its digest */
	WIRE_ACK = 7,	    /* backup: the epoch is committed */
	WIRE_TICKET = 8,    /* primary: protected(A,B) of this generation */
	WIRE_TICKET_ACK = 9,/* backup: has stored it */
	WIRE_HANDOVER = 10, /* primary: the guest has ended here at epoch n */
	WIRE_HANDOVER_ACK = 11,
	WIRE_HEARTBEAT = 12,/* both, whenever nothing else was sent for a while */
	WIRE_PROGRESS = 13, /* backup: live pages taken in so far (first sync) */
	WIRE_OUTPUT = 14,   /* primary: TCP segments that the epoch has sent, and
			       that nobody may have seen */
	/* between the nodes' stores, whose business the payload is
	   (store_frames.h); in use when both HELLOs have HANDSHAKE_CAP_DISKS */
	WIRE_DISK_STATE = 15, /* both: what it has of the disks */
	WIRE_DISK_DATA = 16,  /* primary: what was written to them */
	WIRE_DISK_END = 17,   /* primary: all of an epoch's has come */
	/* in use when both HELLOs have HANDSHAKE_CAP_RESYNC */
	WIRE_RESYNC = 22,     /* primary: what does a slice of the backup's memory hold? */
	WIRE_RESYNC_ACK = 23, /* backup: digests of its pages */
	WIRE_AUDIT = 24,      /* primary: digests of a slice of the guest's memory */
	WIRE_AUDIT_ACK = 25,  /* backup: which of those pages differ here */
	WIRE_FITNESS = 26,    /* both: why a takeover would fail (fitness.h) */
	WIRE_BUILD = 27,      /* both: the version of the sender (peer_version.h) */
	WIRE_MODELS = 28,     /* both: the CPU models that the sender can run (vm_models.h) */
	WIRE_CONFIG = 29,     /* both: the values of the sender's file (peer_config.h) */
	/* in use when both HELLOs have HANDSHAKE_CAP_LAST */
	WIRE_LAST = 30,	      /* primary: the guest has ended; its last writes follow */
	WIRE_LAST_ACK = 31,   /* backup: it has them, and no checkpoint any more */
	WIRE_PROBE = 32,      /* primary: padding; the backup syncs its disks, and answers */
	WIRE_HEALTH = 33,     /* backup: what slows it down */
	WIRE_ADDRESSES = 34,  /* primary: those that the guest has sent from (addresses.h) */
	WIRE_INPUT = 35,      /* in a move: a NIC's address, and a frame that came for it */
	WIRE_DISK_IDLE = 36,  /* primary: in place of DISK_END; the disks are as in the last epoch */
	WIRE_TRIAL = 37,      /* backup: one byte; 0: its first trial is to come, 1: it has passed */
	/* in use when both HELLOs have HANDSHAKE_CAP_BLOCKS */
	WIRE_BLOCKS = 38,      /* primary: pages that equal blocks of the disks (block_refs.h) */
	WIRE_BLOCKS_READ = 39, /* backup: it has read those, and how long that took */
};
#define WIRE_MODELS_MAX 8192
#define WIRE_CONFIG_MAX 32768
#define WIRE_PROBE_BYTES 131072
#define WIRE_ADDRESSES_MAX 20480
#define WIRE_INPUT_MAX 65536
#define WIRE_BLOCKS_MAX 24584
/* "?" for an unknown type. */
const char *wire_type_to_str(unsigned int type);

struct wire_header {
	uint32_t payload_bytes; /* <= WIRE_PAYLOAD_MAX */
	uint8_t type;
};


enum wire_role { WIRE_ROLE_PRIMARY = 1, WIRE_ROLE_BACKUP = 2 };

enum wire_ticket_state {
	WIRE_TICKET_NONE = 0,
	WIRE_TICKET_PROTECTED = 1,
	WIRE_TICKET_ALONE = 2,
};

struct wire_hello {
	uint16_t version_min, version_max;
	uint32_t capabilities;	     /* bits, all unknown ones ignored; see man */
	uint8_t role;		     /* enum wire_role */
	uint8_t ticket_state;	     /* enum wire_ticket_state */
	char vm[WIRE_NAME_MAX + 1];
	char node[WIRE_NAME_MAX + 1];
	uint32_t page_bytes;
	uint64_t npages;
	uint8_t fingerprint[16];     /* driver_ops.fingerprint */
	uint64_t generation;	     /* of the ticket as this side knows it */
	/* backup: what it holds, for a resync of changed pages only */
	uint64_t have_stream;	     /* id of the stream it comes from; 0: none */
	uint64_t have_epoch;	     /* last committed epoch; 0: none */
	uint64_t have_chain;	     /* chain digest of that epoch */
	/* primary: id of the stream that it would continue */
	uint64_t stream;
};

enum wire_refusal {
	WIRE_REFUSE_VERSION = 1,
	WIRE_REFUSE_VM = 2,	    /* another VM's name */
	WIRE_REFUSE_GEOMETRY = 3,   /* memory or page size, fingerprint */
	WIRE_REFUSE_ROLE = 4,	    /* two primaries, two backups */
	WIRE_REFUSE_SUPERSEDED = 5, /* a newer generation runs here: step down */
	WIRE_REFUSE_STALE = 6,	    /* an older generation than stored here */
	WIRE_REFUSE_BUSY = 7,	    /* another connection is in use */
	WIRE_REFUSE_PROTOCOL = 8,   /* a frame out of order, or malformed */
	WIRE_REFUSE_DIGEST = 9,	    /* S5: full resync, please */
	WIRE_REFUSE_ENDED = 10,	    /* primary: the guest was ended on purpose */
};

struct wire_refuse {
	uint16_t code;
	uint64_t generation;
	char text[WIRE_TEXT_MAX + 1];
};

/* BEGIN: flags */
#define WIRE_BEGIN_DIRECT 0x01u /* no earlier state is kept: pages go straight
				   into the image (first or full sync) */
#define WIRE_BEGIN_HASHED 0x02u /* the digest is of the pages' hashes (digest.h) */

struct wire_begin {
	uint64_t stream;
	uint64_t epoch;	     /* greater than the last committed; any >= 1 with
				DIRECT */
	uint32_t flags;
	uint64_t base_chain; /* chain digest that this epoch builds on; 0 with
				DIRECT */
};

struct wire_end {
	uint64_t epoch;
	uint64_t page_records; /* in all PAGES frames since BEGIN */
	uint64_t device_bytes;	/* the last block is padded with zeroes */
	uint64_t digest; /* of this epoch's pages and device state */
	uint64_t chain;	 /* digest of (base_chain, epoch, digest) */
};

struct wire_ack {
	uint64_t epoch;
	uint64_t chain;
};

struct wire_ticket {
	uint64_t generation;
	uint8_t state; /* enum wire_ticket_state */
};

struct wire_last {
	uint64_t epoch;
	uint64_t id; /* of disks that have this epoch (lineage.h); odd */
};

struct wire_handover {
	uint64_t generation;
	uint64_t epoch;
};

/* A probe, or the answer to one: exactly one of the two is 0.  An answer gets
 * no answer, else two peers would go on for ever. */
struct wire_heartbeat {
	uint64_t sent_ns; /* probe: sender's CLOCK_MONOTONIC */
	uint64_t echo_ns; /* answer: newest sent_ns received from the peer */
};

struct wire_progress {
	uint64_t page_records;
};

struct wire_fitness {
	char text[WIRE_TEXT_MAX + 1]; /* printable ASCII; "": the sender is fit */
	uint8_t kind;		      /* enum unfit_kind; 0 is not sent */
};

struct wire_build {
	char version[WIRE_NAME_MAX + 1]; /* the bytes of a name */
};

#define WIRE_AUDIT_PAGES 256

struct wire_audit_slice {
	uint64_t first; /* gfn */
	uint32_t pages; /* 1..WIRE_AUDIT_PAGES */
};

struct wire_audit {
	struct wire_audit_slice slice;
	uint32_t digests[WIRE_AUDIT_PAGES]; /* digest_of_page() */
};
#define WIRE_AUDIT_MAX (WIRE_HEADER_BYTES + 16 + 4 * WIRE_AUDIT_PAGES) /* with its header */

struct wire_audit_ack {
	struct wire_audit_slice slice;
	uint64_t differs[WIRE_AUDIT_PAGES / 64]; /* a bit for each page; the others 0 */
};

struct wire_resync {
	struct wire_audit_slice slice;
	uint64_t seed;
};

struct wire_resync_digest {
	uint64_t low, high;
};

struct wire_resync_ack {
	struct wire_audit_slice slice;
	uint64_t used[WIRE_AUDIT_PAGES / 64]; /* a bit for each page that is not empty */
	struct wire_resync_digest digests[WIRE_AUDIT_PAGES]; /* by page; of the others 0 */
};
#define WIRE_RESYNC_ACK_MAX (WIRE_HEADER_BYTES + 48 + 16 * WIRE_AUDIT_PAGES) /* with its header */

/* OUTPUT is a row of frames; each costs WIRE_OUTPUT_FRAME_BYTES and its own. */
#define WIRE_OUTPUT_FRAME_BYTES 2
#define WIRE_OUTPUT_FRAME_MIN 14
#define WIRE_OUTPUT_FRAME_MAX 1518

#define WIRE_DISK_MAX (((size_t)128 << 10) - WIRE_HEADER_BYTES) /* payload */

/* Longest encoding of any message but PAGES, DEVICE, OUTPUT, AUDIT, RESYNC_ACK and the DISKs,
 * with its header. */
#define WIRE_SMALL_MAX 512

/* Encoders write header and payload into buf (WIRE_SMALL_MAX bytes) and return
 * the number of bytes written.  What a decoder would not take is a bug of ours
 * (assert); names are 1..WIRE_NAME_MAX bytes of printable ASCII without space.
 * In a REFUSE's text, bytes that are not printable ASCII become '?'. */
size_t wire_put_header(uint8_t buf[WIRE_HEADER_BYTES], unsigned int type,
		       size_t payload_bytes);
size_t wire_put_hello(uint8_t *buf, const struct wire_hello *m);
size_t wire_put_refuse(uint8_t *buf, const struct wire_refuse *m);
size_t wire_put_begin(uint8_t *buf, const struct wire_begin *m);
size_t wire_put_end(uint8_t *buf, const struct wire_end *m);
size_t wire_put_ack(uint8_t *buf, const struct wire_ack *m);
size_t wire_put_ticket(uint8_t *buf, unsigned int type,
		       const struct wire_ticket *m); /* TICKET, TICKET_ACK */
size_t wire_put_handover(uint8_t *buf, unsigned int type,
			 const struct wire_handover *m); /* both HANDOVERs */
size_t wire_put_last(uint8_t *buf, unsigned int type, const struct wire_last *m); /* and its ACK */
size_t wire_put_heartbeat(uint8_t *buf, const struct wire_heartbeat *m);
size_t wire_put_progress(uint8_t *buf, const struct wire_progress *m);
size_t wire_put_fitness(uint8_t *buf, const struct wire_fitness *m);
size_t wire_put_build(uint8_t *buf, const struct wire_build *m);
size_t wire_put_audit(uint8_t *buf, const struct wire_audit *m); /* WIRE_AUDIT_MAX bytes */
size_t wire_put_audit_ack(uint8_t *buf, const struct wire_audit_ack *m);
size_t wire_put_resync(uint8_t *buf, const struct wire_resync *m);
size_t wire_put_resync_ack(uint8_t *buf, const struct wire_resync_ack *m); /* WIRE_RESYNC_ACK_MAX */
/* One frame of OUTPUT's payload; returns its bytes.  WIRE_OUTPUT_FRAME_MIN <=
 * len <= WIRE_OUTPUT_FRAME_MAX. */
size_t wire_put_output_frame(uint8_t *buf, const void *frame, size_t len);

/* buf holds WIRE_HEADER_BYTES.  0; -EBADMSG for a type, flag or length that no
 * frame can have (each type has its own bounds of length). */
int wire_get_header(const uint8_t *buf, struct wire_header *out);

/* buf/len: the payload alone.  0 or -EBADMSG. */
int wire_get_hello(const uint8_t *buf, size_t len, struct wire_hello *out);
int wire_get_refuse(const uint8_t *buf, size_t len, struct wire_refuse *out);
int wire_get_begin(const uint8_t *buf, size_t len, struct wire_begin *out);
int wire_get_end(const uint8_t *buf, size_t len, struct wire_end *out);
int wire_get_ack(const uint8_t *buf, size_t len, struct wire_ack *out);
int wire_get_ticket(const uint8_t *buf, size_t len, struct wire_ticket *out);
int wire_get_handover(const uint8_t *buf, size_t len, struct wire_handover *out);
int wire_get_last(const uint8_t *buf, size_t len, struct wire_last *out);
int wire_get_heartbeat(const uint8_t *buf, size_t len,
		       struct wire_heartbeat *out);
int wire_get_progress(const uint8_t *buf, size_t len,
		      struct wire_progress *out);
int wire_get_fitness(const uint8_t *buf, size_t len, struct wire_fitness *out);
int wire_get_build(const uint8_t *buf, size_t len, struct wire_build *out);
int wire_get_audit(const uint8_t *buf, size_t len, struct wire_audit *out);
int wire_get_audit_ack(const uint8_t *buf, size_t len, struct wire_audit_ack *out);
int wire_get_resync(const uint8_t *buf, size_t len, struct wire_resync *out);
int wire_get_resync_ack(const uint8_t *buf, size_t len, struct wire_resync_ack *out);
/* The frames of OUTPUT one by one, *at being 0 before the first: 1 with *frame
 * and *frame_len, which point into buf; 0 behind the last; -EBADMSG. */
int wire_get_output_frame(const uint8_t *buf, size_t len, size_t *at,
			  const uint8_t **frame, size_t *frame_len);

struct wire_health {
	bool answers;		 /* the PROBE */
	uint32_t disk_ms;	 /* of its last sync, or of the one that it waits for */
	uint32_t cpu_percent;	 /* of the last second, remusd has waited for a CPU */
	uint32_t swapped_pages; /* its host has read from swap in that time */
};

size_t wire_put_health(uint8_t *buf, const struct wire_health *m);
int wire_get_health(const uint8_t *buf, size_t len, struct wire_health *out);

#endif
