/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * primary_link.c - the primary's connection: what it begins with, what is lost
 * with it, and who takes a frame that comes in.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>

#include "handshake.h"
#include "env_calls.h"
#include "primary_priv.h"
#include "util.h"

void primary_link_forget(struct primary *p)
{
	struct page_bitmap *todo = &p->todo;

	p->lost_ns = now_mono_ns();
	p->cadence = (struct cadence){ 0 };
	p->env->dops->peer_has_epoch(p->env->driver, false);
	loop_timer_cancel(&p->look);
	primary_precopy_forget(p);
	primary_audit_stop(p);
	primary_resync_stop(p);
	primary_queue_leave(p);
	sender_set_conn(p->sender, NULL, 0);
	inflight_forget(&p->inflight, todo);
	capture_done(&p->capture);
	/* Whatever was sent since the last acknowledgement may or may not be
	 * what the backup holds: the encoder must not build on it. */
	for (gfn_t g = page_bitmap_next(todo, 0); g < todo->npages;
	     g = page_bitmap_next(todo, g + 1))
		sender_distrust(p->sender, g);
	primary_checkpoint_ended(p, -ENOTCONN);
	if (p->handing_over) {
		p->handing_over = false;
		p->events->handover_failed(p->ctx,
					   "the backup was lost during the switchover: the guest "
					   "keeps running here");
	}
}

void primary_give_up_link(struct primary *p, const struct wire_refuse *refuse,
			 const char *text)
{
	if (uplink_conn(&p->uplink) == NULL)
		return;
	qb_log(LOG_ERR, "%s: connection to %s dropped: %s", primary_vm_name(p),
	       env_peer(p->env)->name, text);
	/* The connection is gone now, not when the engine hears of it. */
	if (p->sender != NULL)
		sender_set_conn(p->sender, NULL, 0);
	uplink_drop(&p->uplink, refuse);
	uplink_explain(&p->uplink, text);
	primary_link_down(p);
}

void primary_link_down(struct primary *p)
{
	primary_health_forget(p);
	fitness_link_reset(&p->fitness);
	peer_config_reset(&p->env->config, false);
	primary_disks_disconnect(p);
	primary_last_link_down(p);
	primary_feed(p, EV_LINK_DOWN);
	p->events->silent(p->ctx, false);
}

void primary_drop_link(struct primary *p, const char *text)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_PROTOCOL };

	strncpy(r.text, text, WIRE_TEXT_MAX);
	primary_give_up_link(p, &r, text);
}

void primary_peer_changed(struct primary *p)
{
	p->link_full = true; /* whatever it says that it has */
	p->health.patience = (struct patience){ 0 };
	p->health.why[0] = '\0';
	p->disks.why[0] = '\0';
	uplink_anew(&p->uplink);
}

static void on_hello(void *ctx, struct wire_hello *out)
{
	struct primary *p = ctx;

	env_hello(p->env, WIRE_ROLE_PRIMARY, out);
	out->stream = p->stream;
	out->capabilities |= HANDSHAKE_CAP_RESYNC;
}

static int start_tracking(struct primary *p)
{
	char err[256];
	int rc;

	if (p->tracking)
		return 0;
	rc = driver_track_start(p->env, err, sizeof(err));
	fitness_set(p->env, FITNESS_TRACKER, rc < 0 ? err : "");
	if (rc < 0)
		return rc;
	p->tracking = true;
	page_bitmap_set_all(&p->todo);
	return 0;
}

/* What the backup has, and can be gone on from; 0: nothing. */
static uint64_t proven_epoch(const struct primary *p, const struct wire_hello *peer)
{
	return !p->link_full && peer->have_stream == p->stream &&
			       inflight_proves(&p->inflight, peer->have_epoch,
					       peer->have_chain)
		       ? peer->have_epoch
		       : 0;
}

static void on_ready(void *ctx, struct conn *c, const struct wire_hello *peer)
{
	struct primary *p = ctx;
	int rc;

	if (p->off) {
		primary_off_connected(p, peer);
		return;
	}
	env_conn_patient(p->env, c, p->engine.ticket == EPOCH_TICKET_ALONE);
	rc = primary_ensure_buffers(p) ? start_tracking(p) : -ENOMEM;
	if (rc == -ENOMEM || rc == -EOPNOTSUPP) { /* which last */
		uplink_rest(&p->uplink);
		return;
	}
	if (rc < 0) {
		uplink_drop(&p->uplink, NULL);
		return;
	}
	conn_watch_silence(c, p->events->silent, p->ctx);
	p->backup = *peer;
	p->told_addresses = UINT64_MAX;
	peer_version_begin(&p->peer_version, c);
	fitness_link_reset(&p->fitness);
	peer_config_reset(&p->env->config, true);
	primary_send_fitness(p);
	if (!primary_disks_connect(p, proven_epoch(p, peer)))
		primary_begin_link(p, false);
}

void primary_begin_link(struct primary *p, bool direct)
{
	const struct wire_hello *peer = &p->backup;
	struct conn *c = uplink_conn(&p->uplink);
	uint64_t base = proven_epoch(p, peer);
	struct epoch_event ev = { .type = EV_LINK_READY, .epoch = base,
				  .direct = direct,
				  .until_boot_ns = conn_awake_until(c) };

	sender_set_conn(p->sender, c, peer->capabilities);
	sender_set_disks(p->sender, p->disks.link);
	p->disks.why[0] = '\0';
	if (base != 0) {
		disks_commit(p->env->disks, base);
		p->sent_chain = peer->have_chain;
		inflight_restart(&p->inflight, base, peer->have_chain);
	} else {
		page_bitmap_set_all(&p->todo);
		sender_distrust_all(p->sender);
		inflight_restart(&p->inflight, 0, 0);
	}
	primary_resync_plan(p, base == 0);
	p->link_full = false;
	qb_log(LOG_NOTICE, "%s: connected to %s at %s: %s sync",
	       primary_vm_name(p), peer->node, conn_peer_str(c), base == 0 ? "full" : "partial");
	primary_feed_event(p, &ev);
}

static void on_down(void *ctx, bool full, const char *why)
{
	struct primary *p = ctx;

	(void)why; /* uplink has logged it */
	p->link_full |= full;
	primary_health_lost(p);
	primary_link_down(p);
	p->events->unprotected(p->ctx);
}

static void on_superseded(void *ctx, uint64_t generation, const char *why)
{
	struct primary *p = ctx;

	p->events->superseded(p->ctx, generation, why);
}

static void on_room(void *ctx)
{
	struct primary *p = ctx;

	if (primary_last_active(p))
		primary_last_send(p);
	sender_room(p->sender);
	primary_resync_ask(p);
}

void primary_send_frame(struct primary *p, const uint8_t *frame, size_t bytes)
{
	struct conn *c = uplink_conn(&p->uplink);

	if (c != NULL && conn_send(c, frame, bytes) < 0)
		primary_drop_link(p, "cannot queue a control message");
}

void primary_send_fitness(struct primary *p)
{
	fitness_send(p->env, ROLE_PRIMARY, &p->fitness, uplink_conn(&p->uplink));
	peer_config_send(&p->env->config, uplink_conn(&p->uplink));
}

static void on_frame(void *ctx, unsigned int type, const uint8_t *payload,
		     size_t len)
{
	struct primary *p = ctx;
	struct wire_progress pr;

	if (p->last.delivery != LAST_UNSENT) {
		primary_last_got(p, type, payload, len);
		return;
	}
	switch (type) {
	case WIRE_ACK: primary_got_ack(p, payload, len); break;
	case WIRE_AUDIT_ACK: primary_got_audit_ack(p, payload, len); break;
	case WIRE_RESYNC_ACK: primary_got_resync_ack(p, payload, len); break;
	case WIRE_DISK_STATE: primary_disks_got(p, payload, len); break;
	case WIRE_BLOCKS_READ: primary_disks_got_blocks_read(p, payload); break;
	case WIRE_TICKET_ACK: primary_got_ticket_ack(p, payload, len); break;
	case WIRE_TRIAL: primary_got_trial(p, payload, len); break;
	case WIRE_HANDOVER_ACK: primary_got_handover_ack(p, payload, len); break;
	case WIRE_HEALTH: primary_got_health(p, payload, len); break;
	case WIRE_FITNESS:
		if (fitness_receive(p->env, &p->fitness, payload, len) < 0)
			primary_drop_link(p, "malformed FITNESS");
		break;
	case WIRE_CONFIG:
		if (peer_config_receive(&p->env->config, payload, len) < 0)
			primary_drop_link(p, "malformed CONFIG");
		break;
	case WIRE_BUILD:
		if (peer_version_receive(&p->peer_version, payload, len) < 0)
			primary_drop_link(p, "malformed BUILD");
		break;
	case WIRE_PROGRESS:
		if (wire_get_progress(payload, len, &pr) < 0)
			primary_drop_link(p, "malformed PROGRESS");
		else
			sender_progress(p->sender, pr.page_records);
		break;
	default: primary_drop_link(p, "unexpected message from the backup");
	}
}

const struct uplink_events primary_uplink_events = {
	.hello = on_hello,
	.ready = on_ready,
	.frame = on_frame,
	.room = on_room,
	.down = on_down,
	.superseded = on_superseded,
};
