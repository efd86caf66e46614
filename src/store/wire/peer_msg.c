/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "peer_msg.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include "held.h"

#define REQUEST 27u
#define REPLY 28u

_Static_assert(STORE_FRAME_HEADER_BYTES + PEER_MSG_HEAD_BYTES + PEER_MSG_DATA_MAX <=
		       STORE_FRAME_MAX,
	       "a frame");

bool peer_msg_is(const struct store_frame *f)
{
	return f->type == STORE_FRAME_STATE && f->payload_bytes > 0 &&
	       (f->payload[0] == REQUEST || f->payload[0] == REPLY);
}

size_t peer_msg_put(uint8_t *buf, const struct peer_msg *m)
{
	uint64_t kind = m->reply ? REPLY | (uint64_t)m->failed << 16 :
				   REQUEST | (uint64_t)m->disk << 8 | (uint64_t)m->op << 16;
	const uint64_t head[] = { htole64(kind), htole64(m->id), htole64(m->at),
				  htole64(m->number) };

	store_frame_put_header(buf, STORE_FRAME_STATE, sizeof(head) + m->data_bytes);
	memcpy(buf + STORE_FRAME_HEADER_BYTES, head, sizeof(head));
	if (m->data_bytes > 0)
		memcpy(buf + STORE_FRAME_HEADER_BYTES + sizeof(head), m->data, m->data_bytes);
	return STORE_FRAME_HEADER_BYTES + sizeof(head) + m->data_bytes;
}

int peer_msg_get(const struct store_frame *f, struct peer_msg *out)
{
	uint64_t head[PEER_MSG_HEAD_BYTES / 8], detail;

	if (!peer_msg_is(f) || f->payload_bytes < sizeof(head) ||
	    f->payload_bytes > sizeof(head) + PEER_MSG_DATA_MAX)
		return -EBADMSG;
	memcpy(head, f->payload, sizeof(head));
	detail = le64toh(head[0]) >> 16;
	*out = (struct peer_msg){
		.reply = f->payload[0] == REPLY,
		.disk = f->payload[1],
		.id = le64toh(head[1]),
		.at = le64toh(head[2]),
		.number = le64toh(head[3]),
		.data = f->payload + sizeof(head),
		.data_bytes = f->payload_bytes - sizeof(head),
	};
	if (out->reply) {
		out->failed = detail == 1;
		return detail > 1 || (out->disk | out->at | out->number) != 0 ? -EBADMSG : 0;
	}
	if (detail >= PEER_OPS || out->disk >= HELD_DISKS_MAX || out->at > INT64_MAX ||
	    out->number > INT64_MAX)
		return -EBADMSG;
	out->op = (enum peer_op)detail;
	return 0;
}
