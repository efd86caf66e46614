/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_check.h - one check of a guest's interfaces: look (links.h), judge (net_judge.h), repair
 * (tap.h), look again.  It blocks, keeps no time and does not log.
 */
#ifndef REMUS_NET_CHECK_H
#define REMUS_NET_CHECK_H

#include "net_filter.h"
#include "net_judge.h"
#include "tap.h"

#define NET_LINE_BYTES 256
/* Each query of Open vSwitch starts a process, so its answer serves this many checks. */
#define NET_OVS_CHECKS 5

struct net_card {
	struct vm_nic nic;
	struct tap *tap;
	struct net_path path;
	struct net_filter filter;
	bool on_ovs;	      /* its bridge was Open vSwitch's when it was last seen */
	bool is_loose;	      /* `why` is about its filter, and clients reach the guest */
	unsigned int backoff; /* checks until a repair that did not help is tried again */
	char why[NET_LINE_BYTES];
};

/* All zero at first. */
struct net_check {
	struct net_card card[VM_NICS_MAX];
	unsigned int cards, runs;
	bool unsure; /* this run could not see everything, or the fault cuts no client off */
	bool local;  /* the fault is that every card is in a network that ends on this host */
	struct links links;
	struct ovs_db *ovs;	       /* NULL: to be queried */
	char repaired[NET_LINE_BYTES]; /* the last fault that this run has repaired; "": none */
};

/* At most VM_NICS_MAX times.  `tap` is the open TAP of `nic`, and outlives `c`; NULL: the interface
 * is somebody else's.  An empty nic->tap stands for a vif. */
void net_check_add(struct net_check *c, const struct vm_nic *nic, struct tap *tap);
/* A new vif has this name. */
void net_check_vif(struct net_check *c, unsigned int card, const char *name);
/* The addresses that the card's filter is to admit, if it learns them. */
void net_check_ips(struct net_check *c, unsigned int card, const struct nic_ips *ips);
/* The first fault that remains, valid until the next call; "": none. */
const char *net_check_run(struct net_check *c);
void net_check_fini(struct net_check *c);

#endif
