/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_msg.h - the messages of verification between two stores: DISK_STATE frames with the
 * head of store_words.h.  remus-store(8) has the layouts.
 *
 * The peer's bytes are hostile: a decoder takes any, and returns -EBADMSG for what an encoder
 * would not write.
 */
#ifndef REMUS_VERIFY_MSG_H
#define REMUS_VERIFY_MSG_H

#include "hashes.h"
#include "store_frames.h"
#include "verify_state.h"

enum verify_msg_type {
	VERIFY_MSG_ASK = 16,	 /* the primary: digest these units */
	VERIFY_MSG_DIGESTS = 17, /* the backup's reply */
	VERIFY_MSG_STATE = 18,	 /* both */
	VERIFY_MSG_PLACES = 19,	 /* both, with STORE_PEER_PLACES */
};

#define VERIFY_SECTOR_LOG2 9u
#define VERIFY_UNIT_LOG2 16u /* the largest; a digest is 1/8192 of it */
#define VERIFY_UNITS_MAX 8192u
#define VERIFY_SPAN_MAX ((uint64_t)VERIFY_UNITS_MAX << VERIFY_UNIT_LOG2)

/* A digest is hash_of(), so a hole need not be read.  The backup also says this of a unit that has
 * lost its hash. */
#define VERIFY_UNREADABLE HASH_UNREADABLE
static_assert(HASH_UNIT_MAX == 1u << VERIFY_UNIT_LOG2);

struct verify_ask {
	uint64_t id;	/* not 0 */
	uint64_t epoch; /* the disks are read when they have this one, or a newer one */
	unsigned int disk, unit_log2;
	uint64_t offset, bytes; /* whole sectors; the last unit ends with them */
	size_t units;
	uint32_t unit[VERIFY_UNITS_MAX]; /* counted from `offset`, ascending */
};

struct verify_digests {
	uint64_t id;
	uint64_t digest[VERIFY_UNITS_MAX]; /* in the order of the units; 0 after the last */
};

/* The enum verify_msg_type of a frame; 0: it is another kind. */
unsigned int verify_msg_type(const struct store_frame *f);

/* A whole frame into buf (STORE_FRAME_MAX bytes); they return its bytes. */
size_t verify_put_ask(uint8_t *buf, const struct verify_ask *a);
size_t verify_put_digests(uint8_t *buf, const struct verify_digests *d, size_t units);
/* `token`: the backup counts what it has wanted; the primary repeats the count it has heard. */
#define VERIFY_STATE_FRAME_BYTES (STORE_FRAME_HEADER_BYTES + 16 + VERIFY_STATE_BYTES)
size_t verify_put_state(uint8_t buf[VERIFY_STATE_FRAME_BYTES], const struct verify_state *v,
			uint64_t token);

enum verify_places_kind {
	PLACES_DISPUTED = 0,
	PLACES_NAMED = 1,  /* disputed, and the primary's disks are named as the source */
	PLACES_UNREAD = 2, /* the backup cannot read them */
};
constexpr size_t VERIFY_PLACES_FRAME_BYTES =
	STORE_FRAME_HEADER_BYTES + 16 + sizeof(struct verify_places);
size_t verify_put_places(uint8_t buf[VERIFY_PLACES_FRAME_BYTES], const struct verify_places *p,
			 enum verify_places_kind kind);

/* The id of an ASK or of DIGESTS; 0: the frame is too short. */
uint64_t verify_msg_id(const struct store_frame *f);
/* After an error *out is undefined.  The caller checks that the range is one of its disks. */
int verify_get_ask(const struct store_frame *f, struct verify_ask *out);
int verify_get_digests(const struct store_frame *f, struct verify_digests *out);
int verify_get_state(const struct store_frame *f, struct verify_state *out, uint64_t *token);
[[nodiscard]] int verify_get_places(const struct store_frame *f, struct verify_places *out,
				    enum verify_places_kind *kind);

#endif
