/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_msg.h"

#include <errno.h>
#include <string.h>

#include "byte_order.h"

#define HEAD_BYTES 16u
#define REST_AT (STORE_FRAME_HEADER_BYTES + HEAD_BYTES)
#define RANGE_BYTES 24u /* epoch, offset, bytes */
#define SECTOR (UINT64_C(1) << VERIFY_SECTOR_LOG2)

/* The rest is in place, up to `end`. */
static size_t put_head(uint8_t *buf, const uint8_t *end, uint64_t kind, uint64_t number)
{
	size_t bytes = (size_t)(end - buf);

	store_frame_put_header(buf, STORE_FRAME_STATE, bytes - STORE_FRAME_HEADER_BYTES);
	store_le64(store_le64(buf + STORE_FRAME_HEADER_BYTES, kind), number);
	return bytes;
}

unsigned int verify_msg_type(const struct store_frame *f)
{
	unsigned int what = f->type == STORE_FRAME_STATE ? f->payload[0] : 0;

	return what >= VERIFY_MSG_ASK && what <= VERIFY_MSG_PLACES ? what : 0;
}

uint64_t verify_msg_id(const struct store_frame *f)
{
	return f->payload_bytes < HEAD_BYTES ? 0 : load_le64(f->payload + 8);
}

size_t verify_put_ask(uint8_t *buf, const struct verify_ask *a)
{
	uint8_t *at =
		store_le64(store_le64(store_le64(buf + REST_AT, a->epoch), a->offset), a->bytes);

	for (size_t i = 0, n; i < a->units; i += n) {
		for (n = 1; i + n < a->units && a->unit[i + n] == a->unit[i] + n;)
			n++;
		at = store_le64(at, a->unit[i] | (uint64_t)n << 32);
	}
	return put_head(buf, at, VERIFY_MSG_ASK | a->disk << 8 | a->unit_log2 << 16, a->id);
}

static int get_rows(const uint8_t *at, const uint8_t *end, struct verify_ask *a)
{
	uint64_t next = 0, units = ((a->bytes - 1) >> a->unit_log2) + 1;

	for (a->units = 0; at < end; at += 8) {
		uint64_t first = (uint32_t)load_le64(at), n = load_le64(at) >> 32;

		if (first < next || n == 0 || first + n > units || n > VERIFY_UNITS_MAX - a->units)
			return -EBADMSG;
		for (next = first; next < first + n; next++)
			a->unit[a->units++] = (uint32_t)next;
	}
	return 0;
}

int verify_get_ask(const struct store_frame *f, struct verify_ask *out)
{
	const uint8_t *p = f->payload;

	if (f->payload_bytes <= HEAD_BYTES + RANGE_BYTES || f->payload_bytes % 8 != 0 ||
	    load_le64(p) >> 24 != 0)
		return -EBADMSG;
	out->disk = p[1];
	out->unit_log2 = p[2];
	out->id = verify_msg_id(f);
	out->epoch = load_le64(p + HEAD_BYTES);
	out->offset = load_le64(p + HEAD_BYTES + 8);
	out->bytes = load_le64(p + HEAD_BYTES + 16);
	if (out->id == 0 || out->unit_log2 < VERIFY_SECTOR_LOG2 ||
	    out->unit_log2 > VERIFY_UNIT_LOG2 || out->bytes == 0 || out->bytes > VERIFY_SPAN_MAX ||
	    (out->offset | out->bytes) % SECTOR != 0 || out->offset > INT64_MAX)
		return -EBADMSG;
	return get_rows(p + HEAD_BYTES + RANGE_BYTES, p + f->payload_bytes, out);
}

size_t verify_put_digests(uint8_t *buf, const struct verify_digests *d, size_t units)
{
	uint8_t *at = buf + REST_AT;

	while (units > 0 && d->digest[units - 1] == 0)
		units--;
	for (size_t i = 0; i < units; i++)
		at = store_le64(at, d->digest[i]);
	return put_head(buf, at, VERIFY_MSG_DIGESTS, d->id);
}

int verify_get_digests(const struct store_frame *f, struct verify_digests *out)
{
	size_t n;

	if (verify_msg_id(f) == 0 || f->payload_bytes % 8 != 0 ||
	    load_le64(f->payload) != VERIFY_MSG_DIGESTS)
		return -EBADMSG;
	n = (f->payload_bytes - HEAD_BYTES) / 8;
	if (n > VERIFY_UNITS_MAX)
		return -EBADMSG;
	out->id = verify_msg_id(f);
	for (size_t i = 0; i < VERIFY_UNITS_MAX; i++)
		out->digest[i] = i < n ? load_le64(f->payload + HEAD_BYTES + 8 * i) : 0;
	return 0;
}

size_t verify_put_state(uint8_t buf[VERIFY_STATE_FRAME_BYTES], const struct verify_state *v,
			uint64_t token)
{
	verify_state_put(buf + REST_AT, v);
	return put_head(buf, buf + VERIFY_STATE_FRAME_BYTES, VERIFY_MSG_STATE, token);
}

int verify_get_state(const struct store_frame *f, struct verify_state *out, uint64_t *token)
{
	if (f->payload_bytes != HEAD_BYTES + VERIFY_STATE_BYTES ||
	    load_le64(f->payload) != VERIFY_MSG_STATE)
		return -EBADMSG;
	*token = verify_msg_id(f);
	return verify_state_get(f->payload + HEAD_BYTES, out);
}

size_t verify_put_places(uint8_t buf[VERIFY_PLACES_FRAME_BYTES], const struct verify_places *p,
			 enum verify_places_kind kind)
{
	uint8_t *at = buf + REST_AT;

	for (size_t i = 0; i < PLACES_MAX; i++)
		at = store_le64(store_le64(at, p->range[i].from), p->range[i].to);
	return put_head(buf, at, VERIFY_MSG_PLACES, kind);
}

int verify_get_places(const struct store_frame *f, struct verify_places *out,
		      enum verify_places_kind *kind)
{
	if (f->payload_bytes != HEAD_BYTES + sizeof(*out) ||
	    load_le64(f->payload) != VERIFY_MSG_PLACES || verify_msg_id(f) > PLACES_UNREAD)
		return -EBADMSG;
	*kind = (enum verify_places_kind)verify_msg_id(f);
	for (size_t i = 0; i < PLACES_MAX; i++) {
		const uint8_t *at = f->payload + HEAD_BYTES + i * sizeof(out->range[0]);

		out->range[i] = (struct place_range){ load_le64(at), load_le64(at + 8) };
	}
	return places_are_valid(out) ? 0 : -EBADMSG;
}
