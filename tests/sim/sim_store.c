/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim_store.c - the disks of a node, their journal, and what is held. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "sim_store.h"

#define HELD_MANY 40 /* epochs: then they do go to the disks */

struct store stores[2];

/* ---- its time ---- */

void store_at(struct store *s, uint64_t delay_ns, world_fn fn, void *data)
{
	world_at(delay_ns, NULL, fn, data, s->life);
}

bool store_acts(struct store *s, uint64_t life, world_fn fn, void *data)
{
	if (!s->up || s->life != life)
		return false;
	if (s->hung_until <= world.now)
		return true;
	store_at(s, s->hung_until - world.now, fn, data);
	return false;
}

bool store_failing(const struct store *s)
{
	return s->failing_until > world.now;
}

/* ---- layers ---- */

void store_put(struct layer *l, unsigned int region, uint64_t value)
{
	l->mask |= 1u << region;
	l->value[region] = value;
}

static void apply(uint64_t *disk, const struct layer *l)
{
	for (unsigned int r = 0; r < DISK_REGIONS; r++)
		if ((l->mask & 1u << r) != 0)
			disk[r] = l->value[r];
}

uint64_t store_read_at(const struct store *s, uint64_t epoch, unsigned int region)
{
	if (epoch == UINT64_MAX && (s->open.mask & 1u << region) != 0)
		return s->open.value[region];
	for (size_t i = s->layers; i > 0; i--)
		if (s->layer[i - 1].epoch <= epoch &&
		    (s->layer[i - 1].mask & 1u << region) != 0)
			return s->layer[i - 1].value[region];
	return s->disk[region];
}

void store_sync(struct store *s)
{
	memcpy(s->safe, s->disk, sizeof(s->safe));
	s->synced = s->journalled;
}

/* The oldest `n` go to the disks. */
static void write_layers(struct store *s, size_t n)
{
	if (n == 0)
		return;
	for (size_t i = 0; i < n; i++)
		apply(s->disk, &s->layer[i]);
	s->settled = s->layer[n - 1].epoch;
	s->layers -= n;
	memmove(s->layer, s->layer + n, s->layers * sizeof(*s->layer));
	s->journalled = s->journalled > n ? s->journalled - n : 0;
	store_sync(s);
}

static void write_committed(struct store *s)
{
	size_t n = 0;

	while (n < s->journalled && s->layer[n].epoch <= s->committed &&
	       (s->layers - n > HELD_MANY || !one_in(3)))
		n++;
	if (one_in(4) || s->layers > HELD_MANY)
		write_layers(s, n);
}

static void journal(void *data, uint64_t life);

static void journal_later(struct store *s)
{
	if (s->journalling || s->journalled == s->layers)
		return;
	s->journalling = true;
	store_at(s, rnd_delay(world.k.store_ns), journal, s);
}

static void journal(void *data, uint64_t life)
{
	struct store *s = data;

	if (!store_acts(s, life, journal, s))
		return;
	s->journalling = false;
	if (store_failing(s)) {
		store_at(s, 100 * MS, journal, s);
		s->journalling = true;
	} else if (s->journalled < s->layers) {
		s->journalled++;
		if (s->layer[s->journalled - 1].flushed)
			store_sync(s);
		write_committed(s);
	}
	store_news(s);
	journal_later(s);
}

static void seal(struct store *s, uint64_t epoch, bool flushed)
{
	if (s->layers == s->cap) {
		s->cap = s->cap == 0 ? 32 : s->cap * 2;
		s->layer = realloc(s->layer, s->cap * sizeof(*s->layer));
		if (s->layer == NULL)
			abort();
	}
	s->open.epoch = s->epoch = epoch;
	s->open.flushed |= flushed;
	s->layer[s->layers++] = s->open;
	memset(&s->open, 0, sizeof(s->open));
	journal_later(s);
	store_news(s);
}

/* ---- what remusd asks for ---- */

static void end_link(struct store *s)
{
	if (s->link != NULL)
		link_over(s->link);
	s->link = NULL;
	s->copying = false;
	s->first = 0;
}

int store_seal(struct store *s, uint64_t epoch)
{
	if (s->mode == STORE_BACKUP || (s->mode == STORE_THROUGH && !s->copying))
		return -EBUSY;
	if (epoch == 0 || (!s->anew && epoch <= s->epoch))
		return -EINVAL;
	if (s->anew)
		s->committed = s->settled = epoch - 1;
	s->anew = false;
	s->exact = true;
	s->mode = STORE_HELD;
	if (s->copying)
		s->first = epoch;
	seal(s, epoch, s->copying);
	s->copying = false;
	return 0;
}

void store_seal_taken(struct store *s, uint64_t epoch, bool flushed)
{
	seal(s, epoch, flushed);
}

int store_commit(struct store *s, uint64_t epoch)
{
	if (epoch > s->epoch)
		return -ENOENT;
	if (epoch > s->committed) /* else it was, and may be gone */
		s->committed = epoch;
	write_committed(s);
	return 0;
}

int store_journalled(const struct store *s, uint64_t epoch)
{
	if (s->mode == STORE_THROUGH || epoch > s->epoch)
		return -ENOENT;
	if (s->journalled == s->layers || s->layer[s->journalled].epoch > epoch)
		return 0;
	return store_failing(s) ? -ENOSPC : -EAGAIN;
}

int store_through(struct store *s)
{
	if (s->mode == STORE_THROUGH)
		return 0;
	end_link(s);
	if (!s->whole)
		return -EUCLEAN;
	if (store_failing(s))
		return -ENOSPC;
	if (s->mode == STORE_BACKUP) /* of that one nothing is whole */
		memset(&s->open, 0, sizeof(s->open));
	write_layers(s, s->layers);
	apply(s->disk, &s->open);
	memset(&s->open, 0, sizeof(s->open));
	store_sync(s);
	s->mode = STORE_THROUGH;
	s->committed = s->epoch;
	s->anew = true;
	s->exact = false;
	return 0;
}

int store_go_back(struct store *s, uint64_t epoch)
{
	size_t n = 0;

	if (epoch < s->committed || epoch > s->epoch)
		return -ENOENT;
	if (store_failing(s))
		return -ENOSPC;
	while (n < s->layers && s->layer[n].epoch <= epoch)
		n++;
	write_layers(s, n);
	s->layers = s->journalled = s->synced = 0;
	memset(&s->open, 0, sizeof(s->open));
	s->epoch = s->committed = s->settled = epoch;
	s->anew = false;
	return 0;
}

int store_takeover(struct store *s, uint64_t epoch)
{
	int rc;

	if (s->mode == STORE_HELD)
		return -EBUSY;
	if (!s->exact)
		return -ENOENT;
	if (!s->whole)
		return -EUCLEAN;
	end_link(s);
	rc = store_go_back(s, epoch);
	if (rc == 0)
		s->mode = STORE_HELD;
	return rc;
}

int store_discard(struct store *s)
{
	if (s->mode == STORE_THROUGH)
		return 0;
	end_link(s);
	return store_go_back(s, s->committed);
}

/* ---- its life ---- */

/* What the journal has is written, up to that epoch if there is one whose memory is here. */
void store_start(struct store *s, uint64_t epoch)
{
	size_t n = 0;

	while (n < s->layers && (epoch == 0 || s->layer[n].epoch <= epoch))
		n++;
	write_layers(s, n);
	s->layers = s->journalled = s->synced = 0;
	s->epoch = s->committed = s->settled;
	s->up = s->anew = s->exact = true;
	s->life++;
	s->mode = s->whole ? STORE_THROUGH : STORE_BACKUP;
}

/* Only what is in the journal and on the disks is left. */
void store_dies(struct store *s)
{
	if (!s->up)
		return;
	s->up = s->is_told_of_pause = false;
	s->layers = s->journalled;
	end_link(s);
	store_asks_lost(s);
	memset(&s->open, 0, sizeof(s->open));
	s->hung_until = s->failing_until = 0;
	s->journalling = false;
}

static void lose_power(struct store *s)
{
	s->layers = s->synced + rnd(s->journalled - s->synced + 1);
	s->journalled = s->layers;
	for (unsigned int r = 0; r < DISK_REGIONS; r++)
		if (one_in(2))
			s->disk[r] = s->safe[r];
	/* What is there now stays. */
	memcpy(s->safe, s->disk, sizeof(s->safe));
}

void store_node_gone(struct node *n, bool power)
{
	store_dies(&stores[n->id]);
	if (power)
		lose_power(&stores[n->id]);
}

void store_reset(void)
{
	store_asks_clear();
	links_clear();
	for (int i = 0; i < 2; i++) {
		struct store *s = &stores[i];

		free(s->layer);
		memset(s, 0, sizeof(*s));
		s->n = &nodes[i];
		s->whole = s->anew = true;
		/* The guest was installed on node a. */
		for (unsigned int r = 0; i == 1 && r < DISK_REGIONS; r++)
			s->disk[r] = s->safe[r] = one_in(3) ? 0 : DISK_GARBAGE;
	}
}

/* ---- the guest's requests ---- */

static struct store *answering(const struct node *n)
{
	struct store *s = &stores[n->id];

	return s->up && s->hung_until <= world.now ? s : NULL;
}

bool disk_read(const struct node *n, unsigned int region, uint64_t *out)
{
	const struct store *s = answering(n);

	if (s != NULL)
		*out = store_read_at(s, UINT64_MAX, region);
	return s != NULL;
}

bool disk_load(const struct node *n, uint64_t *out)
{
	const struct store *s = &stores[n->id];

	for (unsigned int r = 0; r < DISK_REGIONS; r++)
		out[r] = store_read_at(s, UINT64_MAX, r);
	return s->up;
}

void disk_durable(const struct node *n, uint64_t *out)
{
	const struct store *s = &stores[n->id];

	memcpy(out, s->safe, sizeof(s->safe));
	for (size_t i = 0; i < s->synced; i++)
		apply(out, &s->layer[i]);
}

bool disk_write(const struct node *n, unsigned int region, uint64_t value)
{
	struct store *s = answering(n);

	if (s == NULL)
		return false;
	s->count++;
	if (s->mode == STORE_THROUGH)
		s->disk[region] = value;
	else
		store_put(&s->open, region, value);
	if (s->copying)
		s->todo |= 1u << region;
	if (s->link != NULL)
		link_wake(s->link);
	return true;
}

bool disk_flush(const struct node *n)
{
	struct store *s = answering(n);

	if (s != NULL)
		s->count++;
	if (s != NULL && s->mode == STORE_THROUGH)
		store_sync(s);
	else if (s != NULL)
		s->open.flushed = true;
	return s != NULL;
}

/* ---- when all is well ---- */

bool disks_whole(const struct node *n)
{
	return stores[n->id].whole;
}

/* The backup's disks, against the primary's at the same epoch. */
bool disks_equal(const struct node *primary)
{
	const struct store *p = &stores[primary->id];
	const struct store *b = &stores[!primary->id];

	if (!b->whole || b->mode != STORE_BACKUP || b->epoch < p->committed)
		return false;
	for (unsigned int r = 0; r < DISK_REGIONS; r++)
		if (store_read_at(p, b->epoch, r) != store_read_at(b, b->epoch, r))
			return false;
	return true;
}

void disks_calm(void)
{
	for (int i = 0; i < 2; i++) {
		stores[i].failing_until = 0;
		if (stores[i].hung_until < world.now + FOR_EVER / 2)
			stores[i].hung_until = 0;
	}
}
