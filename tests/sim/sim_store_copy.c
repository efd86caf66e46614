/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_store_copy.c - what two stores say to each other, as store_frames.h has it.
 *
 * The backup's tells what stands in its regions, so that no map is needed here to know
 * what differs: maps are the business of store_sim.
 */
#include <stdlib.h>
#include <string.h>

#include "sim_store.h"

enum what { HAVE = 0, READY, BASE, BASED, WRITES, LAST };

static void put_words(struct disk_link *l, unsigned int type, const struct words *w)
{
	/* Real ones are up to 128 KiB, and fill a connection. */
	static uint8_t frame[sizeof(*w) + 60000];
	size_t more = type == STORE_FRAME_DATA && one_in(8) ? rnd(60000) : rnd(100);

	memcpy(frame, w, sizeof(*w));
	link_say(l, type, w->epoch, frame, sizeof(*w) + more);
}

static bool get_words(struct disk_link *l, struct words *w)
{
	struct message *m = message_take(&l->in);

	if (m == NULL)
		return false;
	memset(w, 0, sizeof(*w));
	if (m->type == STORE_FRAME_COPY)
		l->c.copy_wanted = true;
	else if (m->bytes < sizeof(*w))
		violate("store: %s was handed half a frame", l->node->name);
	else
		memcpy(w, m->payload, sizeof(*w));
	free(m);
	return true;
}

/* ---- the primary's ---- */

static void decide(struct disk_link *l, const struct words *have)
{
	struct store *s = l->store;
	struct copying *c = &l->c;

	if (s->mode == STORE_BACKUP) {
		link_fail(l, "no guest runs here to be sent");
		return;
	}
	c->direct = s->mode == STORE_THROUGH || s->first == 0 || s->pair == 0 ||
		    have->pair != s->pair || have->epoch != l->memory ||
		    l->memory < s->first || l->memory < s->committed ||
		    l->memory > s->epoch;
	if (c->direct) {
		s->todo = (uint32_t)rnd(1u << DISK_REGIONS);
		for (unsigned int r = 0; r < DISK_REGIONS; r++)
			if (store_read_at(s, UINT64_MAX, r) != have->value[r])
				s->todo |= 1u << r;
		s->first = 0;
		s->copying = true;
	} else {
		c->sent = l->memory;
		c->merge = s->epoch;
	}
	c->planned = true;
	say("%s: store: the backup has epoch %llu: %s", l->node->name,
	    (unsigned long long)l->memory, c->direct ? "copied over" : "gone on from");
	link_say(l, STORE_FRAME_PLAN, c->direct, NULL, 0);
}

static void hear_backup(struct disk_link *l, const struct words *w)
{
	if (l->c.planned)
		return; /* BASED, or COPY */
	if (w->what == HAVE)
		l->have = *w;
	else
		decide(l, &l->have);
}

/* Some of these regions, as of that epoch. */
static uint32_t send_some(struct disk_link *l, uint32_t regions, uint64_t epoch)
{
	struct words w = { .what = WRITES };

	for (unsigned int r = 0; r < DISK_REGIONS; r++)
		if ((regions & 1u << r) != 0 && (w.mask == 0 || one_in(2))) {
			w.mask |= 1u << r;
			w.value[r] = store_read_at(l->store, epoch, r);
		}
	put_words(l, STORE_FRAME_DATA, &w);
	return regions & ~(uint32_t)w.mask;
}

static void send_base(struct disk_link *l)
{
	struct words w = { .what = BASE };

	l->c.based = true;
	put_words(l, STORE_FRAME_DATA, &w);
}

static void copy_some(struct disk_link *l)
{
	struct store *s = l->store;

	if (!l->c.based) {
		send_base(l);
	} else if (s->copying && s->todo != 0 && !one_in(16)) {
		s->todo = send_some(l, s->todo, UINT64_MAX);
	} else {
		l->c.copy_wanted = false;
		link_say(l, STORE_FRAME_COPIED, s->todo, NULL, 0);
	}
}

/* The next epoch to be sent; 0: none. */
static uint64_t next_epoch(const struct disk_link *l)
{
	const struct store *s = l->store;
	const struct copying *c = &l->c;

	if (s->copying)
		return 0;
	if (c->direct && !c->first_sent)
		return s->first;
	for (size_t i = 0; i < s->layers; i++)
		if (s->layer[i].epoch > c->sent && s->layer[i].epoch > c->merge)
			return s->layer[i].epoch;
	return 0;
}

static void begin_epoch(struct disk_link *l, uint64_t epoch)
{
	const struct store *s = l->store;
	struct copying *c = &l->c;

	c->sending = epoch;
	c->left = c->direct && !c->first_sent ? s->todo : 0;
	c->flushed = false;
	if (c->direct && !c->first_sent)
		return;
	if (s->settled > c->sent)
		violate("S9: %s commits epoch %llu, which the backup cannot have",
			l->node->name, (unsigned long long)s->settled);
	for (size_t i = 0; i < s->layers; i++)
		if (s->layer[i].epoch > c->sent && s->layer[i].epoch <= epoch) {
			c->left |= s->layer[i].mask;
			c->flushed |= s->layer[i].flushed;
		}
}

static void send_epoch(struct disk_link *l)
{
	struct copying *c = &l->c;
	struct words w = { .epoch = c->sending, .what = LAST, .flushed = c->flushed,
			   .first = c->direct && !c->first_sent };

	if (w.first && !c->based) {
		send_base(l);
	} else if (c->left != 0) {
		c->left = send_some(l, c->left, c->sending);
	} else {
		if (w.first)
			l->store->pair = 1 + rnd(UINT64_MAX - 1);
		w.pair = l->store->pair;
		put_words(l, STORE_FRAME_END, &w);
		c->first_sent = true;
		c->sent = c->sending;
		c->sending = 0;
	}
}

/* The model sends those writes again with their epoch. */
static bool may_stream(const struct disk_link *l)
{
	const struct store *s = l->store;

	return l->c.first_sent && l->c.sent == s->epoch && s->open.mask != 0;
}

static bool send_step(struct disk_link *l)
{
	struct copying *c = &l->c;
	struct words w;
	uint64_t epoch;

	/* It reads whatever comes, also while it cannot write. */
	if (get_words(l, &w)) {
		hear_backup(l, &w);
		return true;
	}
	if (!c->planned || link_full(l))
		return false;
	if (c->sending == 0 && (epoch = next_epoch(l)) != 0)
		begin_epoch(l, epoch);
	if (c->sending != 0)
		send_epoch(l);
	else if (c->copy_wanted)
		copy_some(l);
	else if (may_stream(l) && one_in(2))
		send_some(l, l->store->open.mask, UINT64_MAX);
	else
		return false;
	return true;
}

/* ---- the backup's ---- */

static bool become_backup(struct disk_link *l)
{
	struct store *s = l->store;
	struct words w = { .what = HAVE };
	uint64_t epoch = s->committed;

	if (s->mode == STORE_HELD && (s->open.mask != 0 || s->epoch > epoch)) {
		link_fail(l, "the guest's writes are held here");
		return false;
	}
	if (l->memory > epoch && l->memory <= s->epoch)
		epoch = l->memory;
	if (store_go_back(s, epoch) < 0) {
		link_fail(l, "the disks cannot be written");
		return false;
	}
	s->mode = STORE_BACKUP;
	s->first = 0;
	w.epoch = s->whole && s->exact ? s->epoch : 0;
	w.pair = s->pair;
	memcpy(w.value, s->disk, sizeof(w.value));
	l->c.began = true;
	put_words(l, STORE_FRAME_STATE, &w);
	w.what = READY;
	put_words(l, STORE_FRAME_STATE, &w);
	return true;
}

static void take_writes(struct disk_link *l, const struct words *w)
{
	struct store *s = l->store;

	if (!l->c.copy && (!s->whole || !s->exact))
		link_fail(l, "writes come without a copy before them");
	for (unsigned int r = 0; r < DISK_REGIONS; r++)
		if ((w->mask & 1u << r) != 0 && l->c.copy)
			s->disk[r] = w->value[r];
		else if ((w->mask & 1u << r) != 0)
			store_put(&s->open, r, w->value[r]);
}

static void take_end(struct disk_link *l, const struct words *w)
{
	struct store *s = l->store;

	if (w->first != l->c.copy || (!l->c.copy && w->epoch <= s->epoch)) {
		link_fail(l, "an epoch out of order");
	} else if (l->c.copy) {
		l->c.copy = false;
		s->epoch = s->committed = s->settled = w->epoch;
		s->pair = w->pair;
		s->whole = s->exact = true;
		s->anew = false;
		store_sync(s);
		link_say(l, STORE_FRAME_TAKEN, w->epoch, NULL, 0);
	} else {
		l->c.taken[l->c.ntaken++] = w->epoch;
		store_seal_taken(s, w->epoch, w->flushed);
	}
}

static void take(struct disk_link *l, const struct words *w)
{
	struct words based = { .what = BASED };

	switch (w->what) {
	case BASE:
		l->c.copy = true;
		l->store->whole = false;
		put_words(l, STORE_FRAME_STATE, &based);
		break;
	case WRITES: take_writes(l, w); break;
	case LAST: take_end(l, w); break;
	default: violate("store: %s is told what no primary's says", l->node->name);
	}
}

/* 1: told; 0: nothing to tell; -1: the link is over. */
static int tell_taken(struct disk_link *l)
{
	struct copying *c = &l->c;

	if (c->ntaken == 0)
		return 0;
	if (store_failing(l->store)) {
		link_fail(l, "epochs cannot be written to the journal");
		return -1;
	}
	if (store_journalled(l->store, c->taken[0]) != 0)
		return 0;
	link_say(l, STORE_FRAME_TAKEN, c->taken[0], NULL, 0);
	memmove(c->taken, c->taken + 1, --c->ntaken * sizeof(c->taken[0]));
	return 1;
}

static bool take_step(struct disk_link *l)
{
	struct words w;
	int told;

	if (!l->c.began)
		return become_backup(l);
	if (link_full(l))
		return false; /* its thread waits for room, and reads nothing */
	told = tell_taken(l);
	if (told != 0)
		return told > 0;
	if (l->c.ntaken == TAKEN_MAX || !get_words(l, &w))
		return false;
	take(l, &w);
	return !l->over;
}

bool copy_step(struct disk_link *l)
{
	return l->role == STORE_FRAME_SEND ? send_step(l) : take_step(l);
}
