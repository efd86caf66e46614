/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin_oracle.c - which data counts, and which changes must be noticed.  It reads no lineage and
 * no record.
 *
 * A value is precious once it was acknowledged, or an administrator has written it.  It ceases to
 * be when the guest trims it, when an administrator names other disks, and when it takes part in a
 * change that is_evident() does not list: such a change is left to verification.
 */
#include <string.h>

#include "admin_world.h"

#define VALUES 32768u
#define NAMINGS 1024u
/* A store that is killed forgets the time of its writes since the last refresh. */
#define FORGOTTEN_NS (90 * SECONDS)

static struct {
	uint32_t parent; /* what the guest has overwritten with it */
	bool precious, given_up;
	uint64_t born_ns;
} value[VALUES];
static uint32_t values, acknowledged;
static struct image guest[DISKS];
/* A naming covers what other nodes write until then: their clocks cannot tell the order. */
static uint64_t named_until_ns[NAMINGS];
static unsigned int namings;

void oracle_reset(void)
{
	values = acknowledged = namings = 0;
}

static uint32_t new_value(uint32_t parent, bool precious)
{
	if (++values == VALUES)
		violate("too many values");
	value[values].parent = parent;
	value[values].precious = precious;
	value[values].given_up = false;
	value[values].born_ns = world.now_ns;
	return values;
}

static void give_up(uint32_t v)
{
	for (; v != 0; v = value[v].parent)
		value[v].given_up = true;
}

static bool counts(uint32_t v)
{
	return v != 0 && value[v].precious && !value[v].given_up;
}

static bool descends(uint32_t v, uint32_t ancestor)
{
	while (v > ancestor)
		v = value[v].parent;
	return v == ancestor;
}

uint32_t oracle_value(void)
{
	return new_value(0, true);
}

/* ---- the guest ---- */

void oracle_guest_starts(const struct node *n)
{
	FOR_DISKS(d)
		guest[d] = n->open[d]->now;
	acknowledged = values;
}

void oracle_overrules_ticket(const struct node *n)
{
	FOR_DISKS(d)
		FOR_SECTORS(i) {
			uint32_t v = guest[d].at[i];

			if (n->naming == 0 && counts(v) && !descends(n->open[d]->now.at[i], v))
				violate("%c boots unasked, and lacks %u at %u:%u", name(n), v, d,
					i);
		}
}

uint32_t oracle_guest_writes(unsigned int disk, unsigned int sector, bool data)
{
	uint32_t *v = &guest[disk].at[sector];

	if (!data)
		give_up(*v);
	*v = data ? new_value(*v, false) : 0;
	return *v;
}

void oracle_acknowledged(void)
{
	while (acknowledged < values)
		value[++acknowledged].precious = true;
}

/* ---- data that is given up ---- */

void oracle_discharge(const struct image *a, const struct image *b)
{
	FOR_SECTORS(i)
		if (a->at[i] != b->at[i]) {
			give_up(a->at[i]);
			give_up(b->at[i]);
			/* A third node may come back after the verification. */
			world.latent |= world.nodes > 2;
		}
}

void oracle_give_up_all_but(const struct node *n)
{
	static bool here[VALUES];

	memset(here, 0, values + 1);
	FOR_DISKS(d)
		FOR_SECTORS(i)
			here[n != NULL ? n->path[d]->now.at[i] : 0] = true;
	for (uint32_t v = 1; v <= values; v++)
		value[v].given_up |= !here[v];
}

/* A guest that runs where the command cannot ask has no order with it at all. */
void oracle_named(struct node *n)
{
	if (++namings == NAMINGS)
		violate("too many namings");
	named_until_ns[namings] = world.primary != NULL && world.primary != n ?
					  UINT64_MAX :
					  world.now_ns + world.skew_ns + FORGOTTEN_NS;
	n->naming = namings;
	n->claimed |= n->slot[0].medium == NULL || n->slot[0].vague;
	oracle_give_up_all_but(n);
}

static bool is_excused(const struct node *source, const struct node *target, uint32_t v)
{
	if (source->claimed && (target->slot[0].medium == NULL || target->slot[0].vague))
		return true;
	return source->naming != 0 && source->naming != target->naming &&
	       value[v].born_ns < named_until_ns[source->naming];
}

void oracle_overwrites(const struct node *source, const struct node *target, bool stands_in)
{
	FOR_DISKS(d)
		FOR_SECTORS(i) {
			uint32_t v = stands_in ? target->older[d].at[i] :
						 target->open[d]->now.at[i];
			uint32_t by = source->open[d]->now.at[i];

			if (v == 0 || descends(by, v))
				continue;
			if (counts(v) && !is_excused(source, target, v))
				violate("%c overwrites good data of %c: %u at %u:%u with %u%s",
					name(source), name(target), v, d, i, by,
					is_blank(&source->open[d]->now) ? " (blank)" : "");
			give_up(v);
		}
}

void oracle_came_back(struct node *n)
{
	if (!n->owes_older || !n->s.disks.pair.whole)
		return;
	n->owes_older = false;
	world.n->undone++;
	FOR_DISKS(d)
		if (memcmp(&n->older[d], &n->open[d]->now, sizeof(n->older[d])) != 0)
			violate("disk %u of %c has not come back as it was", d, name(n));
}

/* ---- which changes are evident ---- */

static bool is_sampled(unsigned int sector)
{
	return sector <= 5 || (sector >= 16 && sector <= 18) || sector >= SECTORS - 2 ||
	       sector % (SECTORS / SPREAD) == 0;
}

/* Before another program writes to it. */
void oracle_changed(struct medium *m, bool sets_mtime)
{
	const struct node *n = m->node;

	FOR_DISKS(d) {
		const struct slot *s = &n->slot[d];

		if (s->medium != m || !is_file(n) || !sets_mtime)
			continue;
		if (s->rested)
			m->timed = true;
		else if (n->kind == LOCAL_FILE && s->rebooted)
			m->timed |= !n->up && clock_of(n) > n->ran_ns + 2 * FORGOTTEN_NS;
		else if (n->kind == LOCAL_FILE)
			m->timed |= !s->burst;
	}
}

/* With the same samples it is the same finding, which an earlier naming covers. */
void oracle_undated(const struct image *was, const struct image *now)
{
	FOR_SECTORS(i)
		if (is_sampled(i) && was->at[i] != now->at[i])
			return;
	FOR_SECTORS(i)
		if (was->at[i] != now->at[i])
			value[now->at[i]].born_ns = 0;
}

static bool is_evident(const struct slot *s, const struct medium *m)
{
	if (s->vague || s->medium->rotten)
		return false;
	/* Another file, or a device with another identity. */
	if (m->id != s->medium->id && !m->exact_copy &&
	    !(is_file(s->node) && m->times.mtime_ns == s->medium->times.mtime_ns))
		return true;
	/* A file's mtime, unless the store was writing too. */
	if (m == s->medium && m->timed)
		return true;
	FOR_SECTORS(i) {
		if (!is_sampled(i))
			continue;
		/* A sample that the store has not written since it rested. */
		if (s->rested && m->now.at[i] != s->left.at[i])
			return true;
		/* A blank disk, where a sample had data. */
		if (s->solid[i] && is_blank(&m->now))
			return true;
	}
	return false;
}

static bool differs(const struct slot *s, const struct medium *m)
{
	return s->medium != NULL && memcmp(&s->left, &m->now, sizeof(s->left)) != 0;
}

static void review(const struct slot *s, const struct medium *m)
{
	if (m != NULL && differs(s, m) && !is_evident(s, m))
		oracle_discharge(&s->left, &m->now);
}

void oracle_review(void)
{
	FOR_NODES(n)
		FOR_DISKS(d) {
			review(&n->slot[d], n->path[d]);
			review(&n->slot[d], n->open[d]);
		}
}

void oracle_store_writes(struct slot *s, uint64_t at, uint64_t bytes, bool data)
{
	s->rested = false;
	s->burst = true;
	for (uint64_t i = at / SECTOR; i < (at + bytes) / SECTOR; i++) {
		s->filled[i] = data;
		s->solid[i] &= data;
	}
	if (s->medium != NULL && s->node->kind == NETWORK_FILE)
		s->medium->timed &= s->medium->noticed;
	review(s, s->node->open[s->disk]);
}

void oracle_store_synced(struct slot *s)
{
	if (s->medium == s->node->open[s->disk] && !differs(s, s->medium) &&
	    !s->node->s.accepting.foreign)
		FOR_SECTORS(i)
			s->solid[i] |= s->filled[i] && s->left.at[i] != 0;
}

void oracle_power_cut(struct node *n)
{
	FOR_DISKS(d) {
		struct slot *s = &n->slot[d];

		s->rebooted = true;
		if (s->medium != NULL && !s->rested && !s->medium->noticed)
			s->medium->timed = false;
	}
}

static void take(struct slot *s)
{
	struct medium *m = s->node->open[s->disk];

	*s = (struct slot){
		.node = s->node, .disk = s->disk, .medium = m, .left = m->now, .burst = true
	};
	m->timed = m->noticed = false;
}

void oracle_taken(struct node *n, bool surely)
{
	FOR_DISKS(d) {
		struct slot *s = &n->slot[d];

		/* A change that the store has not seen yet is taken along. */
		if (!surely && s->medium != NULL)
			oracle_discharge(&s->left, &n->open[d]->now);
		if (surely || s->medium == NULL)
			take(s);
		s->vague = !surely;
	}
}

static bool has_precious(const struct image *i)
{
	FOR_SECTORS(k)
		if (counts(i->at[k]))
			return true;
	return false;
}

/* True: the store takes this disk for its own. */
static bool judge(struct slot *s, const struct disk_summary *seen)
{
	struct medium *m = s->node->open[s->disk];

	if ((seen->affected >> s->disk & 1) != 0) {
		m->noticed |= m == s->medium && m->timed;
		world.n->noticed++;
		return false;
	}
	if (!differs(s, m))
		return true;
	if (is_evident(s, m) && (!is_blank(&m->now) || has_precious(&s->left)))
		violate("%c has not noticed the change of disk %u", name(s->node), s->disk);
	oracle_discharge(&s->left, &m->now);
	world.n->unnoticed++;
	return true;
}

void oracle_opened(struct node *n)
{
	struct disk_summary seen;

	guard_summary(n->s.guard, &seen); /* the journal is not open yet */
	FOR_DISKS(d) {
		struct slot *s = &n->slot[d];

		if (seen.condition == DISKS_NEW && (s->medium == NULL || s->vague)) {
			*s = (struct slot){ .node = n, .disk = d };
		} else if (n->poked) {
			s->vague = true;
		} else if (judge(s, &seen)) {
			take(s);
			s->rested = true;
			s->burst = false;
			FOR_SECTORS(i)
				s->solid[i] = s->left.at[i] != 0;
		}
	}
}

void oracle_checked(struct node *n)
{
	const struct disk_summary seen = node_summary(n);

	FOR_DISKS(d) {
		struct slot *s = &n->slot[d];

		s->burst &= n->s.accepting.foreign;
		if (s->medium == NULL || !judge(s, &seen) || !differs(s, n->open[d]))
			continue;
		/* The record may have the change, or not. */
		s->vague = true;
	}
}

void oracle_compare(void)
{
	const struct node *p = world.primary, *b = world.backup;

	world.n->compared++;
	FOR_DISKS(d)
		if (memcmp(&p->open[d]->now, &b->open[d]->now, sizeof(struct image)) != 0 &&
		    !p->owed && !b->owed && !p->poked && !b->poked && !world.latent)
			violate("protected, but disk %u of %c and %c differs", d, name(p), name(b));
}
