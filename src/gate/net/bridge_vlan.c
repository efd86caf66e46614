/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "bridge_vlan.h"

#include <errno.h>
#include <string.h>

#include "util.h"

#ifdef HAVE_LIBNL_ROUTE

#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

struct bridge {
	bool found;
	int error; /* the kernel's */
	uint8_t filtering;
	uint16_t default_vlan; /* of each new port; 0: none */
};

static int on_link(struct nl_msg *msg, void *arg)
{
	struct nlattr *link[IFLA_MAX + 1], *info[IFLA_INFO_MAX + 1], *br[IFLA_BR_MAX + 1];
	struct bridge *b = arg;

	if (nlmsg_parse(nlmsg_hdr(msg), sizeof(struct ifinfomsg), link, IFLA_MAX, NULL) < 0 ||
	    link[IFLA_LINKINFO] == NULL ||
	    nla_parse_nested(info, IFLA_INFO_MAX, link[IFLA_LINKINFO], NULL) < 0 ||
	    info[IFLA_INFO_KIND] == NULL || info[IFLA_INFO_DATA] == NULL ||
	    nla_strcmp(info[IFLA_INFO_KIND], "bridge") != 0 ||
	    nla_parse_nested(br, IFLA_BR_MAX, info[IFLA_INFO_DATA], NULL) < 0)
		return NL_OK;
	b->found = true;
	if (br[IFLA_BR_VLAN_FILTERING] != NULL)
		b->filtering = nla_get_u8(br[IFLA_BR_VLAN_FILTERING]);
	if (br[IFLA_BR_VLAN_DEFAULT_PVID] != NULL)
		b->default_vlan = nla_get_u16(br[IFLA_BR_VLAN_DEFAULT_PVID]);
	return NL_OK;
}

/* libnl would fold the kernel's errno into its own, fewer codes. */
static int on_error(struct sockaddr_nl *from, struct nlmsgerr *e, void *arg)
{
	struct bridge *b = arg;

	(void)from;
	b->error = e->error;
	return NL_STOP;
}

/* About `ifindex`; takes the message over. */
static int ask(struct nl_msg *msg, struct bridge *answer)
{
	struct nl_sock *s = nl_socket_alloc();
	int r = -NLE_NOMEM;

	if (msg != NULL && s != NULL)
		r = nl_connect(s, NETLINK_ROUTE);
	if (r >= 0) {
		nl_socket_modify_cb(s, NL_CB_VALID, NL_CB_CUSTOM, on_link, answer);
		nl_socket_modify_err_cb(s, NL_CB_CUSTOM, on_error, answer);
		r = nl_send_auto(s, msg);
	}
	if (r >= 0)
		r = nl_wait_for_ack(s);
	nlmsg_free(msg);
	nl_socket_free(s);
	if (answer->error != 0)
		return answer->error;
	return r >= 0 ? 0 : r == -NLE_NOMEM ? -ENOMEM : -EIO;
}

static struct nl_msg *about(int type, unsigned char family, const char *name)
{
	struct ifinfomsg ifi = { .ifi_family = family, .ifi_index = (int)if_nametoindex(name) };
	struct nl_msg *msg = nlmsg_alloc_simple(type, NLM_F_REQUEST);

	if (msg != NULL && nlmsg_append(msg, &ifi, sizeof(ifi), NLMSG_ALIGNTO) < 0) {
		nlmsg_free(msg);
		msg = NULL;
	}
	return msg;
}

static int look(const char *bridge, struct bridge *out)
{
	int rc;

	memset(out, 0, sizeof(*out));
	rc = ask(about(RTM_GETLINK, AF_UNSPEC, bridge), out);
	return rc == 0 && !out->found ? -ENODEV : rc;
}

/* RTM_SETLINK puts the port into the VLAN, RTM_DELLINK takes it out: br_afspec() in
 * net/bridge/br_netlink.c. */
static int change(int type, const char *port, uint16_t flags, uint16_t vlan)
{
	struct bridge_vlan_info v = { .flags = flags, .vid = vlan };
	struct nl_msg *msg = about(type, AF_BRIDGE, port);
	struct nlattr *spec = msg == NULL ? NULL : nla_nest_start(msg, IFLA_AF_SPEC);
	struct bridge unused = { 0 };

	if (spec == NULL || nla_put(msg, IFLA_BRIDGE_VLAN_INFO, sizeof(v), &v) < 0) {
		nlmsg_free(msg);
		return -ENOMEM;
	}
	nla_nest_end(msg, spec);
	return ask(msg, &unused);
}

int bridge_vlan_filtering(const char *bridge)
{
	struct bridge b;
	int rc = look(bridge, &b);

	return rc < 0 ? rc : b.filtering != 0;
}

int bridge_vlan_join(const char *port, const char *bridge, unsigned int vlan, char *err,
		     size_t err_bytes)
{
	struct bridge b;
	int rc = look(bridge, &b);

	if (rc == 0 && !b.filtering)
		return set_err(err, err_bytes, -EINVAL,
			       "tap '%s': vlan=%u, but bridge '%s' does not filter VLANs: ip "
			       "link set %s type bridge vlan_filtering 1, or leave vlan out",
			       port, vlan, bridge, bridge);
	if (rc == 0)
		rc = change(RTM_SETLINK, port, BRIDGE_VLAN_INFO_PVID | BRIDGE_VLAN_INFO_UNTAGGED,
			    (uint16_t)vlan);
	if (rc == 0 && b.default_vlan != 0 && b.default_vlan != vlan)
		rc = change(RTM_DELLINK, port, 0, b.default_vlan);
	if (rc < 0)
		set_err(err, err_bytes, rc, "tap '%s': cannot become a port of VLAN %u of bridge "
			"'%s': %s", port, vlan, bridge, strerror(-rc));
	return rc;
}

#else

int bridge_vlan_filtering(const char *bridge)
{
	(void)bridge;
	return -EOPNOTSUPP;
}

int bridge_vlan_join(const char *port, const char *bridge, unsigned int vlan, char *err,
		     size_t err_bytes)
{
	return set_err(err, err_bytes, -EOPNOTSUPP, "tap '%s': vlan=%u of bridge '%s' needs a "
		       "remusd that was built with libnl-route-3", port, vlan, bridge);
}

#endif
