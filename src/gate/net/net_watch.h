/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net_watch.h - runs net_check.h on a gate's interfaces every second.
 *
 * A thread does that: the kernel's RTNL lock and ovs-vsctl can block for longer than the peer
 * waits for a heartbeat.  The thread moves no frame and does not log.  All calls are for the
 * loop's thread.
 */
#ifndef REMUS_NET_WATCH_H
#define REMUS_NET_WATCH_H

#include "gate.h"
#include "tap.h"

struct net_watch;

/* Watches nothing yet.  `vm` outlives it.  NULL: out of memory. */
struct net_watch *net_watch_new(const char *vm);
/* net_check_add(); before the first net_watch_report(), or after net_watch_clear(). */
void net_watch_add(struct net_watch *w, const struct vm_nic *nic, struct tap *tap);
/* Stops the thread and forgets the interfaces, so that others can be added.  The report stands
 * until the next thread has checked those.  False: a check is under way, and nothing is done. */
bool net_watch_clear(struct net_watch *w);
/* Of a new guest. */
void net_watch_vifs(struct net_watch *w, const struct guest_vifs *vifs);
/* net_check_ips().  A change is checked at once. */
void net_watch_ips(struct net_watch *w, unsigned int card, const struct nic_ips *ips);
/* gate_ops.network().  The first call does the first check itself, and starts the thread. */
void net_watch_report(struct net_watch *w, struct gate_network *out);
void net_watch_hurry(struct net_watch *w); /* gate_ops.recheck() */
/* Waits for a check that is under way.  NULL is allowed. */
void net_watch_free(struct net_watch *w);

#endif
