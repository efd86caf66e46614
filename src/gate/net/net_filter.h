/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_filter.h - does this host's packet filter drop all that clients send across a bridge?
 *
 * Docker does that: it sets the policy of iptables' FORWARD to DROP, and br_netfilter sends bridged
 * packets there.  A fault is reported only if no TCP or UDP connection over IPv4 can pass, so a filter
 * that admits some clients or ports is never one.  The rules are read from nf_tables, where iptables
 * keeps them too; those of iptables-legacy are not seen.
 */
#ifndef REMUS_NET_FILTER_H
#define REMUS_NET_FILTER_H

#include "net_judge.h"

/* The last verdict, and what it depends on.  All zero at first. */
struct net_filter {
	uint32_t generation; /* of the rules */
	char bridge[IFNAMSIZ];
	int index;
	bool sees_ip;
	char why[200]; /* "": no fault */
};

/* Brings f->why up to date for a path that net_judge() has found good.  Blocks.  0 or -errno. */
int net_filter_check(struct net_filter *f, const struct net_path *p, const struct links *l);

#endif
