/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gate_relay_reach.c - sees to it that clients reach the guest, and notices if they cannot. */
#include <stdio.h>
#include <unistd.h>

#include "gate_relay_priv.h"
#include "own_frames.h"
#include "paths.h"
#include "util.h"

#define UNANSWERED_MAX 3

/* It waits in the gate like a frame of the guest's. */
static void announce(void *ctx, const struct address *address)
{
	struct own_frame f = own_frame_announcement(address);
	struct port *p = ctx;

	gate_core_take_copy(&p->gate->core, p->card, f.bytes, f.len);
}

static void query(void *ctx, const struct address *vlan)
{
	struct own_frame igmp = own_frame_igmp_query(vlan), mld = own_frame_mld_query(vlan);

	relay_send_inbound(ctx, igmp.bytes, igmp.len);
	relay_send_inbound(ctx, mld.bytes, mld.len);
}

void relay_announce(struct gate *g, bool groups)
{
	for (unsigned int i = 0; g->watchers.addresses != NULL && i < g->ports; i++) {
		addresses_each(g->watchers.addresses, g->core.mac[i], announce, g->port[i]);
		if (groups)
			addresses_each_vlan(g->watchers.addresses, g->core.mac[i], query,
					    g->port[i]);
	}
	gate_core_pass(&g->core);
	relay_follow_queue(g);
}

void relay_give(struct gate *g, const uint8_t *nic, const void *frame, size_t len)
{
	for (unsigned int i = 0; i < g->ports; i++)
		if (memcmp(g->core.mac[i], nic, MAC_BYTES) == 0) {
			relay_learn_received(g->port[i], frame, len);
			relay_send_inbound(g->port[i], frame, len);
		}
}

static bool has_gateway(const struct port *p)
{
	return !is_all_zero(p->gateway, sizeof(p->gateway));
}

/* From the prober's address, so that it says nothing of the guest and needs no permit.  One that
 * cannot be sent stays unanswered. */
static void send_probe(void *ctx, const struct own_frame *f)
{
	const struct port *p = ctx;

	(void)tap_send(&p->tap, (struct virtio_net_hdr){ 0 }, f->bytes, f->len);
}

void relay_try_paths(struct gate *g)
{
	for (unsigned int i = 0; g->watchers.paths != NULL && i < g->ports; i++)
		paths_probe(g->watchers.paths, g->core.mac[i], send_probe, g->port[i]);
}

bool relay_takes_ping(struct port *p, const uint8_t *frame, size_t len)
{
	struct paths *paths = p->gate->watchers.paths;
	struct own_frame answer;

	if (paths == NULL ||
	    !paths_received(paths, p->gate->core.mac[p->card], frame, len, &answer))
		return false;
	if (answer.len > 0)
		send_probe(p, &answer);
	return true;
}

static void probe(struct port *p)
{
	const struct own_frame f = own_frame_arp_probe(p->tap.prober, 0, p->gateway);

	p->unanswered++;
	send_probe(p, &f);
}

void relay_probe_gateways(struct gate *g, struct gate_network *out)
{
	for (unsigned int i = 0; i < g->ports; i++) {
		struct port *p = g->port[i];
		const uint8_t *ip = p->gateway;

		if (!has_gateway(p))
			continue;
		if (p->unanswered >= UNANSWERED_MAX &&
		    (out->why[0] == '\0' || out->unsure || out->local)) {
			out->unsure = out->local = false;
			snprintf(out->why, sizeof(out->why),
				 "gateway %u.%u.%u.%u does not respond over %s: check the switches",
				 ip[0], ip[1], ip[2], ip[3], p->tap.name);
		}
		probe(p);
	}
}

void relay_overhear(struct port *p, const uint8_t *frame, size_t len)
{
	const struct gate_watchers *w = &p->gate->watchers;
	const uint8_t *nic = p->gate->core.mac[p->card];

	if (has_gateway(p) && own_frame_is_arp_reply(frame, len, p->tap.prober, p->gateway))
		p->unanswered = 0;
	/* A backup hears its own guest's broadcasts. */
	if (w->addresses != NULL && p->gate->core.state != GATE_CLOSED)
		addresses_received(w->addresses, nic, frame, len);
	relay_learn_received(p, frame, len);
	if (w->clients != NULL && p->gate->core.state == GATE_HOLDING)
		clients_received(w->clients, frame, len, now_mono_ns());
}
