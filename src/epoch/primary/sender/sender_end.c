/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sender_end.c - what follows an epoch's pages: device state, output, END. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "sender_priv.h"
#include "util.h"

/* The device state goes as records too, one for each block of a page's size:
 * from one epoch to the next little of it changes. */
static uint64_t device_blocks(const struct sender *s)
{
	return page_blocks(s->capture->device_bytes);
}

static bool keep_device_blocks(struct sender *s, uint64_t blocks)
{
	uint8_t *bigger;

	if (blocks <= s->device_old_cap)
		return true;
	bigger = realloc(s->device_old, blocks * REMUS_PAGE_SIZE);
	if (bigger == NULL)
		return false; /* then no delta: a matter of size only */
	s->device_old = bigger;
	s->device_old_cap = blocks;
	return true;
}

static const uint8_t *device_block(struct sender *s, uint64_t i)
{
	size_t at = (size_t)i * REMUS_PAGE_SIZE;

	return page_block(s->batches[0].copies[0], s->capture->device + at,
			  s->capture->device_bytes - at);
}

static void write_device(struct sender *s, struct record_frames *f, uint64_t end)
{
	unsigned int kinds = sender_mode(s) == COMPRESSION_OFF ? PAGE_ALLOW_RAW
							       : PAGE_ALLOW_ALL;
	bool keep = s->device_keep;

	for (; s->device_next < end; s->device_next++) {
		uint64_t i = s->device_next;
		uint8_t *kept = keep ? s->device_old + i * REMUS_PAGE_SIZE
				     : NULL;
		const uint8_t *old = i < s->device_old_blocks ? kept : NULL;
		const uint8_t *block = device_block(s, i);

		page_writer_add(record_frames_writer(f), i, old, block, kinds, NULL);
		if (keep && (old == NULL || memcmp(old, block, REMUS_PAGE_SIZE) != 0))
			memcpy(kept, block, REMUS_PAGE_SIZE);
	}
}

/* 0: all is handed on; -EAGAIN */
static int send_device(struct sender *s)
{
	struct record_frames *f = &s->batches[0].frames;
	uint64_t blocks = device_blocks(s);
	int rc = 0;

	if (s->device_next == 0)
		s->device_keep = keep_device_blocks(s, blocks);
	while (rc == 0 && s->device_next < blocks) {
		uint64_t n = min_u64(blocks - s->device_next, SENDER_SLICE_PAGES);
		struct record_how how;
		uint8_t *out;

		if (sender_reserve(s, WIRE_DEVICE, (unsigned int)n, &how, &out) < 0)
			return -EAGAIN;
		record_frames_begin(f, &how, out);
		write_device(s, f, s->device_next + n);
		record_frames_end(f);
		rc = sender_push(s);
	}
	return rc;
}

static void end_digest(struct sender *s)
{
	uint64_t blocks = device_blocks(s);

	if (s->device_done)
		return;
	s->device_done = true;
	s->device_old_blocks = s->device_keep ? blocks : 0;
	if (blocks > 0)
		digest_bytes(s->digest, s->capture->device,
			     s->capture->device_bytes);
	s->epoch_digest = digest_value(s->digest);
}

struct output_writer {
	uint8_t *at;
	size_t room;
};

/* What has no room is left out. */
static void write_segment(void *ctx, const void *frame, size_t len)
{
	struct output_writer *w = ctx;
	size_t bytes = WIRE_OUTPUT_FRAME_BYTES + len;

	if (bytes > w->room)
		return;
	w->at += wire_put_output_frame(w->at, frame, len);
	w->room -= bytes;
}

/* 0: sent, or nothing is; -EAGAIN */
static int send_output(struct sender *s)
{
	struct output_writer w;
	uint8_t *frame;
	size_t bytes;

	if (s->output_done)
		return 0;
	frame = conn_reserve(s->conn, RECORD_FRAME_MIN + RECORD_FRAME_SPARE, &w.room);
	if (frame == NULL)
		return -EAGAIN;
	w.at = frame + WIRE_HEADER_BYTES;
	w.room -= WIRE_HEADER_BYTES + RECORD_FRAME_SPARE;
	if (w.room > RECORD_FRAME_BYTES)
		w.room = RECORD_FRAME_BYTES;
	s->p.events->output(s->p.ctx, s->epoch, s->output);
	segments_drain(s->output, 0, write_segment, &w);
	s->output_done = true;
	bytes = (size_t)(w.at - frame);
	if (bytes == WIRE_HEADER_BYTES)
		bytes = 0;
	else
		wire_put_header(frame, WIRE_OUTPUT, bytes - WIRE_HEADER_BYTES);
	conn_commit(s->conn, bytes);
	sender_count(s, bytes);
	return 0;
}

static int send_end(struct sender *s)
{
	struct wire_end end = {
		.epoch = s->epoch,
		.page_records = s->records,
		.device_bytes = s->capture->device_bytes,
		.digest = s->epoch_digest,
		.chain = digest_chain(s->base_chain, s->epoch,
				      s->epoch_digest),
	};
	uint8_t frame[WIRE_SMALL_MAX];
	size_t bytes = wire_put_end(frame, &end);

	if (conn_send(s->conn, frame, bytes) < 0)
		return -EAGAIN;
	sender_count(s, bytes);
	conn_flush(s->conn);
	pace_ended(&s->pace, s->epoch);
	s->job = JOB_NONE;
	s->open = false;
	s->ended_bytes = s->conn_bytes;
	sender_disks_between(s);
	s->p.events->sent(s->p.ctx, s->epoch, end.chain);
	return 0;
}

int sender_end_capture(struct sender *s)
{
	int rc = send_device(s);

	if (rc < 0)
		return rc;
	end_digest(s);
	rc = send_output(s);
	if (rc == 0)
		rc = sender_send_disks(s);
	return rc == 0 ? send_end(s) : rc;
}
