/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_off.c - protection is switched off: the primary leaves a backup that is alive.
 *
 * No epoch is sent.  Each connection ends after the HELLOs, and the backup's says what is left:
 *
 *	it has a checkpoint	a direct BEGIN makes it discard that
 *	it has none		it cannot take over: the arbiter may grant `alone`
 *	it has stored `alone`	it will not boot from its disks either: output may leave
 *
 * A lost step is repeated by the next connection.  Backups of all versions behave so.
 */
#include "env_calls.h"
#include "primary_priv.h"

/* Output is held meanwhile, so the first connections follow each other without a pause. */
#define QUICK_CONNECTIONS 4

void primary_switch_off(struct primary *p)
{
	p->off = true;
	p->off_connections = 0;
	uplink_stop(&p->uplink);
	primary_link_down(p);
	uplink_start(&p->uplink);
	p->events->unprotected(p->ctx);
}

bool primary_switch_on(struct primary *p)
{
	/* The engine would tell the backup `protected`, which is older than what that has stored,
	 * and its refusal would end the guest. */
	if (arbiter_ticket(p->env)->state == TICKET_ALONE && p->engine.ticket != EPOCH_TICKET_ALONE)
		return false;
	p->off = false;
	uplink_stop(&p->uplink);
	primary_protect(p);
	return true;
}

bool primary_is_off(const struct primary *p)
{
	return p->off;
}

void primary_off_continue(struct primary *p)
{
	if (p->off && p->off_connections < QUICK_CONNECTIONS)
		uplink_anew(&p->uplink);
}

static void discard_checkpoint(struct primary *p)
{
	struct wire_begin b = { .stream = p->stream,
				.epoch = p->engine.open,
				.flags = WIRE_BEGIN_DIRECT };
	uint8_t frame[WIRE_SMALL_MAX];

	primary_send_frame(p, frame, wire_put_begin(frame, &b));
	uplink_drop(&p->uplink, NULL);
	primary_off_continue(p);
}

void primary_off_connected(struct primary *p, const struct wire_hello *peer)
{
	const struct ticket *t = arbiter_ticket(p->env);
	bool knows = t->state == TICKET_ALONE && peer->ticket_state == WIRE_TICKET_ALONE &&
		     peer->generation == t->generation;

	p->off_connections++;
	if (peer->have_epoch != 0) {
		discard_checkpoint(p);
	} else if (knows && !primary_wants_alone(p)) {
		uplink_stop(&p->uplink);
	} else {
		uplink_drop(&p->uplink, NULL);
		p->events->backup_empty(p->ctx, knows);
	}
}
