/* SPDX-License-Identifier: GPL-2.0-or-later */
/* links.c - see links.h.  The attributes are those of net/bridge/br_netlink.c. */
#include "links.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/if.h>
#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>

#define REPLY_BYTES 65536 /* the kernel fills at most 32 KiB at a time */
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

/* ---- attributes ---- */

/* The payload of an attribute, or a row of attributes.  Empty: it is absent. */
struct span {
	const uint8_t *p;
	size_t bytes;
};

/* Takes the first attribute of `row`; false: there is none left. */
static bool next_attr(struct span *row, unsigned int *type, struct span *payload)
{
	struct rtattr a;
	size_t step;

	if (row->bytes < sizeof(a))
		return false;
	memcpy(&a, row->p, sizeof(a));
	if (a.rta_len < sizeof(a) || a.rta_len > row->bytes)
		return false;
	*type = a.rta_type & (unsigned int)NLA_TYPE_MASK;
	*payload = (struct span){ row->p + sizeof(a), a.rta_len - sizeof(a) };
	step = RTA_ALIGN(a.rta_len) < row->bytes ? RTA_ALIGN(a.rta_len) : row->bytes;
	*row = (struct span){ row->p + step, row->bytes - step };
	return true;
}

static struct span attr(struct span row, unsigned int wanted)
{
	struct span payload;
	unsigned int type;

	while (next_attr(&row, &type, &payload))
		if (type == wanted)
			return payload;
	return (struct span){ NULL, 0 };
}

static bool is(struct span s, const char *text)
{
	return s.bytes == strlen(text) + 1 && memcmp(s.p, text, s.bytes) == 0;
}

static unsigned int u8_of(struct span s)
{
	return s.bytes == 1 ? s.p[0] : 0;
}

/* Copies the fixed header of a message, and leaves its attributes in `s`. */
static bool take_header(struct span *s, void *header, size_t bytes)
{
	if (s->bytes < bytes)
		return false;
	memcpy(header, s->p, bytes);
	*s = (struct span){ s->p + bytes, s->bytes - bytes };
	return true;
}

/* ---- messages ---- */

/* Xen's netback has no kind, and gives each vif this address (xenvif_alloc()). */
static enum link_kind kind_of(struct span kind, struct span mac)
{
	static const uint8_t vif[6] = { 0xfe, 0xff, 0xff, 0xff, 0xff, 0xff };

	if (is(kind, "bridge"))
		return LINK_BRIDGE;
	if (is(kind, "veth"))
		return LINK_VETH;
	if (is(kind, "tun") || is(kind, "dummy") ||
	    (mac.bytes == sizeof(vif) && memcmp(mac.p, vif, sizeof(vif)) == 0))
		return LINK_LOCAL;
	return LINK_UPLINK;
}

static int got_link(struct links *l, struct span s)
{
	struct span name, master, info, port;
	struct ifinfomsg h;
	struct link *k;

	if (!take_header(&s, &h, sizeof(h)))
		return -EBADMSG;
	name = attr(s, IFLA_IFNAME);
	if (name.bytes == 0 || name.p[name.bytes - 1] != '\0')
		return -EBADMSG;
	k = links_add(l, (const char *)name.p);
	if (k == NULL)
		return -ENOMEM;
	k->index = h.ifi_index;
	k->up = (h.ifi_flags & IFF_UP) != 0;
	k->carrier = (h.ifi_flags & IFF_LOWER_UP) != 0 && (h.ifi_flags & IFF_DORMANT) == 0;
	master = attr(s, IFLA_MASTER);
	if (master.bytes == sizeof(k->master))
		memcpy(&k->master, master.p, sizeof(k->master));
	info = attr(s, IFLA_LINKINFO);
	k->kind = kind_of(attr(info, IFLA_INFO_KIND), attr(s, IFLA_ADDRESS));
	if (k->kind == LINK_BRIDGE)
		k->filters = u8_of(attr(attr(info, IFLA_INFO_DATA), IFLA_BR_VLAN_FILTERING)) != 0;
	if (is(attr(info, IFLA_INFO_SLAVE_KIND), "bridge")) {
		port = attr(info, IFLA_INFO_SLAVE_DATA);
		k->forwards = u8_of(attr(port, IFLA_BRPORT_STATE)) == BR_STATE_FORWARDING;
		k->isolated = u8_of(attr(port, IFLA_BRPORT_ISOLATED)) != 0;
	}
	return 0;
}

static int got_vlans(struct links *l, struct span s)
{
	struct bridge_vlan_info v;
	unsigned int type, first = 0;
	struct span payload;
	struct ifinfomsg h;
	struct link *k;

	if (!take_header(&s, &h, sizeof(h)))
		return -EBADMSG;
	k = links_at(l, h.ifi_index);
	s = attr(s, IFLA_AF_SPEC);
	while (k != NULL && next_attr(&s, &type, &payload)) {
		if (type != IFLA_BRIDGE_VLAN_INFO || !take_header(&payload, &v, sizeof(v)))
			continue;
		if ((v.flags & BRIDGE_VLAN_INFO_RANGE_END) == 0)
			first = v.vid;
		link_add_vlans(k, first, v.vid);
		if ((v.flags & BRIDGE_VLAN_INFO_PVID) != 0)
			k->pvid = v.vid;
	}
	return 0;
}

static int got_address(struct links *l, struct span s)
{
	struct ifaddrmsg h;
	struct link *k;

	if (!take_header(&s, &h, sizeof(h)))
		return -EBADMSG;
	k = links_at(l, (int)h.ifa_index);
	if (k != NULL && h.ifa_scope < RT_SCOPE_LINK)
		k->has_address = true;
	return 0;
}

/* ---- dumps ---- */

typedef int got_fn(struct links *l, struct span message);

/* 1: more is to come; 0: done; -EAGAIN: the interfaces changed meanwhile; -errno. */
static int got_reply(struct links *l, struct span s, got_fn *got)
{
	struct nlmsghdr h;
	int rc = 0;

	while (rc == 0 && take_header(&s, &h, sizeof(h))) {
		struct span body = { s.p, h.nlmsg_len - sizeof(h) };
		size_t step = NLMSG_ALIGN(body.bytes) < s.bytes ? NLMSG_ALIGN(body.bytes) : s.bytes;

		if (h.nlmsg_len < sizeof(h) || body.bytes > s.bytes)
			return -EBADMSG;
		if ((h.nlmsg_flags & NLM_F_DUMP_INTR) != 0)
			return -EAGAIN;
		if (h.nlmsg_type == NLMSG_DONE || h.nlmsg_type == NLMSG_ERROR)
			return take_header(&body, &rc, sizeof(rc)) && rc < 0 ? rc : 0;
		rc = got(l, body);
		s = (struct span){ s.p + step, s.bytes - step };
	}
	return rc < 0 ? rc : 1;
}

static int dump(struct links *l, uint16_t type, unsigned char family, uint32_t mask, got_fn *got)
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
	uint8_t reply[REPLY_BYTES];
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE), rc = 1;

	if (fd < 0)
		return -errno;
	if (send(fd, &request, sizeof(request), 0) < 0)
		rc = -errno;
	while (rc > 0) {
		ssize_t n = recv(fd, reply, sizeof(reply), 0);

		if (n > 0)
			rc = got_reply(l, (struct span){ reply, (size_t)n }, got);
		else if (n == 0 || errno != EINTR)
			rc = n == 0 ? -EIO : -errno;
	}
	close(fd);
	return rc;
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
