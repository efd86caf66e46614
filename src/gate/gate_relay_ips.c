/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gate_relay_ips.c - learns the guest's IP addresses for its network filters.  While the gate is
 * CLOSED no guest runs here, and the addresses are the primary's to change. */
#include <time.h>

#include "gate_relay_priv.h"

static bool learns(const struct port *p)
{
	return p->learning != IP_LEARNING_NONE && p->gate->watchers.addresses != NULL &&
	       p->gate->core.state != GATE_CLOSED;
}

static const uint8_t *mac_of(const struct port *p)
{
	return p->gate->core.mac[p->card];
}

void relay_follow_ips(struct gate *g)
{
	struct addresses *a = g->watchers.addresses;

	if (a == NULL)
		return;
	if (g->core.state != GATE_CLOSED)
		a->changes += guest_ips_expire(&a->ips, (uint64_t)time(NULL));
	for (unsigned int i = 0; i < g->ports; i++) {
		const struct nic_ips ips = guest_ips_of(&a->ips, g->core.mac[i]);

		net_watch_ips(g->watch, i, &ips);
	}
}

void relay_learn_sent(struct port *p, const uint8_t *frame, size_t len)
{
	struct addresses *a = p->gate->watchers.addresses;

	if (!learns(p) || !guest_ips_sent(&a->ips, p->learning, mac_of(p), frame, len))
		return;
	a->changes++;
	relay_follow_ips(p->gate);
}

void relay_learn_received(struct port *p, const uint8_t *frame, size_t len)
{
	struct addresses *a = p->gate->watchers.addresses;

	if (!learns(p) ||
	    !guest_ips_received(&a->ips, p->learning, mac_of(p), frame, len, (uint64_t)time(NULL)))
		return;
	a->changes++;
	relay_follow_ips(p->gate);
}

void relay_forget_ips(struct port *p)
{
	struct addresses *a = p->gate->watchers.addresses;

	if (a != NULL)
		a->changes += guest_ips_forget(&a->ips, mac_of(p));
}
