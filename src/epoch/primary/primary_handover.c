/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_handover.c - the guest goes on at the backup, as asked for: the order,
 * the word to the backup behind the last epoch, and its answer.
 */
#include <errno.h>

#include "primary_priv.h"
#include "env_calls.h"

int primary_handover(struct primary *p)
{
	primary_feed(p, EV_HANDOVER);
	p->handing_over = primary_handing_over(p);
	primary_count_acks(p);
	return p->handing_over ? 0 : -EAGAIN;
}

bool primary_handing_over(const struct primary *p)
{
	return p->engine.handover != HANDOVER_NO;
}

void primary_tell_handover(struct primary *p, uint64_t epoch)
{
	struct wire_handover h = { .generation = primary_generation(p),
				   .epoch = epoch };
	uint8_t frame[WIRE_SMALL_MAX];

	arbiter_ceased(p->env);
	primary_send_frame(p, frame, wire_put_handover(frame, WIRE_HANDOVER, &h));
}

void primary_got_handover_ack(struct primary *p, const uint8_t *payload,
			      size_t len)
{
	struct wire_handover h;

	if (wire_get_handover(payload, len, &h) < 0 ||
	    h.epoch != p->engine.acked || h.generation != primary_generation(p)) {
		primary_drop_link(p, "HANDOVER_ACK does not match the switchover in progress");
		return;
	}
	primary_feed(p, EV_HANDOVER_DONE);
}
