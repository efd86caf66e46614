/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_faults.c - faults of drives, of QEMU and of whole hosts, and links that work in one direction. */
#include <string.h>

#include "cluster_world.h"

#define SLOWEST_MS (6 * SECOND)

static struct node *any_victim(void)
{
	return pick(4) == 0 ? &world.node[pick(world.hosts)] : any_instance()->node;
}

/* ---- drives and QEMU ---- */

static void harm_drive(void)
{
	static const char *const names[DRIVES][DRIVE_STATES] = {
		[IMAGES] = { NULL, "has slow images", "has no room for its images",
			     "has images that fail", "has images that hang" },
		[STATE_DIR] = { NULL, "has a slow state directory", "has a full state directory",
				"has a state directory that fails",
				"has a state directory that hangs" },
	};
	struct node *n = any_victim();
	enum drive drive = pick(3) == 0 ? STATE_DIR : IMAGES;
	enum drive_state state = (enum drive_state)draw(DRIVE_SLOW, DRIVE_HANGS);

	fault_strike(n, names[drive][state], drive == IMAGES ? AGE_DISKS_MS : AGE_TICKET_FILE_MS);
	n->drive[drive] = state;
	if (state == DRIVE_SLOW)
		n->slow_ms = draw(100, pick(2) == 0 ? SECOND : SLOWEST_MS);
}

static void hang_qemu(void)
{
	struct instance *i = guest_of(&world.vm[pick(world.vms)]);

	if (i == NULL)
		return;
	fault_strike(i->node, "has a QEMU that hangs", AGE_PAUSE_MS);
	if (i->d.qemu_hung_ms == 0)
		i->d.qemu_hung_ms = world.now_ms;
}

/* ---- frozen hosts ---- */

static void freeze(void)
{
	struct node *n = any_victim();
	uint64_t until_ms = world.now_ms + draw(200, pick(2) == 0 ? 5 * SECOND : 90 * SECOND);

	if (!n->up || n->frozen_ms != 0)
		return;
	fault_strike(n, "is frozen", AGE_PAUSE_MS);
	n->frozen_ms = world.now_ms;
	n->thaws_ms = until_ms;
	EACH_VM(v)
		EACH_INSTANCE(i, v)
			if (i->node == n && i->d.pid != 0)
				i->d.hung_until_ms = max_u64(i->d.hung_until_ms, until_ms);
}

static void thaw(struct node *n)
{
	if (n->frozen_ms == 0)
		return;
	tell("%s thaws", n->name);
	witness_has_stalled(n, world.now_ms - n->frozen_ms);
	n->frozen_ms = 0;
}

void hosts_tick(void)
{
	for (struct node *n = world.node; n < world.node + world.hosts; n++)
		if (world.now_ms >= n->thaws_ms)
			thaw(n);
}

/* ---- one-way links ---- */

/* corosync's partitions stay disjoint here, so only replication is cut between just two nodes. */
static void cut_one_way(void)
{
	struct instance *i = any_instance();
	unsigned int networks = (unsigned int)draw(1, 1u << RING | 1u << REPLICATION);
	bool deaf = pick(2) == 0;

	if (networks == 1u << REPLICATION && i->d.pid != 0 && pick(2) == 0) {
		fault_strike(i->node, "receives nothing from its peer", AGE_WITNESSES_MS);
		i->node->drops[REPLICATION] |= node_bit(i->d.peer->node);
		return;
	}
	for (enum network net = RING; net <= REPLICATION; net++) {
		static const char *const names[][2] = {
			[RING] = { "cannot send on corosync's network",
				   "cannot receive on corosync's network" },
			[REPLICATION] = { "cannot send on its replication link",
					  "cannot receive on its replication link" },
		};

		if ((networks >> net & 1) == 0)
			continue;
		fault_strike(i->node, names[net][deaf], AGE_WITNESSES_MS);
		EACH_NODE(other)
			if (other != i->node && deaf)
				i->node->drops[net] |= node_bit(other);
			else if (other != i->node)
				other->drops[net] |= node_bit(i->node);
	}
}

/* ---- hosts that lose their past ---- */

static void reinstall(struct node *n)
{
	static const char *const names[] = { "loses its images", "keeps its images",
					     "has foreign data at their paths" };
	const enum new_images images = (enum new_images)pick(ARRAY_LEN(names));

	if (n->up)
		fault_power_off(n);
	tell("fault: %s is installed anew, and %s", n->name, names[images]);
	counts->reinstalls++;
	host_reinstall(n, images);
	n->is_new = true;
	oracle_host_forgot();
}

static void roll_back(struct node *n)
{
	if (n->up)
		fault_power_off(n);
	tell("fault: %s is rolled back", n->name);
	counts->rollbacks++;
	snapshot_restore(n);
	world.rolled_back = true;
	oracle_host_forgot();
}

static void take_snapshots(struct task *t)
{
	do
		for (struct node *n = world.node; n < world.node + world.hosts; n++)
			if (!snapshot_exists(n) || pick(6) == 0)
				snapshot_take(n);
	while (pause_ms(t, draw(2 * SECOND, 20 * SECOND)));
}

void snapshots_begin_taking(void)
{
	task_new(take_snapshots, NULL, NULL);
}

void fault_forget(struct node *n)
{
	if (snapshot_exists(n))
		roll_back(n);
	else
		reinstall(n);
}

static void forget_any(void)
{
	fault_forget(any_victim());
}

/* ---- choices ---- */

void fault_of_host(void)
{
	static void (*const faults[])(void) = {
		harm_drive, harm_drive,	 harm_drive,  hang_qemu,  freeze,
		freeze,	    cut_one_way, cut_one_way, forget_any,
	};

	faults[pick(ARRAY_LEN(faults))]();
}

void fault_gentle_of_host(void)
{
	if (pick(2) == 0)
		freeze();
	else
		cut_one_way();
}

void fault_ailment(void)
{
	if (pick(4) == 0)
		hang_qemu();
	else
		harm_drive();
}

void host_repair(struct node *n)
{
	thaw(n);
	memset(n->drive, 0, sizeof(n->drive));
	memset(n->drops, 0, sizeof(n->drops));
}
