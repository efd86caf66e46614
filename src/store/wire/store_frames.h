/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_frames.h - what is said on the store's link socket (AF_UNIX, SOCK_SEQPACKET): a
 * message is one frame, in the format of remus-protocol(7):
 *
 *	u32 payload bytes | u8 type | u8 0 | u16 0 | payload		little-endian
 *
 * One connection of this socket is one connection between the nodes.  remusd hands the
 * frames of enum store_frame_type below 199 on to the other node, unseen and in
 * their order; the others are between a store and its remusd.
 *
 *	primary:  SEND, DISK_STATE ... ─▶ PLAN ─▶ (COPY ─▶ DISK_DATA ... COPIED) ...
 *	          then DISK_DATA ..., and for each seal ─▶ DISK_DATA ... DISK_END
 *	backup:   TAKE ─▶ DISK_STATE ...; DISK_DATA ... DISK_END ─▶ TAKEN ...
 *
 * Either store sends DISK_STATE at any later time too.  FAILED is the last frame of a
 * link, or the link just ends; the next one begins anew and copies what is left.
 */
#ifndef REMUS_STORE_FRAMES_H
#define REMUS_STORE_FRAMES_H

#include <stddef.h>
#include <stdint.h>

#define STORE_FRAME_HEADER_BYTES 8u
#define STORE_FRAME_MAX ((size_t)128 << 10) /* header and payload */
#define STORE_FRAME_TEXT_MAX 256	    /* FAILED, without the NUL */

enum store_frame_type {
	STORE_FRAME_STATE = 15, /* DISK_STATE: between the stores, store_words.h */
	STORE_FRAME_DATA = 16,	/* DISK_DATA */
	STORE_FRAME_END = 17,	/* DISK_END; begins with u64: the epoch */
	/* block_refs.h */
	STORE_FRAME_BLOCKS = 38,      /* from the primary's remusd to the backup's store */
	STORE_FRAME_BLOCKS_READ = 39, /* back */
	STORE_FRAME_FILLED = 199,     /* before that, to the backup's remusd alone */
	/* remusd to its store */
	STORE_FRAME_SEND = 200, /* u64: the epoch of memory that the backup has and can
				 * go on from; 0: none */
	STORE_FRAME_TAKE = 201, /* u64: its committed epoch of memory; 0: none */
	STORE_FRAME_COPY = 203, /* empty */
	/* a store to its remusd */
	STORE_FRAME_PLAN = 202,	  /* u8: 1 direct, 0 */
	STORE_FRAME_COPIED = 204, /* u64: bytes that still differ */
	STORE_FRAME_TAKEN = 205,  /* u64: the epoch */
	STORE_FRAME_FAILED = 206, /* text, 1 to STORE_FRAME_TEXT_MAX bytes */
	STORE_FRAME_NEWS = 207,	  /* u64: 0; with STORE_PEER_PLACES: ask for the status now */
};

/* Added to the number of SEND and TAKE.  A store of version 0.5.0, which runs on under a later remusd, reads these. */
#define STORE_PEER_CURRENT (UINT64_C(0xf) << 60)
/* Likewise: the other node's store tells where the disks differ (verify_msg.h). */
#define STORE_PEER_PLACES (UINT64_C(1) << 59)
#define STORE_PEER_ALL (STORE_PEER_CURRENT | STORE_PEER_PLACES)

struct store_frame {
	unsigned int type; /* enum store_frame_type */
	const uint8_t *payload; /* in the buffer */
	size_t payload_bytes;
	/* SEND, TAKE, PLAN, COPIED, TAKEN: the number; END: the epoch */
	uint64_t number;
	char text[STORE_FRAME_TEXT_MAX + 1]; /* FAILED: printable ASCII */
};

/* A whole message.  0; -EBADMSG: no such type, or a length that it cannot have.  What is
 * between the stores is looked at no further. */
int store_frame_get(const uint8_t *buf, size_t bytes, struct store_frame *out);

#define STORE_FRAME_SMALL_MAX 16u
/* SEND, TAKE, PLAN, COPY (n is ignored), COPIED, TAKEN.  Returns the bytes. */
size_t store_frame_put(uint8_t buf[STORE_FRAME_SMALL_MAX], unsigned int type,
		       uint64_t n);
/* Just the header, in front of a payload. */
void store_frame_put_header(uint8_t buf[STORE_FRAME_HEADER_BYTES], unsigned int type,
			    size_t payload_bytes);

#endif
