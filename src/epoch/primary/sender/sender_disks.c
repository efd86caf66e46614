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

/* An epoch's wait for their turn; the rest has none. */
void sender_disks_frames(struct sender *s)
{
	sender_schedule(s);
	sender_disks_state(s);
}

void sender_disks_state(struct sender *s)
{
	uint64_t epoch;

	while (s->job == JOB_NONE && s->conn != NULL && s->disks != NULL &&
	       disk_link_peek(s->disks) == WIRE_DISK_STATE)
		if (hand_on(s, &epoch) == 0)
			return;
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
