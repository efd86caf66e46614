/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "primary_last.h"

#include <errno.h>

#include "primary_priv.h"

/* Between two turns of the loop. */
#define SLICE_BYTES ((size_t)1 << 20)

bool primary_last_active(const struct primary *p)
{
	return p->last.delivery == LAST_SENDING || p->last.delivery == LAST_SENT;
}

enum last_delivery primary_last_delivery(const struct primary *p)
{
	return p->last.delivery;
}

uint64_t primary_last_bytes(const struct primary *p)
{
	return p->last.bytes;
}

static void end(struct primary *p, enum last_delivery result)
{
	p->last.delivery = result;
	p->last.ended(p->last.ctx);
}

void primary_last_link_down(struct primary *p)
{
	if (primary_last_active(p))
		end(p, p->last.delivery == LAST_SENT ? LAST_UNCONFIRMED : LAST_UNSENT);
}

/* False: there is no room, and room() comes. */
static bool announce(struct primary *p, struct conn *c)
{
	uint8_t frame[WIRE_SMALL_MAX];

	if (!p->last.announced)
		p->last.announced =
			conn_send(c, frame, wire_put_last(frame, WIRE_LAST, &p->last.message)) == 0;
	return p->last.announced;
}

/* Earlier epochs that the sender had not finished come first: the store sends them in order. */
void primary_last_send(struct primary *p)
{
	struct conn *c = uplink_conn(&p->uplink);
	uint64_t until = p->last.bytes + SLICE_BYTES;

	if (c == NULL || !announce(p, c))
		return;
	while (p->last.delivery == LAST_SENDING && disk_link_peek(p->disks.link) != 0) {
		size_t room, bytes;
		uint8_t *frame = conn_reserve(c, STORE_FRAME_MAX, &room);
		uint64_t epoch;

		if (frame == NULL)
			return;
		bytes = disk_link_next(p->disks.link, frame, &epoch);
		conn_commit(c, bytes);
		p->last.bytes += bytes;
		if (epoch == p->last.message.epoch)
			p->last.delivery = LAST_SENT;
		if (p->last.bytes >= until) {
			conn_want_room(c);
			return;
		}
	}
}

/* Other messages answer what was sent of the guest's memory, or report on a takeover. */
void primary_last_got(struct primary *p, unsigned int type, const uint8_t *payload, size_t len)
{
	struct wire_last ack;

	if (type == WIRE_DISK_STATE)
		primary_disks_got(p, payload, len);
	if (type != WIRE_LAST_ACK)
		return;
	if (p->last.delivery != LAST_SENT || wire_get_last(payload, len, &ack) < 0 ||
	    ack.epoch != p->last.message.epoch || ack.id != p->last.message.id)
		primary_drop_link(p, "LAST_ACK does not match the last epoch");
	else
		end(p, LAST_ACKED);
}

static const char *obstacle(const struct primary *p)
{
	if (!uplink_ready(&p->uplink) || p->disks.link == NULL)
		return "it was not connected";
	if (!p->disks.planned || p->disks.direct)
		return "its sync was not complete";
	return NULL;
}

const char *primary_last_begin(struct primary *p, uint64_t id, void (*ended)(void *ctx), void *ctx)
{
	const char *why = obstacle(p);

	disks_forget(p->env->disks, p);
	if (why != NULL) {
		primary_guest_gone(p);
		return why;
	}
	primary_disarm_tick(p);
	p->handing_over = false;
	primary_checkpoint_ended(p, -ECANCELED);
	sender_set_conn(p->sender, NULL, 0);
	primary_feed(p, EV_GUEST_GONE);
	primary_feed(p, EV_LINK_DOWN);
	p->last = (struct primary_last){ .delivery = LAST_SENDING,
					 .message = { .epoch = p->engine.open, .id = id },
					 .ended = ended,
					 .ctx = ctx };
	primary_farewell(p); /* no other connection follows */
	primary_last_send(p);
	return NULL;
}
