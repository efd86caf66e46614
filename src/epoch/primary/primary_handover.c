/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_handover.c - the guest goes on at the backup, as asked for: the order,
 * the word to the backup behind the last epoch, and its answer.
 */
#include <errno.h>

#include "primary_priv.h"
#include "env_calls.h"
#include "util.h"

const char *primary_handover_obstacle(const struct primary *p)
{
	const char *why = fitness_obstacle(p->env, &p->fitness);

	return why[0] != '\0' ? why : primary_health_obstacle(p);
}

static int check_backup(const struct primary *p, char *err, size_t err_bytes)
{
	const char *obstacle = primary_handover_obstacle(p);

	if (obstacle[0] == '\0' || p->fitness.overridden)
		return 0;
	return set_err(err, err_bytes, -EPERM,
		       "%s could not run the guest, which keeps running here: %s; repair that, or "
		       "risk an outage with 'remusctl demote %s --force'",
		       env_peer(p->env)->name, obstacle, primary_vm_name(p));
}

int primary_handover(struct primary *p, bool force, char *err, size_t err_bytes)
{
	int rc;

	p->fitness.overridden = force;
	rc = check_backup(p, err, err_bytes);
	if (rc < 0)
		return rc;
	primary_feed(p, EV_HANDOVER);
	p->handing_over = primary_handing_over(p);
	primary_count_acks(p);
	if (p->handing_over)
		return 0;
	return set_err(err, err_bytes, -EAGAIN,
		       "not protected: a switchover would lose the guest: protect it first, or shut "
		       "it down");
}

/* The connection stays: an unfit backup might not accept another, and output would wait. */
static bool is_cancelled(struct primary *p)
{
	char why[1024];

	if (check_backup(p, why, sizeof(why)) == 0)
		return false;
	p->handing_over = false;
	primary_feed(p, EV_HANDOVER_CANCEL);
	p->events->handover_failed(p->ctx, why);
	return true;
}

bool primary_handing_over(const struct primary *p)
{
	return p->engine.handover != HANDOVER_NO;
}

bool primary_may_hand_over(const struct primary *p)
{
	return p->engine.ticket == EPOCH_TICKET_PROTECTED && uplink_ready(&p->uplink) &&
	       primary_handover_obstacle(p)[0] == '\0';
}

bool primary_could_switch_over(const struct primary *p)
{
	return p->engine.ticket == EPOCH_TICKET_PROTECTED && uplink_conn(&p->uplink) != NULL &&
	       p->health.stuck[0] == '\0' && !p->fitness.untried &&
	       primary_handover_obstacle(p)[0] == '\0';
}

bool primary_guest_is_leaving(const struct primary *p)
{
	return primary_handing_over(p) && p->engine.guest != GUEST_RUNNING;
}

void primary_tell_handover(struct primary *p, uint64_t epoch)
{
	struct wire_handover h = { .generation = primary_generation(p),
				   .epoch = epoch };
	uint8_t frame[WIRE_SMALL_MAX];

	if (is_cancelled(p))
		return;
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
	/* The backup has checked itself once more. */
	if (!primary_handing_over(p) || !is_cancelled(p))
		primary_feed(p, EV_HANDOVER_DONE);
}
