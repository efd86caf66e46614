/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "verify_places.h"

#include <string.h>

#include "util.h"

size_t places_count(const struct verify_places *p)
{
	size_t n = 0;

	while (n < PLACES_MAX && p->range[n].to != 0)
		n++;
	return n;
}

uint64_t places_bytes(const struct verify_places *p)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < PLACES_MAX; i++)
		bytes += p->range[i].to - p->range[i].from;
	return bytes;
}

bool places_overlap(const struct verify_places *p, struct place_range r)
{
	for (size_t i = 0; i < PLACES_MAX; i++)
		if (max_u64(p->range[i].from, r.from) < min_u64(p->range[i].to, r.to))
			return true;
	return false;
}

bool places_are_valid(const struct verify_places *p)
{
	const size_t n = places_count(p);

	for (size_t i = 0; i < n; i++)
		if (p->range[i].from >= p->range[i].to || p->range[i].to > PLACES_END ||
		    (i > 0 && p->range[i].from <= p->range[i - 1].to))
			return false;
	for (size_t i = n; i < PLACES_MAX; i++)
		if (p->range[i].from != 0 || p->range[i].to != 0)
			return false;
	return true;
}

/* A set that is being rebuilt, in ascending order of `from`. */
struct draft {
	size_t n;
	struct place_range range[PLACES_MAX + 1];
};

static void append(struct draft *d, struct place_range r)
{
	if (r.from >= r.to)
		return;
	if (d->n > 0 && r.from <= d->range[d->n - 1].to)
		d->range[d->n - 1].to = max_u64(d->range[d->n - 1].to, r.to);
	else
		d->range[d->n++] = r;
}

static uint64_t gap_after(const struct draft *d, size_t i)
{
	return d->range[i + 1].from - d->range[i].to;
}

static void join_closest(struct draft *d)
{
	size_t best = 0;

	for (size_t i = 1; i < PLACES_MAX; i++)
		if (gap_after(d, i) < gap_after(d, best))
			best = i;
	d->range[best + 1].from = d->range[best].from;
	memmove(&d->range[best], &d->range[best + 1], (PLACES_MAX - best) * sizeof(d->range[0]));
}

static void finish(struct draft *d, struct verify_places *out)
{
	if (d->n > PLACES_MAX)
		join_closest(d);
	memcpy(out->range, d->range, sizeof(out->range));
}

void places_add(struct verify_places *p, struct place_range r)
{
	const size_t n = places_count(p);
	struct draft d = {};
	size_t i = 0;

	while (i < n && p->range[i].from < r.from)
		append(&d, p->range[i++]);
	append(&d, r);
	while (i < n)
		append(&d, p->range[i++]);
	finish(&d, p);
}

void places_add_all(struct verify_places *p, const struct verify_places *more)
{
	for (size_t i = 0; i < places_count(more); i++)
		places_add(p, more->range[i]);
}

void places_remove(struct verify_places *p, struct place_range r)
{
	struct draft d = {};

	for (size_t i = 0; i < places_count(p); i++) {
		const struct place_range was = p->range[i];

		append(&d, (struct place_range){ was.from, min_u64(was.to, r.from) });
		append(&d, (struct place_range){ max_u64(was.from, r.to), was.to });
	}
	finish(&d, p);
}
