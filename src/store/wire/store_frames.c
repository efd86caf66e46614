/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_frames.h"

#include <endian.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "block_refs.h"

struct header {
	uint32_t payload_bytes;
	uint8_t type, flags;
	uint16_t zero;
};
_Static_assert(sizeof(struct header) == STORE_FRAME_HEADER_BYTES, "a header");

#define PAYLOAD_MAX (STORE_FRAME_MAX - STORE_FRAME_HEADER_BYTES)

static bool may_be(unsigned int type, size_t payload)
{
	switch ((enum store_frame_type)type) {
	case STORE_FRAME_STATE:
	case STORE_FRAME_DATA:
		return payload > 0 && payload <= PAYLOAD_MAX;
	case STORE_FRAME_END:
		return payload >= sizeof(uint64_t) && payload <= PAYLOAD_MAX;
	case STORE_FRAME_SEND:
	case STORE_FRAME_TAKE:
	case STORE_FRAME_COPIED:
	case STORE_FRAME_TAKEN:
	case STORE_FRAME_NEWS:
		return payload == sizeof(uint64_t);
	case STORE_FRAME_BLOCKS:
		return payload >= BLOCK_REFS_BYTES(1) && payload <= BLOCK_REFS_BYTES(BLOCK_REFS_MAX);
	case STORE_FRAME_BLOCKS_READ:
		return payload == BLOCKS_READ_BYTES;
	case STORE_FRAME_FILLED:
		return payload > 0 && payload <= PAYLOAD_MAX && payload % BLOCK_FILLED_BYTES == 0;
	case STORE_FRAME_PLAN:
		return payload == 1;
	case STORE_FRAME_COPY:
		return payload == 0;
	case STORE_FRAME_FAILED:
		return payload > 0 && payload <= STORE_FRAME_TEXT_MAX;
	}
	return false;
}

static void get_text(struct store_frame *f)
{
	for (size_t i = 0; i < f->payload_bytes; i++) {
		uint8_t c = f->payload[i];

		f->text[i] = c >= ' ' && c <= '~' ? (char)c : '?';
	}
	f->text[f->payload_bytes] = '\0';
}

int store_frame_get(const uint8_t *buf, size_t bytes, struct store_frame *out)
{
	struct header h;

	if (bytes < sizeof(h))
		return -EBADMSG;
	memcpy(&h, buf, sizeof(h));
	out->type = h.type;
	out->payload = buf + sizeof(h);
	out->payload_bytes = bytes - sizeof(h);
	out->number = 0;
	out->text[0] = '\0';
	if (le32toh(h.payload_bytes) != out->payload_bytes || h.flags != 0 ||
	    h.zero != 0 || !may_be(h.type, out->payload_bytes))
		return -EBADMSG;
	if (h.type == STORE_FRAME_FAILED) {
		get_text(out);
	} else if (h.type == STORE_FRAME_PLAN) {
		out->number = out->payload[0];
		return out->number > 1 ? -EBADMSG : 0;
	} else if (h.type >= STORE_FRAME_END && h.type != STORE_FRAME_COPY) {
		memcpy(&out->number, out->payload, sizeof(out->number));
		out->number = le64toh(out->number);
	}
	return 0;
}

void store_frame_put_header(uint8_t buf[STORE_FRAME_HEADER_BYTES], unsigned int type,
			    size_t payload_bytes)
{
	const struct header h = {
		.payload_bytes = htole32((uint32_t)payload_bytes),
		.type = (uint8_t)type,
	};

	memcpy(buf, &h, sizeof(h));
}

size_t store_frame_put(uint8_t buf[STORE_FRAME_SMALL_MAX], unsigned int type,
		       uint64_t n)
{
	size_t payload = type == STORE_FRAME_COPY ? 0 :
			 type == STORE_FRAME_PLAN ? 1 :
						    sizeof(n);

	/* Little-endian: a number's first byte is the lowest. */
	n = htole64(n);
	store_frame_put_header(buf, type, payload);
	memcpy(buf + STORE_FRAME_HEADER_BYTES, &n, payload);
	return STORE_FRAME_HEADER_BYTES + payload;
}
