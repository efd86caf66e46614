/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fence_race.c - two nodes without witnesses lose contact, and both have quorum.
 *
 * That often happens in the middle of a transition.  Afterwards the winner may die too, and one node
 * return without the other, as after `pcs quorum unblock`.
 */
#include "cluster_world.h"

static void stop_instance(struct task *t)
{
	struct instance *i = any_instance();
	pid_t pid = i->d.pid;

	admin_bans(i);
	for (size_t looks = 200; looks > 0 && i->d.pid == pid; looks--)
		pause_ms(t, 10);
	pause_ms(t, draw(0, 500));
}

void fault_fence_race(struct task *t)
{
	struct node *cut = &world.node[pick(2)], *first = &world.node[pick(2)];

	if (world.seed % 4 == 0) { /* doctor objects to it */
		tell("admin: sets requires=nothing");
		cib_set("vm0-meta", "requires", "nothing");
		pause_ms(t, 5 * SECOND);
		cut->side[REPLICATION] = node_bit(cut);
	}
	if (pick(3) != 0)
		stop_instance(t);
	fault_strike(cut, "loses corosync's network", 0);
	cut->side[RING] = node_bit(cut);
	if (!pause_ms(t, draw(10 * SECOND, 40 * SECOND)) || pick(2) == 0)
		return;
	EACH_NODE(n)
		if (n->up)
			fault_power_off(n);
	node_boot(first);
	tell("admin: gives %s quorum without its peer", first->name);
	first->has_seen_all = true;
	pause_ms(t, draw(30 * SECOND, 60 * SECOND));
}
