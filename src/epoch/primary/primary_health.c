/* SPDX-License-Identifier: GPL-2.0-or-later */
/* primary_health.c - patience.h, with a clock, the link and the probes. */
#include <stdio.h>

#include "primary_priv.h"
#include "util.h"

/* So long the link stays down for `alone` to be granted.  Pacemaker has to stop the backup. */
#define AWAY_MS_WITNESSES 2000
#define AWAY_MS_CLUSTER 20000
#define NOTABLE_MS 1000 /* a wait that the status explains */
#define GONE_MS 3000	/* without a connection, that has a cause of its own */
/* While the guest may need a rescue, the backup is probed so often, and has so long to answer. */
#define RESCUE_PROBE_MS 1000
#define RESCUE_ANSWER_MS 2000

static bool holds_output(const struct primary *p)
{
	return p->engine.ticket != EPOCH_TICKET_ALONE || epoch_in_flight(&p->engine) > 0 ||
	       p->disks.held_ns != 0;
}

static uint32_t bound_ms(const struct primary *p)
{
	return p->health.may_leave ? p->env->cfg->output_timeout_ms : 0;
}

/* While this node's own disks are in trouble, the backup may be the better copy (S10). */
static bool may_drop(const struct primary *p)
{
	struct disks_status st = { 0 };

	if (p->env->disks != NULL)
		disks_status(p->env->disks, &st);
	return !st.failing && disks_waits_for(p->env->disks)[0] == '\0' && !p->off &&
	       p->engine.guest != GUEST_NONE && p->last.delivery == LAST_UNSENT &&
	       !primary_handing_over(p);
}

static bool backup_owes(const struct primary *p, const struct conn_flow *flow)
{
	const struct epoch *e = &p->engine;

	if (e->link == EPOCH_LINK_STEADY || e->link == EPOCH_LINK_SENDING)
		return e->sent > max_u64(p->disks.ack, e->lost) ||
		       flow->waiting_bytes > flow->mtu || e->ticket == EPOCH_TICKET_TELLING ||
		       (e->guest == GUEST_RUNNING && (e->behind || e->link == EPOCH_LINK_SENDING));
	return e->guest == GUEST_RUNNING; /* a resync */
}

uint64_t primary_health_waited_ms(const struct primary *p)
{
	uint64_t now = now_mono_ns(),
		 since = p->acked_capture_ns + p->env->cfg->interval_ms * NS_PER_MS;

	since = max_u64(since, p->health.free_ns);
	return p->health.free_ns != 0 && now > since ? (now - since) / NS_PER_MS : 0;
}

static void name_cause(struct primary *p)
{
	struct primary_health *h = &p->health;

	if (h->stuck[0] != '\0')
		snprintf(h->why, sizeof(h->why), "%s", h->stuck);
	else
		patience_cause(&h->patience, env_peer(p->env)->name, h->why, sizeof(h->why));
}

static void leave(struct primary *p)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_BUSY };

	name_cause(p);
	if (p->health.stuck[0] != '\0')
		snprintf(r.text, sizeof(r.text), "%s", p->health.stuck);
	else
		snprintf(r.text, sizeof(r.text), "output has waited for %u ms: %s", bound_ms(p),
			 p->health.why);
	primary_give_up_link(p, &r, r.text);
	if (!primary_is_alone(p))
		uplink_retry_in(&p->uplink,
				p->env->aops->judges ? AWAY_MS_WITNESSES : AWAY_MS_CLUSTER);
	p->events->unprotected(p->ctx);
}

void primary_health_stuck(struct primary *p, const char *why)
{
	if (disks_waits_for(p->env->disks)[0] != '\0')
		return; /* so does the guest */
	snprintf(p->health.stuck, sizeof(p->health.stuck), "%s", why);
	if (uplink_conn(&p->uplink) == NULL)
		return;
	if (primary_handing_over(p)) /* which would wait without end */
		primary_give_up_link(p, NULL, why);
	if (may_drop(p) && (bound_ms(p) > 0 || primary_is_alone(p)) &&
	    patience_exhausted(&p->health.patience))
		leave(p);
}

void primary_stay_away(struct primary *p)
{
	struct wire_refuse r = { .code = WIRE_REFUSE_BUSY,
				 .text = "the primary's disks do not respond" };

	primary_give_up_link(p, &r, r.text);
	uplink_retry_in(&p->uplink, AWAY_MS_WITNESSES);
}

/* ---- probes ---- */

static void go_on(struct primary *p)
{
	void (*then)(struct primary *p) = p->health.then;

	p->health.then = NULL;
	then(p);
}

/* With a full queue, the next tick tries again. */
static void probe(struct primary *p)
{
	static uint8_t frame[WIRE_HEADER_BYTES + WIRE_PROBE_BYTES];
	size_t padding = p->health.admitted ? 0 : WIRE_PROBE_BYTES;

	if (conn_send(uplink_conn(&p->uplink), frame,
		      wire_put_header(frame, WIRE_PROBE, padding) + padding) == 0)
		p->health.probed_ns = now_mono_ns();
}

static void admit(struct primary *p)
{
	p->health.admitted = true;
	p->health.why[0] = '\0';
	go_on(p);
}

static void attend_probe(struct primary *p)
{
	struct primary_health *h = &p->health;
	uint64_t now = now_mono_ns();

	if (h->probed_ns != 0 && now - h->probed_ns > NOTABLE_MS / 2 * NS_PER_MS)
		name_cause(p);
	if (h->probed_ns != 0 || (now < h->due_ns && bound_ms(p) > 0))
		return;
	probe(p);
}

static bool is_on_probation(const struct primary *p)
{
	return bound_ms(p) > 0 && primary_is_alone(p) && uplink_ready(&p->uplink);
}

static void wait_for_probe(struct primary *p, uint32_t after_ms, void (*then)(struct primary *p))
{
	p->health.then = then;
	p->health.due_ns = now_mono_ns() + after_ms * NS_PER_MS;
	if (after_ms == 0)
		probe(p);
}

bool primary_health_admits(struct primary *p)
{
	const struct patience *s = &p->health.patience;

	p->health.admitted |= !is_on_probation(p) || (s->backoff_ms == 0 && s->losses == 0);
	if (!p->health.admitted)
		wait_for_probe(p, s->backoff_ms, primary_live_pass);
	return p->health.admitted;
}

bool primary_health_drains(struct primary *p, void (*then)(struct primary *p))
{
	if (!is_on_probation(p))
		return false;
	wait_for_probe(p, 0, then);
	return true;
}

/* What ails this node's storage may ail the backup's too.  Shared disks are not probed. */
static bool may_need_rescue(const struct primary *p)
{
	struct disks_status st;

	if (p->env->disks == NULL || p->env->cfg->shared ||
	    p->engine.ticket != EPOCH_TICKET_PROTECTED)
		return false;
	disks_status(p->env->disks, &st);
	return st.failing || disks_waits_for(p->env->disks)[0] != '\0' ||
	       p->env->dops->waits_for(p->env->driver)[0] != '\0';
}

static void probe_for_rescue(struct primary *p)
{
	const struct primary_health *h = &p->health;

	if (h->probed_ns == 0 && now_mono_ns() >= h->due_ns && p->last.delivery == LAST_UNSENT &&
	    !primary_handing_over(p) && may_need_rescue(p))
		probe(p);
}

const char *primary_health_obstacle(const struct primary *p)
{
	uint64_t probed_ns = p->health.probed_ns;

	if (probed_ns == 0 || now_mono_ns() - probed_ns < RESCUE_ANSWER_MS * NS_PER_MS ||
	    !may_need_rescue(p))
		return "";
	return "the backup's storage has yet to complete a synced write";
}

void primary_got_health(struct primary *p, const uint8_t *payload, size_t len)
{
	struct primary_health *h = &p->health;
	uint64_t took_ms = (now_mono_ns() - h->probed_ns) / NS_PER_MS;

	if (wire_get_health(payload, len, &h->patience.health) < 0) {
		primary_drop_link(p, "malformed HEALTH");
		return;
	}
	if (!h->patience.health.answers || h->probed_ns == 0)
		return;
	h->probed_ns = 0;
	if (h->then == NULL) { /* probe_for_rescue() */
		h->due_ns = now_mono_ns() + RESCUE_PROBE_MS * NS_PER_MS;
		return;
	}
	if (h->admitted || bound_ms(p) == 0 ||
	    patience_probed(&h->patience, took_ms, bound_ms(p))) {
		admit(p);
		return;
	}
	if (h->why[0] == '\0')
		name_cause(p);
	wait_for_probe(p, h->patience.backoff_ms, h->then);
}

/* ---- time and events ---- */

static void on_tick(void *data)
{
	struct primary *p = data;
	struct primary_health *h = &p->health;
	const struct conn *c = uplink_conn(&p->uplink);
	struct patience_facts f = { .holds = holds_output(p), .connected = c != NULL };

	/* Else primary_watch_backup() arms it again. */
	(void)loop_timer_set(&h->timer, p->env->loop, QB_LOOP_MED, PATIENCE_TICK_MS * NS_PER_MS, p,
			     on_tick);
	if (!f.holds || h->free_ns == 0)
		h->free_ns = now_mono_ns();
	f.waited_ms = primary_health_waited_ms(p);
	f.bound_ms = may_drop(p) ? bound_ms(p) : 0;
	if (c != NULL) {
		f.flow = conn_flow(c);
		primary_disks_sample(p, &f.flow);
		primary_look_at_disks(p);
		f.owes = backup_owes(p, &f.flow);
		h->connected_ns = now_mono_ns();
		if (uplink_ready(&p->uplink))
			probe_for_rescue(p);
	} else if (now_mono_ns() - h->connected_ns > GONE_MS * NS_PER_MS) {
		h->patience.loses_large_packets = false;
		h->why[0] = '\0';
		if (now_mono_ns() - h->connected_ns > (AWAY_MS_CLUSTER + GONE_MS) * NS_PER_MS)
			h->stuck[0] = '\0';
	}
	if (patience_tick(&h->patience, &f))
		leave(p);
	else if (h->then != NULL)
		attend_probe(p);
	else if (h->patience.loses_large_packets ||
		 (c != NULL && h->patience.owed_ms >= NOTABLE_MS))
		name_cause(p);
	else if (c != NULL && f.holds && f.waited_ms < NOTABLE_MS)
		h->why[0] = '\0';
	/* Also after a link that this side has dropped, or a request whose outcome is unknown. */
	if (c == NULL && may_drop(p) && (!f.holds || f.waited_ms >= NOTABLE_MS))
		p->events->unprotected(p->ctx);
}

void primary_watch_backup(struct primary *p, bool may_leave)
{
	if (p->engine.guest == GUEST_RUNNING)
		primary_ensure_buffers(p);
	p->health.may_leave = may_leave;
	if (!loop_timer_armed(&p->health.timer))
		(void)loop_timer_set(&p->health.timer, p->env->loop, QB_LOOP_MED, 0, p, on_tick);
}

void primary_health_lost(struct primary *p)
{
	p->health.why[0] = '\0'; /* it was not slow, but broken */
	if ((holds_output(p) && patience_lost(&p->health.patience) && bound_ms(p) > 0) ||
	    p->health.patience.loses_large_packets)
		name_cause(p);
}

void primary_health_forget(struct primary *p)
{
	p->health.then = NULL;
	p->health.probed_ns = 0;
	p->health.admitted = false;
}
