/* SPDX-License-Identifier: GPL-2.0-or-later */
/* links.c - see links.h.  The attributes are those of net/bridge/br_netlink.c. */
#include "links.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include <linux/if.h>
#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>

#include "netlink.h"

#define DUMP_TRIES 5

/* ---- the list ---- */

struct link *links_add(struct links *l, const char *name)
{
	struct link *k;

	if (l->n == l->room) {
		k = reallocarray(l->link, l->room * 2 + 16, sizeof(*k));
		if (k == NULL)
			return NULL;
		l->link = k;
		l->room = l->room * 2 + 16;
	}
	k = &l->link[l->n++];
	*k = (struct link){ .index = -(int)l->n };
	snprintf(k->name, sizeof(k->name), "%s", name);
	return k;
}

struct link *links_find(const struct links *l, const char *name)
{
	for (size_t i = 0; i < l->n; i++)
		if (strcmp(l->link[i].name, name) == 0)
			return &l->link[i];
	return NULL;
}

struct link *links_at(const struct links *l, int index)
{
	for (size_t i = 0; i < l->n; i++)
		if (l->link[i].index == index)
			return &l->link[i];
	return NULL;
}

void links_free(struct links *l)
{
	free(l->link);
	*l = (struct links){ 0 };
}

void link_add_vlans(struct link *k, unsigned int first, unsigned int last)
{
	for (unsigned int v = first; v <= last && v < VLAN_IDS; v++)
		k->vlans[v / 8] |= (uint8_t)(1u << v % 8);
}

bool link_has_vlan(const struct link *k, unsigned int vlan)
{
	return vlan < VLAN_IDS && (k->vlans[vlan / 8] >> vlan % 8 & 1) != 0;
}

/* ---- messages ---- */

static unsigned int u8_of(struct span s)
{
	return s.bytes == 1 ? s.p[0] : 0;
}

/* Xen's netback has no kind, and gives each vif this address (xenvif_alloc()). */
static enum link_kind kind_of(struct span kind, struct span mac)
{
	static const uint8_t vif[6] = { 0xfe, 0xff, 0xff, 0xff, 0xff, 0xff };

	if (span_is(kind, "bridge"))
		return LINK_BRIDGE;
	if (span_is(kind, "veth"))
		return LINK_VETH;
	if (span_is(kind, "tun") || span_is(kind, "dummy") ||
	    (mac.bytes == sizeof(vif) && memcmp(mac.p, vif, sizeof(vif)) == 0))
		return LINK_LOCAL;
	return LINK_UPLINK;
}

static int got_link(void *ctx, struct span s)
{
	struct links *l = ctx;
	struct span name, master, info, port;
	struct ifinfomsg h;
	struct link *k;

	if (!span_take(&s, &h, sizeof(h)))
		return -EBADMSG;
	name = span_attr(s, IFLA_IFNAME);
	if (span_text(name) == NULL)
		return -EBADMSG;
	k = links_add(l, (const char *)name.p);
	if (k == NULL)
		return -ENOMEM;
	k->index = h.ifi_index;
	k->up = (h.ifi_flags & IFF_UP) != 0;
	k->carrier = (h.ifi_flags & IFF_LOWER_UP) != 0 && (h.ifi_flags & IFF_DORMANT) == 0;
	master = span_attr(s, IFLA_MASTER);
	if (master.bytes == sizeof(k->master))
		memcpy(&k->master, master.p, sizeof(k->master));
	if (span_attr(s, IFLA_ADDRESS).bytes == sizeof(k->mac))
		memcpy(k->mac, span_attr(s, IFLA_ADDRESS).p, sizeof(k->mac));
	info = span_attr(s, IFLA_LINKINFO);
	k->kind = kind_of(span_attr(info, IFLA_INFO_KIND), span_attr(s, IFLA_ADDRESS));
	if (k->kind == LINK_BRIDGE) {
		struct span data = span_attr(info, IFLA_INFO_DATA);

		k->filters = u8_of(span_attr(data, IFLA_BR_VLAN_FILTERING)) != 0;
		k->calls_iptables = u8_of(span_attr(data, IFLA_BR_NF_CALL_IPTABLES)) != 0;
	}
	if (span_is(span_attr(info, IFLA_INFO_SLAVE_KIND), "bridge")) {
		port = span_attr(info, IFLA_INFO_SLAVE_DATA);
		k->forwards = u8_of(span_attr(port, IFLA_BRPORT_STATE)) == BR_STATE_FORWARDING;
		k->isolated = u8_of(span_attr(port, IFLA_BRPORT_ISOLATED)) != 0;
	}
	return 0;
}

static int got_vlans(void *ctx, struct span s)
{
	struct links *l = ctx;
	struct bridge_vlan_info v;
	unsigned int type, first = 0;
	struct span payload;
	struct ifinfomsg h;
	struct link *k;

	if (!span_take(&s, &h, sizeof(h)))
		return -EBADMSG;
	k = links_at(l, h.ifi_index);
	s = span_attr(s, IFLA_AF_SPEC);
	while (k != NULL && span_next(&s, &type, &payload)) {
		if (type != IFLA_BRIDGE_VLAN_INFO || !span_take(&payload, &v, sizeof(v)))
			continue;
		if ((v.flags & BRIDGE_VLAN_INFO_RANGE_END) == 0)
			first = v.vid;
		link_add_vlans(k, first, v.vid);
		if ((v.flags & BRIDGE_VLAN_INFO_PVID) != 0)
			k->pvid = v.vid;
	}
	return 0;
}

static int got_address(void *ctx, struct span s)
{
	struct links *l = ctx;
	struct ifaddrmsg h;
	struct link *k;

	if (!span_take(&s, &h, sizeof(h)))
		return -EBADMSG;
	k = links_at(l, (int)h.ifa_index);
	if (k != NULL && h.ifa_scope < RT_SCOPE_LINK)
		k->has_address = true;
	return 0;
}

/* ---- dumps ---- */

static int dump(struct links *l, uint16_t type, unsigned char family, uint32_t mask,
		netlink_fn *got)
{
	struct {
		struct nlmsghdr h;
		struct ifinfomsg about; /* begins with the family, as every request does */
		struct rtattr mask_attr;
		uint32_t mask;
	} request = {
		.h = { sizeof(request), type, NLM_F_REQUEST | NLM_F_DUMP, 1, 0 },
		.about.ifi_family = family,
		.mask_attr = { RTA_LENGTH(sizeof(mask)), IFLA_EXT_MASK },
		.mask = mask,
	};

	return netlink_ask(NETLINK_ROUTE, &request, sizeof(request), got, l);
}

static int read_once(struct links *l)
{
	bool filters = false;
	int rc;

	l->n = 0;
	rc = dump(l, RTM_GETLINK, AF_UNSPEC, RTEXT_FILTER_SKIP_STATS, got_link);
	for (size_t i = 0; i < l->n; i++)
		filters |= l->link[i].filters;
	if (rc == 0 && filters)
		rc = dump(l, RTM_GETLINK, AF_BRIDGE, RTEXT_FILTER_BRVLAN_COMPRESSED, got_vlans);
	return rc < 0 ? rc : dump(l, RTM_GETADDR, AF_UNSPEC, 0, got_address);
}

int links_read(struct links *l)
{
	int rc = -EAGAIN;

	for (int i = 0; i < DUMP_TRIES && rc == -EAGAIN; i++)
		rc = read_once(l);
	return rc;
}

int link_isolate(const char *name)
{
	const struct {
		struct nlmsghdr h;
		struct ifinfomsg about;
		struct rtattr port, isolated;
		uint8_t on[4];
	} request = {
		.h = { sizeof(request), RTM_SETLINK, NLM_F_REQUEST | NLM_F_ACK, 1, 0 },
		.about = { .ifi_family = AF_BRIDGE, .ifi_index = (int)if_nametoindex(name) },
		.port = { RTA_LENGTH(RTA_SPACE(1)), IFLA_PROTINFO | NLA_F_NESTED },
		.isolated = { RTA_LENGTH(1), IFLA_BRPORT_ISOLATED },
		.on = { 1 },
	};

	return netlink_ask(NETLINK_ROUTE, &request, sizeof(request), NULL, NULL);
}
