/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticket_members.c - witnesses that come, go and forget; see ticket_world.h. */

#include "ticket_world.h"

/* A protected pair gets so long to found the register again by itself. */
#define PATIENCE (2500 * MS)

static uint64_t lost_since;

void members_reset(void)
{
	lost_since = 0;
}

/* Registers of version 0.3.0 are safe from all this only once each has got the roster. */
static bool may_disturb(void)
{
	for (unsigned int i = 0; !world.k.blank && !world.disturbed && i < world.k.witnesses; i++) {
		const struct roster *r = &witness_disk(WITNESS0 + i)->stored.roster;

		if (r->now.n == 0 || roster_has_id(r, SEAT_ANY))
			return false;
	}
	return true;
}

/* A boot that may found the register vouches that nothing is lost. */
static bool boot_may_found(void)
{
	for (unsigned int i = 0; !world.disturbed && i < world.k.nodes; i++)
		if (nodes[i].asker.busy && nodes[i].asker.purpose == TICKET_FOR_BOOT)
			return true;
	return false;
}

/* Each node takes the new file when it likes. */
static void reconfigure(void)
{
	unsigned int set = world.configured;

	do
		set ^= 1u << rnd(SIM_WITNESSES_MAX);
	while (set == 0 || rnd(3) == 0);
	world.configured = set;
	say("the witnesses are %#x", set);
	for (unsigned int i = 0; i < world.k.nodes; i++)
		if (rnd(4) != 0)
			node_reload(&nodes[i]);
}

void members_fault(void)
{
	unsigned int w = WITNESS0 + (unsigned int)rnd(SIM_WITNESSES_MAX);

	if (!may_disturb() || boot_may_found())
		return;
	world.disturbed = true;
	if (world.k.changing && rnd(3) != 0)
		reconfigure();
	else if (rnd(2) == 0)
		witness_wipe(w);
	else
		witness_restore(w, broken != RESTORE_UNNOTICED);
}

void members_watch(const struct asker *a)
{
	if (lost_since == 0 && world.disturbed && !world.faults && a->proposer != NULL &&
	    ticket_proposer_census(a->proposer).lost)
		lost_since = world.now;
}

bool members_rescue(void)
{
	for (unsigned int i = 0; i < world.k.nodes; i++) {
		node_reload(&nodes[i]);
		members_watch(&nodes[i].asker);
	}
	if (lost_since == 0 || world.rescued || world.now < lost_since + PATIENCE)
		return false;
	say("the register is lost: all guests are ended, and the witnesses set up again");
	world.rescued = true;
	for (unsigned int i = 0; i < world.k.nodes; i++) {
		node_crash(&nodes[i], MS);
		nodes[i].disk = nodes[i].last = (struct ticket){ .generation = 100 };
	}
	for (unsigned int i = 0; i < SIM_WITNESSES_MAX; i++)
		witness_wipe(WITNESS0 + i);
	return true;
}
