/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_disks.c - frames of the store, handed on as they are: what it copies while the
 * guest runs, and what belongs to an epoch.
 */
#include <errno.h>

#include "sender_priv.h"

/* Between two turns of the loop. */
#define SLICE_BYTES ((size_t)1 << 20)

_Static_assert((int)STORE_FRAME_STATE == (int)WIRE_DISK_STATE &&
		       (int)STORE_FRAME_DATA == (int)WIRE_DISK_DATA &&
		       (int)STORE_FRAME_END == (int)WIRE_DISK_END &&
		       STORE_FRAME_MAX == WIRE_HEADER_BYTES + WIRE_DISK_MAX,
	       "the store's frames are the wire's");

void sender_set_disks(struct sender *s, struct disk_link *l)
{
	s->disks = l;
}

/* The next frame.  Its bytes, and of an END the epoch; 0: no room. */
static size_t hand_on(struct sender *s, uint64_t *epoch)
{
	size_t room, bytes;
	uint8_t *frame = conn_reserve(s->conn, STORE_FRAME_MAX + RECORD_FRAME_SPARE,
				      &room);

	if (frame == NULL)
		return 0;
	bytes = disk_link_next(s->disks, frame, epoch);
	conn_commit(s->conn, bytes);
	s->conn_bytes += bytes;
	if (*epoch != 0)
		s->blocks.epoch = *epoch;
	return bytes;
}

static int send_idle(struct sender *s)
{
	uint8_t frame[WIRE_HEADER_BYTES];

	if (conn_send(s->conn, frame, wire_put_header(frame, WIRE_DISK_IDLE, 0)) < 0)
		return -EAGAIN;
	s->conn_bytes += sizeof(frame);
	s->disks_done = true;
	return 0;
}

int sender_send_disks(struct sender *s)
{
	size_t sent = 0, bytes;
	uint64_t epoch;

	if (s->disks == NULL || (s->job == JOB_CAPTURE && s->disks_done))
		return 0;
	if (s->job == JOB_CAPTURE && s->capture->disks_idle)
		return send_idle(s);
	while (sent < SLICE_BYTES) {
		if (disk_link_peek(s->disks) == 0)
			return -EAGAIN;
		bytes = hand_on(s, &epoch);
		if (bytes == 0)
			return -EAGAIN;
		sent += bytes;
		s->disks_done = epoch == s->epoch && s->job == JOB_CAPTURE;
		if (s->disks_done)
			return 0;
	}
	return 1;
}

void sender_disks_frames(struct sender *s)
{
	sender_schedule(s);
	sender_disks_between(s);
}

/* A DISK_END waits for its epoch's capture, and so do writes unless they stream.  Pages go ahead only
 * on a link without a queue, so writes yield to a pass that waits for that, until it ends. */
static bool may_go_now(const struct sender *s)
{
	const bool streams = s->ended_bytes != 0 &&
			     s->waited_ns != &s->stats.link_wait_ns;
	unsigned int type;

	if (s->conn == NULL || s->disks == NULL ||
	    (s->job != JOB_NONE && (s->job != JOB_LIVE || !streams)))
		return false;
	type = disk_link_peek(s->disks);
	return type == WIRE_DISK_STATE || (type == WIRE_DISK_DATA && streams);
}

void sender_disks_between(struct sender *s)
{
	uint64_t epoch;

	for (size_t sent = 0, bytes; may_go_now(s); sent += bytes) {
		if (sent >= SLICE_BYTES) {
			conn_want_room(s->conn);
			return;
		}
		if ((bytes = hand_on(s, &epoch)) == 0)
			return;
	}
}

void sender_copy_disks(struct sender *s)
{
	if (s->conn == NULL)
		return;
	s->job = JOB_DISKS;
	sender_schedule(s);
}

void sender_disks_copied(struct sender *s)
{
	if (s->job == JOB_DISKS)
		s->job = JOB_NONE;
}
