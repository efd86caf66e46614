/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin_cluster.c - what remusd and remusctl do with the stores (vm_source.c, restore_write.c),
 * and how hosts fail.  The agent decides by ra_could_boot().  The ticket is always right here.
 */
#include <stdio.h>
#include <string.h>

#include "admin_world.h"
#include "boot_choice.h"
#include "boot_verdict.h"
#include "util.h"

static unsigned int hands_percent, fuse_percent, snapshot_percent;

static struct node *any_node(void)
{
	return &world.node[draw(world.nodes)];
}

static struct node *other_than(const struct node *n)
{
	return &world.node[((size_t)(n - world.node) + 1 + draw(world.nodes - 1)) % world.nodes];
}

static unsigned int bit(const struct node *n)
{
	return 1u << (n - world.node);
}

/* ---- ends ---- */

static void host_boots(struct node *n)
{
	n->skew_ns = draw(world.skew_ns + 1);
	n->boot_id = draw(UINT64_MAX) | 1;
	n->boot_ns = clock_of(n);
}

static void run_guest(struct node *n)
{
	world.primary = n;
	backing_apart(n->s.disks.backing);
	n->s.marks.departed = false;
	n->s.epochs.mode = STORE_THROUGH;
	oracle_guest_starts(n);
}

static void take_over(struct node *n)
{
	if (n->dead || !worked(n, store_check(&n->s), "check") || store_is_tainted(&n->s))
		return;
	tell("%c takes over", name(n));
	world.n->takeovers++;
	world.holders = bit(n);
	if (node_settle(n))
		run_guest(n);
}

static void store_ends(struct node *n)
{
	struct node *heir = n == world.primary && world.link == STEADY ? world.backup : NULL;

	if (n == world.primary) {
		world.primary = NULL;
		link_end();
	} else if (n == world.backup) {
		link_end();
	}
	node_close(n);
	if (heir != NULL && chance(70))
		take_over(heir);
}

static void power_cut(struct node *n)
{
	tell("%c loses power", name(n));
	world.n->power_cuts++;
	files_lose_power(n);
	oracle_power_cut(n);
	host_boots(n);
}

/* The end of one store may be the death of another. */
static void reap(void)
{
	for (unsigned int round = 0; round < 2; round++)
		FOR_NODES(n) {
			if (!n->dead)
				continue;
			tell("%c is killed", name(n));
			world.n->kills++;
			store_ends(n);
			if (chance(50))
				power_cut(n);
		}
	oracle_review();
}

/* A guest that is shut down leaves the ticket as it is. */
static void shut_down(void)
{
	struct node *n = world.primary;

	tell("the guest is shut down");
	world.primary = NULL;
	link_end();
	node_settle(n);
}

void cluster_stop(struct node *n)
{
	if (!n->up || n->dead)
		return;
	if (n == world.primary)
		shut_down();
	tell("%c stops", name(n));
	node_rest(n);
	if (!n->dead)
		store_ends(n);
}

/* ---- each second ---- */

/* A node without the guest gets another store when its disks have changed.  True: it has one. */
static bool refresh(struct node *n)
{
	if (!n->up || n->dead)
		return false;
	node_watch(n);
	if (n->dead || n == world.primary || (!store_outdated(&n->s) && !node_moved(n)))
		return !n->dead;
	store_ends(n);
	return node_start(n);
}

static void tick(uint64_t ns)
{
	FOR_NODES(n)
		if (n->up && !n->dead && node_settle(n))
			node_watch(n);
	reap();
	world.now_ns += ns;
	FOR_NODES(n)
		refresh(n);
	reap();
	if (link_is_protected() && node_settle(world.primary) && node_settle(world.backup))
		oracle_compare();
}

static void time_passes(uint64_t ns)
{
	tell("time passes");
	tick(30 * SECONDS);
	tick(30 * SECONDS);
	tick(ns);
}

/* ---- boots ---- */

/* Ahead of the request that would do it, for the oracle looks at the disks first. */
static bool bring_back(struct node *n)
{
	const int rc = store_bring_back(&n->s);

	oracle_came_back(n);
	return worked(n, rc, "undo");
}

/* `peer` is NULL if it is silent. */
static struct boot_facts facts_of(struct node *n, struct node *peer, bool attended)
{
	struct boot_facts f = { .here = node_summary(n), .attended = attended };

	f.accepts_loss = attended && f.here.condition == DISKS_CHANGED;
	if (peer != NULL) {
		f.peer = PEER_DISKS_HEARD;
		f.there = node_summary(peer);
	}
	f.source = world.source == NULL			    ? SOURCE_UNNAMED :
		   world.source == n			    ? SOURCE_HERE :
		   world.source == peer || world.nodes == 2 ? SOURCE_PEER :
							      SOURCE_ELSEWHERE;
	return f;
}

static bool agent_allows(struct node *n, const struct node *peer, enum boot_choice choice)
{
	struct boot_situation s = { .self = bit(n),
				    .peer = peer != NULL ? bit(peer) : 0,
				    .disks = choice,
				    .disks_are_new = node_summary(n).condition == DISKS_NEW };
	unsigned int backup = world.holders & (world.holders - 1);

	FOR_NODES(each) {
		s.nodes |= bit(each);
		s.instances |= each->up ? bit(each) : 0;
	}
	if (world.holders != 0)
		s.cluster = (struct claim){ 2, backup != 0 ? TICKET_PROTECTED : TICKET_ALONE,
					    world.holders & ~backup, backup };
	if ((world.holders & bit(n)) != 0)
		s.own = s.cluster;
	return boot_verdict(COULD_BOOT, &s, NULL);
}

/* The first boot could not ask a node that has other data. */
static bool is_blind(const struct node *n, const struct node *peer)
{
	FOR_NODES(other)
		FOR_DISKS(d)
			if (other != peer && !is_blank(&other->path[d]->now) &&
			    memcmp(&other->path[d]->now, &n->path[d]->now, sizeof(struct image)) !=
				    0)
				return true;
	return false;
}

static void accept_disks(struct node *n, const struct boot_facts *f)
{
	int rc;

	n->poke = 0;
	if (f->here.condition == DISKS_CHANGED && f->attended)
		oracle_give_up_all_but(n);
	rc = store_accept(&n->s, boot_peers_content(f));
	if (f->here.condition != DISKS_KNOWN)
		oracle_taken(n, !n->dead);
	if (worked(n, rc, "accept") && node_settle(n))
		run_guest(n);
}

static void boot(struct node *n, struct node *peer, bool attended)
{
	struct boot_facts f;
	enum boot_choice choice;

	n->poke = 0;
	if (!refresh(peer))
		peer = NULL;
	if (!refresh(n))
		return;
	f = facts_of(n, peer, attended);
	choice = boot_choose(&f);
	tell("%c may boot%s: %s, asked %c", name(n), attended ? " by hand" : "",
	     boot_choice_to_str(choice), peer != NULL ? name(peer) : '-');
	if (!world.meddled && (world.holders & bit(n)) != 0 && f.here.condition != DISKS_NEW &&
	    choice > BOOT_ONLY_HERE)
		violate("false alarm: %c has the ticket, and may not boot", name(n));
	if (choice > BOOT_IF_ALONE || (!attended && !agent_allows(n, peer, choice)))
		return;
	if (!bring_back(n))
		return;
	if (peer != NULL && peer == n->partner && !attended)
		violate("%c boots from disks that were rolled back", name(n));
	if (world.holders == 0 ? is_blind(n, peer) : attended && (world.holders & bit(n)) == 0)
		world.meddled = true;
	if (!attended && world.holders != 0 && (world.holders & bit(n)) == 0 && node_settle(n))
		oracle_overrules_ticket(n);
	tell("%c boots", name(n));
	world.booted_blindly |= n->partner != NULL;
	n->partner = NULL;
	world.n->boots++;
	world.n->manual_boots += attended;
	world.holders = bit(n);
	accept_disks(n, &f);
}

/* ---- remusctl ---- */

static void name_source(struct node *n, struct node *peer)
{
	struct boot_facts f;
	int rc;

	n->poke = 0;
	if (peer != NULL && !refresh(peer))
		peer = NULL;
	if (!refresh(n))
		return;
	f = facts_of(n, peer, true);
	if (n == world.backup || (peer != NULL && peer == world.primary) || node_moved(n) ||
	    (n != world.primary && f.here.content == 0 && (peer == NULL || f.there.content != 0)) ||
	    f.here.torn || !node_settle(n))
		return;
	if (!bring_back(n))
		return;
	tell("%c is named as the source", name(n));
	world.n->namings++;
	oracle_named(n);
	world.acting = n;
	rc = store_name_source(&n->s, peer != NULL ? f.there.changed_ms + 1 : 1);
	world.acting = NULL;
	oracle_taken(n, !n->dead);
	if (worked(n, rc, "source") && n == world.primary)
		oracle_guest_starts(n);
}

static bool with_store(struct node *n, int (*step)(struct store *s))
{
	int rc = 0;

	n->poke = 0;
	world.acting = n;
	if (node_start(n)) {
		rc = step(&n->s);
		if (step == store_restore_end)
			oracle_taken(n, !n->dead);
	}
	world.acting = NULL;
	if (!worked(n, rc, "restore"))
		return false;
	node_close(n);
	return true;
}

static int restore_all(struct store *s)
{
	return store_restore_begin(s, UINT32_MAX);
}

static void restore(struct node *n, bool to_the_end)
{
	struct image image[DISKS];

	cluster_stop(n);
	if (n->dead)
		return;
	tell("%c is restored", name(n));
	world.n->restores++;
	n->owes_older = false;
	oracle_named(n);
	oracle_give_up_all_but(NULL);
	if (!with_store(n, restore_all))
		return;
	FOR_DISKS(d) {
		world.now_ns += 10 * MS;
		hands_image(&image[d], d);
		if (!to_the_end && chance(10))
			return;
		oracle_changed(n->path[d], true);
		medium_put(n->path[d], &image[d], false);
		oracle_review();
	}
	oracle_named(n);
	if (!with_store(n, store_restore_end))
		return;
	FOR_DISKS(d)
		if (memcmp(&image[d], &n->path[d]->now, sizeof(image[d])) != 0)
			violate("%c: a restored disk differs from its image", name(n));
}

/* ---- rollbacks ---- */

static bool lacks_writes_of(const struct node *n, const struct node *other)
{
	FOR_DISKS(d)
		FOR_SECTORS(i)
			if (other->path[d]->now.at[i] > n->path[d]->now.at[i])
				return true;
	return false;
}

/* One of a pair, after the two have told each other what they have.  The guest may survive on the
 * other.  Once for each schedule, and without other hands. */
static void roll_back(struct node *n)
{
	struct node *other = n == world.primary ? world.backup : world.primary;
	bool lacks;

	if (world.link != STEADY || (n != world.primary && n != world.backup) ||
	    !snapshot_exists(n) || world.meddled)
		return;
	n->fuse = other->fuse = 0;
	link_step();
	if (chance(70)) {
		world.primary = NULL;
		link_end();
		node_close(other);
		power_cut(other);
	}
	store_ends(n);
	snapshot_restore(n);
	power_cut(n);
	world.meddled = true;
	lacks = node_start(n) && lacks_writes_of(n, other);
	n->partner = lacks ? other : NULL;
}

/* ---- steps ---- */

static void administer(struct node *n)
{
	uint64_t which = draw(100);

	world.meddled = true;
	if (which < 55)
		hands_step(n);
	else if (which < 80)
		name_source(n, chance(80) ? other_than(n) : NULL);
	else if (world.primary == NULL && which < 88)
		restore(n, false);
	else if (world.primary == NULL)
		boot(n, other_than(n), true);
}

static void with_guest(struct node *n, uint64_t which)
{
	if (which < 35)
		guest_writes();
	else if (which < 47)
		guest_flushes();
	else if (which < 50)
		hands_keep_image(world.primary);
	else if (which < 53)
		shut_down();
	else if (which < 57)
		link_end();
	else if (world.link == STEADY && which < 65)
		link_verify();
	else if (world.link != APART)
		link_step();
	else if (n != world.primary && n->up)
		link_begin(n);
}

static void one_step(struct node *n)
{
	uint64_t which = draw(100);

	if (chance(hands_percent))
		administer(n);
	else if (chance(snapshot_percent) && which < 10)
		snapshot_take(n);
	else if (chance(snapshot_percent))
		roll_back(n);
	else if (!n->up && which < 60)
		node_start(n);
	else if (which < 3)
		cluster_stop(n);
	else if (which < 5 && n->up)
		n->dead = true;
	else if (which < 7 && n->up && n != world.backup)
		bring_back(n); /* for a snapshot */
	else if (which < 10)
		tick(SECONDS);
	else if (which < 14)
		tick(30 * SECONDS);
	else if (which < 16)
		time_passes(draw(1200) * SECONDS);
	else if (!n->up && which < 65)
		power_cut(n);
	else if (world.primary != NULL)
		with_guest(n, draw(100));
	else if (which > 60)
		boot(n, other_than(n), which > 95 && (world.holders & bit(n)) != 0);
}

void cluster_step(void)
{
	struct node *victim = any_node();

	world.n->steps++;
	world.now_ns += (5 + draw(50)) * MS;
	if (chance(fuse_percent))
		victim->fuse = 1 + (unsigned int)draw(chance(50) ? 8 : 200);
	else if (world.meddled && hands_percent > 0 && chance(3))
		victim->poke = 1 + (unsigned int)draw(40);
	one_step(any_node());
	reap();
	victim->fuse = victim->poke = 0;
}

void cluster_reset(void)
{
	static const uint64_t skews_s[] = { 0, 0, 100, 7200 };
	static const unsigned int hands[] = { 0, 2, 5, 15 };

	world.primary = NULL;
	link_end();
	FOR_NODES(n)
		node_close(n);
	world.nodes = chance(60) ? 2 : 3 + (unsigned int)draw(2);
	world.disks = 1 + (unsigned int)draw(DISKS);
	world.skew_ns = skews_s[draw(ARRAY_LEN(skews_s))] * SECONDS;
	hands_percent = hands[draw(ARRAY_LEN(hands))];
	fuse_percent = chance(50) ? 5 : 30;
	snapshot_percent = hands_percent == 0 && chance(50) ? 10 : 0;
	snapshots_reset();
	world.now_ns = world.holders = 0;
	world.meddled = world.latent = world.booted_blindly = false;
	world.acting = NULL;
	oracle_reset();
	FOR_NODES(n) {
		n->kind = chance(30) ? LOCAL_FILE : (enum medium_kind)draw(KINDS);
		n->ran_ns = 0;
		n->partner = NULL;
		memset(n->path, 0, sizeof(n->path));
		memset(n->spare, 0, sizeof(n->spare));
		state_remove(n);
		host_boots(n);
		tell("%c has %u disks of kind %d", name(n), world.disks, n->kind);
	}
	hands_install();
}

/* ---- the end ---- */

static bool may_be_named(struct node *n)
{
	return bring_back(n) && n->s.epochs.whole && node_summary(n).content != 0;
}

static struct node *choose_source(void)
{
	struct node *n = any_node();

	if (!may_be_named(n)) {
		restore(n, true);
		node_start(n);
	}
	if (!may_be_named(n)) /* the image was blank */
		return choose_source();
	/* It hears of one peer's clock only. */
	if (world.nodes > 2)
		time_passes(world.skew_ns + SECONDS);
	name_source(n, other_than(n));
	return n;
}

static void copy_to(struct node *n)
{
	link_end();
	link_begin(n);
	while (world.link == OFFERED || world.link == COPYING)
		link_step();
	if (!link_is_protected())
		violate("end: %c gets no copy from %c", name(n), name(world.primary));
	tick(SECONDS);
	link_verify();
	world.latent = false;
	tick(SECONDS);
	world.latent = world.nodes > 2 && world.meddled;
	if (!link_is_protected())
		violate("end: %c does not protect %c", name(n), name(world.primary));
}

void cluster_heal(void)
{
	struct node *source;

	tell("the end");
	FOR_NODES(n) {
		n->partner = NULL;
		cluster_stop(n);
		node_start(n);
	}
	/* A first boot that the ticket allows, and that has asked every node. */
	for (unsigned int i = 0; !world.meddled && i < 100 && world.primary == NULL; i++) {
		source = any_node();
		boot(source, other_than(source), false);
	}
	if (world.meddled) {
		if (world.primary != NULL)
			shut_down();
		source = choose_source();
		boot(source, other_than(source), world.nodes > 2);
	}
	if (world.primary == NULL)
		violate("end: the guest does not boot");
	FOR_NODES(n)
		if (n != world.primary)
			copy_to(n);
}
