/* SPDX-License-Identifier: GPL-2.0-or-later */
/* admin_hands.c - what an administrator does to disks and state directories, without remusctl. */
#include <string.h>

#include "admin_world.h"

#define IMAGES 4u

static struct image kept[IMAGES][DISKS];

static void scribble(struct image *i, uint64_t sectors)
{
	for (; sectors > 0; sectors--) {
		uint64_t sector = draw(SECTORS);

		i->at[sector] = oracle_value();
	}
}

static void foreign(struct image *i)
{
	memset(i, 0, sizeof(*i));
	if (chance(80)) /* a partition table */
		i->at[0] = oracle_value();
	scribble(i, 1 + draw(20));
}

void hands_keep_image(const struct node *n)
{
	uint64_t place = draw(IMAGES);

	FOR_DISKS(d)
		kept[place][d] = n->open[d]->now;
}

void hands_image(struct image *out, unsigned int disk)
{
	if (chance(70))
		*out = kept[draw(IMAGES)][disk];
	else
		foreign(out);
}

/* Blank disks for an installation; an image on one node, or on all; or other data on each. */
void hands_install(void)
{
	static const struct image blank;
	struct node *first = &world.node[draw(world.nodes)];
	uint64_t how = draw(10);
	struct image image, other;

	world.source = chance(50) ? first : NULL;
	world.meddled = how == 9;
	FOR_DISKS(d) {
		bool empty = how < 2 || (d > 0 && chance(40));

		foreign(&image);
		if (empty)
			image = blank;
		for (unsigned int i = 0; i < IMAGES; i++)
			kept[i][d] = image;
		FOR_NODES(n) {
			other = how < 7 || empty ? blank : image;
			if (how == 9 && !empty)
				foreign(&other);
			n->path[d] = medium_new(n, n == first ? &image : &other);
		}
	}
}

/* ---- in place ---- */

/* True: a running store gets an event. */
static bool close_medium(struct node *n, const struct medium *m)
{
	bool open = false;

	FOR_DISKS(d)
		if (n->open[d] == m)
			n->closed[d] = open = true;
	return open;
}

void hands_poke(struct node *n)
{
	struct medium *m = n->open[draw(world.disks)];
	struct image content = m->now;

	tell("%c: a write in the middle of the store's step", name(n));
	n->owes_older = false;
	scribble(&content, 1);
	oracle_discharge(&m->now, &content);
	medium_put(m, &content, false);
	n->poked = close_medium(n, m);
	world.latent |= world.nodes > 2;
	world.n->changes++;
}

static void change(struct node *n, unsigned int disk)
{
	struct medium *m = n->path[disk];
	struct image content = m->now;
	uint64_t what = draw(3), how = draw(20);
	bool keep_mtime = how == 0, unseen = how == 1 && n->up, at_once = how > 6;

	if (what == 0)
		hands_image(&content, disk);
	else if (what == 1)
		scribble(&content, 1 + draw(3));
	else
		memset(&content, 0, sizeof(content));
	tell("%c: disk %u is %s in place%s", name(n), disk,
	     what == 0 ? "restored" :
	     what == 1 ? "repaired" :
			 "blanked",
	     keep_mtime ? ", with its mtime" :
	     unseen	? ", unseen" :
	     at_once	? "" :
			  ", slowly");
	world.n->changes++;
	/* Until its next check a running store passes the change on, or overwrites it.  A copy
	 * that was offered goes on. */
	if ((n->up && !at_once) ||
	    (n == world.primary && world.link != APART && world.link != STEADY))
		oracle_discharge(&m->now, &content);
	if (!is_file(n) || keep_mtime)
		oracle_undated(&m->now, &content);
	oracle_changed(m, !keep_mtime && !unseen);
	if (unseen) { /* past the host, or the drive itself */
		oracle_discharge(&m->now, &content);
		m->durable = m->now = content;
		world.latent = m->rotten = true;
		return;
	}
	medium_put(m, &content, keep_mtime);
	oracle_review();
	if (close_medium(n, m) && at_once)
		node_watch(n);
}

/* ---- other media ---- */

static void replace(struct node *n, unsigned int disk)
{
	struct medium *old = n->path[disk], *m;
	struct image content = { { 0 } };
	uint64_t what = draw(4);

	if (what == 0)
		content = old->now;
	else if (what == 1)
		hands_image(&content, disk);
	tell("%c: disk %u is replaced by %s", name(n), disk,
	     what == 0 ? "a copy" :
	     what == 1 ? "an image" :
			 "a blank one");
	if (n->kind == NAMELESS_DEVICE)
		oracle_undated(&old->now, &content);
	m = medium_new(n, &content);
	m->exact_copy = what == 0 && is_file(n);
	if (m->exact_copy)
		m->times.mtime_ns = m->durable_times.mtime_ns = old->times.mtime_ns;
	old->exact_copy |= m->exact_copy;
	n->spare[disk] = old;
	n->path[disk] = m;
}

static void exchange(struct node *n, struct medium **a, struct medium **b)
{
	struct medium *m = *a;

	tell("%c: disk %u is swapped with %s", name(n), (unsigned int)(a - n->path),
	     b == &n->path[1] ? "disk 1" : "the one before it");
	*a = *b;
	*b = m;
	world.n->swaps++;
}

void hands_step(struct node *n)
{
	unsigned int disk = (unsigned int)draw(world.disks);
	uint64_t which = draw(100);

	if (which >= 93 || chance(30))
		cluster_stop(n);
	if (n->dead)
		return;
	world.now_ns += 10 * MS;
	n->owes_older = false;
	if (which < 50) {
		change(n, disk);
	} else if (which < 70) {
		replace(n, disk);
	} else if (which < 83 && n->spare[disk] != NULL) {
		exchange(n, &n->path[disk], &n->spare[disk]);
	} else if (which < 93 && world.disks > 1) {
		exchange(n, &n->path[0], &n->path[1]);
	} else if (which >= 93) {
		tell("%c: the state directory is removed", name(n));
		state_remove(n);
	}
}
