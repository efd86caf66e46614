/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tls_lanes.h - several TLS sessions in one connection, so that several threads can encrypt:
 * remus-protocol(7), "Lanes".
 *
 * Chunk n of a direction belongs to lane n % TLS_LANES and holds exactly one record of data.
 * TLS numbers the records of each lane, so a chunk is valid in one place of one direction of one
 * connection only.
 *
 * There is no I/O here.  The chunks of a lane must be handled in order, by one thread at a time;
 * different lanes may be used in parallel.  A failure is -errno with a line in `err`, and is final.
 */
#ifndef REMUS_TLS_LANES_H
#define REMUS_TLS_LANES_H

#include "tls.h"

#define TLS_LANES 8u
#define TLS_CHUNK_HEADER_BYTES 2u
#define TLS_CHUNK_DATA_MAX 16384u
/* With the header.  There is room for a KeyUpdate before the record. */
#define TLS_CHUNK_MAX (TLS_CHUNK_HEADER_BYTES + TLS_CHUNK_DATA_MAX + 510u)

struct tls_lane {
	struct tls *tls;
	/* The session's transport, during a call. */
	const uint8_t *in;
	uint8_t *out;
	size_t in_bytes, out_room;
};

/* The sessions point into it: it must not move. */
struct tls_lanes {
	struct tls_lane lane[TLS_LANES];
};

/* Before the handshake of the connection's first session; after it, whether both sides did so. */
int tls_lanes_offer(struct tls *first, char *err, size_t err_bytes);
bool tls_lanes_agreed(struct tls *first);

/* Derives the lanes' keys from `first`, which must carry nothing from now on.  Call
 * tls_lanes_free() after a failure too. */
int tls_lanes_init(struct tls_lanes *l, struct tls *first, enum tls_side side, char *err,
		   size_t err_bytes);
void tls_lanes_free(struct tls_lanes *l);

/* The size of the chunk that begins with this header, or -EPROTO. */
ssize_t tls_chunk_bytes(const uint8_t *header, char *err, size_t err_bytes);

/* Below, `chunk` is complete by tls_chunk_bytes(), and `out` has room for TLS_CHUNK_MAX. */

/* One step of a lane's handshake; `chunk` is NULL in the client's first.  The chunk to send has
 * *out_bytes, which may be 0.  Returns 0 when the handshake is complete, or -EAGAIN. */
int tls_lane_handshake(struct tls_lane *l, const uint8_t *chunk, uint8_t *out, size_t *out_bytes,
		       char *err, size_t err_bytes);
/* Encrypts 1 to TLS_CHUNK_DATA_MAX bytes.  Returns the size of the chunk in `out`. */
ssize_t tls_lane_encrypt(struct tls_lane *l, const uint8_t *data, size_t bytes, uint8_t *out,
			 char *err, size_t err_bytes);
/* Returns the size of the data in `out`; 0: the peer closed in order. */
ssize_t tls_lane_decrypt(struct tls_lane *l, const uint8_t *chunk, uint8_t *out, char *err,
			 size_t err_bytes);
/* Makes the chunk with the closing alert.  Returns its size; 0 if the lane is broken. */
size_t tls_lane_bye(struct tls_lane *l, uint8_t *out);

#endif
