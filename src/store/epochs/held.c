/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "held.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

/* A second index into a layer's chunks, of its newer writes. */
struct cut {
	struct layer *of;
	struct extents *disks[]; /* NULL: none */
};

/* One epoch.  Its data lie in chunks that are given back as a whole: what is
 * overwritten in the same epoch takes no new room where it lies in one piece, and
 * otherwise waits for the epoch's end. */
struct layer {
	TAILQ_ENTRY(layer) entry;
	struct held_epoch info;
	struct layer *part;  /* the next one of the same epoch, or NULL */
	struct layer *first; /* part of it, which has the chunks of all */
	unsigned int keepers;
	bool gone; /* for all but them */
	uint64_t charged;
	uint64_t end;	      /* the position at its seal */
	struct cut *uncut;    /* since the last held_cut(); NULL: all of it */
	struct chunk *chunks; /* the one that is being filled first */
	struct extents *disks[];
};
TAILQ_HEAD(layers, layer);

struct held {
	unsigned int ndisks;
	struct layers layers; /* oldest first; the last one is open, and its parts */
	bool in_order;
	unsigned int nlayers;
	uint64_t last_epoch, position;
	struct chunks *room;
	uint64_t extents[HELD_DISKS_MAX]; /* of all layers */
};

static struct layer *open_layer(const struct held *h)
{
	return TAILQ_LAST(&h->layers, layers);
}

/* In order, each flush makes one.  They cannot be spilled, and every read walks them. */
static bool has_too_many_layers(const struct held *h)
{
	struct chunks_use use;

	if (h->nlayers <= HELD_LAYERS_MAX)
		return false;
	held_use(h, &use);
	return !use.valve;
}

static void cut_free(const struct held *h, struct cut *c)
{
	for (unsigned int i = 0; c != NULL && i < h->ndisks; i++)
		extents_free(c->disks[i]);
	free(c);
}

static int cut_put(void *cut, unsigned int disk, const struct extent *e)
{
	struct cut *c = cut;

	if (c->disks[disk] == NULL && (c->disks[disk] = extents_new()) == NULL)
		return -ENOMEM;
	return extents_put(c->disks[disk], e);
}

static void layer_free(struct held *h, struct layer *l)
{
	struct chunk *c;

	cut_free(h, l->uncut);
	while ((c = l->chunks) != NULL) {
		l->chunks = c->next;
		chunks_give(h->room, c);
	}
	chunks_charge(h->room, -(int64_t)l->charged);
	for (unsigned int i = 0; i < h->ndisks; i++) {
		if (l->disks[i] != NULL)
			h->extents[i] -= extents_count(l->disks[i]);
		extents_free(l->disks[i]);
	}
	h->nlayers--;
	free(l);
}

static struct layer *layer_new(struct held *h)
{
	struct layer *l = calloc(1, sizeof(*l) + h->ndisks * sizeof(l->disks[0]));

	if (l == NULL)
		return NULL;
	h->nlayers++;
	for (unsigned int i = 0; i < h->ndisks; i++) {
		l->disks[i] = extents_new();
		if (l->disks[i] == NULL) {
			layer_free(h, l);
			return NULL;
		}
	}
	l->first = l;
	return l;
}

struct held *held_new(unsigned int disks, const struct chunks_config *room)
{
	struct held *h = calloc(1, sizeof(*h));
	struct layer *l;

	assert(disks >= 1 && disks <= HELD_DISKS_MAX);
	if (h == NULL)
		return NULL;
	h->ndisks = disks;
	TAILQ_INIT(&h->layers);
	h->room = chunks_new(room);
	if (h->room == NULL || (l = layer_new(h)) == NULL) {
		chunks_free(h->room);
		free(h);
		return NULL;
	}
	TAILQ_INSERT_TAIL(&h->layers, l, entry);
	return h;
}

void held_in_order(struct held *h)
{
	h->in_order = true;
}

static void take_off(struct held *h, struct layer *l)
{
	TAILQ_REMOVE(&h->layers, l, entry);
	l->gone = true;
	if (l->keepers == 0)
		layer_free(h, l);
}

void held_free(struct held *h)
{
	struct layer *l;

	if (h == NULL)
		return;
	while ((l = TAILQ_FIRST(&h->layers)) != NULL)
		take_off(h, l);
	chunks_free(h->room);
	free(h);
}

static uint64_t writes(const struct held *h, const struct layer *l)
{
	uint64_t n = 0;

	for (unsigned int i = 0; i < h->ndisks; i++)
		n += extents_count(l->disks[i]);
	return n;
}

static int put(struct held *h, unsigned int disk, const struct extent *e)
{
	struct layer *l = open_layer(h);
	size_t before = extents_count(l->disks[disk]), after;
	int rc = extents_put(l->disks[disk], e);

	if (rc != 0)
		return rc;
	if (l->uncut != NULL && cut_put(l->uncut, disk, e) != 0) { /* then all is handed out again */
		cut_free(h, l->uncut);
		l->uncut = NULL;
	}
	after = extents_count(l->disks[disk]);
	h->extents[disk] += after - before;
	/* Entries stay with their slabs until the epoch's end. */
	if (after > before) {
		uint64_t cost = (after - before) * EXTENT_COST;

		l->charged += cost;
		chunks_charge(h->room, (int64_t)cost);
	}
	return 0;
}

/* The commonest case of a busy disk: the same block once more.  What was cut off may be being read. */
static bool overwrite(struct layer *l, unsigned int disk, uint64_t offset,
		      const void *buf, size_t bytes)
{
	const struct extents *x = l->uncut != NULL ? l->uncut->disks[disk] : l->disks[disk];
	const struct extent *e = x == NULL ? NULL : extents_first(x, offset, bytes);

	if (e == NULL || e->kind != EXTENT_DATA || e->offset > offset ||
	    e->offset + e->bytes < offset + bytes)
		return false;
	memcpy(e->data + (offset - e->offset), buf, bytes);
	return true;
}

/* A chunk with room for at least a byte, in front of the open epoch's list. */
static struct chunk *filling(struct held *h)
{
	struct layer *l = open_layer(h)->first;
	struct chunk *c = l->chunks;

	if (c != NULL && c->used < CHUNK_BYTES)
		return c;
	c = chunks_take(h->room);
	if (c != NULL) {
		c->next = l->chunks;
		l->chunks = c;
	}
	return c;
}

int held_write(struct held *h, unsigned int disk, uint64_t offset,
	       const void *buf, size_t bytes)
{
	const uint8_t *from = buf;

	assert(disk < h->ndisks && bytes > 0 && bytes <= HELD_WRITE_MAX);
	if (overwrite(open_layer(h), disk, offset, buf, bytes))
		return 0;
	if (has_too_many_layers(h))
		return -EAGAIN;
	while (bytes > 0) {
		struct chunk *c = filling(h);
		struct extent e = { .offset = offset };
		int rc;

		if (c == NULL)
			return held_state(h) == CHUNKS_WAIT ? -EAGAIN : -ENOMEM;
		e.bytes = CHUNK_BYTES - c->used < bytes ? CHUNK_BYTES - c->used :
							  bytes;
		if (chunks_write(h->room, c, c->used, from, e.bytes) != 0) {
			c->used = CHUNK_BYTES; /* the spill file's: another one */
			continue;
		}
		e.kind = c->memory != NULL ? EXTENT_DATA : EXTENT_SPILLED;
		if (e.kind == EXTENT_DATA)
			e.data = c->memory + c->used;
		else
			e.at = c->at + c->used;
		rc = put(h, disk, &e);
		if (rc != 0)
			return rc;
		c->used += e.bytes;
		open_layer(h)->info.bytes += e.bytes;
		h->position += e.bytes;
		offset += e.bytes;
		from += e.bytes;
		bytes -= e.bytes;
	}
	return 0;
}

int held_zero(struct held *h, unsigned int disk, uint64_t offset, uint64_t bytes,
	      bool trim)
{
	struct extent e = {
		.offset = offset,
		.bytes = bytes,
		.kind = trim ? EXTENT_TRIM : EXTENT_ZERO,
	};

	assert(disk < h->ndisks && bytes > 0);
	/* It takes no chunk, but memory for its entry. */
	if (held_state(h) == CHUNKS_WAIT)
		return -EAGAIN;
	return put(h, disk, &e);
}

int held_flush(struct held *h)
{
	struct layer *l = open_layer(h), *next;

	l->info.flushed = true;
	if (!h->in_order || writes(h, l) == 0)
		return 0;
	next = layer_new(h);
	if (next == NULL)
		return -ENOMEM;
	next->info.flushed = true;
	next->first = l->first;
	l->part = next;
	TAILQ_INSERT_TAIL(&h->layers, next, entry);
	return 0;
}

bool held_any(const struct held *h, unsigned int disk)
{
	return h->extents[disk] != 0;
}

static int copy_out(const struct held *h, const struct extent *e,
		    uint64_t offset, void *buf, size_t bytes)
{
	uint64_t skip = offset - e->offset;

	if (e->kind == EXTENT_SPILLED)
		return chunks_read_spilled(h->room, e->at + skip, buf, bytes);
	if (e->kind == EXTENT_DATA)
		memcpy(buf, e->data + skip, bytes);
	else
		memset(buf, 0, bytes);
	return 0;
}

static int64_t read_from(const struct held *h, const struct layer *newest,
			 unsigned int disk, uint64_t offset, void *buf, size_t bytes,
			 bool *here)
{
	*here = false;
	if (!held_any(h, disk))
		return (int64_t)bytes;
	for (const struct layer *l = newest; l != NULL;
	     l = TAILQ_PREV(l, layers, entry)) {
		const struct extent *e = extents_first(l->disks[disk], offset, bytes);
		uint64_t left;
		int rc;

		if (e == NULL)
			continue;
		if (e->offset > offset) { /* older epochs answer up to there */
			bytes = (size_t)(e->offset - offset);
			continue;
		}
		left = e->offset + e->bytes - offset;
		if (bytes > left)
			bytes = (size_t)left;
		rc = copy_out(h, e, offset, buf, bytes);
		*here = true;
		return rc != 0 ? rc : (int64_t)bytes;
	}
	return (int64_t)bytes;
}

int64_t held_read(const struct held *h, unsigned int disk, uint64_t offset,
		  void *buf, size_t bytes, bool *here)
{
	return read_from(h, open_layer(h), disk, offset, buf, bytes, here);
}

int64_t held_read_at(const struct held *h, uint64_t epoch, unsigned int disk,
		     uint64_t offset, void *buf, size_t bytes, bool *here)
{
	const struct layer *l = TAILQ_PREV(open_layer(h), layers, entry);

	while (l != NULL && (l->info.epoch > epoch || l->info.epoch == 0))
		l = TAILQ_PREV(l, layers, entry);
	return read_from(h, l, disk, offset, buf, bytes, here);
}

bool held_open_overlaps(const struct held *h, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	for (const struct layer *l = open_layer(h); l != NULL && l->info.epoch == 0;
	     l = TAILQ_PREV(l, layers, entry))
		if (extents_first(l->disks[disk], offset, bytes) != NULL)
			return true;
	return false;
}

bool held_overlaps(const struct held *h, unsigned int disk, uint64_t offset, uint64_t bytes)
{
	for (const struct layer *l = open_layer(h); l != NULL; l = TAILQ_PREV(l, layers, entry))
		if (extents_first(l->disks[disk], offset, bytes) != NULL)
			return true;
	return false;
}

int held_seal(struct held *h, uint64_t epoch, struct held_epoch *out)
{
	struct layer *l, *next;

	if (epoch <= h->last_epoch)
		return -EINVAL;
	next = layer_new(h);
	if (next == NULL)
		return -ENOMEM;
	*out = (struct held_epoch){ .epoch = epoch };
	for (l = open_layer(h); l != NULL && l->info.epoch == 0;
	     l = TAILQ_PREV(l, layers, entry)) {
		l->info.epoch = epoch;
		l->end = h->position;
		out->extents += writes(h, l);
		out->bytes += l->info.bytes;
		out->flushed |= l->info.flushed;
	}
	for (l = open_layer(h); l != NULL && l->info.epoch == epoch;
	     l = TAILQ_PREV(l, layers, entry))
		l->info = *out;
	h->last_epoch = epoch;
	TAILQ_INSERT_TAIL(&h->layers, next, entry);
	return 0;
}

static struct layer *find(const struct held *h, uint64_t epoch)
{
	struct layer *l;

	TAILQ_FOREACH(l, &h->layers, entry)
		if (l->info.epoch == epoch && epoch != 0)
			return l;
	return NULL;
}

int held_commit(struct held *h, uint64_t epoch)
{
	struct layer *l = find(h, epoch);

	if (l == NULL)
		return -ENOENT;
	while (l->part != NULL)
		l = l->part;
	for (; l != NULL; l = TAILQ_PREV(l, layers, entry))
		l->info.committed = true;
	return 0;
}

bool held_next(const struct held *h, uint64_t after, struct held_epoch *out)
{
	struct layer *l;

	TAILQ_FOREACH(l, &h->layers, entry)
		if (l->info.epoch > after) {
			*out = l->info;
			return true;
		}
	return false;
}

int held_drop(struct held *h, uint64_t epoch)
{
	struct layer *l = TAILQ_FIRST(&h->layers);

	if (l->info.epoch != epoch || !l->info.committed)
		return -EINVAL;
	while (l->info.epoch == epoch) { /* the open one has 0 */
		take_off(h, l);
		l = TAILQ_FIRST(&h->layers);
	}
	return 0;
}

int held_discard(struct held *h)
{
	struct layer *l, *before, *fresh = layer_new(h);
	uint64_t counted = UINT64_MAX;
	int gone = 0;

	if (fresh == NULL)
		return -ENOMEM;
	for (l = open_layer(h); l != NULL && !l->info.committed; l = before) {
		before = TAILQ_PREV(l, layers, entry);
		if (writes(h, l) != 0 && l->info.epoch != counted) {
			counted = l->info.epoch;
			gone++;
		}
		take_off(h, l);
	}
	TAILQ_INSERT_TAIL(&h->layers, fresh, entry);
	return gone;
}

int held_discard_open(struct held *h)
{
	struct layer *fresh = layer_new(h), *l;

	if (fresh == NULL)
		return -ENOMEM;
	while ((l = open_layer(h)) != NULL && l->info.epoch == 0)
		take_off(h, l);
	TAILQ_INSERT_TAIL(&h->layers, fresh, entry);
	return 0;
}

void held_forget(struct held *h)
{
	struct layer *l;

	while ((l = TAILQ_FIRST(&h->layers))->info.epoch != 0)
		take_off(h, l);
}

static int walk_part(const struct held *h, const struct layer *l, run_fn *fn, void *ctx)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < h->ndisks; i++)
		rc = runs_walk(l->disks[i], h->room, i, fn, ctx);
	return rc;
}

int held_walk_kept(const struct held *h, const struct layer *l, run_fn *fn, void *ctx)
{
	const struct run barrier = { .kind = (enum extent_kind)RUN_BARRIER };
	int rc = walk_part(h, l, fn, ctx);

	while (rc == 0 && (l = l->part) != NULL) {
		rc = fn(ctx, &barrier);
		if (rc == 0)
			rc = walk_part(h, l, fn, ctx);
	}
	return rc;
}

int held_walk(const struct held *h, uint64_t epoch, run_fn *fn, void *ctx)
{
	const struct layer *l = find(h, epoch);

	return l == NULL ? -ENOENT : held_walk_kept(h, l, fn, ctx);
}

static int walk_ranges(const struct held *h, const struct layer *l, run_fn *fn, void *ctx)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < h->ndisks; i++)
		rc = runs_walk_ranges(l->disks[i], i, fn, ctx);
	return rc;
}

int held_walk_many(const struct held *h, uint64_t after, uint64_t until, bool data,
		   run_fn *fn, void *ctx)
{
	const struct layer *l;
	int rc;

	/* Ends at `until`: what is behind it may be changing. */
	for (l = TAILQ_FIRST(&h->layers); l != NULL; l = TAILQ_NEXT(l, entry)) {
		if (l->info.epoch > after && l->info.epoch <= until &&
		    (!data || l->first == l)) {
			rc = data ? held_walk_kept(h, l, fn, ctx) :
				    walk_ranges(h, l, fn, ctx);
			if (rc != 0)
				return rc;
		}
		if (l->info.epoch >= until && l->part == NULL)
			return 0;
	}
	return -ENOENT;
}

int held_walk_all(const struct held *h, run_fn *fn, void *ctx)
{
	const struct layer *l;
	int rc = 0;

	for (l = TAILQ_FIRST(&h->layers); rc == 0 && l != NULL; l = TAILQ_NEXT(l, entry))
		if (l->first == l)
			rc = held_walk_kept(h, l, fn, ctx);
	return rc;
}

const struct layer *held_keep(struct held *h, uint64_t after, struct held_epoch *out)
{
	struct layer *l;

	TAILQ_FOREACH(l, &h->layers, entry)
		if (l->info.epoch > after) {
			for (struct layer *p = l; p != NULL; p = p->part)
				p->keepers++;
			*out = l->info;
			return l;
		}
	return NULL;
}

void held_give_back(struct held *h, const struct layer *kept)
{
	struct layer *l = (struct layer *)(uintptr_t)kept, *next; /* ours */

	for (; l != NULL; l = next) {
		next = l->part;
		if (--l->keepers == 0 && l->gone)
			layer_free(h, l);
	}
}

struct each {
	held_fn *fn;
	void *ctx;
	unsigned int disk;
};

static int each_extent(void *ctx, const struct extent *e)
{
	const struct each *v = ctx;

	return v->fn(v->ctx, v->disk, e);
}

static int each_of_layer(const struct held *h, const struct layer *l, held_fn *fn, void *ctx)
{
	struct each v = { .fn = fn, .ctx = ctx };
	int rc = 0;

	for (v.disk = 0; rc == 0 && v.disk < h->ndisks; v.disk++)
		rc = extents_walk(l->disks[v.disk], each_extent, &v);
	return rc;
}

int held_each(const struct held *h, held_fn *fn, void *ctx)
{
	const struct layer *l;
	int rc = 0;

	for (l = TAILQ_FIRST(&h->layers); rc == 0 && l != NULL; l = TAILQ_NEXT(l, entry))
		rc = each_of_layer(h, l, fn, ctx);
	return rc;
}

uint64_t held_position(const struct held *h)
{
	return h->position;
}

uint64_t held_layer_end(const struct layer *l)
{
	return l->end;
}

static struct cut *cut_new(const struct held *h, struct layer *l)
{
	struct cut *c = calloc(1, sizeof(*c) + h->ndisks * sizeof(c->disks[0]));

	if (c != NULL)
		c->of = l;
	return c;
}

int held_cut(struct held *h, bool all, struct cut **out)
{
	struct layer *l = open_layer(h);
	struct cut *c = l->uncut, *next = cut_new(h, l);

	assert(!h->in_order);
	if (next == NULL)
		return -ENOMEM;
	if (all || c == NULL) {
		c = cut_new(h, l);
		if (c == NULL || each_of_layer(h, l, cut_put, c) != 0) {
			cut_free(h, c);
			cut_free(h, next);
			return -ENOMEM;
		}
		cut_free(h, l->uncut);
	}
	l->uncut = next;
	l->keepers++;
	*out = c;
	return 0;
}

int held_walk_cut(const struct held *h, const struct cut *c, run_fn *fn, void *ctx)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < h->ndisks; i++)
		if (c->disks[i] != NULL)
			rc = runs_walk(c->disks[i], h->room, i, fn, ctx);
	return rc;
}

void held_free_cut(struct held *h, struct cut *c)
{
	const struct layer *l = c->of;

	cut_free(h, c);
	held_give_back(h, l);
}

int held_walk_uncut(const struct held *h, const struct layer *l, run_fn *fn, void *ctx)
{
	return l->uncut != NULL ? held_walk_cut(h, l->uncut, fn, ctx) :
				  held_walk_kept(h, l, fn, ctx);
}

bool held_any_at(const struct held *h, uint64_t epoch, unsigned int disk)
{
	const struct layer *l;

	TAILQ_FOREACH(l, &h->layers, entry)
		if (l->info.epoch != 0 && l->info.epoch <= epoch &&
		    extents_count(l->disks[disk]) > 0)
			return true;
	return false;
}

bool held_uncommitted(const struct held *h)
{
	const struct layer *l;

	TAILQ_FOREACH(l, &h->layers, entry)
		if (!l->info.committed && writes(h, l) > 0)
			return true;
	return false;
}

int held_restart(struct held *h, uint64_t epoch)
{
	const struct layer *l = open_layer(h);

	while (l != NULL && l->info.epoch == 0)
		l = TAILQ_PREV(l, layers, entry);
	if (l != NULL && l->info.epoch > epoch)
		return -EBUSY;
	h->last_epoch = epoch;
	return 0;
}

uint64_t held_sealed_bytes(const struct held *h)
{
	const struct layer *l;
	uint64_t bytes = 0;

	TAILQ_FOREACH(l, &h->layers, entry)
		bytes += l->info.epoch != 0 ? l->info.bytes : 0;
	return bytes;
}

void held_valve(struct held *h, bool open)
{
	chunks_valve(h->room, open);
}

enum chunks_state held_state(const struct held *h)
{
	return has_too_many_layers(h) ? CHUNKS_WAIT : chunks_state(h->room);
}

void held_use(const struct held *h, struct chunks_use *out)
{
	chunks_use(h->room, out);
}

struct chunks *held_room(struct held *h)
{
	return h->room;
}
