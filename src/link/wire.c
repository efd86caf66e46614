/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * wire.c - see wire.h and remus-protocol(7).
 *
 * Every payload goes through a cursor that knows its end.  A getter that runs
 * past it, or a check that fails, marks the cursor bad and yields 0 from then
 * on; done() looks once, at the end, and also refuses bytes left over.
 */
#include "wire.h"

#include <assert.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#define HELLO_FIXED_BYTES 80
#define REFUSE_FIXED_BYTES 16

#define PAGE_BYTES_MIN 4096u
#define PAGE_BYTES_MAX 2097152u
#define NPAGES_MAX ((uint64_t)1 << 40)

/* Name and bounds of the payload of each type. */
static const struct {
	const char *name;
	uint32_t min, max;
} types[] = {
	[WIRE_HELLO] = { "HELLO", HELLO_FIXED_BYTES + 2 * 2,
			 HELLO_FIXED_BYTES + 2 * (1 + WIRE_NAME_MAX) },
	[WIRE_REFUSE] = { "REFUSE", REFUSE_FIXED_BYTES,
			  REFUSE_FIXED_BYTES + WIRE_TEXT_MAX },
	[WIRE_BEGIN] = { "BEGIN", 32, 32 },
	[WIRE_PAGES] = { "PAGES", 1, WIRE_PAYLOAD_MAX },
	[WIRE_DEVICE] = { "DEVICE", 1, WIRE_PAYLOAD_MAX },
	[WIRE_END] = { "END", 40, 40 },
	[WIRE_ACK] = { "ACK", 16, 16 },
	[WIRE_TICKET] = { "TICKET", 16, 16 },
	[WIRE_TICKET_ACK] = { "TICKET_ACK", 16, 16 },
	[WIRE_HANDOVER] = { "HANDOVER", 16, 16 },
	[WIRE_HANDOVER_ACK] = { "HANDOVER_ACK", 16, 16 },
	[WIRE_HEARTBEAT] = { "HEARTBEAT", 16, 16 },
	[WIRE_PROGRESS] = { "PROGRESS", 8, 8 },
	[WIRE_OUTPUT] = { "OUTPUT",
			  WIRE_OUTPUT_FRAME_BYTES + WIRE_OUTPUT_FRAME_MIN,
			  WIRE_PAYLOAD_MAX },
	[WIRE_DISK_STATE] = { "DISK_STATE", 1, WIRE_DISK_MAX },
	[WIRE_DISK_DATA] = { "DISK_DATA", 1, WIRE_DISK_MAX },
	[WIRE_DISK_END] = { "DISK_END", 8, WIRE_DISK_MAX },
	[WIRE_RESYNC] = { "RESYNC", 24, 24 },
	[WIRE_RESYNC_ACK] = { "RESYNC_ACK", 48, WIRE_RESYNC_ACK_MAX - WIRE_HEADER_BYTES },
	[WIRE_AUDIT] = { "AUDIT", 20, WIRE_AUDIT_MAX - WIRE_HEADER_BYTES },
	[WIRE_AUDIT_ACK] = { "AUDIT_ACK", 48, 48 },
	[WIRE_FITNESS] = { "FITNESS", 2, 3 + WIRE_TEXT_MAX },
	[WIRE_BUILD] = { "BUILD", 2, 1 + WIRE_NAME_MAX },
	[WIRE_MODELS] = { "MODELS", 1, WIRE_MODELS_MAX },
	[WIRE_CONFIG] = { "CONFIG", 1, WIRE_CONFIG_MAX },
	[WIRE_LAST] = { "LAST", 16, 16 },
	[WIRE_LAST_ACK] = { "LAST_ACK", 16, 16 },
	[WIRE_PROBE] = { "PROBE", 0, WIRE_PROBE_BYTES },
	[WIRE_HEALTH] = { "HEALTH", 16, 16 },
	[WIRE_ADDRESSES] = { "ADDRESSES", 0, WIRE_ADDRESSES_MAX },
	[WIRE_INPUT] = { "INPUT", 20, WIRE_INPUT_MAX },
	[WIRE_DISK_IDLE] = { "DISK_IDLE", 0, 0 },
	[WIRE_TRIAL] = { "TRIAL", 1, 1 },
	[WIRE_BLOCKS] = { "BLOCKS", 32, WIRE_BLOCKS_MAX },
	[WIRE_BLOCKS_READ] = { "BLOCKS_READ", 16, 16 },
};

static bool type_is_known(unsigned int type)
{
	return type < sizeof(types) / sizeof(types[0]) &&
	       types[type].name != NULL;
}

const char *wire_type_to_str(unsigned int type)
{
	return type_is_known(type) ? types[type].name : "?";
}

/* ---- the rules of fields, for both directions ---- */

static bool hello_is_valid(const struct wire_hello *m)
{
	return m->version_min >= 1 && m->version_min <= m->version_max &&
	       (m->role == WIRE_ROLE_PRIMARY || m->role == WIRE_ROLE_BACKUP) &&
	       m->ticket_state <= WIRE_TICKET_ALONE &&
	       m->page_bytes >= PAGE_BYTES_MIN &&
	       m->page_bytes <= PAGE_BYTES_MAX &&
	       (m->page_bytes & (m->page_bytes - 1)) == 0 && m->npages >= 1 &&
	       m->npages <= NPAGES_MAX;
}

static bool begin_is_valid(const struct wire_begin *m)
{
	return m->stream != 0 && m->epoch >= 1 &&
	       (m->flags & ~(WIRE_BEGIN_DIRECT | WIRE_BEGIN_HASHED)) == 0 &&
	       ((m->flags & WIRE_BEGIN_DIRECT) == 0 || m->base_chain == 0);
}

static bool end_is_valid(const struct wire_end *m)
{
	return m->epoch >= 1 && m->device_bytes <= WIRE_DEVICE_STATE_MAX;
}

static bool last_is_valid(const struct wire_last *m)
{
	return m->epoch >= 1 && (m->id & 1) != 0;
}

static bool heartbeat_is_valid(const struct wire_heartbeat *m)
{
	return (m->sent_ns == 0) != (m->echo_ns == 0);
}

static bool slice_is_valid(const struct wire_audit_slice *m)
{
	return m->first < NPAGES_MAX && m->pages >= 1 && m->pages <= WIRE_AUDIT_PAGES;
}

static bool has_bit(const uint64_t *bits, uint32_t i)
{
	return (bits[i / 64] >> (i % 64) & 1) != 0;
}

/* A slice, and a bit for each of its pages. */
static bool bits_are_valid(const struct wire_audit_slice *slice, const uint64_t *bits)
{
	for (uint32_t i = slice->pages; i < WIRE_AUDIT_PAGES; i++)
		if (has_bit(bits, i))
			return false;
	return slice_is_valid(slice);
}

/* ---- writing ---- */

static uint8_t *put_uint(uint8_t *p, uint64_t v, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		p[i] = (uint8_t)(v >> (8 * i));
	return p + bytes;
}

static uint8_t *put_u8(uint8_t *p, unsigned int v)
{
	return put_uint(p, v, 1);
}

static uint8_t *put_u16(uint8_t *p, unsigned int v)
{
	return put_uint(p, v, 2);
}

static uint8_t *put_u32(uint8_t *p, uint32_t v)
{
	return put_uint(p, v, 4);
}

static uint8_t *put_u64(uint8_t *p, uint64_t v)
{
	return put_uint(p, v, 8);
}

static bool is_name_byte(uint8_t c)
{
	return c > 0x20 && c < 0x7f;
}

static bool is_text_byte(uint8_t c)
{
	return c >= 0x20 && c < 0x7f;
}

static uint8_t *put_name(uint8_t *p, const char name[WIRE_NAME_MAX + 1])
{
	size_t len = strnlen(name, WIRE_NAME_MAX + 1);

	assert(len >= 1 && len <= WIRE_NAME_MAX);
	p = put_u8(p, (unsigned int)len);
	for (size_t i = 0; i < len; i++) {
		assert(is_name_byte((uint8_t)name[i]));
		p[i] = (uint8_t)name[i];
	}
	return p + len;
}

/* The header, once the payload behind it is written. */
static size_t finish(uint8_t *buf, unsigned int type, const uint8_t *end)
{
	size_t payload = (size_t)(end - buf) - WIRE_HEADER_BYTES;

	return wire_put_header(buf, type, payload) + payload;
}

size_t wire_put_header(uint8_t buf[WIRE_HEADER_BYTES], unsigned int type,
		       size_t payload_bytes)
{
	uint8_t *p = buf;

	assert(type_is_known(type));
	assert(payload_bytes >= types[type].min &&
	       payload_bytes <= types[type].max);
	p = put_u32(p, (uint32_t)payload_bytes);
	p = put_u8(p, type);
	p = put_u8(p, 0);
	put_u16(p, 0);
	return WIRE_HEADER_BYTES;
}

size_t wire_put_hello(uint8_t *buf, const struct wire_hello *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(hello_is_valid(m));
	p = put_u16(p, m->version_min);
	p = put_u16(p, m->version_max);
	p = put_u32(p, m->capabilities);
	p = put_u8(p, m->role);
	p = put_u8(p, m->ticket_state);
	p = put_u16(p, 0);
	p = put_u32(p, m->page_bytes);
	p = put_u64(p, m->npages);
	memcpy(p, m->fingerprint, sizeof(m->fingerprint));
	p += sizeof(m->fingerprint);
	p = put_u64(p, m->generation);
	p = put_u64(p, m->have_stream);
	p = put_u64(p, m->have_epoch);
	p = put_u64(p, m->have_chain);
	p = put_u64(p, m->stream);
	p = put_name(p, m->vm);
	p = put_name(p, m->node);
	return finish(buf, WIRE_HELLO, p);
}

size_t wire_put_refuse(uint8_t *buf, const struct wire_refuse *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;
	size_t len = strnlen(m->text, WIRE_TEXT_MAX + 1);

	assert(m->code >= 1 && len <= WIRE_TEXT_MAX);
	p = put_u16(p, m->code);
	p = put_u16(p, (unsigned int)len);
	p = put_u32(p, 0);
	p = put_u64(p, m->generation);
	for (size_t i = 0; i < len; i++) {
		uint8_t c = (uint8_t)m->text[i];

		p = put_u8(p, is_text_byte(c) ? c : '?');
	}
	return finish(buf, WIRE_REFUSE, p);
}

size_t wire_put_begin(uint8_t *buf, const struct wire_begin *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(begin_is_valid(m));
	p = put_u64(p, m->stream);
	p = put_u64(p, m->epoch);
	p = put_u32(p, m->flags);
	p = put_u32(p, 0);
	p = put_u64(p, m->base_chain);
	return finish(buf, WIRE_BEGIN, p);
}

size_t wire_put_end(uint8_t *buf, const struct wire_end *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(end_is_valid(m));
	p = put_u64(p, m->epoch);
	p = put_u64(p, m->page_records);
	p = put_u64(p, m->device_bytes);
	p = put_u64(p, m->digest);
	p = put_u64(p, m->chain);
	return finish(buf, WIRE_END, p);
}

size_t wire_put_ack(uint8_t *buf, const struct wire_ack *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(m->epoch >= 1);
	p = put_u64(p, m->epoch);
	p = put_u64(p, m->chain);
	return finish(buf, WIRE_ACK, p);
}

size_t wire_put_ticket(uint8_t *buf, unsigned int type,
		       const struct wire_ticket *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(type == WIRE_TICKET || type == WIRE_TICKET_ACK);
	assert(m->state <= WIRE_TICKET_ALONE);
	p = put_u64(p, m->generation);
	p = put_u8(p, m->state);
	memset(p, 0, 7);
	return finish(buf, type, p + 7);
}

size_t wire_put_handover(uint8_t *buf, unsigned int type,
			 const struct wire_handover *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(type == WIRE_HANDOVER || type == WIRE_HANDOVER_ACK);
	assert(m->epoch >= 1);
	p = put_u64(p, m->generation);
	p = put_u64(p, m->epoch);
	return finish(buf, type, p);
}

size_t wire_put_last(uint8_t *buf, unsigned int type, const struct wire_last *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(type == WIRE_LAST || type == WIRE_LAST_ACK);
	assert(last_is_valid(m));
	p = put_u64(p, m->epoch);
	p = put_u64(p, m->id);
	return finish(buf, type, p);
}

size_t wire_put_heartbeat(uint8_t *buf, const struct wire_heartbeat *m)
{
	uint8_t *p = buf + WIRE_HEADER_BYTES;

	assert(heartbeat_is_valid(m));
	p = put_u64(p, m->sent_ns);
	p = put_u64(p, m->echo_ns);
	return finish(buf, WIRE_HEARTBEAT, p);
}

size_t wire_put_health(uint8_t *buf, const struct wire_health *m)
{
	uint8_t *p = put_u32(buf + WIRE_HEADER_BYTES, m->answers);

	p = put_u32(p, m->disk_ms);
	p = put_u32(p, m->cpu_percent);
	return finish(buf, WIRE_HEALTH, put_u32(p, m->swapped_pages));
}

size_t wire_put_progress(uint8_t *buf, const struct wire_progress *m)
{
	uint8_t *p = put_u64(buf + WIRE_HEADER_BYTES, m->page_records);

	return finish(buf, WIRE_PROGRESS, p);
}

size_t wire_put_fitness(uint8_t *buf, const struct wire_fitness *m)
{
	size_t len = strnlen(m->text, WIRE_TEXT_MAX);
	uint8_t *p = put_u16(buf + WIRE_HEADER_BYTES, (unsigned int)len);

	for (size_t i = 0; i < len; i++)
		p = put_u8(p, is_text_byte((uint8_t)m->text[i]) ? (uint8_t)m->text[i] : '?');
	return finish(buf, WIRE_FITNESS, m->kind != 0 ? put_u8(p, m->kind) : p);
}

size_t wire_put_build(uint8_t *buf, const struct wire_build *m)
{
	return finish(buf, WIRE_BUILD, put_name(buf + WIRE_HEADER_BYTES, m->version));
}

static uint8_t *put_slice(uint8_t *p, const struct wire_audit_slice *m)
{
	assert(slice_is_valid(m));
	p = put_u64(p, m->first);
	p = put_u32(p, m->pages);
	return put_u32(p, 0);
}

size_t wire_put_audit(uint8_t *buf, const struct wire_audit *m)
{
	uint8_t *p = put_slice(buf + WIRE_HEADER_BYTES, &m->slice);

	for (uint32_t i = 0; i < m->slice.pages; i++)
		p = put_u32(p, m->digests[i]);
	return finish(buf, WIRE_AUDIT, p);
}

static uint8_t *put_bits(uint8_t *p, const struct wire_audit_slice *slice, const uint64_t *bits)
{
	assert(bits_are_valid(slice, bits));
	p = put_slice(p, slice);
	for (size_t i = 0; i < WIRE_AUDIT_PAGES / 64; i++)
		p = put_u64(p, bits[i]);
	return p;
}

size_t wire_put_audit_ack(uint8_t *buf, const struct wire_audit_ack *m)
{
	return finish(buf, WIRE_AUDIT_ACK,
		      put_bits(buf + WIRE_HEADER_BYTES, &m->slice, m->differs));
}

size_t wire_put_resync(uint8_t *buf, const struct wire_resync *m)
{
	return finish(buf, WIRE_RESYNC,
		      put_u64(put_slice(buf + WIRE_HEADER_BYTES, &m->slice), m->seed));
}

size_t wire_put_resync_ack(uint8_t *buf, const struct wire_resync_ack *m)
{
	uint8_t *p = put_bits(buf + WIRE_HEADER_BYTES, &m->slice, m->used);

	for (uint32_t i = 0; i < m->slice.pages; i++)
		if (has_bit(m->used, i))
			p = put_u64(put_u64(p, m->digests[i].low), m->digests[i].high);
	return finish(buf, WIRE_RESYNC_ACK, p);
}

size_t wire_put_output_frame(uint8_t *buf, const void *frame, size_t len)
{
	assert(len >= WIRE_OUTPUT_FRAME_MIN && len <= WIRE_OUTPUT_FRAME_MAX);
	memcpy(put_u16(buf, (unsigned int)len), frame, len);
	return WIRE_OUTPUT_FRAME_BYTES + len;
}

/* ---- reading ---- */

struct cursor {
	const uint8_t *p;
	size_t left;
	bool bad;
};

/* The next `bytes` bytes, or NULL. */
static const uint8_t *take(struct cursor *c, size_t bytes)
{
	const uint8_t *p = c->p;

	if (c->bad || bytes > c->left) {
		c->bad = true;
		return NULL;
	}
	c->p += bytes;
	c->left -= bytes;
	return p;
}

static uint64_t get_uint(struct cursor *c, size_t bytes)
{
	const uint8_t *p = take(c, bytes);
	uint64_t v = 0;

	for (size_t i = 0; p != NULL && i < bytes; i++)
		v |= (uint64_t)p[i] << (8 * i);
	return v;
}

static uint8_t get_u8(struct cursor *c)
{
	return (uint8_t)get_uint(c, 1);
}

static uint16_t get_u16(struct cursor *c)
{
	return (uint16_t)get_uint(c, 2);
}

static uint32_t get_u32(struct cursor *c)
{
	return (uint32_t)get_uint(c, 4);
}

static uint64_t get_u64(struct cursor *c)
{
	return get_uint(c, 8);
}

static void get_zeros(struct cursor *c, size_t bytes)
{
	if (get_uint(c, bytes) != 0)
		c->bad = true;
}

/* `len` bytes, all of which `allowed` takes, as a string. */
static void get_string(struct cursor *c, size_t len, size_t min, size_t max,
		       bool (*allowed)(uint8_t), char *out)
{
	const uint8_t *p;

	out[0] = '\0';
	if (len < min || len > max)
		c->bad = true;
	p = take(c, len);
	if (p == NULL)
		return;
	for (size_t i = 0; i < len; i++) {
		if (!allowed(p[i]))
			c->bad = true;
		out[i] = (char)p[i];
	}
	out[len] = '\0';
}

static void get_name(struct cursor *c, char out[WIRE_NAME_MAX + 1])
{
	get_string(c, get_u8(c), 1, WIRE_NAME_MAX, is_name_byte, out);
}

static int done(const struct cursor *c, bool valid)
{
	return c->bad || c->left != 0 || !valid ? -EBADMSG : 0;
}

int wire_get_header(const uint8_t *buf, struct wire_header *out)
{
	struct cursor c = { buf, WIRE_HEADER_BYTES, false };

	out->payload_bytes = get_u32(&c);
	out->type = get_u8(&c);
	get_zeros(&c, 3);
	return done(&c, type_is_known(out->type) &&
				out->payload_bytes >= types[out->type].min &&
				out->payload_bytes <= types[out->type].max);
}

int wire_get_hello(const uint8_t *buf, size_t len, struct wire_hello *out)
{
	struct cursor c = { buf, len, false };
	const uint8_t *fingerprint;

	out->version_min = get_u16(&c);
	out->version_max = get_u16(&c);
	out->capabilities = get_u32(&c);
	out->role = get_u8(&c);
	out->ticket_state = get_u8(&c);
	get_zeros(&c, 2);
	out->page_bytes = get_u32(&c);
	out->npages = get_u64(&c);
	fingerprint = take(&c, sizeof(out->fingerprint));
	if (fingerprint != NULL)
		memcpy(out->fingerprint, fingerprint, sizeof(out->fingerprint));
	out->generation = get_u64(&c);
	out->have_stream = get_u64(&c);
	out->have_epoch = get_u64(&c);
	out->have_chain = get_u64(&c);
	out->stream = get_u64(&c);
	get_name(&c, out->vm);
	get_name(&c, out->node);
	return done(&c, hello_is_valid(out));
}

int wire_get_refuse(const uint8_t *buf, size_t len, struct wire_refuse *out)
{
	struct cursor c = { buf, len, false };
	size_t text_bytes;

	out->code = get_u16(&c);
	text_bytes = get_u16(&c);
	get_zeros(&c, 4);
	out->generation = get_u64(&c);
	get_string(&c, text_bytes, 0, WIRE_TEXT_MAX, is_text_byte, out->text);
	return done(&c, out->code >= 1);
}

int wire_get_begin(const uint8_t *buf, size_t len, struct wire_begin *out)
{
	struct cursor c = { buf, len, false };

	out->stream = get_u64(&c);
	out->epoch = get_u64(&c);
	out->flags = get_u32(&c);
	get_zeros(&c, 4);
	out->base_chain = get_u64(&c);
	return done(&c, begin_is_valid(out));
}

int wire_get_end(const uint8_t *buf, size_t len, struct wire_end *out)
{
	struct cursor c = { buf, len, false };

	out->epoch = get_u64(&c);
	out->page_records = get_u64(&c);
	out->device_bytes = get_u64(&c);
	out->digest = get_u64(&c);
	out->chain = get_u64(&c);
	return done(&c, end_is_valid(out));
}

int wire_get_ack(const uint8_t *buf, size_t len, struct wire_ack *out)
{
	struct cursor c = { buf, len, false };

	out->epoch = get_u64(&c);
	out->chain = get_u64(&c);
	return done(&c, out->epoch >= 1);
}

int wire_get_ticket(const uint8_t *buf, size_t len, struct wire_ticket *out)
{
	struct cursor c = { buf, len, false };

	out->generation = get_u64(&c);
	out->state = get_u8(&c);
	get_zeros(&c, 7);
	return done(&c, out->state <= WIRE_TICKET_ALONE);
}

int wire_get_handover(const uint8_t *buf, size_t len, struct wire_handover *out)
{
	struct cursor c = { buf, len, false };

	out->generation = get_u64(&c);
	out->epoch = get_u64(&c);
	return done(&c, out->epoch >= 1);
}

int wire_get_last(const uint8_t *buf, size_t len, struct wire_last *out)
{
	struct cursor c = { buf, len, false };

	out->epoch = get_u64(&c);
	out->id = get_u64(&c);
	return done(&c, last_is_valid(out));
}

int wire_get_heartbeat(const uint8_t *buf, size_t len,
		       struct wire_heartbeat *out)
{
	struct cursor c = { buf, len, false };

	out->sent_ns = get_u64(&c);
	out->echo_ns = get_u64(&c);
	return done(&c, heartbeat_is_valid(out));
}

int wire_get_health(const uint8_t *buf, size_t len, struct wire_health *out)
{
	struct cursor c = { buf, len, false };
	uint32_t answers = get_u32(&c);

	out->answers = answers != 0;
	out->disk_ms = get_u32(&c);
	out->cpu_percent = get_u32(&c);
	out->swapped_pages = get_u32(&c);
	return done(&c, answers <= 1);
}

int wire_get_progress(const uint8_t *buf, size_t len, struct wire_progress *out)
{
	struct cursor c = { buf, len, false };

	out->page_records = get_u64(&c);
	return done(&c, true);
}

int wire_get_fitness(const uint8_t *buf, size_t len, struct wire_fitness *out)
{
	struct cursor c = { buf, len, false };
	bool has_kind;

	get_string(&c, get_u16(&c), 0, WIRE_TEXT_MAX, is_text_byte, out->text);
	has_kind = c.left > 0;
	out->kind = has_kind ? (uint8_t)get_u8(&c) : 0;
	return done(&c, !has_kind || (out->kind != 0 && out->text[0] != '\0'));
}

int wire_get_build(const uint8_t *buf, size_t len, struct wire_build *out)
{
	struct cursor c = { buf, len, false };

	get_name(&c, out->version);
	return done(&c, true);
}

static void get_slice(struct cursor *c, struct wire_audit_slice *out)
{
	out->first = get_u64(c);
	out->pages = get_u32(c);
	get_zeros(c, 4);
}

int wire_get_audit(const uint8_t *buf, size_t len, struct wire_audit *out)
{
	struct cursor c = { buf, len, false };

	get_slice(&c, &out->slice);
	if (!slice_is_valid(&out->slice))
		return -EBADMSG;
	for (uint32_t i = 0; i < out->slice.pages; i++)
		out->digests[i] = get_u32(&c);
	return done(&c, true);
}

static bool get_bits(struct cursor *c, struct wire_audit_slice *slice, uint64_t *bits)
{
	get_slice(c, slice);
	for (size_t i = 0; i < WIRE_AUDIT_PAGES / 64; i++)
		bits[i] = get_u64(c);
	return bits_are_valid(slice, bits);
}

int wire_get_audit_ack(const uint8_t *buf, size_t len, struct wire_audit_ack *out)
{
	struct cursor c = { buf, len, false };
	bool valid = get_bits(&c, &out->slice, out->differs);

	return done(&c, valid);
}

int wire_get_resync(const uint8_t *buf, size_t len, struct wire_resync *out)
{
	struct cursor c = { buf, len, false };

	get_slice(&c, &out->slice);
	out->seed = get_u64(&c);
	return done(&c, slice_is_valid(&out->slice));
}

int wire_get_resync_ack(const uint8_t *buf, size_t len, struct wire_resync_ack *out)
{
	struct cursor c = { buf, len, false };
	bool valid = get_bits(&c, &out->slice, out->used);

	for (uint32_t i = 0; i < WIRE_AUDIT_PAGES; i++) {
		out->digests[i].low = has_bit(out->used, i) ? get_u64(&c) : 0;
		out->digests[i].high = has_bit(out->used, i) ? get_u64(&c) : 0;
	}
	return done(&c, valid);
}

int wire_get_output_frame(const uint8_t *buf, size_t len, size_t *at,
			  const uint8_t **frame, size_t *frame_len)
{
	struct cursor c = { buf + *at, len - *at, false };
	size_t n;

	if (*at == len)
		return 0;
	n = get_u16(&c);
	if (c.bad || n < WIRE_OUTPUT_FRAME_MIN || n > WIRE_OUTPUT_FRAME_MAX ||
	    n > c.left)
		return -EBADMSG;
	*frame = c.p;
	*frame_len = n;
	*at += WIRE_OUTPUT_FRAME_BYTES + n;
	return 1;
}
