/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "host_net.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

bool same_host(const struct sockaddr *a, const struct sockaddr_storage *b)
{
	if (a == NULL || a->sa_family != b->ss_family)
		return false;
	if (a->sa_family == AF_INET)
		return ((const struct sockaddr_in *)(const void *)a)
			       ->sin_addr.s_addr ==
		       ((const struct sockaddr_in *)b)->sin_addr.s_addr;
	return a->sa_family == AF_INET6 &&
	       memcmp(&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr,
		      &((const struct sockaddr_in6 *)b)->sin6_addr,
		      sizeof(struct in6_addr)) == 0;
}

/* By the name of its driver: /sys may show the interfaces of another network
 * namespace. */
bool host_has_bridge(const char *name)
{
	struct ethtool_drvinfo info = { .cmd = ETHTOOL_GDRVINFO };
	struct ifreq ifr = { .ifr_data = (char *)&info };
	int s = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool yes;

	if (s < 0)
		return true;
	snprintf(ifr.ifr_name, sizeof(ifr.ifr_name), "%s", name);
	/* A driver without a name is none of a bridge. */
	yes = ioctl(s, SIOCETHTOOL, &ifr) < 0
		      ? errno != EOPNOTSUPP
		      : strcmp(info.driver, "bridge") == 0;
	close(s);
	return yes;
}

static int find_address(const struct sockaddr_storage *addr, unsigned int flags)
{
	struct ifaddrs *all, *i;
	bool found = false;

	if (getifaddrs(&all) < 0)
		return -errno;
	for (i = all; i != NULL && !found; i = i->ifa_next)
		found = same_host(i->ifa_addr, addr) && (i->ifa_flags & flags) == flags;
	freeifaddrs(all);
	return found;
}

bool host_has_address(const struct sockaddr_storage *addr)
{
	return find_address(addr, 0) > 0;
}

/* IFF_RUNNING is the operational state (the kernel's Documentation/networking/operstates.rst). */
int host_has_carrier(const struct sockaddr_storage *addr)
{
	return find_address(addr, IFF_UP | IFF_RUNNING);
}
