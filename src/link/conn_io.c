/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conn_io.c - what goes out of a conn that is up, and what comes in.
 *
 * Sending and receiving both stop after BURST_BYTES, so that the guest's
 * network and the monitor get their turn; the level-triggered poll brings us
 * back.  What no poll would tell (bytes that TLS holds, or frames that the owner
 * takes later: conn_rest()) a kick brings back.
 *
 * A failed write does not end the conn at once: what the peer said before it
 * closed (REFUSE, most likely) is still to be read, and tells why.
 */
#include "conn_priv.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util.h"

#define BURST_BYTES ((size_t)512 << 10)
#define OWN_PROBE_NS (1000 * NS_PER_MS)

/* ---- sending ---- */

/* Hand up to `budget` bytes to TLS; stops where the kernel does. */
static void write_some(struct conn *c, size_t budget)
{
	while (c->out.used > 0 && budget > 0 && c->send_rc == 0) {
		size_t bytes = c->out.used < budget ? c->out.used : budget;
		ssize_t n = channel_send(&c->channel, ring_head(&c->out), bytes,
				     c->send_why, sizeof(c->send_why));

		if (n == -EAGAIN)
			break;
		if (n < 0) {
			c->send_rc = (int)n;
			conn_kick(c); /* to read what is left */
			break;
		}
		ring_consume(&c->out, (size_t)n);
		c->stats.sent_bytes += (uint64_t)n;
		budget -= (size_t)n < budget ? (size_t)n : budget;
	}
}

static bool queue_small(struct conn *c, const uint8_t *frame, size_t bytes)
{
	if (ring_room(&c->out) < bytes)
		return false;
	memcpy(ring_tail(&c->out), frame, bytes);
	ring_produce(&c->out, bytes);
	if (c->out.used == bytes && !c->room_wanted) /* saves a turn of the loop */
		write_some(c, bytes);
	conn_poll(c);
	return true;
}

/* A queue too full for this needs no probe, and answers when it has drained. */
static void answer_heartbeat(struct conn *c)
{
	struct wire_heartbeat hb = { 0, c->unanswered };
	uint8_t frame[WIRE_SMALL_MAX];

	if (c->unanswered != 0 &&
	    queue_small(c, frame, wire_put_heartbeat(frame, &hb)))
		c->unanswered = 0;
}

/* Before each heartbeat.  What waits in the socket is not new for having been read later. */
static void note_awake(struct conn *c, uint64_t now)
{
	if (c->awake_boot_ns != 0 && conn_overslept(c))
		c->slept = true;
	if (c->awake_boot_ns != 0 && now_boot_ns() >= c->awake_boot_ns + c->timeout_ms * NS_PER_MS)
		c->woke_ns = now;
	c->awake_boot_ns = now_boot_ns();
}

void conn_send_probe(struct conn *c)
{
	struct wire_heartbeat hb = { now_mono_ns(), 0 };
	uint8_t frame[WIRE_SMALL_MAX];

	c->probed_ns = hb.sent_ns;
	c->beat_ns = hb.sent_ns - c->grace_ns; /* a dead peer is noticed no later for it */
	c->grace_ns = 0;
	note_awake(c, hb.sent_ns);
	queue_small(c, frame, wire_put_heartbeat(frame, &hb));
}

/* The answer to a probe serves as this side's heartbeat, which halves the messages of an idle link.
 * A probe of its own is still needed after a stall, and now and then for the round trip's time. */
static void follow_peer(struct conn *c, uint64_t now)
{
	if (c->unanswered != 0 || now - c->probed_ns >= OWN_PROBE_NS)
		return;
	note_awake(c, now);
	if (c->woke_ns != 0)
		return;
	c->beat_ns = now;
	c->grace_ns = c->heartbeat_ms * NS_PER_MS / 4;
	conn_arm_timer(c);
}

void conn_offer_room(struct conn *c)
{
	if (c->state != UP || !c->room_wanted ||
	    c->out.used > CONN_QUEUE_MAX / 2)
		return;
	c->room_wanted = false;
	c->ops->room(c->ctx, c);
}

void conn_send_some(struct conn *c)
{
	write_some(c, BURST_BYTES);
	answer_heartbeat(c);
	conn_poll(c);
	conn_offer_room(c);
}

/* room() comes only from the loop, and only while something is queued. */
void conn_flush(struct conn *c)
{
	if (c->state != UP || c->room_wanted || c->unanswered != 0)
		return;
	write_some(c, BURST_BYTES);
	conn_poll(c);
}

void conn_close_gently(struct conn *c)
{
	if (c->state == UP && c->send_rc == 0) {
		write_some(c, CONN_QUEUE_MAX);
		if (c->send_rc == 0)
			channel_bye(&c->channel);
	}
	conn_tear_down(c);
}

/* ---- receiving ---- */

/* Malformed bytes from a peer that has the key. */
static void end_malformed(struct conn *c, unsigned int type)
{
	struct wire_refuse m = { .code = WIRE_REFUSE_PROTOCOL };
	uint8_t frame[WIRE_SMALL_MAX];
	char why[CONN_WHY_MAX];

	snprintf(m.text, sizeof(m.text), "malformed message, type %u (%s)", type,
		 wire_type_to_str(type));
	queue_small(c, frame, wire_put_refuse(frame, &m));
	snprintf(why, sizeof(why), "%s: the peer sent a %s", c->peer, m.text);
	conn_close_gently(c);
	c->ops->down(c->ctx, c, -EBADMSG, why);
}

static void take_heartbeat(struct conn *c, const uint8_t *payload, size_t len)
{
	uint64_t now = now_mono_ns();
	struct wire_heartbeat hb;

	if (wire_get_heartbeat(payload, len, &hb) < 0) {
		end_malformed(c, WIRE_HEARTBEAT);
		return;
	}
	if (hb.sent_ns == 0 && hb.echo_ns >= c->woke_ns)
		c->woke_ns = 0;
	if (hb.sent_ns != 0) {
		c->unanswered = hb.sent_ns;
		answer_heartbeat(c);
		follow_peer(c, now);
	} else if (hb.echo_ns <= now &&
		   now - hb.echo_ns <= c->timeout_ms * NS_PER_MS) {
		c->stats.rtt_us = (now - hb.echo_ns) / 1000 + 1;
	}
}

/* Deliver the whole frames in `in`, up to the first after which the owner rests.
 * When only the beginning of a frame is left, it is moved to the front. */
static void deliver(struct conn *c)
{
	size_t at = c->in_at;

	c->rests = false;
	while (!c->rests && c->in_bytes - at >= WIRE_HEADER_BYTES) {
		const uint8_t *payload = c->in + at + WIRE_HEADER_BYTES;
		struct wire_header h;

		if (wire_get_header(c->in + at, &h) < 0) {
			end_malformed(c, h.type);
			return;
		}
		if (c->in_bytes - at < WIRE_HEADER_BYTES + h.payload_bytes)
			break;
		c->again = false;
		if (h.type == WIRE_HEARTBEAT)
			take_heartbeat(c, payload, h.payload_bytes);
		else
			c->ops->frame(c->ctx, c, h.type, payload,
				      h.payload_bytes);
		if (c->state != UP)
			return;
		if (!c->again)
			at += WIRE_HEADER_BYTES + h.payload_bytes;
	}
	c->in_at = c->rests ? at : 0;
	if (c->rests)
		return;
	if (at > 0)
		memmove(c->in, c->in + at, c->in_bytes - at);
	c->in_bytes -= at;
}

static void end_of_input(struct conn *c, ssize_t n, const char *why)
{
	if (n == 0 && c->in_bytes > 0)
		conn_end(c, -ECONNRESET,
			 "the peer closed the connection in the middle of a message");
	else if (n == 0)
		conn_end(c, -ESHUTDOWN, "the peer closed the connection");
	else
		conn_end(c, (int)n, why);
}

static void not_silent(struct conn *c)
{
	uint64_t now = now_mono_ns(), us = (now - c->received_ns) / 1000;

	if (us > c->stats.silence_us)
		c->stats.silence_us = us;
	c->received_ns = now;
}

/* The owner has not taken all that came.  Whether the peer is silent is not
 * known before that. */
static void come_back(struct conn *c)
{
	not_silent(c);
	conn_kick(c);
}

void conn_receive_some(struct conn *c)
{
	size_t taken = 0;
	char why[CONN_WHY_MAX];

	if (c->waits) {
		not_silent(c);
		return;
	}
	if (c->rests && loop_timer_armed(&c->kick))
		return; /* once in a turn, however many events there are */
	if (c->rests)
		deliver(c);
	while (c->state == UP && !c->rests && taken < BURST_BYTES) {
		/* deliver() has left no whole frame: there is room. */
		ssize_t n = channel_recv(&c->channel, c->in + c->in_bytes,
				     CONN_FRAME_MAX - c->in_bytes, why, sizeof(why));

		if (n == -EAGAIN)
			break;
		if (n <= 0) {
			end_of_input(c, n, why);
			return;
		}
		not_silent(c);
		c->stats.received_bytes += (uint64_t)n;
		c->in_bytes += (size_t)n;
		taken += (size_t)n;
		deliver(c);
	}
	/* An answer leaves before the owner goes on with its work. */
	if (c->state == UP && c->rests && c->out.used > 0) {
		write_some(c, BURST_BYTES);
		conn_poll(c);
		if (c->room_wanted)
			conn_kick(c);
	}
	if (c->state != UP || c->waits)
		return;
	if (c->rests)
		come_back(c);
	else if (taken >= BURST_BYTES)
		conn_kick(c); /* TLS may hold bytes of which no poll tells */
	else if (c->send_rc != 0)
		conn_end(c, c->send_rc, c->send_why);
}
