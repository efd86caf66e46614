/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "past.h"

#include <stdlib.h>
#include <string.h>

struct copy {
	uint32_t users;
	uint8_t page[GUEST_PAGE];
};

struct kept_page {
	uint64_t va;
	struct copy *copy;
};

struct moment {
	uint64_t taken_ns;
	struct kept_page *page; /* by address */
	size_t n, room;
};

struct remembered {
	uint64_t mm, stack; /* 0: free */
	uint64_t taken_ns;
	struct moment moment[PAST_KEPT]; /* the newest first */
};

struct pin {
	uint64_t mm, stack, va;
	struct copy *copy; /* NULL: free */
};

struct past {
	struct pin pin[PAST_PINS_MAX];
	unsigned int pins; /* ever made */
	struct remembered program[PAST_PROGRAMS_MAX];
	uint64_t bytes;
};

struct past *past_new(void)
{
	return calloc(1, sizeof(struct past));
}

static void release(struct past *p, struct copy **c)
{
	if (*c != NULL && --(*c)->users == 0) {
		free(*c);
		p->bytes -= sizeof(struct copy);
	}
	*c = NULL;
}

static void forget_moment(struct past *p, struct moment *m)
{
	for (size_t i = 0; i < m->n; i++)
		release(p, &m->page[i].copy);
	free(m->page);
	*m = (struct moment){ .n = 0 };
}

static void forget(struct past *p, struct remembered *r)
{
	for (int i = 0; i < PAST_KEPT; i++)
		forget_moment(p, &r->moment[i]);
	*r = (struct remembered){ .mm = 0 };
}

void past_free(struct past *p)
{
	for (int i = 0; p != NULL && i < PAST_PROGRAMS_MAX; i++)
		forget(p, &p->program[i]);
	for (int i = 0; p != NULL && i < PAST_PINS_MAX; i++)
		release(p, &p->pin[i].copy);
	free(p);
}

void past_forget_before(struct past *p, uint64_t ns)
{
	for (int i = 0; i < PAST_PROGRAMS_MAX; i++)
		if (p->program[i].taken_ns < ns)
			forget(p, &p->program[i]);
}

uint64_t past_bytes(const struct past *p)
{
	return p->bytes;
}

static const struct remembered *find(const struct past *p, const struct program *of)
{
	for (int i = 0; i < PAST_PROGRAMS_MAX; i++)
		if (p->program[i].mm == of->mm && p->program[i].stack == of->stack)
			return &p->program[i];
	return NULL;
}

/* Its own, or a free one, or the oldest. */
static struct remembered *place(struct past *p, const struct program *of)
{
	struct remembered *r = (struct remembered *)(uintptr_t)find(p, of);

	if (r != NULL)
		return r;
	r = &p->program[0];
	for (int i = 1; i < PAST_PROGRAMS_MAX && r->mm != 0; i++)
		if (p->program[i].mm == 0 || p->program[i].taken_ns < r->taken_ns)
			r = &p->program[i];
	forget(p, r);
	r->mm = of->mm;
	r->stack = of->stack;
	return r;
}

struct taking {
	struct past *past;
	const struct moment *last;
	size_t at; /* in it */
	struct moment new;
	unsigned int pages;
	void (*between)(void *ctx);
	void *ctx;
};

static struct copy *copy_of(struct taking *t, uint64_t va, const uint8_t *page)
{
	const struct moment *m = t->last;
	struct copy *c;

	while (t->at < m->n && m->page[t->at].va < va)
		t->at++;
	if (t->at < m->n && m->page[t->at].va == va &&
	    memcmp(m->page[t->at].copy->page, page, GUEST_PAGE) == 0) {
		m->page[t->at].copy->users++;
		return m->page[t->at].copy;
	}
	c = t->past->bytes >= PAST_BYTES_MAX ? NULL : malloc(sizeof(*c));
	if (c == NULL)
		return NULL;
	t->past->bytes += sizeof(*c);
	c->users = 1;
	memcpy(c->page, page, GUEST_PAGE);
	return c;
}

static bool take_page(void *ctx, uint64_t va, const uint8_t *page)
{
	struct taking *t = ctx;
	struct moment *m = &t->new;
	struct copy *c;

	if (++t->pages % PAST_AT_ONCE == 0)
		t->between(t->ctx);
	if (m->n == m->room) {
		size_t room = m->room == 0 ? 256 : m->room * 2;
		struct kept_page *p = room > PAST_BYTES_MAX / GUEST_PAGE * 2 ? NULL :
				      realloc(m->page, room * sizeof(*p));

		if (p == NULL)
			return false;
		m->page = p;
		m->room = room;
	}
	c = copy_of(t, va, page);
	if (c != NULL)
		m->page[m->n++] = (struct kept_page){ va, c };
	return true;
}

void past_take(struct past *p, const struct program *of, uint64_t now_ns,
	       void (*between)(void *ctx), void *ctx)
{
	struct remembered *r = place(p, of);
	struct taking t = { .past = p, .last = &r->moment[0], .between = between,
			    .ctx = ctx };

	guest_each_writable(&of->k->m, of->tables, take_page, &t);
	forget_moment(p, &r->moment[PAST_KEPT - 1]);
	memmove(&r->moment[1], &r->moment[0], (PAST_KEPT - 1) * sizeof(r->moment[0]));
	r->moment[0] = t.new;
	r->moment[0].taken_ns = now_ns;
	r->taken_ns = now_ns;
}

static struct copy *find_page(const struct moment *m, uint64_t va)
{
	size_t low = 0, high = m->n;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (m->page[mid].va < va)
			low = mid + 1;
		else
			high = mid;
	}
	return low < m->n && m->page[low].va == va ? m->page[low].copy : NULL;
}

bool past_read(const struct past *p, const struct program *of, unsigned int age, uint64_t va,
	       void *to, size_t bytes)
{
	const struct remembered *r = find(p, of);
	uint8_t *at = to;

	while (r != NULL && bytes > 0) {
		size_t within = va & (GUEST_PAGE - 1), n = GUEST_PAGE - within;
		const struct copy *c = find_page(&r->moment[age], va - within);

		if (c == NULL)
			return false;
		n = n < bytes ? n : bytes;
		memcpy(at, c->page + within, n);
		at += n;
		va += n;
		bytes -= n;
	}
	return r != NULL;
}

static struct pin *find_pin(struct past *p, const struct program *of, uint64_t page)
{
	for (struct pin *n = p->pin; n < p->pin + PAST_PINS_MAX; n++)
		if (n->copy != NULL && n->mm == of->mm && n->stack == of->stack && n->va == page)
			return n;
	return NULL;
}

void past_pin(struct past *p, const struct program *of, unsigned int age, uint64_t page)
{
	const struct remembered *r = find(p, of);
	struct copy *c = r == NULL ? NULL : find_page(&r->moment[age], page);
	struct pin *n = find_pin(p, of, page);

	if (c == NULL)
		return;
	if (n == NULL)
		n = &p->pin[p->pins++ % PAST_PINS_MAX];
	c->users++;
	release(p, &n->copy);
	*n = (struct pin){ of->mm, of->stack, page, c };
}

bool past_unpin(struct past *p, const struct program *of, uint64_t page, void *to)
{
	struct pin *n = find_pin(p, of, page);

	if (n != NULL) {
		memcpy(to, n->copy->page, GUEST_PAGE);
		release(p, &n->copy);
		return true;
	}
	for (unsigned int age = 0; age < PAST_KEPT; age++)
		if (past_read(p, of, age, page, to, GUEST_PAGE))
			return true;
	return false;
}

uint64_t past_age_ns(const struct past *p, const struct program *of, unsigned int age,
		     uint64_t now_ns)
{
	const struct remembered *r = find(p, of);

	return r == NULL ? 0 : now_ns - r->moment[age].taken_ns;
}
