/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_judge.h - could clients reach a guest through this network interface?  Pure.
 *
 * The path is: interface -> port of a bridge -> VLAN -> an uplink of that bridge.  The bridge's
 * own carrier says nothing, because any guest's TAP gives it one.  A bridge that has never had an
 * uplink passes: the host may route for it, unless net_is_local().
 */
#ifndef REMUS_NET_JUDGE_H
#define REMUS_NET_JUDGE_H

#include "links.h"

/* What is expected, and what earlier checks have seen.  The members after `vif` begin as zero. */
struct net_path {
	char port[IFNAMSIZ];   /* the guest's interface; "": none yet */
	char bridge[IFNAMSIZ]; /* "": none is known */
	unsigned int vlan;     /* 0: whatever the bridge gives the port */
	bool own;	       /* remusd made the interface */
	bool joins;	       /* and puts it into `bridge`; else that follows the interface */
	bool vif;	       /* the interface comes and goes with the guest */

	bool was_joined;
	bool must_join;	       /* it is new, whatever a database says of its name */
	int index;	       /* of an interface that is not `own`, when it was first seen */
	char uplink[IFNAMSIZ]; /* the last that the bridge had; "": it never had one */
	enum link_kind uplink_kind;
};

enum net_verdict {
	NET_GOOD = 0,
	NET_SET_UP, /* the interface is to be set up */
	NET_REJOIN, /* it is to join the bridge again */
	NET_BAD,    /* remusd cannot repair it */
};

/* Follows the interface into a Linux bridge that somebody else has put it in.  Call it before
 * net_judge(). */
void net_follow(struct net_path *p, const struct links *l);
/* `why` gets one line unless the verdict is NET_GOOD. */
enum net_verdict net_judge(struct net_path *p, const struct links *l, char *why, size_t why_bytes);
/* Of a good path: it ends on this host, so a guest that moves loses its clients. */
bool net_is_local(const struct net_path *p, const struct links *l);

#endif
