/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * doctor_peers.c - the round trip to each peer, and the speed of the link.
 *
 * The round trip is the time of a TCP handshake with the address and port of a node line.  The
 * peer's kernel answers, whether a remusd runs there or not.  No data is sent.
 */
#include <errno.h>
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "doctor_gather.h"
#include "host_net.h"
#include "links.h"
#include "util.h"

#define HANDSHAKES 3
#define HANDSHAKE_MS 2000 /* a lost SYN is sent again after 1 s */

/* ---- the round trip ---- */

/* 0 or errno. */
static int handshake(const struct vm_node *n, uint64_t *us)
{
	struct pollfd p = { .events = POLLOUT };
	socklen_t error_bytes = sizeof(int);
	uint64_t began = now_mono_ns();
	int error;

	p.fd = socket(n->addr.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (p.fd < 0)
		return errno;
	error = connect(p.fd, (const struct sockaddr *)&n->addr, n->addr_bytes) < 0 ? errno : 0;
	if (error == EINPROGRESS && poll(&p, 1, HANDSHAKE_MS) <= 0)
		error = ETIMEDOUT;
	else if (error == EINPROGRESS &&
		 getsockopt(p.fd, SOL_SOCKET, SO_ERROR, &error, &error_bytes) < 0)
		error = errno;
	*us = (now_mono_ns() - began) / 1000;
	close(p.fd);
	return error;
}

static bool has_answered(int error)
{
	return error == 0 || error == ECONNREFUSED;
}

/* The shortest counts: the first includes ARP, and any may include a wait for a CPU. */
static void measure(const struct vm_node *n, struct doctor_peer *p)
{
	uint64_t us = 0;

	p->error = handshake(n, &p->rtt_us);
	for (int i = 1; i < HANDSHAKES && has_answered(p->error) && handshake(n, &us) == p->error;
	     i++)
		p->rtt_us = min_u64(p->rtt_us, us);
}

/* ---- the link ---- */

/* The interface that has the source address for `n`.  connect() sends nothing for UDP. */
static void find_interface(const struct vm_node *n, char name[IFNAMSIZ])
{
	int fd = socket(n->addr.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage from = { 0 };
	socklen_t bytes = sizeof(from);
	struct ifaddrs *all;

	if (fd < 0)
		return;
	if (connect(fd, (const struct sockaddr *)&n->addr, n->addr_bytes) == 0 &&
	    getsockname(fd, (struct sockaddr *)&from, &bytes) == 0 && getifaddrs(&all) == 0) {
		for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
			if (same_host(i->ifa_addr, &from)) /* "eth0:1" is a label on eth0 */
				snprintf(name, IFNAMSIZ, "%.*s", (int)strcspn(i->ifa_name, ":"),
					 i->ifa_name);
		freeifaddrs(all);
	}
	close(fd);
}

/* 0: not known.  Not from /sys, which may show another network namespace. */
static uint32_t speed_mbit(const char *name)
{
	struct ethtool_cmd cmd = { .cmd = ETHTOOL_GSET };
	struct ifreq ifr = { .ifr_data = (char *)&cmd };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint32_t speed = 0;

	if (fd < 0)
		return 0;
	snprintf(ifr.ifr_name, sizeof(ifr.ifr_name), "%s", name);
	if (ioctl(fd, SIOCETHTOOL, &ifr) == 0)
		speed = (uint32_t)cmd.speed_hi << 16 | cmd.speed;
	close(fd);
	return speed == (uint32_t)SPEED_UNKNOWN ? 0 : speed;
}

/* A bridge reports its fastest port, which may be a guest's TAP (br_get_link_ksettings()).  Its
 * slowest uplink counts instead. */
static uint32_t link_speed_mbit(const char *name)
{
	struct links l = { 0 };
	const struct link *br = links_read(&l) == 0 ? links_find(&l, name) : NULL;
	uint32_t slowest = 0;

	if (br != NULL && br->kind != LINK_BRIDGE)
		slowest = speed_mbit(name);
	for (size_t i = 0; br != NULL && br->kind == LINK_BRIDGE && i < l.n; i++) {
		const struct link *k = &l.link[i];
		bool uplink = k->master == br->index && k->kind != LINK_LOCAL && k->carrier;
		uint32_t speed = uplink ? speed_mbit(k->name) : 0;

		if (speed != 0 && (slowest == 0 || speed < slowest))
			slowest = speed;
	}
	links_free(&l);
	return slowest;
}

uint32_t doctor_link_to(const struct vm_node *n, char interface[16])
{
	find_interface(n, interface);
	return link_speed_mbit(interface);
}

/* ---- all peers ---- */

static bool lists_host(const struct vm_config *c, const struct vm_node *n)
{
	for (unsigned int i = 0; i < c->nodes; i++)
		if (same_host((const struct sockaddr *)&c->listed[i].addr, &n->addr) &&
		    strcmp(c->listed[i].name, n->name) == 0)
			return true;
	return false;
}

/* Nothing if one of the first `done` VMs has the same peer. */
static void check_peer(const struct doctor *d, const struct vm_node *n, const struct doctor_vms *v,
		       size_t done)
{
	char interface[IFNAMSIZ] = "";
	const struct vm_config *c = v->vm[done];
	struct doctor_peer p = { .name = n->name,
				 .address = n->address,
				 .interface = interface,
				 .link_timeout_ms = UINT32_MAX };

	for (size_t i = 0; i < v->n; i++) {
		if (!lists_host(v->vm[i], n))
			continue;
		if (i < done)
			return;
		p.link_timeout_ms = (uint32_t)min_u64(p.link_timeout_ms, v->vm[i]->link_timeout_ms);
	}
	doctor_step(d, n->address);
	measure(n, &p);
	p.may_be_spare = !c->paired || (strcmp(n->name, c->node[0].name) != 0 &&
					strcmp(n->name, c->node[1].name) != 0);
	doctor_report(d, doctor_judge_peer(&p));
	if (!has_answered(p.error))
		return;
	p.speed_mbit = doctor_link_to(n, interface);
	doctor_report(d, doctor_judge_link(&p));
}

void doctor_check_peers(const struct doctor *d)
{
	struct doctor_vms v;

	doctor_vms_load(d, &v);
	for (size_t i = 0; i < v.n; i++)
		for (unsigned int n = 0; n < v.vm[i]->nodes; n++)
			if (!doctor_is_self(&v.vm[i]->listed[n]))
				check_peer(d, &v.vm[i]->listed[n], &v, i);
	doctor_vms_free(&v);
}
