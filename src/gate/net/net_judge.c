/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net_judge.c - see net_judge.h. */
#include "net_judge.h"

#include <stdio.h>
#include <string.h>

#include "util.h"

#define SAY(verdict, ...) ((enum net_verdict)set_err(why, why_bytes, verdict, __VA_ARGS__))

void net_follow(struct net_path *p, const struct links *l)
{
	const struct link *port = links_find(l, p->port);
	const struct link *br = port == NULL ? NULL : links_at(l, port->master);

	if (p->joins || br == NULL || br->kind != LINK_BRIDGE || strcmp(br->name, p->bridge) == 0)
		return;
	snprintf(p->bridge, sizeof(p->bridge), "%s", br->name);
	p->uplink[0] = '\0';
	p->uplink_kind = LINK_LOCAL;
}

/* ---- from the bridge to the clients ---- */

/* How far a frame gets by one uplink. */
enum reach { NO_UPLINK = 0, NO_VLAN, DOWN, NO_CARRIER, BLOCKED, ISOLATED, THROUGH };

static enum reach reach_of(const struct link *k, const struct link *port, unsigned int vlan)
{
	if (vlan != 0 && !link_has_vlan(k, vlan))
		return NO_VLAN;
	if (!k->up)
		return DOWN;
	if (!k->carrier)
		return NO_CARRIER;
	if (!k->forwards)
		return BLOCKED;
	return k->isolated && port != NULL && port->isolated ? ISOLATED : THROUGH;
}

/* A veth counts only where there is no other uplink: a container's must not hide a dead NIC.
 * NULL: the bridge has neither. */
static const struct link *best_uplink(const struct links *l, const struct link *br,
				      const struct link *port, unsigned int vlan, enum reach *reach)
{
	const struct link *best = NULL;

	*reach = NO_UPLINK;
	for (const struct link *k = l->link; k < l->link + l->n; k++) {
		enum reach r;

		if (k->master != br->index || k == port || k->kind == LINK_LOCAL)
			continue;
		r = reach_of(k, port, vlan);
		if (best == NULL || (*reach == NO_VLAN && r != NO_VLAN) ||
		    (r != NO_VLAN && (k->kind != best->kind ? k->kind > best->kind : r > *reach))) {
			best = k;
			*reach = r;
		}
	}
	return best;
}

/* A deleted veth of a bridge that has an address was a container's, on a routed bridge. */
static void forget_container(struct net_path *p, const struct links *l, const struct link *br)
{
	if (p->uplink_kind != LINK_VETH || !br->has_address || links_find(l, p->uplink) != NULL)
		return;
	p->uplink[0] = '\0';
	p->uplink_kind = LINK_LOCAL;
}

static enum net_verdict judge_uplink(struct net_path *p, const struct links *l,
				     const struct link *br, const struct link *port,
				     unsigned int vlan, char *why, size_t why_bytes)
{
	enum reach reach;
	const struct link *k = best_uplink(l, br, port, vlan, &reach);

	forget_container(p, l, br);
	if (k == NULL && p->uplink[0] == '\0')
		return NET_GOOD;
	if (k == NULL || k->kind < p->uplink_kind)
		return SAY(NET_BAD,
			   "bridge %s has lost its uplink %s: add one, or restart remusd "
			   "if the host routes now",
			   br->name, p->uplink);
	if (reach == NO_VLAN && p->uplink[0] == '\0' && link_has_vlan(br, vlan))
		return NET_GOOD; /* the host routes for this VLAN */
	if (reach == NO_VLAN)
		return SAY(NET_BAD, "no uplink of bridge %s carries VLAN %u: add the VLAN to %s",
			   br->name, vlan, k->name);
	snprintf(p->uplink, sizeof(p->uplink), "%s", k->name);
	p->uplink_kind = k->kind;
	switch (reach) {
	case DOWN:
		return SAY(NET_BAD, "uplink %s of bridge %s is down: ip link set %s up", k->name,
			   br->name, k->name);
	case NO_CARRIER:
		return SAY(NET_BAD, "uplink %s of bridge %s has no carrier: check cable and switch",
			   k->name, br->name);
	case BLOCKED:
		return SAY(NET_BAD,
			   "uplink %s of bridge %s does not forward: check its spanning "
			   "tree state",
			   k->name, br->name);
	case ISOLATED:
		return SAY(NET_BAD,
			   "%s and uplink %s of bridge %s are both isolated ports: bridge "
			   "link set dev %s isolated off",
			   p->port, k->name, br->name, k->name);
	default:
		return NET_GOOD;
	}
}

/* ---- from the interface to the bridge ---- */

/* The VLANs of a port that somebody else has configured are unknown once they are lost. */
static bool may_rejoin(const struct net_path *p, const struct link *br)
{
	return p->joins || (p->was_joined && !br->filters);
}

static enum net_verdict judge_port(struct net_path *p, const struct link *br,
				   const struct link *port, char *why, size_t why_bytes)
{
	unsigned int vlan = p->vlan != 0 ? p->vlan : br->ovs ? br->pvid : 0;
	static const uint8_t none[sizeof(port->vlans)];
	enum net_verdict repair = may_rejoin(p, br) ? NET_REJOIN : NET_BAD;

	if (port->master != br->index || p->must_join)
		return SAY(repair, "%s is not a port of bridge %s%s", port->name, br->name,
			   repair == NET_BAD ? ": add it again" : "");
	if (br->filters &&
	    (vlan != 0 ? port->pvid != vlan : memcmp(port->vlans, none, sizeof(none)) == 0))
		return SAY(repair, "%s has lost its VLAN on bridge %s", port->name, br->name);
	if (!port->up)
		return SAY(p->own || p->was_joined ? NET_SET_UP : NET_BAD, "%s is down",
			   port->name);
	p->was_joined = true;
	/* Somebody else's interface has no carrier until a guest uses it. */
	if (!port->forwards && (p->own || port->carrier))
		return SAY(NET_BAD,
			   "port %s of bridge %s does not forward: check its spanning "
			   "tree state",
			   port->name, br->name);
	return NET_GOOD;
}

enum net_verdict net_judge(struct net_path *p, const struct links *l, char *why, size_t why_bytes)
{
	const struct link *port = links_find(l, p->port), *br = links_find(l, p->bridge);
	enum net_verdict v = NET_GOOD;
	unsigned int vlan = p->vlan;

	if (port == NULL && !p->vif)
		return SAY(NET_BAD, "interface %s is gone: restart remusd", p->port);
	if (port != NULL && (p->own || p->index == 0))
		p->index = port->index;
	if (!p->vif && port->index != p->index)
		return SAY(NET_BAD,
			   "interface %s was replaced, and the gate does not hold its "
			   "output: restart remusd",
			   p->port);
	/* The next guest's vif, or Xen's hotplug script has not finished. */
	if (p->vif && port != NULL &&
	    (port->index != p->index || (!p->was_joined && (port->master == 0 || !port->up))))
		port = NULL;
	if (p->bridge[0] == '\0' && port != NULL && !port->up)
		return SAY(p->own ? NET_SET_UP : NET_BAD, "%s is down", port->name);
	if (p->bridge[0] == '\0')
		return NET_GOOD;
	if (br == NULL || br->kind != LINK_BRIDGE)
		return SAY(NET_BAD, "there is no bridge %s: create it", p->bridge);
	if (p->joins && vlan != 0 && !br->filters)
		return SAY(NET_BAD,
			   "bridge %s does not filter VLANs: ip link set %s type bridge "
			   "vlan_filtering 1",
			   br->name, br->name);
	if (!br->up)
		return SAY(NET_BAD, "bridge %s is down: ip link set %s up", br->name, br->name);
	if (port != NULL)
		v = judge_port(p, br, port, why, why_bytes);
	if (v != NET_GOOD)
		return v;
	if (port != NULL)
		vlan = port->pvid;
	return judge_uplink(p, l, br, port, br->filters ? vlan : 0, why, why_bytes);
}

/* A host routes only for a bridge with an address.  libvirt calls the bridges of its own networks
 * virbrN; those are isolated, behind NAT, or routed by that one host. */
bool net_is_local(const struct net_path *p, const struct links *l)
{
	const struct link *br = links_find(l, p->bridge);

	return br != NULL && !br->ovs && p->uplink[0] == '\0' &&
	       (!br->has_address ? !br->filters : strncmp(br->name, "virbr", 5) == 0);
}
