/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_msg.h - a request of the primary's store to the backup's, and its reply: payloads of
 * DISK_STATE, little-endian.
 *
 *	request	27 1 | disk 1 | op 1 | 0 5 | id 8 | at 8 | number 8 | data
 *	reply	28 1 | 0 1 | failed 1 | 0 5 | id 8 | 0 8 | 0 8 | text or data
 *
 * Pure; peer_msg_get() takes any bytes (S8).
 */
#ifndef REMUS_PEER_MSG_H
#define REMUS_PEER_MSG_H

#include <stdbool.h>

#include "store_frames.h"

#define PEER_MSG_HEAD_BYTES 32u
#define PEER_MSG_DATA_MAX ((size_t)124 << 10)

enum peer_op {
	PEER_GROW, /* the disk has `at` bytes on the primary, and is to have `number` */
	/* store_new.h */
	PEER_NEW_BEGIN,	 /* a copy of `number` bytes; `at` 1: the source was named */
	PEER_NEW_DATA,	 /* at this offset */
	PEER_NEW_ZEROES, /* `number` of them */
	PEER_NEW_END,	 /* the first `number` bytes have the digest `at` */
	PEER_NEW_PROBE,	 /* the sector at this offset has the digest `number` */
	PEER_READ,	 /* with STORE_PEER_PLACES: the reply has `number` bytes from this offset */
	PEER_OPS,
};

struct peer_msg {
	bool reply;
	bool failed; /* of a reply; then `data` says why */
	enum peer_op op;
	unsigned int disk;
	uint64_t id, at, number; /* the last two at most INT64_MAX */
	const uint8_t *data;
	size_t data_bytes;
};

bool peer_msg_is(const struct store_frame *f);
/* A whole frame into `buf`, of STORE_FRAME_MAX bytes.  Returns its bytes. */
size_t peer_msg_put(uint8_t *buf, const struct peer_msg *m);
/* out->data points into the frame.  0 or -EBADMSG. */
int peer_msg_get(const struct store_frame *f, struct peer_msg *out);

#endif
