/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "extents.h"

#include <assert.h>
#include <errno.h>
#include <search.h>
#include <stdlib.h>

#define SLAB_NODES 126

struct node {
	struct extent e; /* first: the tree's keys point here */
	struct node *next_free;
};

struct slab {
	struct slab *next;
	struct node nodes[SLAB_NODES];
};

struct extents {
	void *root; /* of tsearch() */
	size_t count;
	struct slab *slabs;
	struct node *free;
};

_Static_assert(sizeof(struct node) + 32 /* a node of tsearch() */ <= EXTENT_COST,
	       "an entry costs more than it is said to");

static uint64_t end_of(const struct extent *e)
{
	return e->offset + e->bytes;
}

static int compare(const void *a, const void *b)
{
	const struct extent *x = a, *y = b;

	if (end_of(x) <= y->offset)
		return -1;
	return end_of(y) <= x->offset ? 1 : 0;
}

struct extents *extents_new(void)
{
	return calloc(1, sizeof(struct extents));
}

static void no_free(void *node)
{
	(void)node; /* the slabs own it */
}

void extents_free(struct extents *x)
{
	struct slab *s;

	if (x == NULL)
		return;
	tdestroy(x->root, no_free);
	while ((s = x->slabs) != NULL) {
		x->slabs = s->next;
		free(s);
	}
	free(x);
}

static struct node *node_new(struct extents *x)
{
	struct node *n;

	if (x->free == NULL) {
		struct slab *s = malloc(sizeof(*s));

		if (s == NULL)
			return NULL;
		s->next = x->slabs;
		x->slabs = s;
		for (size_t i = 0; i < SLAB_NODES; i++) {
			s->nodes[i].next_free = x->free;
			x->free = &s->nodes[i];
		}
	}
	n = x->free;
	x->free = n->next_free;
	return n;
}

static void node_free(struct extents *x, struct node *n)
{
	n->next_free = x->free;
	x->free = n;
}

/* Where nothing is. */
static int insert(struct extents *x, const struct extent *e)
{
	struct node *n = node_new(x);
	void *node;

	if (n == NULL)
		return -ENOMEM;
	n->e = *e;
	node = tsearch(&n->e, &x->root, compare);
	if (node == NULL) {
		node_free(x, n);
		return -ENOMEM;
	}
	assert(*(struct extent **)node == &n->e);
	x->count++;
	return 0;
}

static void take_out(struct extents *x, struct extent *e)
{
	tdelete(e, &x->root, compare);
	node_free(x, (struct node *)e);
	x->count--;
}

static struct extent *first(const struct extents *x, uint64_t offset,
			    uint64_t bytes)
{
	struct extent probe = { .offset = offset, .bytes = bytes };
	struct extent *found = NULL;
	void *node;

	/* The tree says one that is touched; is there another before it? */
	while (probe.bytes > 0 &&
	       (node = tfind(&probe, &x->root, compare)) != NULL) {
		found = *(struct extent **)node;
		probe.bytes = found->offset > offset ? found->offset - offset : 0;
	}
	return found;
}

const struct extent *extents_first(const struct extents *x, uint64_t offset,
				   uint64_t bytes)
{
	return first(x, offset, bytes);
}

/* Changing an entry's ends in place keeps the order, as long as none overlap. */
static void cut_front(struct extent *e, uint64_t bytes)
{
	e->offset += bytes;
	e->bytes -= bytes;
	if (e->kind == EXTENT_DATA)
		e->data += bytes;
	else if (e->kind == EXTENT_SPILLED)
		e->at += bytes;
}

/* In the middle of `old`, of which something stays on either side. */
static int split(struct extents *x, struct extent *old, const struct extent *e)
{
	struct extent was = *old, right = *old;
	int rc;

	cut_front(&right, end_of(e) - old->offset);
	old->bytes = e->offset - old->offset;
	rc = insert(x, &right);
	if (rc == 0) {
		rc = insert(x, e);
		if (rc != 0)
			take_out(x, first(x, right.offset, right.bytes));
	}
	if (rc != 0)
		*old = was;
	return rc;
}

int extents_put(struct extents *x, const struct extent *e)
{
	struct extent *left = NULL, *right = NULL, *whole = NULL, *o;
	struct extent left_was, right_was;
	uint64_t at = e->offset, end = end_of(e);
	int rc;

	assert(e->bytes > 0 && end > e->offset);
	o = first(x, at, e->bytes);
	if (o != NULL && o->offset < at) {
		if (end_of(o) > end)
			return split(x, o, e);
		left = o;
		left_was = *o;
		left->bytes = at - left->offset;
	}
	while (at < end && (o = first(x, at, end - at)) != NULL) {
		at = end_of(o);
		if (at > end) {
			right = o;
			right_was = *o;
			cut_front(right, end - right->offset);
		} else if (whole == NULL) {
			whole = o;
		} else {
			take_out(x, o);
		}
	}
	/* What was covered whole lends its entry: nothing can fail from where
	 * something was taken out. */
	if (whole != NULL) {
		*whole = *e;
		return 0;
	}
	rc = insert(x, e);
	if (rc != 0 && left != NULL)
		*left = left_was;
	if (rc != 0 && right != NULL)
		*right = right_was;
	return rc;
}

size_t extents_count(const struct extents *x)
{
	return x->count;
}

struct walk {
	extents_fn *fn;
	void *ctx;
	int rc;
};

static void visit(const void *node, VISIT when, void *closure)
{
	struct walk *w = closure;

	if (w->rc == 0 && (when == postorder || when == leaf))
		w->rc = w->fn(w->ctx, *(const struct extent *const *)node);
}

int extents_walk(const struct extents *x, extents_fn *fn, void *ctx)
{
	struct walk w = { .fn = fn, .ctx = ctx };

	twalk_r(x->root, visit, &w);
	return w.rc;
}
